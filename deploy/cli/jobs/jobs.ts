/** `hotspare jobs`: shows the jobs of a pool, and changes them. */
import { InvalidArgumentError, Option, type Command } from "commander";
import { choosePool } from "../cluster/choose-pool.ts";
import type { ClusterClient } from "../cluster/cluster-client.ts";
import { clusterCommand } from "../cluster/with-client.ts";
import {
  withPool,
  type CommandContext,
  type ConfigOption,
  type JsonOption,
  type PoolOption,
} from "../terminal/command.ts";
import { formatTime, spanText } from "../../../shared/runtime/output/time-text.ts";
import { plainTable } from "../terminal/plain-table.ts";
import { safeText } from "../terminal/safe-text.ts";
import { countText, jobsText, laterText } from "./count-text.ts";
import { jobChanges, noJob, type JobChange } from "./job-changes.ts";
import { heldText } from "./job-problems.ts";
import { listJobs, MOST_LISTED, readJobs, type JobList, type PoolJobs } from "./pool-jobs.ts";
import { showJob, shownJson, showText } from "./show-job.ts";
import { readCount } from "../terminal/option-values.ts";

type Word = keyof typeof jobChanges;

interface JobsOptions extends ConfigOption, JsonOption, PoolOption {
  readonly list?: string;
  readonly show?: string;
  readonly limit: number;
  readonly new?: true;
  readonly dryRun?: true;
}

/** At most one of them at a time. */
const CHANGES = Object.entries(jobChanges) as readonly (readonly [word: Word, change: JobChange])[];

const LISTED = 20;
/** Longer texts would make the table unreadable. JSON has all of them, and `--list` the errors. */
const MAX_NAME_LETTERS = 60;
const MAX_ERROR_LETTERS = 200;

function cellText(text: string, most: number): string {
  const safe = safeText(text);
  return safe.length <= most ? safe : `${safe.slice(0, most - 1)}…`;
}

/** Commander also takes a forgotten value's next option for the value. */
function readSubject(text: string): string {
  if (text.trim() === "") throw new InvalidArgumentError("It must not be empty");
  if (text.startsWith("--")) throw new InvalidArgumentError("The value is missing before it");
  return text;
}

const keyOf = (word: Word): string => new Option(`--${word}`).attributeName();

export function jobsCommand(command: Command, context: CommandContext): void {
  command
    .description("Shows how many jobs of each name wait, run and were set aside, with the last error.")
    .option("--list <name>", "show some jobs of this name with their ids, first those that were set aside", readSubject)
    .addOption(
      new Option("--show <id>", "show this job with its data and its error").argParser(readSubject).conflicts("list"),
    )
    .option(
      "--limit <number>",
      `with --list: show up to this number; default: ${LISTED}`,
      (text) => readCount(text, MOST_LISTED),
      LISTED,
    );
  for (const [at, [word, { title, isFor }]] of CHANGES.entries()) {
    const earlier = ["list", "show", ...CHANGES.slice(0, at).map(([other]) => keyOf(other))];
    const flags = `--${word} <${isFor === null ? "id" : "name"}>`;
    command.addOption(new Option(flags, title).argParser(readSubject).conflicts(earlier));
  }
  command.option("--new", "with --pause: also a name that no job has had yet");
  command.option("--dry-run", "only say what would happen");
  clusterCommand(withPool(command), context, run, "hotspare jobs --retry invoice");
}

async function run(client: ClusterClient, options: JobsOptions, { print }: CommandContext): Promise<void> {
  // The file may lack a pool that a command has added.
  await client.snapshot();
  const pool = choosePool(client.config, options.pool);
  const given = new Map(Object.entries(options));
  const change = CHANGES.map(([word]) => word).find((word) => given.has(keyOf(word)));
  if (options.list !== undefined) {
    const listed = await listJobs(client, pool, { name: options.list, limit: options.limit });
    return print(options.json ? JSON.stringify({ pool, ...listed }) : listText(options.list, listed));
  }
  if (options.show !== undefined) {
    const job = await showJob(client, pool, options.show);
    if (job === null) throw noJob(options.show);
    return print(options.json ? JSON.stringify({ pool, job: shownJson(job) }) : showText(job));
  }
  if (change === undefined) {
    const found = await readJobs(client, pool);
    return print(options.json ? JSON.stringify(found) : textOf(found));
  }
  const subject = String(given.get(keyOf(change)));
  const choice = { isNew: options.new === true };
  if (options.dryRun === true) {
    const { effects } = await jobChanges[change].plan(client, pool, subject, choice);
    return print(options.json ? JSON.stringify({ pool, effects }) : effects.map(safeText).join("\n"));
  }
  const { changed, text } = await jobChanges[change].run(client, pool, subject, choice);
  print(options.json ? JSON.stringify({ pool, changed }) : safeText(text));
}

function listText(name: string, { jobs, hasMore }: JobList): string {
  if (jobs.length === 0) return safeText(`no job of ${name} waits, runs or was set aside`);
  const table = plainTable(
    ["id", "state", "runs for", "failures", "error"],
    // An id stays whole, because other commands need it.
    jobs.map(({ id, state, runMs, failures, error }) => [
      safeText(id),
      state,
      spanOf(runMs),
      failures,
      safeText(error ?? ""),
    ]),
  );
  return hasMore ? `${table}\n\nthere are more: --limit shows up to ${MOST_LISTED}` : table;
}

const spanOf = (ms: number | null): string => (ms === null ? "" : spanText(ms));

function textOf(found: PoolJobs): string {
  const { pool, primary, preferred, donePerMinute, jobs, problems = [] } = found;
  const hasSchedules = jobs.some(({ nextRunMs }) => nextRunMs !== null);
  const rows = jobs.map((one) => [
    `${cellText(one.name, MAX_NAME_LETTERS)}${one.paused ? " (paused)" : ""}`,
    ...(hasSchedules ? [one.nextRunMs === null ? "" : formatTime(one.nextRunMs)] : []),
    laterText(one),
    countText(one.waiting),
    one.waitMs === null ? "" : `${Math.round(one.waitMs / 1000)} s`,
    one.running,
    spanOf(one.runMs),
    one.donePerMinute,
    countText(one.failed),
    cellText(one.lastError ?? "", MAX_ERROR_LETTERS),
  ]);
  const planned = hasSchedules ? ["next run"] : [];
  const counts = ["later", "waiting", "next waits", "running", "longest", "done/min", "failed", "last error"];
  const head = ["job", ...planned, ...counts];
  const table =
    rows.length === 0 ? "no job waits, runs or was set aside, and there is no schedule" : plainTable(head, rows);
  const wish = preferred === null ? "" : preferred === primary ? ", as preferred" : `, which prefers ${preferred}`;
  const ended = `${jobsText(donePerMinute)} ${donePerMinute === 1 ? "ends" : "end"} per minute`;
  const notes = [...problems, ...heldText(found)].map(safeText);
  return [table, ...notes, `${primary} serves pool ${pool}${wish}; ${ended}`].join("\n\n");
}
