/**
 * Adds up the room that the pending schema entries of a host's pools need. When the last old host stops, all pools run theirs at once, in
 * the same vault. Each host knows the entries of all pools from its trials, also of those that other hosts will serve.
 */
import type { Clock } from "../../shared/clock.ts";
import type { PoolId } from "../../shared/ids.ts";

export interface RoomClaim {
  readonly pool: PoolId;
  /** What its entries need; 0 ends the claim. */
  readonly bytes: number;
  /** What the vault has beyond its reserve. */
  readonly roomBytes: number;
}

/** Makes or renews a claim. Returns how many bytes the entries of the other pools need. */
export type ClaimRoom = (claim: RoomClaim) => Promise<number>;

/** A pool whose thread has crashed renews nothing. */
const LASTS_MS = 60_000;

export function roomClaims(clock: Clock): ClaimRoom {
  const claims = new Map<PoolId, { readonly bytes: number; readonly hasFitted: boolean; readonly untilMs: number }>();
  return ({ pool, bytes, roomBytes }) => {
    const nowMs = clock.monotonicMs();
    const hasFitted = bytes <= roomBytes || claims.get(pool)?.hasFitted === true;
    if (bytes === 0) claims.delete(pool);
    else claims.set(pool, { bytes, hasFitted, untilMs: nowMs + LASTS_MS });
    // Entries that never fitted by themselves have begun nowhere, and must not hold up other pools.
    const others = [...claims].flatMap(([id, other]) =>
      id !== pool && nowMs < other.untilMs && (other.hasFitted || other.bytes <= roomBytes) ? [other.bytes] : [],
    );
    return Promise.resolve(others.reduce((sum, one) => sum + one, 0));
  };
}
