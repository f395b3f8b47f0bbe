/** The jobs of a pool in each of their states, and thirty names with errors as long as they may be. */
import type { FailedJob, NamedJobs, PoolJobs } from "../../deploy/cli/jobs/pool-jobs.ts";
import { A, B, MAIN } from "../proxy/core/world.ts";

export const jobsNamed = (name: string, more: Partial<NamedJobs> = {}): NamedJobs => ({
  name,
  later: 0,
  retrying: 0,
  waiting: 0,
  suspects: 0,
  waitMs: null,
  running: 0,
  runMs: null,
  usualMs: null,
  nextRunMs: null,
  failed: 0,
  lastError: null,
  donePerMinute: 0,
  paused: false,
  ...more,
});

export const jobsOf = (...jobs: readonly NamedJobs[]): PoolJobs => ({
  pool: MAIN,
  primary: B,
  preferred: A,
  donePerMinute: jobs.reduce((sum, { donePerMinute }) => sum + donePerMinute, 0),
  jobs,
});

export const someJobs = (): PoolJobs =>
  jobsOf(
    jobsNamed("invoice", {
      waiting: 14,
      waitMs: 130_000,
      running: 4,
      failed: 3,
      lastError: "connect ECONNREFUSED 10.0.0.40:631",
      donePerMinute: 31,
    }),
    jobsNamed("mail", { waiting: 2, waitMs: 300, running: 8, donePerMinute: 418 }),
    jobsNamed("newsletter", { waiting: 8204, waitMs: 7_200_000, paused: true }),
    jobsNamed("report", { running: 1, runMs: 720_000, usualMs: 3000, nextRunMs: Date.UTC(2026, 4, 18, 2) }),
    jobsNamed("reprot", { waiting: 1, waitMs: 600_000 }),
  );

export const FAILED: readonly FailedJob[] = [90_211, 90_214].map((key) => ({
  id: `invoice ${key}`,
  failures: 8,
  error: "connect ECONNREFUSED 10.0.0.40:631",
  endedMs: Date.UTC(2026, 0, 15, 2, 51),
}));

export const manyJobs = (): PoolJobs =>
  jobsOf(
    ...Array.from({ length: 30 }, (_, at) =>
      jobsNamed(`shop/${"a-long-name-".repeat(at % 4)}${at + 1}`, {
        waiting: at * 40,
        waitMs: at === 0 ? null : at * 1000,
        running: at % 3,
        failed: at % 5 === 0 ? 10_000 : 0,
        lastError: at % 5 === 0 ? `Error: <b>no answer</b> from ${"printer.example.org/".repeat(95)}` : null,
        donePerMinute: at * 7,
      }),
    ),
  );
