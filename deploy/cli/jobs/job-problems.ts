/** Says why jobs of a pool wait: nothing can be written, their worker cannot start, or others occupy it. Pure. */
import { isUnclaimed, type JobCounts } from "../../../host/app/jobs/job-counts.ts";
import { spanText } from "../../../shared/runtime/output/time-text.ts";
import { mayBeBusy, CHECK_FIRST } from "../../../proxy/status/busy-workers.ts";
import { knownVaultText } from "../../../proxy/status/known-vault.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { behindText } from "../../../shared/wire/job-report.ts";
import { isVaultAway } from "../../../shared/wire/vault-outage.ts";
import { findServing, poolEntryIn, type ClusterSnapshot } from "../cluster/cluster-client.ts";
import { namesText } from "./job-names.ts";

/** From the reports of all hosts, because each of them may run workers. */
export function jobProblems(snapshot: ClusterSnapshot, pool: PoolId): readonly string[] {
  const serving = findServing(snapshot, pool);
  const workers = snapshot.hosts.flatMap(({ host, report }) => {
    const problem = report === null ? undefined : poolEntryIn(report, pool)?.workerProblem;
    return problem === undefined ? [] : [`${host.id}: ${problem}`];
  });
  if (serving === null || !isVaultAway(serving.report.probe)) return workers;
  const { reason = null } = serving.report.probe;
  const why = reason === null ? "" : `: ${knownVaultText(reason)}`;
  const effect = "Until then no job begins or ends, and no command can change one";
  return [`${serving.host.id} cannot write to the vault${why}. ${effect}`, ...workers];
}

type WaitingJobs = Pick<JobCounts, "name" | "waitMs" | "suspects" | "running" | "runMs" | "donePerMinute"> & {
  readonly paused: boolean;
  readonly limited?: true;
  readonly alone?: true;
};

interface Found {
  readonly jobs: readonly WaitingJobs[];
  /** From `jobProblems`. */
  readonly problems?: readonly string[];
}

/** `trouble`: one of the problems. `turn`: their process has ended, so they run one at a time. `rate`: the next ones begin in time. `alone`: another job has the process for itself. `busy`: other jobs may occupy all workers. `unknown`: no worker runs them. */
export type HeldBy = "trouble" | "turn" | "rate" | "alone" | "busy" | "unknown";

/** `null`: jobs of this name do not wait for longer than usual. */
export function heldBy(one: WaitingJobs, { jobs, problems = [] }: Found): HeldBy | null {
  const isSuspect = one.suspects > 0 && !one.paused;
  if (!isUnclaimed(one) && !isSuspect) return null;
  if (problems.length > 0) return "trouble";
  if (isSuspect) return "turn";
  if (one.limited === true) return "rate";
  if (jobs.some(({ alone }) => alone === true)) return "alone";
  return mayBeBusy({ running: sum(jobs, "running"), donePerMinute: sum(jobs, "donePerMinute") }) ? "busy" : "unknown";
}

const sum = (jobs: readonly WaitingJobs[], field: "running" | "donePerMinute"): number =>
  jobs.reduce((total, one) => total + one[field], 0);

/** `report for 12 min`: names with jobs that run, first the one that runs for longest. */
export const runningText = (jobs: readonly WaitingJobs[]): string =>
  namesText(
    jobs
      .filter(({ running }) => running > 0)
      .toSorted((one, other) => (other.runMs ?? 0) - (one.runMs ?? 0))
      .map(({ name, runMs }) => `${name} for ${spanText(runMs ?? 0)}`),
  );

export const aloneNames = (jobs: readonly WaitingJobs[]): string =>
  namesText(jobs.filter(({ alone }) => alone === true).map(({ name }) => name));

/** Say why the jobs of these names wait, and what to do. */
const HELD: Readonly<Record<Exclude<HeldBy, "trouble">, (names: string, jobs: readonly WaitingJobs[]) => string>> = {
  turn: (names) =>
    `some jobs named ${names} may have ended their process, so they run one at a time. If one runs for long, the others wait`,
  rate: (names) => `the rate of ${names} limits how many begin`,
  alone: (names, jobs) => `${behindText(names, aloneNames(jobs))}. --cancel-running stops it`,
  busy: (names, jobs) =>
    `jobs named ${names} wait while the workers are busy with ${runningText(jobs)}. ${CHECK_FIRST}`,
  unknown: (names) =>
    `jobs named ${names} wait, and no worker runs them. Start a worker or a version of the application that has them, or delete them with --cancel-waiting <name>`,
};

/** Returns one sentence for each reason that `problems` does not name. */
export function heldText(found: Found): readonly string[] {
  const { jobs } = found;
  return (["turn", "rate", "alone", "busy", "unknown"] as const).flatMap((reason) => {
    const held = jobs.filter((one) => heldBy(one, found) === reason).map(({ name }) => name);
    return held.length === 0 ? [] : [HELD[reason](namesText(held), jobs)];
  });
}
