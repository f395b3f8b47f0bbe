/**
 * Gives a pool back to its former primary after a handover that has failed during a maintenance. At other times hosts and proxies
 * find another host by themselves.
 */
import { reasonOf } from "../../../shared/errors.ts";
import { maintenanceAt } from "../../../shared/formats/revisions/decisions.ts";
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import { brokenProgram } from "../../../shared/wire/program-report.ts";
import {
  enteringIn,
  findServing,
  poolEntryIn,
  type ClusterClient,
  type ClusterSnapshot,
} from "../cluster/cluster-client.ts";
import { planTakeover } from "../cluster/forced-takeover.ts";
import { forceAndAwait } from "./await-serving.ts";

interface FailedHandover {
  readonly pool: PoolId;
  readonly from: NodeId;
  readonly cause: string;
}

/** Returns what has happened, for people; `null`: there was nothing to do. Never throws. */
export async function giveBack(client: ClusterClient, handover: FailedHandover): Promise<string | null> {
  const { pool, from, cause } = handover;
  const snapshot = await client.snapshot();
  if (maintenanceAt(snapshot.decisions, client.clock.wallMs()) === null || !isStuck(snapshot, handover)) return null;
  try {
    await forceAndAwait(client, planTakeover(client.config, pool, from, snapshot), {
      cause: `back after a failed ${cause}`,
    });
    return `Because of the maintenance this command has then given the pool back to ${from}, which serves it now`;
  } catch (error) {
    return `During the maintenance no other host takes over by itself, and the way back to ${from} has failed: ${reasonOf(error)}`;
  }
}

function isStuck(snapshot: ClusterSnapshot, { pool, from }: FailedHandover): boolean {
  const serving = findServing(snapshot, pool);
  if (serving === null) return enteringIn(snapshot, pool) === null;
  return serving.host.id !== from && brokenProgram(poolEntryIn(serving.report, pool) ?? {}) !== null;
}
