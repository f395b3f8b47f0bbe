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
import { ineligibilityOf, maxLagMsOf, vaultProblemOf } from "../../../../shared/wire/eligibility.ts";
import { isBehind } from "../../../../shared/wire/stranded.ts";
import { reportedPools, respondingHosts, type DoctorFacts } from "./evidence/facts.ts";
import { alarmCure, FENCED, PAUSED, unfitCure } from "./standby-cures.ts";
import {
  ok,
  orOk,
  passingError,
  trouble,
  underOne,
  warning,
  type FindingLine,
} from "../../../../proxy/status/findings/finding-line.ts";
import { isStartedBeforeCopy } from "./evidence/vault-move.ts";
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
  // One host takes over from the other. The findings of the view say what holds it up, and no host is missing.
  if (serving.size > 1 && others.length === 0) return [];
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
      unfitCure(host, pool, unfit ?? "", facts),
      links,
    );
  const primary = reportedPools(facts).find((one) => one.pool === pool && one.serving);
  const mend = alarmCure(alarm, { pool, host, primary: primary?.host ?? null });
  const follows = isBehind(alarm) ? [[trouble.behind(pool)]] : links.follows;
  return passingError(SUBJECT, `pool ${pool}: ${host} has stopped: ${alarm}`, mend, { ...links, follows });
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
