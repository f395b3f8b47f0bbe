/**
 * Indexes whose triggers do not cover every change of the indexed rows. New schemas with such an index are refused; these
 * pools have them since an earlier version, which published their definitions.
 */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { SchemaEntry } from "../../../host/store/schema/schema-entries.ts";
import type { Db } from "../../../host/store/sqlite/db.ts";
import type { SqliteStore } from "../../../host/store/sqlite-store.ts";
import { errorOf, hashOf, Replicas, thrownBy, valueOf } from "./replicas.ts";

/** Returns a pool in which an earlier version has created `sql`. */
function pool(...sql: readonly string[]): Replicas {
  const replicas = new Replicas();
  replicas.publish({ kind: "format", header: replicas.header(0), format: { writeVersion: 2 } });
  const operations = [{ type: "sql", sql: sql.join(";\n"), parameters: [] }] as const;
  replicas.publish({ kind: "batch", header: replicas.header(0), operations });
  return replicas;
}

const rowsOf = (store: SqliteStore, sql: string): readonly unknown[] =>
  store.read((db) =>
    db
      .prepare(sql)
      .all()
      .map((row) => Object.values(row).join(" ")),
  );

function expectRows({ primary, standby }: Replicas, sql: string, rows: readonly unknown[]): void {
  for (const store of [primary, standby]) expect(rowsOf(store, sql)).toEqual(rows);
  expect(hashOf(standby.file)).toBe(hashOf(primary.file));
}

/** Runs each text as a write of one batch. */
const commit = (replicas: Replicas, ...writes: readonly string[]): void =>
  replicas.batch(...writes.map((sql) => ({ key: null, run: (db: Db) => db.exec(sql) }))).forEach(valueOf);

const NOTES = "create table notes (id integer primary key, title text not null unique, body text, public integer)";
const SEARCH = "create virtual table search using fts5 (title, body, content = notes, content_rowid = id)";
const ADD = "insert into search (rowid, title, body) values (new.id, new.title, new.body);";
const REMOVE = "insert into search (search, rowid, title, body) values ('delete', old.id, old.title, old.body);";
const INSERT = `create trigger ni after insert on notes begin ${ADD} end`;
const UPDATE = `create trigger nu after update on notes begin ${REMOVE} ${ADD} end`;
const DELETE = `create trigger nd after delete on notes begin ${REMOVE} end`;
const TWO = "insert into notes values (1, 'one', 'apple', 0), (2, 'two', 'pear', 0)";

const find = (words: string): string => `select rowid from search where search match '${words}' order by rowid`;

