import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test, vi } from "vitest";
import type { WorkerPool } from "../../../../host/app/app-worker.ts";
import { onDroppedJob } from "../../../../host/app/calls/dropped-jobs.ts";
import { newJob } from "../../../../host/app/jobs/add-job.ts";
import { JobEnds } from "../../../../host/app/jobs/job-ends.ts";
import { JobRun } from "../../../../host/app/jobs/job-run.ts";
import type { Job, RunningJob } from "../../../../host/app/jobs/job.ts";
import * as sql from "../../../../host/app/jobs/tables/job-statements.ts";
import { until } from "../../../until.ts";
import { KeptPool } from "./kept-pool.ts";

/** An attempt of the only job of a pool. `onWrite` is called before each commit. */
function attempt(onWrite: () => void, onRead?: () => Promise<void>): { readonly kept: KeptPool; readonly run: JobRun } {
  const kept = new KeptPool();
  onTestFinished(() => kept[Symbol.dispose]());
  kept.commit("insert into jobs (id, name, data, state, priority, due_ms) values ('a', 'pay', '1', 'waiting', 0, 0)");
  const [[row] = []] = kept.commit(sql.claim("pay", 1, { worker: "1@host-a:1", holdMs: null }));
  const claim = { id: "a", token: Number(row?.["token"]), name: "pay", data: 1, hasSteps: false };
  const write: WorkerPool["write"] = async (_, ...queries) => {
    onWrite();
    return { value: kept.commit(...queries), lsn: 0, replayed: false };
  };
  const pool: WorkerPool = {
    id: "main",
    read: async (_, ...queries) => (await onRead?.(), kept.commit(...queries)),
    write,
  };
  const shared = { pool, clock: kept.clock, signal: new AbortController().signal };
  const hooks = { onEnding: () => undefined, onTimeout: () => undefined, onLate: () => undefined };
  const run = new JobRun(claim, { ...shared, ...hooks, client: pool, ends: new JobEnds(shared), timeoutMs: 60_000 });
  return { kept, run };
}

test("a job that calls complete while its end is being committed is told that it had returned", async () => {
  let job: RunningJob | undefined;
  let late: Promise<unknown> | undefined;
  const { kept, run } = attempt(() => (late = job?.complete("delete from jobs").catch((error: unknown) => error)));
  const performed = run.perform({ run: (given) => void (job = given) });
  await until(async () => {
    await kept.clock.pass(10);
    return late !== undefined;
  });
  await performed;
  expect(String(await late)).toContain("its function run has returned already");
  expect(kept.all("select state from jobs")).toEqual([{ state: "done" }]);
});

test("a job that calls complete inside a step is done, and does not fail", async () => {
  const { kept, run } = attempt(() => undefined);
  let end: unknown;
  const performed = run.perform({ run: ({ step, complete }) => step("last", () => complete()) });
  performed.then(
    () => (end = "done"),
    (error: unknown) => (end = error),
  );
  await until(async () => {
    await kept.clock.pass(10);
    return end !== undefined;
  });
  expect([end, kept.all("select state from jobs")]).toEqual(["done", [{ state: "done" }]]);
});

test("the error of a first complete keeps its line, although the job calls complete again", async () => {
  const { kept, run } = attempt(() => undefined);
  let end: unknown;
  const work = async ({ complete }: RunningJob): Promise<void> => {
    try {
      await complete("delete from absent");
    } catch {
      await complete();
    }
  };
  run.perform({ run: work }).catch((error: unknown) => (end = error));
  await until(async () => {
    await kept.clock.pass(10);
    return end !== undefined;
  });
  const line = Number(/:(\d+):\d+$/.exec(run.calls.placeOf(end) ?? "")?.[1]);
  expect(readFileSync(import.meta.filename, "utf8").split("\n")[line - 1]).toContain("delete from absent");
});

test("a step without its name says so, and blames no SQL", async () => {
  const { run } = attempt(() => undefined);
  const performed = run.perform({ run: ({ step }) => (step as (work: unknown) => Promise<unknown>)(() => "x") });
  await expect(performed).rejects.toThrow("step takes a name and a function");
});

test("an error whose stack names nobody is placed by its cause, as that of fetch", () => {
  const { run } = attempt(() => undefined);
  const cause = Object.assign(new TypeError("Invalid URL"), { stack: "TypeError\n    at run (/srv/jobs.ts:35:43)" });
  const error = Object.assign(new TypeError("fetch failed", { cause }), {
    stack: "TypeError\n    at node:internal/x:1:1",
  });
  expect(run.calls.placeOf(error)).toBe("/srv/jobs.ts:35:43");
});

