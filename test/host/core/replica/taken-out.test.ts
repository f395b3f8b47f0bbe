/**
 * A host that an operator takes offline: it creates no fence after it has read the decision (I12), and later returns to
 * its role.
 */
import { describe, expect, test } from "vitest";
import { releaseRecord } from "../../../../host/core/replica/primary.ts";
import type { RecordId } from "../../../../shared/ids.ts";
import { headAt, history, PoolScript, SELF } from "./pool-script.ts";

const OUT = "taken offline by anna";
/** Takes the host offline. Earlier effects are still awaited. */
function takeOut(script: PoolScript): void {
  const { effects } = script;
  expect(script.send({ type: "decided", offline: OUT })).toEqual([]);
  script.effects = effects;
}
const takeBack = (script: PoolScript): void => void script.send({ type: "decided", offline: null });

describe("a standby that an operator takes offline", () => {
  test("goes offline at once, refuses orders with the reason, and does nothing more", () => {
    const chain = history(3);
    const script = PoolScript.standby(headAt(chain, 3));
    takeOut(script);
    expect(script.phase).toBe("offline");
    const ticket = script.ordered(chain.head!.fence.id);
    expect(script.answerTo(ticket)).toMatchObject({ outcome: "refused", reason: OUT });
    expect(script.tick(10_000)).toEqual([]);
  });

  test("first finishes applying records, and then goes offline with its new position", () => {
    const chain = history(4);
    const script = PoolScript.standby(headAt(chain, 2));
    script.tick();
    script.listed([2, 3, 4]);
    script.readFrom(chain);
    const { call, steps } = script.asked("apply");
    takeOut(script);
    expect(script.phase).toBe("standby");
    script.send({ type: "applied", call, head: steps.at(-1)!.head, failure: null });
    expect([script.phase, script.state.applied?.slot]).toEqual(["offline", 4]);
  });

  test("takes no order before it has read its own state, also if the operator brings it back by then", () => {
    const script = new PoolScript();
    takeOut(script);
    takeBack(script);
    expect(script.answerTo(script.ordered(null))).toMatchObject({ outcome: "refused" });
    script.started(headAt(history(3), 3));
    expect(script.phase).toBe("standby");
  });

  test("lists the journal at once when the operator brings it back", () => {
    const script = PoolScript.standby(headAt(history(3), 3));
    takeOut(script);
    takeBack(script);
    script.tick();
    expect([script.phase, script.asked("list").from]).toEqual(["standby", 3]);
  });

  test("does not take over when it was taken offline before its start", () => {
    const script = new PoolScript({ firstPreferred: true });
    takeOut(script);
    script.started(null);
    script.tick(60_000);
    expect([script.phase, script.effects]).toEqual(["offline", []]);
  });
});

describe("a host that an operator takes offline during its takeover", () => {
  test("puts no fence when it has not put one yet", () => {
    const chain = history(3);
    const script = PoolScript.standby(headAt(chain, 3));
    const ticket = script.ordered(chain.head!.fence.id);
    script.listed([3]);
    takeOut(script);
    script.readFrom(chain);
    expect(script.effects.filter(({ type }) => type === "put")).toEqual([]);
    expect(script.answerTo(ticket)).toMatchObject({ outcome: "refused", reason: OUT });
    expect(script.phase).toBe("offline");
  });

  test("goes on to serve when it has put its fence already, and can hand over then", () => {
    const chain = history(3);
    const script = PoolScript.standby(headAt(chain, 3)).toConfirm(chain);
    takeOut(script);
    script.listed([]);
    script.readFrom(chain);
    script.applied();
    script.opened();
    expect(script.phase).toBe("primary");
    const sealed = releaseRecord(script.state.applied!, "7".repeat(32) as RecordId, { successor: null, cause: OUT });
    script.send({ type: "resign", sealed, reason: OUT });
    script.put("created");
    expect(script.phase).toBe("offline");
  });
});

test("a host that was fenced for good stays fenced after an operator took it offline and brought it back", () => {
  const chain = history(3);
  const script = PoolScript.standby(headAt(chain, 3)).toFence(chain);
  script.put("undurable");
  expect(script.phase).toBe("fenced");
  takeOut(script);
  takeBack(script);
  script.tick(10_000);
  expect(script.phase).toBe("fenced");
});

describe("a standby that applies a release", () => {
  test("takes over by itself once, without an order, when the release names it", () => {
    const chain = history(3);
    const script = PoolScript.standby(headAt(chain, 3));
    script.tick();
    chain.follow(releaseRecord(chain.head!, "7".repeat(32) as RecordId, { successor: SELF, cause: "test" }));
    script.listed([3, 4]);
    script.readFrom(chain);
    script.applied();
    script.tick(50);
    script.listed([4]);
    script.tick();
    expect([script.phase, script.effects.map(({ type }) => type)]).toEqual(["taking-over", ["list"]]);
    script.listed([4]);
    script.readFrom(chain);
    const { record } = script.asked("put").sealed;
    expect(record).toMatchObject({ kind: "fence", fence: { reason: "switchover" } });
    script.put("refused");
    script.tick(60_000);
    expect(script.effects.filter(({ type }) => type === "put")).toEqual([]);
  });

  test("waits for an order when the release names no host", () => {
    const chain = history(3);
    const script = PoolScript.standby(headAt(chain, 3));
    script.tick();
    chain.follow(releaseRecord(chain.head!, "7".repeat(32) as RecordId, { successor: null, cause: "test" }));
    script.listed([3, 4]);
    script.readFrom(chain);
    script.applied();
    script.tick(50);
    script.listed([4]);
    script.tick(60_000);
    expect(script.phase).toBe("standby");
  });
});
