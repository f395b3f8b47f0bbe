/** Pools that are not served, accept no writes, or have no other host. Pure. */
import { ONLY_FILES } from "../../../shared/wire/reports.ts";
import { FENCE_REFUSED, MISTRUST, SHUT_OUT } from "../../../shared/wire/eligibility.ts";
import { bad, namesOf, step, warn, type Finding, type Step } from "./finding.ts";
import { lastingError, passingError, trouble, type FindingLine } from "./finding-line.ts";
import { isActive, isSilent, type Around, type JudgedView } from "./judged-view.ts";
import type { HostStatus, PoolStatus } from "../status-view.ts";
import { FILES_ARE_LOST } from "./node-findings.ts";
import { hostsBack, isOffline } from "./silent-findings.ts";
import { FAILS_WRITES, HANGS, STARTS_LONG } from "../../../shared/wire/program-report.ts";
import { ignoresEntries } from "../../../shared/wire/release-name.ts";
import { isBehind } from "../../../shared/wire/stranded.ts";
import { isWork } from "../../../shared/wire/work.ts";
import { isSealedByCopy } from "../../../shared/formats/revisions/pool-decisions.ts";
import { SERVED_LAST, STILL_OPENED } from "../pool-trouble.ts";

const SUBJECT = "pools";

export const PROGRAM_STARTS = "correct that; the program then starts by itself";

export function vaultAway({ pools, hosts, members }: JudgedView): readonly Finding[] {
  const all = pools.filter(({ state }) => state === "vault-unavailable");
  const [away] = all;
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
          "Look at the share or bucket.",
          "A share must be mounted on the hosts, and a bucket needs valid credentials. Both need free space. Hosts go on by themselves then.",
          "hotspare doctor",
        );
  const room = members.length === 0 && away.trouble?.includes("The vault is full") === true ? [ROOM_IN_SHARE] : [];
  const lines = all.map((pool) => unservedLine(pool, hosts));
  return [{ ...bad("The vault cannot be written.", `${effect} ${firstSentence(away.trouble)}`, ...room, look), lines }];
}

const ROOM_IN_SHARE = step(
  "Make room on the disk of the shared folder.",
  "Delete nothing in that folder itself: it has all your data. On the machine of a host, this names the folder:",
  "hotspare doctor",
);

const notServed = (pools: readonly PoolStatus[]): string =>
  `${namesOf(pools)} ${pools.length === 1 ? "is" : "are"} not served`;

export function refusingWrites({ pools }: JudgedView): readonly Finding[] {
  const refusing = pools.filter(({ state }) => state === "read-only");
  if (refusing.length === 0) return [];
  const order = "Make room in the vault, or let the hosts write to it.";
  const what = refusing.every((pool) => pool.trouble?.includes(ONLY_FILES)) ? "files" : "writes";
  // Full disks stop some pools altogether. This finding has their cure and comes first, so it must not hide them.
  const waiting = pools.filter((pool) => isActive(pool) && pool.state === "waiting");
  const worse = waiting.length === 0 ? "" : `, and ${notServed(waiting)}`;
  const finding = bad(
    `${namesOf(refusing)} ${refusing.length === 1 ? "accepts" : "accept"} no ${what}${worse}.`,
    `Reads ${worse === "" ? "" : `of ${namesOf(refusing)} `}go on. ${firstSentence(refusing[0]?.trouble)}`,
    step(order, "Writes go on by themselves then.", "hotspare doctor"),
  );
  return [{ ...finding, lines: refusing.map(refusingLine) }];
}

function refusingLine(pool: PoolStatus): FindingLine {
  const isFull = (pool.trouble ?? "").includes("HS_VAULT_FULL");
  const advice = isFull
    ? "free some space in the vault, or inodes if those are lacking; hosts then accept writes again by themselves"
    : `let the host write to the place that this names; it then goes on by itself. Run hotspare switchover --pool ${pool.id} only if another host can write to that very place: otherwise reads stop, too. See docs/monitoring.md, Writes refused`;
  const follows = [isFull ? [trouble.full] : unwritablePrimary(pool)];
  return passingError(SUBJECT, `pool ${pool.id}: ${pool.trouble}`, advice, { follows });
}

