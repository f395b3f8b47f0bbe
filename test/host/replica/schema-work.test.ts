/** Schema entries that take long, in a process of their own: the host goes on with everything else. */
import { DatabaseSync } from "node:sqlite";
import { afterEach, beforeEach, expect, test } from "vitest";
import { PoolTurns } from "../../../shared/runtime/queues/pool-turns.ts";
import type { Replica } from "../../../host/replica/replica.ts";
import { startSchemaProcess } from "../../../host/store/schema-process.ts";
import type { SchemaEntry } from "../../../host/store/schema/schema-entries.ts";
import { silentLog, type Log } from "../../../shared/log.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { until } from "../../until.ts";
import { add, Cluster, SCHEMA } from "./cluster.ts";
import { HandClock } from "./hand-clock.ts";

/** Never ends by itself. */
const ENDLESS: SchemaEntry = {
  id: "endless",
  sql: `create table numbers (id integer primary key);
    with recursive count (i) as (select 1 union all select i + 1 from count) insert into numbers select max(i) from count`,
};
const FILLED: SchemaEntry = {
  id: "filled",
  sql: "create table copies (id text primary key not null, n integer not null); insert into copies select id, n from entry; create index by_n on copies (n)",
};

let cluster: Cluster;
beforeEach(() => {
  cluster = new Cluster();
});
afterEach(async () => {
  await cluster.end();
  expect(cluster.died).toEqual([]);
});

const report = (pool: Replica) => pool.report(systemClock.monotonicMs());

async function started(host: string, entries: readonly SchemaEntry[], first = false): Promise<Replica> {
  return await cluster.start(host, { first, schema: [...SCHEMA, ...entries], startSchemaProcess });
}

test("a host reports which schema entry it runs and for how long, until it stops", async () => {
  const a = await started("host-a", [ENDLESS], true);
  await until(() => (report(a).work?.forMs ?? 0) >= 2000);
  expect(report(a)).toMatchObject({
    role: "taking-over",
    serving: false,
    work: { what: "runs schema entry entry, endless" },
  });
  await a.stop();
});

test("a host that opens a new pool runs its schema entries without a trial beside them", async () => {
  const asked: string[] = [];
  const a = await cluster.start("host-a", {
    first: true,
    schema: [...SCHEMA, ENDLESS],
    startSchemaProcess: (options) => {
      const real = startSchemaProcess(options);
      const ask: typeof real.ask = (request) => (asked.push(request.type), real.ask(request));
      return { ask, lowerPriority: () => real.lowerPriority(), kill: (why) => real.kill(why) };
    },
  });
  await until(() => asked.includes("run"));
  await until(() => (report(a).work?.forMs ?? 0) >= 1000);
  expect([asked, report(a).untried]).toEqual([["run"], undefined]);
  await a.stop();
});

test("a host that is deposed while it runs a schema entry gives that up, and follows", async () => {
  const a = await started("host-a", [], true);
  await until(() => a.serving);
  await a.write(add("x"));
  await a.stop();
  const b = await started("host-b", [ENDLESS]);
  const c = await started("host-c", []);
  await until(() => c.lsn === b.lsn && c.lsn > 0);
  void cluster.promote(b);
  await until(() => report(b).work !== undefined);
  await until(async () => (await cluster.promote(c, b.fence?.id)).outcome === "serving");
  await c.write(add("x"));
  await until(() => b.lsn === c.lsn);
  expect(report(b)).toMatchObject({ role: "standby", alarm: null });
});

test("schema entries have the same effect on all hosts", async () => {
  const a = await started("host-a", [], true);
  await until(() => a.serving);
  await a.write(add("x", 3));
  const b = await started("host-b", [FILLED]);
  await until(() => b.lsn === a.lsn);
  await a.stop();
  expect(await cluster.promote(b)).toMatchObject({ outcome: "serving" });
  const c = await started("host-c", [FILLED]);
  await b.write(add("y"));
  await until(() => c.lsn === b.lsn);
  for (const pool of [b, c]) {
    const rows = await pool.read({ type: "local" }, (db) =>
      db.prepare("select id, n from copies indexed by by_n").all(),
    );
    expect(rows).toEqual([{ id: "x", n: 3 }]);
  }
});

