/** Processes that end while one of their threads is blocked: it opens a pipe that has no writer, like a file in a share that hangs. */
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, constants, openSync } from "node:fs";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { expect, it } from "vitest";
import { root } from "../../source-code.ts";
import { temporaryFolder } from "../config/example-config.ts";

const folder = temporaryFolder();
let pipes = 0;

/** In a thread of its own, as the vault is read, or in one of libuv. */
const BLOCKED = {
  "thread of its own": `
    const { Worker } = await import("node:worker_threads");
    const code = 'const { parentPort, workerData } = require("node:worker_threads"); parentPort.postMessage(1); require("node:fs").openSync(workerData, "r")';
    await new Promise((resolve) => new Worker(code, { eval: true, execArgv: [], workerData: pipe }).once("message", resolve));`,
  "thread of libuv": `void (await import("node:fs/promises")).open(pipe, "r");`,
} as const;

/** Starts a process that ends with 69 after it has begun to open the pipe. */
function start(blocked: string, before = "") {
  const pipe = join(folder, `pipe-${++pipes}`);
  execFileSync("mkfifo", [pipe]);
  const code = `
    ${before}
    const { exitDespiteThreads } = await import(${JSON.stringify(join(root, "shared/runtime/kill-self.ts"))});
    const isBusy = exitDespiteThreads();
    const pipe = ${JSON.stringify(pipe)};
    const wasBusy = isBusy();
    ${blocked}
    process.stdout.write(JSON.stringify([wasBusy, isBusy()]), () => process.exit(69));`;
  const child = spawn(process.execPath, ["--input-type=module", "-e", code], { stdio: ["pipe", "pipe", "pipe"] });
  const ended = new Promise<number | null>((resolve) => child.once("close", resolve));
  const outcome = Promise.all([ended, text(child.stdout), text(child.stderr)]);
  return { outcome, pipe, output: child.stdout };
}

it.skipIf(process.platform === "win32").each(Object.entries(BLOCKED))(
  "a process ends with its code and without a warning while a %s is blocked",
  async (_, blocked) => {
    expect(await start(blocked).outcome).toEqual([69, "[false,true]", ""]);
  },
);

it.skipIf(process.platform === "win32")(
  "where no process can be replaced, it ends with its code when the call does",
  async () => {
    const { outcome, pipe, output } = start(BLOCKED["thread of its own"], "process.execve = undefined;");
    // With a writer from the start, the thread could end before the process looks at it.
    await once(output, "readable");
    const writer = openSync(pipe, constants.O_RDWR | constants.O_NONBLOCK);
    expect(await outcome).toEqual([69, "[false,true]", ""]);
    closeSync(writer);
  },
);
