/**
 * Waits after a forced takeover until a host serves. A host creates its fence before it opens the pool, and may fail
 * after that, so the fence alone proves nothing.
 */
import { sleep } from "../../../shared/clock.ts";
import { HotspareError } from "../../../shared/errors.ts";
import type { FenceMessage } from "../../../shared/wire/reports.ts";
import { awaitProgram } from "./await-program.ts";
import { force, type ForcedOrder, type ForcedTakeover } from "../cluster/forced-takeover.ts";
import { findServing, poolEntryAt, poolEntryIn, rolesText, type ClusterClient } from "../cluster/cluster-client.ts";
import type { CommandContext } from "../terminal/command.ts";

/** Pause between two looks for the host that serves. */
const LOOK_MS = 100;

/** Orders the takeover, and resolves when clients get answers. @throws {HotspareError} HS_PROMOTE_REFUSED, HS_UNREACHABLE. */
export async function forceAndAwait(
  client: ClusterClient,
  takeover: ForcedTakeover,
  order: Pick<ForcedOrder, "cause" | "loss">,
): Promise<FenceMessage> {
  const { clock, config } = client;
  const nowMs = (): number => clock.monotonicMs();
  const untilMs = nowMs() + config.takeover.timeoutMs;
  const ordered = await force(client, takeover, { ...order, untilMs, nowMs });
  await client.requestProbes(takeover.target);
  // The order is older than that limit if the host has run a long schema entry.
  const servedByMs = nowMs() < untilMs ? untilMs : nowMs() + config.takeover.timeoutMs;
  const fence = await awaitServing(client, takeover, ordered, { untilMs: servedByMs, clock });
  const { failure } = await awaitProgram(client, takeover.pool, fence);
  if (failure !== null) throw new HotspareError("HS_PROMOTE_REFUSED", { reason: failure });
  return fence;
}

/**
 * Returns the fence under which `target` serves: `fence`, or a newer one.
 * @throws {HotspareError} HS_PROMOTE_REFUSED if another host serves, or none in time; the reason says which.
 */
export async function awaitServing(
  client: ClusterClient,
  { target, pool }: Pick<ForcedTakeover, "target" | "pool">,
  fence: FenceMessage,
  { untilMs, clock }: Pick<ForcedOrder, "untilMs"> & Pick<CommandContext, "clock">,
): Promise<FenceMessage> {
  const failed = (now: string): HotspareError => {
    const reason = `${target} began epoch ${fence.epoch}, but could not serve pool ${pool}. ${now}`;
    return new HotspareError("HS_PROMOTE_REFUSED", { reason });
  };
  for (;;) {
    const snapshot = await client.snapshot();
    const serving = findServing(snapshot, pool);
    const served = serving && poolEntryIn(serving.report, pool)?.fence;
    // A deposed primary may not know it yet.
    if (serving && served && served.epoch >= fence.epoch) {
      if (serving.host.id === target) return served;
      const unfit = poolEntryAt(snapshot, target, pool)?.unfit ?? null;
      throw failed(
        `${serving.host.id} serves it now, in epoch ${served.epoch}${unfit === null ? "" : `. ${target}: ${unfit}`}`,
      );
    }
    if (clock.monotonicMs() >= untilMs) throw failed(`No host has served it since: ${rolesText(snapshot, pool)}`);
    await sleep(clock, LOOK_MS);
  }
}
