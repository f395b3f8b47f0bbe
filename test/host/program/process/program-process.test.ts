import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { hasProgramOn } from "../../../../host/program/process/program-process.ts";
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
      if (call[1][1].includes("sleep 600")) process.kill(process.pid, "SIGKILL");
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
