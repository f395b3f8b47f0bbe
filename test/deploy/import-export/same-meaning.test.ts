/** The suggested schema works as that of the file does, or the command says where it may not. */
import { DatabaseSync } from "node:sqlite";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { SchemaProblem, SuggestedEntry } from "../../../deploy/cli/import-export/source/suggest-schema.ts";
import { PoolOnDisk } from "./pool-on-disk.ts";
import { makeApp, makeFile } from "./sample-files.ts";

const VISITS = `create table users (id integer primary key, visits); create table visit (user_id);
  insert into users values (1, 0), (2, 0); insert into visit values (1), (1), (1);`;
const COUNT = "(select count(*) from visit where user_id = id)";
const NAMES = "create table users (name text collate nocase primary key); insert into users values ('ann');";

const ADD = "insert into s (rowid, title, body) values (new.id, new.title, new.body);";
const REMOVE = "insert into s (s, rowid, title, body) values ('delete', old.id, old.title, old.body);";
const SEARCH = `create table p (id integer primary key, title, body);
  create virtual table s using fts5(title, body, content = p, content_rowid = id);
  create trigger i after insert on p begin ${ADD} end; create trigger d after delete on p begin ${REMOVE} end;`;
const RANKED = `${SEARCH} create trigger u after update on p begin ${REMOVE} ${ADD} end;
  insert into s (s, rank) values ('rank', 'bm25(10.0, 1.0)');
  insert into p values (1, 'cat', 'dog dog dog'), (2, 'dog', 'a b c');`;

let pool: PoolOnDisk;
beforeEach(async () => void (pool = await PoolOnDisk.make()));
afterEach(() => pool.end());

/** Returns the problems that the command leaves to a person, and the warnings of the import. */
async function importAsSuggested(sql: string): Promise<{ readonly open: readonly string[]; readonly err: string }> {
  const [file, app] = [pool.path("source.db"), pool.path("app.mjs")];
  makeFile(file, sql);
  const { out } = await pool.run("import", file, "--schema", "--json");
  const { problems, schema } = JSON.parse(out) as { problems: SchemaProblem[]; schema: SuggestedEntry[] };
  makeApp(app, schema);
  const { code, err } = await pool.run("import", file, "--app", app);
  expect({ code, err }).toMatchObject({ code: 0 });
  return { open: problems.filter(({ suggestion }) => suggestion === null).map(({ name }) => name), err };
}

test.each([
  ["a subquery in a view", `${VISITS} create view v as select ${COUNT} as n from users`, "", "select n from v"],
  ["a search with a ranking of its own", RANKED, "", "select rowid from s where s match 'dog' order by rank"],
  ["a search for a key that ignores case", NAMES, "", "select name from users where name = 'ANN'"],
  [
    "the same search in a table without rowid, through a view",
    `${NAMES.replace("key);", "key) WITHOUT ROWID;")} insert into users values ('Bob'), ('abe');
     create view v as select name from users where name in ('ANN', 'bob', 'Abe')`,
    "",
    "select name from v order by name",
  ],
  [
    "a foreign key to such a table with two columns in its key",
    `create table tag (shop int, name text collate nocase, primary key (shop, name)) strict, without rowid;
     create table item (n integer primary key, shop, tag, foreign key (shop, tag) references tag);
     insert into tag values (2, 'Red'), (1, 'red'), (1, 'Blue'); insert into item values (1, 2, 'RED')`,
    "insert into item values (2, 1, 'BLUE'); insert or ignore into tag (shop, name) values (1, null), (1, 'RED')",
    "select shop, name, (select count(*) from item) as items from tag order by shop, name",
  ],
  [
    "a column with the name rowid",
    "create table sales (rowid integer, item text); insert into sales values (1, 'a'), (2, 'b'), (1, 'c')",
    "",
    "select rowid, item from sales",
  ],
  ["a join of the application", VISITS, "", "select count(*) from users join visit on user_id = id"],
  [
    "a subquery in a trigger",
    `${VISITS} create trigger t after insert on visit begin update users set visits = ${COUNT}; end`,
    "insert into visit (user_id) values (1)",
    "select visits from users",
  ],
  [
    "a trigger of a view",
    `${VISITS} create view v as select user_id from visit;
     create trigger t instead of insert on v begin insert into visit values (new.user_id); end`,
    "insert into v values (2)",
    "select user_id from visit",
  ],
  [
    "a foreign key without columns",
    `${NAMES} create table post (n integer primary key, note default 'references users',
       author text references "Users" on delete cascade); insert into post (author) values ('ann')`,
    "insert into post (author) values ('ANN')",
    "select * from post",
  ],
])("%s gives the same rows after the import", async (_, sql, change, query) => {
  expect(await importAsSuggested(sql)).toEqual({ open: [], err: "" });
  await pool.run("restore", "--to", pool.path("restored.db"));
  const [before, after] = ["source.db", "restored.db"].map((name) => {
    using database = new DatabaseSync(pool.path(name));
    database.exec(change);
    return database.prepare(query).all();
  });
  expect(after).toEqual(before);
});

