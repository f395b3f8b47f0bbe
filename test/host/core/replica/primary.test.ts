/** A serving primary: what clients may learn after each outcome of a put, and how a term ends. */
import { beforeEach, describe, expect, test } from "vitest";
import { encodeRecord } from "../../../../shared/formats/journal/record-codec.ts";
import type { EncodedRecord } from "../../../../shared/formats/journal/record.ts";
import type { RecordId } from "../../../../shared/ids.ts";
import { isServing, roleOf } from "../../../../host/core/replica/step.ts";
import type { Effect } from "../../../../host/core/replica/state.ts";
import { headerAfter, releaseRecord, STABLE_TERM_MS } from "../../../../host/core/replica/primary.ts";
import type { Chain } from "../../../shared/formats/journal/records.ts";
import { ERROR, headAt, history, PoolScript } from "./pool-script.ts";

let chain: Chain;
let script: PoolScript;

beforeEach(() => {
  chain = history(3);
  script = PoolScript.standby(chain.head).toServing(chain);
});

/** Returns the next batch of this primary. */
const ownBatch = (): EncodedRecord =>
  encodeRecord({ kind: "batch", header: headerAfter(chain.head!, "e".repeat(32) as RecordId, 1, 99), operations: [] });

function publish(sealed = ownBatch()): EncodedRecord {
  script.send({ type: "publish", sealed });
  return sealed;
}

const discarded = (): Effect | undefined => script.effects.find(({ type }) => type === "discard");

describe("a primary that publishes a batch", () => {
  test("commits the batch when the vault created it, and then waits for the store", () => {
    const sealed = publish();
    script.put("created");
    chain.follow(sealed);
    expect(script.asked("commit").head).toEqual(chain.head);
    expect(script.state.applied?.slot).toBe(4);
    script.send({ type: "committed" });
    expect(script.state.applied?.slot).toBe(5);
  });

  test("throws when a second batch is published while one is in flight", () => {
    publish();
    expect(() => publish()).toThrow("at most one batch");
  });

  test("throws when the batch does not follow its own head", () => {
    expect(() => publish(chain.records[2])).toThrow("follows the head");
  });

  test("reports the batch as refused when the vault refuses it at once, and goes on serving", () => {
    publish();
    script.put("refused");
    expect(discarded()).toMatchObject({ outcome: { type: "refused" } });
    expect(isServing(script.state)).toBe(true);
    publish();
    expect(script.asked("put")).toBeDefined();
  });

  test("reports nothing when the vault refuses the batch after a lost reply, and puts the same bytes again", () => {
    const sealed = publish();
    script.put("unknown");
    script.read([], { type: "absent" });
    script.tick(1_000);
    script.put("refused");
    expect(script.effects).toEqual([]);
    script.tick(1_000);
    expect(script.asked("put").sealed).toBe(sealed);
  });

  test("reports an unknown outcome when the folder cannot be synced, and never serves again in this process", () => {
    publish();
    script.put("undurable");
    expect(discarded()).toMatchObject({ outcome: { type: "unknown" } });
    expect(script.state.phase).toMatchObject({ type: "fenced", unrecoverable: true });
    script.tick(10_000);
    script.send({ type: "enrol" });
    expect(script.phase).toBe("fenced");
  });

  test("reports an unknown outcome when the record in the slot is damaged, since it may be its own", () => {
    publish();
    script.put("unknown");
    for (let tries = 0; tries < 5; tries += 1) {
      script.read([], { type: "invalid", reason: "checksum" });
      if (tries < 4) script.tick(2_000);
    }
    expect(discarded()).toMatchObject({ outcome: { type: "unknown" } });
  });
});

