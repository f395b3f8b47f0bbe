/** A server that opens a port for metrics long before it answers on `$PORT`. */
import { DatabaseSync } from "node:sqlite";
import { expect, onTestFinished, test } from "vitest";
import { ProgramFailures } from "../../../../host/program/process/program-failures.ts";
import { ProgramHealth } from "../../../../host/program/process/program-health.ts";
import { ProgramProcess } from "../../../../host/program/process/program-process.ts";
import { untilAnswers } from "../../../../host/program/process/until-answers.ts";
import { endByError, type ProgramEnd } from "../../../../host/program/program-end.ts";
import { programStarts, storeStart } from "../../../../host/program/tables/program-starts.ts";
import type { Db } from "../../../../host/store/sqlite/db.ts";
import type { NodeId } from "../../../../shared/ids.ts";
import { systemClock } from "../../../../shared/system-clock.ts";
import { until } from "../../../until.ts";
import { HandClock } from "../../replica/hand-clock.ts";

const ignore = (): void => undefined;
const SERVER = `require("node:net").createServer().listen(0, "127.0.0.1", () => console.log("metrics"))`;

/** `startMs`: how long a start took when the server served the pool; `null`: it never has. */
async function elsewhere(startMs: number | null) {
  const db = new DatabaseSync(":memory:");
  onTestFinished(() => db.close());
  db.exec(programStarts.sql);
  if (startMs !== null) storeStart(db as unknown as Db, "host-a" as NodeId, startMs);
  const clock = new HandClock();
  const health = new ProgramHealth({
    clock,
    log: { info: ignore, warn: ignore, error: ignore },
    failures: new ProgramFailures(clock),
  });
  health.started();
  const command = `exec "${process.execPath}" -e '${SERVER}'`;
  const run = { command, data: "", run: `slow-${process.pid}`, env: {}, unsetEnv: [], onLine: health.onLine };
  const program = await ProgramProcess.start({ ...run, clock: systemClock });
  onTestFinished(() => program.stop());
  await until(() => "output" in health.report);
  const access = { read: async <T>(_: unknown, read: (db: Db) => T): Promise<T> => read(db as unknown as Db) };
  return { clock, health, program, access };
}

test.runIf(process.platform === "linux")(
  "a server on a fixed port starts anew after 10 s, 20 s and 40 s, however often it has crashed before",
  async () => {
    const { clock, health, program, access } = await elsewhere(null);
    for (let crash = 0; crash < 7; crash += 1) {
      health.onLine("Error: typo");
      health.ended("it has ended with exit code 1");
      health.started();
    }
    const waits: [number, boolean][] = [];
    for (let start = 0; start < 4; start += 1) {
      const beganMs = clock.monotonicMs();
      const end = { hasCome: false };
      untilAnswers(program, { access, health, clock }).catch(() => (end.hasCome = true));
      while (!end.hasCome && clock.monotonicMs() - beganMs < 100_000) await clock.pass(2000);
      waits.push([(clock.monotonicMs() - beganMs) / 1000, health.problem?.includes("restart the host") === true]);
    }
    expect(waits).toEqual([
      [10, false],
      [20, false],
      [40, false],
      [80, true],
    ]);
    expect(health.report).not.toHaveProperty("output");
  },
);

test.runIf(process.platform === "linux")(
  "a server that has served the pool is not blamed while it prints progress, and has one long start before another host tries",
  async () => {
    const { clock, health, program, access } = await elsewhere(100);
    let end: ProgramEnd | null = null;
    untilAnswers(program, { access, health, clock }).catch((error: unknown) => (end = endByError(error, "")));
    for (let step = 0; step < 9; step += 1) {
      health.onLine("warming caches");
      await clock.pass(5000);
      expect(health.problem).toBeNull();
    }
    await clock.pass(10_000);
    expect([health.problem, end]).toEqual([expect.stringContaining("Unless it is still starting"), null]);
    await clock.pass(20_000);
    expect(end).toMatchObject({ reason: expect.stringContaining("not on $PORT"), isOverdue: true });
  },
);
