/** When a pool's image thread ends, and which state hashes count. Other tests cover images. */
import { globSync, truncateSync } from "node:fs";
import { describe, expect, onTestFinished, test } from "vitest";
import { ImageThreadLimit } from "../../../host/checkpoint/image-thread-limit.ts";
import type { LocalState } from "../../../host/replica/local-state.ts";
import { PoolCheckpoints, type PoolCheckpointsOptions } from "../../../host/replica/pool-checkpoints.ts";
import type { Head } from "../../../shared/formats/journal/head.ts";
import { parseNodeId, parsePoolId, type Sha256 } from "../../../shared/ids.ts";
import { silentLog } from "../../../shared/log.ts";
import { until } from "../../until.ts";
import { add, Cluster } from "./cluster.ts";
import { HandClock } from "./hand-clock.ts";
import type { ImageTaker } from "../../../host/checkpoint/image-worker.ts";

const OPTIONS: PoolCheckpointsOptions = {
  pool: parsePoolId("main"),
  host: parseNodeId("host-a"),
  localState: { store: { file: "state.db", head: null }, restored: null } as unknown as LocalState,
  vault: null as never,
  vaultPlace: "",
  temporary: "",
  limits: () => ({ bytes: 1, intervalMs: 1, keep: 2 }),
  clock: new HandClock(),
  log: silentLog,
  die: (error) => expect.fail(String(error)),
  openImages: () => expect.fail("no images"),
  imageThreadLimit: new ImageThreadLimit(0),
};

test("a pool that needs its image thread again while that goes to rest keeps its place, so that the limit holds", async () => {
  const [clock, imageThreadLimit] = [new HandClock(), new ImageThreadLimit(1)];
  const rests: ((rests: boolean) => void)[] = [];
  let started = 0;
  const taker: Partial<ImageTaker> = {
    start: async () => void (started += 1),
    begin: async () => ({ type: "begun", head: null }),
    rest: () => new Promise((resolve) => rests.push(resolve)),
    stop: async () => undefined,
  };
  const checkpoints = new PoolCheckpoints({
    ...OPTIONS,
    clock,
    openImages: () => taker as ImageTaker,
    imageThreadLimit,
  });
  const isFree = (): boolean => {
    const somebody = {};
    const free = imageThreadLimit.acquire(somebody);
    imageThreadLimit.release(somebody);
    return free;
  };

  await checkpoints.marked();
  await clock.pass(1000);
  expect([started, rests.length]).toEqual([1, 1]);
  await checkpoints.marked();
  rests.shift()?.(true);
  await clock.pass(0);
  expect([started, isFree()]).toEqual([2, false]);

  await clock.pass(1000);
  rests.shift()?.(false);
  await clock.pass(1000);
  expect(isFree()).toBe(false);
  rests.shift()?.(true);
  await clock.pass(0);
  expect(isFree()).toBe(true);

  await checkpoints.marked();
  await checkpoints.stop();
  expect(isFree()).toBe(true);
  await clock.pass(10_000);
  expect(rests).toEqual([]);
});

test("a pool whose primaries change often gets its first checkpoint when its interval is over", async () => {
  const clock = new HandClock();
  const store = { file: "state.db", head: { slot: 50, logTimeMs: 700_000 }, imageBytes: 1 };
  const taker: Partial<ImageTaker> = {
    start: async () => undefined,
    rest: async () => true,
    stop: async () => undefined,
  };
  const checkpoints = new PoolCheckpoints({
    ...OPTIONS,
    clock,
    localState: { store, restored: null } as unknown as LocalState,
    vault: { list: async () => [] } as unknown as PoolCheckpointsOptions["vault"],
    limits: () => ({ bytes: 1e9, intervalMs: 600_000, keep: 2 }),
    openImages: () => taker as ImageTaker,
    imageThreadLimit: new ImageThreadLimit(1),
  });
  let marks = 0;
  const mark = async (): Promise<void> => void (marks += 1);
  checkpoints.attach({ serving: true, mark } as unknown as Parameters<PoolCheckpoints["attach"]>[0]);
  checkpoints.serving("began");
  await clock.pass(4000);
  expect(marks).toBe(0);
  await clock.pass(2000);
  expect(marks).toBeGreaterThan(0);
  await checkpoints.stop();
});

describe("after a restore, the state hashes of the former copy do not count", () => {
  /** Marks of a host whose copy is in `store.file`. Each hash is known when the test says so. */
  function marks() {
    const store = { file: "former.db", head: null };
    const hashed: (() => void)[] = [];
    let slot = 0;
    const openImages = (): ImageTaker => {
      const taker: Partial<ImageTaker> = {
        start: async () => undefined,
        begin: async () => ({ type: "begun", head: { slot: (slot += 1) } as Head }),
        hash: () => new Promise((resolve) => hashed.push(() => resolve({ type: "hashed", stateHash: HASH }))),
        stop: async () => undefined,
      };
      return taker as ImageTaker;
    };
    const localState = { store, restored: null } as unknown as LocalState;
    return {
      store,
      hashed,
      checkpoints: new PoolCheckpoints({
        ...OPTIONS,
        localState,
        openImages,
        imageThreadLimit: new ImageThreadLimit(1),
      }),
    };
  }
  const HASH = "0".repeat(64) as Sha256;

  test("at once, and after the next mark", async () => {
    const { store, hashed, checkpoints } = marks();
    await checkpoints.marked();
    hashed.shift()?.();
    await until(() => checkpoints.hashes.length > 0);
    store.file = "restored.db";
    expect(checkpoints.hashes).toEqual([]);
    await checkpoints.marked();
    hashed.shift()?.();
    await until(() => checkpoints.hashes.length > 0);
    expect(checkpoints.hashes).toEqual([{ slot: 2, hash: HASH }]);
  });

  test("even if one of them is ready late", async () => {
    const { store, hashed, checkpoints } = marks();
    await checkpoints.marked();
    store.file = "restored.db";
    await checkpoints.marked();
    for (const tell of hashed) tell();
    await until(() => checkpoints.hashes.some(({ slot }) => slot === 2));
    expect(checkpoints.hashes).toEqual([{ slot: 2, hash: HASH }]);
  });
});

test("a host that skips a damaged checkpoint names it in its log", async () => {
  const cluster = new Cluster();
  onTestFinished(() => cluster.end());
  const { pool, checkpoints } = await cluster.equip("host-a", { first: true });
  await until(() => pool.serving);
  await checkpoints.take("the older one");
  await pool.write(add("x"));
  const { slot } = await checkpoints.take("the damaged one");
  truncateSync(globSync(`${cluster.vaultFolder}/pools/*/checkpoints/*.zst`).toSorted().at(-1)!, 10);
  const warnings: object[] = [];
  const b = await cluster.start("host-b", { log: { ...silentLog, warn: (fields) => void warnings.push(fields) } });
  await until(() => b.report(0).slot >= slot);
  expect(warnings).toMatchObject([{ reason: expect.stringContaining(`${slot}-`) }]);
});
