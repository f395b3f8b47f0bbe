/** Formats a forecast for people. */
import { type Config } from "../../../shared/config/settings/config.ts";
import { plainTable } from "../terminal/plain-table.ts";
import { safeText } from "../terminal/safe-text.ts";
import type { PoolForecast } from "./forecast.ts";
import type { Pause } from "./pause-forecast.ts";
import { formatAddress } from "../../../shared/net/address.ts";
import { OPEN_TRANSACTION } from "../../../shared/wire/program-report.ts";
import { machineOf } from "../cluster/machine/nodes-on-this-machine.ts";

export function forecastText(forecasts: readonly PoolForecast[], entries: readonly string[]): string {
  const isOpen = forecasts.some(({ remarks }) => remarks.some((remark) => remark.includes(OPEN_TRANSACTION)));
  const lost = `${isOpen ? "The writes of the open transaction" : "No acknowledged write"} would be lost. This command changed nothing.`;
  return [...forecasts.map(poolText), ...(entries.length > 0 ? [entries.join("\n")] : []), lost].join("\n\n");
}

function poolText(pool: PoolForecast): string {
  const { primary, failsOver, successor, heirs, agreement, pauses, remarks } = pool;
  const rows = heirs.map(({ host, fit, because }) => [
    host,
    host === successor ? "would serve" : fit ? "fit" : host === primary && !failsOver ? "serves" : "cannot take over",
    safeText(because),
  ]);
  return [
    headline(pool),
    plainTable(["host", "is", "because"], rows),
    ...(failsOver ? [agreement.text] : []),
    ...remarks.map((remark) => safeText(remark)),
    ...pauses.map((pause) => pauseText(pause, pool)),
  ].join("\n");
}

function headline({ pool, primary, failsOver, successor }: PoolForecast): string {
  if (!failsOver && primary === null) return `pool ${pool}: it is not served, and no host would take it over`;
  if (!failsOver) return `pool ${pool}: ${primary} would continue to serve it`;
  const from = primary === null ? "" : `, after ${primary}`;
  return successor === null
    ? `pool ${pool}: no host would serve it${from}`
    : `pool ${pool}: ${successor} would serve it${from}`;
}

function pauseText({ when, parts, totalMs }: Pause, { writesRefused, catchesUp }: PoolForecast): string {
  const wait = `${writesRefused === null ? "writes" : "reads"} wait${catchesUp ? " for that backlog, plus" : ""}`;
  const what = when === "process" ? "if the processes are killed" : "if the machines disappear silently";
  const figures = parts.map(({ what: part, ms, from }) => `${part} ${Math.round(ms)} ms (${from})`);
  return `${what}, ${wait} about ${Math.round(totalMs)} ms: ${figures.join(", ")}`;
}

/** Lists the proxies whose clients lose their connection, and those that are left. @param kept the survivors that answer and are online */
export function proxyAddressTexts(
  { proxies }: Config,
  killed: ReadonlySet<string>,
  kept: readonly string[],
): readonly string[] {
  const left = proxies.filter(({ id }) => kept.includes(id)).map(({ advertise }) => formatAddress(advertise));
  return proxies
    .filter(({ id }) => killed.has(id))
    .map(({ id, advertise }) => {
      const ways = left.length === 0 ? "no other proxy would take clients" : `${left.join(", ")} would be left`;
      return `${id}: clients at ${formatAddress(advertise)} lose their connections and the requests on them; ${ways}`;
    });
}

/** The lines on machines that disappear count only the named nodes. Returns a remark if those machines have others. */
export function neighbourTexts(config: Config, killed: ReadonlySet<string>): readonly string[] {
  const machines = new Set([...killed].map((id) => machineOf(config, id)));
  const others = [...config.hosts, ...config.proxies]
    .map(({ id }) => id)
    .filter((id) => !killed.has(id) && machines.has(machineOf(config, id)));
  if (others.length === 0) return [];
  const all = [...killed, ...others].join(",");
  return [
    `this forecast assumes that ${others.join(", ")} would survive. For the loss of whole machines use --kill ${all}`,
  ];
}
