/** Checks by the reports of the hosts themselves whether another one could take each pool over. Pure. */
import { restLagMsOf } from "../../../../host/core/policy/poll-intervals.ts";
import { isKnownLag } from "../../../../proxy/status/day-history.ts";
import { MOVING_GUIDE } from "../../../../proxy/status/node-remarks.ts";
import type { PoolConfig } from "../../../../shared/config/settings/config.ts";
import { exclusionReason, poolDecisions } from "../../../../shared/formats/revisions/decisions.ts";
import {
  exportedText,
  exportEntry,
  isSealedByCopy,
  soleHostOf,
  soleHostText,
} from "../../../../shared/formats/revisions/pool-decisions.ts";
import { NO_DATA_YET, OF_FORMER_POOL } from "../../../../host/program/data/first-data.ts";
import {
  ENTRY_FAILED,
  ENTRY_UNKNOWN,
  ineligibilityOf,
  maxLagMsOf,
  vaultProblemOf,
} from "../../../../shared/wire/eligibility.ts";
import { offlineEntry } from "../../../../shared/formats/revisions/decisions.ts";
import { UNUSABLE_FOLDER } from "../../../../shared/wire/program-report.ts";
import { isBehind, stuckAtOf, UNREADABLE } from "../../../../shared/wire/stranded.ts";
import { reportedPools, respondingHosts, type DoctorFacts } from "./facts.ts";
import { vaultCure } from "./vault-findings.ts";
import {
  ok,
  orOk,
  passingError,
  trouble,
  underOne,
  warning,
  type FindingLine,
} from "../../../../proxy/status/findings/finding-line.ts";
import { isStartedBeforeCopy } from "./vault-move.ts";
import { viewLines } from "./view-lines.ts";

const SUBJECT = "pools";
/** More than the limit of a caught-up standby. */
const FAR_BEHIND_MS = 3000;

export function serviceFindings(facts: DoctorFacts): readonly FindingLine[] {
  const pools = facts.config.pools.flatMap(
    (pool) => wanted(pool, facts) ?? [...served(pool, facts), ...successors(pool, facts)],
  );
  return [...behind(facts), ...fenced(facts), ...viewLines(facts, SUBJECT), ...pools, ...stranded(facts)];
}

/** One finding for all pools in which a host was deposed: a single command enrols it in all of them. */
function fenced(facts: DoctorFacts): readonly FindingLine[] {
  return respondingHosts(facts).flatMap(({ host: { id }, report }) => {
    const pools = report.pools.flatMap(({ pool, unfit }) => (FENCED.test(unfit ?? "") ? [pool] : []));
    if (pools.length < 2) return [];
    const text = `${id} was deposed in ${pools.join(", ")}, and waits for its enrolment`;
    return [warning(SUBJECT, text, `find out why, then run hotspare reenrol ${id}`, { states: [trouble.fenced(id)] })];
  });
}

/** Somebody put an old copy of the vault back, or the share lost its last writes. */
function behind(facts: DoctorFacts): readonly FindingLine[] {
  const ahead = reportedPools(facts).filter(({ alarm }) => isBehind(alarm));
  const isServed = (pool: string): boolean =>
    facts.status.pools.some(({ id, state }) => id === pool && state === "serving");
  // Each kind has its own cure.
  return [true, false].flatMap((kind) =>
    behindAlike(
      ahead.filter(({ pool }) => isServed(pool) === kind),
      kind,
      facts,
    ),
  );
}

function behindAlike(
  ahead: ReturnType<typeof reportedPools>,
  isServed: boolean,
  facts: DoctorFacts,
): readonly FindingLine[] {
  if (ahead.length === 0) return [];
  const pools = [...new Set(ahead.map(({ pool }) => pool))];
  const hosts = [...new Set(ahead.map(({ host }) => host))].join(", ");
  const text = `the vault is older than the data of ${hosts}: it lacks writes of ${pools.join(", ")}`;
  const guide = "docs/troubleshooting.md, When the vault is older than the hosts";
  // A primary whose term has not ended has all that they have, and its checkpoint closes the gap.
  const primaries = ahead.map(({ pool, fence, slot }) =>
    reportedPools(facts).find(
      (one) => one.pool === pool && one.serving && fence !== null && one.fence?.id === fence.id && one.slot >= slot,
    ),
  );
  const whole = primaries.every((one) => one !== undefined) ? [...new Set(primaries.map(({ host }) => host))] : null;
  const commands = pools.map((pool) => `hotspare checkpoint --pool ${pool}`).join(" and ");
  // Since then other hosts may have acknowledged writes that the newer vault lacks.
  const mend =
    whole !== null
      ? `do not stop ${whole.join(", ")}, which has every write. Run ${commands} now: the vault then has them again. Keep the newest vault until hotspare vault verify misses no stored file`
      : isServed
        ? `keep the data folder of ${hosts}: it may have the only copy of these writes; see ${guide}`
        : `${isStartedBeforeCopy(facts) ? COPY_FIRST : ""}${putBack(pools, facts)}. If the newest vault is lost, keep all data folders, and see ${guide}`;
  return [passingError("vault", text, mend, { states: pools.map(trouble.behind) })];
}

