/** `hotspare pool export`: stops a pool on all hosts. Its folder stays in the vault and can be attached again. */
import { poolDecisions } from "../../../shared/formats/revisions/decisions.ts";
import { exportEntry } from "../../../shared/formats/revisions/pool-decisions.ts";
import { findServing } from "../cluster/cluster-client.ts";
import { discardedWrites } from "../cluster/discarded-writes.ts";
import type { CommandOperation } from "../cluster/operation.ts";
import {
  decideOnPool,
  NAMED_POOL,
  onKnownPool,
  poolOutcome,
  underWay,
  waitForPool,
  type WaitOption,
} from "./pool-operation.ts";
import { silentHosts, stillIn } from "./pool-still-running.ts";

/** The checkpoint of a large pool takes long. */
const WAIT_MS = 10 * 60_000;

export const poolExport: CommandOperation<WaitOption> = {
  title: "Export a pool",
  about:
    "Stops a pool on all hosts, after a last checkpoint. No host takes it over, and its requests are rejected with the author, time and reason of the export. Its folder stays in the vault, and can be attached again, here or in another cluster.",
  examples: [
    "hotspare pool export orders --dry-run",
    'hotspare pool export orders --reason "it moves to berlin" --yes',
  ],
  fields: [NAMED_POOL],
  asks: true,
  withOptions: (command) => command.option("--no-wait", "do not wait until all hosts have stopped it"),
  plan: async (order) => {
    const { pool, snapshot } = onKnownPool(order);
    const serving = findServing(snapshot, pool);
    const [loss = null] = discardedWrites(snapshot, [pool]);
    return {
      question: `Export pool ${pool}?`,
      effects: [
        serving === null
          ? `No host serves pool ${pool}, and none would until it is attached.`
          : `${serving.host.id} serves pool ${pool}. It would make a last checkpoint and stop, and no other host would take over.`,
        "All requests, including waiting ones, would be rejected at once: 503 HS_POOL_EXPORTED, with your name and reason.",
        loss === null ? "No acknowledged write is lost: its folder in the vault stays as it is." : `${loss}.`,
      ],
      button: `Export ${pool}`,
      isDone: exportEntry(poolDecisions(snapshot.decisions), pool) !== null,
    };
  },
  run: async (given) => {
    const order = onKnownPool(given);
    const { pool, options, context } = order;
    const decided = await decideOnPool(order, { type: "pool-export", pool });
    const what = `stopping pool ${pool}`;
    if (!options.wait) return underWay(pool, decided, what);
    const there = await waitForPool(order, (now) => stillIn(now, pool, null), { what, waitMs: WAIT_MS });
    for (const line of silentHosts(there)) context.warn(line);
    const text = `pool ${pool} is exported: all hosts that answer have stopped it. Its folder pools/${pool} in the vault is complete. Run hotspare pool attach ${pool} to bring it back`;
    return poolOutcome(pool, decided, "exported", text);
  },
};
