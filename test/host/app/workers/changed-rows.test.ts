/** A reader that reads only the reported rows again must end with the current state. */
import { DatabaseSync } from "node:sqlite";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { PURGE_KEYS } from "../../../../host/store/idempotency-keys.ts";
import { ChangedRows } from "../../../../host/app/workers/changed-rows.ts";
import type { ChangedTable } from "../../../../host/app/change.ts";
import type { Sha256 } from "../../../../shared/ids.ts";
import type { Operation } from "../../../../shared/formats/journal/record.ts";

const TABLES = ["a", "b"] as const;
type Step =
  | { readonly type: "commit"; readonly statements: readonly string[] }
  | { readonly type: "schema" | "restore" | "told" };

const key = fc.integer({ min: 1, max: 8 });
const statement = fc
  .record({ table: fc.constantFrom(...TABLES), key, other: key, shape: fc.nat(4) })
  .map(({ table, key: k, other, shape }) =>
    [
      `insert or replace into ${table} values (${k}, ${other})`,
      `update ${table} set v = v + 1 where k >= ${k}`,
      `update or replace ${table} set k = ${other} where k = ${k}`,
      `delete from ${table} where k = ${k}`,
      `delete from ${table}`,
    ].at(shape)!,
  );
const step: fc.Arbitrary<Step> = fc.oneof(
  { weight: 6, arbitrary: fc.record({ type: fc.constant("commit" as const), statements: fc.array(statement) }) },
  { weight: 3, arbitrary: fc.constant({ type: "told" as const }) },
  { weight: 1, arbitrary: fc.constantFrom({ type: "schema" as const }, { type: "restore" as const }) },
);

/** A worker that keeps each row in memory. */
class Reader {
  readonly #database: DatabaseSync;
  rows = new Map<string, unknown>();

  constructor(database: DatabaseSync) {
    this.#database = database;
    this.hear(null);
  }

  hear(tables: readonly ChangedTable[] | null): void {
    for (const { table, keys } of tables ?? TABLES.map((name) => ({ table: name, keys: null }))) {
      if (keys === null) this.#readAll(table);
      else for (const [k] of keys) this.#keep(table, k, this.#row(table, k as number));
    }
  }

  #readAll(table: string): void {
    for (const place of this.rows.keys()) if (place.startsWith(`${table} `)) this.rows.delete(place);
    for (const row of this.#database.prepare(`select * from ${table}`).all()) this.#keep(table, row["k"], row);
  }

  #row(table: string, k: number): unknown {
    return this.#database.prepare(`select * from ${table} where k = ?`).get(k);
  }

  #keep(table: string, k: unknown, row: unknown): void {
    if (row === undefined) this.rows.delete(`${table} ${String(k)}`);
    else this.rows.set(`${table} ${String(k)}`, row);
  }
}

function recorded(database: DatabaseSync, statements: readonly string[]): readonly Operation[] {
  const session = database.createSession();
  for (const sql of statements) database.exec(sql);
  const changeset = session.changeset();
  session.close();
  return changeset.length === 0 ? [] : [{ type: "changes", schema: "" as Sha256, changeset }];
}

const sql = (text: string): Operation => ({ type: "sql", sql: text, parameters: [] });

describe("the changes that a worker receives", () => {
  it("are enough to know all rows, whenever it receives them, and however few rows are named", async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 30 }), fc.integer({ min: 1, max: 6 }), (steps, keys) => {
        const database = new DatabaseSync(":memory:");
        for (const table of TABLES) database.exec(`create table ${table} (k integer primary key, v)`);
        const pending = new ChangedRows({ keys, characters: 1000 });
        const reader = new Reader(database);
        for (const each of [...steps, { type: "told" } as const]) {
          // Like a host: collects the changes once for all workers, then passes them to each.
          const now = new ChangedRows({ keys, characters: 1000 });
          if (each.type === "commit") now.apply(recorded(database, each.statements));
          if (each.type === "schema") {
            database.exec("delete from a");
            now.apply([sql("delete from a")]);
          }
          if (each.type === "restore") {
            database.exec("delete from b; insert into b values (99, 1)");
            now.apply(null);
          }
          pending.merge(now);
          if (each.type === "told") reader.hear(pending.take());
        }
        const state = new Reader(database);
        database.close();
        expect(reader.rows).toEqual(state.rows);
      }),
      { numRuns: 300 },
    );
  });

  it("name a row once, and contain nothing twice", () => {
    const database = new DatabaseSync(":memory:");
    database.exec("create table a (k integer primary key, v); create table hs_commit (lsn integer primary key)");
    const rows = new ChangedRows();
    rows.apply(recorded(database, ["insert into a values (1, 1)", "insert into hs_commit values (1)"]));
    rows.apply(recorded(database, ["update a set v = 2"]));
    rows.apply([{ type: "mark" }, sql(PURGE_KEYS)]);
    expect(rows.take()).toEqual([{ table: "a", keys: [[1]] }]);
    expect([rows.isEmpty, rows.take()]).toEqual([true, []]);
  });

  it("name a whole table when its keys are long", () => {
    const database = new DatabaseSync(":memory:");
    database.exec("create table a (k text primary key not null)");
    const rows = new ChangedRows();
    rows.apply(recorded(database, ["insert into a values ('short'), (hex(zeroblob(40000)))"]));
    rows.apply(recorded(database, ["insert into a values ('another')"]));
    expect(rows.take()).toEqual([{ table: "a", keys: null }]);
  });

  it("name everything when a change set cannot be read", () => {
    const rows = new ChangedRows();
    rows.apply([{ type: "changes", schema: "" as Sha256, changeset: new Uint8Array([1, 2, 3]) }]);
    expect([rows.isEmpty, rows.take(), rows.isEmpty]).toEqual([false, null, true]);
  });
});
