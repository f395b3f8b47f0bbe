/** A takeover step by step: what each step may conclude, and why it refuses. */
import { describe, expect, test } from "vitest";
import { slot } from "../../../../shared/position.ts";
import type { RecordId } from "../../../../shared/ids.ts";
import { knowUpTo } from "../../../shared/formats/journal/known-formats.ts";
import type { Chain } from "../../../shared/formats/journal/records.ts";
import { reportOf } from "../../../../host/replica/replica-report.ts";
import { headAt, history, PoolScript, SELF } from "./pool-script.ts";

const ready = (chain: Chain): PoolScript => PoolScript.standby(chain.head);

describe("a standby that is ordered to take over while it applies a record", () => {
  test("waits for the end, and does not apply the record a second time", () => {
    const chain = history(3);
    const script = PoolScript.standby(headAt(chain, 2));
    script.tick();
    script.listed([2, 3]);
    script.readFrom(chain);
    const { call } = script.asked("apply");
    script.ordered(chain.head!.fence.id);
    expect(script.effects).toEqual([]);
    script.send({ type: "applied", call, head: chain.head, failure: null });
    expect(script.asked("list").from).toBe(3);
    expect(script.state.applied).toEqual(chain.head);
  });

  test("refuses the order when the record does not apply", () => {
    const chain = history(3);
    const script = PoolScript.standby(headAt(chain, 2));
    script.tick();
    script.listed([2, 3]);
    script.readFrom(chain);
    const { call } = script.asked("apply");
    const ticket = script.ordered(chain.head!.fence.id);
    script.send({ type: "applied", call, head: headAt(chain, 2), failure: "conflict" });
    expect(script.answerTo(ticket)?.outcome).toBe("refused");
    expect(script.phase).toBe("standby");
  });
});

