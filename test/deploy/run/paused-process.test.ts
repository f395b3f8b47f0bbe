import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { afterEach, test } from "vitest";
import { until } from "../../until.ts";

const module = new URL("../../../deploy/cli/run/paused-process.ts", import.meta.url).href;
const children: ChildProcess[] = [];
afterEach(() => {
  for (const child of children.splice(0)) child.kill("SIGKILL");
});

const run = (...args: readonly string[]): ChildProcess => {
  const child = spawn(process.execPath, args, { stdio: ["pipe", "ignore", "inherit"] });
  children.push(child);
  return child;
};

const isStopped = (pid: number): boolean =>
  spawnSync("ps", ["-o", "stat=", "-p", String(pid)], { encoding: "utf8" }).stdout.startsWith("T");

/** Starts a process that pauses `pid`, and continues it on request. */
const pauser = (pid: number): ChildProcess =>
  run(
    "-e",
    `import(${JSON.stringify(module)}).then(({ pauseProcess }) => {
    const paused = pauseProcess(${pid});
    process.stdin.once("data", () => paused.resume());
  })`,
  );

test("a paused process goes on when it is told to", async () => {
  const { pid = 0 } = run("-e", "setInterval(() => {}, 1000)");
  const own = pauser(pid);
  await until(() => isStopped(pid), { everyMs: 50 });
  own.stdin?.write("go on\n");
  await until(() => !isStopped(pid), { everyMs: 50 });
});

test("a paused process continues when the process that paused it is killed", async () => {
  const { pid = 0 } = run("-e", "setInterval(() => {}, 1000)");
  const own = pauser(pid);
  await until(() => isStopped(pid), { everyMs: 50 });
  own.kill("SIGKILL");
  await until(() => !isStopped(pid), { everyMs: 50 });
});
