/** The folder of an existing server comes back as the server had it, also as it was before a mistake. */
import { randomBytes } from "node:crypto";
import { chmodSync, mkdirSync, readFileSync, readdirSync, renameSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterEach, beforeEach, expect, test } from "vitest";
import { fileTables } from "../../../host/app/files/file-tables.ts";
import { openFiles } from "../../../host/app/files/open-files.ts";
import type { PoolFiles } from "../../../host/app/files/pool-files.ts";
import { PART_BYTES } from "../../../host/app/files/split-stream.ts";
import { ProgramFolder } from "../../../host/program/data/program-folder.ts";
import { publishProgram } from "../../../host/program/publish-program.ts";
import { programParts } from "../../../host/program/tables/program-parts.ts";
import { programTables, programTimes } from "../../../host/program/tables/program-tables.ts";
import { replacedBlocks } from "../../../host/program/tables/replaced-blocks.ts";
import { assert } from "../../../shared/errors.ts";
import { sha256 as hashOf } from "../../../shared/hash.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { DirectoryVault } from "../../../shared/vault/directory/directory-vault.ts";
import { silent } from "../../host/app/http/fake-pool-access.ts";
import type { EquippedHost } from "../../host/replica/cluster.ts";
import { until } from "../../until.ts";
import { chance } from "../console.ts";
import { PoolOnDisk, rowsOf } from "./pool-on-disk.ts";

let pool: PoolOnDisk;
let host: EquippedHost;
let data: string;
let folder: ProgramFolder;
let vault: DirectoryVault;
let files: PoolFiles;
const databases: DatabaseSync[] = [];
const GRACE_MS = 60_000;

beforeEach(async () => {
  pool = await PoolOnDisk.make();
  const schema = [programTables, replacedBlocks, fileTables, programParts, programTimes];
  host = await pool.cluster.equip("host-a", { schema, first: true });
  await until(() => host.pool.serving);
  data = pool.path("data");
  mkdirSync(data);
  folder = new ProgramFolder(data, false);
  const shared = { random: chance, clock: systemClock };
  vault = new DirectoryVault({ directory: pool.cluster.vaultFolder, ...shared });
  const opened = openFiles({
    ...shared,
    access: host.pool,
    vault: () => vault,
    listing: vault,
    folder: pool.path("spool"),
    graceMs: () => GRACE_MS,
    schema: [fileTables],
    onSyncFailure: () => undefined,
    log: silent,
  });
  assert(opened !== null, "the pool has tables of files");
  files = opened;
});
afterEach(async () => {
  for (const database of databases.splice(0)) database.close();
  folder.close();
  files.stop();
  vault.close();
  await pool.end();
});

function open(name: string): DatabaseSync {
  const database = new DatabaseSync(join(data, name), { timeout: 0 });
  databases.push(database);
  return database;
}

async function publish(): Promise<void> {
  folder.scan();
  expect(folder.mark).not.toBe("");
  const options = { access: host.pool, folder, files, onStored: () => undefined };
  await publishProgram(options, { answers: [], unanswered: [] });
}

