/** What a host says of schema entries that it tries, runs, or cannot try. The schema process does as the test says. */
import { existsSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { EntryRoom } from "../../../host/replica/schema/entry-room.ts";
import { SchemaFitness } from "../../../host/replica/schema/schema-fitness.ts";
import { SchemaWork } from "../../../host/replica/schema/schema-work.ts";
import { TRIALS } from "../../../host/among-pools/turns.ts";
import { PoolTurns } from "../../../shared/runtime/queues/pool-turns.ts";
import type { Done, StartSchemaProcess } from "../../../host/store/schema-process.ts";
import type { SchemaEntry } from "../../../host/store/schema/schema-entries.ts";
import { openStore, type SqliteStore } from "../../../host/store/sqlite-store.ts";
import { trySchema } from "../../../host/store/try-schema.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { until } from "../../until.ts";
import { HandClock } from "./hand-clock.ts";
import { POOL } from "./cluster.ts";
import { CopyFolder } from "./machine.ts";

/** Fills a table, so that it may take long even without rows. */
const SCHEMA: readonly SchemaEntry[] = [
  { id: "more", sql: "create table more (id integer primary key); insert into more select 1" },
];
const REFUSED = new HotspareError("HS_SCHEMA_REFUSED", { id: "more", reason: "UNIQUE constraint failed" });
const FULL = new HotspareError("HS_DATA_UNSUITABLE", { directory: "/data", reason: "9 MiB are free" });
const DONE: Done = { type: "done", operations: [], isPartial: false };

let folder: CopyFolder;
let store: SqliteStore;
let clock: HandClock;
let room: EntryRoom;
/** Processes that were asked and have not answered. */
let asked: PromiseWithResolvers<Done>[];
let sign: () => void;

const start: StartSchemaProcess = ({ onProgress }) => {
  sign = onProgress;
  return {
    ask: () => {
      const answer = Promise.withResolvers<Done>();
      asked.push(answer);
      return answer.promise;
    },
    lowerPriority: () => undefined,
    kill: () => undefined,
  };
};

beforeEach(() => {
  folder = new CopyFolder();
  store = openStore({ file: join(folder.path, "state.db"), pool: POOL, walCheckpointer: "caller" });
  // The pool has served with an earlier entry.
  vi.spyOn(store, "schema", "get").mockReturnValue(["first"]);
  clock = new HandClock();
  const vault = { space: async () => ({ freeBytes: 1e9, freeInodes: 1e6 }) };
  room = new EntryRoom({ id: POOL, vault, clock, onChange: () => undefined });
  asked = [];
});
afterEach(() => {
  store.close();
  folder.remove();
});

const settled = (): Promise<void> => new Promise((resolve) => setImmediate(resolve));

test("a standby is ready only after the first trial of its schema entries, and repeats it because rows change", async () => {
  const fitness = new SchemaFitness({ id: POOL, schema: SCHEMA, start, room, clock, onTried: () => undefined });
  expect([fitness.judge(store), fitness.untried]).toEqual([null, expect.stringContaining("still tries")]);
  asked[0]?.reject(REFUSED);
  await settled();
  expect([fitness.judge(store), fitness.untried]).toEqual([expect.stringContaining("UNIQUE constraint"), null]);
  expect(asked).toHaveLength(1);
  await clock.pass(60_000);
  expect(fitness.judge(store)).toContain("UNIQUE constraint");
  expect(asked).toHaveLength(2);
  asked[1]?.resolve(DONE);
  await settled();
  expect([fitness.judge(store), fitness.untried]).toEqual([null, null]);
});

test("a standby that has just started tries its entries only when it has caught up with the journal", async () => {
  let isAtHead = false;
  const options = { id: POOL, schema: SCHEMA, start, room, clock, onTried: () => undefined };
  const fitness = new SchemaFitness({ ...options, hasCaughtUp: () => isAtHead });
  fitness.judge(store);
  await clock.pass(120_000);
  fitness.judge(store);
  expect([fitness.isDue(store), asked.length, fitness.untried]).toEqual([
    false,
    0,
    expect.stringContaining("still tries"),
  ]);
  isAtHead = true;
  expect(fitness.isDue(store)).toBe(true);
  fitness.judge(store);
  expect([asked.length, fitness.untried]).toEqual([1, expect.stringContaining("still tries")]);
  asked[0]?.resolve(DONE);
  await settled();
  expect([fitness.judge(store), fitness.untried, asked.length]).toEqual([null, null, 1]);
});

test("a standby says for how long its first trial has run", async () => {
  const fitness = new SchemaFitness({ id: POOL, schema: SCHEMA, start, room, clock, onTried: () => undefined });
  fitness.judge(store);
  await clock.pass(128_000);
  expect(fitness.untried).toBe("it still tries schema entry more on a copy of its state, for 125 s now");
});

test("a host tries the entries of a new pool only after they have failed at its takeover", async () => {
  vi.spyOn(store, "schema", "get").mockReturnValue([]);
  const fitness = new SchemaFitness({ id: POOL, schema: SCHEMA, start, room, clock, onTried: () => undefined });
  expect([fitness.judge(store), fitness.untried, asked.length]).toEqual([null, null, 0]);
  fitness.begins();
  fitness.failed(store, REFUSED);
  await clock.pass(60_000);
  expect([fitness.judge(store), asked.length]).toEqual([expect.stringContaining("UNIQUE constraint"), 1]);
  asked[0]?.resolve(DONE);
  await settled();
  expect(fitness.judge(store)).toBeNull();
});

test("a standby repeats a good trial only when the pool has a new commit", async () => {
  const fitness = new SchemaFitness({ id: POOL, schema: SCHEMA, start, room, clock, onTried: () => undefined });
  const trialsAt = async (lsn: number): Promise<number> => {
    vi.spyOn(store, "head", "get").mockReturnValue({ writeVersion: 2, lsn, fence: { epoch: 1 } } as never);
    fitness.judge(store);
    asked.at(-1)?.resolve(DONE);
    await settled();
    await clock.pass(60_000);
    return asked.length;
  };
  expect([await trialsAt(1), await trialsAt(1), await trialsAt(2), await trialsAt(2)]).toEqual([1, 1, 2, 2]);
});

test("the pools of a host try their entries in turns, and a long trial holds the next one up for 20 s", async () => {
  const options = { id: POOL, schema: SCHEMA, start, room, clock, onTried: () => undefined };
  const trials = new PoolTurns(TRIALS, clock);
  const pools = Array.from({ length: 5 }, () => new SchemaFitness({ ...options, trials }));
  for (const fitness of pools) fitness.judge(store);
  await settled();
  expect([asked.length, pools[4]?.untried]).toEqual([1, expect.stringContaining("still tries")]);
  // This pool has got its entries from the journal meanwhile.
  pools[1]?.stop();
  asked[0]?.resolve(DONE);
  await settled();
  expect(asked).toHaveLength(2);
  await clock.pass(20_000);
  expect(asked).toHaveLength(3);
  for (const at of [1, 2, 3]) {
    asked[at]?.resolve(DONE);
    await settled();
  }
  expect(asked).toHaveLength(4);
  // The wait for a turn is no part of the forecast.
  expect(pools.map(({ trialMs }) => trialMs)).toEqual([0, null, 20_000, 0, 0]);
});

test.each(["stop", "begins"] as const)("a trial that is cut short by %s leaves no copy of the state", (end) => {
  const fitness = new SchemaFitness({ id: POOL, schema: SCHEMA, start, room, clock, onTried: () => undefined });
  fitness.judge(store);
  writeFileSync(join(folder.path, "trial", "state.db"), "rows");
  fitness[end]();
  expect(existsSync(join(folder.path, "trial"))).toBe(false);
});

test.each([REFUSED, FULL])(
  "a standby repeats a trial a minute after $code, also if a busy machine has stretched it",
  async (error) => {
    const fitness = new SchemaFitness({ id: POOL, schema: SCHEMA, start, room, clock, onTried: () => undefined });
    fitness.judge(store);
    await clock.pass(15_000);
    asked[0]?.reject(error);
    await settled();
    await clock.pass(60_000);
    fitness.judge(store);
    expect(asked).toHaveLength(2);
  },
);

test("a standby repeats its trial at once if another host has taken the pool and given it back", async () => {
  const fitness = new SchemaFitness({ id: POOL, schema: SCHEMA, start, room, clock, onTried: () => undefined });
  const trialsIn = async (epoch: number): Promise<number> => {
    vi.spyOn(store, "head", "get").mockReturnValue({ writeVersion: 2, lsn: 1, fence: { epoch } } as never);
    fitness.judge(store);
    asked.at(-1)?.resolve(DONE);
    await settled();
    return asked.length;
  };
  expect([await trialsIn(1), await trialsIn(2), await trialsIn(3), await trialsIn(3)]).toEqual([1, 1, 2, 2]);
});

test("a host whose entries were interrupted keeps what it knew of them, and tries them again", async () => {
  const fitness = new SchemaFitness({ id: POOL, schema: SCHEMA, start, room, clock, onTried: () => undefined });
  const interrupt = (): void => {
    fitness.begins();
    fitness.failed(store, new HotspareError("HS_NOT_PRIMARY", { pool: POOL }));
    fitness.judge(store);
  };
  fitness.judge(store);
  interrupt();
  expect(fitness.untried).toContain("still tries");
  await clock.pass(180_000);
  asked[1]?.resolve(DONE);
  await settled();
  interrupt();
  expect([fitness.untried, fitness.trialMs, asked.length]).toEqual([null, 180_000, 3]);
});

test("a host whose entries ran for longer than their trial before an interruption reports the longer time", async () => {
  const fitness = new SchemaFitness({ id: POOL, schema: SCHEMA, start, room, clock, onTried: () => undefined });
  fitness.judge(store);
  await clock.pass(4000);
  asked[0]?.resolve(DONE);
  await settled();
  fitness.begins();
  await clock.pass(25_000);
  fitness.failed(store, new HotspareError("HS_NOT_PRIMARY", { pool: POOL }));
  expect(fitness.trialMs).toBe(25_000);
  // The next trial has these rows, and has not ended.
  fitness.judge(store);
  await clock.pass(147_000);
  expect(fitness.trialMs).toBe(145_000);
});

test("the forecast for entries that write many rows includes the time to publish these", async () => {
  const fitness = new SchemaFitness({ id: POOL, schema: SCHEMA, start, room, clock, onTried: () => undefined });
  fitness.judge(store);
  await clock.pass(7000);
  asked[0]?.resolve({ ...DONE, rowBytes: 150 * 1024 * 1024 });
  await until(() => fitness.trialMs !== null);
  expect(fitness.trialMs).toBe(37_000);
  fitness.stop();
});

test("a standby reports a trial for which the disk has no room, and stays a candidate", async () => {
  const fitness = new SchemaFitness({ id: POOL, schema: SCHEMA, start, room, clock, onTried: () => undefined });
  fitness.judge(store);
  asked[0]?.reject(FULL);
  await settled();
  expect([fitness.judge(store), fitness.untried]).toEqual([null, expect.stringMatching(/could not try.*9 MiB/)]);
});

test("a trial uses spare room for an entry that writes far more than the state has, and names its limit", async () => {
  const entries = [
    { id: "big", sql: "create table b (id integer primary key, v); insert into b values (1, zeroblob(80000000))" },
  ];
  const trial = { file: store.file, copy: join(folder.path, "copy.db"), entries };
  await expect(trySchema(trial)).resolves.toBeGreaterThan(80_000_000);
  await expect(trySchema(trial, 0)).rejects.toThrow(/write more than the trial allows, which is a copy of 65 MiB/);
});

test("a schema entry counts as under way while its process gives signs of life", async () => {
  const work = new SchemaWork({ id: POOL, schema: SCHEMA, store: () => store, start, room, clock });
  void work.next()?.begin?.();
  for (let index = 0; index < 100; index += 1) {
    await clock.pass(9000);
    expect(work.current).toMatchObject({ what: "runs schema entry more", goesOn: true });
    sign();
  }
  await clock.pass(10_000);
  expect(work.current).toMatchObject({ goesOn: false });
});

test("a definition needs a process of its own only if the state is not small", () => {
  const schema = [{ id: "more", sql: "create table more (id integer primary key)" }];
  const work = new SchemaWork({ id: POOL, schema, store: () => store, start, room, clock });
  vi.spyOn(store, "head", "get").mockReturnValue({ writeVersion: 2, lsn: 9, fence: { epoch: 1 } } as never);
  expect(work.next()).not.toHaveProperty("begin");
  vi.spyOn(store, "imageBytes", "get").mockReturnValue(9 * 1024 * 1024);
  expect(work.next()).toHaveProperty("begin");
});

test.each([
  ["insert into more values (1), (2)", false],
  ["REPLACE INTO more (id) VALUES (unixepoch())", false],
  ["insert into more values ((select max(id) from more))", true],
  ["insert into more values (length(zeroblob(1e9)))", true],
  [`insert into more values ${"(null),".repeat(10_000)} (null)`, true],
  ["update more set id = id + 1", true],
])("on a small state only an entry that may write much needs a process of its own: case %#", (statement, isLong) => {
  const schema = [{ id: "more", sql: `create table more (id integer primary key); ${statement}` }];
  const work = new SchemaWork({ id: POOL, schema, store: () => store, start, room, clock });
  expect(work.next()?.begin !== undefined).toBe(isLong);
});

test.each([
  ["insert into more select id + 1 from more", false],
  ["insert into more select 1 where not exists (select 1 from more); update more set id = 2; delete from more", false],
  ["insert into more select null from more a, more b", true],
  ["insert into more select null from more a cross join more b", true],
  ["with recursive n (i) as (values (1) union select i + 1 from n) insert into more select i from n", true],
  ["insert into more select null from more;".repeat(30), true],
  ["insert into more select length(zeroblob(1e9))", true],
])("on a new pool only an entry that multiplies rows needs a process of its own: case %#", (statement, isLong) => {
  vi.spyOn(store, "schema", "get").mockReturnValue([]);
  const schema = [{ id: "more", sql: `create table more (id integer primary key); ${statement}` }];
  const work = new SchemaWork({ id: POOL, schema, store: () => store, start, room, clock });
  expect(work.next()?.begin !== undefined).toBe(isLong);
});

test("a schema entry of several records keeps its name and its start", async () => {
  const work = new SchemaWork({ id: POOL, schema: SCHEMA, store: () => store, start, room, clock });
  const begun = work.next()?.begin?.();
  asked[0]?.resolve(DONE);
  const batch = await begun;
  const before = work.current;
  const committed = batch?.commitThere?.(undefined as never);
  asked[1]?.resolve({ ...DONE, isPartial: true });
  await committed;
  expect([work.next()?.operations, work.current]).toEqual([[], before]);
});

test("a vault on the disks of the hosts also needs room for what these keep of an entry", async () => {
  const MIB = 1024 * 1024;
  const vault = { space: async () => ({ freeBytes: 260 * MIB, freeInodes: 1e6 }) };
  const roomOf = (onMembers: boolean) =>
    new EntryRoom({ id: POOL, vault, onMembers, clock, onChange: () => undefined });
  await roomOf(false).require("big", 80 * MIB);
  const shared = roomOf(true);
  await expect(shared.require("big", 80 * MIB)).rejects.toThrow("so the vault needs 624 MiB");
  shared.stop();
});
