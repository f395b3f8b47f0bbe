/**
 * Plans and orders a forced takeover, and describes its consequences first. No acknowledged write is at risk: the new
 * primary reads the journal as after any other failure.
 */
import { sleep } from "../../../shared/clock.ts";
import { OUTRUN } from "../../../shared/wire/eligibility.ts";
import { isBehind } from "../../../shared/wire/stranded.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError } from "../../../shared/errors.ts";
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import type { FenceMessage, HostReport } from "../../../shared/wire/reports.ts";
import type { Candidate } from "../../../host/core/policy/rank-successors.ts";
import { brokenProgram } from "../../../shared/wire/program-report.ts";
import { stuckAtOf } from "../../../shared/wire/stranded.ts";
import type { AcceptedLoss } from "./accepted-loss.ts";
import {
  type ClusterClient,
  findServing,
  newestFence,
  requireAnswer,
  poolEntryAt,
  poolEntryIn,
  type ClusterSnapshot,
  enteringIn,
} from "./cluster-client.ts";
import { discardedWrites } from "./discarded-writes.ts";
import { rankHosts } from "./rank-hosts.ts";

export interface ForcedTakeover {
  readonly pool: PoolId;
  readonly target: NodeId;
  readonly report: HostReport;
  /** The present primary, as reported by hosts; it is deposed. */
  readonly serving: NodeId | null;
  /** Why its program does not work; `null`: nothing is known. */
  readonly broken: string | null;
  /** The fence to depose; `null`: the pool has none yet. */
  readonly fence: FenceMessage | null;
  readonly ranked: readonly Candidate[];
  /** What another host does that takes long before it serves; `null`: none does. */
  readonly entering: string | null;
  /** The host that may serve although it takes no messages from here, and why it takes none; `null`: there is none. */
  readonly unheard: string | null;
  /** Whether a host has records that the vault lacks. */
  readonly isVaultOld: boolean;
  /** Says which answered writes the journal lacks; `null`: none. */
  readonly discarded: string | null;
}

export interface ForcedOrder {
  readonly cause: string;
  readonly untilMs: number;
  readonly nowMs: () => number;
  /** The records that the operator gives up. */
  readonly loss?: Pick<AcceptedLoss, "from" | "to"> | undefined;
}

/** Longer than a host takes to report that the takeover is in progress. */
const ORDER_MS = 5000;
/** Pause before an order that was outrun is repeated. */
const AGAIN_MS = 100;

/**
 * Returns the named host, or the best one that does not serve.
 * @throws {HotspareError} HS_UNREACHABLE if no host answers, HS_PROMOTE_REFUSED with the reasons if no host can take
 * over.
 */
export function planTakeover(
  config: Config,
  pool: PoolId,
  to: NodeId | null,
  snapshot: ClusterSnapshot,
): ForcedTakeover {
  requireAnswer(snapshot);
  const serving = findServing(snapshot, pool)?.host.id ?? null;
  const entering = serving === null && to === null ? enteringIn(snapshot, pool) : null;
  if (entering !== null)
    throw refused(
      `${entering}, and serves pool ${pool} after that. Wait, or name another host with --to, which begins it anew if it has the same application`,
    );
  // Accepts any lag: a takeover that first has to replay the journal is better than none.
  const ranking = { snapshot, except: serving, maxLagMs: Number.POSITIVE_INFINITY, named: to };
  const ranked = rankHosts(config, pool, ranking);
  if (to !== null && to === serving) throw refused(`${to} already serves pool ${pool}`);
  const chosen = to === null ? ranked[0] : ranked.find(({ host }) => host === to);
  if (chosen?.unfit === null && chosen.report !== null)
    return {
      pool,
      target: chosen.host,
      report: chosen.report,
      serving,
      broken: serving === null ? null : brokenProgram(poolEntryAt(snapshot, serving, pool) ?? {}),
      fence: newestFence(snapshot, pool),
      ranked,
      entering,
      isVaultOld: snapshot.hosts.some(({ host }) => isBehind(poolEntryAt(snapshot, host.id, pool)?.alarm ?? null)),
      discarded: discardedWrites(snapshot, [pool])[0] ?? null,
      unheard: serving === null ? unheardPrimary(snapshot, pool) : null,
    };
  const judged = to === null ? ranked : ranked.filter(({ host }) => host === to);
  const reasons = judged.map(({ host, unfit }) => `${host}: ${unfit}`).join("; ");
  throw refused(`${reasons || `there is no host except ${serving}`}${serving === null ? wayOut(pool, snapshot) : ""}`);
}

/** As with another secret. The owner of the newest fence served last. */
function unheardPrimary(snapshot: ClusterSnapshot, pool: PoolId): string | null {
  const owner = newestFence(snapshot, pool)?.owner;
  const found = snapshot.hosts.find(({ host }) => host.id === owner);
  return found?.report === null && found.refuses === true
    ? `${owner} takes no messages from here (${found.reason})`
    : null;
}

