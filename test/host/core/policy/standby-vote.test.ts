/** A standby's vote on the owner of a fence, by its observations and the owner's answer. */
import { describe, expect, test } from "vitest";
import type { RecordId } from "../../../../shared/ids.ts";
import type { HostReport, PoolReport } from "../../../../shared/wire/reports.ts";
import type { ReplicaState } from "../../../../host/core/replica/state.ts";
import {
  NO_ACTIVITY,
  stepActivity,
  type OwnerStatus,
  type VaultActivity,
} from "../../../../host/core/policy/vault-inactivity.ts";
import {
  finishVote,
  decideVote,
  type ProbeResult,
  type VoteRules,
  type LocalEvidence,
} from "../../../../host/core/policy/standby-vote.ts";
import { REPORT } from "../../../shared/wire/nodes.ts";
import { headAt, history, PoolScript } from "../replica/pool-script.ts";

const RULES: VoteRules = { stillMs: 1000, hangMs: 10_000, storageMs: 8000 };
const NOW = 20_000;

const chain = history(3);
const head = headAt(chain, 3);
const { fence } = head;
const FOLLOWS = PoolScript.standby(head).state;
const EMPTY = PoolScript.standby(null).state;

const OWNER: OwnerStatus = { bootId: fence.bootId, tick: 9, role: "primary" };

interface Watched {
  readonly pool: ReplicaState;
  /** Newest slot at each check; the last check is at `NOW`. */
  readonly slots: readonly number[];
  readonly marks: readonly (OwnerStatus | null)[];
  readonly probe: LocalEvidence["probe"];
}

const LOOK_MS = 500;
const STILL: Watched = {
  pool: FOLLOWS,
  slots: [3, 3, 3, 3],
  marks: [OWNER, OWNER, OWNER, OWNER],
  probe: { ok: true, ageMs: 300 },
};

/** Evidence of a host that checked twice a second. */
function witness(changes: Partial<Watched>): LocalEvidence {
  const { pool, slots, marks, probe } = { ...STILL, ...changes };
  const known = pool.newestFence?.id ?? null;
  let standstill: VaultActivity = NO_ACTIVITY;
  for (const [index, slot] of slots.entries()) {
    const now = NOW - LOOK_MS * (slots.length - 1 - index);
    const ownerStatus = marks[index] ?? null;
    standstill = stepActivity(standstill, { type: "followed", fence: known, slot, atHeadMs: now }, now, RULES.stillMs);
    const event = ownerStatus
      ? ({ type: "marked", ownerStatus, askedMs: now } as const)
      : ({ type: "unreadable" } as const);
    standstill = stepActivity(standstill, event, now, RULES.stillMs);
  }
  return { pool, activity: standstill, probe, nowMs: NOW };
}

const judged = (changes: Partial<Watched>, about: RecordId | null = fence.id): string => {
  const judgement = decideVote(about, witness(changes), RULES);
  return judgement.type === "ask" ? "ask" : `${judgement.answer.verdict}: ${judgement.answer.reason}`;
};

const ticks = (changes: Partial<OwnerStatus> = {}): readonly OwnerStatus[] =>
  [1, 1, 2, 2].map((tick) => ({ ...OWNER, tick, ...changes }));
const inPhase = (phase: ReplicaState["phase"]): ReplicaState => ({ ...FOLLOWS, phase });
const OTHER = "e".repeat(32) as RecordId;
const RESTARTED = { bootId: "c".repeat(32), role: "standby" };

