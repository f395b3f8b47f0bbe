/** Following the journal, restoring, and taking over without an order. */
import { describe, expect, test } from "vitest";
import { MAX_RANGE_RECORDS } from "../../../../host/core/replica/journal-listing.ts";
import { nextTickAtMs } from "../../../../host/core/replica/next-tick.ts";
import type { BootId } from "../../../../shared/ids.ts";
import { slot } from "../../../../shared/position.ts";
import type { Role } from "../../../../shared/wire/message-fields.ts";
import { mayTakeOverBySelf } from "../../../../host/core/replica/self-takeover.ts";
import type { Term } from "../../../../host/core/replica/state.ts";
import { isAllowedTransition } from "../../../../host/core/replica/step.ts";
import type { Chain } from "../../../shared/formats/journal/records.ts";
import { reportOf } from "../../../../host/replica/replica-report.ts";
import { headAt, history, PoolScript, SELF } from "./pool-script.ts";

/** Returns a standby at `applied` that waits for its first listing. */
function following(chain: Chain, applied: number): PoolScript {
  const script = PoolScript.standby(headAt(chain, applied));
  script.tick();
  return script;
}

/** Repeats the same listing until the host accepts it. */
function insists(script: PoolScript, slots: readonly number[], checkpoints: readonly number[] = []): void {
  for (let tries = 0; tries < 3; tries += 1) script.listed(slots, checkpoints);
}

