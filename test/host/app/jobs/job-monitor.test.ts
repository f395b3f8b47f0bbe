import { expect, it } from "vitest";
import { addJob } from "../../../../host/app/jobs/add-job.ts";
import { countJobs } from "../../../../host/app/jobs/job-counts.ts";
import { jobTables } from "../../../../host/app/jobs/tables/job-tables.ts";
import type { JobReport } from "../../../../shared/wire/job-report.ts";
import { lsn } from "../../../../shared/position.ts";
import { HandClock } from "../../replica/hand-clock.ts";
import { Replicas } from "../../store/replicas.ts";

const MINUTE_MS = 60_000;

it("a host that serves no more forgets the jobs that it has counted", async () => {
  using replicas = new Replicas([jobTables]);
  const store = replicas.primary;
  const clock = new HandClock();
  let serves = true;
  let known: JobReport | null = null;
  const stop = countJobs(
    {
      get servedHead() {
        return serves ? store.head : null;
      },
      read: async (_, run) => store.read(run),
      on: () => () => undefined,
      lsn: lsn(1),
      logTimeMs: 1000,
      setJobs: (jobs) => void (known = jobs),
    },
    clock,
  );
  await clock.pass(MINUTE_MS);
  expect(known).toMatchObject({ waiting: 0 });
  serves = false;
  await clock.pass(MINUTE_MS);
  expect(known).toBeNull();
  stop();
});

it("a pool that has jobs and does not use them is counted once, and again when something changes", async () => {
  using replicas = new Replicas([jobTables]);
  const store = replicas.primary;
  const clock = new HandClock();
  const reports: (JobReport | null)[] = [];
  const stop = countJobs(
    {
      get servedHead() {
        return store.head;
      },
      read: async (_, run) => store.read(run),
      on: () => () => undefined,
      lsn: lsn(1),
      logTimeMs: 1000,
      setJobs: (jobs) => void reports.push(jobs),
    },
    clock,
  );
  await clock.pass(MINUTE_MS);
  expect(reports).toMatchObject([{ waiting: 0 }]);
  replicas.write((db) => addJob(db, { lsn: lsn(1), logTimeMs: 0 }, "mail", null));
  await clock.pass(MINUTE_MS);
  expect(reports.slice(1)).toMatchObject(Array.from({ length: 6 }, () => ({ waiting: 1 })));
  stop();
});

it("a new primary counts its jobs within a second", async () => {
  using replicas = new Replicas([jobTables]);
  const store = replicas.primary;
  const clock = new HandClock();
  const [reports, listeners]: [(JobReport | null)[], (() => void)[]] = [[], []];
  const stop = countJobs(
    {
      servedHead: store.head,
      read: async (_, run) => store.read(run),
      on: (_, listener) => (listeners.push(listener), () => undefined),
      lsn: lsn(1),
      logTimeMs: 1000,
      setJobs: (jobs) => void reports.push(jobs),
    },
    clock,
  );
  listeners[0]?.();
  await clock.pass(1000);
  expect(reports).toMatchObject([{ failed: 0 }]);
  stop();
});