describe("a primary that finds a fence of another host in the slot of its batch", () => {
  /** The put finds the fence of another host, and has synced its name. */
  function meetFence(): void {
    publish();
    script.put("exists");
    const fence = chain.fence("host-c");
    script.read([fence]);
    script.synced();
    script.read([fence]);
  }

  test("reports the batch as not applied, and names the newest fence, when nothing was cleaned there", () => {
    meetFence();
    expect(discarded()).toBeUndefined();
    script.listed([5]);
    expect(discarded()).toMatchObject({ outcome: { type: "deposed" } });
    expect(script.state.newestFence?.owner).toBe("host-c");
    expect(script.phase).toBe("fenced");
  });

  test("reports an unknown outcome when a checkpoint lies beyond, since its own batch may have been cleaned away", () => {
    const before = script.state.newestFence;
    meetFence();
    script.listed([5], [9]);
    expect(discarded()).toMatchObject({ outcome: { type: "unknown" } });
    expect(script.state.newestFence).toEqual(before);
    expect(script.phase).toBe("fenced");
  });

  test("reports an unknown outcome when the vault cannot be listed", () => {
    meetFence();
    script.unlistable();
    expect(discarded()).toMatchObject({ outcome: { type: "unknown" } });
  });

  test("becomes a standby by itself, and follows the journal", () => {
    meetFence();
    script.listed([5]);
    script.tick();
    expect(script.phase).toBe("standby");
    script.tick();
    expect(script.asked("list")).toBeDefined();
  });

  test("stays fenced with rejoin: manual until it is enrolled", () => {
    script = PoolScript.standby(headAt(chain, 3), { rejoin: "manual" });
    chain = history(3);
    script.toServing(chain);
    meetFence();
    script.listed([5]);
    script.tick(60_000);
    expect(script.phase).toBe("fenced");
    script.send({ type: "enrol" });
    expect(script.phase).toBe("standby");
  });

  test("follows a new setting of rejoin, before it is fenced as well as afterwards", () => {
    const settings = { firstPreferred: false, orderable: true, takeoverTimeoutMs: 1, rejoin: "auto" } as const;
    script = PoolScript.standby(headAt(chain, 3), { rejoin: "manual" });
    chain = history(3);
    script.toServing(chain);
    script.send({ type: "configured", settings });
    expect(script.phase).toBe("primary");
    script.send({ type: "configured", settings: { ...settings, rejoin: "manual" } });
    meetFence();
    script.listed([5]);
    script.tick(60_000);
    expect(script.phase).toBe("fenced");
    script.send({ type: "configured", settings });
    expect(script.phase).toBe("fenced");
    script.tick();
    expect(script.phase).toBe("standby");
  });
});

describe("an idle primary that watches the journal", () => {
  function watch(): void {
    script.tick(1_000);
    expect(script.asked("list").from).toBe(4);
  }

  test("steps down when the next slot has a fence of another host", () => {
    watch();
    const fence = chain.fence("host-c");
    script.listed([4, 5]);
    script.read([fence]);
    expect(script.phase).toBe("fenced");
    expect(script.state.newestFence?.owner).toBe("host-c");
  });

  test("counts its lag from the last listing without a successor, and not from the beginning of its term", () => {
    script.now += 3_600_000;
    watch();
    script.listed([4]);
    const listedMs = script.now;
    watch();
    const askedMs = script.now;
    script.now += 60_000;
    script.listed([4]);
    expect(script.state.completeUntilMs).toBeGreaterThanOrEqual(listedMs);
    expect(script.state.completeUntilMs).toBeLessThanOrEqual(askedMs);
  });

  function miss(): void {
    for (let round = 0; round < 3; round += 1) {
      watch();
      script.listed([]);
    }
    expect(script.asked("read")).toMatchObject({ from: chain.head!.fence.slot });
  }

  test("steps down when three listings miss its last record but its fence is still there, as after a rollback", () => {
    miss();
    script.read([chain.records.find(({ hash }) => hash === chain.head!.fence.hash)!]);
    expect(script.phase).toBe("fenced");
    expect(discarded()).toMatchObject({ outcome: { type: "unknown" } });
  });

  test("goes on serving when three listings miss its last record and its fence is gone too, as with an unmounted share", () => {
    miss();
    script.read([], { type: "absent" });
    expect(isServing(script.state)).toBe(true);
  });

  test("goes on serving when few listings miss its last record, or a checkpoint covers it", () => {
    for (let round = 0; round < 2; round += 1) {
      watch();
      script.listed([]);
    }
    watch();
    script.listed([4]);
    for (let round = 0; round < 4; round += 1) {
      watch();
      script.listed([], [4]);
    }
    expect(isServing(script.state)).toBe(true);
  });

  test("goes on serving when several late listings each miss a different record", () => {
    const write = (): void => {
      chain.follow(publish());
      script.put("created");
      script.send({ type: "committed" });
    };
    watch();
    script.listed([]);
    for (let last = 4; last < 12; last += 2) {
      write();
      script.tick(1_000);
      expect(script.asked("list").from).toBe(last);
      script.listed([last]);
      write();
      script.tick(1_000);
      expect(script.asked("list").from).toBe(last + 2);
      script.listed([]);
    }
    expect(isServing(script.state)).toBe(true);
  });

  test("lists again only after a while when there is nothing new", () => {
    watch();
    script.listed([4]);
    script.tick();
    expect(script.effects).toEqual([]);
    script.tick(1_000);
    expect(script.asked("list")).toBeDefined();
  });

  test("goes on serving when a listed record cannot be read", () => {
    watch();
    script.listed([4, 5]);
    script.read([], { type: "unreadable", reason: "EIO" });
    expect(isServing(script.state)).toBe(true);
  });

  test("does not mistake its own new batch in a listing for a record of another host", () => {
    watch();
    const { call } = script.asked("list");
    const sealed = publish();
    script.put("created");
    script.send({ type: "committed" });
    script.send({
      type: "listed",
      call,
      listing: { slots: [sealed.record.header.slot], checkpoints: [] },
      reason: "",
    });
    expect(isServing(script.state)).toBe(true);
    expect(script.effects).toEqual([]);
  });

  test("does not mistake its own batch for the record of another host when a read ends late", () => {
    watch();
    script.listed([4, 5]);
    const { call } = script.asked("read");
    const own = publish();
    script.put("created");
    script.send({ type: "committed" });
    chain.follow(own);
    const next = publish();
    script.put("created");
    script.send({ type: "committed" });
    expect(next.record.header.slot).toBe(6);
    script.send({ type: "read", call, range: { records: [own], stop: null } });
    expect(isServing(script.state)).toBe(true);
  });
});

