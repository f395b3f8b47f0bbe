/** Waits until clients get answers from the pools that a host has handed over. Its operator may switch the machine off next. */
import { sleep } from "../../../shared/clock.ts";
import { HotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { awaitTakeover } from "../cluster/ask-primary.ts";
import {
  enteringIn,
  findServing,
  poolEntryAt,
  poolEntryIn,
  rolesText,
  type ClusterClient,
  type ClusterSnapshot,
} from "../cluster/cluster-client.ts";
import { awaitProgram } from "../takeover/await-program.ts";

interface Unheard {
  readonly unheard: string;
}

const LOOK_MS = 500;

/** Returns `null` if all answer. @param before the cluster before the host went offline. */
export async function awaitMoved(
  client: ClusterClient,
  host: string,
  before: ClusterSnapshot,
): Promise<HotspareError | null> {
  const wasOwn = (pool: PoolId): boolean =>
    findServing(before, pool)?.host.id === host || poolEntryAt(before, host, pool)?.role === "taking-over";
  for (const { id: pool } of client.config.pools.filter(({ id }) => wasOwn(id))) {
    const failure = await failureOf(client, pool, before);
    if (failure === null) continue;
    if (typeof failure !== "string") {
      const message = `It is not known whether pool ${pool} is served: ${failure.unheard}. Do not stop ${host} until hotspare status shows that it is`;
      return new HotspareError("HS_POOL_UNSERVED", { pool, reason: failure.unheard }, { message });
    }
    const back = `hotspare node online ${host} --no-wait. If the pool does not return by itself, run hotspare failover --pool ${pool} --to ${host}`;
    return new HotspareError("HS_POOL_UNSERVED", {
      pool,
      reason: `${failure}. Do not stop ${host} yet. To go back, run ${back}`,
    });
  }
  return null;
}

/** Follows the pool while one host after the other tries its program. */
async function failureOf(
  client: ClusterClient,
  pool: PoolId,
  before: ClusterSnapshot,
): Promise<string | Unheard | null> {
  const tried = new Set<string>();
  const untilMs = client.clock.monotonicMs() + client.config.takeover.timeoutMs;
  for (let failure: string | null = null; ; await sleep(client.clock, LOOK_MS)) {
    const snapshot = await awaitTakeover(client, pool, await client.snapshot());
    const serving = findServing(snapshot, pool);
    // A schema entry may take long, and may still fail.
    if (serving === null && enteringIn(snapshot, pool) !== null) continue;
    // Dozens of handovers keep hosts busy, and the one that does not answer in time may be the one that serves.
    if (serving === null && failure === null && hasFallenSilent(snapshot, before)) {
      if (client.clock.monotonicMs() < untilMs) continue;
      return { unheard: rolesText(snapshot, pool) };
    }
    if (serving === null) return failure ?? rolesText(snapshot, pool);
    const { host, report } = serving;
    if (tried.has(host.id)) return failure;
    tried.add(host.id);
    const term = { owner: host.id, epoch: poolEntryIn(report, pool)?.fence?.epoch ?? 0 };
    ({ failure } = await awaitProgram(client, pool, term));
    if (failure === null) return null;
  }
}

const hasFallenSilent = (now: ClusterSnapshot, before: ClusterSnapshot): boolean =>
  now.hosts.some(
    ({ host, report }) => report === null && before.hosts.some((one) => one.host.id === host.id && one.report !== null),
  );
