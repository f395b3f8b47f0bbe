/**
 * Lets a stopping host hand its pools over a few at a time. A hundred handovers at once starve all hosts, so each pool would
 * wait for all of them. A pool that waits for its turn goes on serving.
 */
import type { Clock } from "../../shared/clock.ts";
import { Semaphore } from "../../shared/runtime/semaphore.ts";
import type { PoolReport } from "../../shared/wire/reports.ts";
import type { PoolLifecycle } from "./pool-lifecycle.ts";
import type { ReplicaStatus } from "./replica-status.ts";

export interface Leaving {
  readonly status: readonly (Pick<ReplicaStatus, "idleMs"> & { readonly report: Pick<PoolReport, "pool"> })[];
  readonly cause: string;
  readonly clock: Clock;
}

const MAX_AT_ONCE = 4;
/** A handover may wait for hooks and uploads. So one more pool begins after each such time, also without a free turn. */
const GAP_MS = 1000;
/** The last pool begins within this time, because a supervisor limits the stop. */
const SPAN_MS = 60_000;

/** The pools with the newest commits go first, because they probably have clients. */
export async function leaveInTurns(
  pools: readonly Pick<PoolLifecycle, "pool" | "leave">[],
  { status, cause, clock }: Leaving,
): Promise<void> {
  const queue = status
    .flatMap(({ report, idleMs }) => (idleMs === undefined ? [] : [{ id: report.pool, idleMs }]))
    .toSorted((one, other) => one.idleMs - other.idleMs)
    .flatMap(({ id }) => pools.filter(({ pool }) => pool === id));
  const gapMs = Math.min(GAP_MS, SPAN_MS / queue.length);
  const turns = new Semaphore(MAX_AT_ONCE);
  const inTurn = queue.map((one, at) => {
    const { promise: isDue, resolve: begin } = Promise.withResolvers<void>();
    const cancel = clock.after(at * gapMs, begin);
    const left = isDue.then(() => one.leave(cause));
    void turns.run(async () => {
      cancel();
      begin();
      await Promise.allSettled([left]);
    });
    return left;
  });
  await Promise.all([...inTurn, ...pools.filter((one) => !queue.includes(one)).map((one) => one.leave(cause))]);
}
