/**
 * Pools that are added to and removed from a host, and their executors: an event of one pool does not affect the
 * others.
 */
import { beforeEach, expect, test } from "vitest";
import { HANDOVERS } from "../../../host/among-pools/turns.ts";
import { PoolTurns } from "../../../shared/runtime/queues/pool-turns.ts";
import type { PoolExecutor } from "../../../host/runtime/pool-executor.ts";
import { PoolScheduler } from "../../../host/runtime/pool-scheduler.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { parseNodeId, parsePoolId, type PoolId } from "../../../shared/ids.ts";
import { silentLog } from "../../../shared/log.ts";
import { applyDecision, NO_DECISIONS } from "../../../shared/formats/revisions/decisions.ts";
import { STARTING } from "../../../shared/wire/eligibility.ts";
import { configOf, EXAMPLE } from "../../shared/config/example-config.ts";
import { HandClock } from "../replica/hand-clock.ts";
import { TestExecutor } from "./test-executor.ts";

const [A, B, C] = ["a", "b", "c"].map(parsePoolId) as [PoolId, PoolId, PoolId];
const broken = new HotspareError("HS_APP_INVALID", { app: "nothing", reason: "it is not there" });
const ALARM = `HS_APP_INVALID: ${broken.message}`;
const ended = new HotspareError("HS_INTERNAL", { what: "its thread ended" });

const MAX_THREADS = 4;
const MANY_POOLS = 20;

let clock: HandClock;
let main: TestExecutor;
let threads: TestExecutor[];
/** Error with which the next created executor fails. */
let failing: { readonly name: string; readonly error: HotspareError } | null;
/** Whether the next created executor never finishes opening. */
let isSlow: boolean;
let endExecutor: (executor: PoolExecutor, error: HotspareError) => void;
let errors: string[];
let scheduler: PoolScheduler;

beforeEach(() => {
  clock = new HandClock();
  errors = [];
  [main, threads, failing, isSlow] = [new TestExecutor(), [], null, false];
});

function configWith(ids: readonly string[]): Config {
  const config = configOf(EXAMPLE);
  const [first] = config.pools;
  if (first === undefined) throw new Error("the example has a pool");
  return { ...config, pools: ids.map((id) => ({ ...first, id: parsePoolId(id) })) };
}

async function start(ids: readonly string[], withThreads: "threads" | "no threads" = "threads"): Promise<void> {
  const openThread = (_: Config, onEnded: typeof endExecutor): PoolExecutor => {
    endExecutor = onEnded;
    const executor = new TestExecutor();
    if (failing) executor.fails.set(failing.name, failing.error);
    failing = null;
    if (isSlow) executor.open = () => new Promise((_opened, reject) => (executor.stop = async () => reject(ended)));
    threads.push(executor);
    return executor;
  };
  scheduler = new PoolScheduler({
    self: parseNodeId("host-a"),
    config: configWith(ids),
    main,
    threadsFor: (pools) => (pools > MANY_POOLS ? 2 : MAX_THREADS),
    openThread: withThreads === "threads" ? openThread : null,
    turns: new PoolTurns(HANDOVERS, clock),
    clock,
    log: { ...silentLog, error: (_, text) => void errors.push(text) },
  });
  await scheduler.open();
  await scheduler.begin();
  await settled();
}

/** Waits until all work that needs no time has finished. */
async function settled(): Promise<void> {
  for (let turn = 0; turn < 5; turn += 1) await new Promise((resolve) => setImmediate(resolve));
}

const poolsOf = (executor: TestExecutor | undefined): readonly string[] => [...(executor?.roles.keys() ?? [])];
const calls = (executor: TestExecutor | undefined, name: string): number =>
  executor?.calls.filter((call) => call.name === name).length ?? 0;
const alarms = (): readonly (string | null)[] => scheduler.reports(clock.monotonicMs()).map(({ alarm }) => alarm);

test("a host runs one pool on its main thread, and several pools in one thread each", async () => {
  await start(["a"]);
  expect(poolsOf(main)).toEqual(["a"]);
  expect(threads).toEqual([]);
  main = new TestExecutor();
  await start(["a", "b", "c"]);
  expect(poolsOf(main)).toEqual([]);
  expect(threads.map(poolsOf)).toEqual([["a"], ["b"], ["c"]]);
});

