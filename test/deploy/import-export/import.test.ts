import { spawn } from "node:child_process";
import { once } from "node:events";
import {
  appendFileSync,
  copyFileSync,
  existsSync,
  globSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { MAIN } from "../../program.ts";
import { until } from "../../until.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { prepareImport } from "../../../deploy/cli/import-export/prepare-import.ts";
import { SourceFile } from "../../../deploy/cli/import-export/source/source-file.ts";
import { importMark } from "../../../host/store/import-mark.ts";
import { RICH_SCHEMA_FORMAT } from "../../../shared/formats/journal/record-versions.ts";
import { newestLsn, schema as SPACES } from "../../../host/spaces/tables/schema.ts";
import { POOL } from "../../host/replica/cluster.ts";
import { chance, hotspare } from "../console.ts";
import { lockDataFolder } from "../../../host/platform/data-lock.ts";
import { PoolOnDisk, rowsOf } from "./pool-on-disk.ts";
import { BLOBS_SQL, fillBlobs, fillKinds, KINDS_SCHEMA, KINDS_SQL, makeApp, makeFile } from "./sample-files.ts";

let pool: PoolOnDisk;
let source = "";
let app = "";

beforeEach(async () => {
  pool = await PoolOnDisk.make();
  source = pool.path("source.db");
  app = pool.path("app.mjs");
});
afterEach(() => pool.end());

const importFile = (...args: readonly string[]) => pool.run("import", source, "--app", app, ...args);
const records = (): readonly string[] => {
  const shard = join(pool.cluster.vaultFolder, "pools/main/journal/0000000000000000");
  return existsSync(shard) ? readdirSync(shard) : [];
};
const restored = async (sql: string): Promise<readonly object[]> => {
  const { code, err } = await pool.run("restore", "--to", pool.path("restored.db"), "--force");
  expect(err).toBe("");
  expect(code).toBe(0);
  return rowsOf(pool.path("restored.db"), sql);
};
const everything = (file: string, table: string): readonly object[] => {
  const db = new DatabaseSync(file, { readOnly: true });
  const statement = db.prepare(`select * from ${table} order by 1, 2`);
  statement.setReadBigInts(true);
  const rows = statement.all().map((row) => ({ ...row }));
  db.close();
  return rows;
};

describe("hotspare import", () => {
  it("carries over every kind of table and value, and changes nothing in the file", async () => {
    makeFile(source, KINDS_SQL, fillKinds);
    makeApp(app, KINDS_SCHEMA);
    const before = readFileSync(source);
    const { code, out, err } = await importFile("--json");
    expect(err).toBe("");
    expect(code).toBe(0);
    const told = JSON.parse(out) as { tables: { name: string; rows: number }[]; published: { epoch: number } };
    expect(told.published.epoch).toBe(1);
    expect(told.tables.map(({ name, rows }) => [name, rows])).toEqual([
      ["loose", 5],
      ["person", 3],
      ["tally", 1],
      ["visit", 3],
    ]);
    expect(readFileSync(source)).toEqual(before);
    expect(await restored("select n from tally")).toEqual([{ n: 3 }]);
    for (const table of ["person", "visit", "tally", "loose", "visits"]) {
      expect(everything(pool.path("restored.db"), table)).toEqual(everything(source, table));
    }
    expect((await pool.run("vault", "verify")).code).toBe(0);
    expect(readdirSync(join(pool.folder, "data/host-a"))).not.toContain("import");
  });

  it("gives a table without a key the file's rowids as key, if the application has one column for them", async () => {
    makeFile(source, "create table log (text); insert into log (rowid, text) values (7, 'a'), (3, 'b')");
    makeApp(app, [{ id: "log", sql: "create table log (id integer primary key, text)" }]);
    expect((await importFile()).code).toBe(0);
    expect(await restored("select * from log")).toEqual([
      { id: 3, text: "b" },
      { id: 7, text: "a" },
    ]);
  });

  it("rescues the state from the data folder of a host whose vault was lost", async () => {
    const schema = [{ id: "log", sql: "create table log (id integer primary key, text)" }];
    makeFile(source, "create table log (id integer primary key, text)");
    makeApp(app, schema);
    expect((await importFile()).code).toBe(0);
    const host = await pool.cluster.follow(pool.path("data/host-a"), "host-a", schema);
    await until(() => host.serving);
    await host.write({ key: null, run: (db) => db.exec("insert into log values (5, 'kept')") });
    await host.stop();

    const next = await PoolOnDisk.make();
    onTestFinished(() => next.end());
    const [state = ""] = globSync(pool.path("data/host-a/**/state.db"));
    expect(await next.run("import", state, "--app", app)).toMatchObject({ code: 0, err: "" });
    expect((await next.run("restore", "--to", next.path("restored.db"))).code).toBe(0);
    expect(rowsOf(next.path("restored.db"), "select * from log")).toEqual([{ id: 5, text: "kept" }]);
  });

  it("says where the files of a server belong, instead of importing them", async () => {
    makeFile(source, "create table log (id integer primary key)");
    appendFileSync(pool.file, "pools: [{ id: main, run: ./shop, data: /srv/shop }]\n");
    const { code, err } = await pool.run("import", source);
    expect(code).toBe(65);
    expect(err).toContain("the pool runs a server. Put the files of that into /srv/shop");
  });

  it("is served by the host, which begins by itself, is written to, and is restored", async () => {
    makeFile(source, KINDS_SQL, fillKinds);
    makeApp(app, KINDS_SCHEMA);
    expect((await importFile()).code).toBe(0);
    const later = { id: "later", sql: "create table later (id integer primary key) strict" };
    const host = await pool.cluster.follow(pool.path("data/host-a"), "host-a", [...KINDS_SCHEMA, later]);
    await until(() => host.serving);
    await host.write({ key: null, run: (db) => db.exec("insert into person (id, name) values (4, 'Grace')") });
    await host.stop();
    expect(await restored("select n from tally")).toEqual([{ n: 4 }]);
    expect(await restored("select count(*) as n from person")).toEqual([{ n: 4 }]);
  });

  it("uses no id again that the file has used, beside keys of reals and several columns", async () => {
    const schema = `create table a (id integer primary key autoincrement, name text unique);
      create table b (x double precision not null, y integer not null, u integer unique, primary key (x, y));
      create table empty (id integer primary key autoincrement);`;
    makeFile(
      source,
      `${schema} insert into a values (3, 'three'), (7, 'seven'); delete from a where id = 7;
       insert into empty values (40); delete from empty;
       insert into b values (2.0, 1, 3), (2.5, 1, 2), (-0.5, 2, 1)`,
    );
    makeApp(app, [{ id: "all", sql: schema }]);
    const { code, err } = await importFile();
    expect(err).toBe("");
    expect(code).toBe(0);
    const host = await pool.cluster.follow(pool.path("data/host-a"), "host-a", [{ id: "all", sql: schema }]);
    await until(() => host.serving);
    const sql =
      "insert into a (name) values ('new'); insert into empty default values; update b set x = x * 2, u = -u; update b set u = 4 + u";
    await host.write({ key: null, run: (db) => db.exec(sql) });
    await host.stop();
    expect(await restored("select id from a")).toEqual([{ id: 3 }, { id: 8 }]);
    expect(await restored("select id from empty")).toEqual([{ id: 41 }]);
    expect(await restored("select x, u from b order by x")).toEqual([
      { x: -1, u: 3 },
      { x: 4, u: 1 },
      { x: 5, u: 2 },
    ]);
  });

  it("refuses a file that leaves no ids for new rows", async () => {
    const schema = "create table a (id integer primary key autoincrement)";
    makeFile(source, `${schema}; insert into a values (9223372036854775800)`);
    makeApp(app, [{ id: "all", sql: schema }]);
    expect((await importFile("--dry-run")).err).toContain(
      "a must have exactly one counter, an integer below 2^63 - 2^32",
    );
  });

  it("says that no data is at stake if the index of another table is out of date", async () => {
    const tables = `create table t (id integer primary key, v text);
      create virtual table f using fts5 (v, content=t, content_rowid=id);
      create trigger g after insert on t begin insert into f (rowid, v) values (new.id, new.v); end;`;
    const forget = "insert into f (f, rowid, v) values ('delete', old.id, old.v);";
    const triggers = `create trigger h after delete on t begin ${forget} end;
      create trigger i after update on t begin ${forget} insert into f (rowid, v) values (new.id, new.v); end;`;
    makeFile(source, `${tables} insert into t (v) values ('apple'), ('pear'); delete from t where id = 1`);
    makeApp(app, [{ id: "all", sql: tables + triggers }]);
    expect((await importFile()).err).toMatch(/has 2 rows, .* made 1\. It only indexes another table.*--without f /);
    expect((await pool.run("import", source, "--app", app, "--without", "f")).code).toBe(0);
  });

  it("fills full-text tables by the application's triggers, and says if they do not", async () => {
    const tables = "create table t (id integer primary key, v text); create virtual table f using fts5 (v);";
    const triggers = `create trigger g after insert on t begin insert into f (rowid, v) values (new.id, new.v); end;
      create trigger h after update on t begin update f set rowid = new.id, v = new.v where rowid = old.id; end;
      create trigger i after delete on t begin delete from f where rowid = old.id; end;`;
    makeFile(source, `${tables} ${triggers} insert into t (v) values ('apple'), ('pear')`);
    makeApp(app, [{ id: "all", sql: tables }]);
    expect((await importFile()).err).toContain("the virtual table f has 2 rows, but the application's triggers made 0");
    // Each module is loaded only once, so this needs another file.
    const whole = pool.path("whole.mjs");
    makeApp(whole, [{ id: "all", sql: tables + triggers }]);
    const edited = pool.path("edited.db");
    makeFile(edited, `${tables} ${triggers} insert into t (v) values ('apple'); update f set v = 'by the program'`);
    expect((await pool.run("import", edited, "--app", whole)).err).toContain("the virtual table f has other values");
    expect((await pool.run("import", source, "--app", whole)).err).toBe("");
    expect(await restored("select rowid as id from f where f match 'pear'")).toEqual([{ id: 2 }]);
  });

  it("warns that the contents of stored files stay behind", async () => {
    const sql = "create table file_contents (sha256 text primary key not null)";
    makeFile(source, `${sql}; insert into file_contents values ('17')`);
    makeApp(app, [{ id: "all", sql }]);
    expect(await importFile("--dry-run")).toMatchObject({ code: 0, err: expect.stringContaining("pool attach") });
  });

  it("with --dry-run tries everything and publishes nothing", async () => {
    makeFile(source, KINDS_SQL, fillKinds);
    makeApp(app, KINDS_SCHEMA);
    const { code, out } = await importFile("--dry-run");
    expect(out).toContain("The vault was not read. The import itself is refused if a host has served pool main before");
    expect(code).toBe(0);
    expect(out).toContain("All 12 rows fit");
    expect(records()).toEqual([]);
  });
});

/** The rows of a restored file contain LSNs of another pool, which are part of entity tags. */
describe("hotspare import of a file of spaces", () => {
  const beyond = 5_000_000_000;
  const makeSpaces = (): void =>
    makeFile(source, SPACES.map(({ sql }) => sql).join(";"), (db) => {
      db.exec(`insert into spaces values ('shop', null, '{}', 1, 1);
        insert into documents values ('shop', 'a', '1', 7, 0), ('shop', 'b', null, ${beyond}, 0)`);
    });
  const served = async (): Promise<number> => {
    const host = await pool.cluster.follow(pool.path("data/host-a"), "host-a", SPACES);
    await until(() => host.serving);
    const { lsn } = await host.write({ key: null, run: (db) => db.exec("update documents set value = '2'") });
    await host.stop();
    return lsn;
  };

  it("gives no LSN again that a row holds, though it is more than one record counts", async () => {
    makeSpaces();
    const { code, out, err } = await pool.run("import", source, "--app", "spaces", "--json");
    expect(err).toBe("");
    expect(code).toBe(0);
    expect(JSON.parse(out)).toMatchObject({ published: { lsn: beyond + 1, continued: 0 } });
    expect(await restored("select id, lsn from documents")).toEqual([
      { id: "a", lsn: 7 },
      { id: "b", lsn: beyond },
    ]);
    expect(await served()).toBe(beyond + 2);
  });

  it("goes on where it was, when it ended before its last record", async () => {
    makeSpaces();
    const file = new SourceFile(source, POOL);
    const folder = pool.path("rehearsal");
    mkdirSync(folder);
    const app = { schema: SPACES, newestLsn };
    const prepared = prepareImport({
      source: file,
      app,
      without: [],
      folder,
      clock: systemClock,
      random: chance,
      progress: () => undefined,
    });
    file.close();
    const begun = await pool.cluster.follow(pool.path("data/host-a"), "host-a", [
      importMark(prepared.content),
      ...SPACES,
    ]);
    await until(() => begun.state.atHeadMs !== null);
    expect(await pool.cluster.promote(begun)).toMatchObject({ outcome: "serving" });
    // A new pool of this cluster begins with it.
    await begun.raiseFormat(RICH_SCHEMA_FORMAT);
    for (let index = 0; index < prepared.records; index += 1) await begun.journal([prepared.operation(index)]);
    await begun.journal([], 1_000_000);
    await begun.stop();

    const { code, out } = await pool.run("import", source, "--app", "spaces", "--json");
    expect(code).toBe(0);
    expect(JSON.parse(out)).toMatchObject({ published: { lsn: beyond + 1, continued: prepared.records } });
    expect(await served()).toBe(beyond + 2);
  });

  it.each([
    ["select max(no_such) from documents", "newestLsn of the application: no such column: no_such"],
    ["select 'many'", "newestLsn of the application: NaN is not an LSN"],
    ["select 9e18", "newestLsn of the application: 9000000000000000000 is not an LSN"],
  ])("refuses an application whose query is %j", async (query, reason) => {
    makeSpaces();
    makeApp(app, SPACES);
    appendFileSync(app, `export const newestLsn = ${JSON.stringify(query)};\n`);
    const { code, err } = await importFile();
    expect(err).toContain(reason);
    expect(code).toBe(65);
    expect(records()).toEqual([]);
  });
});

/** Records of a new pool: its fence, its format, its schema. */
const BEFORE_ROWS = 3;

/** Two processes and about 12 MiB each: slow on a busy machine. */
describe("an import that was killed", () => {
  const schema = [{ id: "chunks", sql: BLOBS_SQL }];

  it.each([1, 2, 4])(
    "after record %i is served by no host, and is continued by the next import",
    async (killedAfter) => {
      makeFile(source, BLOBS_SQL, (db) => fillBlobs(db, 24));
      makeApp(app, schema);
      const child = spawn(process.execPath, [MAIN, "import", source, "--app", app, "--config", pool.file], {
        stdio: "ignore",
      });
      const exited = once(child, "exit");
      await until(() => records().length >= killedAfter || child.exitCode !== null, { everyMs: 1 });
      child.kill("SIGKILL");
      await exited;
      const left = records().length;
      expect(left).toBeLessThan(7);

      const host = await pool.cluster.follow(pool.path("data/host-a"), "host-a", schema);
      await until(() => host.state.atHeadMs !== null);
      expect(host.state.unfit).toContain("hotspare-import-unfinished");
      const { outcome, reason } = await pool.cluster.promote(host);
      expect(`${outcome}: ${reason}`).toContain(
        "refused: The pool's state contains the schema entry hotspare-import-unfinished",
      );
      await host.stop();

      const other = pool.path("other.db");
      makeFile(other, BLOBS_SQL, (db) => fillBlobs(db, 3));
      const wrong = await pool.run("import", other, "--app", app);
      expect(wrong.err).toContain("another import, with other rows or another schema, is not finished");
      expect(wrong.code).toBe(69);

      const { code, out, err } = await importFile("--json");
      expect(err).toBe("");
      expect(code).toBe(0);
      expect(JSON.parse(out)).toMatchObject({ published: { epoch: 2, continued: Math.max(0, left - BEFORE_ROWS) } });
      expect(await restored("select count(*) as n, sum(length(bytes)) as bytes from chunk")).toEqual([
        { n: 24, bytes: 24 * 512 * 1024 },
      ]);
      const fresh = await pool.cluster.follow(pool.path("data/host-b"), "host-b", schema);
      await until(() => fresh.state.atHeadMs !== null);
      expect(fresh.state.unfit).toBe(null);
      await fresh.stop();
    },
  );
});

describe("hotspare import refuses", () => {
  const strict = "create table t (id text primary key not null, n integer not null) strict";
  const loose = "create table t (id text primary key not null, n)";
  const cases: readonly (readonly [string, string, string, string])[] = [
    [
      "a value that the column does not take",
      `${loose}; insert into t values ('a', 1), ('b', 'x')`,
      strict,
      'table t, row id = "b": cannot store TEXT value in INTEGER column t.n',
    ],
    [
      "a value that a column's type would change",
      `${loose}; insert into t values ('a', '12')`,
      "create table t (id text primary key not null, n integer)",
      'table t, row id = "a", column n: text "12" would become integer 12',
    ],
    [
      "text that is not UTF-8",
      `${loose}; insert into t values ('a', cast(x'ff' as text))`,
      loose,
      'table t, row id = "a": column n holds text that is not UTF-8',
    ],
    [
      "a column that the application lacks",
      "create table t (id text primary key not null, n, more)",
      strict,
      "the application does not store column t.more of the file",
    ],
    [
      "a column that the file lacks",
      "create table t (id text primary key not null)",
      strict,
      "column t.n of the application is not in the file. Add it with a schema entry after the import",
    ],
    [
      "a table that the application lacks",
      `${loose}; create table u (id integer primary key)`,
      strict,
      "the application has no table u. Leave it out with --without u",
    ],
    ["an application without tables", loose, "select 1", "no table t, nor any other. Write `export const schema`"],
    [
      "a virtual table",
      `${loose}; create virtual table f using fts5 (a)`,
      strict,
      "the application does not have the virtual table f. Leave it out with --without f",
    ],
    [
      "a row that refers to nothing",
      "create table t (id integer primary key, up integer references t (id)); insert into t values (1, 9)",
      "create table t (id integer primary key, up integer references t (id))",
      "table t, row id = 1: it refers to a missing row of t",
    ],
    [
      "a row that refers to nothing, and gets another rowid",
      "create table t (id text not null primary key, up references t); insert into t values ('b', 'b'), ('a', 'x')",
      "create table t (id text not null primary key, up references t)",
      'table t, row id = "a": it refers to a missing row of t',
    ],
    [
      "a row with two foreign keys to one table, of which one refers to nothing",
      "create table t (id integer primary key, up references t, next references t); insert into t values (1, 9, 1)",
      "create table t (id integer primary key, up references t, next references t)",
      "table t, row id = 1: it refers to a missing row of t by its foreign key (up)",
    ],
    [
      "two rows with one key",
      "create table t (id text, n integer not null); insert into t values ('a', 1), ('a', 2)",
      strict,
      'table t, row id = "a": UNIQUE constraint failed: t.id',
    ],
    [
      "a trigger that does not fit a table with its added key",
      "create table t (id integer primary key); create table log (at text, msg text)",
      `create table t (id integer primary key); create table log (id integer primary key, at text, msg text);
       create trigger logs after insert on t begin insert into log values ('now', new.id); end`,
      "each insert of table t would fail at the application's trigger logs: table log has 3 columns",
    ],
    ["a file in UTF-16", `pragma encoding = 'UTF-16'; ${loose}`, strict, "its encoding is UTF-16le"],
  ];

  it.each(cases)("%s, before anything is made", async (_, file, schema, reason) => {
    makeFile(source, file);
    makeApp(app, [{ id: "t", sql: schema }]);
    const { code, err } = await importFile();
    expect(err).toContain(reason);
    expect(err).toContain("HS_IMPORT_REFUSED");
    expect(code).toBe(65);
    expect(records()).toEqual([]);
  });

  it("no table that --without leaves out", async () => {
    makeFile(
      source,
      `${loose}; create table u (id integer primary key); create virtual table f using fts5 (a); insert into t values ('a', 1)`,
    );
    makeApp(app, [{ id: "t", sql: strict }]);
    expect((await importFile("--without", "u", "--without", "f", "--dry-run")).code).toBe(0);
    expect((await importFile("--without", "v", "--dry-run")).err).toContain("it has no table v to leave out");
  });

  it("nothing that --without leaves out, and reports it neither as a problem nor as missing in the file", async () => {
    makeFile(source, `${loose}; create table tag (name text); insert into t values ('a', 1)`);
    makeApp(app, [
      { id: "t", sql: strict },
      { id: "tag", sql: "create table tag (name text primary key not null)" },
    ]);
    const shown = await importFile("--without", "tag", "--dry-run");
    expect(shown.err).not.toContain("tag");
    expect(shown.out).toContain("table tag: left out; it stays as the application creates it");
    expect((await pool.run("import", source, "--schema", "--without", "tag")).out).not.toContain("tag");
    expect((await pool.run("import", source, "--schema")).out).toContain("table tag: ");
  });

  it("a file with a log beside it that holds what is not in it yet", async () => {
    makeFile(source, `pragma journal_mode = wal; ${loose}`);
    makeApp(app, [{ id: "t", sql: strict }]);
    const open = new DatabaseSync(source);
    open.exec("insert into t values ('a', 1)");
    const { code, err } = await importFile();
    open.close();
    expect(err).toContain(`${source}-wal contains changes that are not in the file yet`);
    expect(err).toContain(`run sqlite3 ${source} 'pragma quick_check'.`);
    expect(code).toBe(65);
    const tried = await importFile("--dry-run");
    expect(tried).toMatchObject({ code: 0, err: expect.stringContaining("was source.db-wal left behind?") });
    expect(readdirSync(pool.folder).filter((name) => name.startsWith("source.db"))).toEqual(["source.db"]);
  });

  it("a pool that has a history, naming its epoch", async () => {
    makeFile(source, loose);
    makeApp(app, [{ id: "t", sql: strict }]);
    expect((await importFile()).code).toBe(0);
    const { code, err } = await importFile();
    expect(err).toMatch(
      /it already has a history: slot \d+, epoch 1 of host-a\. Give the pool another id.* \(HS_IMPORT_OCCUPIED\)/,
    );
    expect(code).toBe(69);
  });

  it("to work while a host runs", async () => {
    makeFile(source, loose);
    makeApp(app, [{ id: "t", sql: strict }]);
    const unlock = lockDataFolder(pool.path("data/host-a"));
    const { code, err } = await importFile();
    unlock();
    expect(err).toMatch(/Stop the hosts first.*HS_DATA_LOCKED/);
    expect(code).toBe(69);
  });

  it.each([
    [["none.db"], "ENOENT", 65],
    [["hotspare.yaml"], "it is not an SQLite database. To make one of a CSV file", 65],
    [["empty.db"], "it is empty", 65],
    [["source.db", "--host", "host-z"], "has no host host-z", 64],
    [["source.db", "--pool", "other"], "has no pool other", 64],
    [["source.db", "--app", "./none.ts"], "HS_APP_INVALID", 78],
  ])("%j", async ([file = "", ...args], reason, exit) => {
    makeFile(source, loose);
    writeFileSync(pool.path("empty.db"), "");
    const { code, err } = await pool.run("import", pool.path(file), ...args);
    expect(err).toContain(reason);
    expect(code).toBe(exit);
  });
});

describe("hotspare import --schema", () => {
  it("needs no configuration", async () => {
    makeFile(source, "create table a (id integer primary key)");
    const shown = await hotspare(["import", source, "--schema", "--config", pool.path("none.yaml")]);
    expect(shown).toMatchObject({ code: 0, out: expect.stringContaining('{ id: "a", sql: "CREATE TABLE a') });
  });

  it("keeps triggers working that write to a table which gets a key", async () => {
    makeFile(
      source,
      `create table visits (ip text, "at" text); create table orders (id integer primary key);
       create trigger seen after insert on orders begin insert into visits values ('trigger', new.id); end`,
    );
    const { schema } = JSON.parse((await pool.run("import", source, "--schema", "--json")).out) as {
      schema: { sql: string }[];
    };
    const db = new DatabaseSync(":memory:");
    for (const { sql } of schema) db.exec(sql);
    db.exec("insert into orders values (7)");
    expect(db.prepare("select row_id as id, ip, at from visits").all()).toEqual([{ id: 1, ip: "trigger", at: "7" }]);
    db.close();
  });

  it.each([
    "create table customer (name text primary key collate nocase, n integer)",
    'create table customer (name text collate "NoCase" not null, n integer, primary key (name))',
    "create table customer (name text not null, n integer, constraint one primary key (name collate nocase)) without rowid",
  ])("keeps 'Ann' and 'ann' one customer: %s", async (sql) => {
    makeFile(
      source,
      `${sql}; create table customer_key (id integer primary key); insert into customer values ('Ann', 1)`,
    );
    const { problems, schema } = JSON.parse((await pool.run("import", source, "--schema", "--json")).out) as {
      problems: { reason: string }[];
      schema: { id: string; sql: string }[];
    };
    expect(problems).toEqual([expect.objectContaining({ reason: expect.stringContaining("keeps the collation") })]);
    makeApp(app, schema);
    expect((await importFile("--dry-run")).code).toBe(0);
    const db = new DatabaseSync(":memory:");
    for (const entry of schema) db.exec(entry.sql);
    db.exec("insert into customer (name, n) values ('Ann', 1)");
    expect(() => db.exec("insert into customer (name, n) values ('ann', 2)")).toThrow("UNIQUE");
    db.close();
  });

  it("keeps a key that ignores case and to which other rows refer", async () => {
    makeFile(
      source,
      `create table customers (email text collate nocase primary key, name text);
       create table "order items" (id integer primary key, email text references customers (email), n integer);
       insert into customers values ('Ann@Example.org', 'Ann');
       insert into "order items" (email) values ('ann@example.org')`,
    );
    const { schema } = JSON.parse((await pool.run("import", source, "--schema", "--json")).out) as {
      schema: { id: string; sql: string }[];
    };
    makeApp(app, schema);
    expect(await importFile("--dry-run")).toMatchObject({ code: 0 });
    const db = new DatabaseSync(":memory:");
    for (const entry of schema) db.exec(entry.sql);
    db.exec("insert into customers (email, name) values ('Ann@Example.org', 'Ann')");
    db.exec(`insert into "order items" (email) values ('ann@example.org')`);
    expect(db.prepare("select row_id as id, name from customers where email = 'ANN@example.org'").get()).toEqual({
      id: 1,
      name: "Ann",
    });
    db.close();
  });

  it("changes triggers that add rows to a table which gets a key, so that the first write does not fail", async () => {
    makeFile(
      source,
      `create table visits (ip text, at text);
       create table orders (id integer primary key, name text);
       create trigger noted after insert on orders begin insert into visits values ('trigger', new.id); end;
       create trigger named after insert on orders begin insert into visits (ip) values ('named'); end;
       create trigger copied after delete on orders begin insert into "visits" select ip, at from visits limit 1; end;
       create trigger starred after update on orders begin insert into visits select * from visits; end;`,
    );
    const { problems, schema } = JSON.parse((await pool.run("import", source, "--schema", "--json")).out) as {
      problems: { name: string; reason: string }[];
      schema: { id: string; sql: string }[];
    };
    expect(problems.map(({ name }) => name)).toEqual(["visits", "noted", "copied", "starred"]);
    expect(problems.at(-1)?.reason).toContain("it does not fit the changed tables: 3 values for 2 columns");
    makeApp(app, schema);
    expect((await importFile("--dry-run")).code).toBe(0);
    const db = new DatabaseSync(":memory:");
    for (const entry of schema) db.exec(entry.sql);
    db.exec("insert into orders values (7, 'x'); delete from orders");
    expect(db.prepare("select ip, at from visits order by row_id").all()).toMatchObject([
      { ip: "named", at: null },
      { ip: "trigger", at: "7" },
      { ip: "named", at: null },
    ]);
    db.close();
  });

  it.each([["--schema"], []])(
    "says that the log was left behind when a running program's file was copied: %j",
    async (...args) => {
      const original = pool.path("original.db");
      const program = new DatabaseSync(original);
      program.exec("pragma journal_mode = wal; create table customer (id integer primary key, name text)");
      copyFileSync(original, source);
      program.close();
      makeApp(app, [{ id: "t", sql: "create table t (id integer primary key)" }]);
      const { code, err } = await pool.run("import", source, ...args);
      expect(err).toContain("it has no tables, and is in WAL mode: was source.db-wal left behind?");
      expect(code).toBe(65);
    },
  );

  it("names the index that needs a collation of the file's own program", async () => {
    makeFile(
      source,
      "create table t (id integer primary key, x text); create index i on t (x collate nocase); insert into t values (1, 'a')",
    );
    writeFileSync(source, readFileSync(source, "latin1").replace("nocase", "german"), "latin1");
    const { code, err } = await pool.run("import", source, "--schema");
    expect([code, err]).toEqual([
      65,
      expect.stringMatching(/german\. .*for index i\. With that program, make a copy/s),
    ]);
  });

  it("says with --schema how to keep the text of a full-text table that no trigger writes", async () => {
    makeFile(
      source,
      `create virtual table f using fts5(body); insert into f values ('only here');
      create table f_log (id integer primary key);
      create trigger t after delete on f_log begin insert into f_log values (null); end`,
    );
    const { out } = await pool.run("import", source, "--schema");
    expect(out).toMatch(/table f: in a pool only triggers write .* Copy its rows into an ordinary table/);
  });

  it("warns with --schema, too, that a copy in WAL mode may lack its newest rows", async () => {
    makeFile(source, "pragma journal_mode = wal; create table customer (id integer primary key, name text)");
    const { code, err } = await pool.run("import", source, "--schema");
    expect([code, err]).toEqual([0, expect.stringContaining("was source.db-wal left behind?")]);
    expect(err).toContain("Nothing is missing if it is the server's own file, or a copy by .backup");
  });

  it("says of each table what must change, and prints a schema that the store accepts", async () => {
    makeFile(
      source,
      `create table a (id integer primary key autoincrement, b text);
       create table b (name text primary key, a references a (id) deferrable initially deferred);
       create table c (x, y);
       create table d ("the key" text collate nocase not null, n int, primary key ("the key", n) on conflict replace);
       create virtual table f using fts5 (b, content = a, content_rowid = id);
       create trigger a_f after insert on a begin insert into f (rowid, b) values (new.id, new.b); end;
       create trigger a_f_changed after update on a begin
         insert into f (f, rowid, b) values ('delete', old.id, old.b);
         insert into f (rowid, b) values (new.id, new.b);
       end;
       create trigger a_f_gone after delete on a begin insert into f (f, rowid, b) values ('delete', old.id, old.b); end;
       create virtual table g using fts4 (text);
       create trigger a_g after insert on a begin insert into g (text) values (new.b); end;
       create view g_all as select text from g;
       create view g_some as select * from g_all;
       create table "c_x-index" (g integer primary key);
       create trigger b_g after insert on b begin delete from "c_x-index" where g = 1; end;
       create table h (name text primary key, n integer);
       create table i (id integer primary key autoincrement, n integer unique on conflict ignore);
       insert into a (b) values ('x');
       create index c_x on c (x);`,
    );
    const { code, out } = await pool.run("import", source, "--schema", "--json");
    expect(code).toBe(0);
    const { problems, schema } = JSON.parse(out) as {
      problems: { name: string; reason: string; suggestion: string | null }[];
      schema: { id: string; sql: string }[];
    };
    expect(problems.map(({ name, suggestion }) => [name, suggestion])).toEqual([
      ["b", "CREATE TABLE b (name text not null primary key, a references a (id))"],
      ["c", "CREATE TABLE c (row_id integer primary key autoincrement, x, y)"],
      [
        "d",
        'CREATE TABLE d (row_id integer primary key autoincrement, "the key" text collate nocase not null, n int, unique ("the key", n))',
      ],
      ["g", null],
      ["h", "CREATE TABLE h (name text not null primary key, n integer)"],
      ["i", "CREATE TABLE i (id integer primary key autoincrement, n integer unique)"],
      ["g_all", null],
      ["g_some", null],
      ["a_g", null],
    ]);
    expect(problems[0]?.reason).toMatch(/^INITIALLY DEFERRED .* Also: column name: a key that is NULL/);
    const tables = ["a", "b", "c", "d", "f", "c_x-index", "h", "i"];
    expect(schema.map(({ id }) => id)).toEqual([
      ...tables,
      "c_x-index-2",
      "a_f-trigger",
      "a_f_changed-trigger",
      "a_f_gone-trigger",
      "b_g-trigger",
    ]);
    makeApp(app, schema);
    expect((await importFile("--without", "g", "--dry-run")).code).toBe(0);
    const shown = await pool.run("import", source, "--schema");
    writeFileSync(app, `${shown.out}\nexport default () => {};\n`);
    expect((await importFile("--without", "g", "--dry-run")).code).toBe(0);
  });
});

it("a refused import does not repeat the problems that the application has mended as suggested", async () => {
  makeFile(source, "create table t (id text primary key); insert into t values (null)");
  const { out } = await pool.run("import", source, "--schema", "--json");
  makeApp(app, (JSON.parse(out) as { readonly schema: Parameters<typeof makeApp>[1] }).schema);
  const { err } = await importFile();
  expect(err).toContain("its key is NULL");
  expect(err).not.toContain("instead:");
});