/** Suggests the host that has applied most, because it gives up least. */
function wayOut(pool: PoolId, { hosts }: ClusterSnapshot): string {
  const stuckAt = hosts.flatMap(({ report }) => {
    const entry = report && poolEntryIn(report, pool);
    return (entry && stuckAtOf(entry)) ?? [];
  });
  if (stuckAt.length === 0) return "";
  const command = `hotspare failover --pool ${pool} --accept-loss ${Math.max(...stuckAt)} --dry-run`;
  return `. Start the host that was primary last. If it is lost for good, run \`${command}\` to see what would be lost with it`;
}

const OLD_VAULT =
  "The vault is older than the data of a host, so acknowledged writes may be lost. Run `hotspare doctor` first.";
const NO_LOSS =
  "No acknowledged write is lost: the journal contains it, and the new primary reads the journal before it serves.";

/** Returns the consequences for the person who decides. */
export function consequences(takeover: ForcedTakeover): readonly string[] {
  const { pool, target, serving, broken, fence, entering, unheard, isVaultOld, discarded } = takeover;
  const nobody =
    unheard === null
      ? `No host serves pool ${pool}. ${target} would take it over.`
      : `${unheard}, and may still serve pool ${pool}. It would be deposed, and ${target} would take over.`;
  const from =
    serving === null
      ? nobody
      : `${serving} serves pool ${pool} in epoch ${fence?.epoch}${broken === null ? " and answers" : `, but ${broken}`}. It would be deposed, and ${target} would take over. If it is healthy, use \`hotspare switchover\` to move the pool without force.`;
  const { untried } = poolEntryIn(takeover.report, pool) ?? {};
  const losses = [...(isVaultOld ? [OLD_VAULT] : []), ...(discarded === null ? [] : [`${discarded}.`])];
  return [
    from,
    ...(untried === undefined
      ? []
      : [
          `${target} may fail at its new schema entries, because ${untried}. Keep a host with the old application running.`,
        ]),
    ...(entering === null || entering.startsWith(`${target} `)
      ? []
      : [
          `${entering}, and would serve after that. ${target} begins it anew if it has the same application: better wait.`,
        ]),
    ...(losses.length === 0 ? [NO_LOSS] : losses),
    "The proxies send requests in progress again. If that is impossible, the client learns that the outcome is unknown. Clients that bypass the proxies find out by repeating the request with the same key.",
  ];
}

/**
 * Orders the takeover, and repeats the order while it is in progress, or while the primary outruns the host.
 * @throws {HotspareError} HS_PROMOTE_REFUSED, HS_UNREACHABLE.
 */
export async function force(
  link: ClusterClient,
  { pool, target, report, fence }: ForcedTakeover,
  { cause, untilMs, nowMs, loss }: ForcedOrder,
): Promise<FenceMessage> {
  const address = link.config.hosts.find(({ id }) => id === target)?.control;
  if (address === undefined) throw refused(`${target} is no longer configured`);
  const order = { pool, bootId: report.bootId, fence: fence?.id ?? null, cause, votes: [], planned: true };
  const body = loss === undefined ? order : { ...order, loss: { from: loss.from, to: loss.to } };
  for (let endMs = untilMs; ;) {
    const { outcome, fence: newest, reason } = await link.send("promote", { id: target, address }, body, ORDER_MS);
    // Also detects success after a lost response: the repeated order is then refused, because its fence is no longer
    // the newest.
    const isServed = newest !== null && newest.owner === target && newest.epoch > (fence?.epoch ?? 0);
    if (newest !== null && isServed && outcome !== "accepted") return newest;
    if (outcome !== "accepted" && reason === OUTRUN) {
      if (nowMs() >= endMs)
        throw refused(`${target}: ${reason}. The primary still serves: ${withoutRace(pool, target)}`);
      await sleep(link.clock, AGAIN_MS);
      continue;
    }
    if (outcome !== "accepted")
      throw refused(`${target}: ${reason}${newest === null ? "" : ` (${newestText(newest)})`}`);
    const snapshot = await link.snapshot();
    // A schema entry takes as long as it needs.
    if (poolEntryAt(snapshot, target, pool)?.work !== undefined) endMs = nowMs() + link.config.takeover.timeoutMs;
    if (nowMs() >= endMs) throw refused(unfinishedText(snapshot, { pool, target, fence }));
  }
}

/** A slow host is outrun only after it has accepted the order, so that the command never hears that refusal. */
function unfinishedText(
  snapshot: ClusterSnapshot,
  { pool, target, fence }: Pick<ForcedTakeover, "pool" | "target" | "fence">,
): string {
  const primary = findServing(snapshot, pool)?.host.id;
  if (primary === undefined || primary === target || newestFence(snapshot, pool)?.id !== fence?.id)
    return `${target} has begun to take over but does not serve yet. Run hotspare status`;
  return `${target} has not placed its fence in time, probably because ${primary} writes faster; the log of ${target} has the reason. Only its last attempt may still succeed. If hotspare status still shows ${primary} as the primary, ${withoutRace(pool, target)}`;
}

const withoutRace = (pool: PoolId, target: NodeId): string =>
  `run hotspare switchover --pool ${pool} --to ${target}, or stop that host and repeat this`;

const newestText = ({ owner, epoch }: FenceMessage): string => `the newest fence belongs to ${owner}, epoch ${epoch}`;

const refused = (reason: string): HotspareError => new HotspareError("HS_PROMOTE_REFUSED", { reason });