test("a host lets very many pools share threads evenly", async () => {
  await start(Array.from({ length: 3 * MAX_THREADS }, (_, at) => `p${at}`));
  expect(threads.map((executor) => poolsOf(executor).length)).toEqual(Array.from({ length: MAX_THREADS }, () => 3));
});

test("a host that gets many pools at once opens only the threads for their whole number", async () => {
  await start(["a", "b"]);
  scheduler.configure(configWith(["a", "b", ...Array.from({ length: MANY_POOLS }, (_, at) => `p${at}`)]));
  await settled();
  expect(threads.map((executor) => poolsOf(executor).length)).toEqual([11, 11]);
});

test("a host opens an added pool and closes a removed one, without an effect on the others", async () => {
  await start(["a", "b"]);
  scheduler.configure(configWith(["b", "c"]));
  await settled();
  expect(threads.map(poolsOf)).toEqual([[], ["b"], ["c"]]);
  expect(threads[0]?.calls.map(({ name }) => name).slice(-3)).toEqual(["leave", "close", "stop"]);
  expect([calls(threads[1], "open"), calls(threads[1], "leave")]).toEqual([1, 0]);
  expect(scheduler.reports(0).map(({ pool }) => pool)).toEqual([B, C]);
});

test("the first pool of a host moves from the main thread to its own thread when a second one comes, unless it serves", async () => {
  await start(["a"]);
  main.becomes(A, "primary");
  scheduler.configure(configWith(["a", "b"]));
  await settled();
  expect(poolsOf(main)).toEqual(["a"]);
  main.becomes(A, "standby");
  await settled();
  expect([poolsOf(main), ...threads.map(poolsOf)]).toEqual([[], ["b"], ["a"]]);
  expect(main.causes).toEqual([expect.stringMatching(STARTING)]);
});

test("a host that has released its first pool keeps it open until the handover ends, so that it can serve again", async () => {
  await start(["a"]);
  main.becomes(A, "primary");
  scheduler.configure(configWith(["a", "b"]));
  main.isHandingOver = true;
  main.becomes(A, "standby");
  await settled();
  await clock.pass(5000);
  await settled();
  expect([poolsOf(main), main.causes]).toEqual([["a"], []]);
  main.isHandingOver = false;
  await clock.pass(1000);
  await settled();
  expect([poolsOf(main), ...threads.map(poolsOf)]).toEqual([[], ["b"], ["a"]]);
});

test("a standby moves its first pool to a thread at once, while many new pools wait for their turn", async () => {
  await start(["a"]);
  isSlow = true;
  scheduler.configure(configWith(["a", "b", "c", "d", "e"]));
  isSlow = false;
  await settled();
  expect(scheduler.reports(0).map(({ pool }) => pool)).toEqual([A]);
  expect(poolsOf(main)).toEqual([]);
});

test("a host that stops while its pools still open logs no error", async () => {
  isSlow = true;
  await start(["a", "b"]);
  await scheduler.close();
  await settled();
  expect(errors).toEqual([]);
});

test("a host that stops leaves its standbys at once, and the pools that it serves in turns", async () => {
  const served = ["a", "b", "c", "d", "e", "f"];
  await start([...served, "standby"], "no threads");
  for (const id of served) main.becomes(parsePoolId(id), "primary");
  const leaving: string[] = [];
  main.leave = (pool) => new Promise(() => void leaving.push(pool));
  void scheduler.leave("the host stops", () => Promise.resolve());
  await settled();
  expect(leaving.toSorted()).toEqual(["a", "b", "c", "d", "standby"]);
});

test("a host does not start when its only pool cannot be opened", async () => {
  main.fails.set("open", broken);
  await expect(start(["a"])).rejects.toBe(broken);
});

test.each(["open", "begin"])(
  "a host with several pools reports one that cannot %s, and tries it again",
  async (name) => {
    failing = { name, error: broken };
    await start(["a", "b"]);
    expect(new Set(alarms())).toEqual(new Set([ALARM, null]));
    const [report] = scheduler.reports(0).filter(({ alarm }) => alarm !== null);
    expect(report).toMatchObject({ pool: A, role: "offline", serving: false, unfit: broken.message });
    await clock.pass(1000);
    await settled();
    expect(alarms()).toEqual([null, null]);
    // The pool opens in a new thread, which loads the application again; the old thread is stopped.
    expect([threads.map(poolsOf), calls(threads[0], "stop")]).toEqual([[[], ["b"], ["a"]], 1]);
  },
);

