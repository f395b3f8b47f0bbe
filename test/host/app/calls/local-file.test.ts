import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { localDatabasesIn, localFileIn } from "../../../../host/app/calls/source/local-file.ts";
import { temporaryFolder } from "../../../shared/config/example-config.ts";

const folder = temporaryFolder();
let files = 0;

const FS = 'import fs from "node:fs";';
const SAVE = "fs.writeFileSync(join(DIR, name), request.body);";

/** Returns the line that the host names. */
function namedLine(head: string, body: string, method = "post"): string | null {
  const file = join(folder, `route-${(files += 1)}.js`);
  const other = 'app.put("/other", () => fs.writeFileSync("other", ""));';
  writeFileSync(file, `${head}\napp.${method}("/", async (request) => {\n${body}\n});\n${other}`);
  return localFileIn(`${file}:2:5`)?.place.replace(file, "") ?? null;
}

it.each([
  [FS, SAVE],
  ['import { writeFile } from "fs/promises";', "await writeFile(`uploads/${name}`, await part.toBuffer());"],
  ['const fs = require("node:fs");', "await pipeline(part.file, fs.createWriteStream(path));"],
  [FS, "for (const file of await request.saveRequestFiles()) await fs.promises.copyFile(file.filepath, path);"],
])("the host names a route that saves a file: %s %s", (head, body) => expect(namedLine(head, body)).toBe(":3"));

it.each([
  ["saves nothing", FS, "return fs.readFileSync(path);", "post"],
  ["keeps a log", FS, 'fs.appendFileSync("audit.log", line);', "post"],
  ["fills a cache", FS, SAVE, "get"],
  ["saves to a temporary folder", `${FS} const DIR = os.tmpdir();`, SAVE, "post"],
  ["removes its file again", FS, `${SAVE} convert(); fs.unlinkSync(join(DIR, name));`, "post"],
  ["also stores the file in the pool", FS, `${SAVE} await pool.files.store(request.body);`, "post"],
  ["calls a library with such a function", 'import sftp from "./sftp.js";', "await sftp.writeFile(name);", "post"],
  ["has the word in a comment", FS, "// writeFile(name) came before pool.files", "post"],
])("the host names no route that %s", (_, head, body, method) => expect(namedLine(head, body, method)).toBeNull());

const SQLITE = 'import { DatabaseSync } from "node:sqlite";';
const INSERT = 'own.prepare("insert into notes values (?)").run(text);';

function namedDatabases(head: string, opening: string, use: string): readonly string[] {
  const file = join(folder, `module-${(files += 1)}.js`);
  writeFileSync(file, `${head}\n${opening}\n${use}`);
  return localDatabasesIn(file).map(({ place }) => place.replace(file, ""));
}

it.each([
  [SQLITE, 'const own = new DatabaseSync("notes.db");', INSERT],
  [
    'const Database = require("better-sqlite3");',
    "const own = new Database(file)",
    "own.exec(`\n  CREATE TABLE t (a)`)",
  ],
  ['import sqlite3 from "sqlite3";', 'const own = new sqlite3.Database("a.db");', "own.run('update t set a = 1');"],
])("the host names a database that the application opens itself: %s", (head, opening, use) =>
  expect(namedDatabases(head, opening, use)).toEqual([":2"]),
);

it.each([
  ["is in memory", 'const own = new DatabaseSync(":memory:");', INSERT],
  ["is opened for reading", 'const own = new DatabaseSync("old.db", {\n readOnly: true });', INSERT],
  ["is only read", 'const own = new DatabaseSync("zip.db");', 'own.prepare("select 1"); db.exec("delete from t");'],
  ["is temporary", 'const own = new DatabaseSync(join(tmpdir(), "export.db"));', INSERT],
  ["stands in a comment", '// const own = new DatabaseSync("notes.db");', INSERT],
])("the host names no database that %s", (_, opening, use) => expect(namedDatabases(SQLITE, opening, use)).toEqual([]));