describe("a standby that follows the journal", () => {
  test("lists the journal, reads and applies the listed records, and lists again", () => {
    const chain = history(5);
    const script = following(chain, 2);
    script.listed([2, 3, 4]);
    expect(script.asked("read")).toMatchObject({ from: 3, to: 4 });
    script.readFrom(chain);
    script.applied();
    expect(script.state.applied?.slot).toBe(4);
    script.tick(1_000);
    script.listed([4, 5]);
    script.readFrom(chain);
    script.applied();
    expect(script.state.applied).toEqual(chain.head);
  });

  test("reads a long backlog from one listing, and counts the age of that listing as its lag", () => {
    const chain = history(2 + 3 * MAX_RANGE_RECORDS);
    const script = following(chain, 2);
    script.listed(chain.records.slice(1).map(({ record }) => record.header.slot));
    const ranges = Array.from({ length: 3 }, () => {
      const { from, to } = script.asked("read");
      expect(reportOf(script.state, script.now).lagMs).toBe(Number.MAX_SAFE_INTEGER);
      script.now += 1000;
      script.readFrom(chain);
      script.applied();
      return [from, to];
    });
    expect(ranges).toEqual([
      [3, 66],
      [67, 130],
      [131, 194],
    ]);
    expect(script.state.applied).toEqual(chain.head);
    expect(reportOf(script.state, script.now).lagMs).toBe(3000);
  });

  test("lists again before it judges a gap in a listing, or a listed record that is gone", () => {
    const chain = history(6);
    const gap = following(chain, 2);
    gap.listed([2, 3, 4, 6]);
    gap.readFrom(chain);
    expect(gap.applied()).toMatchObject([{ type: "list", from: 4 }]);
    const gone = following(chain, 2);
    gone.listed([2, 3, 4, 5, 6]);
    gone.read(chain.records.slice(2, 4), { type: "absent" });
    expect(gone.applied()).toMatchObject([{ type: "list", from: 4 }]);
  });

  test("reports as its lag the age of the last listing that it has applied, even when the journal never rests", () => {
    const chain = history(9);
    const script = following(chain, 2);
    const lagMs = (): number => reportOf(script.state, script.now).lagMs;
    script.listed([2, 3, 4]);
    script.now += 7;
    script.readFrom(chain);
    expect(lagMs()).toBe(Number.MAX_SAFE_INTEGER);
    script.now += 5;
    script.applied();
    expect(lagMs()).toBe(12);
    script.tick(1_000);
    script.listed([4, 5, 6]);
    script.readFrom(chain);
    script.now += 3;
    script.applied();
    expect(lagMs()).toBe(3);
  });

  test("lists less often after two seconds without a new record, and often again after one", () => {
    const chain = history(3);
    const script = following(chain, 2);
    const looks = (ms: number): number => {
      let count = 0;
      for (const end = script.now + ms; script.now < end;) {
        if (script.tick(10).length === 0) continue;
        script.listed([2]);
        count += 1;
      }
      return count;
    };
    script.listed([2]);
    expect([looks(2000), looks(2000)]).toEqual([20, 4]);
    script.tick(500);
    script.listed([2, 3]);
    script.readFrom(chain);
    script.applied();
    script.tick(100);
    script.listed([3]);
    expect(script.tick(100)).toHaveLength(1);
  });

  test("rests after a slow listing without news, but not when it hears of a record", () => {
    const script = following(history(3), 2);
    const listing = { slots: [slot(2)], checkpoints: [] };
    script.send({ type: "listed", call: script.asked("list").call, listing, reason: "", restMs: 2000 });
    expect(script.tick(2000)).toEqual([]);
    expect(script.send({ type: "journal-changed" })).toMatchObject([{ type: "list" }]);
  });

  test("as one of many pools lists one folder after a look without news, at the same moments as the others", () => {
    const script = PoolScript.standby(headAt(history(2), 2), { yields: true, listIntervalMs: 500 });
    script.tick();
    script.listed([2]);
    script.tick(530);
    expect(script.asked("list")).toMatchObject({ isQuiet: true });
    script.listed([2]);
    expect(nextTickAtMs(script.state) % 500).toBe(0);
  });

  test("lists one folder if it hears of each record, and looks early only once after a record", () => {
    const script = PoolScript.standby(headAt(history(2), 2), { hearsOfRecords: true, listIntervalMs: 100 });
    const gapsMs = Array.from({ length: 4 }, () => {
      script.tick(Math.max(0, nextTickAtMs(script.state) - script.now));
      expect(script.asked("list")).toMatchObject({ isQuiet: true });
      script.listed([2]);
      return nextTickAtMs(script.state) - script.now;
    });
    expect([gapsMs[0], gapsMs[2], gapsMs[3]]).toEqual([100, 500, 500]);
  });

  test("in a bucket may ask other hosts before a listing, but never when the vault itself must settle a doubt", () => {
    const chain = history(2);
    const fence = chain.fence("host-c");
    const script = PoolScript.standby(headAt(chain, 2), { asksOthers: true });
    script.tick();
    expect(script.asked("list")).toMatchObject({ isQuiet: true });
    script.listed([2, 3]);
    script.readFrom(chain);
    expect(script.asked("list")).not.toHaveProperty("isQuiet");
    script.listed([2, 3]);
    script.readFrom(chain);
    script.applied();
    expect(script.state.newestFence?.hash).toBe(fence.hash);

    script.tick(2000);
    script.listed([]);
    expect(script.asked("list")).not.toHaveProperty("isQuiet");
  });

  test("lists at once after a hint if it is idle, and ignores the hint otherwise", () => {
    const script = following(history(3), 3);
    script.send({ type: "journal-changed" });
    expect(script.effects).toEqual([]);
    const idle = following(history(3), 3);
    idle.listed([3]);
    idle.send({ type: "journal-changed" });
    expect(idle.asked("list").from).toBe(3);
  });

  test("pauses after new records before it lists again, even if a hint arrives", () => {
    const chain = history(4);
    const script = following(chain, 2);
    script.listed([2, 3]);
    script.readFrom(chain);
    script.applied();
    script.send({ type: "journal-changed" });
    expect(script.effects).toEqual([]);
    script.tick(20);
    expect(script.asked("list").from).toBe(3);
  });

  test("lists again after a while, without an alarm, when a listed record is gone", () => {
    const script = following(history(3), 2);
    script.listed([2, 3]);
    script.read([], { type: "absent" });
    expect(script.state).toMatchObject({ alarm: null, phase: { type: "standby" } });
    script.tick(1_000);
    expect(script.asked("list")).toBeDefined();
  });

  test("restores from a later checkpoint once three listings show that the next record was cleaned away", () => {
    const script = following(history(3), 3);
    script.listed([3], [9]);
    expect(script.phase).toBe("standby");
    script.listed([3], [9]);
    script.listed([3], [9]);
    expect(script.asked("restore")).toMatchObject({ atLeast: 4, corruptReason: null });
  });

  test("restores from a later checkpoint once three listings show that the next fence is void", () => {
    const chain = history(3);
    const fence = chain.fence("host-c");
    const script = following(chain, 3);
    for (let tries = 0; tries < 3; tries += 1) {
      script.listed([3, 4], [9]);
      script.read([fence]);
    }
    expect(script.asked("restore")).toMatchObject({ atLeast: 4, corruptReason: null });
    expect(script.state.applied?.slot).toBe(3);
  });

  test("applies a last fence only after a listing that it made after reading the fence", () => {
    const chain = history(3);
    chain.fence("host-c");
    const script = following(chain, 3);
    script.listed([3, 4]);
    script.readFrom(chain);
    expect(script.state.applied?.slot).toBe(3);
    script.listed([3, 4]);
    script.readFrom(chain);
    script.applied();
    expect(script.state.applied?.slot).toBe(4);
  });

  test("does not apply a void fence that appeared while it slept between listing and reading", () => {
    const chain = history(3);
    const relic = chain.fence("host-c");
    const script = following(history(3), 3);
    script.listed([3, 4]);
    script.read([relic]);
    for (let tries = 0; tries < 3; tries += 1) {
      script.listed([3, 4], [9]);
      if (script.effects.some(({ type }) => type === "read")) script.read([relic]);
    }
    expect(script.state.applied?.slot).toBe(3);
    expect(script.phase).toBe("restoring");
  });

  test("raises an alarm, and skips nothing, once three listings miss a record", () => {
    const script = following(history(5), 3);
    insists(script, [3, 5]);
    expect(script.state).toMatchObject({ alarm: { code: "HS_RECORD_MISSING", slot: 4 }, applied: { slot: 3 } });
  });

  test("ends the alarm when the missing record appears after all", () => {
    const chain = history(5);
    const script = following(chain, 3);
    insists(script, [3, 5]);
    script.tick(1_000);
    script.listed([3, 4, 5]);
    script.readFrom(chain);
    script.applied();
    expect(script.state.alarm).toBeNull();
  });

  test("ignores the result of a call that it no longer awaits", () => {
    const script = following(history(3), 2);
    const { state } = script;
    script.send({ type: "read", call: 99, range: { records: [], stop: null } });
    script.send({ type: "applied", call: 99, head: null, failure: null });
    expect(script.state).toBe(state);
  });
});