describe("a primary that is ordered to take over", () => {
  test("answers that it serves when the order deposes its own fence", () => {
    const ticket = script.ordered(chain.head!.fence.id);
    expect(script.answerTo(ticket)?.outcome).toBe("serving");
  });

  test("refuses, and names its own fence, when the order deposes the fence before it", () => {
    const ticket = script.ordered(headAt(chain, 3).fence.id);
    expect(script.answerTo(ticket)).toMatchObject({ outcome: "refused", fence: chain.head!.fence });
  });
});

describe("a primary that resigns", () => {
  const resign = (): void => {
    const sealed = releaseRecord(chain.head!, "d".repeat(32) as RecordId, { successor: null, cause: "test" });
    script.send({ type: "resign", sealed, reason: "test" });
  };

  test.each(["created", "refused", "undurable"] as const)("ends its term when its release is %s", (result) => {
    resign();
    expect(roleOf(script.state)).toBe("primary");
    expect(isServing(script.state)).toBe(false);
    script.put(result);
    expect(script.phase).toBe("fenced");
  });

  test("does not count its term as lag after its release was published", () => {
    script.now += 3_600_000;
    resign();
    script.put("created");
    expect(script.state.completeUntilMs).toBe(script.now);
  });

  test("keeps its old lag if the release was refused, because another host may have gone on", () => {
    const before = script.state.completeUntilMs;
    script.now += 3_600_000;
    resign();
    script.put("refused");
    expect(script.state.completeUntilMs).toBe(before);
  });

  test("throws when a batch is published after the release", () => {
    resign();
    expect(() => publish()).toThrow("follows the release");
  });

  test("does not take over again by itself", () => {
    resign();
    const { sealed } = script.asked("put");
    script.put("created");
    chain.follow(sealed);
    script.tick();
    script.tick();
    script.listed([4, 5]);
    script.readFrom(chain);
    script.applied();
    for (let ticks = 0; ticks < 5; ticks += 1) {
      script.tick(1_000);
      if (script.effects.length > 0) script.listed([4, 5]);
    }
    expect(script.phase).toBe("standby");
  });
});

test("a term counts as stable after some time, so that it is no part of a crash loop", () => {
  script.tick();
  expect(script.state.lastTerm?.stable).toBe(false);
  script.tick(STABLE_TERM_MS);
  expect(script.state.lastTerm?.stable).toBe(true);
});

test("a primary reports the error of a refused batch with its code", () => {
  publish();
  script.put("refused");
  expect(discarded()).toMatchObject({ outcome: { error: ERROR } });
});