const COPY_FIRST = `if you are moving the vault, the hosts have restarted before the copy: go on with step 3 of ${MOVING_GUIDE}. Otherwise `;

/** Any pool may have written to the older vault before it stopped. Then neither vault has everything, so the cure only adds. */
function putBack(behindPools: readonly string[], { status }: DoctorFacts): string {
  const served = status.pools.filter(({ state }) => state === "serving").map(({ id }) => id);
  const checkpoints = served.map((id) => `run hotspare checkpoint --pool ${id}, `).join("");
  const folders = behindPools.map((id) => `pools/${id}`).join(" and ");
  return `keep both vaults, ${checkpoints}stop all hosts, add what this vault lacks of ${folders} from the newest one with cp -anT, and start the hosts. Then hotspare vault verify names stored files that are still missing`;
}

/** Returns findings for a pool that operators exported or that one host serves alone; `null`: neither. */
function wanted(pool: PoolConfig, facts: DoctorFacts): readonly FindingLine[] | null {
  const { id } = pool;
  const decided = poolDecisions(facts.decisions);
  const [exported, alone] = [exportEntry(decided, id), soleHostOf(decided, id)];
  if (isSealedByCopy(exported)) return [];
  if (exported !== null) return [ok(SUBJECT, `pool ${id} is not served: ${exportedText(exported)}`)];
  if (alone === null) return null;
  const text = `pool ${id} does not fail over: ${soleHostText(alone)}`;
  return [...served(pool, facts), warning(SUBJECT, text, `run hotspare pool add ${id} to give it its failover back`)];
}

/** The journal has all acknowledged writes, but no other host can apply them. */
const stranded = (facts: DoctorFacts): readonly FindingLine[] =>
  reportedPools(facts).flatMap(({ host, pool, stranded: hosts = [] }) =>
    hosts.map((other) =>
      passingError(
        SUBJECT,
        `pool ${pool}: ${other.host} cannot apply record ${other.slot}, which ${host} has`,
        `keep ${host} running until it has made a checkpoint; see docs/errors.md, HS_POOL_STUCK`,
      ),
    ),
  );

/** The findings of the view name the pools that are not served. */
function served({ id }: PoolConfig, { status }: DoctorFacts): readonly FindingLine[] {
  const pool = status.pools.find((one) => one.id === id);
  if (pool?.state !== "serving") return [];
  const reason = pool.trouble ?? null;
  const text = `pool ${id}: proxies vote to depose ${pool.primary}: ${reason}`;
  return reason === null
    ? [ok(SUBJECT, `pool ${id}: ${pool.primary} serves it in epoch ${pool.epoch}`)]
    : [warning(SUBJECT, text, "check hotspare status and the log of that proxy")];
}

interface Behind {
  readonly host: string;
  readonly unfit: string | null;
  readonly alarm: string | null;
  readonly lagMs: number;
}

function successors({ id }: PoolConfig, facts: DoctorFacts): readonly FindingLine[] {
  const { config, decisions } = facts;
  const rules = { pool: id, vaultId: config.vault.id, hangMs: config.health.hangMs };
  const slowListingMs = restLagMsOf(config.pools.length);
  const serving = new Set<string>();
  const others = respondingHosts(facts).flatMap(({ host, report }): Behind[] => {
    const entry = report.pools.find(({ pool }) => pool === id);
    if (entry?.serving === true || entry?.role === "taking-over") serving.add(host.id);
    if (!host.candidate || serving.has(host.id) || exclusionReason(decisions, host.id) !== null) return [];
    const unfit = ineligibilityOf(report, rules) ?? vaultProblemOf(report, config.health.storageMs);
    return [{ host: host.id, unfit, alarm: entry?.alarm ?? null, lagMs: entry?.lagMs ?? 0 }];
  });
  const wantedHosts = config.hosts.filter((host) => host.candidate && exclusionReason(decisions, host.id) === null);
  const several = config.hosts.filter(({ candidate }) => candidate).length > 1;
  const nobody = several && !others.some(({ unfit }) => unfit === null);
  const follows = wantedHosts
    .filter((host) => !serving.has(host.id))
    .map((host) => [trouble.program(id), trouble.node(host.id), trouble.unable(host.id, id)]);
  const mend =
    others.length > 0
      ? "the other findings say what each host lacks"
      : "start or repair another host, or bring one back with hotspare node online";
  const found = [
    ...(nobody
      ? [
          passingError(SUBJECT, `pool ${id}: no host could take it over now`, mend, {
            states: [trouble.heirless(id)],
            follows,
            endsWithOne: true,
          }),
        ]
      : []),
    ...alike(id, others, facts),
    ...others.flatMap((other) => lagging(id, other, maxLagMsOf(config) + FAR_BEHIND_MS + slowListingMs)),
  ];
  // The check of the configuration warns of a single host.
  return several ? orOk(found, SUBJECT, `pool ${id}: another host can take it over`) : found;
}