describe("a standby that cannot apply a record", () => {
  function diverges(script: PoolScript, chain: Chain): void {
    script.listed([2, 3, 4]);
    script.readFrom(chain);
    script.failsToApply(headAt(chain, 2));
  }

  test("sets its copy aside and restores after the first failure", () => {
    const chain = history(4);
    const script = following(chain, 2);
    diverges(script, chain);
    expect(script.asked("restore")).toMatchObject({ atLeast: null, corruptReason: "it does not apply" });
  });

  test("follows the journal from the beginning when there is no checkpoint", () => {
    const chain = history(4);
    const script = following(chain, 2);
    diverges(script, chain);
    script.restored({ type: "none", head: null, reason: "none" });
    expect(script.state.applied).toBeNull();
    expect(script.asked("list").from).toBe(1);
  });

  function stuck(): { script: PoolScript; chain: Chain } {
    const chain = history(8);
    const script = following(chain, 2);
    diverges(script, chain);
    script.restored({ type: "restored", head: headAt(chain, 2) });
    diverges(script, chain);
    return { script, chain };
  }

  test("is stuck, and raises an alarm, after the second failure at the same record", () => {
    const { script } = stuck();
    expect(script.state.alarm).toMatchObject({ code: "HS_POOL_STUCK", slot: 3 });
  });

  test("refuses to take over after a restore until it has passed that record", () => {
    const chain = history(4);
    const script = following(chain, 2);
    diverges(script, chain);
    script.restored({ type: "restored", head: headAt(chain, 2) });
    const refused = script.ordered(headAt(chain, 2).fence.id);
    expect(script.answerTo(refused)).toMatchObject({ outcome: "refused", reason: expect.stringContaining("slot 3") });
    expect(reportOf(script.state, 0).unfit).toContain("slot 3");
    script.tick();
    script.listed([2, 3, 4]);
    script.readFrom(chain);
    script.applied();
    expect(reportOf(script.state, 0).unfit).toBeNull();
  });

  test("may take over after a restore when that record is no longer in the journal", () => {
    const chain = history(4);
    const script = following(chain, 2);
    diverges(script, chain);
    script.restored({ type: "restored", head: headAt(chain, 2) });
    script.listed([2]);
    expect(reportOf(script.state, 0).unfit).toBeNull();
  });

  test("refuses to take over after it resigned with a wrong state, until it has restored from a later checkpoint", () => {
    const chain = history(3);
    const script = PoolScript.standby(chain.head).toServing(chain);
    const sealed = chain.release();
    script.send({ type: "resign", sealed, reason: "another state" });
    script.put("created");
    expect(script.phase).toBe("fenced");
    script.send({ type: "diverged", slot: slot(3), reason: "another state" });
    script.tick(5000);
    expect(script.phase).toBe("standby");
    expect(script.answerTo(script.ordered(chain.head!.fence.id))?.outcome).toBe("refused");
    script.tick();
    script.listed([4, 5], [4]);
    expect(script.asked("restore")).toMatchObject({ atLeast: 4, corruptReason: "another state" });
  });

  test("never applies that record again while it is stuck", () => {
    const { script } = stuck();
    for (let tries = 0; tries < 5; tries += 1) {
      script.tick(1_000);
      script.listed([2, 3, 4, 5], [2]);
      expect(script.effects).toEqual([]);
    }
  });

  test("restores from a checkpoint at that record or beyond when it is stuck, and ends the alarm", () => {
    const { script, chain } = stuck();
    script.tick(1_000);
    script.listed([2, 3, 4, 5], [5]);
    expect(script.asked("restore").atLeast).toBe(3);
    script.restored({ type: "restored", head: headAt(chain, 5) });
    expect(script.state).toMatchObject({ alarm: null, failedSlot: null, applied: { slot: 5 } });
  });

  test.each([
    ["none", { type: "none", head: null, reason: "gone" }],
    ["failed", { type: "failed", code: "HS_VAULT_IO", reason: "EIO" }],
  ] as const)('stays stuck, and applies nothing again, when a restore ends in "%s"', (_, result) => {
    const { script, chain } = stuck();
    script.tick(1_000);
    script.listed([2, 3, 4, 5], [5]);
    script.restored(result.type === "none" ? { ...result, head: headAt(chain, 2) } : result);
    expect(script.state.alarm?.code).toBe("HS_POOL_STUCK");
    script.tick(1_000);
    script.listed([2, 3, 4, 5], [2]);
    expect(script.effects).toEqual([]);
  });

  test("refuses to take over while it is stuck", () => {
    const { script, chain } = stuck();
    const ticket = script.ordered(headAt(chain, 2).fence.id);
    expect(script.answerTo(ticket)?.outcome).toBe("refused");
  });

  test("is stuck, but does not suspect its own copy, after several invalid reads of a record", () => {
    const script = following(history(4), 2);
    script.listed([2, 3]);
    for (let reads = 0; reads < 5; reads += 1) script.read([], { type: "invalid", reason: "checksum" });
    expect(script.state.alarm).toMatchObject({ code: "HS_POOL_STUCK", slot: 3 });
  });

  test("sets its copy aside when the next record belongs to another history", () => {
    const other = history(2);
    other.fence("host-z");
    other.batch();
    const script = following(history(3), 3);
    script.listed([3, 4]);
    script.read([other.records[3]!]);
    expect(script.asked("restore").corruptReason).not.toBeNull();
  });
});

