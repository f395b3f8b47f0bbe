import { expect, it } from "vitest";
import { BEAT_MS, newHolderState } from "../../../proxy/core/addresses/holder-state.ts";
import { stepHolders } from "../../../proxy/core/addresses/step-holders.ts";
import type { NodeId } from "../../../shared/ids.ts";
import { addressStatuses, isUsable, problemOf, rivalOf } from "../../../proxy/status/address-status.ts";

const IP = "10.0.0.100";
const problem = (state: string): string | null => problemOf(new Map([[IP, state]]), IP, "eth0");

it("the status names another machine that uses an address of this one, which keeps it", () => {
  const state = "held:02-00-00-00-00-01";
  expect(isUsable(state)).toBe(true);
  expect([problem(state), rivalOf(state)]).toEqual([null, "02:00:00:00:00:01"]);
  expect(["held", "free", "free:taken:02-00-00-00-00-01", undefined].map(rivalOf)).toEqual([null, null, null, null]);
});

it.each(["free", "checking"])("the status keeps the last problem of an address that is %s", (state) => {
  expect([isUsable(state), problem(state)]).toEqual([true, null]);
  const again = `${state}:taken:02-00-00-00-00-01`;
  expect([isUsable(again), problem(again)]).toEqual([
    true,
    "another machine has it, with the hardware address 02:00:00:00:00:01",
  ]);
});

it.each([
  ["still claims the address", { claims: [{ address: IP, term: 1 }] }, 0, true],
  ["is not heard", {}, 5000, true],
  ["cannot give it up", { able: [] }, 0, true],
  ["has given it up", {}, 0, false],
])("the status knows whether a proxy that %s is a rival", (_, told, nowMs, isRival) => {
  const [self, from] = ["proxy-1", "proxy-2"] as [NodeId, NodeId];
  const rules = { self, proxies: [self, from], addresses: [IP] };
  const report = {
    ready: true,
    routed: true,
    leaving: false,
    shares: [],
    able: [IP],
    claims: [],
    hardware: ["02:01"],
    ...told,
  };
  const state = stepHolders(newHolderState(0), { type: "beat", from, report }, 0, rules);
  const known = { states: new Map([[IP, "held:02-01"]]), holders: new Map([[IP, self]]), state, rules };
  const [status] = addressStatuses([{ ip: IP, on: "eth0", move: null, pool: null }], known, nowMs);
  expect(status?.rival).toBe(isRival ? "02:01" : null);
});

it.each([
  ["one does", { witnessed: [IP] }, "proxy-1"],
  ["none does", {}, null],
])(
  "a proxy that has lost its link to the holder of an address names it only if another one hears it: %s",
  (_, told, holder) => {
    const [lost, self, other] = ["proxy-1", "proxy-2", "proxy-3"] as [NodeId, NodeId, NodeId];
    const rules = { self, proxies: [lost, self, other], addresses: [IP] };
    const well = { ready: true, routed: true, leaving: false, shares: [], able: [IP], claims: [] };
    const claiming = { ...well, claims: [{ address: IP, term: 1 }] };
    let state = stepHolders(newHolderState(0), { type: "beat", from: lost, report: claiming }, 0, rules);
    for (let nowMs = 0; nowMs <= 10_000; nowMs += BEAT_MS)
      state = stepHolders(state, { type: "beat", from: other, report: { ...well, ...told } }, nowMs, rules);
    const known = { states: new Map([[IP, "free"]]), holders: new Map(), state, rules };
    const [status] = addressStatuses([{ ip: IP, on: "eth0", move: null, pool: null }], known, 10_000);
    expect(status?.holder).toBe(holder);
  },
);

it.each([
  ["it misses one proxy", 3, [], "proxy-1"],
  ["it misses two, and the witness one of them", 4, ["proxy-4"], "proxy-1"],
  ["it misses two, and the witness hears both", 4, [], null],
])("a proxy that starts behind a cut link infers the holder from a witness: %s", (_, count, unheard, holder) => {
  const proxies = Array.from({ length: count }, (__, at) => `proxy-${at + 1}` as NodeId);
  const rules = { self: "proxy-2" as NodeId, proxies, addresses: [IP] };
  const report = { ready: true, routed: true, leaving: false, shares: [], able: [IP], claims: [] };
  const beat = { type: "beat", from: "proxy-3" as NodeId, report: { ...report, witnessed: [IP], unheard } } as const;
  let state = newHolderState(0);
  for (let nowMs = 0; nowMs <= 10_000; nowMs += BEAT_MS) state = stepHolders(state, beat, nowMs, rules);
  const known = { states: new Map([[IP, "free"]]), holders: new Map(), state, rules };
  const [status] = addressStatuses([{ ip: IP, on: "eth0", move: null, pool: null }], known, 10_000);
  expect(status?.holder).toBe(holder);
});