export function failing({ pools }: JudgedView): readonly Finding[] {
  return pools
    .filter(({ state }) => state === "failing")
    .map(({ id, primary, trouble: why }) => {
      if (why?.includes(STARTS_LONG) === true) return stillStarting(id, primary, why);
      if (why?.includes(FAILS_WRITES) === true) return failingWrites(id, primary, why);
      const move = `hotspare switchover --pool ${id}`;
      const hangs = why?.includes(HANGS) === true;
      const advice = `${hangs ? `run ${move}` : PROGRAM_STARTS}. The log of ${primary} has its output`;
      const correct = hangs
        ? step("Let another host start it.", "That one answers the requests that wait.", move)
        : step("Correct that.", "The program then starts by itself.", "hotspare doctor");
      const line = lastingError(SUBJECT, `pool ${id} is not served: ${why}`, advice, { states: [trouble.program(id)] });
      return {
        ...bad(
          `The program of ${id} ${hangs ? "hangs" : "does not run"}.`,
          `Its requests ${hangs ? "wait" : "wait, and fail if it ends again and again"}. ${why}`,
          correct,
        ),
        lines: [line],
      };
    });
}

function failingWrites(id: string, primary: string | null, why: string): Finding {
  const move = `hotspare switchover --pool ${id}`;
  const first = `look for the cause in the log of ${primary}, and at what the program depends on`;
  const then = "If another host still has a version that works, move the pool there";
  const keepAway = `Then run hotspare node offline ${primary} until it has that version, too: after a restart, or as the last standby, it would be chosen again`;
  const otherwise = "Otherwise correct it, and restart the hosts one by one";
  const advice = `${first}. ${then}: ${move} --to <host>. ${keepAway}. ${otherwise}`;
  const line = lastingError(SUBJECT, `pool ${id} accepts no writes: ${why}`, advice, { states: [trouble.program(id)] });
  const correct = step(`Look for the cause in the log of ${primary}.`, `${then}. ${keepAway}. ${otherwise}.`, move);
  return { ...bad(`The program of ${id} fails its writes.`, why, correct), lines: [line] };
}

function stillStarting(id: string, primary: string | null, why: string): Finding {
  const move = `hotspare switchover --pool ${id}`;
  const advice = `it does not listen yet, or answers with 502, 503 or 504: see in the log of ${primary} what it waits for. If it makes progress, wait: another host would begin anew. Otherwise run ${move}`;
  const line = passingError(SUBJECT, `pool ${id} is not served: ${why}`, advice, { states: [trouble.program(id)] });
  const look = step(
    "See what it waits for.",
    `The log of ${primary} has its output. If it makes progress, wait.`,
    null,
  );
  const other = step("Or let another host start it.", "That one begins anew.", move);
  return {
    ...bad(`The program of ${id} does not answer yet.`, `Its requests wait. ${why}`, look, other),
    lines: [line],
  };
}

/** A shorter start is part of each takeover. */
const NOTICED_START_MS = 2000;

/** Whether the pool has a primary, and its requests wait there for the start of the program. */
export const awaitsProgram = ({ state, program = null }: Pick<PoolStatus, "state" | "program">): boolean =>
  state === "serving" && program?.state === "starts" && (program.forMs ?? 0) >= NOTICED_START_MS;

/** Returns the state for people. For scripts and metrics such a pool stays `serving`, as it was in earlier versions. */
export const shownState = (pool: Pick<PoolStatus, "state" | "program">): string =>
  awaitsProgram(pool) ? "starting" : pool.state;

export function startingPrograms({ pools }: JudgedView): readonly Finding[] {
  const starting = pools.filter(awaitsProgram);
  if (starting.length === 0) return [];
  const detail = "Requests wait until it answers. The log of its host has its output.";
  return [{ tone: "moving", headline: `The program of ${namesOf(starting)} starts.`, detail, steps: [] }];
}

