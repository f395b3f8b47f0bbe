/** Mistakes in the definition of jobs and in what is given to them: each has an error that names what is accepted. */
import { expect, test, vi } from "vitest";
import { newJob, runJobs, type Job, type JobOptions } from "../../../../host/api/public.ts";
import { onDroppedJob, type DroppedJob } from "../../../../host/app/calls/dropped-jobs.ts";

const run = (): void => undefined;

test.each<readonly [object, string]>([
  [{}, "it has no function run"],
  [{ run, retry: 5 }, "found retry, accepted are run, retries,"],
  [{ run, concurrency: 0 }, "concurrency: found 0, expected a whole number from 1 on"],
  [{ run, retries: "3" }, 'retries: found the text "3", expected a whole number'],
  [{ run, rate: { jobs: "3", per: "1m" } }, 'rate.jobs: found "3", expected a number'],
  [{ run, retries: -1 }, "retries: found -1"],
  [{ run, timeout: "ten minutes" }, "timeout: found ten minutes, expected a duration such as 10m"],
  [{ run, timeout: "30d" }, "timeout: found 30d, expected at most 24d"],
  [{ run, rate: { jobs: 0, per: "1m" } }, "rate.jobs: found 0"],
  [{ run, rate: { jobs: 100 } }, 'rate: found {"jobs":100}, expected the fields jobs and per'],
  [{ run, rate: { jobs: 100, per: "1m", burst: 5 } }, 'rate: found {"jobs":100,"per":"1m","burst":5}, expected'],
  [{ run, rate: 5 }, "rate: found 5, expected the fields jobs and per"],
  [{ run, zone: "Europe/Berlin" }, "zone: it belongs to a schedule, but every is missing"],
  [{ run, missed: "skip" }, "missed: it belongs to a schedule, but every is missing"],
  [{ run, every: 5 }, "every: found 5, expected five fields"],
  [{ run, every: "* * * *" }, "every: found * * * *, expected five fields"],
  [{ run, every: "61 * * * *" }, "every: found 61 * * * *"],
  [{ run, every: "0 2 30 2 *" }, "every: 0 2 30 2 * never comes"],
  [
    { run, every: "0 2 * * *", zone: "Berlin" },
    "zone: found Berlin, expected the name of a time zone such as Europe/Berlin",
  ],
  [{ run, every: "0 2 * * *", missed: "later" }, "missed: found later, expected run or skip"],
])("a worker does not start with the job %o", (job, reason) => {
  expect(() => runJobs({ mail: job as Job })).toThrow(`Job mail cannot be used: ${reason}`);
});

test.each([null, undefined, run, 5])("a worker does not start with %o instead of a job", (job) => {
  expect(() => runJobs({ mail: job as unknown as Job })).toThrow("Job mail cannot be used: it has no function run");
});

test.each([undefined, null, [{ run }]])("a worker does not start with %o instead of a list of jobs", (jobs) => {
  expect(() => runJobs(jobs as never)).toThrow("runJobs got no object with the jobs by their names");
});

const circle: Record<string, unknown> = {};
circle["itself"] = circle;

test.each<readonly [string, unknown, object, string]>([
  ["", null, {}, "its name must be a text"],
  ["mail", 1n, {}, "JSON cannot hold its data: Do not know how to serialize a BigInt"],
  ["mail", circle, {}, "JSON cannot hold its data: Converting circular structure"],
  ["mail", run, {}, "its data is a function"],
  ["mail", { hash: Promise.resolve("x") }, {}, "`hash` is a promise. Is an `await` missing?"],
  ["mail", null, { delay: "10m" }, "found option delay, accepted are key, after, priority"],
  ["mail", null, { after: "10" }, 'after: found the text "10" without a unit'],
  ["mail", null, { after: "soon" }, "after: found soon, expected a duration such as 10m"],
  ["mail", null, { after: Date.UTC(2027, 0) }, "looks like a date"],
  ["mail", null, { priority: 0.5 }, "priority: found 0.5, expected a whole number"],
])("a job %o with the data %o and the options %o is not added", (name, data, options, reason) => {
  expect(() => newJob(name, data, options as JobOptions)).toThrow(reason);
});

test("a key that lacks a value is accepted with one warning for each place", () => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => undefined);
  for (const key of ["mail-7", "mail-undefined", "mail-undefined"]) newJob("mail", null, { key });
  newJob("mail", null, { key: "[object Object]" });
  expect(warn.mock.calls).toEqual([
    [expect.stringMatching(/"mail-undefined" of job mail lacks a value at .*check-jobs.test.ts:\d/)],
    [expect.stringContaining('"[object Object]" of job mail')],
  ]);
  warn.mockRestore();
});

test("data of which JSON loses a part is accepted with a warning that names the part and the place", () => {
  const told: DroppedJob[] = [];
  onDroppedJob((dropped) => void told.push(dropped), { hasHandlers: false });
  for (const to of [{}, new Set(["kim"]), new Set(["lee"])]) newJob("mail", { to });
  expect(told).toEqual([
    {
      kind: "empty",
      place: expect.stringMatching(/check-jobs.test.ts:\d/),
      reason: "the data of job mail has a Set in .to, which becomes {}. Use a list or an object",
    },
  ]);
});
