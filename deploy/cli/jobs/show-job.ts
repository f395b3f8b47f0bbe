/** Shows one job with its data, so that an operator knows for whom or what it was. */
import type { Query } from "../../../host/app/app-worker.ts";
import { JOB_TIME, WALL_TIME } from "../../../host/app/jobs/tables/commit-values.ts";
import type { PoolId } from "../../../shared/ids.ts";
import type { ClusterClient } from "../cluster/cluster-client.ts";
import { formatTime } from "../../../shared/runtime/output/time-text.ts";
import { safeText } from "../terminal/safe-text.ts";
import { reading, send } from "./ask-jobs.ts";

/** Times are milliseconds since 1970; `null`: not yet. */
export interface ShownJob {
  readonly id: string;
  readonly name: string;
  readonly state: string;
  readonly priority: number;
  /** When it may begin, or could have begun; without a meaning once it has ended. */
  readonly dueMs: number;
  /** When its last attempt began. */
  readonly beganMs: number | null;
  readonly endedMs: number | null;
  readonly failures: number;
  readonly error: string | null;
  /** Names of its finished steps, as JSON. */
  readonly steps: string;
  /** JSON. */
  readonly data: string;
  /** Letters of the whole data, of which `data` may have only the first. */
  readonly dataLetters: number;
}

/** An answer of a host has at most 480 KiB, in which a letter may take six. */
const MOST_LETTERS = 50_000;
const MOST_SHOWN = 2000;
const MOST_STEPS = 100;

/** `null`: there is no such job. */
export async function showJob(client: ClusterClient, pool: PoolId, id: string): Promise<ShownJob | null> {
  const query: Query = [
    `select id, name, state, priority, due_ms + behind as dueMs, began_ms + behind as beganMs, ended_ms + behind as endedMs,
       failures + crashes as failures, substr(error, 1, 2000) as error, substr(data, 1, ${MOST_LETTERS}) as data,
       length(data) as dataLetters,
       (select json_group_array(substr(name, 1, 100))
        from (select name from job_steps where job = jobs.id limit ${MOST_STEPS})) as steps
     from jobs, (select ${WALL_TIME} - ${JOB_TIME} as behind) where id = ?`,
    id,
  ];
  const [[job = null] = []] = (await send(client, pool, reading(query))) as readonly (readonly ShownJob[])[];
  return job;
}

export function showText(job: ShownJob): string {
  const { dataLetters, data } = job;
  const isCut = dataLetters > MOST_SHOWN;
  const steps = (JSON.parse(job.steps) as readonly string[]).join(", ");
  const facts: readonly (readonly [name: string, text: string])[] = [
    ["id", job.id],
    ["name", job.name],
    ["state", job.state],
    ["priority", String(job.priority)],
    ["due", ["failed", "done"].includes(job.state) ? "" : formatTime(job.dueMs)],
    ["began", job.beganMs === null ? "" : formatTime(job.beganMs)],
    ["ended", job.endedMs === null ? "" : formatTime(job.endedMs)],
    ["failures", String(job.failures)],
    ["error", job.error ?? ""],
    ["steps", steps],
    ["data", isCut ? `${data.slice(0, MOST_SHOWN)}… (${dataLetters} letters)` : data],
  ];
  return facts
    .filter(([, text]) => text !== "")
    .map(([name, text]) => `${name.padEnd(8)}  ${safeText(text)}`)
    .join("\n");
}

/** For programs: `data` as a value, or the beginning of its text if it is too long. */
export const shownJson = ({ dataLetters, data, steps, ...job }: ShownJob): object => ({
  ...job,
  steps: JSON.parse(steps) as unknown,
  ...(dataLetters > MOST_LETTERS ? { dataBegins: data } : { data: JSON.parse(data) as unknown }),
});
