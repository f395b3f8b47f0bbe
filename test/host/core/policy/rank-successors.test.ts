/** Ranking of successors if the pool's thread hangs. */
import { expect, test } from "vitest";
import { rankSuccessors, type SuccessorRules } from "../../../../host/core/policy/rank-successors.ts";
import { parseNodeId, type NodeId } from "../../../../shared/ids.ts";
import type { PoolReport } from "../../../../shared/wire/reports.ts";
import { reportOf, STANDBY } from "../../control/control-report.ts";

const HOST = parseNodeId("host-b");
const RULES: SuccessorRules = {
  pool: STANDBY.pool,
  vaultId: null,
  hangMs: 10_000,
  preferred: [],
  writtenPreferred: [],
  storageFreshMs: 1000,
  maxLagMs: 2000,
  offline: () => null,
};

const unfit = (...pools: PoolReport[]): string | null => {
  const report = { ...reportOf(pools), candidate: true, probe: { ok: true, ageMs: 0, latencyMs: 1 } };
  return rankSuccessors([{ host: HOST, report }], RULES)[0]!.unfit;
};

test.each<[string, readonly PoolReport[], string | null]>([
  ["a host that reports no tick of a pool thread is fit as a successor", [STANDBY], null],
  ["a host whose pool thread ticks is fit as a successor", [{ ...STANDBY, tickAgeMs: 20 }], null],
  ["a host whose pool thread is late is fit as a successor", [{ ...STANDBY, tickAgeMs: 9999 }], null],
  [
    "a host whose pool thread hangs is not fit as a successor",
    [{ ...STANDBY, tickAgeMs: 10_000 }],
    "its thread for the pool has not ticked for 10000 ms",
  ],
  [
    "a host whose thread for another pool hangs is fit as a successor",
    [STANDBY, { ...STANDBY, pool: "other", tickAgeMs: 10_000 }],
    null,
  ],
  [
    "a host that is unfit for two reasons names the other reason before its hanging thread",
    [{ ...STANDBY, unfit: "an older schema", tickAgeMs: 10_000 }],
    "an older schema",
  ],
])("%s", (_, pools, expected) => {
  expect(unfit(...pools)).toBe(expected);
});

const replyOf = (host: NodeId, more: Partial<PoolReport>, quarantined: string | null = null) => ({
  host,
  report: {
    ...reportOf([{ ...STANDBY, ...more }]),
    candidate: true,
    probe: { ok: true, ageMs: 0, latencyMs: 1 },
    quarantined,
  },
});

test("a host on which the program failed again and again ranks last, but stays fit", () => {
  const [broken, distrusting] = ["host-b", "host-c"].map(parseNodeId) as [NodeId, NodeId];
  const failed = { times: 3, atMs: 0, reason: "the program ended with exit code 1" };
  const replies = [
    replyOf(broken, { slot: 1000, program: { state: "fails", failed } }),
    replyOf(distrusting, {}, "2 s off"),
  ];
  const ranked = rankSuccessors(replies, { ...RULES, preferred: [broken], writtenPreferred: [broken] });
  expect(ranked).toMatchObject([
    { host: distrusting, unfit: null },
    { host: broken, unfit: null },
  ]);
});

test("a host whose program already runs ranks before a preferred host that would still have to start it", () => {
  const [ready, starting, old] = ["host-c", "host-d", "host-e"].map(parseNodeId) as [NodeId, NodeId, NodeId];
  const replies = [
    replyOf(old, { slot: 1000 }),
    replyOf(starting, { program: { state: "starts" } }),
    replyOf(ready, { program: { state: "answers" } }),
  ];
  const ranked = rankSuccessors(replies, { ...RULES, preferred: [old], writtenPreferred: [old] });
  expect(ranked.map(({ host }) => host)).toEqual([ready, starting, old]);
});

test("a host that lacks the program gets no planned takeover", () => {
  const workerProblem = "the program is missing on this machine: this host finds no folder /srv/shop";
  expect(unfit({ ...STANDBY, workerProblem })).toBe(workerProblem);
});

test("a standby that lists the journal seldom is catching up only if it lacks a record", () => {
  const report = {
    ...reportOf([{ ...STANDBY, slot: 7, lagMs: 5000 }]),
    candidate: true,
    probe: { ok: true, ageMs: 0, latencyMs: 1 },
  };
  const unfitAt = (headSlot: number): string | null =>
    rankSuccessors([{ host: HOST, report }], { ...RULES, headSlot })[0]!.unfit;
  expect([unfitAt(7), unfitAt(8)]).toEqual([null, "it is catching up: clients would have to wait"]);
});
