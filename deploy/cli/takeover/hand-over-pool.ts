/** Asks the primary of a pool to hand it over, and waits until clients get answers from the next one. */
import { HOOKS_MS } from "../../../host/operations/handover.ts";
import { sleep } from "../../../shared/clock.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError, isHotspareError } from "../../../shared/errors.ts";
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import type { Answer } from "../../../shared/wire/messages.ts";
import type { FenceMessage, HostReport, PoolReport } from "../../../shared/wire/reports.ts";
import {
  ineligibilityOf,
  isOpening,
  maxLagMsOf,
  mayRunUntried,
  STARTING,
  STILL_TRIES,
} from "../../../shared/wire/eligibility.ts";
import { ignoresEntries } from "../../../shared/wire/release-name.ts";
import { isOnlyStarting } from "../../../shared/wire/vault-outage.ts";
import { askWaitLimits } from "./ask-wait-limits.ts";
import { awaitProgram } from "./await-program.ts";
import { giveBack } from "./give-back.ts";
import { cutEntries, lateAdvice, lateEntries } from "./late-entries.ts";
import {
  findServing,
  poolEntryAt,
  poolEntryIn,
  servingHost,
  type ClusterClient,
  type ClusterSnapshot,
  enteringIn,
} from "../cluster/cluster-client.ts";

export interface PoolHandover {
  readonly pool: PoolId;
  /** `null`: the best candidate. */
  readonly to: NodeId | null;
  /** The cause, as recorded in the fence. */
  readonly cause: string;
  readonly dryRun: boolean;
  /** Whether the pool moves although requests may fail during the schema entries of the next host. */
  readonly acceptsFailures?: boolean;
}

/** Time for asking the hosts and publishing, in addition to the hooks and the takeover. */
const REST_MS = 30_000;
/** Pause between two looks at a host that still works before it serves, or that starts. */
const LOOK_MS = 500;
/** So long the command waits for a host that has just started. */
const START_MS = 60_000;

interface HandedOver {
  readonly from: NodeId;
  readonly answer: Answer<"handover">;
}

/** @throws {HotspareError} HS_POOL_UNSERVED, HS_HANDOVER_REFUSED, HS_OPERATION_BUSY, HS_UNREACHABLE. */
export async function handOverPool(
  link: ClusterClient,
  snapshot: ClusterSnapshot,
  handover: PoolHandover,
): Promise<HandedOver> {
  try {
    return await moveAndAwait(link, snapshot, handover);
  } catch (error) {
    if (handover.dryRun || !isHotspareError(error) || error.code !== "HS_HANDOVER_REFUSED") throw error;
    const { pool, cause } = handover;
    const back = await giveBack(link, { pool, from: servingHost(snapshot, pool).host.id, cause });
    if (back === null) throw error;
    throw new HotspareError("HS_HANDOVER_REFUSED", { pool, reason: `${String(error.details["reason"])}. ${back}` });
  }
}

async function moveAndAwait(
  link: ClusterClient,
  snapshot: ClusterSnapshot,
  handover: PoolHandover,
): Promise<HandedOver> {
  const { from, answer } = await moveToNext(link, snapshot, handover);
  if (answer.fence === null) return { from, answer };
  const { pool } = handover;
  const term = { ...answer.fence, owner: answer.successor };
  const { waitedMs, failure } = await awaitProgram(link, pool, term);
  if (failure !== null) throw new HotspareError("HS_HANDOVER_REFUSED", { pool, reason: failure });
  return { from, answer: { ...answer, pauseMs: answer.pauseMs + waitedMs } };
}

