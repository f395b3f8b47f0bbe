/** Hosts that some proxies reach and others do not. Each proxy alone would call them well, or dead. Pure. */
import { passingError, trouble, warning } from "./finding-line.ts";
import { bad, namesOf, sentence, step, warn, type Finding, type Step } from "./finding.ts";
import type { JudgedView } from "./judged-view.ts";
import { STILL_WORKS } from "../pool-trouble.ts";
import type { HostStatus, PoolStatus } from "../status-view.ts";
import { isDataRejected } from "../../../shared/tls/reported-concerns.ts";
import { hasExpired, MISTRUST, SHUT_OUT } from "../../../shared/wire/eligibility.ts";

export function partlyReached({ hosts, proxies, addresses, pools: own }: JudgedView): readonly Finding[] {
  // Proxies learn of a death one after the other.
  if (own.some(({ state }) => state === "taking-over")) return [];
  return hosts.flatMap(({ id: host, offline = null }) => {
    const seeing = (verdict: string) => proxies.filter(({ sees }) => sees?.[host] === verdict);
    const [blind, others] = [seeing("down"), seeing("up")];
    if (offline !== null || blind.length === 0 || others.length === 0) return [];
    const served = [...own, ...others.flatMap(({ pools }) => pools ?? [])].filter(({ primary }) => primary === host);
    const serves = served.length > 0;
    const text = `${namesOf(blind)} cannot reach ${host}, although ${namesOf(others)} can`;
    const harm = serves
      ? `${host} serves. Requests that arrive at ${namesOf(blind)} wait for a while, then they fail with 503.`
      : `If ${host} took over, requests at ${namesOf(blind)} would not get to it.`;
    const cure = `let the machine of ${namesOf(blind)} connect to the addresses listen and control of ${host}: look at firewalls and routes, or at the load of ${host} if this comes and goes${serves ? detour({ pools: own, proxies }) : ""}`;
    const look = step(
      `Let ${namesOf(blind)} reach ${host}.`,
      "It runs. Look at firewalls and routes, or at its load if this comes and goes. On that machine:",
      "hotspare doctor",
    );
    const links = { follows: [[trouble.network, trouble.node(host)]] };
    // A balancer avoids such a proxy. The clients of its floating address cannot.
    const held = addresses.find(
      ({ holder, pool }) => blind.some(({ id }) => id === holder) && served.some(({ id }) => (pool ?? id) === id),
    );
    const line =
      held === undefined
        ? warning("network", text, cure, links)
        : passingError("network", `${text}; requests to ${held.ip} fail, because ${held.holder} has it`, cure, links);
    return [{ ...(serves ? bad : warn)(`${text}.`, harm, look), lines: [line] }];
  });
}

export const worksUnheard = ({ trouble: why }: PoolStatus): boolean => why?.endsWith(STILL_WORKS) === true;

/** Returns those that a standby sees at work. Nobody should restart them for the sake of another pool. */
export const unheardHosts = ({ hosts, pools }: JudgedView): readonly string[] =>
  hosts.map(({ id }) => id).filter((id) => pools.some((pool) => pool.trouble === `${id} ${STILL_WORKS}`));

/** The proxies that reach such a primary are silent, too, so only a standby can tell. A restart would hit the one host that serves. */
export function unheardPrimaries({ pools, proxies }: JudgedView): readonly Finding[] {
  const unheard = pools.filter(worksUnheard);
  const [first] = unheard;
  if (first === undefined) return [];
  // A machine that hears another proxy is not cut off. That of the primary may be, or it is overloaded.
  const [headline, look] =
    proxies.filter(({ health }) => health === "up").length > 1
      ? [
          `The primary of ${namesOf(unheard)} works, but does not answer here.`,
          "look at the load of its machine and at the network to it",
        ]
      : [
          `This machine is cut off from the primary of ${namesOf(unheard)}.`,
          "repair the network between this machine and the others",
        ];
  const cure = `${look}, and restart nothing. hotspare status on the machine of that host shows whether it serves`;
  const lines = unheard.map((pool) => {
    const text = `pool ${pool.id} is not served here: ${pool.trouble}`;
    const { order, command } = wayOut(pool)[0] ?? {};
    const mend = order === undefined ? cure : `${cure}. ${order.slice(0, -1)}: ${command}`;
    return passingError("pools", text, mend, { follows: [[trouble.network]] });
  });
  const repair = step(sentence(look), "Restart nothing.", "hotspare doctor");
  const detail = `${first.trouble}. Requests that arrive here wait for a while, then they fail with 503.`;
  return [
    {
      ...bad(headline, detail, repair, ...wayOut(first)),
      lines,
    },
  ];
}

/** The machine of the primary may be the one without a network, and still reach the vault. Only a person can tell. */
function wayOut({ id, standbys: [standby] }: PoolStatus): readonly Step[] {
  const order = "Only if clients reach this machine and not that one, replace the primary.";
  return standby === undefined ? [] : [step(order, "", `hotspare failover --pool ${id} --to ${standby.host}`)];
}

/** A network may take long to repair, and proxies move no pool whose primary most of them reach. */
function detour({ pools, proxies }: Pick<JudgedView, "pools" | "proxies">): string {
  const reached = pools
    .flatMap(({ able = [] }) => able)
    .find((id) => proxies.every(({ sees }) => (sees?.[id] ?? "up") === "up"));
  return reached === undefined
    ? ""
    : `. Until then move its pools to ${reached} with hotspare switchover --pool <pool> --to ${reached}, on the machine of ${reached}`;
}

/** Returns whether another proxy has a route to the pool's newest primary. No takeover would help then. */
export const isServedElsewhere = ({ id, epoch, trouble: why }: PoolStatus, { proxies, hosts }: JudgedView): boolean => {
  const isOfCertificate = [SHUT_OUT, MISTRUST].some((words) => why?.includes(words));
  const isCutOff = ({ health }: HostStatus): boolean => health === "down" || isOfCertificate;
  return proxies.some(
    ({ pools, sees, certificates = [] }) =>
      !hasExpired({ certificates }) &&
      pools?.some(
        (seen) =>
          seen.id === id &&
          seen.epoch >= epoch &&
          !isDataRejected(certificates, seen.primary ?? "") &&
          hosts.some((host) => host.id === seen.primary && isCutOff(host) && sees?.[host.id] === "up"),
      ),
  );
};