test.each([
  "create table a (x); create table b (x); create view v as select * from a except select * from b",
  "create table a (x); create table b (x); create view v as select x from a natural join b",
  "create table a (x text not null primary key); create view v as select x from a order by rowid desc limit 1",
])("the import warns that the view may differ in: %s", async (sql) => {
  const err: unknown = expect.stringContaining("view v: it may give other results");
  expect(await importAsSuggested(sql)).toEqual({ open: ["v"], err });
});

test.each([
  ["content = p, content_rowid = id", "id", []],
  ["content = p", "id", ["i", "d", "u"]],
  ["content = p", "rowid", ["i", "d", "u"]],
  ["content = p, content_rowid = rowid", "id", ["i", "d", "u"]],
])("triggers that fill an index with %s from the column %s depend on hidden rowids: %j", async (options, id, open) => {
  const sql =
    `${SEARCH} create trigger u after update on p begin ${REMOVE} ${ADD} end; insert into p values (1, 'a', 'b')`
      .replace("id integer primary key", "id int not null primary key")
      .replace("content = p, content_rowid = id", options)
      .replaceAll(".id", `.${id}`);
  expect((await importAsSuggested(sql)).open).toEqual(open);
});

test("a default with a function of the former program is named, and no trigger gets the blame", async () => {
  const sql = `create table doc (id integer primary key, code default (uuid4())); create table log (id integer primary key);
    create trigger audit after insert on doc begin insert into log (id) values (new.id); end`;
  expect((await importAsSuggested(sql)).open).toEqual(["doc"]);
});

test("a table or view with a name that Hotspare reserves does not vanish", async () => {
  const [file, app] = [pool.path("source.db"), pool.path("app.mjs")];
  makeFile(
    file,
    `create table product (id integer primary key); create view hs_top as select id from product;
     create table HS_codes (code text primary key not null); insert into HS_codes values ('0901');
     create table hs_meta (id integer primary key)`,
  );
  const { out } = await pool.run("import", file, "--schema", "--json");
  const { problems, schema } = JSON.parse(out) as { problems: SchemaProblem[]; schema: SuggestedEntry[] };
  expect(problems.map(({ name }) => name)).toEqual(["HS_codes", "hs_meta", "hs_top"]);
  makeApp(app, schema.slice(0, 1));

  const refused = await pool.run("import", file, "--app", app);
  expect(refused.code).not.toBe(0);
  expect(refused.err).toContain("alter table HS_codes rename to");
  const accepted = await pool.run("import", file, "--app", app, "--without", "hs_codes", "--without", "hs_meta");
  expect(accepted).toMatchObject({ code: 0, err: expect.stringContaining("hs_top") as unknown });
});

test("the import warns of a key whose collation the application lacks", async () => {
  const [file, app] = [pool.path("source.db"), pool.path("app.mjs")];
  makeFile(file, NAMES);
  makeApp(app, [{ id: "users", sql: "create table users (name text not null primary key)" }]);
  const err: unknown = expect.stringContaining("COLLATE NOCASE for its key name");
  expect(await pool.run("import", file, "--app", app)).toMatchObject({ code: 0, err });
});

test("the import names the ranking and the user_version that it leaves behind", async () => {
  const [file, app] = [pool.path("source.db"), pool.path("app.mjs")];
  makeFile(file, `${RANKED} pragma user_version = 17`);
  makeApp(app, [{ id: "all", sql: RANKED.slice(0, RANKED.indexOf("insert into s (s, rank)")) }]);
  const { code, err } = await pool.run("import", file, "--app", app);
  expect([code, ...err.split("\n")]).toEqual([
    0,
    expect.stringContaining("values ('rank', 'bm25(10.0, 1.0)')"),
    expect.stringContaining("user_version 17"),
  ]);
});

test.each([
  [SEARCH, "// table p: no trigger writes s after update"],
  [
    `${SEARCH} create trigger u after update of title on p begin ${REMOVE} ${ADD} end`,
    "// trigger u: it writes s only",
  ],
  ["create table u (id blob primary key, n)", "declare id not null, and declare its type"],
])("--schema says all that the import would refuse in: %s", async (sql, comment) => {
  makeFile(pool.path("source.db"), sql);
  const { out, err } = await pool.run("import", pool.path("source.db"), "--schema");
  expect([out, err]).toEqual([expect.stringContaining(comment), expect.stringContaining("Change these by hand")]);
});
