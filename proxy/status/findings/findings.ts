/**
 * What needs attention, from a proxy's status: the worst first, each with what to do about it. Pure. The first one is
 * the sentence at the top of the page. Put a new one into `common-findings.ts`, unless the doctor knows more about it.
 */
import { addressAdvice, rivalAdvice } from "../address-advice.ts";
import type { AddressStatus } from "../address-status.ts";
import type { ProxyStatus } from "../proxy-status.ts";
import { spanText } from "../time-text.ts";
import { certificateFindings } from "./certificate-findings.ts";
import { bad, namesOf, sentence, step, warn, withEvents, type Finding, type Step } from "./finding.ts";
import { jobFindings } from "./job-findings.ts";
import { lostFindings, memberFindings } from "./lost-findings.ts";
import { makeRoom, nodeFindings } from "./node-findings.ts";
import { commonFindings } from "./common-findings.ts";

type Pool = ProxyStatus["pools"][number];
type Host = ProxyStatus["hosts"][number];

export const isActive = ({ exported }: Pool): boolean => exported === null;

/** What the status alone does not say. */
export interface Around {
  /** How long a pool has not been served; `null`: not known. */
  readonly waitingMs: (pool: string) => number | null;
  /** The command that starts a node, or starts it again. */
  readonly startCommand: (kind: "host" | "proxy", id: string) => string;
}

export const UNDER_SYSTEMD: Around = {
  waitingMs: () => null,
  startCommand: (kind, id) => `systemctl restart hotspare-${kind}@${id}`,
};

/** Proxies may need this long to agree. Until then a host that could take over is about to. */
const AGREEMENT_MS = 5000;

/** Never empty: if nothing needs attention, the only finding says so. */
export function findings(status: ProxyStatus, around: Around = UNDER_SYSTEMD): readonly Finding[] {
  const about = status.pools.filter((pool) => isAboutToMove(pool, status, around)).map(({ id }) => id);
  const now: ProxyStatus = {
    ...status,
    pools: status.pools.map((pool) => (about.includes(pool.id) ? { ...pool, state: "taking-over" } : pool)),
  };
  return findingsOf(now, around);
}

function isAboutToMove({ id, state, next }: Pool, { maintenance }: ProxyStatus, { waitingMs }: Around): boolean {
  const ms = waitingMs(id);
  return state === "waiting" && next !== null && maintenance === null && ms !== null && ms < AGREEMENT_MS;
}

function findingsOf(status: ProxyStatus, around: Around): readonly Finding[] {
  const { causes, others } = certificateFindings(status);
  const found = [
    ...vaultAway(status).map(withEvents),
    ...refusingWrites(status),
    ...failing(status),
    ...causes,
    ...unserved(status, around).map(withEvents),
    // The pool that is being taken over may be the empty one in its place.
    ...lostFindings(status),
    ...takingOver(status).map(withEvents),
    ...memberFindings(status),
    ...addresses(status).map(withEvents),
    ...withoutSuccessor(status, around),
    ...silentProxies(status, around).map(withEvents),
    ...silentHosts(status, around).map(withEvents),
    ...jobFindings(status),
    ...nodeFindings(status),
    ...others,
    ...withoutVault(status).map(withEvents),
    ...commonFindings(status),
    ...maintenance(status).map(withEvents),
  ];
  return found.length === 0 ? [well(status)] : found;
}

function well({ pools, hosts }: ProxyStatus): Finding {
  const active = pools.filter(isActive);
  const [only] = active;
  if (only === undefined) {
    return { tone: "ok", headline: "There is no pool to serve.", detail: "", steps: [] };
  }
  const one = active.length === 1;
  return {
    tone: "ok",
    headline: one ? `${only.primary} serves ${only.id}.` : `All ${active.length} pools are served.`,
    detail:
      hosts.length < 2
        ? "There is no second host. If this one fails, requests wait until it is back."
        : `${nextText(active)} ${whenText(active)}. No acknowledged write would be lost.`,
    steps: [],
  };
}

/** Names the hosts where there are few answers. */
function nextText(pools: readonly Pool[]): string {
  const [first] = pools;
  const isSame = pools.every(({ primary, next }) => primary === first?.primary && next === first.next);
  const able = (first?.able ?? []).join(" or ");
  if (pools.length === 1) return `If it failed now, ${able} would take over`;
  if (isSame) return `If ${first?.primary} failed now, ${able} would take over`;
  return "If a host failed now, others would take over";
}