describe("a standby has the same index as the primary", () => {
  it("without a trigger for updates, if a row is deleted and comes back in one write", () => {
    using replicas = pool(NOTES, SEARCH, INSERT, DELETE);
    commit(replicas, TWO);
    commit(replicas, "delete from notes where id = 1; insert into notes values (1, 'one', 'plum', 0)");
    expectRows(replicas, find("plum"), ["1"]);
    expectRows(replicas, find("apple"), []);
  });

  it("without a trigger for deletions, if rows get new unique titles in one batch", () => {
    using replicas = pool(NOTES, SEARCH, INSERT, UPDATE);
    commit(replicas, TWO);
    const rename = (id: number): string => `update notes set title = 'new${id}', body = 'plum' where id = ${id}`;
    commit(replicas, rename(1), rename(2));
    expectRows(replicas, find("apple OR pear"), []);
    expectRows(replicas, find("plum"), ["1", "2"]);
  });

  it("without a trigger for insertions, if a draft is added and made public in one batch", () => {
    using replicas = pool(
      NOTES,
      SEARCH,
      `create trigger nu after update on notes when new.public and not old.public begin ${ADD} end`,
    );
    commit(replicas, TWO, "update notes set public = 1 where id = 2");
    expectRows(replicas, find("apple OR pear"), ["2"]);
  });

  it("with a trigger for updates of one column, if another one changes", () => {
    using replicas = pool(NOTES, SEARCH, INSERT, UPDATE.replace("update on", "update of body on"), DELETE);
    commit(replicas, TWO);
    commit(replicas, "update notes set title = 'three' where id = 1", "update notes set title = 'four' where id = 2");
    expectRows(replicas, find("one OR two"), ["1", "2"]);
    // The update names the column, whose value stays.
    commit(replicas, "update notes set title = 'five', body = body where id = 1");
    expectRows(replicas, find("five"), ["1"]);
  });

  it("with the boxes of an R-Tree", () => {
    using replicas = pool(
      "create table places (id integer primary key, name unique, x)",
      "create virtual table boxes using rtree (id, least, most)",
      "create trigger pi after insert on places begin insert into boxes values (new.id, new.x, new.x); end",
      "create trigger pu after update on places begin update boxes set least = new.x, most = new.x where id = new.id; end",
    );
    commit(replicas, "insert into places values (1, 'a', 1), (2, 'b', 2)");
    commit(replicas, "update places set name = name || '!', x = 10 * x");
    expectRows(replicas, "select * from boxes order by id", ["1 10 10", "2 20 20"]);
  });

  it("without a trigger for updates, if a row moves to another id, beside triggers that act once", () => {
    using replicas = pool(
      NOTES,
      SEARCH,
      INSERT,
      DELETE,
      "create table log (id integer primary key, what text)",
      "create trigger nl after update on notes begin insert into log (what) values (old.id || ' to ' || new.id); end",
    );
    commit(replicas, TWO);
    commit(replicas, "update notes set id = 7 where id = 1");
    expectRows(replicas, find("apple"), ["1"]);
    expectRows(replicas, "select what from log", ["1 to 7"]);
  });

  it("without a trigger for updates, if new rows replace old ones", () => {
    using replicas = pool(NOTES.replace(" unique", ""), SEARCH, INSERT, DELETE);
    commit(replicas, TWO);
    commit(replicas, "insert or replace into notes values (1, 'one', 'plum', 0)");
    expectRows(replicas, find("plum"), ["1"]);
  });

  it("with two triggers for updates, of which the later one fires first", () => {
    using replicas = pool(
      "create table places (id integer primary key, name unique, x)",
      "create virtual table boxes using rtree (id, least, most)",
      "create trigger pi after insert on places begin insert into boxes values (new.id, new.x, new.x); end",
      "create trigger pd after delete on places begin delete from boxes where id = old.id; end",
      "create trigger pu after update on places begin delete from boxes where id = old.id; end",
      "create trigger pv after update on places begin insert or replace into boxes values (new.id, new.x, new.x); end",
    );
    commit(replicas, "insert into places values (1, 'a', 1), (2, 'b', 2)");
    commit(replicas, "update places set name = name || '!'");
    expectRows(replicas, "select * from boxes order by id", []);
  });

  it("if a trigger changes the new row", () => {
    using replicas = pool(
      NOTES,
      SEARCH,
      INSERT,
      DELETE,
      "create trigger na after insert on notes begin update notes set body = 'late' where id = new.id; end",
    );
    commit(replicas, TWO);
    const found = rowsOf(replicas.primary, find("late"));
    expectRows(replicas, find("late"), found);
  });

  it("after an entry of the schema has changed rows", () => {
    using replicas = pool(NOTES, SEARCH, INSERT, UPDATE);
    commit(replicas, TWO);
    replicas.migrate([{ id: "more", sql: "update notes set title = title || '!', body = 'plum'" }]);
    expectRows(replicas, find("apple OR pear"), []);
  });

  it("after a write that was undone", () => {
    using replicas = pool(NOTES, SEARCH, INSERT);
    const undone = replicas.write((db) => {
      db.exec(TWO);
      throw new Error("undone");
    });
    expect(undone.type).toBe("refused");
    commit(replicas, "insert into notes values (1, 'three', 'plum', 0)");
    expectRows(replicas, find("apple OR plum"), ["1"]);
  });
});

/** Tables with an R-Tree and some of the triggers that write it; the name says which. */
const TABLES = ["i", "u", "d", "iu", "id", "ud", "i_of", "id_of"];

const tableWithBoxes = (name: string): string => {
  const add = `insert into ${name}_box values (new.k, new.v, new.v); end;`;
  const remove = `delete from ${name}_box where id = old.k;`;
  return `create table ${name} (k integer primary key, u integer unique, v integer not null, p references ${name} (k) on delete cascade);
    create virtual table ${name}_box using rtree (id, least, most);
    ${name.startsWith("i") ? `create trigger ${name}_1 after insert on ${name} begin ${add}` : ""}
    ${name.includes("u") ? `create trigger ${name}_2 after update on ${name} begin ${remove} ${add}` : ""}
    ${name.includes("of") ? `create trigger ${name}_3 after update of v on ${name} begin ${remove} ${add}` : ""}
    ${name.includes("d") ? `create trigger ${name}_4 after delete on ${name} begin ${remove} end;` : ""}`;
};

