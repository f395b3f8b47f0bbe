/** Commands of operators end with the process that started them, and never run longer than they may. */
import { spawn, type ChildProcess } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { runCommand } from "../../../../shared/runtime/commands/run-command.ts";
import { systemClock } from "../../../../shared/system-clock.ts";
import { processTree } from "../../../cluster/process-tree.ts";
import { until } from "../../../until.ts";

const PROGRAM = join(import.meta.dirname, "command-main.ts");

let folder: string;
let parent: ChildProcess;
let below: readonly number[];

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "hotspare-command-"));
  below = [];
});
afterEach(() => {
  parent.kill("SIGKILL");
  for (const pid of below) if (lives(pid)) process.kill(pid, "SIGKILL");
  rmSync(folder, { recursive: true });
});

/** Starts a process that runs the script, and returns all processes below it once the script has begun. */
async function begun(script: string, limitMs: number): Promise<readonly number[]> {
  const args = ["--disable-warning=ExperimentalWarning", PROGRAM, folder, String(limitMs), `touch begun; ${script}`];
  parent = spawn(process.execPath, args, { stdio: "inherit" });
  await until(() => existsSync(join(folder, "begun")));
  const pids = processTree(parent.pid ?? 0).map(({ pid }) => pid);
  below = pids.filter((pid) => pid !== parent.pid);
  expect(below.some((pid) => lives(pid))).toBe(true);
  return below;
}

/** A process that has ended, but that nobody has asked about, is no longer alive. */
function lives(pid: number): boolean {
  try {
    return !/^\d+ \(.*\) Z/.test(readFileSync(`/proc/${pid}/stat`, "latin1"));
  } catch {
    return false;
  }
}

describe.skipIf(process.platform !== "linux")("a command", () => {
  it("ends with everything that it started when its parent is killed", async () => {
    const pids = await begun("trap '' TERM HUP; sleep 600 & sleep 600", 600_000);
    parent.kill("SIGKILL");
    await until(() => !pids.some((pid) => lives(pid)));
  });

  it("ends with its time limit although its parent hangs", async () => {
    const pids = await begun("sleep 600", 10);
    parent.kill("SIGSTOP");
    await until(() => !pids.some((pid) => lives(pid)));
  });

  /** `timeout` puts its command into another process group. */
  const APART = "timeout 600 sh -c 'echo $$ > pid; mv pid inner; exec sleep 600'; touch after";
  async function inner(): Promise<number> {
    await until(() => existsSync(join(folder, "inner")));
    const pid = Number(readFileSync(join(folder, "inner"), "utf8"));
    below = [...below, pid];
    return pid;
  }

  it.each([
    ["is killed", "SIGKILL", 600_000],
    ["hangs", "SIGSTOP", 1000],
  ] as const)("ends with what it runs under timeout when its parent %s", async (_, signal, limitMs) => {
    await begun(APART, limitMs);
    const pid = await inner();
    parent.kill(signal);
    await until(() => !lives(pid));
  });

  it("ends with what it runs under timeout when its caller gives up, and takes no further step", async () => {
    parent = spawn("true");
    const over = new AbortController();
    const run = { command: ["sh", "-c", APART], env: process.env, input: "", clock: systemClock } as const;
    const outcome = runCommand({ ...run, folder, limitMs: 600_000, signal: over.signal });
    const pid = await inner();
    over.abort(new Error("too late"));
    expect(await outcome).toMatchObject({ type: "failed", reason: "too late" });
    await until(() => !lives(pid));
    expect(existsSync(join(folder, "after"))).toBe(false);
  });

  it("leaves no process behind when it ends", async () => {
    const pids = await begun("until test -e go; do sleep 0.01; done", 600_000);
    const ended = new Promise((resolve) => parent.once("exit", resolve));
    spawn("touch", [join(folder, "go")]);
    await ended;
    expect(pids.filter((pid) => lives(pid))).toEqual([]);
  });

  it("returns to its caller at once when it ends, and not at its time limit", async () => {
    parent = spawn("true");
    const limitMs = 60_000;
    const run = { command: ["true"], env: process.env, input: "", clock: systemClock, limitMs } as const;
    const signal = AbortSignal.timeout(limitMs);
    for (let round = 0; round < 16; round += 1) {
      const outcomes = await Promise.all(
        Array.from({ length: 24 }, async () => await runCommand({ ...run, folder, signal })),
      );
      expect(new Set(outcomes.map(({ type }) => type))).toEqual(new Set(["done"]));
    }
  });
});
