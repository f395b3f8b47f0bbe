import { expect, test } from "vitest";
import { wantedHolders, type Member } from "../../../../proxy/core/addresses/choose-holders.ts";
import { newHolderState, type HolderFitness } from "../../../../proxy/core/addresses/holder-state.ts";
import { leaveLimitMs, nameSuccessors } from "../../../../proxy/core/addresses/name-successors.ts";
import { stepHolders } from "../../../../proxy/core/addresses/step-holders.ts";
import { parseNodeId, type NodeId } from "../../../../shared/ids.ts";

const address = "192.0.2.100";
const [RESTARTED, HOLDER, THIRD] = [parseNodeId("p1"), parseNodeId("p2"), parseNodeId("p3")];
const RULES = { self: HOLDER, proxies: [RESTARTED, HOLDER, THIRD], addresses: [address] };
const FIT: HolderFitness = { ready: true, routed: true, leaving: false, shares: [], able: [address] };

const member = (id: NodeId, more: Partial<HolderFitness>): Member => ({
  id,
  fitness: { ...FIT, ...more },
  routedForMs: 0,
  servingForMs: 0,
  claims: new Map(id === HOLDER ? [[address, 1]] : []),
});

test.each([
  ["has not heard that the restarted one is ready", { ready: false }, {}, THIRD],
  ["knows that the restarted one is ready", {}, {}, THIRD],
  ["knows that the named one stops, too", {}, { leaving: true }, RESTARTED],
])("a proxy that %s finds the one successor of a stopping holder", (_, restarted, third, next) => {
  const holding = { ...newHolderState(0), own: FIT, claims: new Map([[address, 1]]) };
  const state = stepHolders(holding, { type: "beat", from: THIRD, report: { ...FIT, claims: [] } }, 1, RULES);
  const shares = nameSuccessors([{ address, machine: "192.0.2.2" }], state, RULES);
  const members = [member(RESTARTED, restarted), member(HOLDER, { leaving: true, shares }), member(THIRD, third)];
  expect(wantedHolders(members, [address]).get(address)?.id).toBe(next);
});

test.each([
  ["is fit", {}, 2000],
  ["stops, too", { leaving: true }, 2000],
  ["has just found the address in use", { able: [] }, 5000],
  ["has just started", { ready: false }, 5000],
])("a stopping holder limits its wait for the only other proxy, which %s", (_, third, limitMs) => {
  const holding = { ...newHolderState(0), own: FIT, claims: new Map([[address, 1]]) };
  const state = stepHolders(holding, { type: "beat", from: THIRD, report: { ...FIT, ...third, claims: [] } }, 1, RULES);
  expect(leaveLimitMs(nameSuccessors([{ address, machine: "192.0.2.2" }], state, RULES), state, RULES)).toBe(limitMs);
});