/** Does the same, but a program of the pool may still start. */
export async function moveToNext(
  link: ClusterClient,
  snapshot: ClusterSnapshot,
  handover: PoolHandover,
  mayRepeat = true,
): Promise<HandedOver> {
  const { pool, to, cause, dryRun, acceptsFailures = false } = handover;
  const { host, report } = servingHost(snapshot, pool);
  const body = { pool, bootId: report.bootId, to, by: link.by, cause, dryRun };
  const node = { id: host.id, address: host.control };
  // Slightly longer than a host takes at most.
  const timeoutMs = HOOKS_MS + link.config.takeover.timeoutMs + REST_MS;
  const { clock } = link;
  const present = dryRun ? snapshot : await awaitStart(link, snapshot, { pool, to, from: host.id });
  const limits = await askWaitLimits(link, present);
  const lateAt = (id: string): string | null =>
    acceptsFailures ? null : lateEntries(limits, id, poolEntryAt(present, id, pool));
  const isUnchecked = (id: string): boolean =>
    ignoresEntries(report.version) && poolEntryAt(present, id, pool)?.untried !== undefined;
  if (!dryRun && present.hosts.some(({ host: { id } }) => isUnchecked(id) || lateAt(id) !== null)) {
    const successor = to ?? (await link.send("handover", node, { ...body, dryRun: true }, timeoutMs)).successor;
    if (isUnchecked(successor)) requireTried(present, { pool, to }, successor);
    const late = lateAt(successor);
    if (late !== null)
      throw new HotspareError("HS_HANDOVER_REFUSED", { pool, reason: `${late}. ${lateAdvice(pool, successor)}` });
  }
  const beganMs = clock.monotonicMs();
  const epoch = poolEntryIn(report, pool)?.fence?.epoch ?? 0;
  let answer: Answer<"handover">;
  try {
    answer = await link.send("handover", node, body, timeoutMs);
  } catch (error) {
    if (isHotspareError(error) && error.code === "HS_NOT_PRIMARY") {
      const message = `${host.id} has stopped serving pool ${pool} since this command began, as after another switchover. See hotspare status`;
      throw new HotspareError(error.code, { pool }, { message, cause: error });
    }
    // A primary may die after it has released the pool, and the move then goes on without it.
    const isGone = isHotspareError(error) && error.code === "HS_UNREACHABLE";
    if (dryRun || !isHotspareError(error) || (error.code !== "HS_HANDOVER_REFUSED" && !isGone)) throw error;
    const now = await link.snapshot();
    const own = poolEntryAt(now, host.id, pool);
    const isUnmoved = own?.serving === true && own.fence?.epoch === epoch;
    if (mayRepeat && isUnmoved && namesNewcomer(error, present, now)) return moveToNext(link, now, handover, false);
    const goesOn = isGone && isTakenOver(now, pool);
    const { fence, change } = await awaitWork(link, { pool, epoch }, goesOn ? clock.monotonicMs() : null);
    if (fence === null || fence.owner === host.id || (to !== null && fence.owner !== to))
      throw change === null ? error : new HotspareError("HS_HANDOVER_REFUSED", { pool, reason: change });
    const pauseMs = clock.monotonicMs() - beganMs;
    return { from: host.id, answer: { successor: fence.owner, fence, pauseMs, phases: {}, hosts: [] } };
  }
  // A primary of 0.1.0 takes the fence of its successor for a success, also if that host fails before it serves.
  if (
    dryRun ||
    !ignoresEntries(report.version) ||
    !isInDoubt(poolEntryAt(await link.snapshot((id) => id === answer.successor), answer.successor, pool))
  )
    return { from: host.id, answer };
  const { fence, change } = await awaitWork(link, { pool, epoch }, clock.monotonicMs());
  if (fence?.owner === answer.successor) return { from: host.id, answer };
  throw new HotspareError("HS_HANDOVER_REFUSED", { pool, reason: change ?? "" });
}

/** A host that began to answer between the command's look and that of the primary has had no time to start. */
function namesNewcomer(refusal: HotspareError, before: ClusterSnapshot, now: ClusterSnapshot): boolean {
  const wasSilent = (id: string): boolean => before.hosts.some(({ host, report }) => host.id === id && report === null);
  const reason = String(refusal.details["reason"]);
  return now.hosts.some(({ host: { id }, report }) => report !== null && wasSilent(id) && reason.includes(`${id}: `));
}

const isTakenOver = (snapshot: ClusterSnapshot, pool: PoolId): boolean =>
  snapshot.hosts.some(({ host }) => poolEntryAt(snapshot, host.id, pool)?.takingOver);

const isInDoubt = (entry: PoolReport | null): boolean =>
  entry !== null && !entry.serving && (entry.takingOver || entry.unfit !== null || entry.schemaProblem !== undefined);

/**
 * A primary of 0.1.0 does not know that a host may fail at its new schema entries, so the command refuses in its place.
 * @throws {HotspareError} HS_HANDOVER_REFUSED
 */
export function requireTried(
  snapshot: ClusterSnapshot,
  { pool, to }: { readonly pool: PoolId; readonly to: string | null },
  successor: string,
): void {
  const untried = poolEntryAt(snapshot, successor, pool)?.untried;
  if (untried !== undefined && !(to === successor && mayRunUntried(untried)))
    throw new HotspareError("HS_HANDOVER_REFUSED", { pool, reason: `${successor}: ${untried}` });
}

/**
 * Waits while the next host is starting, which includes catching up and the trial of its new schema entries. Without a
 * name it waits while no other host could take over. Returns the last look at the hosts.
 */
