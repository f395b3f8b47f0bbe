/** Takes the pools from a host, measures how long they do not answer, and waits until that host is a standby again. */
import { sleep } from "../../../shared/clock.ts";
import { reasonOf } from "../../../shared/errors.ts";
import type { DrillEnd } from "../../../shared/formats/drills/drill.ts";
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import { ANSWER_MS } from "../../../host/control/stand-still.ts";
import { NONE_ELIGIBLE } from "../../../host/operations/handover.ts";
import { spanText } from "../../../shared/runtime/output/time-text.ts";
import { findServing, poolEntryIn, type ClusterClient } from "../cluster/cluster-client.ts";
import { catchUpStatus } from "../node/catch-up.ts";
import { awaitProgram } from "../takeover/await-program.ts";
import { handOverPool } from "../takeover/hand-over-pool.ts";
import { AGAIN_MS, PATIENCE_MS, STILL_MS, type SafeDrill } from "./choose-drill.ts";

export interface DrillOptions {
  readonly client: ClusterClient;
  /** For the journal and the log of the host. */
  readonly cause: string;
  readonly onStep: (text: string) => void;
}

type Move = { readonly to: NodeId; readonly pauseMs: number } | { readonly failure: string };

const POLL_MS = 50;
const MESSAGE_MS = 5000;
/** Requests that waited in the pause get their answers after it, and belong to the drill. */
const PARKED_MS = 1000;
/** A deposed host may have to restore a checkpoint. */
const RETURN_MS = 120_000;

/** Never throws: a drill that goes wrong has found something. */
export async function makeDrill(drill: SafeDrill, options: DrillOptions): Promise<DrillEnd> {
  const { client, onStep } = options;
  const before = await client.requestCounts();
  const move = drill.kind === "planned" ? handOver : standStill;
  const moves = await move(drill, options).catch((error: unknown): readonly Move[] => [{ failure: reasonOf(error) }]);
  onStep(`waiting until ${drill.host.id} is ready again`);
  const absence = await awaitReturn(drill, client).catch(reasonOf);
  await sleep(client.clock, PARKED_MS);
  const requests = countedSince(before, await client.requestCounts());
  const moved = moves.filter((one) => "to" in one);
  const failures = [
    ...moves.flatMap((one) => ("failure" in one ? [one.failure] : [])),
    ...(requests !== null && requests.failed > 0 ? ["requests failed at the proxies"] : []),
    ...(absence === null ? [] : [`${drill.host.id} is not ready again: ${absence}`]),
  ];
  const pauseMs = moved.length === 0 ? null : Math.round(Math.max(...moved.map((one) => one.pauseMs)));
  const uncounted =
    requests === null ? ["requests were not counted, because a proxy did not answer or started anew"] : [];
  const text = [...failures, ...(moved.length === 0 ? [] : [movesText(drill, moved)]), ...uncounted].join("; ");
  return { outcome: failures.length === 0 ? "passed" : "failed", text, pauseMs, requests };
}

function movesText({ kind, host, pools }: SafeDrill, moved: readonly { readonly to: NodeId }[]): string {
  const what = pools.length === 1 ? `pool ${pools[0]?.pool}` : `${moved.length} of its ${pools.length} pools`;
  const to = [...new Set(moved.map((move) => move.to))].join(" and ");
  return kind === "planned"
    ? `${host.id} handed ${what} over to ${to}`
    : `${host.id} stood still, and ${to} took ${what} over`;
}

/** Stops at the first pool that does not move, because the others may meet the same fault. */
async function handOver({ host, snapshot, pools }: SafeDrill, options: DrillOptions): Promise<readonly Move[]> {
  const { client, cause, onStep } = options;
  const moves: Move[] = [];
  for (const { pool } of pools) {
    onStep(`${host.id} hands pool ${pool} over`);
    try {
      const { answer } = await whenEligible(client, () =>
        handOverPool(client, snapshot, { pool, to: null, cause, dryRun: false }),
      );
      moves.push({ to: answer.successor as NodeId, pauseMs: answer.pauseMs });
    } catch (error) {
      return [...moves, { failure: reasonOf(error) }];
    }
  }
  return moves;
}

