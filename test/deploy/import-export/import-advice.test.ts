/** What `hotspare import` tells people beside its result. */
import { existsSync, readFileSync, symlinkSync, writeFileSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { gzipSync } from "node:zlib";
import { afterEach, beforeEach, expect, it } from "vitest";
import { nextStep } from "../../../deploy/cli/import-export/import.ts";
import { INSTALLED } from "../../../deploy/cli/terminal/command.ts";
import { PoolOnDisk } from "./pool-on-disk.ts";
import { makeApp, makeFile } from "./sample-files.ts";

let pool: PoolOnDisk;
beforeEach(async () => {
  pool = await PoolOnDisk.make();
  makeFile(pool.path("source.db"), "create table log (text); create table f (id integer primary key)");
  makeApp(pool.path("app.mjs"), [{ id: "log", sql: "create table log (id integer primary key, text)" }]);
});
afterEach(() => pool.end());

const importFile = (file: string, ...args: readonly string[]) =>
  pool.run("import", pool.path(file), "--app", pool.path("app.mjs"), ...args);

it.each([
  ["a dump", "PRAGMA foreign_keys=OFF;\nBEGIN TRANSACTION;\n", "sqlite3 new.db < given"],
  ["a dump with a comment", "-- MySQL dump\n", "sqlite3 new.db < given"],
  ["a compressed file", gzipSync("SQLite format 3"), "compressed with gzip. Unpack it first"],
  ["an archive", "PK\u0003\u0004", "compressed with zip. Unpack it first"],
  ["a table as text", "created,name\n1,a\n", "CSV"],
])("import says how to make a database of %s", async (_, content, advice) => {
  writeFileSync(pool.path("given"), content);
  expect(await importFile("given")).toMatchObject({ code: 65, err: expect.stringContaining(advice) });
});

it("import --schema names no pool in its refusal", async () => {
  const err = expect.stringContaining("missing.db: ENOENT") as string;
  expect(await importFile("missing.db", "--schema")).toMatchObject({ code: 65, err });
});

it("import lists the problems of the file's schema only when it refuses", async () => {
  expect(await importFile("source.db")).toMatchObject({ code: 65, err: expect.stringContaining("table log: ") });
  expect(await importFile("source.db", "--without", "f")).toMatchObject({ code: 0, err: "" });
});

it("import takes a table of --without in any case, and names an unknown one before anything else", async () => {
  expect((await importFile("source.db", "--without", "F", "--dry-run")).code).toBe(0);
  const unknown = "it has no table g to leave out. Its tables are f, log";
  const { code, err } = await importFile("source.db", "--without", "g");
  expect([code, err.split("\n")]).toEqual([65, [expect.stringContaining(unknown)]]);
  const shown = await importFile("source.db", "--without", "g", "--schema");
  expect(shown).toMatchObject({ code: 0, err: expect.stringContaining(unknown) });
});

it("import sends people to systemd on an installed machine", () => {
  expect(nextStep(INSTALLED, "host-a")).toContain("systemctl start hotspare-host@host-a");
  expect(nextStep("/shop/hotspare.yaml", "host-a")).toContain("hotspare up --folder /shop ");
});

it("import on the second machine imports as the host of that machine", async () => {
  const elsewhere = readFileSync(pool.file, "utf8").replaceAll(/127\.0\.0\.1(?=:710[01])/g, "192.0.2.1");
  writeFileSync(pool.file, elsewhere.replaceAll(/127\.0\.0\.1(?=:712[01])/g, "192.0.2.3"));
  const { out, err } = await importFile("source.db", "--without", "f");
  expect([out, err]).toEqual([expect.stringContaining("Next: run hotspare host --id host-b "), ""]);
  expect(existsSync(pool.path("data/host-a"))).toBe(false);
});

it("import passes over a host of this machine that may never take over", async () => {
  const elsewhere = readFileSync(pool.file, "utf8").replaceAll(/127\.0\.0\.1(?=:71[02][01])/g, "192.0.2.1");
  writeFileSync(pool.file, elsewhere.replace(/id: host-b(,|\n {4})/, "id: host-b$1candidate: false$1"));
  expect((await importFile("source.db", "--without", "f")).out).toContain("--id host-a ");
});

it("import suggests an integer for a key of the type SERIAL, and says how its rows get one", async () => {
  const rows = "create table log (id SERIAL PRIMARY KEY, text); insert into log (text) values ('a')";
  makeFile(pool.path("serial.db"), rows);
  expect((await importFile("serial.db", "--schema")).out).toContain("id integer PRIMARY KEY");
  const cure = 'update "log" set "id" = rowid where "id" is null';
  expect(await importFile("serial.db")).toMatchObject({ code: 65, err: expect.stringContaining(cure) });
  makeFile(pool.path("numbered.db"), `${rows}; ${cure}`);
  expect((await importFile("numbered.db")).code).toBe(0);
});

it("import names the entries that change rows which the file replaces, and no trigger", async () => {
  makeFile(pool.path("shop.db"), "create table item (id integer primary key, price); insert into item values (1, 2)");
  makeApp(pool.path("app.mjs"), [
    {
      id: "item",
      sql: "create table item (id integer primary key, price); create table role (id integer primary key)",
    },
    { id: "sum", sql: "create trigger t after insert on item begin select 1; delete from item where price < 0; end" },
    { id: "roles", sql: "insert into role values (1)" },
    { id: "cents", sql: '-- in cents\nupdate "Item" set price = price * 100' },
  ]);
  const { code, err } = await importFile("shop.db");
  expect([code, err.split("\n")]).toEqual([0, [expect.stringContaining("entry cents changes rows of item")]]);
});

it.each([
  ["'a'", "code text not null primary key"],
  ["7", "code int not null primary key"],
])("import suggests a type for a key without one that has the value %s", async (value, column) => {
  makeFile(pool.path("bare.db"), `create table item (code primary key, price); insert into item values (${value}, 2)`);
  expect((await importFile("bare.db", "--schema")).out).toContain(column);
  makeApp(pool.path("app.mjs"), [{ id: "item", sql: `create table item (${column}, price)` }]);
  expect((await importFile("bare.db")).code).toBe(0);
});

it("import --schema names a trigger that may not fill a full-text table as it does", async () => {
  makeFile(
    pool.path("search.db"),
    `create table note (id integer primary key, text);
     create virtual table found using fts5(text);
     create trigger good after delete on note begin delete from found where rowid = old.id; end;
     create trigger bad after insert on note begin insert into found (rowid, text) select id, text from note where id = new.id; end`,
  );
  const { out } = await importFile("search.db", "--schema");
  expect(out).toContain("trigger bad: it fills a full-text table or R-Tree from a query");
  expect(out).not.toContain("trigger good:");
});

it("import says that the pool runs spaces, when it refuses and when it takes the schema of another application", async () => {
  const refused = await pool.run("import", pool.path("source.db"));
  expect([refused.code, refused.err]).toEqual([65, expect.stringContaining("Pool main runs spaces")]);
  const { out } = await importFile("source.db", "--without", "f");
  expect(out).toContain(`First: add the line \`pools: [{ id: main, app: ${pool.path("app.mjs")} }]\` to`);
});

it("import finds the log of a file behind a symbolic link", async () => {
  using running = new DatabaseSync(pool.path("source.db"));
  running.exec("pragma journal_mode = wal; insert into log values ('newest')");
  symlinkSync("source.db", pool.path("link.db"));
  expect((await importFile("link.db", "--without", "f")).err).toContain("source.db-wal contains changes");
});

it("the advice for NULL in a key of two columns keeps the rows and their rowids", async () => {
  makeFile(
    pool.path("s.db"),
    "create table s (a int, b int, primary key (a, b)); insert into s values (2, null), (1, 1)",
  );
  makeApp(pool.path("app.mjs"), [
    { id: "s", sql: "create table s (a int not null, b int not null, primary key (a, b))" },
  ]);
  expect((await importFile("s.db")).err).toMatch(/UNIQUE \(a, b\).*allow NULL in b.*row_id integer primary key/);
  const sql = "create table s (row_id integer primary key, a int not null, b int, unique (a, b))";
  makeApp(pool.path("advised.mjs"), [{ id: "s", sql }]);
  await pool.run("import", pool.path("s.db"), "--app", pool.path("advised.mjs"));
  await pool.run("restore", "--to", pool.path("restored.db"));
  using restored = new DatabaseSync(pool.path("restored.db"));
  expect(restored.prepare("select * from s where row_id = 1").get()).toEqual({ row_id: 1, a: 2, b: null });
});

it("the advice for a key that is NULL gives an unused number, and none if the key names another row", async () => {
  const rows = "insert into log values (null, 'a'), (1, 'b')";
  makeFile(pool.path("one.db"), `create table log (id serial primary key, text); ${rows}`);
  const [, cure = ""] = /`(update .*?)`/.exec((await importFile("one.db")).err) ?? [];
  makeFile(pool.path("cured.db"), `create table log (id serial primary key, text); ${rows}; ${cure}`);
  expect((await importFile("cured.db", "--dry-run")).code).toBe(0);
  makeFile(pool.path("two.db"), `create table log (id int primary key references users, text); ${rows}`);
  expect((await importFile("two.db")).err).toContain("write UNIQUE (id) in place of the key");
});

it("import no longer warns of rowids when the application keeps them", async () => {
  const view = "CREATE VIEW v as select x from a order by rowid";
  makeFile(pool.path("a.db"), `create table a (x text not null primary key); ${view}`);
  makeApp(pool.path("app.mjs"), [
    { id: "a", sql: `create table a (row_id integer primary key, x text unique); ${view}` },
  ]);
  expect(await importFile("a.db")).toMatchObject({ code: 0, err: "" });
});

it("import says that LSNs and log time begin anew if the application uses them", async () => {
  const schema = 'export const schema = [{ id: "log", sql: "create table log (id integer primary key, text)" }];';
  const route = 'app.post("/", (request) => pool.write(request, (_, { lsn, logTimeMs }) => [lsn, logTimeMs]))';
  writeFileSync(pool.path("app.mjs"), `${schema} export default (app, { pool }) => void ${route};`);
  expect((await importFile("source.db", "--without", "f")).err).toMatch(/export newestLsn.*Log time begins with 0/s);
});

it("import names the unique keys and triggers that the application lacks, and no others", async () => {
  const table = "create table users (id integer primary key, mail text, nick text)";
  const trigger = "create trigger guard before delete on users begin select raise(abort, 'no'); end";
  const indexes = "create unique index a on users (mail); create unique index b on users (nick)";
  makeFile(pool.path("users.db"), `${table}; ${indexes}; ${trigger}`);
  makeApp(pool.path("app.mjs"), [{ id: "users", sql: table.replace("nick text", "Nick text unique") }]);
  const { code, err } = await importFile("users.db");
  expect(code).toBe(0);
  expect(err.split("\n")).toEqual([
    expect.stringContaining("unique key (mail)"),
    expect.stringContaining("trigger guard"),
  ]);
});

it.each([
  [
    "none",
    "mail text, state text, team integer",
    ["COLLATE NOCASE for mail", "default 'new' for state", "(team) with ON DELETE CASCADE", "a CHECK"],
  ],
  [
    "all",
    "Mail TEXT COLLATE nocase, state text default ('new'), team integer, check (state != ''), foreign key (Team) references teams on delete cascade",
    [],
  ],
])(
  "import names the defaults, collations, foreign keys and checks that the application lacks, which has %s",
  async (_, own, lost) => {
    const create = (columns: string): string =>
      `create table teams (id integer primary key); create table users (id integer primary key, ${columns})`;
    const columns =
      "mail text collate nocase, state text default 'new' check (state <> ''), team integer default null references teams (id) on delete cascade";
    makeFile(pool.path("users.db"), create(columns));
    makeApp(pool.path("app.mjs"), [{ id: "users", sql: create(own) }]);
    const { code, err } = await importFile("users.db");
    expect(code).toBe(0);
    expect(err.split("\n").filter(Boolean)).toEqual(lost.map((text) => expect.stringContaining(text)));
  },
);

it("import names a default that the application has changed, and one check of two that it lacks", async () => {
  const create = (columns: string): string => `create table users (id integer primary key, ${columns})`;
  const role = "role text check (role in ('u', 'a')) default";
  makeFile(pool.path("users.db"), create(`age int default '1' check (age > 0), ${role} 'u'`));
  makeApp(pool.path("app.mjs"), [{ id: "users", sql: create(`age int default 1.0, ${role} 'a'`) }]);
  const lost = ["the default 'u' for role", "one more CHECK"];
  expect((await importFile("users.db")).err.split("\n")).toEqual(lost.map((text) => expect.stringContaining(text)));
});

it("import names an index, a view, NOT NULL and AUTOINCREMENT that the application lacks", async () => {
  const table = "create table t (id integer primary key autoincrement, a text not null, b text)";
  makeFile(
    pool.path("t.db"),
    `${table}; create index i on t (a); create index j on t (b); create view v as select * from t`,
  );
  const own = "create table t (id integer primary key, a text, b text); create index other on t (b, a)";
  makeApp(pool.path("app.mjs"), [{ id: "t", sql: own }]);
  const { code, err } = await importFile("t.db");
  const lost = ["index on (a)", "NOT NULL for a", "AUTOINCREMENT", "view v"];
  expect([code, err.split("\n")]).toEqual([0, lost.map((text) => expect.stringContaining(text))]);
});

it("import names a foreign key to a table that a migration has dropped", async () => {
  const sql = "create table post (id integer primary key, editor integer references users_old (id))";
  makeFile(pool.path("old.db"), sql);
  makeApp(pool.path("app.mjs"), [{ id: "post", sql }]);
  expect((await importFile("old.db", "--schema")).out).toContain("refers to the missing table users_old");
  for (const options of [["--dry-run"], []])
    expect((await importFile("old.db", ...options)).err).toContain("refers to the missing table users_old");
});

it.each([
  ["", true],
  ["create unique index by_name on p (name)", false],
])("import --schema names a foreign key to a column that is not unique: %j", async (index, isNamed) => {
  const tables =
    "create table p (id integer primary key, name); create table c (id integer primary key, p references p (name))";
  makeFile(pool.path("old.db"), `${tables}; ${index}`);
  expect((await importFile("old.db", "--schema")).out.includes("no unique key of p")).toBe(isNamed);
});

it("import --schema names a view that needs a function of the former program", async () => {
  makeFile(
    pool.path("old.db"),
    "create table t (k text not null primary key); create view v as select * from t where k regexp 'a'",
  );
  expect((await importFile("old.db", "--schema")).out).toMatch(/a pool cannot read it: no such function: regexp/i);
});