test("a host reports the reason of the last attempt while it tries again to open a pool", async () => {
  failing = { name: "open", error: broken };
  await start(["a", "b"]);
  isSlow = true;
  await clock.pass(1000);
  await settled();
  expect(threads.length).toBe(3);
  expect(new Set(alarms())).toEqual(new Set([ALARM, null]));
});

test("a host opens the pool of an executor that ended by itself in another one, after ever longer pauses", async () => {
  await start(["a", "b"]);
  for (const waitMs of [1000, 2000, 4000]) {
    const executor = threads.find((one) => poolsOf(one).includes("a"));
    if (executor) endExecutor(executor, ended);
    executor?.roles.clear();
    const report = scheduler.reports(0).find(({ pool }) => pool === A);
    // The last report shows proxies that this one is new.
    expect(report).toMatchObject({ unfit: ended.message, role: "offline", slot: 1 });
    await clock.pass(waitMs - 1);
    await settled();
    expect(threads.flatMap(poolsOf)).toEqual(["b"]);
    await clock.pass(1);
    await settled();
    expect(threads.flatMap(poolsOf).toSorted()).toEqual(["a", "b"]);
  }
  expect(calls(threads[1], "open")).toBe(1);
});

test("a host refuses messages for a pool that is not open with the reason", async () => {
  failing = { name: "open", error: broken };
  await start(["a", "b"]);
  const request = { pool: A, slot: 1 };
  await expect(scheduler.handlers.appended(request, parseNodeId("host-b"))).rejects.toBe(broken);
  const other = { pool: parsePoolId("other"), slot: 1 };
  await expect(scheduler.handlers.appended(other, parseNodeId("host-b"))).rejects.toMatchObject({
    code: "HS_MESSAGE_INVALID",
    details: { found: "other", accepted: "a, b" },
  });
});

test("a host reports a pool that it closes or has closed as busy, not as unknown", async () => {
  await start(["a"]);
  const ask = (): unknown => scheduler.handlers.appended({ pool: A, slot: 1 }, parseNodeId("host-b"));
  const closed = scheduler.close();
  await expect(ask()).rejects.toMatchObject({ code: "HS_OPERATION_BUSY" });
  await closed;
  await expect(ask()).rejects.toMatchObject({ code: "HS_OPERATION_BUSY" });
});

test("a host tells a new executor from the start that the vault is full", async () => {
  await start(["a"]);
  scheduler.refuseWrites(new HotspareError("HS_VAULT_FULL", { reason: "no space" }));
  scheduler.configure(configWith(["a", "b"]));
  await settled();
  expect(threads[0]?.calls.map(({ name }) => name)).toContain("refuseWrites");
});

test("a host that stops leaves all its pools, and does not open any again", async () => {
  failing = { name: "open", error: broken };
  await start(["a", "b"]);
  await scheduler.leave("the host stops", () => Promise.resolve());
  await scheduler.close();
  await clock.pass(60_000);
  await settled();
  expect(threads.flatMap(poolsOf)).toEqual([]);
  expect(threads.every((executor) => calls(executor, "open") <= 1)).toBe(true);
});

test("a host keeps an exported pool open until that has stopped serving, and opens it again when it is attached", async () => {
  await start(["a", "b"]);
  const decided = { by: "anna", atMs: 0, reason: "" };
  const without = applyDecision(NO_DECISIONS, { type: "pool-export", pool: A }, decided);
  if (without === null) throw new Error("it was not exported before");
  threads[0]?.becomes(A, "primary");
  scheduler.decided(without);
  await settled();
  expect(threads.map(poolsOf)).toEqual([["a"], ["b"]]);
  threads[0]?.becomes(A, "offline");
  await settled();
  expect(threads.map(poolsOf)).toEqual([[], ["b"]]);
  scheduler.decided(applyDecision(without, { type: "pool-attach", pool: A }, decided) ?? without);
  await settled();
  expect(threads.map(poolsOf)).toEqual([[], ["b"], ["a"]]);
});

test("a host that was taken offline keeps its pools open, so that it can return at once", async () => {
  await start(["a", "b"]);
  const decided = { by: "anna", atMs: 0, reason: "" };
  const offline = applyDecision(NO_DECISIONS, { type: "offline", node: "host-a", last: false }, decided);
  scheduler.decided(offline ?? NO_DECISIONS);
  threads[0]?.becomes(A, "offline");
  await settled();
  expect(threads.map(poolsOf)).toEqual([["a"], ["b"]]);
});
