/**
 * Measures the first minute of a newcomer, in the released version and in today's: the time from `npm start` in a new
 * checkout to the first acknowledged write, and the time of `hotspare status` once all nodes run. The versions take turns, each on a new
 * folder. It needs the history of this repository and the default ports (8080 and others).
 *
 *     node bench/start.ts [--rounds 5]
 */
import { execFileSync, spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { plainTable } from "../deploy/cli/terminal/plain-table.ts";
import { numberOption } from "../test/number-option.ts";
import { root } from "../test/source-code.ts";
import { until } from "../test/until.ts";
import { median } from "./proxy/summary.ts";
import { RELEASE } from "./cluster/versions.ts";

const { values } = parseArgs({ options: { rounds: { type: "string", default: "5" } } });
const rounds = numberOption("--rounds", values.rounds, { least: 1, most: 1000 });

const SPACE = "http://127.0.0.1:8080/spaces/hello";
const EVERY_MS = 10;
/** All nodes have loaded their modules by then. */
const SETTLING_MS = 10_000;
/** V8 compiles the program in the first start of a checkout, and keeps the result. */
const WARM_UP_ROUNDS = 1;

interface Checkout {
  readonly version: string;
  readonly folder: string;
  readonly firstWriteMs: number[];
  readonly statusMs: number[];
}

const folder = mkdtempSync(join(tmpdir(), "hotspare-start-"));
try {
  const checkouts = [checkOut(RELEASE, RELEASE), checkOut("today", "HEAD")];
  for (let round = 0; round < WARM_UP_ROUNDS + rounds; round += 1)
    for (const checkout of checkouts) await measure(checkout);
  const rows = checkouts.map(({ version, firstWriteMs, statusMs }) => [
    version,
    ...[firstWriteMs, statusMs].map((all) => `${(median(all.slice(WARM_UP_ROUNDS)) / 1000).toFixed(1)} s`),
  ]);
  process.stdout.write(`${plainTable(["version", "npm start to the first write", "hotspare status"], rows)}\n`);
} finally {
  rmSync(folder, { recursive: true, force: true });
}

/** Makes a checkout as `npm ci` leaves it: with the dependencies that are installed here, and built. */
function checkOut(version: string, commit: string): Checkout {
  const checkout = join(folder, version);
  execFileSync("mkdir", [checkout]);
  execFileSync("tar", ["-x", "-C", checkout], {
    input: execFileSync("git", ["archive", commit], { cwd: root, maxBuffer: 2 ** 30 }),
  });
  symlinkSync(join(root, "node_modules"), join(checkout, "node_modules"));
  execFileSync("npm", ["run", "build"], { cwd: checkout, stdio: "ignore" });
  return { version, folder: checkout, firstWriteMs: [], statusMs: [] };
}

async function measure({ folder: cwd, firstWriteMs, statusMs }: Checkout): Promise<void> {
  rmSync(join(cwd, "hotspare-data"), { recursive: true, force: true });
  const startMs = performance.now();
  const child = spawn("npm", ["start"], { cwd, stdio: "ignore" });
  const ended = new Promise((resolve) => child.once("exit", resolve));
  try {
    await until(isWritten, { everyMs: EVERY_MS });
    firstWriteMs.push(performance.now() - startMs);
    await new Promise((resolve) => setTimeout(resolve, SETTLING_MS));
    const statusFromMs = performance.now();
    const { bin } = JSON.parse(readFileSync(join(cwd, "package.json"), "utf8")) as {
      readonly bin: { hotspare: string };
    };
    const args = [bin.hotspare, "status", "--config", "hotspare-data/hotspare.yaml"];
    await new Promise((resolve) => spawn(process.execPath, args, { cwd, stdio: "ignore" }).once("exit", resolve));
    statusMs.push(performance.now() - statusFromMs);
  } finally {
    child.kill("SIGTERM");
    await ended;
    // npm ends before the cluster has stopped.
    await until(async () => !(await isServed()), { everyMs: EVERY_MS });
  }
}

async function isServed(): Promise<boolean> {
  return await fetch(SPACE).then(
    () => true,
    () => false,
  );
}

async function isWritten(): Promise<boolean> {
  const headers = { "content-type": "application/json" };
  const answer = await fetch(SPACE, { method: "PUT", headers, body: "{}" }).catch(() => null);
  await answer?.body?.cancel();
  return answer?.ok === true;
}
