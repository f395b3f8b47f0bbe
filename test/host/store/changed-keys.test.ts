import { DatabaseSync } from "node:sqlite";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { readChangedKeys, type RowKey } from "../../../host/store/changes/changed-keys.ts";
import type { Parameter } from "../../../host/store/sqlite/db.ts";

const TABLES = `
  create table numbers (k integer primary key, v);
  create table texts (v, k text primary key not null);
  create table pairs (b text not null, v, a integer not null, primary key (a, b)) without rowid;
  create table anything (k any primary key not null, v any) strict;
  create table "odd name" (k integer primary key, v)`;

/** Returns the change set that SQLite records for `sql` on these rows. */
function changesetOf(sql: string, ...parameters: readonly Parameter[]): Uint8Array {
  const database = new DatabaseSync(":memory:");
  database.exec(TABLES);
  database.exec("insert into numbers values (1, 'a'), (2, 'b'); insert into pairs (a, b, v) values (1, 'x', 0)");
  const session = database.createSession();
  if (parameters.length > 0) database.prepare(sql).run(...parameters);
  else database.exec(sql);
  return session.changeset();
}

function keysIn(changeset: Uint8Array): readonly (readonly [string, RowKey])[] {
  const found: (readonly [string, RowKey])[] = [];
  readChangedKeys(changeset, (table, key) => found.push([table, key]));
  return found;
}

describe("the keys in a change set of SQLite", () => {
  it.each<[string, string, readonly (readonly [string, RowKey])[]]>([
    ["nothing", "select 1", []],
    ["an insertion", "insert into numbers values (7, 'long')", [["numbers", [7]]]],
    ["an update", "update numbers set v = null where k = 2", [["numbers", [2]]]],
    ["a deletion", "delete from numbers where k = 1", [["numbers", [1]]]],
    ["a row that was inserted and deleted", "insert into numbers values (7, 0); delete from numbers where k = 7", []],
    ["a key of two columns, in the order of the key", "update pairs set v = 1", [["pairs", [1, "x"]]]],
    ["a name with a space", 'insert into "odd name" values (3, zeroblob(70000))', [["odd name", [3]]]],
    [
      "several tables",
      "insert into texts (k) values ('é'); delete from pairs",
      [
        ["texts", ["é"]],
        ["pairs", [1, "x"]],
      ],
    ],
  ])("are those of %s", (_, sql, expected) => {
    expect(keysIn(changesetOf(sql))).toEqual(expected);
  });

  it("are the old one and the new one when a key changes", () => {
    const keys = keysIn(changesetOf("update numbers set k = 9 where k = 1"));
    expect(keys.toSorted(([, [a]], [, [b]]) => Number(a) - Number(b))).toEqual([
      ["numbers", [1]],
      ["numbers", [9]],
    ]);
  });

  it.each<Parameter>([
    0,
    -1,
    2 ** 53 - 1,
    2n ** 53n,
    -(2n ** 63n),
    1.5,
    "",
    "a\0b",
    "\u{feff}mark",
    new Uint8Array([0, 255]),
  ])("have the type and all digits of %s", (key) => {
    expect(keysIn(changesetOf("insert into anything values (?, 1)", key))).toEqual([["anything", [key]]]);
  });

  it("are read, or cause an error, without an endless loop for any bytes", async () => {
    const good = changesetOf("update numbers set v = 'longer'; delete from pairs; insert into texts values (1.5, 'k')");
    const damaged = fc
      .tuple(fc.nat(good.length - 1), fc.uint8Array({ minLength: 1, maxLength: 6 }), fc.nat(good.length))
      .map(([at, bytes, length]) => {
        const copy = Uint8Array.from([...good, ...bytes]);
        copy.set(bytes, at);
        return copy.subarray(0, length + bytes.length);
      });
    let refused = 0;
    await fc.assert(
      fc.property(fc.oneof(fc.uint8Array({ maxLength: 200 }), damaged), (bytes) => {
        try {
          readChangedKeys(bytes, () => undefined);
        } catch (error) {
          expect(String(error)).toMatch(/malformed before byte \d+$/);
          refused += 1;
        }
      }),
      { numRuns: 3000 },
    );
    expect(refused).toBeGreaterThan(1000);
  });
});
