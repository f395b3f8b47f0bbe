/** Warns that a move of a pool discards the writes which a server has answered inside an open transaction. */
import { openTransaction } from "../../../shared/wire/program-report.ts";
import type { ClusterSnapshot } from "./cluster-client.ts";
import type { Order } from "./operation.ts";

/**
 * Returns a warning for each of the pools whose program has left a transaction open. A move that a person orders goes
 * on, because it is the cure: each further write of that program would be lost, too.
 */
export const discardedWrites = ({ hosts }: ClusterSnapshot, pools: readonly string[]): readonly string[] =>
  hosts.flatMap(({ host, report }) =>
    (report?.pools ?? [])
      .filter((entry) => entry.serving && pools.includes(entry.pool) && openTransaction(entry) !== null)
      .map(
        ({ pool }) =>
          `On ${host.id} the program of pool ${pool} has left a transaction open. A move discards its writes, also those that it has answered`,
      ),
  );

/** Prints the warnings, for a command that asks no question. With `--json` it prints none: scripts parse the standard error. */
export function warnOfDiscardedWrites({ snapshot, options, context }: Order, pools: readonly string[]): void {
  if (!options.json) for (const loss of discardedWrites(snapshot, pools)) context.warn(`warning: ${loss}`);
}
