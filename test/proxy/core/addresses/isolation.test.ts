import { expect, test } from "vitest";
import type { Member } from "../../../../proxy/core/addresses/choose-holders.ts";
import type { HolderFitness } from "../../../../proxy/core/addresses/holder-state.ts";
import { isIsolated, nextSuspicions, type Suspicions } from "../../../../proxy/core/addresses/isolation.ts";
import type { NodeId } from "../../../../shared/ids.ts";

const IP = "192.0.2.100";
const other = (fitness: Partial<HolderFitness>): Member => ({
  id: "other" as NodeId,
  fitness: { ready: true, routed: true, leaving: false, shares: [], able: [IP], ...fitness },
  routedForMs: 0,
  servingForMs: 0,
  claims: new Map(),
});
const [HEARS, DEAF, OLD] = [other({ greeted: [IP] }), other({ greeted: [] }), other({})];
const BOTH = [HEARS, HEARS];
const thrice = (others: readonly Member[]): (readonly Member[])[] => [others, others, others];

test.each([
  ["two others hear one another", true, thrice(BOTH)],
  ["one of these two ends later", true, [...thrice(BOTH), [DEAF]]],
  ["both of them end later", false, [...thrice(BOTH), []]],
  ["that has just begun", false, [BOTH, [], BOTH, BOTH]],
  ["the switch drops all greetings", false, thrice([DEAF, DEAF])],
  ["the others are older", false, thrice([OLD, OLD])],
  ["there is only one other", false, thrice([HEARS])],
])("a machine hears no greeting, and %s: isolated is %s", (_, expected, seconds) => {
  let suspicions: Suspicions = new Map();
  for (const [second, others] of seconds.entries())
    suspicions = nextSuspicions(suspicions, [IP], others, second * 1000);
  expect(isIsolated(suspicions, IP, (seconds.length - 1) * 1000)).toBe(expected);
});
