/**
 * Summarises a line of a node's log for a person who watches a whole cluster: one short sentence, or nothing. Pure. It
 * knows the events of hosts and proxies by their names, and shows all other warnings and errors unchanged.
 */
import { formatTime } from "../../../shared/runtime/output/time-text.ts";
import type { ChangeEvent } from "../../../proxy/core/change-events.ts";
import { IMPORT_MARK } from "../../../shared/formats/journal/record.ts";
import { eventText } from "../../../proxy/status/event-text.ts";
import { NEEDS_RESTART } from "../../../shared/live-config/config-reloader.ts";
import { NO_DATA_YET } from "../../../host/program/data/first-data.ts";
import { causeText } from "../../../proxy/status/cause-text.ts";
import { nearestPlace, placeInApplication } from "../../../shared/runtime/application-place.ts";
import { safeText } from "../terminal/safe-text.ts";
import { isOfApplication, isPrint, loggedText } from "./printed-text.ts";
import { ONLY_STARTS } from "../../../shared/wire/vault-outage.ts";
import { parseJson } from "../../../shared/versioned-json.ts";
import { mistake, MISTAKES } from "./mistake-summary.ts";
import { because, isFields, news, text, trouble, type Fields, type LogSummary, type Sentence } from "./summary.ts";

const WARN = 40;
/** The line that a node prints beside its log if it cannot start. */
const ERROR_LINE = /^hotspare: (?!internal error)/;

const LOAD_ERROR =
  /(?<=^\S+: (?:the pool cannot be served here: )?)Cannot load the application .*?(?=(?: \(HS_APP_INVALID\))?$)/;

/** Returns `null` if the line is not relevant. */
export function summarizeLine(line: string, node: string): LogSummary | null {
  const summary = summaryOf(line, node);
  const [loadError] = LOAD_ERROR.exec(summary?.text ?? "") ?? [];
  if (summary === null || loadError === undefined) return summary;
  // Only the first of these lines is shown, so each has the code.
  return { ...summary, loadError, text: summary.text.replace(/(?: \(HS_APP_INVALID\))?$/, " (HS_APP_INVALID)") };
}

function summaryOf(line: string, node: string): LogSummary | null {
  const fields = line.startsWith("{") ? parseJson(line) : null;
  // An incomplete line, or not a log line.
  if (!isFields(fields))
    return ERROR_LINE.test(line) ? trouble(`${node}: ${text(line.slice("hotspare: ".length))}`) : null;
  const { verdict, reason, msg, level } = fields;
  // An application may log fields of any name, also those of a request's body. They are no event of the cluster.
  if (isPrint(fields)) return null;
  const event = isOfApplication(fields) ? undefined : fields["event"];
  const gap = event === "pool" ? summarizeGap(fields) : null;
  if (gap !== null) return gap;
  const change = summarizeEvent({ ...fields, type: event, verdict: { type: verdict, reason } });
  // Each proxy finds the end at another moment.
  if (change && event === "attention")
    return { ...change, lasting: { of: text(fields["headline"]), over: fields["isOver"] === true } };
  if (change !== undefined) return change && { ...change, text: `${change.text}${earlier(fields)}` };
  const known = SENTENCES.get(String(msg));
  if (known) return known({ ...fields, node });
  if (typeof level !== "number" || level < WARN) return null;
  return isOfApplication(fields) ? summarizeWarning(fields, node) : otherTrouble(node, fields, placeInApplication);
}

/** A plugin may log an error of the application alone, as that for WebSockets does. Its text is then the message, too. */
function otherTrouble(subject: string, fields: Fields, placeOf: (error: unknown) => string | null): LogSummary {
  const { msg, err } = fields;
  const place = placeOf(err) ?? fields["sentTwiceIn"] ?? null;
  const why = because(fields) === `: ${text(msg)}` ? "" : because(fields);
  return trouble(`${subject}: ${text(msg)}${place === null ? "" : ` at ${text(place)}`}${why}`);
}

function summarizeWarning(fields: Fields, node: string): LogSummary {
  const { upgradeOf, err } = fields;
  if (because(fields) === "") return trouble(`${node} | ${loggedText(fields)}`);
  return upgradeOf === undefined || !isFields(err)
    ? otherTrouble(node, fields, nearestPlace)
    : mistake(`GET ${text(upgradeOf)} failed`, { ...fields, path: upgradeOf, place: nearestPlace(err) });
}

/** A proxy may look between the two halves of a handover, or hear of a takeover later than another one. */
function summarizeGap(fields: Fields): LogSummary | null {
  const { pool, state } = fields;
  const lasting = { of: `unserved ${text(pool)}`, over: state === "serving" };
  if (lasting.over) return { ...news(`${text(pool)} is served again`), lasting };
  const gap = state === "waiting" ? summarizeEvent({ ...fields, type: "pool" }) : null;
  return gap ? { ...gap, lasting, mayPass: true } : null;
}

const NEWS_MS = 5000;

/** A proxy that starts logs the last large commits again. */
function earlier({ event, time, atMs }: Fields): string {
  const isOld = event === "large-commit" && Number(time) - Number(atMs) > NEWS_MS;
  return isOld ? `; that was at ${formatTime(Number(atMs))}` : "";
}