describe("the vote of a standby before it asks the owner of the fence", () => {
  test.each<[string, Partial<Watched>, RecordId | null, string]>([
    ["is left open, and the owner is asked, when the vault stands still", {}, fence.id, "ask"],
    ['is "alive" when the journal grows', { slots: [2, 2, 3, 3] }, fence.id, "alive: the journal grows"],
    [
      'is "alive" when the status file of the owner changes',
      { marks: ticks() },
      fence.id,
      "alive: the status file of host-a changes",
    ],
    [
      'is "alive" when the status file changes while the standby has not watched the journal for long enough',
      { slots: [3, 3], marks: [OWNER, { ...OWNER, tick: 10 }] },
      fence.id,
      "alive: the status file of host-a changes",
    ],
    [
      'is "alive" when the status file changes and says that the owner is taking over',
      { marks: ticks({ role: "taking-over" }) },
      fence.id,
      "alive: the status file of host-a changes",
    ],
    [
      "is left open, and the owner is asked, when its status file changes but says that it does not serve",
      { marks: ticks({ role: "fenced" }) },
      fence.id,
      "ask",
    ],
    ["is left open, and the owner is asked, when it restarted long ago", { marks: ticks(RESTARTED) }, fence.id, "ask"],
    [
      'is "unsure" when the owner restarted a moment ago',
      { marks: [OWNER, OWNER, OWNER, { ...OWNER, ...RESTARTED, tick: 1 }] },
      fence.id,
      "unsure: it has seen no change in the status file of host-a for 0 of 1000 ms",
    ],
    [
      'is "unsure" when the status file of the owner cannot be read any more',
      { marks: [OWNER, OWNER, OWNER, null] },
      fence.id,
      "unsure: the status file of host-a cannot be read",
    ],
    [
      'is "unsure" when the status file of the owner was never read',
      { marks: [] },
      fence.id,
      "unsure: the status file of host-a cannot be read",
    ],
    [
      'is "unsure" when the standby has watched the journal only briefly',
      { slots: [3, 3], marks: [OWNER, OWNER] },
      fence.id,
      "unsure: it has seen no change in the journal for 500 of 1000 ms",
    ],
    [
      'is "unsure" when the standby has watched the status file only briefly',
      { marks: [null, null, OWNER, OWNER] },
      fence.id,
      "unsure: it has seen no change in the status file of host-a for 500 of 1000 ms",
    ],
    [
      'is "unsure" when the standby cannot write to the vault',
      { probe: { ok: false, ageMs: 10 } },
      fence.id,
      "unsure: its write probe of the vault fails or is too old",
    ],
    [
      'is "unsure" when the last write probe of the standby is too old',
      { probe: { ok: true, ageMs: 1001 } },
      fence.id,
      "unsure: its write probe of the vault fails or is too old",
    ],
    [
      'is "unsure" when the standby has an alarm',
      { pool: { ...FOLLOWS, alarm: { code: "HS_VAULT_IO", slot: head.slot, reason: "" } } },
      fence.id,
      "unsure: it has an alarm: HS_VAULT_IO",
    ],
    [
      'is "unsure" when the standby is restoring',
      { pool: inPhase({ type: "restoring", call: 1, atLeast: null }) },
      fence.id,
      "unsure: it is restoring",
    ],
    [
      'is "unsure" when the standby is fenced',
      { pool: inPhase({ type: "fenced", reason: "", unrecoverable: false }) },
      fence.id,
      "unsure: it is fenced",
    ],
    [
      'is "unsure" when the standby is offline',
      { pool: inPhase({ type: "offline" }) },
      fence.id,
      "unsure: it is offline",
    ],
    [
      'is "unsure" when the standby knows another fence than the proxy',
      {},
      OTHER,
      "unsure: another fence is the newest that it knows: epoch 1 of host-a",
    ],
    [
      'is "unsure" when the standby knows a fence and the proxy knows none',
      {},
      null,
      "unsure: a newer fence is known: epoch 1 of host-a",
    ],
    [
      'is "unsure" when the standby knows no fence and the proxy knows one',
      { pool: EMPTY, slots: [0, 0, 0] },
      fence.id,
      "unsure: it knows no fence",
    ],
    [
      'is "down" when the pool has no fence and an empty journal',
      { pool: EMPTY, slots: [0, 0, 0] },
      null,
      "down: there is no fence, and the journal is empty",
    ],
    [
      'is "unsure" when the pool has no fence and the standby has watched it only briefly',
      { pool: EMPTY, slots: [0] },
      null,
      "unsure: it has seen no change in the journal for 0 of 1000 ms",
    ],
  ])("%s", (_, changes, about, expected) => {
    expect(judged(changes, about)).toBe(expected);
  });

  test("comes from the host's own role when the host itself owns the fence", () => {
    const chainOfSelf = history(3, "host-b");
    const own = headAt(chainOfSelf, 3);
    const script = PoolScript.standby(own);
    expect(judged({ pool: script.state }, own.fence.id)).toBe("down: it owns the fence and does not serve");
    script.tick();
    script.listed([3]);
    expect(judged({ pool: script.state }, own.fence.id)).toBe("unsure: it takes over by itself");
    const primary = PoolScript.standby(own).toServing(chainOfSelf);
    const served = primary.state.newestFence?.id ?? null;
    expect(judged({ pool: primary.state }, served)).toBe("alive: it serves");
    expect(judged({ pool: primary.state }, OTHER)).toBe("unsure: a newer fence is known: epoch 2 of this host");
  });
});