describe("a host that has started without an order to take over", () => {
  /** Returns a history whose newest fence is from an earlier process of this host. */
  function own(last = 3): Chain {
    return history(last, SELF);
  }

  function atHead(script: PoolScript, chain: Chain | null): PoolScript {
    script.tick();
    script.listed(chain?.head ? [chain.head.slot] : []);
    return script;
  }

  const term = (chain: Chain, changes: Partial<Term> = {}): Term => ({
    fence: chain.head!.fence.id,
    reason: "start",
    stable: false,
    ...changes,
  });

  function started(chain: Chain | null, lastTerm: Term | null, settings = {}): PoolScript {
    const script = new PoolScript(settings);
    script.started(chain?.head ?? null, lastTerm);
    return atHead(script, chain);
  }

  test.each<[string, (chain: Chain) => Term | null]>([
    ["as the owner of the newest fence, after a term by order,", (chain) => term(chain, { reason: "order" })],
    ["as the owner of the newest fence, after a stable term by itself,", (chain) => term(chain, { stable: true })],
    ["as the owner of the newest fence, without a note of its last term,", () => null],
  ])("%s takes over at once when it is at the head", (_, last) => {
    const chain = own();
    const script = started(chain, last(chain));
    script.tick();
    expect(script.phase).toBe("taking-over");
  });

  test("waits for an order in a crash loop, but no longer than a takeover may take", () => {
    const chain = own();
    const script = started(chain, term(chain));
    script.tick(500);
    expect(script.phase).toBe("standby");
    script.listed([3]);
    script.tick(600);
    expect(script.phase).toBe("taking-over");
  });

  test("does not wait in a crash loop when no other host could be ordered", () => {
    const chain = own();
    const script = started(chain, term(chain), { orderable: false });
    script.tick();
    expect(script.phase).toBe("taking-over");
  });

  test("waits for an order for ever when the newest fence belongs to another host", () => {
    const chain = history(3, "host-c");
    const script = started(chain, null, { firstPreferred: true });
    for (let ticks = 0; ticks < 5; ticks += 1) {
      script.tick(10_000);
      if (script.effects.length > 0) script.listed([3]);
    }
    expect(script.phase).toBe("standby");
  });

  test.each([
    [true, "taking-over"],
    [false, "standby"],
  ] as const)('in a pool without a fence, with "first preferred" %s, gets the role %s', (firstPreferred, expected) => {
    const script = started(null, null, { firstPreferred });
    script.tick();
    expect(script.phase).toBe(expected);
  });

  test("tries again after the vault failed briefly during its takeover", () => {
    const chain = own();
    const script = started(chain, null);
    script.tick();
    script.unlistable();
    expect(script.phase).toBe("standby");
    script.tick();
    script.listed([3]);
    script.tick(2_000);
    expect(script.phase).toBe("taking-over");
  });

  test("waits while its application lacks schema entries, and takes over once it has them", () => {
    const chain = own();
    const script = new PoolScript();
    script.send({ type: "fitness", unfit: "entry missing" });
    script.started(chain.head, null);
    atHead(script, chain);
    script.tick();
    expect(script.phase).toBe("standby");
    script.send({ type: "fitness", unfit: null });
    script.tick(1_000);
    script.listed([3]);
    script.tick(2_000);
    expect(script.phase).toBe("taking-over");
  });

  test("does not take over by itself a second time in the life of one process", () => {
    const chain = own();
    const script = started(chain, null, { bootId: chain.head!.fence.bootId satisfies BootId });
    script.tick(10_000);
    expect(script.phase).toBe("standby");
  });

  test("takes over by itself once more after the same process has reopened the pool", () => {
    const chain = own();
    const script = started(chain, null, { bootId: chain.head!.fence.bootId satisfies BootId, isReopened: true });
    script.tick(10_000);
    expect(script.phase).toBe("taking-over");
    expect([mayTakeOverBySelf(script.state), mayTakeOverBySelf({ ...script.state, hasFenced: true })]).toEqual([
      true,
      false,
    ]);
  });
});

describe("the role of a host", () => {
  const roles: readonly Role[] = ["restoring", "standby", "taking-over", "primary", "fenced", "offline"];
  const allowed: Readonly<Record<Role, readonly Role[]>> = {
    restoring: ["standby", "offline"],
    standby: ["taking-over", "restoring", "fenced", "offline"],
    "taking-over": ["primary", "standby", "restoring", "fenced", "offline"],
    primary: ["fenced", "offline"],
    fenced: ["standby", "offline"],
    offline: ["standby"],
  };

  test.each(roles)("changes only to the allowed roles from %s", (from) => {
    expect(roles.filter((to) => to !== from && isAllowedTransition(from, to)).toSorted()).toEqual(
      allowed[from].toSorted(),
    );
  });

  test("changes to primary only from taking-over", () => {
    expect(roles.filter((from) => from !== "primary" && isAllowedTransition(from, "primary"))).toEqual(["taking-over"]);
  });
});