/** A standby that has caught up is this far behind at most, also in a bucket with the default `poll`. */
const CAUGHT_UP_MS = 5000;

/** By the slowest pool. */
function whenText(pools: readonly Pool[]): string {
  const next = pools.flatMap((pool) => pool.standbys.filter(({ host }) => host === pool.next));
  const entriesMs = Math.max(0, ...next.map((standby) => standby.entriesMs ?? 0));
  if (entriesMs > 0) return `after about ${spanText(entriesMs)} for new schema entries`;
  return next.some(({ lagMs }) => lagMs > CAUGHT_UP_MS)
    ? "after catching up with the journal"
    : "within about a second";
}

/** A floating address that no proxy has, one that this machine could not take over, and one that is used twice. */
function addresses({ addresses: all, self }: ProxyStatus): readonly Finding[] {
  return all.flatMap((status): readonly Finding[] => {
    const { ip, on, holder, problem } = status;
    if (status.rival !== null) return [usedTwice(status, self)];
    if (holder !== null && problem === null) return [];
    const steps = problem === null ? [] : [stepOf(addressAdvice({ ip, on, proxy: self, reason: problem }), problem)];
    const why = problem === null ? "" : `This machine cannot have it: ${problem}.`;
    if (holder !== null) return [warn(`${self} could not take ${ip} over.`, why, ...steps)];
    return [bad(`No proxy has the address ${ip}.`, `Clients do not reach the cluster there. ${why}`, ...steps)];
  });
}

function usedTwice({ ip, rival, rivalProxy }: AddressStatus, self: string): Finding {
  const machine = rivalProxy === undefined ? `with the hardware address ${rival}` : `of ${rivalProxy}`;
  return warn(
    `Another machine uses ${ip}, too.`,
    `${self} has the address, but some clients may reach the machine ${machine}.`,
    stepOf(rivalAdvice(ip, rivalProxy), "An address must belong to one machine alone."),
  );
}

/** Takes the command from the end of the advice. */
function stepOf(advice: string, because: string): Step {
  const [, order = advice, command = null] = /^(.*): (systemctl .*)$/.exec(advice) ?? [];
  return step(sentence(order), because, command);
}

function vaultAway({ pools, members }: ProxyStatus): readonly Finding[] {
  const [away] = pools.filter(({ state }) => state === "vault-unavailable");
  if (away === undefined) return [];
  const effect =
    "Writes fail, at once or after a wait. If hosts cannot read it either, so do reads, except those that accept the state of one host.";
  const look =
    members.length > 0
      ? step(
          "Look at the members of the vault.",
          "Hosts must reach two of them that vote and have room.",
          "hotspare doctor",
        )
      : step(
          "Look at the share.",
          "It must be mounted on the hosts, have free space, and let them write. They go on by themselves then.",
          "hotspare doctor",
        );
  const room = members.length === 0 && away.trouble?.includes("The vault is full") === true ? [ROOM_IN_SHARE] : [];
  return [bad("The vault cannot be written.", `${effect} ${firstSentence(away.trouble)}`, ...room, look)];
}

const ROOM_IN_SHARE = step(
  "Make room on the disk of the shared folder.",
  "Delete nothing in that folder itself: it has all your data. On the machine of a host, this names the folder:",
  "hotspare doctor",
);

function refusingWrites({ pools }: ProxyStatus): readonly Finding[] {
  const refusing = pools.filter(({ state }) => state === "read-only");
  if (refusing.length === 0) return [];
  const order = "Make room in the vault, or let the hosts write to it.";
  return [
    bad(
      `${namesOf(refusing)} ${refusing.length === 1 ? "accepts" : "accept"} no writes.`,
      `Reads go on. ${firstSentence(refusing[0]?.trouble)}`,
      step(order, "Writes go on by themselves then.", "hotspare doctor"),
    ),
  ];
}

function failing({ pools }: ProxyStatus): readonly Finding[] {
  const correct = step("Correct that.", "The program then starts by itself.", "hotspare doctor");
  return pools
    .filter(({ state }) => state === "failing")
    .map(({ id, trouble }) => bad(`The program of ${id} does not run.`, `Its requests fail. ${trouble}`, correct));
}