const number = fc.integer({ min: 1, max: 5 });
const statement = fc
  .record({
    table: fc.constantFrom(...TABLES),
    shape: fc.constantFrom(
      "insert into T (k, u, v) values (A, B, C)",
      "insert or ignore into T (k, u, v, p) values (A, B, C, B)",
      "insert into T (k, u, v) values (A, B, C) on conflict do update set v = excluded.v",
      "update T set v = C where k = A or u = B",
      "update T set u = B, v = v where k = A",
      "update T set u = -u",
      "update T set u = 6 + u where u < 0",
      "update T set k = B where k = A",
      "delete from T where k = A",
    ),
    values: fc.tuple(number, number, number),
  })
  .map(({ table, shape, values: [a, b, c] }) =>
    shape.replace("T", table).replaceAll("A", `${a}`).replaceAll("B", `${b}`).replaceAll("C", `${c}`),
  );

it("a standby has the boxes of the primary, whatever the writes of a batch do to a row", async () => {
  using replicas = pool(...TABLES.map(tableWithBoxes));
  const boxes = `${TABLES.map((name) => `select '${name}', * from ${name}_box`).join(" union all ")} order by 1, 2`;
  await fc.assert(
    fc.property(
      fc.array(fc.array(statement, { minLength: 1, maxLength: 5 }), { minLength: 1, maxLength: 4 }),
      (writes) => {
        const run = (sql: readonly string[]) => (db: Db) => {
          for (const text of sql) {
            try {
              db.exec(text);
            } catch {
              // A constraint failed; the rest of the write goes on.
            }
          }
        };
        replicas.batch(...writes.map((sql) => ({ key: null, run: run(sql) })));
        expectRows(replicas, boxes, rowsOf(replicas.primary, boxes));
      },
    ),
    { numRuns: 100 },
  );
});

describe("the rows of a standby stay equal to those of the primary", () => {
  it("if a row replaces one with the same unique title, though the index may differ", () => {
    using replicas = pool(NOTES, SEARCH, INSERT, DELETE);
    commit(replicas, TWO);
    commit(
      replicas,
      "insert or replace into notes values (3, 'one', 'plum', 0); update notes set body = 'fig' where id = 3",
    );
    expectRows(replicas, "select id, body from notes order by id", ["2 pear", "3 fig"]);
  });

  it("if a row replaces its parent", () => {
    using replicas = pool(
      "create table nodes (id integer primary key, body, parent references nodes (id) on delete set null)",
      "create virtual table search using fts5 (body)",
      "create trigger ni after insert on nodes begin insert into search (rowid, body) values (new.id, new.body); end",
    );
    commit(replicas, "insert into nodes values (1, 'apple', null), (2, 'pear', 1)");
    commit(replicas, "update or replace nodes set id = 1 where id = 2");
    expectRows(replicas, "select id, body from nodes", ["1 pear"]);
  });
});

describe("a new schema with a full-text table", () => {
  const entries = (...sql: readonly string[]): SchemaEntry[] => sql.map((text, at) => ({ id: `e${at}`, sql: text }));
  const ofUpdate = UPDATE.replace("update on", "update of body on");

  it.each([
    ["for updates", [INSERT, DELETE], "no trigger writes search after update"],
    ["for deletions", [INSERT, UPDATE], "no trigger writes search after delete"],
    ["for insertions", [UPDATE, DELETE], "no trigger writes search after insert"],
    ["for updates of some columns", [INSERT, ofUpdate, DELETE], "trigger nu: it writes search only after an update of"],
  ])("is refused if a trigger is missing: %s", (_, triggers, reason) => {
    using replicas = pool("create table other (id integer primary key)");
    const schema = entries("create table more (id integer primary key)", [NOTES, SEARCH, ...triggers].join(";\n"));
    const error = thrownBy(() => replicas.migrate(schema));
    expect(error).toMatchObject({ code: "HS_SCHEMA_REFUSED", details: { id: "e1" } });
    expect(error.message).toContain(reason);
    expect(thrownBy(() => replicas.standby.rehearse(replicas.standby.pendingSchema(schema))).message).toContain(reason);
  });

  it("is accepted if a later entry adds the missing triggers", () => {
    using replicas = pool("create table other (id integer primary key)");
    replicas.migrate(entries(`${NOTES}; ${SEARCH}; ${INSERT}`, UPDATE, DELETE));
    commit(replicas, TWO);
    expectRows(replicas, find("apple"), ["1"]);
  });

  it("is accepted beside a trigger that later versions refuse", () => {
    const stamp =
      "create trigger ns after insert on notes begin insert into stamps values (strftime('%f', 'subsec')); end";
    const stamped = [NOTES, "create virtual table stamps using fts5 (at)", stamp];
    using replicas = pool(...stamped, "create table reals (id real primary key not null)");
    replicas.migrate(entries("insert into reals values (1); create table other (id integer primary key)"));
    using fresh = pool("create table reals (id real primary key not null)");
    expect(thrownBy(() => fresh.migrate(entries(stamped.join("; ")))).message).toContain("time or random value");
  });

  it("is accepted in a pool that has such an index already, also if it adds only one of the triggers", () => {
    using replicas = pool(NOTES, SEARCH, INSERT);
    replicas.migrate(entries("create table other (id integer primary key)", UPDATE));
    expect(replicas.primary.schema).toEqual(["e0", "e1"]);
  });
});

