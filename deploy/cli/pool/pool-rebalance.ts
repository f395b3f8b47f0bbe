/** `hotspare pool rebalance`: moves pools one after the other until all hosts serve the same number. */
import { bindingOrder, type BalancingMove } from "../../../host/core/policy/balance-move.ts";
import { hasLongEntries, homeRulesOf } from "../../../shared/wire/home-order.ts";
import { excludedNodes } from "../../../shared/formats/revisions/decisions.ts";
import { poolEntryAt, requireAnswer } from "../cluster/cluster-client.ts";
import { discardedWrites, warnOfDiscardedWrites } from "../cluster/discarded-writes.ts";
import { UNCHANGED, type CommandOperation, type Order } from "../cluster/operation.ts";
import { plainTable } from "../terminal/plain-table.ts";
import { poolRows } from "../cluster/pool-row.ts";
import { makeMoves } from "./rebalance-moves.ts";
import { planRebalance } from "./rebalance-plan.ts";

export const poolRebalance: CommandOperation = {
  title: "Spread the pools evenly",
  about:
    "Moves pools one after the other, without a failure and as few as possible, until all hosts serve the same number. You can interrupt it and run it again.",
  examples: ["hotspare pool rebalance --dry-run"],
  fields: [],
  plan: async (order) => {
    const { moves, idle } = planned(order);
    const texts = moves.map(({ pool, from, to }) => `Pool ${pool} moves from ${from} to ${to}.`);
    const rows = moves.map(({ pool, from, to }) => [pool, from, to]);
    const losses = discardedWrites(order.snapshot, poolsOf(moves)).map((loss) => `${loss}.`);
    return {
      question: "Spread the pools evenly over the hosts?",
      effects: moves.length === 0 ? [idle] : [...texts, ...losses, "They move one after the other. No request fails."],
      button: moves.length === 1 ? "Move 1 pool" : `Move ${moves.length} pools`,
      isDone: moves.length === 0,
      dryRun: {
        text:
          moves.length === 0
            ? idle
            : `${plainTable(["pool", "from", "to"], rows)}\n\n${[...losses, UNCHANGED].join(" ")}`,
        result: { moves, changed: false },
      },
    };
  },
  run: async (order) => {
    const { moves, idle } = planned(order);
    if (moves.length === 0) return { text: idle, result: { moves, changed: false } };
    warnOfDiscardedWrites(order, poolsOf(moves));
    const { done, outdated, trouble } = await makeMoves(order, moves);
    const rows = done.map(({ pool, from, to, epoch, pauseMs }) => [pool, from, to, epoch, `${pauseMs} ms`]);
    const again =
      outdated.length === 0
        ? []
        : [`Another host has taken ${outdated.join(", ")} over meanwhile. Run the command again for even shares.`];
    return {
      text: [`Moved ${done.map(({ pool, to }) => `${pool} to ${to}`).join(", ") || "no pool"}`, ...again].join(". "),
      output: [plainTable(["pool", "from", "to", "epoch", "writes waited"], rows), ...again].join("\n\n"),
      result: { moves: done, changed: done.length > 0 },
      ...(trouble && { trouble }),
    };
  },
};

const poolsOf = (moves: readonly BalancingMove[]): readonly string[] => moves.map(({ pool }) => pool);

const EVEN = "All available hosts already serve the same number of pools.";
const BOUND =
  "No pool moves to a host that serves fewer, because preferred or failback: auto keeps each one where it is.";

/** `idle`: what to say without moves. @throws {HotspareError} HS_UNREACHABLE if no host answers. */
function planned({ client: { config }, snapshot }: Order): {
  readonly moves: readonly BalancingMove[];
  readonly idle: string;
} {
  requireAnswer(snapshot);
  const excluded = excludedNodes(snapshot.decisions);
  const hosts = config.hosts.filter(({ id, candidate }) => candidate && !excluded.includes(id)).map(({ id }) => id);
  const served = poolRows(config, snapshot).flatMap(({ pool, primary, fit }) =>
    primary === null
      ? []
      : [
          {
            pool,
            primary,
            eligible: fit.filter((host) => !hasLongEntries(poolEntryAt(snapshot, host, pool))),
            preferred: bindingOrder(homeRulesOf(config, pool), config),
          },
        ],
  );
  const unbound = served.map((pool) => ({ ...pool, preferred: [] }));
  return { moves: planRebalance(served, hosts), idle: planRebalance(unbound, hosts).length === 0 ? EVEN : BOUND };
}
