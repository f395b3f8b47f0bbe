/** Reads from the vault what has happened to all pools: takeovers, from fences and receipts, and large commits. */
import type { Clock } from "../../../shared/clock.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { reasonOf } from "../../../shared/errors.ts";
import { readLargeCommits } from "../../../shared/formats/receipt/large-commit-file.ts";
import type { PoolId } from "../../../shared/ids.ts";
import type { LargeCommit } from "../../../shared/wire/large-commit.ts";
import { eventText } from "../../../proxy/status/event-text.ts";
import { withTimeout } from "../../../shared/deadline.ts";
import { fenceHistory } from "../vault-reader/fence-history.ts";
import { withVault, type OpenVault } from "../vault-reader/open-vault.ts";
import { choosePools } from "../vault-reader/pool-files.ts";
import { takeoverHistory, type PastTakeover } from "../vault-reader/takeover-history.ts";
import { whyText } from "./takeover-text.ts";
import { LARGE_COMMIT, type ClusterEvent, type UnavailableSource, type ReadEvents } from "./cluster-event.ts";

/** Time limit, because the share may hang while the proxies answer. */
const PATIENCE_MS = 20_000;

/** `host`: whose mount point to use. An unreachable vault is part of the result. */
export async function vaultEvents(
  config: Config,
  options: { readonly host: string | undefined; readonly limit: number; readonly clock: Clock },
): Promise<ReadEvents> {
  const silent = (what: string, reason: string): UnavailableSource => ({ source: "vault", what, reason });
  const read = async ({ vault }: OpenVault): Promise<ReadEvents> => {
    const histories: ReadEvents[] = [];
    // Includes pools that operators added or forgot, which this copy of the file may not show.
    for (const pool of await choosePools(vault, config, undefined)) {
      const { fences, broken } = await fenceHistory({ vault, pool });
      const events = (await takeoverHistory({ vault, pool, fences })).map((takeover) => eventOf(pool, takeover));
      const large = (await readLargeCommits(vault, pool, options.limit)).map((commit) => largeEvent(pool, commit));
      const damage = broken === null ? [] : [silent(`history of pool ${pool}`, broken.message)];
      histories.push({ events: [...events, ...large], silent: damage });
    }
    return { events: histories.flatMap(({ events }) => events), silent: histories.flatMap((one) => one.silent) };
  };
  const late = `the vault does not answer within ${PATIENCE_MS / 1000} s`;
  const otherwise: ReadEvents = { events: [], silent: [silent("takeovers", late)] };
  try {
    const { clock } = options;
    return await withTimeout(withVault(config, options, read), otherwise, { clock, timeoutMs: PATIENCE_MS });
  } catch (error) {
    return { events: [], silent: [silent("takeovers", reasonOf(error))] };
  }
}

const largeEvent = (pool: PoolId, commit: LargeCommit): ClusterEvent => ({
  atMs: commit.atMs,
  source: "vault",
  by: commit.host,
  type: LARGE_COMMIT,
  text: eventText({ type: "large-commit", pool, ...commit }).text,
  trouble: false,
  details: { pool, ...commit },
});

function eventOf(pool: PoolId, takeover: PastTakeover): ClusterEvent {
  const { wallMs, owner, epoch, isVoid, tookMs, reason, orderedBy, cause, slot } = takeover;
  const took = tookMs === null ? "" : `, in ${Math.round(tookMs)} ms`;
  const what = isVoid ? `failed to take over pool ${pool}` : `takes over pool ${pool}`;
  return {
    atMs: wallMs,
    source: "vault",
    by: owner,
    type: isVoid ? "void-fence" : "takeover",
    text: `${what} in epoch ${epoch}; ${whyText(takeover)}${took}`,
    trouble: reason === "order" || isVoid,
    details: { pool, epoch, slot, reason, orderedBy, cause, tookMs, deposed: takeover.deposed },
  };
}
