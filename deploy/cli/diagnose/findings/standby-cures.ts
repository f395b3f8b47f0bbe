/** Says what helps a host that cannot take a pool over, by the reason that it reports. Pure. */
import { NO_DATA_YET, OF_FORMER_POOL } from "../../../../host/program/data/first-data.ts";
import { offlineEntry } from "../../../../shared/formats/revisions/decisions.ts";
import { UNUSABLE_FOLDER } from "../../../../shared/wire/program-report.ts";
import { ENTRY_FAILED, ENTRY_UNKNOWN } from "../../../../shared/wire/eligibility.ts";
import { stuckAtOf, UNREADABLE } from "../../../../shared/wire/stranded.ts";
import { reportedPools, type DoctorFacts } from "./evidence/facts.ts";
import { vaultCure } from "./vault-findings.ts";

export function alarmCure(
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
export const PAUSED = /^it waits for up to [\d.]+ s, because it could not open the pool: /;

export const FENCED = /^fenced: /;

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
const UPDATE_NOW =
  "give one host the application that has this entry now, and restart it: it then serves this pool. Leave the old application on another host until all pools have run the entry";
const FIRST_ENTRY =
  "correct that entry on each machine, and restart the hosts one after the other. The pool has no data yet";
/** After a failed entry was corrected, the old text is the one that differs. */
const STILL_OLD = ". But if the primary has the newer application, only update and restart this host";
const TRIES_AGAIN = "remove that reason; the host needs no restart, and can take over again after its pause";
const OTHER_CURE = "remove that reason, and restart the host; see docs/troubleshooting.md, When something happens";

export const unfitCure = (host: string, pool: string, unfit: string, facts: DoctorFacts): string =>
  `${restartFirst(host, pool, facts)}${upgradeFirst(host, unfit, facts)}${cureOf(unfit, { host, pool }, facts)}`;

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

interface Place {
  readonly host: string;
  readonly pool: string;
}

/** Returns whether a host with the old application serves another pool of it, or may have to. */
function isStillNeeded({ host, pool }: Place, facts: DoctorFacts): boolean {
  const { pools } = facts.config;
  const app = pools.find(({ id }) => id === pool)?.app;
  const isBarred = (id: string): boolean =>
    reportedPools(facts).some((one) => one.host === host && one.pool === id && ENTRY_UNKNOWN.test(one.unfit ?? ""));
  return pools.some((other) => other.app === app && !isBarred(other.id));
}

function cureOf(unfit: string, place: Place, facts: DoctorFacts): string {
  const { pool } = place;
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
  const primary = reportedPools(facts).find((one) => one.pool === pool && one.serving);
  // The primary has the text that ran. Another pool of the application may have run the other text.
  if (known?.unfit === ENTRY_UNKNOWN && isEdited && !isShared && primary !== undefined)
    return `give this host the application that ${primary.host} runs, and restart it`;
  // The newer application would not help this host either.
  if (known?.unfit === ENTRY_UNKNOWN && isEdited)
    return `first repair the newer application on the other hosts, whose entry was changed after it ran: ${cureOf("its text was changed after it ran", place, facts)}. Afterwards update this host`;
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
  const failing = facts.status.pools.find(({ state }) => state === "failing");
  if (
    known?.unfit === ENTRY_UNKNOWN &&
    failing !== undefined &&
    pools.some((one) => one.id === failing.id && one.app === app)
  )
    return `first correct why pool ${failing.id} fails, because the newer application may be the cause. Afterwards ${known.mend}`;
  if (known?.unfit === ENTRY_UNKNOWN && isShared) {
    if (!isServed) return UPDATE_NOW;
    if (!isStillNeeded(place, facts)) return known.mend;
  }
  const later = known?.unfit === TEXT_CHANGED && isServed ? STILL_OLD : "";
  if (known !== undefined) return `${(isShared ? known.shared : undefined) ?? known.mend}${later}`;
  if (!unfit.includes("the vault")) return PAUSED.test(unfit) ? TRIES_AGAIN : OTHER_CURE;
  return `${vaultCure(facts, "check the share on its machine")}; the host can take over again as soon as it can write`;
}
