import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { describe, expect, it } from "vitest";
import { readChanges } from "../../../host/store/changes/read-changes.ts";
import { SqliteConnection } from "../../../host/store/sqlite/connection.ts";
import { SchemaView } from "../../../host/store/schema/schema-view.ts";
import { operationsOf } from "../../../shared/formats/journal/record.ts";
import { dump, hashOf, Replicas, thrownBy, valueOf } from "./replicas.ts";

function holding(table: string, rows: string): Replicas {
  const replicas = new Replicas([{ id: "t", sql: table }]);
  valueOf(replicas.write((db) => db.exec(rows)));
  return replicas;
}

function expectSame({ primary, standby }: Replicas): void {
  expect(dump(primary.file)).toEqual(dump(standby.file));
  expect(hashOf(primary.file)).toBe(hashOf(standby.file));
}

const numbered = (count: number): string =>
  `insert into t with recursive n(i) as (select 1 union all select i + 1 from n where i < ${count}) select i, i, i, 'row ' || i from n`;
const TWO = "create table t (id integer primary key, u integer unique, w integer unique, text text)";

describe("a standby applies rows that exchange unique values", () => {
  it("when two columns rotate in opposite directions", () => {
    using replicas = holding(TWO, numbered(3));
    valueOf(
      replicas.write((db) => db.exec("update t set u = -u, w = -w; update t set u = -u % 3 + 1, w = (-w + 1) % 3 + 1")),
    );
    expectSame(replicas);
  });

  it("when a list moves up by one in one pass", () => {
    using replicas = holding(TWO, numbered(20_000));
    valueOf(replicas.write((db) => db.exec("update t set u = -u; update t set u = 1 - u")));
    expectSame(replicas);
  });

  it("when one write changes more rows than a call can have arguments", () => {
    using replicas = holding(TWO, numbered(150_000));
    valueOf(replicas.write((db) => db.exec("update t set text = upper(text)")));
    expectSame(replicas);
  });

  it("when a table is written again in another order", () => {
    using replicas = holding(TWO, numbered(20_000));
    valueOf(
      replicas.write((db) => {
        db.exec(
          "update t set id = -id; insert into t select 20001 + id, -u, -w, text from t; delete from t where id < 0",
        );
        db.exec("update t set u = -u, w = -w");
      }),
    );
    expectSame(replicas);
  });

  it.each([
    ["with every kind of value", "create table t (id text primary key not null, u unique, a, b real, c blob, d)"],
    [
      "in a table without rowids",
      "create table t (a, id text not null, u unique, b real, c blob, d, primary key (id)) without rowid",
    ],
    [
      "beside generated columns",
      "create table t (g generated always as (u), id text primary key not null, u unique, a, b real, c blob, d, s as (a) stored)",
    ],
    [
      "under an index of an expression",
      "create table t (id text primary key not null, u, a, b real, c blob, d); create unique index i on t (abs(u), a)",
    ],
    [
      "under an index of some rows",
      "create table t (id text primary key not null, u, a, b real, c blob, d); create unique index i on t (u) where d is null",
    ],
  ])("%s", (_, table) => {
    using replicas = holding(
      table,
      `insert into t (id, u, a, b, c, d) values ('x' || char(0) || 'y', 1, 9007199254740993, 2.0, x'00ff', null),
       (cast(x'ff41' as text), 2, cast(x'fe' as text), 0.1, zeroblob(200), null), ('ü', 3, '', -7, 'text', null)`,
    );
    valueOf(replicas.write((db) => db.exec("update t set u = u + 10; update t set u = 14 - u, d = null")));
    expectSame(replicas);
    valueOf(replicas.write((db) => db.exec("delete from t")));
    expectSame(replicas);
  });

  it("when rows change places between two partial indexes, and keep the indexed value", () => {
    using replicas = holding(
      `create table t (id integer primary key, name text, place text);
       create unique index first on t (name) where place = 'first'; create unique index last on t (name) where place = 'last'`,
      "insert into t values (1, 'a', 'first'), (2, 'a', 'last')",
    );
    valueOf(
      replicas.write((db) =>
        db.exec("update t set place = place || '!'; update t set place = iif(place = 'first!', 'last', 'first')"),
      ),
    );
    expectSame(replicas);
    // The newest SQLite resolves two such updates by itself, but that of another host may not.
    const [changes] = operationsOf(replicas.journal.at(-1)!.record);
    const types: string[] = [];
    if (changes?.type === "changes") readChanges(changes.changeset, ({ type }) => types.push(type));
    expect(types).toEqual(["delete", "delete", "insert", "insert"]);
  });

  it("in a table with as many columns as the store accepts", () => {
    const others = Array.from({ length: 996 }, (_, at) => `c${at}`).join(", ");
    using replicas = holding(
      `create table t (id integer primary key, u unique, ${others})`,
      "insert into t (id, u, c995) values (1, 1, 'one'), (2, 2, 'two')",
    );
    valueOf(replicas.write((db) => db.exec("update t set u = -u; update t set u = 3 + u")));
    expect(hashOf(replicas.standby.file)).toBe(hashOf(replicas.primary.file));
  });

  it("when an entry of the schema exchanges them", () => {
    using replicas = holding(TWO, numbered(3));
    const shuffle = "update t set u = -u, w = -w; update t set u = -u % 3 + 1, w = (-w + 1) % 3 + 1";
    replicas.migrate([
      { id: "t", sql: TWO },
      { id: "shuffle", sql: shuffle },
    ]);
    expectSame(replicas);
  });

  it("when the journal of an older version has them in another order", () => {
    using replicas = holding(TWO, numbered(3));
    const { primary, standby, folder } = replicas;
    const file = join(folder, "copy.db");
    using origin = new DatabaseSync(primary.file);
    origin.prepare("vacuum into ?").run(file);
    using copy = new DatabaseSync(file);
    const session = copy.createSession();
    copy.exec("update t set u = -u, w = -w; update t set u = -u % 3 + 1, w = (-w + 1) % 3 + 1");
    const schema = new SchemaView(new SqliteConnection(copy)).fingerprint;
    const [sealed, head] = replicas.seal(1, [{ type: "changes", schema, changeset: session.changeset() }]);
    standby.apply(sealed, head);
    expect(dump(standby.file)["t"]).toEqual(dump(file)["t"]);
  });
});

describe("a table for exchanged unique values", () => {
  it("is refused when it is too wide for SQLite to apply its changes", () => {
    const wide = (count: number): string =>
      `create table t (id integer primary key, ${Array.from({ length: count }, (_, at) => `c${at}`).join(", ")})`;
    using replicas = holding(wide(997), "insert into t (id, c1) values (1, 1)");
    expect(hashOf(replicas.primary.file)).toBe(hashOf(replicas.standby.file));
    expect(thrownBy(() => new Replicas([{ id: "t", sql: wide(998) }])).message).toContain("split it");
  });
});