/** The rest of an error's text is advice for the machine where it occurred. */
const firstSentence = (text: string | null | undefined): string =>
  text ? `${text.split(/\. (?=[A-Z])/, 1)[0]?.replace(/\.$/, "") ?? ""}.` : "";

function unserved({ pools, hosts, maintenance: present }: ProxyStatus, around: Around): readonly Finding[] {
  const waiting = pools.filter(({ state }) => state === "waiting");
  if (waiting.length === 0) return [];
  const silent = hosts.filter(isSilent);
  const away = hosts.filter(isOffline);
  const left = hosts.length - silent.length - away.length;
  const all = waiting.length === pools.filter(isActive).length;
  const awaited =
    waiting.flatMap(({ id, awaits }) =>
      awaits === null ? [] : [`${id} waits for ${awaits}, which served it last. `],
    )[0] ?? "";
  const isVaultOld = hosts.some(({ alarms }) => alarms.some((text) => text.includes("HS_VAULT_BEHIND")));
  const saved = isVaultOld
    ? "The vault is older than the data of the hosts, and lacks acknowledged writes. Keep the data folders of all hosts."
    : "No acknowledged write is lost.";
  return [
    bad(
      all ? "No host serves." : `${namesOf(waiting)} ${waiting.length === 1 ? "is" : "are"} not served.`,
      `${left === 0 ? "No host is left" : `${left} of ${hosts.length} hosts answer`}. ${awaited}Requests wait for a while, then they fail with 503. ${saved}`,
      ...(isVaultOld ? [NEWEST_VAULT] : []),
      ...(present === null || waiting.every(({ next }) => next === null) ? [] : endMaintenance(waiting)),
      ...silent.flatMap((host) => [...makeRoom(host.id, host.alarms), startHost(host, around)]),
      ...away.map(bringBack),
      step("See why no host takes over.", "It names what each one lacks.", "hotspare doctor"),
    ),
  ];
}

const NEWEST_VAULT = step(
  "Put the newest vault back.",
  "If it is lost, docs/troubleshooting.md says how to go on.",
  "hotspare doctor",
);

/** During a maintenance no host takes over by itself, although one could. */
const endMaintenance = ([first]: readonly Pool[]): readonly Step[] => [
  step("End the maintenance.", `It keeps ${first?.next} from taking over.`, "hotspare maintenance off"),
  step("Or let one host take over, and keep the maintenance.", "", `hotspare failover --pool ${first?.id}`),
];

function takingOver({ pools }: ProxyStatus): readonly Finding[] {
  const moving = pools.filter(({ state }) => state === "taking-over");
  if (moving.length === 0) return [];
  const detail = "Requests wait meanwhile. There is nothing for you to do.";
  return [{ tone: "moving", headline: `A host is taking ${namesOf(moving)} over.`, detail, steps: [] }];
}

function withoutSuccessor({ pools, hosts }: ProxyStatus, around: Around): readonly Finding[] {
  const lone = pools.filter(({ state, next, alone }) => state === "serving" && next === null && alone === null);
  if (lone.length === 0 || hosts.length < 2) return [];
  return [
    warn(
      `${namesOf(lone)} ${lone.length === 1 ? "is" : "are"} served, but no other host could take over.`,
      "If the primary failed now, requests would wait until a host is back.",
      ...hosts.filter(isSilent).flatMap((host) => [...makeRoom(host.id, host.alarms), startHost(host, around)]),
      ...hosts.filter(isOffline).map(bringBack),
      step("See what the other hosts lack.", "", `hotspare simulate --kill ${lone[0]?.primary ?? ""}`),
    ),
  ];
}

function silentHosts({ hosts, pools }: ProxyStatus, around: Around): readonly Finding[] {
  const silent = hosts.filter(isSilent);
  // While a pool waits, the steps for it name these hosts.
  if (silent.length === 0 || pools.some(({ state }) => state === "waiting")) return [];
  const served = pools.filter(isActive).every(({ state }) => state === "serving");
  return [
    warn(
      `${namesOf(silent)} ${silent.length === 1 ? "does" : "do"} not answer${served ? "; everything is served" : ""}.`,
      "The cluster has one host less for the next failure.",
      ...silent.flatMap((host) => [...makeRoom(host.id, host.alarms), startHost(host, around)]),
    ),
  ];
}

