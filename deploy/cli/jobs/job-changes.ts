/**
 * What an operator can change of the jobs of a pool: what would happen, then doing it. The command, the admin API and the
 * page share it.
 */
import { misused, type HotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import type { ClusterClient } from "../cluster/cluster-client.ts";
import { countText, jobsText } from "./count-text.ts";
import { namesText, requireKnown } from "./job-names.ts";
import {
  cancelJob,
  cancelJobs,
  findJob,
  pauseJobs,
  readJobs,
  retryJob,
  retryJobs,
  stopJobs,
  type Cancelled,
  type NamedJobs,
} from "./pool-jobs.ts";

export interface JobPlan {
  readonly question: string;
  /** What would happen, in this order. */
  readonly effects: readonly string[];
  /** The name of the button: the result. */
  readonly button: string;
}

export interface JobChoice {
  /** Accepts a name that no job has had yet. Only pausing can. */
  readonly isNew: boolean;
}

export interface JobOutcome {
  readonly changed: number;
  /** What has happened. */
  readonly text: string;
}

export interface JobChange {
  /** For the title of its form, and for the help of its option. */
  readonly title: string;
  /** Whether it makes sense for the jobs of this name; `null`: it concerns one job, by its id. */
  readonly isFor: ((jobs: NamedJobs) => boolean) | null;
  /** @throws {HotspareError} HS_USAGE if there is nothing to change. */
  readonly plan: (client: ClusterClient, pool: PoolId, subject: string, choice?: JobChoice) => Promise<JobPlan>;
  /** @throws {HotspareError} HS_USAGE if there is no such job and no such name. */
  readonly run: (client: ClusterClient, pool: PoolId, subject: string, choice?: JobChoice) => Promise<JobOutcome>;
}

/** A change of the jobs of one name. */
interface NamedChange {
  readonly title: string;
  readonly isFor: (jobs: NamedJobs) => boolean;
  /** What is wrong with a name for which it makes no sense: `no jobs …`. */
  readonly state: string;
  readonly question: (name: string) => string;
  readonly effects: (jobs: NamedJobs) => readonly string[];
  readonly button: (name: string) => string;
  readonly change: (client: ClusterClient, pool: PoolId, name: string) => Promise<number>;
  readonly done: (changed: number, name: string) => string;
}

const ofName = ({ title, isFor, state, question, effects, button, change, done }: NamedChange): JobChange => ({
  title,
  isFor,
  plan: async (client, pool, name) => {
    const { jobs } = await readJobs(client, pool);
    const found = requireOne(jobs.filter(isFor), name, state);
    return { question: question(name), effects: effects(found), button: button(name) };
  },
  run: async (client, pool, name) => {
    const changed = await change(client, pool, name);
    // If there was none to change, the name must at least be one of the pool's.
    if (changed === 0) await requireKnown(client, pool, name);
    return { changed, text: done(changed, name) };
  },
});

const areText = (which: string, what: string) => (changed: number, name: string) =>
  `${jobsText(changed, which)} of ${name} ${changed === 1 ? "is" : "are"} ${what}`;

const retry = ofName({
  title: "Run failed jobs again",
  isFor: ({ failed, retrying }) => failed + retrying > 0,
  state: "have failed",
  question: (name) => `Run the failed jobs of ${name} again?`,
  effects: ({ failed, retrying, lastError }) => [
    `${countText(failed + retrying)} of them begin again at once. The last error was: ${lastError ?? "unknown"}`,
  ],
  button: (name) => `Run ${name} again`,
  change: retryJobs,
  done: (changed, name) => `${jobsText(changed)} of ${name} ${changed === 1 ? "runs" : "run"} again`,
});

const retryOne: JobChange = {
  title: "Run a failed job again",
  isFor: null,
  plan: async (client, pool, id) => {
    const job = await findJob(client, pool, id);
    if (job === null) throw noJob(id);
    if (job.state !== "failed") throw misused(`id: ${notFailedText(id)}`);
    return {
      question: `Run job ${id} again?`,
      effects: [`It is one of ${job.name}, and begins again with all its attempts. Its finished steps stay done.`],
      button: `Retry ${id}`,
    };
  },
  run: async (client, pool, id) => {
    if (await retryJob(client, pool, id)) return { changed: 1, text: `job ${id} runs again` };
    if ((await findJob(client, pool, id)) === null) throw noJob(id);
    return { changed: 0, text: notFailedText(id) };
  },
};

const notFailedText = (id: string): string => `job ${id} is not set aside`;

const cancel: JobChange = {
  title: "Cancel a job",
  isFor: null,
  plan: async (client, pool, id) => {
    const job = await findJob(client, pool, id);
    if (job === null) throw noJob(id);
    if (job.state === "done") throw misused(`id: ${endedText(id)}`);
    if (job.state === "running")
      return {
        question: `Cancel job ${id}?`,
        effects: [
          `It is one of ${job.name}, and runs. Its worker is told to stop it within a second or two.`,
          "It never runs again, and can complete nothing more. What it did outside the pool stays.",
          "If it has a key, that can be used again after a day.",
        ],
        button: `Cancel ${id}`,
      };
    return {
      question: `Delete job ${id}?`,
      effects: [
        `It is one of ${job.name}, and ${job.state === "failed" ? "has failed" : "has not begun"}.`,
        "It never runs again, and its finished steps are forgotten.",
      ],
      button: `Delete ${id}`,
    };
  },
  run: async (client, pool, id) => {
    const found = await cancelJob(client, pool, id);
    if (found === null) throw noJob(id);
    return { changed: found === "ended" ? 0 : 1, text: CANCELLED[found](id) };
  },
};

export const noJob = (id: string): HotspareError =>
  misused(`id: there is no job ${id}. hotspare jobs --list <name> shows the ids of a name`);

const endedText = (id: string): string => `job ${id} has already ended`;

const CANCELLED: Readonly<Record<Cancelled, (id: string) => string>> = {
  running: (id) => `job ${id} is cancelled, and its worker stops it now`,
  deleted: (id) => `job ${id} is deleted`,
  ended: endedText,
};

const cancelFailed = ofName({
  title: "Delete failed jobs",
  isFor: ({ failed }) => failed > 0,
  state: "were set aside",
  question: (name) => `Delete the failed jobs of ${name}?`,
  effects: ({ failed, lastError }) => [
    `${countText(failed)} of them are deleted, and never run again. The last error was: ${lastError ?? "unknown"}`,
  ],
  button: (name) => `Delete failed ${name}`,
  change: (client, pool, name) => cancelJobs(client, pool, name, "failed"),
  done: areText("failed", "deleted"),
});

const cancelWaiting = ofName({
  title: "Delete waiting jobs",
  isFor: ({ waiting, later }) => waiting + later > 0,
  state: "wait",
  question: (name) => `Delete the jobs of ${name} that wait?`,
  effects: ({ waiting, later, running }) => [
    `${countText(waiting)} that may begin and ${countText(later)} for later are deleted, and never run.`,
    ...(running === 0 ? [] : [`${countText(running)} run already, and continue.`]),
  ],
  button: (name) => `Delete waiting ${name}`,
  change: (client, pool, name) => cancelJobs(client, pool, name, "waiting"),
  done: areText("waiting", "deleted"),
});

const cancelRunning = ofName({
  title: "Cancel running jobs",
  isFor: ({ running }) => running > 0,
  state: "run",
  question: (name) => `Cancel the jobs of ${name} that run?`,
  effects: ({ name, waiting, running, paused }) => [
    `${countText(running)} run. Their workers are told to stop them within a second or two.`,
    "They never run again, and can complete nothing more. What they did outside the pool stays.",
    ...(waiting === 0 || paused
      ? []
      : [`${countText(waiting)} wait, and begin then. Pause ${name} first if they must not.`]),
  ],
  button: (name) => `Cancel running ${name}`,
  change: stopJobs,
  done: areText("", "cancelled"),
});

const pause: JobChange = {
  title: "Pause jobs",
  isFor: ({ paused }) => !paused,
  plan: async (client, pool, name, choice) => {
    const found = (await readJobs(client, pool)).jobs.find((one) => one.name === name);
    if (found?.paused === true) throw misused(`name: jobs of ${name} are already paused`);
    if (found === undefined) await requirePausable(client, pool, name, choice);
    // A schedule may add some later.
    const known = found ?? { running: 0, waiting: 0, nextRunMs: null };
    return {
      question: `Pause the jobs of ${name}?`,
      effects: [
        `No further job of ${name} begins on any host until somebody resumes them.`,
        `${countText(known.waiting)} of them wait now.`,
        ...(known.nextRunMs === null ? [] : ["The runs of its schedule collect, and all of them begin then."]),
        ...(known.running === 0 ? [] : [`${countText(known.running)} run already, and continue.`]),
      ],
      button: `Pause ${name}`,
    };
  },
  run: async (client, pool, name, choice) => {
    await requirePausable(client, pool, name, choice);
    const isNew = await pauseJobs(client, pool, name, true);
    return { changed: Number(isNew), text: `jobs of ${name} are ${isNew ? "" : "already "}paused` };
  },
};

/** A misspelt name would leave the meant jobs running, so another one needs consent. */
async function requirePausable(client: ClusterClient, pool: PoolId, name: string, choice?: JobChoice): Promise<void> {
  const hint = "With --new, hotspare jobs --pause also accepts a name before its first job";
  if (choice?.isNew !== true) await requireKnown(client, pool, name, hint);
}

const resume = ofName({
  title: "Let paused jobs begin again",
  isFor: ({ paused }) => paused,
  state: "are paused",
  question: (name) => `Let jobs of ${name} begin again?`,
  effects: ({ waiting }) => [`${countText(waiting)} of them wait now, and begin as soon as a worker is free.`],
  button: (name) => `Resume ${name}`,
  change: async (client, pool, name) => Number(await pauseJobs(client, pool, name, false)),
  done: (changed, name) => `jobs of ${name} ${changed === 1 ? "begin again" : "are not paused"}`,
});

/** By the word of its option and of its path. */
export const jobChanges = {
  retry,
  "retry-job": retryOne,
  cancel,
  "cancel-failed": cancelFailed,
  "cancel-waiting": cancelWaiting,
  "cancel-running": cancelRunning,
  pause,
  resume,
} as const;

function requireOne(fit: readonly NamedJobs[], name: string, state: string): NamedJobs {
  const found = fit.find((one) => one.name === name);
  if (found !== undefined) return found;
  const names = namesText(fit.map((one) => one.name));
  throw misused(`name: found ${name}, but ${fit.length === 0 ? "no jobs" : `only ${names}`} ${state}`);
}