test("a schema entry that fails only with the existing rows makes a standby unfit before it is needed", async () => {
  const a = await started("host-a", [], true);
  await until(() => a.serving);
  await a.write(add("x"));
  await a.write(add("y"));
  const b = await started("host-b", [{ id: "single", sql: "create unique index single on entry (n)" }]);
  await until(() => b.lsn === a.lsn && report(b).unfit !== null);
  expect(report(b).schemaProblem).toMatch(/single.*UNIQUE constraint failed: entry\.n/);
  expect(await cluster.promote(b)).toMatchObject({ outcome: "refused" });
  expect(a.serving).toBe(true);
  await a.write(add("x"));
  await until(() => b.lsn === a.lsn);
});

test("a standby that starts again tries its new entries on the rows that were written while it was away", async () => {
  const a = await started("host-a", [], true);
  await until(() => a.serving);
  await a.write(add("x"));
  const old = await started("host-b", []);
  await until(() => old.lsn === a.lsn);
  await old.stop();
  await a.write(add("y"));
  const rowsAtTrial: unknown[] = [];
  const b = await cluster.start("host-b", {
    schema: [...SCHEMA, { id: "single", sql: "create unique index single on entry (n)" }],
    startSchemaProcess: (options) => {
      const db = new DatabaseSync(options.file, { readOnly: true });
      rowsAtTrial.push(db.prepare("select count(*) as n from entry").get()?.["n"]);
      db.close();
      return startSchemaProcess(options);
    },
  });
  await until(() => report(b).untried === undefined);
  expect([rowsAtTrial, report(b).unfit]).toEqual([[2], expect.stringContaining("UNIQUE constraint failed")]);
});

test("a standby repeats its trial after the pause also if the pool has been idle since its rows changed", async () => {
  let skippedMs = 0;
  const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + skippedMs };
  const schema = [...SCHEMA, { id: "single", sql: "create unique index single on entry (n)" }];
  const a = await started("host-a", [], true);
  await until(() => a.serving);
  await a.write(add("x"));
  await a.write(add("y"));
  const logged: object[] = [];
  const log: Log = { ...silentLog, info: (fields) => void logged.push(fields), child: () => log };
  const b = await cluster.start("host-b", { schema, startSchemaProcess, clock, log });
  await until(() => b.lsn === a.lsn && report(b).unfit !== null);
  const writeAndRest = async (id: string): Promise<void> => {
    await a.write(add(id));
    await until(() => b.lsn === a.lsn);
    skippedMs += 600_000;
  };
  expect(report(b).unfit).not.toContain("tries the entries again");
  await writeAndRest("y");
  const said = new Set<string | null>();
  await until(() => said.add(report(b).unfit).has(null));
  expect([...said].at(-2)).toMatch(/UNIQUE constraint failed.*\. The host tries the entries again now$/);
  await writeAndRest("x");
  await until(() => report(b).unfit !== null);
  const failed = { entries: "single", reason: expect.stringContaining("UNIQUE constraint failed") };
  expect(logged.filter((fields) => "pauseMs" in fields).slice(-2)).toMatchObject([{ reason: null }, failed]);
});

/** Starts a host whose only turn another pool has, until `free` is called. */
async function startedBehindOther(): Promise<{ a: Replica; asked: string[]; free: () => void; turns: PoolTurns }> {
  const turns = new PoolTurns({ atOnce: 1, gapMs: 3000, maxWaitMs: Number.POSITIVE_INFINITY }, new HandClock());
  const other = Promise.withResolvers<void>();
  void turns.run(0, () => other.promise);
  const asked: string[] = [];
  const a = await cluster.start("host-a", {
    first: true,
    // On a new pool only an entry that may multiply rows gets a process.
    schema: [...SCHEMA, { ...FILLED, sql: `${FILLED.sql}; insert into copies select 'pair', 1 from entry a, entry b` }],
    entryTurns: turns,
    startSchemaProcess: (options) => {
      const real = startSchemaProcess(options);
      const ask: typeof real.ask = (request) => (asked.push(request.type), real.ask(request));
      return { ask, lowerPriority: () => real.lowerPriority(), kill: (why) => real.kill(why) };
    },
  });
  await until(() => report(a).work?.what.startsWith("runs schema entry") === true);
  return { a, asked, free: other.resolve, turns };
}

test("an entry waits for its turn among the pools, counts as work meanwhile, and frees the turn afterwards", async () => {
  const { a, asked, free, turns } = await startedBehindOther();
  expect(asked).not.toContain("run");
  free();
  await until(() => a.serving);
  expect(await turns.run(0, async () => "next")).toBe("next");
});

test("a host that stops while an entry waits for its turn starts no process for it", async () => {
  const { a, asked, free, turns } = await startedBehindOther();
  await a.stop();
  free();
  await turns.run(0, async () => undefined);
  expect(asked).not.toContain("run");
});