describe("takeover, step 1: a host that verifies the journal", () => {
  test("refuses an order that deposes an old fence, and names the newest", () => {
    const chain = history(2);
    const script = ready(chain);
    const ticket = script.ordered("f".repeat(32) as RecordId);
    script.listed([2]);
    script.readFrom(chain);
    expect(script.answerTo(ticket)).toMatchObject({ outcome: "refused", fence: chain.head!.fence });
    expect(script.phase).toBe("standby");
  });

  test("refuses an order for a pool without a fence when there is a fence", () => {
    const chain = history(2);
    const script = ready(chain);
    const ticket = script.ordered(null);
    script.listed([2]);
    script.readFrom(chain);
    expect(script.answerTo(ticket)?.outcome).toBe("refused");
  });

  test("refuses when the vault cannot be listed", () => {
    const script = ready(history(2));
    const ticket = script.ordered(null);
    script.unlistable();
    expect(script.answerTo(ticket)?.outcome).toBe("refused");
  });

  test("refuses, and raises an alarm, when its last record is gone and no checkpoint covers it", () => {
    const chain = history(4);
    const script = ready(chain);
    const ticket = script.ordered(chain.head!.fence.id);
    script.listed([]);
    expect(script.answerTo(ticket)?.outcome).toBe("refused");
    expect(script.state.alarm?.code).toBe("HS_VAULT_BEHIND");
  });

  test("puts its fence when its last record was cleaned away below a checkpoint", () => {
    const chain = history(4);
    const script = ready(chain);
    script.ordered(chain.head!.fence.id);
    script.listed([], [4]);
    expect(script.asked("put").sealed.record.header.slot).toBe(5);
  });

  test("sets its copy aside when another record has the slot of its last one", () => {
    const chain = history(3);
    const other = history(2);
    other.fence("host-z");
    const script = ready(chain);
    script.ordered(chain.head!.fence.id);
    script.listed([3]);
    script.read([other.records[2]!]);
    expect(script.asked("restore").corruptReason).not.toBeNull();
  });

  test("refuses when a record is damaged", () => {
    const chain = history(3);
    const script = PoolScript.standby(headAt(chain, 2));
    const ticket = script.ordered(chain.head!.fence.id);
    script.listed([2, 3]);
    script.read([chain.records[1]!], { type: "invalid", reason: "checksum" });
    expect(script.answerTo(ticket)).toMatchObject({ outcome: "refused", reason: expect.stringContaining("slot 3") });
  });

  test("refuses, and names the format, when the pool continues in a newer format", () => {
    const chain = history(2);
    const script = ready(chain);
    const ticket = script.ordered(chain.head!.fence.id);
    script.listed([2, 3]);
    knowUpTo(2);
    const sealed = chain.format(2);
    knowUpTo(1);
    script.read([chain.records[1]!, sealed]);
    const reason = "slot 3 cannot be applied: its format 2 is newer than this program reads (1)";
    expect(script.answerTo(ticket)).toMatchObject({ outcome: "refused", reason });
    expect(script.effects.some(({ type }) => type === "put")).toBe(false);
  });

  test("names the slot of its last record in the refusal when that record is damaged", () => {
    const chain = history(3);
    const script = ready(chain);
    const ticket = script.ordered(chain.head!.fence.id);
    script.listed([3]);
    script.read([], { type: "invalid", reason: "checksum" });
    expect(script.answerTo(ticket)?.reason).toContain("slot 3");
  });

  test("refuses when later records exist without the next one", () => {
    const chain = history(5);
    const script = PoolScript.standby(headAt(chain, 2));
    const ticket = script.ordered(chain.head!.fence.id);
    script.listed([2, 4, 5]);
    script.readFrom(chain);
    expect(script.answerTo(ticket)?.outcome).toBe("refused");
  });

  test.each<[string, (script: PoolScript) => void]>([
    ["when its application lacks schema entries", (script) => script.send({ type: "fitness", unfit: "entry missing" })],
    ["while it is restoring", (script) => lateTimes(script)],
  ])("refuses %s", (_, make) => {
    const script = ready(history(2));
    make(script);
    const ticket = script.ordered(null);
    expect(script.answerTo(ticket)?.outcome).toBe("refused");
  });

  /** The host is late three times and restores. */
  function lateTimes(script: PoolScript): void {
    script.tick();
    for (let tries = 0; tries < 3; tries += 1) script.listed([], [9]);
    expect(script.phase).toBe("restoring");
  }
});