test("restore writes all databases and files of a server, also as they were before a deletion", async () => {
  const [shop, stock] = [open("shop.db"), open("stock.db")];
  shop.exec("create table orders (id integer primary key); insert into orders values (1), (2), (3)");
  stock.exec("create table items (name text); insert into items values ('chair')");
  mkdirSync(join(data, "pictures"));
  writeFileSync(join(data, "pictures", "chair.jpg"), "a chair");
  chmodSync(join(data, "pictures", "chair.jpg"), 0o640);
  await publish();
  const { lsn } = host.pool;
  shop.exec("delete from orders where id > 1");
  rmSync(join(data, "pictures"), { recursive: true });
  await publish();

  const now = await pool.run("restore", "--to", pool.path("now"), "--json");
  expect(now.err).toBe("");
  expect(JSON.parse(now.out)).toMatchObject({ pool: "main", file: pool.path("now"), files: 2, lsn: host.pool.lsn });
  expect(readdirSync(pool.path("now")).toSorted()).toEqual(["shop.db", "stock.db"]);
  expect(rowsOf(pool.path("now/shop.db"), "select id from orders")).toEqual([{ id: 1 }]);

  const before = await pool.run("restore", "--to", pool.path("before"), "--lsn", String(lsn));
  expect(before.out).toContain(`3 files in ${pool.path("before")}`);
  expect(rowsOf(pool.path("before/shop.db"), "select id from orders")).toEqual([{ id: 1 }, { id: 2 }, { id: 3 }]);
  expect(rowsOf(pool.path("before/stock.db"), "select name from items")).toEqual([{ name: "chair" }]);
  expect(readFileSync(pool.path("before/pictures/chair.jpg"), "utf8")).toBe("a chair");
  expect(statSync(pool.path("before/pictures/chair.jpg")).mode & 0o777).toBe(0o640);
  expect(readdirSync(pool.folder).filter((name) => name.endsWith(".restoring"))).toEqual([]);
});

test("restore writes everything but a large file that the vault no longer has, and names that", async () => {
  open("shop.db").exec("create table orders (id integer primary key)");
  for (const name of ["chair.mp4", "table.mp4"]) writeFileSync(join(data, name), randomBytes(9_000_000));
  await publish();
  const kept = readFileSync(join(data, "table.mp4"));
  const { lsn } = host.pool;
  // As the cleaner does when the file was deleted long ago.
  const sha256 = hashOf(readFileSync(join(data, "chair.mp4")).subarray(0, PART_BYTES));
  // A part of the other file may lie in the same folder.
  const parts = `${pool.cluster.vaultFolder}/pools/main/files/${sha256.slice(0, 2)}`;
  for (const name of readdirSync(parts)) if (name.includes(sha256.slice(2))) rmSync(join(parts, name));

  const { code, out, err } = await pool.run("restore", "--to", pool.path("before"), "--lsn", String(lsn), "--json");
  expect([code, err]).toEqual([
    65,
    expect.stringMatching(/HS_RESTORE_INCOMPLETE.*before has everything but chair\.mp4:/),
  ]);
  expect(JSON.parse(out)).toMatchObject({ files: 2, missing: ["chair.mp4"] });
  expect(readdirSync(pool.path("before")).toSorted()).toEqual(["shop.db", "table.mp4"]);
  expect(readFileSync(pool.path("before/table.mp4")).equals(kept)).toBe(true);
});

test("restore finds a large file that was deleted, and stored again since", async () => {
  const film = randomBytes(5_000_000);
  writeFileSync(join(data, "film.mp4"), film);
  await publish();
  const folderOfFilm = `${pool.cluster.vaultFolder}/pools/main/files/${hashOf(film).slice(0, 2)}`;
  const [name = ""] = readdirSync(folderOfFilm);
  // Each time the object has a name of its own.
  renameSync(join(folderOfFilm, name), join(folderOfFilm, name.replace(/\d{16}$/, "0000000000000007")));
  expect(await pool.run("restore", "--to", pool.path("before"))).toMatchObject({ code: 0, err: "" });
  expect(readFileSync(pool.path("before/film.mp4")).equals(film)).toBe(true);
});

test("restore never replaces anything with the folder of a server", async () => {
  open("shop.db").exec("create table orders (id integer primary key)");
  await publish();
  writeFileSync(pool.path("notes.txt"), "mine");
  mkdirSync(pool.path("mine"));
  for (const name of ["notes.txt", "mine"]) {
    const { code, err } = await pool.run("restore", "--to", pool.path(name), "--force");
    expect([code, err]).toEqual([73, expect.stringContaining("Name a new one")]);
  }
  expect(readFileSync(pool.path("notes.txt"), "utf8")).toBe("mine");
});
