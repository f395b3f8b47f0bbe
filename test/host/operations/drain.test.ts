/** A primary that must leave its pool: it hands over, or stops serving if there is to be no successor. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { HANDOVERS } from "../../../host/among-pools/turns.ts";
import { PoolTurns } from "../../../shared/runtime/queues/pool-turns.ts";
import type { Handover } from "../../../host/operations/handover.ts";
import type { Replica } from "../../../host/replica/replica.ts";
import { PoolDrain } from "../../../host/operations/drain.ts";
import { parseNodeId } from "../../../shared/ids.ts";
import { silentLog } from "../../../shared/log.ts";
import {
  applyDecision,
  NO_DECISIONS,
  type DecisionChange,
  type Decisions,
} from "../../../shared/formats/revisions/decisions.ts";
import { HandClock } from "../replica/hand-clock.ts";

const BY = { by: "anna", atMs: 1, reason: "it moves" };
const exported: DecisionChange = { type: "pool-export", pool: "orders" };
const alone = (host: string): DecisionChange => ({ type: "pool-alone", pool: "orders", host });
const offline = (last: boolean): DecisionChange => ({ type: "offline", node: "host-a", last });
const after = (...changes: readonly DecisionChange[]): Decisions =>
  changes.reduce<Decisions>((before, change) => applyDecision(before, change, BY) ?? before, NO_DECISIONS);

let clock: HandClock;
let done: string[];
/** Whether another host could follow. */
let followed: boolean;
let serves: boolean;
let turns: PoolTurns;
let withdrawal: PoolDrain;

beforeEach(() => {
  clock = new HandClock();
  [done, followed, serves] = [[], false, true];
  const pool = {
    id: "orders",
    get serving() {
      return serves;
    },
    get state() {
      return { phase: { type: serves ? "primary" : "offline" } };
    },
    setOffline: (reason: string | null) => void done.push(`decided ${reason}`),
    handOver: async (successor: string | null) => {
      done.push(`released to ${successor}`);
      serves = false;
      return true;
    },
  } as unknown as Replica;
  const handover = {
    stepDown: async () => {
      done.push("asked who could follow");
      serves = !followed;
      return followed;
    },
    askHooksBeforeStop: async () => void done.push("asked the hooks"),
  } as unknown as Handover;
  const checkpoints = {
    take: async (reason: string) => {
      done.push(`checkpoint: ${reason}`);
      return { slot: 1, stateHash: "", bytes: 0, durationMs: 0 };
    },
  };
  turns = new PoolTurns(HANDOVERS, clock);
  withdrawal = new PoolDrain({
    self: parseNodeId("host-a"),
    pool,
    handover,
    inTurn: (work) => turns.run(1, work),
    checkpoints,
    clock,
    log: silentLog,
  });
});
afterEach(() => withdrawal.stop());

async function decided(decisions: Decisions): Promise<readonly string[]> {
  withdrawal.applyDecisions(decisions);
  await clock.pass(1500);
  return done;
}

const REST = ["asked the hooks", expect.stringMatching(/^checkpoint: /), "released to null"];
const ASKED = "asked who could follow";

describe("the primary of a pool", () => {
  it("takes a last checkpoint and stops serving when the pool is exported, without a successor", async () => {
    followed = true;
    const reason = "the pool was exported by anna: it moves";
    expect(await decided(after(exported))).toEqual([`decided ${reason}`, ...REST]);
    expect(done[2]).toBe(`checkpoint: ${reason}`);
  });

  it.each([
    { meanwhile: "stays offline", decisions: after(offline(false)), asked: 1 },
    { meanwhile: "comes back online", decisions: NO_DECISIONS, asked: 0 },
  ])("waits behind busier pools, while its host $meanwhile", async ({ decisions, asked }) => {
    followed = true;
    for (let pool = 0; pool < 10; pool += 1) void turns.run(0, () => new Promise(() => undefined));
    expect(await decided(after(offline(false)))).not.toContain(ASKED);
    withdrawal.applyDecisions(decisions);
    await clock.pass(10_000);
    expect(done.filter((step) => step === ASKED)).toHaveLength(asked);
  });

  it("hands the pool over when another host alone is to serve it", async () => {
    followed = true;
    expect(await decided(after(alone("host-b")))).toEqual([expect.stringContaining("served only by host-b"), ASKED]);
  });

  it("goes on serving when another host alone is to serve the pool but cannot take it over", async () => {
    expect(await decided(after(alone("host-b")))).toEqual([expect.any(String), ASKED, ASKED]);
    expect(serves).toBe(true);
  });

  it("goes on serving when it alone is to serve the pool", async () => {
    expect(await decided(after(alone("host-a")))).toEqual(["decided null"]);
  });

  it("stops serving when it is the last host and the operator allowed that", async () => {
    expect(await decided(after(offline(true)))).toEqual([expect.any(String), ASKED, ...REST]);
    expect(done[3]).toBe("checkpoint: the last host is taken offline");
  });

  it("goes on serving when another pool is exported", async () => {
    expect(await decided(after({ type: "pool-export", pool: "main" }))).toEqual(["decided null"]);
  });

  it("goes on serving when the exported pool is attached again in time", async () => {
    withdrawal.applyDecisions(after(exported));
    withdrawal.applyDecisions(after(exported, { type: "pool-attach", pool: "orders" }));
    await clock.pass(1500);
    expect(done).not.toContain("released to null");
    expect(done).toContain("decided null");
  });
});
