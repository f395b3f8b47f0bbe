/** When worker processes are started, informed, stopped and killed, tested without real processes. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, it } from "vitest";
import { AppPool } from "../../../../host/app/app-pool.ts";
import { AppWorkers, type AppWorkersOptions } from "../../../../host/app/workers/app-workers.ts";
import type { FromAppWorker, ToAppWorker } from "../../../../host/app/workers/worker-messages.ts";
import type { AppWorkerProcess, AppWorkerProcessOptions } from "../../../../host/app/workers/worker-process.ts";
import type { Operation } from "../../../../shared/formats/journal/record.ts";
import { FakePoolAccess, silent } from "../http/fake-pool-access.ts";
import { temporaryFolder } from "../../../shared/config/example-config.ts";
import { HandClock } from "../../replica/hand-clock.ts";

class FakeProcess implements AppWorkerProcess {
  readonly pid = 1;
  readonly sent: ToAppWorker[] = [];
  killed: string | null = null;
  readonly #options: AppWorkerProcessOptions;

  constructor(options: AppWorkerProcessOptions) {
    this.#options = options;
  }

  send(message: ToAppWorker): void {
    this.sent.push(message);
  }

  kill(why: string): void {
    this.killed ??= why;
  }

  say(message: FromAppWorker): void {
    this.#options.onMessage(message);
  }

  print(line: string): void {
    this.#options.onOutput(line);
  }

  load(): void {
    this.#options.onNotice({ type: "loaded" });
  }

  end(): void {
    this.#options.onEnded("it ended");
  }
}

let clock: HandClock;
let access: FakePoolAccess;
let started: FakeProcess[];
let restarts: number;
beforeEach(() => {
  [clock, access, started, restarts] = [new HandClock(), new FakePoolAccess(), [], 0];
});

const last = (): FakeProcess => started.at(-1)!;

function workers(more: Partial<AppWorkersOptions> = {}): AppWorkers {
  return new AppWorkers({
    relay: null,
    host: "host-a",
    hostLife: "1",
    access,
    pool: new AppPool(access, silent, null),
    module: import.meta.filename,
    count: 1,
    on: "primary",
    silenceMs: null,
    startWorker: (options) => {
      started.push(new FakeProcess(options));
      return last();
    },
    unsetEnv: [],
    clock,
    log: silent,
    onRestart: () => (restarts += 1),
    ...more,
  });
}

function serve(serving: boolean): void {
  access.serving = serving;
  access.tell(serving ? "primary" : "standby");
}

describe("workers of a primary", () => {
  it("run while the pool is served, and are killed at once when the host is deposed", () => {
    access.serving = false;
    const all = workers({ count: 2 });
    all.start();
    expect(started.length).toBe(0);
    serve(true);
    expect([started.length, all.running]).toEqual([2, 2]);
    serve(false);
    expect(started.map(({ killed }) => killed)).toEqual(Array(2).fill("this host is not the primary any more"));
  });

  it("never run twice in one place, because the next one waits for the end of the old one", () => {
    workers().start();
    serve(false);
    serve(true);
    expect(started.length).toBe(1);
    last().end();
    expect([started.length, restarts]).toEqual([2, 0]);
  });

  it("stop before the pool is released, are killed if they do not, and run again if the release failed", async () => {
    const all = workers();
    all.start();
    let hasRested = false;
    const rests = all.pause().then(() => (hasRested = true));
    expect(last().sent).toEqual([{ type: "stop" }]);
    await clock.pass(4999);
    expect([last().killed, hasRested]).toEqual([null, false]);
    await clock.pass(1);
    expect([last().killed, hasRested]).toEqual(["it did not stop in time", false]);
    last().end();
    await rests;
    await clock.pass(60_000);
    expect(started.length).toBe(1);
    all.resume();
    expect(started.length).toBe(2);
  });

  it("do not return when their host stops, even if it serves the pool again", async () => {
    const all = workers();
    all.start();
    const stops = all.stop();
    last().end();
    await stops;
    serve(true);
    all.resume();
    expect(started.length).toBe(1);
  });
});

describe("workers of all hosts", () => {
  it("keep running when their host begins or ceases to serve", async () => {
    access.serving = false;
    const all = workers({ on: "all" });
    all.start();
    serve(true);
    await all.pause();
    serve(false);
    expect([started.length, last().killed, last().sent]).toEqual([1, null, []]);
  });
});

describe("a worker that ends by itself", () => {
  it("is started again after ever longer pauses, and at once after a long life", async () => {
    workers().start();
    for (const delayMs of [100, 200, 400]) {
      const before = started.length;
      last().end();
      await clock.pass(delayMs - 1);
      expect(started.length).toBe(before);
      await clock.pass(1);
      expect(started.length).toBe(before + 1);
    }
    await clock.pass(10_000);
    last().end();
    await clock.pass(0);
    expect([started.length, restarts]).toEqual([5, 4]);
  });

  it("is reported as missing before it would start, as on a standby that lacks its file", () => {
    const module = `${import.meta.filename}.missing`;
    expect(workers({ module }).problem).toBe(`the worker ${module} is missing on this machine`);
  });

  it("is reported on a standby that lacks one of its packages, until somebody installs that", async () => {
    const folder = temporaryFolder();
    writeFileSync(join(folder, "jobs.js"), 'import "mailer";');
    const standby = workers({ module: join(folder, "jobs.js") });
    expect(standby.problem).toContain("needs the package mailer");
    mkdirSync(join(folder, "node_modules/mailer"), { recursive: true });
    writeFileSync(join(folder, "node_modules/mailer/package.json"), "{}");
    await clock.pass(5000);
    expect(standby.problem).toBeNull();
  });

  it.runIf(process.platform === "linux")("is reported as unreadable if the host may not read its file", () => {
    // Not even root may read this one.
    expect(workers({ module: "/proc/sys/vm/drop_caches" }).problem).toContain("who may not read it");
  });

  it("is reported as a problem with its error after two short lives, until it has lived long", async () => {
    const all = workers();
    all.start();
    const problems: (string | null)[] = [];
    for (const restartMs of [100, 200]) {
      last().print("Error [HS_JOB_INVALID]: mail has no function run");
      last().end();
      problems.push(all.problem);
      await clock.pass(restartMs);
    }
    const text = `${import.meta.filename} ends again and again: it ended: Error [HS_JOB_INVALID]: mail has no function run`;
    expect([...problems, all.problem]).toEqual([null, `the worker ${text}`, `the worker ${text}`]);
    await clock.pass(10_000);
    expect(all.problem).toBeNull();
  });

  it.for([`Error: the worker ${import.meta.filename} does not exist`, "Error: EACCES", "SyntaxError: Unexpected ;"])(
    "is no longer reported with %s when it has loaded its mended file",
    async (error) => {
      const all = workers();
      all.start();
      for (const restartMs of [100, 200]) {
        last().print(error);
        last().end();
        await clock.pass(restartMs);
      }
      expect(all.problem).toContain(error);
      last().load();
      expect(all.problem).toBeNull();
    },
  );

  it.for([
    ["has lived long", () => clock.pass(10_000)],
    ["has loaded its mended file", () => last().load()],
  ] as const)("is not reported again in the next term of its host if it %s", async ([, recover]) => {
    const all = workers();
    all.start();
    for (const restartMs of [100, 200]) {
      last().end();
      await clock.pass(restartMs);
    }
    await recover();
    serve(false);
    last().end();
    serve(true);
    expect([all.running, all.problem]).toEqual([1, null]);
  });

  it("stays reported if it loads its file each time, and ends later", async () => {
    const all = workers();
    all.start();
    for (const restartMs of [100, 200]) {
      last().load();
      last().end();
      await clock.pass(restartMs);
    }
    last().load();
    expect(all.problem).toContain("ends again and again");
  });

  it("is reported with the reason when its memory ran out", async () => {
    const all = workers();
    all.start();
    const error = "FATAL ERROR: Reached heap limit Allocation failed - JavaScript heap out of memory";
    for (const restartMs of [100, 200]) {
      last().print(error);
      last().print("----- Native stack trace -----");
      last().end();
      await clock.pass(restartMs);
    }
    expect(all.problem).toContain(`it ended: ${error}`);
  });

  it("is not started again by a host that was deposed meanwhile", async () => {
    workers().start();
    last().end();
    serve(false);
    await clock.pass(60_000);
    expect(started.length).toBe(1);
  });
});

describe("the changes for a worker", () => {
  const schemaChange: Operation = { type: "sql", sql: "create table a (id)", parameters: [] };
  const told = (): readonly ToAppWorker[] => last().sent;

  it("are sent one at a time when the worker asks, beginning with everything", () => {
    workers().start();
    access.apply([schemaChange]);
    expect(told()).toEqual([]);
    last().say({ type: "next" });
    expect(told()).toEqual([{ type: "changed", change: { pool: "main", lsn: 7, tables: null } }]);
    last().say({ type: "next" });
    expect(told().length).toBe(1);
    access.apply([{ type: "mark" }]);
    expect(told().length).toBe(1);
    access.apply(null);
    access.apply(null);
    expect(told().length).toBe(2);
    last().say({ type: "next" });
    expect(told().length).toBe(3);
    last().say({ type: "next" });
    expect(told().length).toBe(3);
  });
});