/** One finding for all hosts that lack the same. */
function alike(pool: string, others: readonly Behind[], facts: DoctorFacts): readonly FindingLine[] {
  const unable = others.filter(({ unfit, alarm }) => unfit !== null || alarm !== null);
  const reasonOf = ({ unfit, alarm }: Behind): string => (alarm ?? unfit ?? "").replace(PAUSED, "");
  return [...Map.groupBy(unable, reasonOf)].flatMap(([reason, hosts]) => {
    const names = hosts.map(({ host }) => host).join(", ");
    const findings = hosts.map((host) => standby(pool, host, facts));
    const [first] = findings;
    if (first === undefined) return [];
    return underOne({ ...first, text: `pool ${pool}: none of ${names} can take over: ${reason}` }, findings);
  });
}

function standby(pool: string, { host, unfit, alarm }: Behind, facts: DoctorFacts): FindingLine {
  const links = {
    states: [trouble.unable(host, pool)],
    follows: [[trouble.disk(host), trouble.unwritable(host), trouble.hung(host, pool), trouble.fenced(host)]],
  };
  if (alarm === null)
    return warning(
      SUBJECT,
      `pool ${pool}: ${host} cannot take over: ${unfit}`,
      `${restartFirst(host, pool, facts)}${upgradeFirst(host, unfit ?? "", facts)}${cureOf(unfit ?? "", pool, facts)}`,
      links,
    );
  const primary = reportedPools(facts).find((one) => one.pool === pool && one.serving);
  const mend = alarmCure(alarm, { pool, host, primary: primary?.host ?? null });
  const follows = isBehind(alarm) ? [[trouble.behind(pool)]] : links.follows;
  return passingError(SUBJECT, `pool ${pool}: ${host} has stopped: ${alarm}`, mend, { ...links, follows });
}

function alarmCure(
  alarm: string,
  { pool, host, primary }: { readonly pool: string; readonly host: string; readonly primary: string | null },
): string {
  if (stuckAtOf({ alarm }) !== null)
    return `it restores from the primary's next checkpoint. If there is no primary, start the host that was primary last. Otherwise run hotspare failover --pool ${pool} --dry-run to see what is left`;
  if (alarm.startsWith("HS_DATA_UNSUITABLE"))
    return `do on the machine of ${host} what the message says; the host then goes on by itself`;
  if (alarm.startsWith("HS_RECORD_MISSING") && primary !== null)
    return `do not stop ${primary}, which has every write. Run hotspare checkpoint --pool ${pool} now`;
  if (alarm.startsWith("HS_APP_INVALID"))
    return `on the machine of ${host}, correct the application or install what it lacks, as the message says. The host loads it again within a minute`;
  if (alarm.startsWith("HS_VAULT_FORMAT"))
    return `install the newest program on the machine of ${host}, and restart that host`;
  if (alarm.includes(UNREADABLE))
    return "give each of these hosts what the message names, such as a key of the vault or access to a file; it then goes on by itself. Until then keep the primary running";
  return "see docs/errors.md for the code, and the host's log";
}

/** Before the reason for which a host could not open the pool. The pause differs between hosts. */
const PAUSED = /^it waits for up to [\d.]+ s, because it could not open the pool: /;

const FENCED = /^fenced: /;

const TEXT_CHANGED = /its text was changed after it ran/;

const RESTORE_ENTRY =
  "give that entry the text and the place with which it ran, and restart only the hosts that are named here. Put the change into a new entry at the end";

const MOVE_THEN_UPDATE =
  "move each pool that this host serves with hotspare switchover --pool <pool>: if an entry fails on newer rows, an old host can still serve. Only when all have moved, update the application on its machine, and restart the host";

