import { readFileSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { expect, it, onTestFinished, vi } from "vitest";
import { handleWorkerCall } from "../../../../host/app/workers/handle-worker-call.ts";
import { WorkerClient } from "../../../../host/app/workers/worker-client.ts";
import { readCall, writeText } from "../../../../host/app/workers/worker-call-text.ts";
import { WorkerTexts } from "../../../../host/app/workers/worker-texts.ts";
import type { Log } from "../../../../shared/log.ts";
import { parsePoolId } from "../../../../shared/ids.ts";
import { nearestPlace } from "../../../../shared/runtime/application-place.ts";

it("a worker cannot write a value that would lose its class on the way to the host", async () => {
  const sent: unknown[] = [];
  const client = new WorkerClient(parsePoolId("main"), (message) => void sent.push(message));
  class Visit {
    readonly id = 7;
  }
  for (const stray of [new Date(0), new Map(), new Visit(), [7], Promise.resolve(7)] as never[]) {
    const sql = "insert into t values (?, ?)";
    for (const values of [
      [stray, 1],
      [1, stray],
    ])
      await expect(client.write(null, "select 1", [sql, ...values])).rejects.toMatchObject({ code: "HS_WRITE_DENIED" });
  }
  expect(sent).toEqual([]);
});

it("a worker's call that begins with its statement names the missing first argument", async () => {
  const sent: unknown[] = [];
  const client = new WorkerClient(parsePoolId("main"), (message) => void sent.push(message));
  await expect(client.read("select 1" as never)).rejects.toThrow('pool.read("local", sql)');
  await expect(client.read(["select ?", 1] as never, "select 2")).rejects.toThrow('pool.read("local", sql)');
  await expect(client.write("delete from t")).rejects.toThrow("pool.write(null, sql)");
  await expect(client.write(["delete from t"] as never, "select 2")).rejects.toThrow("pool.write(null, sql)");
  for (const first of ["delete from t", "update t set a = 1", "INSERT OR IGNORE INTO t (a)\nVALUES (1)"])
    await expect(client.write(first, "insert into t values (1)")).rejects.toThrow("pool.write(null, sql)");
  await expect(client.write(null, (() => 1) as never)).rejects.toThrow("pass statements, and no function");
  await expect(client.write(null, [["select ?", 1]] as never)).rejects.toThrow("is a list of statements");
  await expect(client.write(null, ["delete from t", "delete from u"])).rejects.toThrow(
    "another statement as its value",
  );
  expect(sent).toEqual([]);
  for (const key of ["delete order 7", "update stock", "insert into cart 7"]) void client.write(key, "delete from t");
  await vi.waitFor(() => expect(sent).toHaveLength(3));
});

it("a worker's call whose value stands beside its statement names the missing brackets", async () => {
  const client = new WorkerClient(parsePoolId("main"), () => undefined);
  await expect(client.read("local", "select * from t where a = ?", "flat white")).rejects.toThrow("[sql, value, …]");
});

it("a worker with jobs learns that its application lacks jobTables", async () => {
  const fail = () => Promise.reject(new Error("no such table: job_schedules"));
  const call = { type: "read", consistency: "local", queries: ["select 1 from job_schedules"] } as const;
  await expect(handleWorkerCall({ read: fail, write: fail }, call, null)).rejects.toThrow(
    "Add jobTables to its schema",
  );
});

it("the host logs once that a statement of a job writes a number into a text column", async () => {
  const database = new DatabaseSync(":memory:");
  onTestFinished(() => database.close());
  database.exec("create table audit (what text)");
  const pool = { write: async (_: unknown, run: (db: unknown, commit: object) => unknown) => run(database, {}) };
  const warn = vi.fn<Log["warn"]>();
  const queries = [
    ["insert into audit values (?)", "15"],
    ["insert into audit values (?)", 16],
    ["insert into audit values (?)", 17],
  ] as const;
  await handleWorkerCall(pool as never, { type: "write", key: null, queries }, null, new WorkerTexts({ warn }));
  expect(warn.mock.calls.map(([fields]) => fields)).toEqual([
    { reason: expect.stringMatching(/insert into audit.*column what stores a number such as 5 as '5.0'/) },
  ]);
});

it("the host blames no job for bytes that undo puts back into a text column", async () => {
  using database = new DatabaseSync(":memory:");
  database.exec("create table audit (what text)");
  const pool = { write: async (_: unknown, run: (db: unknown, commit: object) => unknown) => run(database, {}) };
  const warn = vi.fn<Log["warn"]>();
  const queries = [["insert into audit values (?)", Buffer.from("x")]];
  const call = readCall(writeText({ type: "write", key: null, queries, isOfCommand: true }));
  await handleWorkerCall(pool as never, call, null, new WorkerTexts({ warn }));
  expect([database.prepare("select typeof(what) as type from audit").all(), warn.mock.calls]).toEqual([
    [{ type: "blob" }],
    [],
  ]);
});

it("the host logs that a read of a job compares a number with a text column", async () => {
  const database = new DatabaseSync(":memory:");
  onTestFinished(() => database.close());
  database.exec("create table audit (what text)");
  const pool = { read: async (_: unknown, run: (db: unknown, seen: object) => unknown) => run(database, {}) };
  const warn = vi.fn<Log["warn"]>();
  const call = { type: "read", consistency: "local", queries: [["select 1 from audit where what = ?", 16]] } as const;
  await handleWorkerCall(pool as never, call, null, new WorkerTexts({ warn }));
  expect(warn.mock.calls.map(([fields]) => fields)).toEqual([
    { reason: expect.stringContaining("column what is compared with '5.0'") },
  ]);
});

it("the stack of a statement that the host refuses leads to the line of the worker", async () => {
  const error = { code: "HS_WRITE_DENIED", details: { reason: "no such column: $& price" } } as const;
  const client: WorkerClient = new WorkerClient(parsePoolId("main"), (message) => {
    if (message.type === "request") setImmediate(() => client.hear({ type: "failed", id: message.id, error }));
  });
  const calls = [client.read("local", "select price from t"), client.write(null, "update t set price = 1")];
  for (const result of await Promise.allSettled(calls)) {
    const { stack = "" } = (result as PromiseRejectedResult).reason as Error;
    expect(stack).toMatch(/^HotspareError: .*no such column: \$& price\n/);
    expect(nearestPlace({ stack })).toContain(import.meta.filename);
  }
});

it("a worker warns of a constant key that is replayed twice, and not of the key of a job that is tried again", async () => {
  const warned: unknown[] = [];
  const client: WorkerClient = new WorkerClient(
    parsePoolId("main"),
    (message) => {
      const value = { value: [], lsn: 1, replayed: true };
      if (message.type === "request") client.hear({ type: "done", id: message.id, value });
    },
    (notice) => void warned.push(notice),
  );
  for (const id of [7, 7, 7]) await client.write(`mail ${id}`, "delete from t");
  for (let count = 0; count < 3; count += 1) await client.write("save", "delete from t");
  const place = expect.stringContaining(import.meta.filename);
  expect(warned).toEqual([{ type: "key", place, reason: expect.stringContaining('"save" never changes') }]);
});

/** The pool as JavaScript sees it, where nothing prevents these slips. */
interface Untyped {
  read(consistency: "local", ...queries: readonly unknown[]): Promise<Anything>;
}
type Anything = [Anything, ...Anything[]] & { readonly name: unknown };

/** Returns a client whose reads give the next of these rows, and the lines that its warnings name. */
function reading(...results: readonly (readonly object[])[]) {
  const [lines, left] = [[] as string[], [...results]];
  const source = readFileSync(import.meta.filename, "utf8").split("\n");
  const pool: WorkerClient = new WorkerClient(
    parsePoolId("main"),
    (message) => {
      const value = [left.length > 1 ? left.shift() : left[0]];
      if (message.type === "request") pool.hear({ type: "done", id: message.id, value });
    },
    (notice) => {
      if (notice.type === "misread") lines.push(source[Number(/:(\d+)/.exec(notice.place)?.[1]) - 1]?.trim() ?? "");
    },
  );
  return { pool: pool as unknown as Untyped, lines };
}

it("a worker names the line that takes the lists of a read for its rows, or for a row, once", async () => {
  const { pool, lines } = reading([{ name: "a" }, { name: "b" }]);
  const seen: unknown[] = [];
  for (let round = 0; round < 2; round += 1) {
    const users = await pool.read("local", "select 1");
    seen.push(users.length);
    const [user] = await pool.read("local", "select 2");
    seen.push(user.name);
    const found = await pool.read("local", ["select ?", round]);
    seen.push(found[0].name);
  }
  expect(lines).toEqual(["seen.push(users.length);", "seen.push(user.name);", "seen.push(found[0].name);"]);
});

it("a worker names each place with that slip, although all have the same statement", async () => {
  const { pool, lines } = reading([{ name: "a" }]);
  const seen: unknown[] = [];
  const [{ name }] = await pool.read("local", "select 1");
  const [user] = await pool.read("local", "select 1");
  seen.push(name, user.name);
  const [row]: unknown[] = await pool.read("local", "select 1");
  if (row) seen.push(true);
  expect(lines).toEqual([
    expect.stringMatching(/^const \[\{ name/),
    "seen.push(name, user.name);",
    "if (row) seen.push(true);",
  ]);
});

it("a worker finds that slip also if the first read has no row", async () => {
  const { pool, lines } = reading([], [{ name: "a" }]);
  for (let round = 0; round < 2; round += 1) {
    const [user] = await pool.read("local", "select 1");
    expect(user.name).toBeUndefined();
  }
  expect(lines).toEqual(["expect(user.name).toBeUndefined();"]);
});

it("a worker does not warn of code that reads the lists as they are", async () => {
  const { pool, lines } = reading([{ name: "a", length: 1 }]);
  const [rows] = await pool.read("local", "select 1");
  expect([rows.length, rows[0].name]).toEqual([1, "a"]);
  const [found]: (Anything | undefined)[] = await pool.read("local", "select 1");
  if (!found) throw new Error("TypeScript demands this test");
  expect(found[0].name).toBe("a");
  const lists = await pool.read("local", "select 2");
  expect([lists[0].length, lists[0][0].name, lists.at(0)?.length]).toEqual([1, "a", 1]);
  const statements = ["select 3"];
  const each = await pool.read("local", ...statements);
  expect(each.map((list) => list.length)).toEqual([1]);
  expect(lines).toEqual([]);
});