describe("takeover, step 2: a host that puts its fence", () => {
  test("writes a fence of the next epoch that names the fence before it and follows the last record", () => {
    const chain = history(3);
    const { record } = ready(chain).toFence(chain).asked("put").sealed;
    expect(record.kind).toBe("fence");
    expect(record.header).toMatchObject({ slot: 4, epoch: 2, owner: SELF, previousHash: chain.head!.hash });
    expect(record.kind === "fence" && record.fence.previous?.id).toBe(chain.head!.fence.id);
  });

  test("puts the fence after all records that it has read, and applies those only later", () => {
    const chain = history(5);
    const script = PoolScript.standby(headAt(chain, 2));
    script.ordered(chain.head!.fence.id);
    script.listed([2, 3, 4, 5]);
    script.readFrom(chain);
    expect(script.asked("put").sealed.record.header.slot).toBe(6);
    expect(script.state.applied?.slot).toBe(2);
  });

  test("verifies a batch of a living primary that took the slot, and tries the next slot with a new id", () => {
    const chain = history(3);
    const script = ready(chain).toFence(chain);
    const first = script.asked("put").sealed.record.header.id;
    script.put("exists");
    const batch = chain.batch();
    script.read([batch]);
    script.synced();
    script.read([batch]);
    const { header } = script.asked("put").sealed.record;
    expect(header).toMatchObject({ slot: 5, previousHash: batch.hash });
    expect(header.id).not.toBe(first);
  });

  test.each([
    ["again and again", 0, 65],
    ["some times, and this host has needed 21 s to verify", 21_000, 5],
  ])("becomes a standby, and applies what it missed, when a living primary is faster %s", (_, verifyMs, expected) => {
    const chain = history(3);
    const script = ready(chain);
    const ticket = script.ordered(chain.head!.fence.id);
    script.listed([3]);
    script.now += verifyMs;
    script.readFrom(chain);
    let tries = 0;
    for (; script.phase === "taking-over" && tries < 1000; tries += 1) {
      script.put("exists");
      const batch = chain.batch();
      script.read([batch]);
      script.synced();
      script.read([batch]);
    }
    expect(tries).toBe(expected);
    expect(script.answerTo(ticket)?.outcome).toBe("refused");
    expect(script.phase).toBe("standby");
  });

  test("writes the fence in the new format when the pool's format was raised in that slot", () => {
    knowUpTo(2);
    const chain = history(3);
    const script = ready(chain).toFence(chain);
    expect(script.asked("put").sealed.record.header.version).toBe(1);
    script.put("exists");
    const format = chain.format(2);
    script.read([format]);
    script.synced();
    script.read([format]);
    expect(script.asked("put").sealed.record.header).toMatchObject({ slot: 5, version: 2 });
  });

  test("refuses the order, and puts nothing more, when the pool's format was raised beyond what it knows", () => {
    const chain = history(3);
    const script = ready(chain);
    const ticket = script.ordered(chain.head!.fence.id);
    script.listed([3]);
    script.readFrom(chain);
    script.put("exists");
    knowUpTo(2);
    const format = chain.format(2);
    knowUpTo(1);
    script.read([format]);
    script.synced();
    script.read([format]);
    expect(script.answerTo(ticket)).toMatchObject({ outcome: "refused", reason: expect.stringContaining("newer") });
    expect(script.effects.some(({ type }) => type === "put")).toBe(false);
  });

  test("becomes a standby again when the fence of another host took the slot, and does not report that fence yet", () => {
    const chain = history(3);
    const before = chain.head!.fence;
    const script = ready(chain);
    const ticket = script.ordered(before.id);
    script.listed([3]);
    script.readFrom(chain);
    script.put("exists");
    const fence = chain.fence("host-c");
    script.read([fence]);
    script.synced();
    script.read([fence]);
    expect(script.answerTo(ticket)).toMatchObject({ outcome: "refused", fence: before });
    expect(script.phase).toBe("standby");
  });

  test("goes on when the reply was lost and its fence is in the slot", () => {
    const chain = history(3);
    const script = ready(chain).toFence(chain);
    const { sealed } = script.asked("put");
    script.put("unknown");
    script.read([sealed]);
    script.synced();
    script.read([sealed]);
    expect(script.asked("list").from).toBe(5);
  });

  test("never serves again in this process when the folder cannot be synced", () => {
    const chain = history(3);
    const script = ready(chain).toFence(chain);
    script.put("undurable");
    expect(script.state.phase).toMatchObject({ type: "fenced", unrecoverable: true });
  });

  test("becomes a standby again when the vault refuses the first attempt", () => {
    const chain = history(3);
    const script = ready(chain).toFence(chain);
    script.put("refused");
    expect(script.phase).toBe("standby");
  });
});

