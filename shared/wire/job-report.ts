/** The primary's report on the jobs of a pool. */
import { Type, type Static } from "typebox";
import { Count, Millis, Text } from "./message-fields.ts";

/** A host counts at most so many jobs of one name and state. */
export const MOST_COUNTED = 10_000;

/** A sum of such counts: one of them may have ended at its limit. */
export const sumText = (sum: number): string => (sum < MOST_COUNTED ? String(sum) : `${sum} or more`);

export const JobReport = Type.Object({
  later: Count,
  waiting: Count,
  running: Count,
  failed: Count,
  /** How many jobs end per minute. */
  donePerMinute: Count,
  /** How long the next job has waited, of several names the longest time. Neither a pause nor a rate holds up these. */
  waitMs: Millis,
  /** Names of jobs that wait although none of that name runs. */
  unclaimed: Type.Array(Text, { maxItems: 16 }),
  /**
   * Names with a job that runs for much longer than others of its name did. `usualMs` is 0 if none has ended: then it runs
   * for more than half of its time limit.
   */
  slow: Type.Array(Type.Object({ name: Text, runMs: Millis, usualMs: Millis }), { maxItems: 16 }),
  /** Names that an operator has paused. */
  paused: Type.Array(Text, { maxItems: 16 }),
  /** If jobs wait for long: names with a job beside which no other may run, because its process has ended before. */
  alone: Type.Optional(Type.Array(Text, { maxItems: 16 })),
});
export type JobReport = Static<typeof JobReport>;

/** Returns what is wrong; empty: nothing. */
export const jobProblems = ({ unclaimed }: JobReport): readonly string[] =>
  unclaimed.map((name) => `jobs named ${name} wait, and no worker runs them`);

/** With several pools the command needs the name of one. */
export const jobsCommand = (pool: string): string => `hotspare jobs --pool ${pool}`;

/** Says why jobs wait beside one that has the process for itself. */
export const behindText = (waiting: string, alone: string): string =>
  `jobs named ${waiting} wait while one named ${alone} runs alone for some minutes, because its process has ended before`;

/** Returns what may be wrong with jobs that run; empty: nothing. */
export const slowJobs = ({ slow }: JobReport): readonly string[] =>
  slow.map(({ name, runMs, usualMs }) => {
    const others = usualMs === 0 ? "that is more than half of its time limit" : `others took ${secondsText(usualMs)} s`;
    return `a job named ${name} runs for ${Math.round(runMs / MINUTE_MS)} min, and ${others}`;
  });

const MINUTE_MS = 60_000;
const secondsText = (ms: number): string => (ms / 1000).toFixed(ms < 10_000 ? 1 : 0);

/** Returns one remark on a pool, or none if no job waits, runs or was set aside. */
export function jobRemarks(jobs: JobReport | null): readonly string[] {
  const { waiting = 0, running = 0, failed = 0, paused = [] } = jobs ?? {};
  const slow = jobs === null ? [] : slowJobs(jobs);
  const parts = [
    ...(waiting === 0 ? [] : [`${sumText(waiting)} waiting`]),
    ...(running === 0 ? [] : [`${running} running`]),
    ...(failed === 0 ? [] : [`${sumText(failed)} failed`]),
    ...paused.map((name) => `${name} paused`),
  ];
  return [...(parts.length === 0 ? [] : [`jobs: ${parts.join(", ")}`]), ...slow];
}