async function awaitStart(
  link: ClusterClient,
  first: ClusterSnapshot,
  { pool, to, from }: Pick<PoolHandover, "pool" | "to"> & { readonly from: NodeId },
): Promise<ClusterSnapshot> {
  const endMs = link.clock.monotonicMs() + START_MS;
  const rules = { pool, vaultId: null, hangMs: Infinity };
  let snapshot = first;
  const isBehind = (entry: PoolReport | null): boolean =>
    entry !== null &&
    entry.slot < (poolEntryAt(snapshot, from, pool)?.slot ?? 0) &&
    entry.lagMs > maxLagMsOf(link.config);
  const isStarting = (report: HostReport): boolean => {
    const reason = ineligibilityOf(report, rules);
    const entry = poolEntryIn(report, pool);
    if (reason === null) return isOnlyStarting(report.probe) || isTrying(entry) || isBehind(entry);
    return STARTING.test(reason) || isOpening(report, pool) || isTrying(entry);
  };
  const hasStarted = (report: HostReport): boolean => ineligibilityOf(report, rules) === null && !isStarting(report);
  for (; ; snapshot = await link.snapshot()) {
    const next = snapshot.hosts.flatMap(({ host: { id }, report }) =>
      report !== null && (to === null ? id !== from : id === to) ? [report] : [],
    );
    if (!next.some(isStarting) || next.some(hasStarted) || link.clock.monotonicMs() >= endMs) return snapshot;
    await sleep(link.clock, LOOK_MS);
  }
}

const isTrying = (entry: PoolReport | null): boolean => entry?.untried?.startsWith(STILL_TRIES) === true;

interface WorkEnd {
  /** Of the host that serves in the end; `null`: none does. */
  readonly fence: FenceMessage | null;
  /** What has happened since the old primary answered; `null`: no host worked on, so that answer still holds. */
  readonly change: string | null;
}

/**
 * The old primary waits no longer than `takeover.timeout`, but the move goes on while the next host does something that
 * takes longer, such as a schema entry. If that fails, another host needs a moment to take the pool.
 * @param knownMs when a host was last known to work on it; `null`: none is.
 */
async function awaitWork(
  link: ClusterClient,
  { pool, epoch }: { readonly pool: PoolId; readonly epoch: number },
  knownMs: number | null,
): Promise<WorkEnd> {
  const { clock, config } = link;
  for (let workedMs = knownMs; ; await sleep(clock, LOOK_MS)) {
    const snapshot = await link.snapshot();
    const serving = findServing(snapshot, pool);
    const newest = (serving && poolEntryIn(serving.report, pool)?.fence) ?? null;
    const fence = newest !== null && newest.epoch > epoch ? newest : null;
    if (fence === null && enteringIn(snapshot, pool) !== null) workedMs = clock.monotonicMs();
    else if (workedMs === null) return { fence, change: null };
    else if (fence !== null || clock.monotonicMs() - workedMs > config.takeover.timeoutMs)
      return { fence, change: changeText(snapshot, pool, fence, config) };
  }
}

function changeText(snapshot: ClusterSnapshot, pool: PoolId, fence: FenceMessage | null, config: Config): string {
  const { hosts } = snapshot;
  const problems = hosts.flatMap(({ host: { id }, report }) => {
    const problem = report === null ? "it does not answer" : poolEntryIn(report, pool)?.schemaProblem;
    return problem === undefined || id === fence?.owner ? [] : [`${id}: ${problem}`];
  });
  const now = fence === null ? "No host serves it: run hotspare doctor" : `${fence.owner} serves it now`;
  const cut = hosts.flatMap(({ host: { id } }) => cutEntries(config, snapshot, id, pool) ?? []).slice(0, 1);
  const cause = problems.length === 0 ? "" : `: ${problems.join("; ")}`;
  return [`it was released, but not taken over as planned${cause}`, now, ...cut].join(". ");
}

/** Returns why the primary refuses all writes, so that nobody can promise a short pause; `null`: it accepts them, or no host serves. */
export function refusedWrites(snapshot: ClusterSnapshot, pool: PoolId): string | null {
  const serving = findServing(snapshot, pool);
  const reason = serving === null ? undefined : poolEntryIn(serving.report, pool)?.writesRefused;
  return reason === undefined ? null : `${serving?.host.id} refuses writes: ${reason}`;
}

/** A full vault is full for every host, but another reason may be that of one host. */
export const stillRefusedText = (refused: string): string =>
  `clients cannot write now, and probably not afterwards: ${refused}${refused.includes("HS_VAULT_IO") ? NO_FENCE : ""}`;

/** Only for errors of I/O: a full vault keeps a reserve for fences, so reads go on there. */
const NO_FENCE = ". If the next host cannot write there either, no host serves, and reads stop, too";

/** The new primary learns only from its first write whether it has the same trouble. */
export const mayStillRefuseText = (refused: string): string =>
  `it may still refuse writes, so run hotspare doctor. Before the move ${refused}`;