/** A standby on a busy machine is behind for a moment now and then. The primary has changed nothing if it says so. */
async function whenEligible<Result>({ clock }: ClusterClient, attempt: () => Promise<Result>): Promise<Result> {
  const untilMs = clock.monotonicMs() + PATIENCE_MS;
  for (;;) {
    try {
      return await attempt();
    } catch (error) {
      if (!reasonOf(error).includes(NONE_ELIGIBLE) || clock.monotonicMs() >= untilMs) throw error;
      await sleep(clock, AGAIN_MS);
    }
  }
}

/** Nobody tells the proxies. This process only watches the other hosts. */
async function standStill({ host, snapshot, pools }: SafeDrill, options: DrillOptions): Promise<readonly Move[]> {
  const { client, cause, onStep } = options;
  const { clock, config } = client;
  const bootId = snapshot.hosts.find((reply) => reply.host.id === host.id)?.report?.bootId ?? "";
  onStep(`${host.id} stands still`);
  const node = { id: host.id, address: host.control };
  await client.send("stand-still", node, { bootId, forMs: STILL_MS, cause }, MESSAGE_MS);
  const beganMs = clock.monotonicMs() + ANSWER_MS;
  // A drill begins only if every host that does not answer is offline.
  const unasked = [host.id, ...snapshot.hosts.flatMap((reply) => (reply.report === null ? [reply.host.id] : []))];
  const look: ClusterClient["snapshot"] = (asks) =>
    client.snapshot((id) => !unasked.includes(id) && (asks?.(id) ?? true));
  const others = { clock, config, snapshot: look };
  const served = new Map<PoolId, Promise<Move>>();
  const answered = async (pool: PoolId, term: { readonly owner: NodeId; readonly epoch: number }): Promise<Move> => {
    const { failure } = await awaitProgram(others, pool, term);
    return failure === null ? { to: term.owner, pauseMs: clock.monotonicMs() - beganMs } : { failure };
  };
  while (served.size < pools.length && clock.monotonicMs() < beganMs + STILL_MS + config.takeover.timeoutMs) {
    await sleep(clock, POLL_MS);
    const now = await others.snapshot();
    for (const { pool } of pools) {
      const serving = served.has(pool) ? null : findServing(now, pool);
      const epoch = serving && poolEntryIn(serving.report, pool)?.fence?.epoch;
      if (serving !== null && epoch) served.set(pool, answered(pool, { owner: serving.host.id, epoch }));
    }
  }
  const stayed = (pool: PoolId): Move => ({
    failure: `no host took pool ${pool} over while ${host.id} stood still for ${spanText(STILL_MS)}`,
  });
  return await Promise.all(pools.map(async ({ pool }) => await (served.get(pool) ?? stayed(pool))));
}

/** The drill has deposed the host, so it also enrols it again where `rejoin` is manual. Returns what it lacks in the end. */
async function awaitReturn({ host }: SafeDrill, client: ClusterClient): Promise<string | null> {
  const untilMs = client.clock.monotonicMs() + RETURN_MS;
  for (;;) {
    const snapshot = await client.snapshot();
    const report = snapshot.hosts.find((reply) => reply.host.id === host.id)?.report;
    // A host that has just woken up still takes itself for the primary.
    const isAsleep = report?.pools.some(
      ({ pool, serving }) => serving && findServing(snapshot, pool as PoolId)?.host.id !== host.id,
    );
    const lacks = isAsleep ? "it has not noticed the takeover" : catchUpStatus(client.config, host.id, snapshot);
    if (lacks === null || client.clock.monotonicMs() >= untilMs) return lacks;
    if (client.config.rejoin === "manual" && report?.pools.some(({ role }) => role === "fenced"))
      await client.send("enrol", { id: host.id, address: host.control }, { bootId: report.bootId }, MESSAGE_MS);
    await sleep(client.clock, AGAIN_MS);
  }
}

type Counts = Awaited<ReturnType<ClusterClient["requestCounts"]>>;

/** Returns `null` if a proxy did not say, or has started anew in between. */
function countedSince(before: Counts, after: Counts): DrillEnd["requests"] {
  const sum = { answered: 0, failed: 0 };
  for (const [proxy, first] of before) {
    const last = after.get(proxy) ?? null;
    if (first === null || last === null || last.answered < first.answered || last.failed < first.failed) return null;
    sum.answered += last.answered - first.answered;
    sum.failed += last.failed - first.failed;
  }
  return sum;
}