/** Returns `null` if the proxy's event is not relevant, and `undefined` if this version does not know it. */
export function summarizeEvent(event: Fields): LogSummary | null | undefined {
  const { type, host, pool, epoch, phases, writes } = event;
  try {
    // Proxies of older versions do not tell which pools operators took out.
    const whole = { exported: [], alone: [], ...event };
    const { tone, text: sentence, isMinor } = eventText(whole as unknown as ChangeEvent);
    // Without phases the host itself tells that it serves.
    if (isMinor || (type === "served" && phases === null)) return null;
    const judged = type === "verdict" || type === "proxy" ? text(host ?? event["proxy"]) : undefined;
    return {
      kind: tone === "bad" || tone === "warn" ? "trouble" : "news",
      text: safeText(sentence),
      ...(type === "served" && { epoch: { of: `served ${text(pool)}`, number: Number(epoch) } }),
      ...((type === "served" || (type === "pool" && event["state"] === "waiting")) && { isOfHandover: true }),
      ...(judged !== undefined && { verdict: judged, lasting: { of: `down ${judged}`, over: tone === "ok" } }),
      ...(type === "vault" && { lasting: { of: `vault ${text(host)}`, over: writes === true } }),
    };
  } catch {
    return undefined;
  }
}

/** By the message of a host. */
const SENTENCES: ReadonlyMap<string, Sentence> = new Map<string, Sentence>(
  Object.entries({
    serving: ({ node, pool, epoch, reason, phasesMs }) => ({
      kind: "serving",
      text: `${text(node)} serves pool ${text(pool)} in epoch ${text(epoch)} (${text(reason)}${total(phasesMs)})`,
      serves: text(pool),
    }),
    "role changed": ({ node, pool, from, to, reason }) => {
      if (from === to) return null;
      const why = typeof reason === "string" && reason !== "" ? ` (${causeText(text(reason), "the primary")})` : "";
      const sentence = news(`${text(node)} is ${text(to)} in pool ${text(pool)}${why}`);
      if (to === "offline") return { ...sentence, isOffline: true };
      if (to === "standby") return { ...sentence, follows: text(pool) };
      return to === "fenced" || to === "taking-over" ? { ...sentence, isOfHandover: true } : sentence;
    },
    "newest fence": ({ pool, epoch, owner, slot }) => ({
      ...news(`the newest fence of pool ${text(pool)} is ${text(owner)}'s, epoch ${text(epoch)}, slot ${text(slot)}`),
      epoch: { of: `fence ${text(pool)}`, number: Number(epoch) },
      isOfHandover: true,
    }),
    "the program answers": ({ node, pool, ms }) => ({
      ...news(`the server of pool ${text(pool)} answers at ${text(node)}, ${text(ms)} ms after its start`),
      isSingle: true,
      start: "answers",
    }),
    "the program does not run": (fields) => ({
      ...otherTrouble(text(fields["node"]), fields, placeInApplication),
      // Each start has another port.
      cause: [fields["node"], fields["pool"], fields["reason"]]
        .map(text)
        .join(" ")
        .replaceAll(/\$PORT \(\d+\)/g, ""),
      ...(text(fields["reason"]).startsWith("before it answered") && { start: "failed" }),
    }),
    // Each node reports it, and one restart is enough.
    [NEEDS_RESTART]: ({ pendingRestart }) =>
      trouble(
        `the configuration was changed, but ${listOf(pendingRestart)} needs a restart: press Ctrl-C, and start \`up\` again`,
      ),
    // Of several hosts on a machine one begins a new pool.
    "not fit to take over": (fields) =>
      text(fields["reason"]).startsWith(NO_DATA_YET)
        ? null
        : {
            ...trouble(`${text(fields["node"])}: not fit to take over${because(fields)}`),
            isUnfit: true,
            lasting: { of: unfitOf(fields), over: false },
            // A standby that starts with a part of an import has the rest a moment later.
            ...(text(fields["reason"]).includes(IMPORT_MARK) && { mayPass: true }),
          },
    "the pool was not handed over": (fields) => ({
      ...trouble(`${text(fields["node"])}: the pool was not handed over${because(fields)}`),
      isOfHandover: true,
    }),
    "fit to take over again": (fields) => ({
      ...news(`${text(fields["node"])} is fit to take over again`),
      lasting: { of: unfitOf(fields), over: true },
    }),
    "the vault has a pool that no configuration has: if its id was changed, change it back": ({ pool }) =>
      trouble(
        `the vault has pool ${text(pool)}, which no configuration has. If you need its data, write that id into the configuration again; if not, run \`hotspare pool forget ${text(pool)}\``,
      ),
    "the host waits for its vault": (fields) => {
      const node = text(fields["node"]);
      return because(fields).endsWith(ONLY_STARTS)
        ? news(`${node} starts${because(fields)}`)
        : trouble(`${node}: the host waits for its vault${because(fields)}`);
    },
    alarm: ({ node, pool, code, slot, reason }) =>
      trouble(`${text(node)}: alarm of pool ${text(pool)} at slot ${text(slot)}: ${text(reason)} (${text(code)})`),
    "alarm over": ({ node, pool }) => news(`${text(node)}: the alarm of pool ${text(pool)} is over`),
    "checkpoint published": ({ node, pool, slot, durationMs }) =>
      news(`${text(node)} made a checkpoint of pool ${text(pool)} at slot ${text(slot)} in ${text(durationMs)} ms`),
    ...MISTAKES,
  } satisfies Readonly<Record<string, Sentence>>),
);

const listOf = (names: unknown): string => (Array.isArray(names) ? names.map(text).join(", ") : text(names));

const total = (phases: unknown): string =>
  isFields(phases) && typeof phases["total"] === "number" ? `, takeover ${Math.round(phases["total"])} ms` : "";

const unfitOf = ({ node, pool }: Fields): string => `unfit ${text(node)} ${text(pool)}`;