/** The rest of an error's text is advice for the machine where it occurred. */
const firstSentence = (text: string | null | undefined): string =>
  text ? `${text.split(/\. (?=[A-Z])/, 1)[0]?.replace(/\.$/, "") ?? ""}.` : "";

/** Any state but these counts as waiting, also one that a command does not know. */
const OTHER_STATES: ReadonlySet<string> = new Set([
  "serving",
  "failing",
  "read-only",
  "vault-unavailable",
  "taking-over",
]);

/** Hosts try again and again to take over from a vault that lacks records. */
const isInVain = (pool: PoolStatus, hosts: readonly HostStatus[]): boolean =>
  pool.state === "taking-over" && lacksRecords(pool, hosts);

const lacksRecords = ({ id }: PoolStatus, hosts: readonly HostStatus[]): boolean =>
  hosts.some(({ alarms }) =>
    alarms.some((text) => text.startsWith(`${id}: `) && (isBehind(text) || text.includes("HS_RECORD_MISSING"))),
  );

export function sealedByCopy({ pools }: JudgedView): readonly Finding[] {
  const sealed = pools.filter(({ exported }) => isSealedByCopy(exported));
  if (sealed.length === 0) return [];
  const cause = "hotspare vault copy has not ended, or the hosts still use the old vault";
  const cure =
    "stop all nodes, run the same hotspare vault copy again until it succeeds, and start them with the configuration of the new vault";
  const line = lastingError(SUBJECT, `no host serves ${namesOf(sealed)}: ${cause}`, cure);
  const finish = step("Finish the copy.", `To do so, ${cure}.`, null);
  return [{ ...bad(`No host serves ${namesOf(sealed)}.`, `Either ${cause}.`, finish), lines: [line] }];
}

export function unserved(
  { pools, hosts, maintenance: present = null }: JudgedView,
  around: Around,
  working: readonly string[],
): readonly Finding[] {
  const waiting = pools.filter((pool) => isActive(pool) && (!OTHER_STATES.has(pool.state) || isInVain(pool, hosts)));
  if (waiting.length === 0) return [];
  const left = hosts.filter((host) => !isSilent(host) && !isOffline(host)).length;
  const all = waiting.length === pools.filter(isActive).length;
  const awaited =
    waiting.flatMap(({ id, awaits = null, trouble: why }) =>
      awaits === null
        ? []
        : [`${id} waits for ${awaits}${why?.includes(SERVED_LAST) ? `, which ${SERVED_LAST}` : ""}. `],
    )[0] ?? "";
  const shutOut = waiting.map((pool) => pool.trouble).find((why) => why?.includes(SHUT_OUT) || why?.includes(MISTRUST));
  const elsewhere = shutOut ? `Other proxies may be serving: ${shutOut}. ` : "";
  const isVaultOld = hosts.some(({ alarms }) => alarms.some(isBehind));
  const saved = isVaultOld
    ? "The vault is older than the data of the hosts, and lacks acknowledged writes. Keep the data folders of all hosts."
    : waiting.some((pool) => lacksRecords(pool, hosts))
      ? "The vault lacks records. Keep the data folders of all hosts."
      : "No acknowledged write is lost.";
  const finding = bad(
    all ? "No host serves." : `${notServed(waiting)}.`,
    `${left === 0 ? "No host is left" : `${left} of ${hosts.length} hosts answer`}. ${awaited}${elsewhere}Requests wait for a while, then they fail with 503. ${saved}`,
    ...(isVaultOld ? [NEWEST_POOLS] : []),
    ...(waiting.some((pool) => pool.trouble === STILL_OPENED) ? [AWAIT_OPENING] : []),
    ...(present === null || waiting.every(({ next }) => next === null) ? [] : endMaintenance(waiting)),
    ...hostsBack(
      hosts.filter(({ id }) => !working.includes(id)),
      around,
    ),
    ...waiting
      .filter(({ alone = null }) => alone !== null)
      .slice(0, 1)
      .map(failoverBack),
    ...(hosts.some((host) => !isSilent(host) && host.reason === "rejected") ? [SAME_SECRET] : []),
    step("See why no host takes over.", "It names what each one lacks.", "hotspare doctor"),
  );
  return [{ ...finding, lines: waiting.map((pool) => unservedLine(pool, hosts)) }];
}

