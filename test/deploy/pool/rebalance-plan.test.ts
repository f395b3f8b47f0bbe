import { describe, expect, test } from "vitest";
import { planRebalance, type PlacedPool } from "../../../deploy/cli/pool/rebalance-plan.ts";
import { parseNodeId, parsePoolId } from "../../../shared/ids.ts";

const HOSTS = ["a", "b", "c"].map(parseNodeId);

/**
 * Builds pools from `a: 1 2 3`, the pools of each host. Each pool can move to all other hosts, in their order, unless
 * `eligible` says otherwise.
 */
function pools(
  owners: Readonly<Record<string, string>>,
  eligible: Readonly<Record<string, string>> = {},
): PlacedPool[] {
  return Object.entries(owners).flatMap(([primary, names]) =>
    names.split(" ").map((name) => ({
      pool: parsePoolId(`p${name}`),
      primary: parseNodeId(primary),
      eligible: eligible[name]?.split(" ").map(parseNodeId) ?? HOSTS.filter((host) => host !== primary),
      preferred: [],
    })),
  );
}

const moves = (...args: Parameters<typeof pools>): string[] =>
  planRebalance(pools(...args), HOSTS).map(({ pool, from, to }) => `${pool} ${from} ${to}`);

describe("a plan to rebalance", () => {
  test("moves as few pools as it can", () => {
    expect(moves({ a: "1 2 3 4 5 6" })).toHaveLength(4);
    expect(moves({ a: "1 2 3 4", b: "5", c: "6" })).toEqual(["p1 a b", "p2 a c"]);
  });

  test("is empty where hosts differ by one, or nothing is served", () => {
    expect(moves({ a: "1 2", b: "3 4", c: "5" })).toEqual([]);
    expect(planRebalance([], HOSTS)).toEqual([]);
  });

  test("gives a new host its share", () => {
    expect(moves({ a: "1 2 3", b: "4 5 6" }).map((move) => move.slice(-1))).toEqual(["c", "c"]);
  });

  test("prefers a pool that likes its new host best", () => {
    expect(moves({ a: "1 2 3", b: "4", c: "5" }, { "1": "c b", "2": "b c", "3": "c" })).toEqual(["p1 a c"]);
  });

  test("leaves a pool where failback would return it, and brings another one home", () => {
    const preferring = (order: string) => (pool: PlacedPool) => ({
      ...pool,
      preferred: order.split(" ").map(parseNodeId),
    });
    expect(planRebalance(pools({ a: "1 2 3 4" }).map(preferring("a b c")), HOSTS)).toEqual([]);
    const plan = planRebalance(pools({ a: "1 2 3 4" }).map(preferring("c a b")), HOSTS);
    expect(plan.map(({ to }) => to)).toEqual(["c", "c"]);
  });

  test("never moves to a host that is not fit, and ends", () => {
    expect(moves({ a: "1 2 3 4" }, { "1": "b", "2": "b", "3": "b", "4": "b" })).toEqual(["p1 a b", "p2 a b"]);
    expect(
      planRebalance(
        pools({ a: "1 2 3" }).map((pool) => ({ ...pool, eligible: [] })),
        HOSTS,
      ),
    ).toEqual([]);
  });
});