/** What helps a host that cannot take over, by the reason that it gives. `shared`: if other pools have the same application. */
const CURES: readonly { readonly unfit: RegExp; readonly mend: string; readonly shared?: string }[] = [
  {
    unfit: /^the host stops/,
    mend: "wait until it has ended: it first lets requests finish, and hands its pools over. Then start it, unless a supervisor does",
  },
  { unfit: /^it is starting/, mend: "wait: the host opens the pool in a moment" },
  {
    unfit: /^it does not know pool/,
    mend: "wait if the host has just started. Otherwise run hotspare config diff: its configuration lacks the pool",
  },
  {
    unfit: /so the vault needs \d+ MiB/,
    mend: "make that much room in the vault; the host then goes on by itself. Until then keep a host with the old application",
  },
  {
    unfit: TEXT_CHANGED,
    mend: RESTORE_ENTRY,
    shared:
      "add the text with which that entry ran here to its `replaces`, and restart the hosts that are named here. Other pools of this application may have run the new text, so keep that. This pool does not run it: put the change into a new entry at the end, too. See docs/upgrade.md, Several pools with one application",
  },
  { unfit: /it ran as number/, mend: RESTORE_ENTRY },
  {
    unfit: /Give the entry records: /,
    mend: "do that in the application of each host that has the entry, and restart these one after the other. They then serve without it and the entries after it. When all hosts have the new program and application, run hotspare upgrade finish, which runs these entries",
  },
  {
    unfit: ENTRY_FAILED,
    mend: "correct that entry in the application of each host that has it, and restart these one after the other, the primary last: it has run nowhere yet. If the entry is right, correct the rows instead; the host then tries again by itself, usually within a minute",
    shared:
      "correct the rows of this pool; the host tries again by itself, usually within a minute. If the entry itself is wrong, correct it, and keep its present text in its `replaces`, because other pools of this application may have run that. Then restart the hosts that have it, one after the other. See docs/upgrade.md, Several pools with one application",
  },
  {
    unfit: /does not know.*(?:the pool belongs to|this host runs spaces)/,
    mend: "give the pool the application or server that has made it, with all its schema entries, and restart the host. Another application needs a pool with another id",
  },
  {
    unfit: ENTRY_UNKNOWN,
    mend: "update the application on its machine, and restart the host",
    shared: `first wait until hotspare status no longer says that standbys try the new entries. It then names entries that fail or take long. Next ${MOVE_THEN_UPDATE}`,
  },
  {
    unfit: /^its certificate of/,
    mend: "replace the files of tls.data on its machine: nodes apply them within seconds",
  },
  { unfit: /^(?:it is )?restoring/, mend: "wait: the host reads the state from the vault" },
  {
    unfit: new RegExp(`^${UNUSABLE_FOLDER}`),
    mend: "do that on its machine; the host can then take over without a restart",
  },
  {
    unfit: new RegExp(`^${NO_DATA_YET}\\. This host waits`),
    mend: "wait some seconds: the host waits only briefly after its start",
  },
  {
    unfit: new RegExp(`^${NO_DATA_YET}`),
    mend: "let the pool begin on one host; this one then follows without a restart",
  },
  { unfit: new RegExp(OF_FORMER_POOL), mend: "do one of these; the host needs no restart" },
  { unfit: FENCED, mend: "find out why the host was deposed, then run hotspare reenrol with its name" },
];
const FORMER_APP =
  "start one host with the application from before that entry, or bring one back with hotspare node online: it serves this pool. Then correct the rows or the entry, and update that host last; see docs/upgrade.md, Your application";
const FIRST_ENTRY =
  "correct that entry on each machine, and restart the hosts one after the other. The pool has no data yet";
/** After a failed entry was corrected, the old text is the one that differs. */
const STILL_OLD = ". But if the primary has the newer application, only update and restart this host";
const TRIES_AGAIN = "remove that reason; the host needs no restart, and can take over again after its pause";
const OTHER_CURE = "remove that reason, and restart the host; see docs/troubleshooting.md, When something happens";

/** Somebody may have corrected the files and forgotten the restart. That harms no pool if the host serves none. */
function restartFirst(host: string, pool: string, { hosts }: DoctorFacts): string {
  const pools = hosts.find((one) => one.host.id === host)?.report?.pools ?? [];
  const { isCodeOutdated = false, schemaProblem } = pools.find((one) => one.pool === pool) ?? {};
  return isCodeOutdated && schemaProblem !== undefined && !pools.some(({ serving }) => serving)
    ? `${host} still runs the code from before the last change of its files. If these are right now, only restart it. Otherwise `
    : "";
}