function silentProxies({ proxies, self }: ProxyStatus, { startCommand }: Around): readonly Finding[] {
  const unheard = proxies.filter(
    ({ health, offline }) => offline === null && (health === "down" || health === "suspect"),
  );
  const [refusing, silent] = [unheard.filter(isRefusing), unheard.filter((proxy) => !isRefusing(proxy))];
  const refused = refusing.length === 0 ? [] : [refusedBy(refusing, self)];
  if (silent.length === 0) return refused;
  return [
    ...refused,
    warn(
      `${namesOf(silent)} ${silent.length === 1 ? "does" : "do"} not answer.`,
      `Clients that use it get no connection.${isMinority(proxies) ? " Takeovers take some seconds longer, because a standby has to vote in its place." : ""}`,
      ...silent.map(({ id }) => step(`Start ${id}.`, "On its machine:", startCommand("proxy", id))),
    ),
  ];
}

const isRefusing = ({ reason }: ProxyStatus["proxies"][number]): boolean => reason !== null;

/** They run and serve clients. If several refuse this proxy, the cause is here. */
function refusedBy(proxies: ProxyStatus["proxies"], self: string): Finding {
  const [first] = proxies;
  const where = proxies.length > 1 ? ` The cause is probably on the machine of ${self}.` : "";
  const compare = step("Compare the secret and the certificates of these machines.", "", "hotspare doctor");
  const headline = `${namesOf(proxies)} ${proxies.length === 1 ? "rejects" : "reject"} the messages of ${self}.`;
  return warn(headline, `${first?.reason}.${where} Clients are served meanwhile.`, compare);
}

/** Hosts that cannot write to the vault while others can. */
function withoutVault(status: ProxyStatus): readonly Finding[] {
  if (vaultAway(status).length > 0) return [];
  const because = "The host can take over again as soon as it can write.";
  return status.hosts.flatMap(({ id, vault }) => {
    const problem = vault?.problem ?? null;
    if (problem === null) return [];
    const look = step(`Look at the share on the machine of ${id}.`, because, "hotspare doctor");
    return [warn(`${id} cannot write to the vault.`, `${problem}.`, look)];
  });
}

function maintenance({ maintenance: present }: ProxyStatus): readonly Finding[] {
  if (present === null) return [];
  const { by, reason, untilMs } = present;
  const end = untilMs === null ? "" : ` until ${new Date(untilMs).toISOString().slice(11, 16)} UTC`;
  const off = step("End it when the work is done.", "", "hotspare maintenance off");
  return [warn(`Maintenance${end}: no host takes over by itself.`, `${by}: ${reason}`, off)];
}

export const isSilent = ({ health, offline }: Host): boolean => health === "down" && offline === null;
const isOffline = ({ offline }: Host): boolean => offline !== null;

const isMinority = (proxies: ProxyStatus["proxies"]): boolean => {
  const voting = proxies.filter(({ offline }) => offline === null);
  return voting.filter(({ health }) => health === "up").length * 2 <= voting.length;
};

const bringBack = ({ id, offline }: Host): Step =>
  step(`Bring ${id} back online.`, `It takes no part: ${offline}`, `hotspare node online ${id}`);

const startHost = ({ id, reason, version }: Host, { startCommand }: Around): Step =>
  reason === "data-unreachable"
    ? step(
        `Let the proxies reach ${id}.`,
        "It runs, but they cannot connect to its address for requests. A firewall may be in the way.",
        "hotspare doctor",
      )
    : step(
        version === null ? `Start ${id}.` : `Start ${id} again.`,
        whyStart({ reason, version }),
        startCommand("host", id),
      );

/** A host that this proxy never heard of has no version. */
function whyStart({ reason, version }: Pick<Host, "reason" | "version">): string {
  if (version === null) return "It has never answered this proxy. On its machine:";
  if (reason === "missed") return "It does not answer at all: look for its machine and its network first. Then, on it:";
  return "Its machine answers, its process has ended. A supervisor may start it by itself. Otherwise, on it:";
}
