/** Jobs that wait although their time has come, as a matter of their pool. Pure. */
import { jobProblems } from "../../../shared/wire/job-report.ts";
import { busyText } from "../busy-workers.ts";
import type { ProxyStatus } from "../proxy-status.ts";
import { step, warn, type Finding } from "./finding.ts";

type Pool = ProxyStatus["pools"][number];

/** Returns them as the host of the pool reports them among its alarms. */
export const jobTexts = (pool: Pool): readonly string[] => waitingTexts(pool).map((text) => `${pool.id}: ${text}`);

function waitingTexts({ jobs }: Pool): readonly string[] {
  if (jobs === null) return [];
  const busy = busyText(jobs);
  return busy === null ? jobProblems(jobs) : [busy];
}

export const jobFindings = ({ pools, hosts }: ProxyStatus): readonly Finding[] =>
  pools.flatMap((pool) => {
    // Without the vault or with an error in their file no worker can begin a job, so the host does not report them.
    const reported = hosts.flatMap(({ alarms }) => alarms);
    const texts = jobTexts(pool).filter((text) => reported.includes(text));
    if (texts.length === 0) return [];
    const because = "Their page says what holds them up, and what to do.";
    const look = { ...step("Look at its jobs.", because, `hotspare jobs --pool ${pool.id}`), jobsOf: pool.id };
    return [warn(`Jobs of ${pool.id} wait.`, `${waitingTexts(pool).join("; ")}.`, look)];
  });