describe("takeover, step 3: a host that confirms its fence", () => {
  test("reports the old epoch until the fence is confirmed", () => {
    const chain = history(3);
    const before = chain.head!.fence;
    const script = ready(chain).toConfirm(chain);
    expect(script.state.newestFence).toEqual(before);
  });

  test("catches up when nothing lies beyond the fence", () => {
    const chain = history(3);
    const script = ready(chain).toConfirm(chain);
    script.listed([]);
    expect(script.asked("read")).toMatchObject({ from: 4, to: 4 });
  });

  test("becomes a standby when the next record is a fence that carries the hash of its own", () => {
    const chain = history(3);
    const script = ready(chain).toConfirm(chain);
    const mine = chain.head!.fence;
    const next = chain.fence("host-c");
    script.listed([5]);
    script.read([next]);
    expect(script.phase).toBe("standby");
    expect(script.state.newestFence).toEqual(mine);
  });

  test("restores when the next record carries another hash, because its fence is void", () => {
    const chain = history(3);
    const script = ready(chain).toConfirm(chain);
    const real = history(5);
    script.listed([5]);
    script.read([real.records[4]!]);
    expect(script.phase).toBe("restoring");
  });

  test.each([
    ["a checkpoint lies beyond its fence", [], [9]],
    ["there is a checkpoint in the slot of its fence", [], [4]],
    ["there are later records without the next one", [6, 7], []],
  ])("restores when %s, because its fence is void", (_, slots, checkpoints) => {
    const chain = history(3);
    const script = ready(chain).toConfirm(chain);
    script.listed(slots, checkpoints);
    expect(script.phase).toBe("restoring");
    expect(script.effects.map(({ type }) => type)).not.toContain("put");
  });

  test("lists again after a while, and reports nothing meanwhile, when the vault cannot be listed", () => {
    const chain = history(3);
    const script = ready(chain).toConfirm(chain);
    script.unlistable();
    expect(script.effects).toEqual([]);
    script.tick(1_000);
    expect(script.asked("list").from).toBe(5);
  });

  test.each([
    ["absent", { type: "absent" as const }],
    ["unreadable", { type: "unreadable" as const, reason: "EIO" }],
  ])("lists again after a while when the next record is %s", (_, stop) => {
    const chain = history(3);
    const script = ready(chain).toConfirm(chain);
    script.listed([5]);
    script.read([], stop);
    expect(script.effects).toEqual([]);
    script.tick(1_000);
    expect(script.asked("list").from).toBe(5);
  });

  test("becomes a standby when the next record is damaged, because another host must have fenced behind it", () => {
    const chain = history(3);
    const script = ready(chain).toConfirm(chain);
    script.listed([5]);
    script.read([], { type: "invalid", reason: "checksum" });
    expect(script.phase).toBe("standby");
  });
});

