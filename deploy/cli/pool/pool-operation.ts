/** The common parts of operations on one pool: pool, decision, waiting, outcome. */
import { sleep } from "../../../shared/clock.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { parsePoolId, type PoolId } from "../../../shared/ids.ts";
import { poolDecisions, type DecisionChange } from "../../../shared/formats/revisions/decisions.ts";
import { findServing, newestFence, requireAnswer, rolesText, type ClusterSnapshot } from "../cluster/cluster-client.ts";
import type { Field, Order, Outcome } from "../cluster/operation.ts";
import { decide } from "../cluster/decide.ts";
import { Spinner } from "../terminal/spinner.ts";
import { requirePoolFormat } from "./require-pool-decisions.ts";

export const NAMED_POOL: Field = { name: "pool", label: "Name of the pool", example: "orders", needed: true };

export interface WaitOption {
  readonly wait: boolean;
}

export interface PoolOrder<Options = object> extends Order<Options> {
  readonly pool: PoolId;
}

export interface PoolDecision {
  readonly changed: boolean;
  readonly revision: number;
}

type PoolState = "serving" | "alone" | "exported" | "inactive" | "forgotten" | "in transition";

/** Time between two checks of a pool. */
const POLL_MS = 200;

/** For a pool that may be new. @throws {HotspareError} HS_ID_INVALID, HS_UNREACHABLE if no host answers. */
export function onPool<Options>(order: Order<Options>): PoolOrder<Options> {
  const pool = parsePoolId(order.subject);
  requireAnswer(order.snapshot);
  return { ...order, pool };
}

/** @throws {HotspareError} also HS_USAGE if the cluster does not have the pool and never forgot one of that name. */
export function onKnownPool<Options>(order: Order<Options>, advice = ""): PoolOrder<Options> {
  const { config } = order.client;
  const found = onPool(order);
  const { forgotten } = poolDecisions(order.snapshot.decisions);
  if (forgotten.includes(found.pool) || config.pools.some(({ id }) => id === found.pool)) return found;
  const known = config.pools.map(({ id }) => id).join(", ");
  throw new HotspareError("HS_USAGE", {
    reason: `cluster ${config.cluster} has no pool ${found.pool}; it has ${known}${advice}`,
  });
}

/** @throws {HotspareError} HS_UPGRADE_WAITS, HS_DECISION_REFUSED, HS_DECISION_CONFLICT, HS_UNREACHABLE. */
export async function decideOnPool(order: PoolOrder, change: DecisionChange): Promise<PoolDecision> {
  await requirePoolFormat(order.client, order.snapshot, change);
  const { changed, decisions } = await decide(order, change);
  return { changed, revision: decisions.revision };
}

/**
 * Checks until nothing is missing. @throws {HotspareError} HS_OPERATION_BUSY with the missing part if that takes too
 * long. The decision stays in force.
 */
export async function waitForPool(
  { client, pool, context }: PoolOrder,
  lacking: (snapshot: ClusterSnapshot) => string | null,
  { what, waitMs }: { readonly what: string; readonly waitMs: number },
): Promise<ClusterSnapshot> {
  const { clock } = context;
  const spinner = new Spinner(context, what);
  const untilMs = clock.monotonicMs() + waitMs;
  try {
    for (;;) {
      const snapshot = await client.snapshot();
      const first = lacking(snapshot);
      if (first === null) return snapshot;
      if (clock.monotonicMs() >= untilMs) throw new HotspareError("HS_OPERATION_BUSY", { what: `pool ${pool}`, first });
      spinner.setText(`${what}: ${first}`);
      await sleep(clock, POLL_MS);
    }
  } finally {
    spinner.end();
  }
}

/** The outcome for a pool that no host serves, or not yet. */
export const poolOutcome = (pool: PoolId, decided: PoolDecision, state: PoolState, text: string): Outcome => ({
  text,
  result: { pool, ...decided, state, primary: null, epoch: null },
});

/** The outcome if the command does not wait. */
export const underWay = (pool: PoolId, decided: PoolDecision, text: string): Outcome =>
  poolOutcome(pool, decided, "in transition", text);

/** Returns why a pool is not served; `null`: it is. */
export const unservedReason = (snapshot: ClusterSnapshot, pool: PoolId): string | null =>
  findServing(snapshot, pool) === null ? `no host serves it yet (${rolesText(snapshot, pool)})` : null;

/** The outcome for a pool that should be served but is not, with the error of the command. */
export const inactiveOutcome = (pool: PoolId, decided: PoolDecision, reason: string): Outcome => ({
  ...poolOutcome(pool, decided, "inactive", `pool ${pool} is inactive: ${reason}`),
  trouble: new HotspareError("HS_POOL_UNSERVED", { pool, reason }),
});

export function servedOutcome(pool: PoolId, decided: PoolDecision, snapshot: ClusterSnapshot): Outcome {
  const primary = findServing(snapshot, pool)?.host.id ?? null;
  const epoch = newestFence(snapshot, pool)?.epoch ?? null;
  return {
    text: `${primary} serves pool ${pool} in epoch ${epoch}`,
    result: { pool, ...decided, state: "serving", primary, epoch },
  };
}
