/** Node.js servers that a standby has loaded: each waits at its first step towards its data or its clients. */
import { spawn } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { until } from "../../until.ts";

const PRELOAD = join(import.meta.dirname, "../../../host/program/wait-for-takeover.cjs");

test.each([
  ["opens SQLite", `import { DatabaseSync } from "node:sqlite"; SAY; new DatabaseSync(DATA + "/x.db")`],
  ["requires SQLite", `const { DatabaseSync } = require("node:sqlite"); SAY; new DatabaseSync(":memory:")`],
  ["reads a file", `import { readFileSync } from "fs"; SAY; readFileSync(DATA + "/file")`],
  ["reads a file later", `import { readFile } from "node:fs/promises"; SAY; await readFile(DATA + "/file")`],
  ["renames a file to there", `const fs = require("fs"); SAY; try { fs.renameSync("/nothing", DATA + "/x") } catch {}`],
  ["reads through a link to the folder", `const fs = require("fs"); SAY; fs.readFileSync(__dirname + "/storage/file")`],
  [
    "looks through a link for a file that is not there yet",
    `const fs = require("fs"); SAY; fs.existsSync(__dirname + "/db.json")`,
  ],
  [
    "lets another program read",
    `import { execSync } from "child_process"; execSync("uname"); SAY; execSync("cat $DATA/file")`,
  ],
  ["starts another program", `import { exec } from "child_process"; SAY; exec("cat $DATA/file")`],
  ["listens", `import { createServer } from "node:http"; SAY; createServer().listen(0).unref()`],
  [
    "uses its data in a thread",
    `const { Worker } = require("worker_threads"); SAY; new Worker("require('fs').readFileSync(process.env.DATA + '/file')", { eval: true })`,
  ],
])("a server that %s waits for its gate, and goes on then", async (_, code) => {
  const folder = mkdtempSync(join(tmpdir(), "hotspare-wait-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [data, gate] = [join(folder, "data"), join(folder, "gate")];
  mkdirSync(data);
  writeFileSync(join(data, "file"), "");
  symlinkSync("data", join(folder, "storage"));
  symlinkSync("data/db.json", join(folder, "db.json"));
  const isCommonJs = code.startsWith("const");
  const script = join(folder, isCommonJs ? "server.cjs" : "server.mjs");
  const text = code.replace("SAY", 'console.log("loaded")');
  writeFileSync(script, `const { DATA } = process.env; ${text}; process.on("exit", () => console.log("ended"))`);
  const env = { ...process.env, DATA: data, HOTSPARE_GATE: gate, NODE_OPTIONS: `--require ${PRELOAD}` };
  const child = spawn(process.execPath, [script], { env, stdio: ["ignore", "pipe", "inherit"] });
  onTestFinished(() => void child.kill("SIGKILL"));
  let said = "";
  child.stdout.on("data", (chunk) => (said += String(chunk)));
  await until(() => said !== "");
  // It would have gone on within less.
  await new Promise((resolve) => setTimeout(resolve, 100));
  expect(said).toBe("loaded\n");
  writeFileSync(gate, "");
  await until(() => child.exitCode !== null);
  expect([said, child.exitCode]).toEqual(["loaded\nended\n", 0]);
});
