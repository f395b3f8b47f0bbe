import { expect, test } from "vitest";
import type { NodeId } from "../../../../shared/ids.ts";
import { newHolderState, type HolderReport, type HolderState } from "../../../../proxy/core/addresses/holder-state.ts";
import { missedBeats, unheardProxies, whyMoved } from "../../../../proxy/core/addresses/explain-holders.ts";
import { membersOf, stepHolders } from "../../../../proxy/core/addresses/step-holders.ts";

const [FIRST, SECOND] = ["proxy-1", "proxy-2"] as NodeId[] as [NodeId, NodeId];
const address = "10.0.0.100";
const RULES = { self: FIRST, proxies: [FIRST, SECOND], addresses: [address] };
const WELL: HolderReport = { ready: true, routed: true, leaving: false, shares: [], able: [address], claims: [] };
const MOVE = { address, from: SECOND, holder: FIRST };

const heard = (report: Partial<HolderReport>): HolderState =>
  stepHolders(newHolderState(0), { type: "beat", from: SECOND, report: { ...WELL, ...report } }, 0, RULES);

const unroutedFor = (forMs: number): HolderState =>
  stepHolders(
    heard({ routed: false }),
    { type: "beat", from: SECOND, report: { ...WELL, routed: false } },
    forMs,
    RULES,
  );

test.each<[string, HolderState, number]>([
  ["proxy-2 stops, is offline or accepts no connections", heard({ leaving: true }), 0],
  ["proxy-2 sends no beats", heard({}), 2000],
  ["the process of proxy-2 has ended", stepHolders(heard({}), { type: "refused", proxy: SECOND }, 0, RULES), 200],
  ["the machine of proxy-2 cannot have it", heard({ able: [] }), 0],
  [
    "proxy-2 has no host for some pool, or a certificate of it has expired or is not valid yet",
    { ...unroutedFor(2000), own: WELL },
    2000,
  ],
  // Neither has a host, as while the vault is away.
  ["proxy-1 missed the beats of proxy-2, through load or the network", unroutedFor(2000), 2000],
  ["proxy-1 missed the beats of proxy-2, through load or the network", unroutedFor(200), 200],
  ["proxy-1 missed the beats of proxy-2, through load or the network", heard({}), 0],
])("an address has moved because %s", (cause, state, nowMs) => {
  expect(whyMoved(state, MOVE, nowMs, RULES)).toBe(cause);
});

test("a proxy that has lost its address in a pause names that pause, but not for a later move", () => {
  const lost = { address, from: FIRST, holder: SECOND };
  const woken = stepHolders({ ...heard({}), own: WELL }, { type: "tick" }, 8050, RULES);
  expect(whyMoved(woken, lost, 8300, RULES)).toBe(
    "proxy-1 did not run for 8.0 s, through load or a pause of its machine",
  );
  expect(whyMoved(stepHolders(woken, { type: "tick" }, 8350, RULES), lost, 8400, RULES)).toContain("for 8.0 s");
  expect(whyMoved(woken, MOVE, 8050, RULES)).not.toContain("did not run");
  expect(whyMoved(woken, lost, 20_000, RULES)).toContain("missed the beats");
});

test("the first holder of an address needs no reason", () => {
  expect(whyMoved(heard({}), { ...MOVE, from: null }, 0, RULES)).toBeNull();
});

test("a proxy counts as unheard only after a long silence, also if it never sent a beat", () => {
  const fresh = stepHolders(newHolderState(0), { type: "tick" }, 0, RULES);
  for (const state of [fresh, heard({})])
    expect([5000, 10_000].map((nowMs) => unheardProxies(state, nowMs, RULES))).toEqual([[], [SECOND]]);
});

test("a proxy learns from the beats of another one that its own do not arrive there", () => {
  expect(missedBeats(heard({ unheard: [FIRST] }), 0, RULES)).toEqual([{ by: SECOND, of: [FIRST] }]);
});

test.each([
  [16, 1000],
  [41, 1500],
  [300, 2500],
])("with %i pools a proxy that has just started counts as silent after %i ms", (pools, limitMs) => {
  const rules = { ...RULES, pools };
  const state = stepHolders(newHolderState(0), { type: "beat", from: SECOND, report: WELL }, 0, rules);
  expect([limitMs, limitMs + 1].map((nowMs) => membersOf(state, nowMs, rules).length)).toEqual([2, 1]);
  expect(membersOf(stepHolders(state, { type: "refused", proxy: SECOND }, 0, rules), 101, rules)).toHaveLength(1);
});

test("pools that are added lengthen the wait for a proxy whose last beat came before", () => {
  const rules = { ...RULES, pools: 300 };
  const state = stepHolders(heard({}), { type: "tick" }, 10, rules);
  expect([2500, 2501].map((nowMs) => membersOf(state, nowMs, rules).length)).toEqual([2, 1]);
});

test.each([
  [50, 1000],
  [1000, 1750],
  [60_000, 2500],
])(
  "with a health.timeout of %i ms a proxy that has just started counts as silent after %i ms",
  (timeoutMs, limitMs) => {
    const rules = { ...RULES, timeoutMs };
    const state = stepHolders(newHolderState(0), { type: "beat", from: SECOND, report: WELL }, 0, rules);
    expect([limitMs, limitMs + 1].map((nowMs) => membersOf(state, nowMs, rules).length)).toEqual([2, 1]);
  },
);