/** To such a host a correct entry with `replaces` looks changed. */
function upgradeFirst(host: string, unfit: string, { hosts }: DoctorFacts): string {
  const isOld = hosts.some((one) => one.host.id === host && one.report?.version.startsWith("0.1.0") === true);
  return isOld && TEXT_CHANGED.test(unfit)
    ? "if the entry has `replaces`, upgrade Hotspare on that host, because 0.1.0 does not know it. Otherwise "
    : "";
}

/** Returns a host whose code suits all pools. A host that still restores has not tried its code, and an older one reports none. */
function hostForAllPools(facts: DoctorFacts): string | undefined {
  const reported = reportedPools(facts);
  const failing = new Set(reported.filter(({ unfit }) => unfit !== null).map(({ code }) => code));
  const suiting = reported.filter(
    ({ code, untried }) => code !== undefined && !failing.has(code) && untried === undefined,
  );
  return [...Map.groupBy(suiting, ({ host }) => host)].find(
    ([, { length }]) => length === facts.config.pools.length,
  )?.[0];
}

function cureOf(unfit: string, pool: string, facts: DoctorFacts): string {
  if (facts.forgotten?.includes(pool) === true) return `the pool was forgotten: run hotspare pool add ${pool}`;
  const { pools } = facts.config;
  const app = pools.find(({ id }) => id === pool)?.app;
  const isShared = pools.some((other) => other.id !== pool && other.app === app);
  const known = CURES.find(({ unfit: words }) => words.test(unfit));
  const isServed = reportedPools(facts).some((one) => one.pool === pool && (one.serving || one.role === "taking-over"));
  // Only a host that serves can change the rows. One that takes over may be running a long entry.
  const isNew = reportedPools(facts).every((one) => one.pool !== pool || one.lsn === 0);
  if (known?.unfit === ENTRY_FAILED && !isServed) return isNew ? FIRST_ENTRY : FORMER_APP;
  const isEdited = reportedPools(facts).some((one) => one.pool === pool && TEXT_CHANGED.test(one.unfit ?? ""));
  // The newer application would not help this host either.
  if (known?.unfit === ENTRY_UNKNOWN && isEdited)
    return `first repair the newer application on the other hosts, whose entry was changed after it ran: ${cureOf("its text was changed after it ran", pool, facts)}. Afterwards update this host`;
  const away = facts.config.hosts.find(({ id }) => offlineEntry(facts.decisions, id) !== null);
  if (known?.unfit === ENTRY_UNKNOWN && !isServed && away !== undefined)
    return `if ${away.id} has the newer application, run hotspare node online ${away.id}: it serves at once. Otherwise ${known.mend}`;
  const hasFailed = (text: string): boolean => ENTRY_FAILED.test(text) && !TEXT_CHANGED.test(text);
  const waiting = reportedPools(facts).find((one) => one.pool !== pool && hasFailed(one.unfit ?? ""));
  if (known?.unfit === ENTRY_UNKNOWN && isShared && waiting !== undefined) {
    const corrected = hostForAllPools(facts);
    return corrected === undefined
      ? `first correct why an entry fails in pool ${waiting.pool}, which only the old application can serve until then. Afterwards ${MOVE_THEN_UPDATE}`
      : `give this host the application of ${corrected}, which suits pool ${waiting.pool} too, and restart it`;
  }
  const later = known?.unfit === TEXT_CHANGED && isServed ? STILL_OLD : "";
  if (known !== undefined) return `${(isShared ? known.shared : undefined) ?? known.mend}${later}`;
  if (!unfit.includes("the vault")) return PAUSED.test(unfit) ? TRIES_AGAIN : OTHER_CURE;
  return `${vaultCure(facts, "check the share on its machine")}; the host can take over again as soon as it can write`;
}

function lagging(pool: string, { host, unfit, alarm, lagMs }: Behind, farMs: number): readonly FindingLine[] {
  if (unfit !== null || alarm !== null || lagMs <= farMs) return [];
  const behind = isKnownLag(lagMs)
    ? `has been lagging behind the journal for ${Math.round(lagMs / 1000)} s`
    : "has not caught up with the journal since it started";
  const text = `pool ${pool}: ${host} ${behind}`;
  const check =
    "check its connection to the vault and its load: after a takeover clients would wait until it has caught up";
  const mend = isKnownLag(lagMs) ? check : `wait: the host reads the journal. If that lasts for minutes, ${check}`;
  return [warning(SUBJECT, text, mend)];
}
