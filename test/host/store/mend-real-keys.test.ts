import { DatabaseSync } from "node:sqlite";
import { describe, expect, it } from "vitest";
import type { Write } from "../../../host/store/store.ts";
import { dump, errorOf, Replicas, thrownBy, valueOf } from "./replicas.ts";
import type { Db } from "../../../host/store/sqlite/db.ts";

/** Tables with a column `amount` in their key, and the rows 1, 2 and 3.5. */
const TABLES: Readonly<Record<string, string>> = {
  plain: "amount real primary key not null, n integer)",
  doubles: "amount double precision primary key not null, n integer)",
  floats: "amount float primary key, n integer) without rowid",
  strictly: "amount real primary key not null, n integer) strict",
  "of a place": "amount real not null, n integer, place text default 'é', primary key (place, amount)) without rowid",
  'from "to"': 'amount real not null, n integer, "to ""x""" real not null default 7, primary key (amount, "to ""x"""))',
};
const names = Object.keys(TABLES).map((name) => `"${name.replaceAll('"', '""')}"`);
const everywhere = (sql: string): string => names.map((name) => sql.replaceAll("price", name)).join("; ");
const SCHEMA = Object.values(TABLES)
  .map((columns, index) => `create table ${names[index]} (${columns}`)
  .join("; ");
const ROWS = everywhere("insert into price (amount, n) values (1, 10), (2, 20), (3.5, 35)");

/** Concurrent statements of clients for each table. */
const BATCHES: readonly (readonly [string, readonly string[]])[] = [
  [
    "a row comes and changes",
    ["insert into price (amount, n) values (5, 1)", "update price set n = 2 where amount = 5"],
  ],
  ["a row comes and goes", ["insert into price (amount, n) values (5, 1)", "delete from price where amount = 5"]],
  [
    "a row comes twice",
    [
      "insert into price (amount, n) values (5, 1); delete from price where amount = 5",
      "insert into price (amount, n) values (5, 3)",
    ],
  ],
  [
    "a new row is upserted twice",
    [
      "insert into price (amount, n) values (5, 1) on conflict do update set n = n + 1",
      "insert into price (amount, n) values (5, 1) on conflict do update set n = n + 1",
    ],
  ],
  ["a row is replaced", ["replace into price (amount, n) values (2, 9)"]],
  ["a row is replaced by an equal one", ["replace into price (amount, n) values (2, 20)"]],
  [
    "a row goes and comes back in one write",
    ["delete from price where amount = 2; insert into price (amount, n) values (2, 8)"],
  ],
  ["a row goes, comes back and goes", ["replace into price (amount, n) values (2, 9)", "delete from price"]],
  [
    "a row takes the key of one that went",
    [
      "delete from price where amount = 2; update price set amount = 2 where amount = 1",
      "replace into price (amount, n) values (1, 7)",
    ],
  ],
  [
    "two rows take a free key in turn",
    [
      "update price set amount = 5 where amount = 1; delete from price where amount = 5",
      "insert into price (amount, n) values (5, 6)",
    ],
  ],
  [
    "the key is 0, and then -0",
    ["insert into price (amount, n) values (0, 1)", "replace into price (amount, n) values (-0.0, 2)"],
  ],
];

const writesOf = (batch: readonly string[]): readonly Write[] =>
  batch.map((sql) => ({ key: null, run: (db: Db) => db.exec(everywhere(sql)) }));

function replicasWithRows(): Replicas {
  const replicas = new Replicas([{ id: "prices", sql: SCHEMA }]);
  replicas.write((db) => db.exec(ROWS));
  return replicas;
}

/** A copy without the correction, as in earlier versions. */
function plainCopy(): DatabaseSync {
  const database = new DatabaseSync(":memory:");
  database.exec(`${SCHEMA}; ${ROWS}`);
  return database;
}

const changesIn = ({ journal }: Replicas) =>
  journal
    .flatMap(({ record }) => (record.kind === "batch" ? record.operations : []))
    .filter((operation) => operation.type === "changes");

/** The primary commits `batch`, and the standby receives what an earlier version would have published. */
function followUnmended(replicas: Replicas, batch: readonly string[]): void {
  using database = plainCopy();
  const session = database.createSession();
  for (const sql of batch) database.exec(everywhere(sql));
  const open = replicas.primary.begin(replicas.nextLsn, replicas.logTimeMs);
  for (const write of writesOf(batch)) open.execute(write);
  open.seal();
  const { schema } = changesIn(replicas)[0]!;
  const [sealed, head] = replicas.seal(open.commits, [{ type: "changes", schema, changeset: session.changeset() }]);
  open.commit(head);
  replicas.standby.apply(sealed, head);
}

describe("a standby follows a table whose real key holds a whole number when", () => {
  it.each(BATCHES)("%s", (_, batch) => {
    using replicas = replicasWithRows();
    for (const outcome of replicas.batch(...writesOf(batch))) valueOf(outcome);
    expect(dump(replicas.standby.file)).toEqual(dump(replicas.primary.file));
    using earlier = plainCopy();
    const published = changesIn(replicas).slice(1);
    expect(published.every(({ changeset }) => earlier.applyChangeset(changeset))).toBe(true);
  });

  it.each(BATCHES)("%s, in a journal of an earlier version", (_, batch) => {
    using replicas = replicasWithRows();
    followUnmended(replicas, batch);
    expect(dump(replicas.standby.file)).toEqual(dump(replicas.primary.file));
  });

  it("a refused write has inserted a row and changed it, of which nothing is published", () => {
    using replicas = replicasWithRows();
    const outcome = replicas.write((db) => {
      db.exec(everywhere("insert into price (amount, n) values (5, 1); update price set n = 2 where amount = 5"));
      throw new Error("undone");
    });
    expect(errorOf(outcome).message).toBe("undone");
    expect(replicas.journal.at(-1)?.record).toMatchObject({ operations: [] });
  });
});

const EQUAL = [
  "a replaced row has other values than an equal one",
  "update price set n = 9 where amount = 2",
  "replace into price (amount, n) values (2, 20)",
];

/** From version 3.54 on SQLite sees that such a write changes nothing, as with any other key. A copy gets nothing then. */
function publishesEqualRow(): boolean {
  using database = new DatabaseSync(":memory:");
  database.exec("create table price (amount real primary key, n); insert into price values (2, 20)");
  using session = database.createSession();
  database.exec("replace into price values (2, 20)");
  return session.changeset().length > 0;
}

describe("a copy with real keys still notices that it has diverged when", () => {
  it.each([
    [
      "a row is there already",
      "insert into price (amount, n) values (5, 9)",
      "insert into price (amount, n) values (5, 1)",
    ],
    ["a row has other values", "update price set n = 9 where amount = 2", "update price set n = 21 where amount = 2"],
    [
      "a replaced row has other values",
      "update price set n = 9 where amount = 2",
      "replace into price (amount, n) values (2, 21)",
    ],
    ...(publishesEqualRow() ? [EQUAL] : []),
    ["a row is missing", "delete from price where amount = 2", "update price set n = 21 where amount = 2"],
  ])("%s", (_, spoil, write) => {
    using replicas = replicasWithRows();
    using database = new DatabaseSync(replicas.standby.file);
    database.exec(everywhere(spoil));
    expect(thrownBy(() => followUnmended(replicas, [write])).code).toBe("HS_STORE_DIVERGED");
  });
});