const failoverBack = ({ id, alone }: PoolStatus): Step =>
  step(`Or give ${id} its failover back.`, `Only ${alone?.host} may serve it now.`, `hotspare pool add ${id}`);

const AWAIT_OPENING = step(
  "Wait while the hosts open the pools.",
  "Each host opens two at a time. A restart would begin anew.",
  null,
);

const SAME_SECRET = step(
  "Check the secret and the clock of this machine.",
  "Hosts reject the messages of this proxy, so other proxies may be serving.",
  "hotspare secret show",
);

const NEWEST_POOLS = step(
  "Ask the doctor what to put back.",
  "Some pools may have written to the older vault since, so keep both vaults.",
  "hotspare doctor",
);

/** During a maintenance no host takes over by itself, although one could. */
const endMaintenance = ([first]: readonly PoolStatus[]): readonly Step[] => [
  step("End the maintenance.", `It keeps ${first?.next} from taking over.`, "hotspare maintenance off"),
  step("Or let one host take over, and keep the maintenance.", "", `hotspare failover --pool ${first?.id}`),
];

function unservedLine(pool: PoolStatus, hosts: readonly HostStatus[]): FindingLine {
  const { id, state, awaits = null, alone = null } = pool;
  const text = `pool ${id} is not served: its state is ${state}`;
  const onlyAt = onlyAtText(pool);
  if (onlyAt !== null) {
    const advice = "copy the right configuration to all machines; hotspare config diff shows what differs";
    return lastingError(SUBJECT, `${text}: ${onlyAt}`, advice, { follows: [[trouble.configuration]] });
  }
  if (pool.trouble?.includes(FENCE_REFUSED) === true) {
    const advice = "let the hosts write to the place that this names; one of them then takes over by itself";
    return passingError(SUBJECT, `pool ${id} is not served: ${pool.trouble}`, advice, { follows: [[trouble.full]] });
  }
  if (pool.trouble === STILL_OPENED)
    return passingError(
      SUBJECT,
      `pool ${id} is not served: ${STILL_OPENED}`,
      "wait: each host opens two pools at a time",
    );
  const ofAllHosts = [trouble.network, trouble.behind(id), trouble.vault];
  if (alone !== null) {
    const advice = `let ${alone.host} serve again, or run hotspare pool add ${id}, so that another host may take over`;
    return passingError(SUBJECT, `${text}: only ${alone.host} may serve it`, advice, { follows: [ofAllHosts] });
  }
  if (awaits !== null) return awaitingLine(pool, awaits, hosts);
  const causes = [...ofAllHosts, ...unwritablePrimary(pool), trouble.heirless(id)];
  const first = pool.epoch === 0 ? "if the hosts or the vault are new, ask again in some seconds. Otherwise " : "";
  const advice = `${first}run hotspare failover --pool ${id} --dry-run to see which host could serve it; see docs/monitoring.md, No primary`;
  return passingError(SUBJECT, text, advice, { follows: [[...causes, trouble.maintenance]] });
}

function awaitingLine(pool: PoolStatus, awaits: string, hosts: readonly HostStatus[]): FindingLine {
  const others =
    pool.able?.length === 0
      ? "No other host can take over now: correct that on one of them if it is gone for good"
      : `If it is gone for good, hotspare failover --pool ${pool.id} lets another host take over at once; no acknowledged write is lost`;
  // A host that runs needs no start: its address is blocked, or it and the proxies reject one another.
  const { health, reason } = hosts.find(({ id }) => id === awaits) ?? {};
  const runs =
    reason === "data-unreachable" || reason === "awaits-vault" || (health === "suspect" && reason === "rejected");
  const first = runs
    ? `${awaits} runs: correct what keeps the proxies from using it`
    : `${reason === "starting" || health === "up" ? "wait for" : "start"} ${awaits}, or see its log`;
  const follows = [[...(runs ? [trouble.node(awaits)] : []), trouble.maintenance]];
  return passingError(SUBJECT, `pool ${pool.id} is not served: ${pool.trouble}`, `${first}. ${others}`, { follows });
}

