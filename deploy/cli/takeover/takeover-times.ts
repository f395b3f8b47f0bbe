/** Estimates how long takeovers of a pool take: from its history, or else from the successor's write times. */
import type { Clock } from "../../../shared/clock.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import type { ClusterSnapshot } from "../cluster/cluster-client.ts";
import { withTimeout } from "../../../shared/deadline.ts";
import { fenceHistory } from "../vault-reader/fence-history.ts";
import { withVault, type OpenVault } from "../vault-reader/open-vault.ts";
import { takeoverHistory, type PastTakeover } from "../vault-reader/takeover-history.ts";
import type { TakeoverTime } from "./pause-forecast.ts";
import type { TakeoverReason } from "../../../shared/formats/journal/record.ts";

/** Number of recent takeovers by caught-up standbys to use, because the share may have changed. */
const NEWEST = 15;
/** Time limit for reading the history, because the share may hang. */
const PATIENCE_MS = 10_000;
/** Syncing contents and name of the fence, then listing the journal twice. */
const VAULT_CALLS = 4;

export type TakeoverTimes = ReadonlyMap<PoolId, TakeoverTime>;

/** Returns an empty result if this machine cannot read the vault. */
export async function takeoverTimes(
  config: Config,
  options: { readonly host: string | undefined; readonly clock: Clock },
): Promise<TakeoverTimes> {
  const read = async ({ vault }: OpenVault): Promise<TakeoverTimes> => {
    const times = new Map<PoolId, TakeoverTime>();
    for (const { id: pool } of config.pools) {
      const { fences } = await fenceHistory({ vault, pool });
      const newest = fences.filter(isOfStandby).slice(0, NEWEST);
      const time = medianOf(await takeoverHistory({ vault, pool, fences: newest }));
      if (time !== null) times.set(pool, time);
    }
    return times;
  };
  const none: TakeoverTimes = new Map();
  const { clock } = options;
  return await withTimeout(withVault(config, options, read), none, { clock, timeoutMs: PATIENCE_MS }).catch(() => none);
}

/** A host that has just started must first restore the state, which a standby has already. */
export const isOfStandby = ({ reason }: { readonly reason: TakeoverReason }): boolean =>
  reason === "order" || reason === "switchover";

export function medianOf(takeovers: readonly Pick<PastTakeover, "receipt">[]): TakeoverTime | null {
  const totals = takeovers.flatMap(({ receipt }) =>
    receipt?.type === "receipt" ? [receipt.receipt.phases.total] : [],
  );
  const median = totals.toSorted((a, b) => a - b)[Math.floor(totals.length / 2)];
  if (median === undefined) return null;
  return { ms: Math.round(median), from: `median of the last ${totals.length} in the history` };
}

/** Estimates the time without a history. */
export function estimateTakeover({ hosts }: ClusterSnapshot, successor: NodeId): TakeoverTime {
  const latencyMs = hosts.find(({ host }) => host.id === successor)?.report?.probe.latencyMs ?? 0;
  const from = `no earlier takeover is known here: ${VAULT_CALLS} times the write time of ${successor}`;
  return { ms: Math.max(1, Math.round(VAULT_CALLS * latencyMs)), from };
}