describe("a full-text index that does not match its table", () => {
  const entries = (...sql: readonly string[]): SchemaEntry[] => sql.map((text, at) => ({ id: `e${at}`, sql: text }));
  const TRIGGERS = [INSERT, UPDATE, DELETE].join("; ");
  const REBUILD = "insert into search (search) values ('rebuild')";
  const COPY = `${NOTES.replace("notes", "next")}; insert into next select * from notes; drop table notes; alter table next rename to notes`;

  it.each([
    ["lets it through", (db: Db) => db.exec("update notes set body = 'plum' where id = 1")],
    ["catches it", (db: Db) => void thrownBy(() => db.exec("delete from notes where id = 1"))],
  ])("fails only the write that meets it, which %s, and ends no host", (_, run) => {
    using replicas = pool(NOTES, TWO, SEARCH, TRIGGERS, "create table other (id integer primary key)");
    const add = (id: number) => ({ key: null, run: (db: Db) => db.exec(`insert into other values (${id})`) });
    const [before, culprit, after] = replicas.batch(add(1), { key: null, run }, add(2));
    expect([before?.type, after?.type]).toEqual(["settled", "settled"]);
    expect(errorOf(culprit).message).toMatch(/^a full-text index does not match its table.*'rebuild'/);
    expectRows(replicas, "select id from other union all select body from notes", ["1", "2", "apple", "pear"]);
    const change = entries("update notes set body = 'plum'");
    expect(thrownBy(() => replicas.migrate(change))).toMatchObject({ code: "HS_SCHEMA_REFUSED" });
    replicas.migrate(entries(REBUILD));
    commit(replicas, "update notes set body = 'plum' where id = 1");
    expectRows(replicas, find("plum"), ["1"]);
  });

  it("is refused if an entry adds it to a table with rows, until one rebuilds it", () => {
    using replicas = pool(NOTES, TWO);
    const index = `${SEARCH}; ${TRIGGERS}`;
    expect(thrownBy(() => replicas.migrate(entries(index))).message).toMatch(/e0: .*does not have its rows.*rebuild/);
    replicas.migrate(entries(index, REBUILD));
    expectRows(replicas, find("apple"), ["1"]);
  });

  it("is refused if an entry drops its triggers with their table, until one makes them again", () => {
    using replicas = pool(NOTES, SEARCH, TRIGGERS, TWO);
    expect(thrownBy(() => replicas.migrate(entries(COPY))).message).toContain("no trigger writes search any more");
    replicas.migrate(entries(COPY, TRIGGERS));
    commit(replicas, "delete from notes where id = 1");
    expectRows(replicas, find("apple OR pear"), ["2"]);
  });

  it.each([
    ["takes only some rows", [NOTES, TWO], `${SEARCH}; ${TRIGGERS.replaceAll(" begin", " when 0 begin")}`],
    ["was there before", [NOTES, TWO, SEARCH, TRIGGERS], "create table other (id integer primary key)"],
    [
      "begins together with its table",
      ["create table other (id integer primary key)"],
      [NOTES, TWO, SEARCH, TRIGGERS].join("; "),
    ],
  ])("is accepted if it %s", (_, before, sql) => {
    using replicas = pool(...before);
    replicas.migrate(entries(sql));
    expect(replicas.primary.schema).toEqual(["e0"]);
  });
});
