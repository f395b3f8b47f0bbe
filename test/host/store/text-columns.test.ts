/** The hint about a number or bytes in a text column must agree with what SQLite stores. */
import { DatabaseSync } from "node:sqlite";
import { expect, onTestFinished, test } from "vitest";
import type { Db, Values } from "../../../host/store/sqlite/db.ts";
import { TextColumns } from "../../../host/store/sqlite/text-columns.ts";

test.each<readonly [string, Values, boolean]>([
  ["insert into t (zip) values (?)", [12_345], true],
  ["insert into t (zip) values (?)", ["12345"], false],
  ["insert into t (zip) values (?)", [12_345n], false],
  ["insert into t (zip) values (?)", [1.5], false],
  ["insert into t (n, zip) values (?, ?)", [7, "x"], false],
  ['INSERT OR REPLACE INTO "t" ("n", ZIP) VALUES (max(?, ?), ?) returning n', [1, 2, 3], true],
  ["insert into t (note, n, zip) values ('a, b?', /* ? */ ?, ?)", [1, "x"], false],
  ["insert into t (note, n, zip) values ('a, b?', /* ? */ ?, ?)", ["1", 2], true],
  ["insert into t (n, note) values (:n, :where)", [{ n: 1, where: 2 }], true],
  ["insert into t (zip, n) values (:zip, ?)", [{ ":zip": "x" }, 2], false],
  ["insert into t (zip) values (cast(? as integer))", [5], false],
  ["insert into t (zip, n) values (?2, ?1)", [5, "x"], false],
  ["insert into t values (?,?,?)", [1, 2, "x"], true],
  ["insert into t values (?, ?, ?)", [1, "2", "x"], false],
  ["update t set n = coalesce(?, n), zip = ? where n = ?", [1, 2, 0], true],
  ["update t set zip = ? where n = ?", ["x", 0], false],
  ["update t set n = zip = ?", [5], false],
  ["update t set (zip, n) = (?, ?)", ["x", 5], false],
  ["insert into t (zip) values (?)", [Buffer.from("hey")], true],
  ["update t set note = :note", [{ note: Buffer.from("hey") }], true],
  ["insert into t (n, zip) values (?, ?)", [Buffer.from("hey"), "x"], false],
  ["select ? as zip", [5], false],
])("%s with %o", (sql, values, isSpoiled) => {
  const database = new DatabaseSync(":memory:");
  onTestFinished(() => database.close());
  database.exec("create table t (n integer, zip text, note varchar(9)); insert into t (n) values (0)");
  const db = database as unknown as Db;
  db.prepare(sql).all(...values);
  const spoiled = db
    .prepare("select 1 from t where zip like '%.0' or note like '%.0' or 'blob' in (typeof(zip), typeof(note))")
    .get();
  expect([new TextColumns().find(sql, values, db) !== null, spoiled !== undefined]).toEqual([isSpoiled, isSpoiled]);
});

test.each<readonly [string, Values, boolean]>([
  ["select 1 from t where zip = ?", [5], true],
  ["select 1 from t where n = ?", [5], false],
  ["select 1 from t as a where a.n > ? and a.zip like :zip", [{ zip: 5 }, 0], true],
  ["select 1 from t where n = ? and zip = ?", [5, "5"], false],
  ["select 1 from t where zip = cast(? as integer)", [5], false],
  ["select 1 from t where zip like ? || '%'", [5], true],
  ["select 1 from t, u where u.zip = ?", [5], false],
  ["select 1 from t join u where u.zip = ?", [5], false],
  ["select 1 where 'INV-' || ? = 'INV-5'", [5], true],
  ["delete from t where zip = ? returning 1", [5], true],
  ["update t set n = ? where zip = ? returning 1", [1, 5], true],
])("the hint agrees with whether %s finds its row for %o", (sql, values, isMissed) => {
  const database = new DatabaseSync(":memory:");
  onTestFinished(() => database.close());
  database.exec("create table t (n integer, zip text); insert into t values (5, '5')");
  database.exec("create table u (zip integer); insert into u values (5)");
  const db = database as unknown as Db;
  const rows = db.prepare(sql).all(...values);
  expect([new TextColumns().find(sql, values, db) !== null, rows.length === 0]).toEqual([isMissed, isMissed]);
});

test("the cure for bytes in a text column keeps a hash whole", () => {
  const database = new DatabaseSync(":memory:");
  onTestFinished(() => database.close());
  database.exec("create table t (pw text)");
  const hint = new TextColumns().find(
    "insert into t (pw) values (?)",
    [Buffer.of(0x05, 0xff)],
    database as unknown as Db,
  );
  expect(hint).toMatch(/For a hash.* a blob column, or buffer.toString\("hex"\)/);
});
