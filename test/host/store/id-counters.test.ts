import { describe, expect, it } from "vitest";
import { dump, errorOf, hashOf, Replicas, thrownBy, valueOf } from "./replicas.ts";
import type { SchemaEntry } from "../../../host/store/schema/schema-entries.ts";

const TABLE: SchemaEntry = { id: "t", sql: "create table t (id integer primary key autoincrement, v text)" };

/** Returns a pool with the newest record format. */
function raised(...schema: readonly SchemaEntry[]): Replicas {
  const replicas = new Replicas();
  replicas.publish({ kind: "format", header: replicas.header(0), format: { writeVersion: 2 } });
  replicas.migrate(schema);
  return replicas;
}

function expectSame({ primary, standby }: Replicas): void {
  expect(dump(primary.file)).toEqual(dump(standby.file));
  expect(hashOf(primary.file)).toBe(hashOf(standby.file));
}

const insert = (replicas: Replicas): unknown =>
  valueOf(replicas.write((db) => Number(db.prepare("insert into t (v) values ('x')").run().lastInsertRowid)));

describe("an autoincrement key", () => {
  it("is never used again, even if its row was inserted and deleted within one record", () => {
    using replicas = raised(TABLE);
    expect(insert(replicas)).toBe(1);
    valueOf(replicas.write((db) => db.exec("insert into t (v) values ('a'), ('b'); delete from t")));
    expectSame(replicas);
    expect(dump(replicas.standby.file)["sqlite_sequence"]).toEqual(["text:74,integer:33"]);
    expect(insert(replicas)).toBe(4);
    expectSame(replicas);
  });

  it("is the same on each host after keys were moved, rows rolled back and the counter was set by the schema", () => {
    using replicas = raised(TABLE, { id: "begin", sql: "insert into sqlite_sequence values ('t', 1000)" });
    expect(insert(replicas)).toBe(1001);
    valueOf(replicas.write((db) => db.exec("update t set id = 5000")));
    expectSame(replicas);
    errorOf(
      replicas.write((db) => {
        db.exec("insert into t (v) values ('gone')");
        throw new Error("no");
      }),
    );
    expect(insert(replicas)).toBe(5001);
    replicas.migrate([
      TABLE,
      { id: "begin", sql: "insert into sqlite_sequence values ('t', 1000)" },
      { id: "renamed", sql: "alter table t rename to t2; insert into t2 (v) values (random())" },
    ]);
    expectSame(replicas);
  });

  it.each([
    ["the last possible one", "9223372036854775807"],
    ["too close to the last one for the rows of a write", "9223372036854775800"],
  ])("is refused when it is %s, instead of a misleading error of SQLite later", (_, id) => {
    using replicas = raised(TABLE);
    const last = errorOf(replicas.write((db) => db.exec(`insert into t values (${id}, 'x')`)));
    expect(last.message).toContain("leaves too few for the next rows");
    expect(insert(replicas)).toBe(1);
    expectSame(replicas);
  });

  it.each([
    ["null", "update sqlite_sequence set seq = (select max(id) from t)"],
    ["text", "update sqlite_sequence set seq = 'many'"],
    ["the last of all", "update sqlite_sequence set seq = 9223372036854775807"],
    ["there twice", "insert into sqlite_sequence values ('t', 7)"],
  ])("is refused when a schema entry sets its counter to an invalid value: %s", (_, sql) => {
    const filled = { id: "filled", sql: "insert into t (v) values ('gone'); delete from t" };
    using replicas = raised(TABLE, filled);
    const refusal = thrownBy(() => replicas.migrate([TABLE, filled, { id: "set", sql }]));
    expect(refusal).toMatchObject({ code: "HS_SCHEMA_REFUSED" });
    expect(refusal.message).toContain("t must have exactly one counter");
    expect(insert(replicas)).toBe(2);
    expectSame(replicas);
  });

  it("keeps the counter that a schema entry sets, even beside a table with a real key", () => {
    const begin = "create table r (x real primary key not null); insert into sqlite_sequence values ('t', 1000)";
    using replicas = raised(TABLE, { id: "begin", sql: begin });
    expect(insert(replicas)).toBe(1001);
    expectSame(replicas);
  });

  it("is refused while an older host could take over", () => {
    expect(thrownBy(() => new Replicas([TABLE])).message).toContain("hotspare upgrade finish");
  });

  it("waits for the end of the upgrade if its entry is marked as the refusal says", () => {
    const [, version] = /records: (\d+)/.exec(thrownBy(() => new Replicas([TABLE])).message) ?? [];
    const entries = [{ ...TABLE, records: Number(version) }];
    using replicas = new Replicas(entries);
    replicas.publish({ kind: "format", header: replicas.header(0), format: { writeVersion: 2 } });
    replicas.migrate(entries);
    expect(insert(replicas)).toBe(1);
  });
});

describe("the id of an inserted row", () => {
  it("is exact, even beyond 2^53", () => {
    using replicas = new Replicas([{ id: "t", sql: "create table t (id integer primary key, v text)" }]);
    const ids = valueOf(
      replicas.write((db) => {
        const first = db.prepare("insert into t (v) values ('x')").run();
        const next = db.prepare("insert into t values (9007199254740993, 'y')").run();
        return [first, String(next.lastInsertRowid)];
      }),
    );
    expect(ids).toEqual([{ changes: 1, lastInsertRowid: 1 }, "9007199254740993"]);
  });
});
