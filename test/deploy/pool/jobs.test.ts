/** `hotspare jobs`, whose statements a real database runs: names that are wrong, jobs that have ended, and what it says. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import { freeUnreported } from "../../../host/app/jobs/job-keeper.ts";
import { jobTables } from "../../../host/app/jobs/tables/job-tables.ts";
import type { Pool } from "../../../host/app/pool.ts";
import { handleWorkerCall } from "../../../host/app/workers/handle-worker-call.ts";
import { readCall, writeText } from "../../../host/app/workers/worker-call-text.ts";
import type { Db } from "../../../host/store/sqlite/db.ts";
import type { Commit } from "../../../host/store/store.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { lsn } from "../../../shared/position.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import type { Shown } from "../console.ts";
import { FakeNodes } from "../fake-nodes.ts";

let nodes: FakeNodes;
let db: DatabaseSync;

const SEEN: Commit = { lsn: lsn(1), logTimeMs: 1000 };
const commit = async <T>(change: (own: Db, seen: Commit) => T): Promise<T> => {
  db.exec("begin");
  try {
    const value = change(db as unknown as Db, SEEN);
    db.exec("commit");
    return value;
  } catch (error) {
    db.exec("rollback");
    throw error;
  }
};
const pool = {
  read: async (_: unknown, query: (own: Db, seen: Commit) => unknown) => query(db as unknown as Db, SEEN),
  write: async (_: unknown, change: (own: Db, seen: Commit) => unknown) => ({ value: await commit(change), lsn: 1 }),
} as unknown as Pick<Pool, "read" | "write">;

beforeAll(async () => {
  const folder = join(temporaryFolder(), "jobs");
  mkdirSync(folder);
  nodes = await FakeNodes.start(folder);
  nodes.worked = async ({ call }) => writeText(await handleWorkerCall(pool, readCall(call), null));
});
beforeEach(() => {
  nodes.serve("host-b", 1);
  db = new DatabaseSync(":memory:");
  if (typeof jobTables.sql === "string") db.exec(jobTables.sql);
});
afterAll(() => nodes.stop());

interface Made {
  readonly ageMs?: number;
  readonly key?: string;
  readonly error?: string;
}
const NOW = "cast(unixepoch('subsec') * 1000 as integer)";
const add = (name: string, state: string, { ageMs = 0, key = "1", error }: Made = {}): void => {
  const times = [ageMs, ageMs, ageMs];
  db.prepare(
    `insert into jobs (id, name, data, state, priority, worker, error, due_ms, began_ms, ended_ms)
     values (?, ?, 'null', ?, 0, ?, ?, ${NOW} - ?, ${NOW} - ?, ${NOW} - ?)`,
  ).run(`${name} ${key}`, name, state, state === "running" ? "1@host-b:a" : null, error ?? null, ...times);
};
const jobs = (...args: readonly string[]): Promise<Shown> => nodes.run(["jobs", ...args]);
const states = () => db.prepare("select id, state from jobs order by id").all();

describe("jobs --cancel", () => {
  test("stops a running job once, and keeps its key however often it is repeated", async () => {
    add("slow", "running");
    expect(await jobs("--cancel", "slow 1")).toMatchObject({
      code: 0,
      out: "job slow 1 is cancelled, and its worker stops it now",
    });
    const again = await jobs("--cancel", "slow 1");
    expect(again).toMatchObject({ code: 0, out: "job slow 1 has already ended" });
    expect(JSON.parse((await jobs("--cancel", "slow 1", "--json")).out)).toMatchObject({ changed: 0 });
    expect(states()).toEqual([{ id: "slow 1", state: "done" }]);
  });

  test("leaves a job that has ended as it is", async () => {
    add("mail", "done");
    expect(await jobs("--cancel", "mail 1")).toMatchObject({ code: 0, out: "job mail 1 has already ended" });
    expect((await jobs("--cancel", "mail 1", "--dry-run")).err).toContain("id: job mail 1 has already ended");
    expect(states()).toEqual([{ id: "mail 1", state: "done" }]);
  });

  test.each(["later", "waiting", "alone", "failed"])(
    "deletes a job with its steps whose state is %s",
    async (state) => {
      add("mail", state);
      db.exec("insert into job_steps values ('mail 1', 'send', '1')");
      expect(await jobs("--cancel", "mail 1")).toMatchObject({ code: 0, out: "job mail 1 is deleted" });
      expect([states(), db.prepare("select * from job_steps").all()]).toEqual([[], []]);
    },
  );

  test("refuses an id that no job has", async () => {
    const { code, out, err } = await jobs("--cancel", "zzz");
    expect([code, out]).toEqual([64, ""]);
    expect(err).toContain("there is no job zzz. hotspare jobs --list <name> shows the ids of a name");
  });
});

const NAMED = ["retry", "cancel-failed", "cancel-waiting", "cancel-running", "pause", "resume", "list"] as const;

describe.each(NAMED)("jobs --%s", (word) => {
  beforeEach(() => add("order", "done", { ageMs: 3_600_000 }));
  const limits = () => db.prepare("select name from job_limits").all();

  test("refuses a name that no job has, and says which one may be meant", async () => {
    const { code, out, err } = await jobs(`--${word}`, "Order");
    expect([code, out, limits()]).toEqual([64, "", []]);
    expect(err).toContain(
      "there is no job named Order; did you mean order? If Order is right, the application has added no",
    );
    expect((await jobs(`--${word}`, "zzz")).err).toContain("there is no job named zzz; there is order");
  });

  test("refuses an empty name, and an option in the place of a name", async () => {
    for (const name of ["", " ", "--dry-run", "--unknown"]) expect((await jobs(`--${word}`, name)).code).toBe(64);
    expect(limits()).toEqual([]);
  });

  test("accepts a name whose last job ended an hour ago", async () => {
    expect((await jobs(`--${word}`, "order")).code).toBe(0);
  });
});

test("jobs --pause accepts a name without jobs only on request", async () => {
  expect((await jobs("--pause", "report")).err).toContain("With --new, hotspare jobs --pause also accepts");
  expect((await jobs("--pause", "report", "--dry-run")).code).toBe(64);
  expect(await jobs("--pause", "report", "--new")).toMatchObject({ code: 0, out: "jobs of report are paused" });
  expect(await jobs("--pause", "report")).toMatchObject({ code: 0, out: "jobs of report are already paused" });
  expect(await jobs("--resume", "report")).toMatchObject({ code: 0, out: "jobs of report begin again" });
});

test("jobs --pause says of a schedule that its runs collect", async () => {
  db.exec("insert into job_schedules values ('report 0 2 * * * UTC', 'report', 1, 2)");
  add("mail", "waiting");
  expect((await jobs("--pause", "report", "--dry-run")).out).toContain("The runs of its schedule collect");
  expect((await jobs("--pause", "mail", "--dry-run")).out).not.toContain("schedule");
});

test("jobs --cancel-running stops all jobs that run, keeps their keys, and leaves the others", async () => {
  for (const key of ["1", "2"]) add("slow", "running", { key });
  add("slow", "waiting", { key: "3" });
  add("other", "running");
  db.exec("insert into job_steps values ('slow 1', 'send', '1')");
  expect((await jobs("--cancel-running", "slow", "--dry-run")).out).toContain("2 run. Their workers are told to stop");
  expect(await jobs("--cancel-running", "slow")).toMatchObject({ code: 0, out: "2 jobs of slow are cancelled" });
  expect(states()).toEqual([
    { id: "other 1", state: "running" },
    { id: "slow 1", state: "done" },
    { id: "slow 2", state: "done" },
    { id: "slow 3", state: "waiting" },
  ]);
  expect(db.prepare("select token from jobs where id = 'slow 1'").get()).toEqual({ token: 1 });
  expect(db.prepare("select * from job_steps").all()).toEqual([]);
});

test("cancelled jobs do not count as done, nor for how long a job takes", async () => {
  for (const key of ["1", "2", "3"]) add("slow", "running", { key, ageMs: 600_000 });
  await jobs("--cancel", "slow 1");
  expect(JSON.parse((await jobs("--json")).out)).toMatchObject({
    donePerMinute: 0,
    jobs: [{ name: "slow", running: 2, donePerMinute: 0, usualMs: null }],
  });
  await jobs("--cancel-running", "slow");
  expect((await jobs()).out).toContain("; 0 jobs end per minute");
});

test("a job whose worker over HTTP is silent waits, and can be cancelled as such", async () => {
  for (const key of ["1", "2"]) add("film", "running", { key, ageMs: 600_000 });
  db.exec("update jobs set until_ms = unixepoch() * 1000 + iif(id = 'film 1', 60000, -60000)");
  db.exec(String(freeUnreported));
  const { jobs: listed } = JSON.parse((await jobs("--list", "film", "--json")).out) as { readonly jobs: object[] };
  expect(listed).toMatchObject([
    { id: "film 1", state: "running", runMs: expect.any(Number) },
    { id: "film 2", state: "waiting", runMs: null },
  ]);
  expect((await jobs("--cancel-waiting", "film", "--dry-run")).out).toContain("1 that may begin");
  expect((await jobs("--cancel-waiting", "film")).out).toBe("1 waiting job of film is deleted");
  expect(states()).toEqual([{ id: "film 1", state: "running" }]);
});

describe("jobs --show", () => {
  test("shows a job with its data, as text whatever is in it", async () => {
    add("mail", "failed", { error: "mailbox\u001B[31m is full" });
    db.exec(
      `update jobs set data = '{"to":"ann@example.org"}'; insert into job_steps values ('mail 1', 'render', '1')`,
    );
    const { code, out } = await jobs("--show", "mail 1");
    expect(code).toBe(0);
    expect(out).toMatch(/^error +mailbox \[31m is full\nsteps +render\ndata +\{"to":"ann@example\.org"\}$/m);
    expect(JSON.parse((await jobs("--show", "mail 1", "--json")).out)).toMatchObject({
      job: { id: "mail 1", name: "mail", state: "failed", steps: ["render"], data: { to: "ann@example.org" } },
    });
  });

  test("cuts large data, and says so", async () => {
    add("mail", "waiting");
    db.prepare("update jobs set data = ?").run(JSON.stringify("\u0001".repeat(100_000)));
    expect((await jobs("--show", "mail 1")).out).toMatch(/… \(600002 letters\)$/);
    const { job } = JSON.parse((await jobs("--show", "mail 1", "--json")).out) as { readonly job: object };
    expect(job).toMatchObject({ dataBegins: expect.any(String) });
    expect(job).not.toHaveProperty("data");
  });

  test("refuses an unknown id, and a change in the same command, which would not happen", async () => {
    add("mail", "failed");
    expect((await jobs("--show", "zzz")).err).toContain("there is no job zzz. hotspare jobs --list <name>");
    for (const look of ["--list", "--show"]) expect((await jobs(look, "mail", "--retry", "mail")).code).toBe(64);
    expect(states()).toEqual([{ id: "mail 1", state: "failed" }]);
  });
});

test("jobs --list begins with failed jobs, and says how to see more", async () => {
  for (let key = 1; key <= 30; key += 1) add("mail", "waiting", { key: String(key) });
  add("mail", "failed", { key: "late", error: "no answer" });
  const few = (await jobs("--list", "mail")).out.split("\n");
  expect(few[1]).toMatch(/^mail late +failed +0 +no answer$/);
  expect([few.length, few.at(-1)]).toEqual([23, "there are more: --limit shows up to 1000"]);
  const { jobs: all, hasMore } = JSON.parse((await jobs("--list", "mail", "--limit", "31", "--json")).out) as {
    readonly jobs: readonly object[];
    readonly hasMore: boolean;
  };
  expect([all.length, hasMore]).toEqual([31, false]);
  expect((await jobs("--list", "mail", "--limit", "0")).code).toBe(64);
});

describe("the table of jobs", () => {
  test("says that workers are busy, and with what, instead of blaming the jobs behind", async () => {
    add("order", "waiting", { ageMs: 90_000 });
    add("report", "running", { ageMs: 180_000 });
    expect((await jobs()).out).toContain("jobs named order wait while the workers are busy with report for 3 min");
    db.exec("delete from jobs where name = 'report'");
    expect((await jobs()).out).toContain("jobs named order wait, and no worker runs them");
    db.exec("insert into job_limits (name, free_ms) values ('order', unixepoch() * 1000)");
    const { out } = await jobs();
    expect(out).not.toContain("jobs named");
    expect(out).toContain("the rate of order limits how many begin");
  });

  test("says that jobs run one at a time which may have ended their process", async () => {
    add("film", "alone", { error: "its process ended while it ran, and 5 more: one of them may be the reason" });
    add("mail", "waiting");
    expect((await jobs()).out).toContain(
      "some jobs named film may have ended their process, so they run one at a time",
    );
  });

  test("does not advise to delete jobs that wait while another one has the process for itself", async () => {
    add("order", "waiting", { ageMs: 90_000 });
    add("mail", "done", { ageMs: 70_000 });
    add("film", "running", { ageMs: 65_000 });
    db.exec("update jobs set crashes = 2 where name = 'film'");
    expect((await jobs()).out).toContain("jobs named order wait while one named film runs alone for some minutes");
    add("mail", "done", { key: "2" });
    expect((await jobs()).out).toContain("jobs named order wait, and no worker runs them");
  });

  test("names an error of the worker's file, and a vault that is away, without advice to create one", async () => {
    const reason = new HotspareError("HS_VAULT_MISSING", { directory: "/share" }).message;
    const probe = { ok: false, ageMs: 5000, latencyMs: 1, reason };
    const fence = nodes.reports.get("host-b")?.pools[0]?.fence ?? null;
    const workerProblem = "the worker jobs.ts ends again and again: SyntaxError";
    nodes.report("host-b", { role: "primary", serving: true, fence, workerProblem }, { probe });
    add("order", "waiting", { ageMs: 90_000 });
    const { out } = await jobs();
    expect(out).not.toContain("no worker runs them");
    expect(out).toContain(`host-b: ${workerProblem}`);
    expect(out).toContain("host-b cannot write to the vault: /share is not a vault");
    expect(out).toContain("no command can change one");
    expect(out).not.toContain("hotspare init");
  });

  test("stays readable with a long name and one job per minute", async () => {
    add("n".repeat(300), "done");
    const { out } = await jobs();
    expect(Math.max(...out.split("\n").map((line) => line.length))).toBeLessThan(160);
    expect(out).toContain("; 1 job ends per minute");
  });
});
