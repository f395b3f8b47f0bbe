import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { endProgramsOn, hasProgramOn, ProgramProcess } from "../../../../host/program/process/program-process.ts";
import { linesIn } from "../../../../shared/local-files.ts";
import { systemClock } from "../../../../shared/system-clock.ts";
import { root } from "../../../source-code.ts";
import { until } from "../../../until.ts";

test.runIf(process.platform === "linux")(
  "a host that is killed just when it starts a program leaves none",
  async () => {
    const data = mkdtempSync(join(tmpdir(), "hs-program-"));
    const host = `
    const processes = require("node:child_process");
    const { spawn } = processes;
    processes.spawn = (...call) => {
      const started = spawn(...call);
      if (call[1].at(-1).includes("sleep 600")) process.kill(process.pid, "SIGKILL");
      return started;
    };
    require("node:module").syncBuiltinESMExports();
    const command = 'touch "$DATA/started"; sleep 600';
    import(${JSON.stringify(join(root, "host", "program", "process", "program-process.ts"))}).then(({ ProgramProcess }) =>
      ProgramProcess.start({ command, data: ${JSON.stringify(data)}, run: "test-${process.pid}", env: {}, unsetEnv: [],
        endNote: ${JSON.stringify(join(data, "ended"))} }));`;
    try {
      expect(await once(spawn(process.execPath, ["-e", host], { stdio: "ignore" }), "exit")).toEqual([null, "SIGKILL"]);
      await until(() => existsSync(join(data, "started")));
      await until(async () => !(await hasProgramOn(data)));
      await until(() => existsSync(join(data, "ended")));
    } finally {
      rmSync(data, { recursive: true });
    }
  },
);

test.runIf(process.platform === "linux")(
  "a daemon without parent, session and environment ends with its program",
  async () => {
    const data = mkdtempSync(join(tmpdir(), "hs-program-"));
    onTestFinished(() => rmSync(data, { recursive: true }));
    const command = `cd "$DATA"; (setsid env -i /bin/sh -c 'echo $$ > new; /bin/mv new pid; exec /bin/sleep 60' &) >/dev/null 2>&1; sleep 60`;
    const run = { command, data, run: data, env: {}, unsetEnv: [], clock: systemClock, onLine: () => undefined };
    const program = await ProgramProcess.start(run);
    await until(() => existsSync(join(data, "pid")));
    const daemon = readFileSync(join(data, "pid"), "utf8").trim();
    const lives = (): boolean => linesIn(`/proc/${daemon}/status`).some((line) => /^State:\s[^ZX]/.test(line));
    expect(lives()).toBe(true);
    await program.stop();
    expect(lives()).toBe(false);
  },
);

test("a program can open its output by name, and the host has its last line when it has stopped", async () => {
  const lines: string[] = [];
  const run = { data: "", run: `output-${process.pid}`, env: {}, unsetEnv: [], clock: systemClock };
  const command = "echo one > /dev/stdout && echo two > /dev/stderr && exit 3";
  const program = await ProgramProcess.start({ ...run, command, onLine: (line) => void lines.push(line) });
  expect(await program.ended).toContain("exit code 3");
  await program.stop();
  expect(lines.toSorted()).toEqual(["one", "two"]);
});

test.runIf(process.platform === "linux")(
  "the next primary of a machine ends a program that has overwritten its environment, as nginx does",
  async () => {
    const data = `/hidden-${process.pid}`;
    const lines: string[] = [];
    const run = { data, run: data, env: {}, unsetEnv: [], clock: systemClock };
    const command = "exec env -i /bin/sh -c 'echo runs; exec /bin/sleep 60'";
    const program = await ProgramProcess.start({ ...run, command, onLine: (line) => void lines.push(line) });
    onTestFinished(() => program.stop());
    await until(() => lines.length > 0);
    expect.soft(await hasProgramOn(data)).toBe(true);
    await endProgramsOn(data);
    expect(linesIn(`/proc/${program.pid}/status`).join()).not.toMatch(/State:.[^ZX]/);
  },
);
