/** Jobs that wait although their time has come, as a matter of their pool. Pure. */
import { jobProblems } from "../../../shared/wire/job-report.ts";
import { busyText, CHECK_FIRST } from "../busy-workers.ts";
import { step, warn, type Finding } from "./finding.ts";
import { warning } from "./finding-line.ts";
import type { Around, JudgedView } from "./judged-view.ts";
import type { PoolStatus } from "../status-view.ts";

/** Returns them as the host of the pool reports them among its alarms. */
export const jobTexts = (pool: PoolStatus): readonly string[] =>
  waitingTexts(pool).map((text) => `${pool.id}: ${text}`);

function waitingTexts({ jobs = null }: PoolStatus, runs?: string): readonly string[] {
  if (jobs === null) return [];
  const busy = busyText(jobs, runs);
  return busy === null ? jobProblems(jobs) : [busy];
}

const headlineOf = ({ id }: PoolStatus): string => `Jobs of ${id} wait.`;

/** Returns whether the jobs of this headline may wait without a finding: no host has counted them, or no worker can start. */
export const mayStillWait = (headline: string, pools: readonly PoolStatus[]): boolean =>
  pools.some((pool) => headlineOf(pool) === headline && (!pool.jobs || waitingTexts(pool).length > 0));

export const jobFindings = ({ pools, hosts }: JudgedView, { busy }: Around): readonly Finding[] =>
  pools.flatMap((pool) => {
    // Without the vault or with an error in their file no worker can begin a job, so the host does not report them.
    const reported = hosts.flatMap(({ alarms }) => alarms);
    const texts = jobTexts(pool).filter((text) => reported.includes(text));
    if (texts.length === 0) return [];
    const because = "Their page says what holds them up, and what to do.";
    const look = { ...step("Look at its jobs.", because, `hotspare jobs --pool ${pool.id}`), jobsOf: pool.id };
    const waiting = waitingTexts(pool, busy?.get(pool.id));
    const lines = waiting.map((text) => warning("pools", `pool ${pool.id}: ${text}`, cureOf(pool)));
    return [{ ...warn(headlineOf(pool), `${waiting.join("; ")}.`, look), lines }];
  });

/** Never advises to delete jobs that only wait for a busy worker. */
function cureOf({ jobs = null }: PoolStatus): string {
  if (jobs === null || busyText(jobs) === null) return UNKNOWN;
  return (jobs.alone ?? []).length > 0 ? ALONE : BUSY;
}

const ALONE = "wait, or stop that one with hotspare jobs --cancel-running <name> if the others are urgent";
const BUSY = `${CHECK_FIRST}. Then hotspare jobs shows what runs, and for how long. If it hangs, stop it with hotspare jobs --cancel-running <name>`;
const UNKNOWN =
  "run a version of the application that has these jobs, and exports its `worker`. If the name is a typo, correct it, and delete these jobs with hotspare jobs --cancel-waiting <name>. A cancelled job may also keep its worker busy until its timeout; see docs/monitoring.md, Jobs wait";
