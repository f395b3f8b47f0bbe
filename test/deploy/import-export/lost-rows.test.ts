/** What `hotspare undo` finds and puts back, by the kind of table and of mistake. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { expect, onTestFinished, test } from "vitest";
import { findLostRows } from "../../../deploy/cli/import-export/undo/lost-rows.ts";
import { putRowsBack } from "../../../deploy/cli/import-export/undo/put-rows-back.ts";

interface Undone {
  readonly lost: ReturnType<typeof findLostRows>;
  readonly back: number;
  readonly rows: readonly unknown[];
}

/** Makes a database, a mistake in it, and undoes that. */
function undo(before: string, mistake: string, select: string, withChanges = false): Undone {
  const folder = mkdtempSync(join(tmpdir(), "hotspare-lost-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const past = new DatabaseSync(join(folder, "past.db"));
  past.exec(before);
  past.close();
  const db = new DatabaseSync(join(folder, "now.db"));
  onTestFinished(() => db.close());
  db.exec(`${before};${mistake}`);
  db.prepare("attach ? as past").run(join(folder, "past.db"));
  const lost = findLostRows(db, null).filter((one) => one.isDropped || one.deleted + one.changed > 0);
  db.exec("begin immediate; pragma defer_foreign_keys = on");
  const back = putRowsBack(db, lost, withChanges);
  db.exec("commit");
  return {
    lost,
    back,
    rows: db
      .prepare(select)
      .all()
      .flatMap((row) => Object.values(row)),
  };
}

const ORDERS = "create table o (id integer primary key, t text); insert into o values (1, 'a'), (2, 'b'), (3, 'c')";
const SETTINGS = "create table s (name, value); insert into s values ('vat', 19), ('vat', 19), ('shop', 'x')";
const CHILD = `create table a (id integer primary key, p references p); create table p (id integer primary key);
  insert into p values (1); insert into a values (1, 1)`;
const LINES = `create table o (id integer primary key, customer, total, status); create table l (id integer primary key, o references o, item);
  insert into o values (1, 'ann', 5, 'new'), (2, 'bob', 6, 'new'); insert into l values (1, 1, 'pen'), (2, 2, 'tea')`;
const UNIQUE = "create table c (id integer primary key, mail unique); insert into c values (1, 'm'), (2, 'n')";
const WORDS = "create virtual table f using fts5(t); insert into f (t) values ('one word'), ('two words')";

test.each([
  [
    "deleted rows come back, and later ones stay",
    ORDERS,
    "delete from o where id < 3; insert into o values (9, 'z')",
    "select t from o order by id",
    ["a", "b", "c", "z"],
  ],
  [
    "a row of an R-Tree comes back",
    "create virtual table r using rtree(id, a, b); insert into r values (1, 0, 1), (2, 0, 2), (3, 0, 3)",
    "delete from r where id = 1",
    "select id from r order by id",
    [1, 2, 3],
  ],
  ["a dropped table comes back", ORDERS, "drop table o", "select t from o order by id", ["a", "b", "c"]],
  [
    "a changed row without a key stays as it is",
    SETTINGS,
    "update s set value = 21 where name = 'shop'",
    "select value from s order by rowid",
    [19, 19, 21],
  ],
  [
    "one of two equal rows comes back",
    SETTINGS,
    "delete from s where rowid = 1",
    "select value from s order by rowid",
    [19, 19, "x"],
  ],
  ["rows refer to others that come back later", CHILD, "delete from a; delete from p", "select p from a", [1]],
  [
    "a row whose unique value somebody else has now stays away",
    UNIQUE,
    "delete from c; insert into c values (7, 'm')",
    "select mail from c order by id",
    ["n", "m"],
  ],
  [
    "a row stays away if a newer one has the key to which it refers, which the program has chosen",
    LINES.replace("id integer primary key, customer", "id int primary key, customer"),
    "delete from l; delete from o; insert into o values (1, 'eve', 7, 'new')",
    "select item from l",
    ["tea"],
  ],
  [
    "a row comes back although the one to which it refers has changed",
    LINES,
    "delete from l; update o set status = 'paid'",
    "select item from l order by id",
    ["pen", "tea"],
  ],
  [
    "a full-text table gets its rows back",
    WORDS,
    "delete from f where rowid = 1",
    "select t from f where f match 'word'",
    ["one word"],
  ],
])("undo compares the rows of past and present: %s", (_, before, mistake, select, expected) => {
  expect(undo(before, mistake, select).rows).toEqual(expected);
});

test("undo counts a key that a newer row has as a change, which only --changed undoes", () => {
  const mistake = "delete from o; insert into o values (1, 'new')";
  const careful = undo(ORDERS, mistake, "select t from o order by id");
  expect(careful).toMatchObject({ lost: [{ deleted: 2, changed: 1 }], back: 2, rows: ["new", "b", "c"] });
  expect(undo(ORDERS, mistake, "select t from o order by id", true)).toMatchObject({ back: 3, rows: ["a", "b", "c"] });
});