test("a step after complete says that complete comes last, and blames no other worker", async () => {
  const { kept, run } = attempt(() => undefined);
  let end: unknown;
  const performed = run.perform({ run: ({ step, complete }) => complete().then(() => step("mail", () => 1)) });
  performed.catch((error: unknown) => (end = error));
  await until(async () => {
    await kept.clock.pass(10);
    return end !== undefined;
  });
  expect(String(end)).toContain("Call complete last");
});

test("complete after a step without await names that await, and does not end the job without the step", async () => {
  const { run } = attempt(() => undefined);
  const performed = run.perform({
    run: ({ step, complete }) => {
      void step("mail", () => 1);
      return complete();
    },
  });
  await expect(performed).rejects.toThrow("before step mail began. Write await before step");
  expect(run.isEnded).toBe(false);
});

test("a step whose result cannot be stored says that its work will be repeated", async () => {
  const { run } = attempt(() => undefined);
  const response: Record<string, unknown> = {};
  response["request"] = response;
  const performed = run.perform({ run: ({ step }) => step("mail", () => response) });
  await expect(performed).rejects.toThrow(
    /circular .* \(step mail has done its work, and the next attempt repeats it\)/,
  );
});

/** Returns "done", or the error of the attempt. */
async function endOf({ kept, run }: ReturnType<typeof attempt>, job: Job["run"]): Promise<string> {
  let end = "";
  run.perform({ run: job }).then(
    () => (end = "done"),
    (error: unknown) => (end = String(error)),
  );
  await until(async () => (await kept.clock.pass(10), end !== ""));
  return end;
}

test("a step that a failed Promise.all has left behind begins before the job ends", async () => {
  const sent: string[] = [];
  const pauses = [0, 30];
  const slow = attempt(
    () => undefined,
    () => sleep(pauses.shift()),
  );
  const end = await endOf(slow, async ({ step, complete }) => {
    const steps = [step("bad", () => Promise.reject(new Error("no address"))), step("good", () => sent.push("good"))];
    await Promise.all(steps).catch(() => undefined);
    await complete();
  });
  expect([end, sent]).toEqual(["done", ["good"]]);
});

test("a second complete does not hide why the first has failed", async () => {
  const job: Job["run"] = ({ complete }) => complete("delete from nowhere").catch(() => complete());
  expect(
    await endOf(
      attempt(() => undefined),
      job,
    ),
  ).toContain("no such table: nowhere");
});

test("a job is not completed while a call without await may still fail", async () => {
  const read = Promise.withResolvers<void>();
  const { kept, run } = attempt(
    () => undefined,
    () => read.promise,
  );
  const performed = run.perform({
    run: async ({ pool, complete }) => {
      void pool.read("local", "select 1");
      await complete();
    },
  });
  for (let turn = 0; turn < 20; turn += 1) await kept.clock.pass(100);
  expect(kept.all("select state from jobs")).toEqual([{ state: "running" }]);
  read.resolve();
  await until(async () => (await kept.clock.pass(10), run.isEnded));
  await performed;
});

test.each([
  ["a Response", () => new Response(null, { status: 404 })],
  ["a Set in .tags", () => ({ tags: new Set(["new"]) })],
])("a step that returns %s is named", async (what, work: () => unknown) => {
  const reasons: string[] = [];
  onDroppedJob(({ reason }) => void reasons.push(reason), { hasHandlers: false });
  const { kept, run } = attempt(() => undefined);
  let isDone = false;
  void run.perform({ run: ({ step }) => step("charge", work) }).then(() => (isDone = true));
  await until(() => kept.clock.pass(10).then(() => isDone));
  expect(reasons).toEqual([expect.stringContaining(`step charge of job pay has returned ${what},`)]);
});

test.each([
  [false, ["job pay has returned it, at its end or from a step. Pass it to complete"]],
  [true, []],
])("a newJob that a step returns is named unless complete gets it: %s", async (completes, expected) => {
  const reasons: string[] = [];
  onDroppedJob(({ reason }) => void reasons.push(reason), { hasHandlers: false });
  const { kept, run } = attempt(() => undefined);
  let isDone = false;
  const work = async ({ step, complete }: RunningJob): Promise<void> => {
    const statement = await step("next", () => newJob("mail", 1));
    if (completes) await complete(statement);
  };
  void run.perform({ run: work }).then(() => (isDone = true));
  await until(() => kept.clock.pass(10).then(() => isDone));
  expect(reasons).toEqual(expected);
});

test("a step with an argument after its function is named", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
  const { kept, run } = attempt(() => undefined);
  let isDone = false;
  const call = ["send", () => null, { retries: 5 }] as unknown as [string, () => null];
  void run.perform({ run: ({ step }) => step(...call) }).then(() => (isDone = true));
  await until(() => kept.clock.pass(10).then(() => isDone));
  expect(warn.mock.calls).toEqual([[expect.stringMatching(/^step ignores .* at .*job-run.test.ts:\d/)]]);
  warn.mockRestore();
});