const failed: ProbeResult = { type: "failed", reason: "refused: nobody listens" };
const owner = (entry: Partial<PoolReport> | null, changes: Partial<HostReport> = {}): ProbeResult => {
  const pool: PoolReport = {
    pool: "main",
    role: "standby",
    serving: false,
    fence,
    slot: 3,
    lsn: 2,
    logTimeMs: 0,
    lagMs: 0,
    unfit: null,
    alarm: null,
    takingOver: false,
    ...entry,
  };
  return { type: "report", report: { ...REPORT, bootId: fence.bootId, pools: entry ? [pool] : [], ...changes } };
};
const serving = { role: "primary", serving: true } as const;
const entering = { role: "taking-over", takingOver: true, work: { what: "runs schema entry big", forMs: 9 } } as const;
const late = { ageMs: 8000, ok: false, latencyMs: 1 };

describe("the vote of a standby after it asked the owner of the fence", () => {
  test.each<[string, ProbeResult, Partial<Watched>, string]>([
    [
      'is "down" when the owner does not answer',
      failed,
      {},
      "down: host-a: it does not answer: refused: nobody listens",
    ],
    [
      'is "alive" when the owner does not answer but its status file changes',
      failed,
      { marks: ticks({ role: "fenced" }) },
      "alive: the status file of host-a still changes, although it does not answer: refused: nobody listens",
    ],
    [
      'is "alive" when the status file of the owner changed during the question',
      failed,
      { marks: [OWNER, OWNER, OWNER, { ...OWNER, tick: 10 }] },
      "alive: the status file of host-a changes",
    ],
    [
      'is "alive" when the journal grew during the question',
      failed,
      { slots: [2, 2, 2, 3] },
      "alive: the journal grows",
    ],
    [
      'is "unsure" when the standby lost the vault during the question',
      failed,
      { probe: { ok: false, ageMs: 0 } },
      "unsure: its write probe of the vault fails or is too old",
    ],
    [
      'is "unsure" when the owner refuses the question',
      { type: "unclear", reason: "rejected: the clock" },
      {},
      "unsure: host-a: rejected: the clock",
    ],
    ['is "alive" when the owner serves', owner(serving), {}, "alive: host-a: it answers that it serves"],
    [
      'is "alive" when the owner serves and its main thread is late',
      owner(serving, { mainTickAgeMs: 9999 }),
      {},
      "alive: host-a: it answers that it serves",
    ],
    [
      'is "down" when the main thread of the owner hangs',
      owner(serving, { mainTickAgeMs: 10_000 }),
      {},
      "down: host-a: its main thread has not ticked for 10000 ms",
    ],
    [
      'is "unsure" when the main thread of the owner publishes a large schema entry',
      owner(entering, { mainTickAgeMs: 99_999 }),
      {},
      "unsure: host-a: it is taking over",
    ],
    [
      'is "down" when the main thread of the owner hangs for ten times the limit in a schema entry',
      owner(entering, { mainTickAgeMs: 100_000 }),
      {},
      "down: host-a: its main thread has not ticked for 100000 ms",
    ],
    [
      'is "down" when the main thread of the owner hangs beside a thread that runs a schema entry',
      owner({ ...entering, tickAgeMs: 0 }, { mainTickAgeMs: 10_000 }),
      {},
      "down: host-a: its main thread has not ticked for 10000 ms",
    ],
    [
      'is "alive" when the pool thread of the owner is late',
      owner({ ...serving, tickAgeMs: 9999 }),
      {},
      "alive: host-a: it answers that it serves",
    ],
    [
      'is "down" when only the pool thread of the owner hangs',
      owner({ ...serving, tickAgeMs: 10_000 }),
      {},
      "down: host-a: its thread for the pool has not ticked for 10000 ms",
    ],
    [
      'is "down" when the owner hangs during its takeover',
      owner({ role: "taking-over", takingOver: true, tickAgeMs: 10_000 }),
      {},
      "down: host-a: its thread for the pool has not ticked for 10000 ms",
    ],
    [
      'is "alive" when the pool thread of the owner hangs but its status file changes, as with older versions',
      owner({ ...serving, tickAgeMs: 10_000 }),
      { marks: ticks({ role: "fenced" }) },
      "alive: the status file of host-a still changes, although its thread for the pool has not ticked for 10000 ms",
    ],
    [
      'is "down" when the owner cannot write to the vault',
      owner(serving, { probe: late }),
      {},
      "down: host-a: it could not write to the vault for 8000 ms",
    ],
    [
      'is "unsure" when the owner serves under another fence',
      owner({ ...serving, fence: { ...fence, id: OTHER } }),
      {},
      "unsure: host-a: it serves under another fence",
    ],
    [
      'is "unsure" when the owner knows a newer fence',
      owner({ fence: { ...fence, id: OTHER, epoch: 2 } }),
      {},
      "unsure: host-a: it knows a newer fence",
    ],
    [
      'is "unsure" when the owner is taking over',
      owner({ role: "taking-over" }),
      {},
      "unsure: host-a: it is taking over",
    ],
    [
      'is "unsure" when the owner is about to take over',
      owner({ takingOver: true }),
      {},
      "unsure: host-a: it is taking over",
    ],
    [
      'is "down" when the owner answers that it does not serve',
      owner({ role: "fenced" }),
      {},
      "down: host-a: it answers that it does not serve: fenced",
    ],
    [
      'is "down" when the owner says in its answer and in its status file that it does not serve',
      owner({ role: "standby" }),
      { marks: ticks({ role: "standby" }) },
      "down: host-a: it answers that it does not serve: standby",
    ],
    [
      'is "down" when the owner restarted and does not serve',
      owner({}, { bootId: RESTARTED.bootId }),
      { marks: ticks(RESTARTED) },
      "down: host-a: it answers that it does not serve: standby",
    ],
    [
      'is "unsure" when the owner restarted after the standby read its status file',
      owner({}, { bootId: "d".repeat(32) }),
      {},
      "unsure: host-a: it was just started",
    ],
    ['is "unsure" when the owner does not have the pool yet', owner(null), {}, "unsure: host-a: it was just started"],
  ])("%s", (_, asked, changes, expected) => {
    const { verdict, reason } = finishVote(fence.id, asked, witness(changes), RULES);
    expect(`${verdict}: ${reason}`).toBe(expected);
  });

  test("says for how long the vault stood still", () => {
    expect(finishVote(fence.id, failed, witness({}), RULES).stillMs).toBe(1500);
    expect(finishVote(fence.id, failed, witness({ marks: ticks() }), RULES).stillMs).toBe(500);
  });

  test("shortens the reason of another host to the limit of a message", () => {
    const asked: ProbeResult = { type: "unclear", reason: "x".repeat(5000) };
    expect(finishVote(fence.id, asked, witness({}), RULES).reason.length).toBe(500);
  });
});
