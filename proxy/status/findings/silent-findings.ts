/** Nodes that do not answer the proxy. The doctor asks each node itself. Pure. */
import { namesOf, step, warn, type Finding, type Step } from "./finding.ts";
import { isActive, isSilent, type Around, type JudgedView } from "./judged-view.ts";
import type { HostStatus, ProxyNodeStatus } from "../status-view.ts";
import { makeRoom } from "./node-findings.ts";

export function silentHosts({ hosts, pools }: JudgedView, around: Around): readonly Finding[] {
  const silent = hosts.filter(isSilent);
  // While a pool waits, the steps for it name these hosts.
  if (silent.length === 0 || pools.some(({ state }) => state === "waiting")) return [];
  const served = pools.filter(isActive).every(({ state }) => state === "serving");
  const [one, several] = silent.every(({ reason }) => reason === "starting")
    ? ["is starting", "are starting"]
    : ["does not answer", "do not answer"];
  return [
    warn(
      `${namesOf(silent)} ${silent.length === 1 ? one : several}${served ? "; everything is served" : ""}.`,
      "The cluster has one host less for the next failure.",
      ...startSilent(hosts, around),
    ),
  ];
}

export function silentProxies(
  { proxies, self = "this machine" }: JudgedView,
  { startCommand }: Around,
): readonly Finding[] {
  const unheard = proxies.filter(
    ({ health, offline = null }) => offline === null && (health === "down" || health === "suspect"),
  );
  const [refusing, silent] = [unheard.filter(isRefusing), unheard.filter((proxy) => !isRefusing(proxy))];
  const refused = refusing.length === 0 ? [] : [refusedBy(refusing, self)];
  if (silent.length === 0) return refused;
  // On a busy machine a suspicion often ends within a second.
  const late = silent.filter(({ health }) => health === "suspect");
  const wait = step(`Wait some seconds, because ${namesOf(late)} may only be busy.`, "", "hotspare status");
  const starts = silent
    .filter((proxy) => !late.includes(proxy))
    .map(({ id }) => step(`Start ${id}.`, "On its machine:", startCommand("proxy", id)));
  return [
    ...refused,
    warn(
      `${namesOf(silent)} ${silent.length === 1 ? "does" : "do"} not answer.`,
      `Clients that use it ${starts.length === 0 ? "may get" : "get"} no connection.${isMinority(proxies) ? " Takeovers take some seconds longer, because a standby has to vote in its place." : ""}`,
      ...starts,
      ...(late.length === 0 ? [] : [wait]),
    ),
  ];
}

export const isRefusing = ({ reason = null }: ProxyNodeStatus): boolean => reason !== null;

export const COMPARE_MACHINES = step(
  "Compare the secret, the certificates and the clocks of these machines.",
  "",
  "hotspare doctor",
);

/** They run. If several refuse this proxy, the cause is here. */
function refusedBy(proxies: JudgedView["proxies"], self: string): Finding {
  const [first] = proxies;
  const where = proxies.length > 1 ? ` The cause is probably on the machine of ${self}.` : "";
  const detail = `${first?.reason}.${where}`;
  // Either side may have rejected the other's certificate, and hosts may do the same.
  if (/certificate/i.test(first?.reason ?? ""))
    return warn(`A certificate keeps ${self} from reaching ${namesOf(proxies)}.`, detail, COMPARE_MACHINES);
  const headline = `${namesOf(proxies)} ${proxies.length === 1 ? "rejects" : "reject"} the messages of ${self}.`;
  return warn(headline, `${detail} Clients are served meanwhile.`, COMPARE_MACHINES);
}

const isMinority = (proxies: JudgedView["proxies"]): boolean => {
  const voting = proxies.filter(({ offline = null }) => offline === null);
  return voting.filter(({ health }) => health === "up").length * 2 <= voting.length;
};

/** Returns how to get back the hosts that are silent or offline. */
export const hostsBack = (hosts: readonly HostStatus[], around: Around): readonly Step[] => [
  ...startSilent(hosts, around),
  ...hosts.filter(isOffline).map(bringBack),
];

function startSilent(hosts: readonly HostStatus[], around: Around): readonly Step[] {
  const silent = hosts.filter(isSilent);
  const starts = silent.flatMap((host) => [...makeRoom(host.id, host.alarms), startHost(host, around)]);
  return silent.filter(({ reason }) => reason === "missed").length > 1 ? [RULE_OUT_OVERLOAD, ...starts] : starts;
}

const RULE_OUT_OVERLOAD = step(
  "Rule out an overload first.",
  "Several hosts are silent at once. If their machines are only overloaded, do not restart them: that adds to the load. On one of them:",
  "hotspare doctor",
);

export const isOffline = ({ offline = null }: HostStatus): boolean => offline !== null;

const bringBack = ({ id, offline }: HostStatus): Step =>
  step(`Bring ${id} back online.`, `It takes no part: ${offline}`, `hotspare node online ${id}`);

function startHost({ id, reason, version }: HostStatus, { startCommand }: Around): Step {
  if (reason === "starting") return step(`Wait for ${id}.`, STARTS, "hotspare doctor");
  if (reason === "awaits-vault") return step(`Let ${id} reach the vault.`, AWAITS_VAULT, "hotspare doctor");
  const why = reason === null ? undefined : RUNS[reason];
  if (why !== undefined) return step(`Let the proxies reach ${id}.`, why, "hotspare doctor");
  const order = version === null ? `Start ${id}.` : `Start ${id} again.`;
  return step(order, whyStart({ reason, version }), startCommand("host", id));
}

const STARTS =
  "It is starting. On a new disk or after a restart of its machine it first looks whether another host with its id runs. The doctor says for how long.";
const AWAITS_VAULT = "It runs, and takes requests as soon as it can use the vault. On its machine:";

/** Reasons of a host that needs no start. */
const RUNS: Readonly<Record<string, string>> = {
  "data-unreachable":
    "It runs, but they cannot connect to its address for requests. A firewall may be in the way, or its application hangs, which its log says.",
  invalid: "Something answers at its address, but not as this host. Another program may have its port.",
  rejected: "It runs, but it and the proxies reject one another. Look at its certificate, its secret and its clock.",
};

/** A host that this proxy never heard of has no version. */
function whyStart({ reason, version }: Pick<HostStatus, "reason" | "version">): string {
  if (version === null) return "It has never answered this proxy. On its machine:";
  if (reason === "stopping")
    return "It was told to stop, and finishes its last requests first. A supervisor may start it by itself. Otherwise, on its machine:";
  if (reason === "missed") return "It does not answer at all: look for its machine and its network first. Then, on it:";
  if (reason === "hung")
    return "Its process runs, but hangs. Its log says where. End that process. Then, on its machine:";
  return "Its machine answers, its process has ended. Its log says why, or the terminal of hotspare up. A supervisor may start it by itself. Otherwise, on its machine:";
}
