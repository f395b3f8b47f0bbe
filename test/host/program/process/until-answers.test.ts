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

test.runIf(process.platform === "linux")(
  "a server that has served the pool is not blamed while it prints progress, and has one long start before another host tries",
  async () => {
    const db = new DatabaseSync(":memory:");
    onTestFinished(() => db.close());
    db.exec(programStarts.sql);
    storeStart(db as unknown as Db, "host-a" as NodeId, 100);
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
