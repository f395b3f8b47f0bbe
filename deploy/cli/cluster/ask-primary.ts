/** Asks the primary of a pool, and the next one if the pool moves meanwhile. */
import { sleep } from "../../../shared/clock.ts";
import { isHotspareError } from "../../../shared/errors.ts";
import { maintenanceAt } from "../../../shared/formats/revisions/decisions.ts";
import type { PoolId } from "../../../shared/ids.ts";
import {
  enteringIn,
  findServing,
  hasAbleStandby,
  poolEntryAt,
  poolEntryIn,
  servingHost,
  type ClusterClient,
  type ClusterSnapshot,
  type ServingHost,
} from "./cluster-client.ts";

const MOST_ATTEMPTS = 5;
const LOOK_MS = 100;

/** The host has certainly done nothing. */
const REFUSALS: ReadonlySet<string> = new Set(["HS_NOT_PRIMARY", "HS_NOT_APPLIED"]);

interface Asked {
  readonly pool: PoolId;
  readonly snapshot: ClusterSnapshot;
  /** Whether the request must not take effect twice. */
  readonly isOnce?: boolean;
}

/** @throws {HotspareError} errors of `ask`, HS_POOL_UNSERVED, HS_UNREACHABLE. */
export async function askPrimary<T>(
  client: ClusterClient,
  { pool, snapshot, isOnce = false }: Asked,
  ask: (primary: ServingHost) => Promise<T>,
): Promise<T> {
  const epochOf = ({ report }: ServingHost): number | undefined => poolEntryIn(report, pool)?.fence?.epoch;
  let primary = servingHost(await awaitTakeover(client, pool, snapshot), pool);
  for (let asked = 1; ; asked += 1)
    try {
      return await ask(primary);
    } catch (error) {
      if (!isHotspareError(error) || !error.retry || asked === MOST_ATTEMPTS) throw error;
      if (isOnce && !REFUSALS.has(error.code)) throw error;
      // The control thread of a host learns a moment later than its pool that the term has ended.
      await sleep(client.clock, asked * LOOK_MS);
      const next = servingHost(await awaitTakeover(client, pool, await client.snapshot()), pool);
      if (epochOf(next) === epochOf(primary) && error.code !== "HS_NOT_PRIMARY") throw error;
      primary = next;
    }
}

/** Waits for a takeover that is due, but not for a long schema entry. Returns the cluster after it. */
export async function awaitTakeover(
  client: ClusterClient,
  pool: PoolId,
  first: ClusterSnapshot,
): Promise<ClusterSnapshot> {
  const { clock, config } = client;
  const untilMs = clock.monotonicMs() + config.takeover.timeoutMs;
  let snapshot = first;
  while (clock.monotonicMs() < untilMs && isAboutToBeServed(snapshot, pool, clock.wallMs())) {
    await sleep(clock, LOOK_MS);
    snapshot = await client.snapshot();
  }
  return snapshot;
}

function isAboutToBeServed(snapshot: ClusterSnapshot, pool: PoolId, wallMs: number): boolean {
  if (findServing(snapshot, pool) !== null || enteringIn(snapshot, pool) !== null) return false;
  if (snapshot.hosts.some(({ host }) => poolEntryAt(snapshot, host.id, pool)?.takingOver === true)) return true;
  return maintenanceAt(snapshot.decisions, wallMs) === null && hasAbleStandby(snapshot, pool);
}