const unwritablePrimary = ({ primary }: PoolStatus): readonly string[] =>
  primary === null ? [] : [trouble.unwritable(primary)];

/** Returns a remark on a pool that some proxies lack; `null`: all that are known have it. */
export const onlyAtText = ({ onlyAt = [] }: PoolStatus): string | null =>
  onlyAt.length === 0 ? null : `only ${onlyAt.join(", ")} ${onlyAt.length === 1 ? "has" : "have"} it`;

export function takingOver({ pools, hosts, proxies, maintenance = null }: JudgedView): readonly Finding[] {
  const moving = pools.filter((pool) => pool.state === "taking-over" && !isInVain(pool, hosts));
  if (moving.length === 0) return [];
  const impatient = proxies.filter(({ version = null }) => ignoresEntries(version)).map(({ id }) => id);
  const upgrade = `${impatient.join(", ")} would replace a host that takes long, again and again: upgrade the proxies now, or run hotspare maintenance on --reason "schema entry" until the pool is served`;
  const lines = moving.map((pool) => {
    const { id, trouble: what = null } = pool;
    const wait = `wait: it serves when that is done${isNew(pool) ? "" : FORMER_APPLICATION}`;
    const advice = impatient.length > 0 && maintenance === null ? upgrade : wait;
    return passingError(SUBJECT, `pool ${id} is being taken over${what === null ? "" : `: ${what}`}`, advice);
  });
  const working = moving.find((pool) => isWork(pool.trouble ?? null));
  const waits = "Requests wait meanwhile, and fail after park.wait.";
  const detail = working === undefined ? `${waits} There is nothing for you to do.` : `${working.trouble}. ${waits}`;
  const steps = working === undefined ? [] : isNew(working) ? [AWAIT_WORK] : stepsDuringWork(working.id);
  return [{ tone: "moving", headline: `A host is taking ${namesOf(moving)} over.`, detail, steps, lines }];
}

/** The journal has nothing but its first fence, so no host has a former application for the pool. */
const isNew = ({ standbys }: PoolStatus): boolean => standbys.length > 0 && standbys.every(({ slot }) => slot <= 1);

const FORMER_APPLICATION =
  ". If a schema entry takes too long, and a host still has the former application, hotspare failover --pool <pool> --to <host> lets that one serve at once";
const AWAIT_WORK = step("Wait.", "Every other host with the new application would have to begin it anew.", null);

/** A restart would not help the host that is at work. */
export const stepsDuringWork = (pool: string): readonly Step[] => [
  AWAIT_WORK,
  step(
    "If clients cannot wait, name a host that still has the former application.",
    "It serves at once, and the work so far is lost.",
    `hotspare failover --pool ${pool} --to <host>`,
  ),
];

const WITHOUT_SUCCESSOR = "served, but no other host could take over.";

/** Such a warning also ends when the pool is not served at all, which is no all-clear. */
export const warnsOfServed = (headline: string): boolean =>
  headline.endsWith(WITHOUT_SUCCESSOR) || isFoundByPrimary(headline);

export const isFoundByPrimary = (headline: string): boolean => headline === FILES_ARE_LOST;

/** The doctor asks the hosts themselves what each one lacks, so that it also knows when no proxy answers. */
export function withoutSuccessor({ pools, hosts }: JudgedView, around: Around): readonly Finding[] {
  const lone = pools.filter(({ state, next, alone }) => state === "serving" && next === null && alone === null);
  if (lone.length === 0 || hosts.length < 2) return [];
  return [
    warn(
      `${namesOf(lone)} ${lone.length === 1 ? "is" : "are"} ${WITHOUT_SUCCESSOR}`,
      "If the primary failed now, requests would wait until a host is back.",
      ...hostsBack(hosts, around),
      step("See what the other hosts lack.", "", `hotspare simulate --kill ${lone[0]?.primary ?? ""}`),
    ),
  ];
}
