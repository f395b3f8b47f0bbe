/** Has the host that serves a pool run statements on the tables of its jobs. */
import type { Query } from "../../../host/app/app-worker.ts";
import { readResult, writeText } from "../../../host/app/workers/worker-call-text.ts";
import type { WorkerCall } from "../../../host/app/workers/worker-messages.ts";
import type { HostConfig } from "../../../shared/config/settings/config.ts";
import { HotspareError, isHotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { askPrimary } from "../cluster/ask-primary.ts";
import type { ClusterClient } from "../cluster/cluster-client.ts";

const TIMEOUT_MS = 15_000;

/** A read that the primary answers from its own state. */
export const reading = (query: Query): WorkerCall => ({ type: "read", consistency: "local", queries: [query] });

/** Runs the statements in one commit. Returns the rows of each. */
export async function write(
  client: ClusterClient,
  pool: PoolId,
  queries: readonly Query[],
): Promise<readonly unknown[][]> {
  const call = { type: "write", key: null, queries, isOfCommand: true } as const;
  const done = (await send(client, pool, call)) as { readonly value: unknown[][] };
  return done.value;
}

/** Finds the primary each time, because the pool may move between two calls. */
export async function send(client: ClusterClient, pool: PoolId, call: WorkerCall): Promise<unknown> {
  const asked = { pool, snapshot: await client.requireSnapshot(), isOnce: call.type === "write" };
  return await askPrimary(client, asked, ({ host }) => ask(client, { pool, primary: host }, call));
}

/** @throws {HotspareError} HS_USAGE if the pool has no jobs, HS_POOL_UNSERVED, HS_UNREACHABLE. */
export async function ask(
  client: ClusterClient,
  { pool, primary }: { readonly pool: PoolId; readonly primary: HostConfig },
  call: WorkerCall,
): Promise<unknown> {
  try {
    const body = { pool, call: writeText(call) };
    const { result } = await client.send("work", { id: primary.id, address: primary.control }, body, TIMEOUT_MS);
    return readResult(result);
  } catch (error) {
    if (!isHotspareError(error) || !error.message.includes("no such table: job")) throw error;
    const reason = `pool ${pool} has no jobs: its application lacks jobTables, or waits for hotspare upgrade finish`;
    throw new HotspareError("HS_USAGE", { reason });
  }
}