describe("takeover, step 4: a host that catches up", () => {
  test("serves only when it has applied everything up to its fence and opened the store", () => {
    const chain = history(5);
    const script = PoolScript.standby(headAt(chain, 2));
    const ticket = script.ordered(chain.head!.fence.id);
    script.listed([2, 3, 4, 5]);
    script.readFrom(chain);
    chain.follow(script.asked("put").sealed);
    script.put("created");
    script.listed([]);
    expect(script.asked("read")).toMatchObject({ from: 3, to: 6 });
    script.readFrom(chain);
    script.applied();
    expect(script.answerTo(ticket)).toBeNull();
    script.opened();
    expect(script.answerTo(ticket)).toMatchObject({ outcome: "serving", fence: { epoch: 2 } });
  });

  test("reads again when a read fails briefly", () => {
    const chain = history(3);
    const script = ready(chain).toConfirm(chain);
    script.listed([]);
    script.read([], { type: "unreadable", reason: "EIO" });
    expect(script.phase).toBe("taking-over");
    script.tick(1_000);
    script.readFrom(chain);
    expect(script.asked("apply").steps).toHaveLength(1);
  });

  test("releases the pool when reads fail for longer than a takeover may take", () => {
    const chain = history(3);
    const script = ready(chain).toConfirm(chain);
    script.listed([]);
    script.now += 5_000;
    script.read([], { type: "unreadable", reason: "EIO" });
    expect(script.asked("put").sealed.record.kind).toBe("release");
  });

  test("releases the pool, and does not apply a void fence, when the verified records were cleaned away", () => {
    const chain = history(5);
    const script = PoolScript.standby(headAt(chain, 2));
    script.ordered(chain.head!.fence.id);
    script.listed([2, 3, 4, 5]);
    script.readFrom(chain);
    const relics = history(2);
    const relic = relics.fence("host-c");
    chain.follow(script.asked("put").sealed);
    script.put("created");
    script.listed([]);
    script.read([relic], { type: "absent" });
    expect(script.effects).toEqual([]);
    script.now += 5_000;
    script.tick();
    script.read([relic, chain.records[3]!]);
    expect(script.asked("put").sealed.record.kind).toBe("release");
    expect(script.state.applied?.slot).toBe(2);
  });

  test("releases the pool, and sets its copy aside later, when a record does not apply", () => {
    const chain = history(3);
    const script = ready(chain);
    const ticket = script.ordered(chain.head!.fence.id);
    script.listed([3]);
    script.readFrom(chain);
    chain.follow(script.asked("put").sealed);
    script.put("created");
    script.listed([]);
    script.readFrom(chain);
    script.failsToApply(headAt(chain, 3));
    const release = chain.follow(script.asked("put").sealed);
    expect(release.record.kind).toBe("release");
    expect(script.answerTo(ticket)?.outcome).toBe("refused");
    script.put("created");
    expect(script.phase).toBe("fenced");
    script.tick();
    script.tick();
    script.listed([3, 4, 5]);
    script.readFrom(chain);
    script.failsToApply(headAt(chain, 3));
    expect(script.asked("restore").corruptReason).not.toBeNull();
  });

  test("releases the pool when the store does not open, and stays fit for later orders", () => {
    const chain = history(3);
    const script = ready(chain).toConfirm(chain);
    script.listed([]);
    script.readFrom(chain);
    script.applied();
    script.opened("no space");
    expect(script.asked("put").sealed.record.kind).toBe("release");
    script.put("refused");
    expect(script.phase).toBe("fenced");
    expect(script.state.unfit).toBeNull();
  });

  test("refuses orders for longer after each failure to open the store, until it has served", () => {
    const chain = history(3);
    const script = ready(chain);
    const failToOpen = (): void => {
      script.toConfirm(chain).listed([]);
      script.readFrom(chain);
      script.applied();
      script.opened("unable to open database file");
      chain.follow(script.asked("put").sealed);
      script.put("created");
      script.tick();
      script.tick();
      script.listed([chain.head!.slot - 1, chain.head!.slot]);
      script.readFrom(chain);
      script.applied();
    };
    const refusal = (): string | undefined => script.answerTo(script.ordered(chain.head!.fence.id))?.reason;
    for (const pauseMs of [1000, 2000, 4000]) {
      failToOpen();
      script.now += pauseMs - 1;
      expect(refusal()).toContain("could not open the pool: unable to open database file");
      expect(reportOf(script.state, script.now).unfit).toContain("unable to open database file");
      script.now += 1;
      expect(reportOf(script.state, script.now).unfit).toBeNull();
    }
    script.toServing(chain);
    expect(script.state.failedOpening).toBeNull();
  });
});

describe("a host that receives an order during its takeover", () => {
  test("gives the same order the same outcome", () => {
    const chain = history(3);
    const script = ready(chain);
    const first = script.ordered(chain.head!.fence.id);
    const listing = script.asked("list");
    const second = script.ordered(chain.head!.fence.id);
    expect(script.effects).toEqual([]);
    script.send({ type: "listed", call: listing.call, listing: null, reason: "no share" });
    expect([script.answerTo(first)?.outcome, script.answerTo(second)?.outcome]).toEqual(["refused", "refused"]);
  });

  test("refuses an order that deposes another fence, and goes on with its takeover", () => {
    const chain = history(3);
    const script = ready(chain);
    script.ordered(chain.head!.fence.id);
    const ticket = script.ordered(null);
    expect(script.answerTo(ticket)?.outcome).toBe("refused");
    expect(script.phase).toBe("taking-over");
  });

  test("ignores a late result of an earlier step", () => {
    const chain = history(3);
    const script = ready(chain);
    script.ordered(chain.head!.fence.id);
    const { call } = script.asked("list");
    const state = script.state;
    const listing = { slots: [slot(3)], checkpoints: [] };
    script.send({ type: "listed", call: call - 1, listing, reason: "" });
    expect(script.state).toBe(state);
  });
});
