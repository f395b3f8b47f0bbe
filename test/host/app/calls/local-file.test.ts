import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { localFileIn } from "../../../../host/app/calls/source/local-file.ts";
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
