/**
 * Adds a job to a space. Its row in `jobs` has the space in front of name and id, so that the commands, metrics and
 * alerts of jobs also cover those of spaces, and two spaces can use the same names.
 */
import { Type, type Static } from "typebox";
import { parseDuration } from "../../../shared/config/settings/duration.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { jobQueue } from "../../app/jobs/job-queue.ts";
import type { Commit } from "../../store/store.ts";
import type { Db } from "../../store/sqlite/db.ts";
import { checkDocumentId, checkDocumentText } from "../http/limits.ts";
import { requireJobs } from "../tables/job-table.ts";

const MAX_PRIORITY = 1_000_000;
const MAX_DELAY_MS = 366 * 24 * 60 * 60_000;

export const JobName = Type.String({
  pattern: "^[A-Za-z0-9][A-Za-z0-9._-]{0,127}$",
  description: "letters, digits, dot, dash, underscore",
  examples: ["invoice"],
});

export const JobOptions = {
  data: Type.Optional(Type.Unknown({ description: "any JSON value; default: null" })),
  key: Type.Optional(
    Type.String({
      minLength: 1,
      description: "its id; a job with the id of another one is not added. Default: a new one",
    }),
  ),
  after: Type.Optional(Type.String({ description: "begins after this time", examples: ["0", "10m"] })),
  priority: Type.Optional(
    Type.Integer({
      minimum: -MAX_PRIORITY,
      maximum: MAX_PRIORITY,
      description: "of the jobs of one name, higher ones begin first; default: 0",
    }),
  ),
};
const Options = Type.Object(JobOptions);

export interface NewJob {
  readonly name: string;
  readonly data: unknown;
  /** `null`: the commit gives it one. */
  readonly key: string | null;
  readonly delayMs: number;
  readonly priority: number;
}

/** @throws {HotspareError} HS_ID_INVALID, HS_WRITE_TOO_LARGE, HS_BODY_INVALID */
export function readNewJob(name: string, { data, key, after = "0", priority = 0 }: Static<typeof Options>): NewJob {
  checkDocumentText(JSON.stringify(data ?? null));
  const delayMs = readTime("after", after, { most: MAX_DELAY_MS, accepted: "366d" });
  return { name, data: data ?? null, key: key === undefined ? null : checkDocumentId(key), delayMs, priority };
}

/** @throws {HotspareError} HS_BODY_INVALID */
export function readTime(field: string, text: string, { most, accepted }: { most: number; accepted: string }): number {
  const ms = parseDuration(text);
  if (ms !== null && ms <= most) return ms;
  const reason = `${field}: found ${JSON.stringify(text.slice(0, 100))}, expected a duration such as 10m, at most ${accepted}`;
  throw new HotspareError("HS_BODY_INVALID", { reason });
}

/** @param index of the job among those of this commit. @throws {HotspareError} HS_UPGRADE_NEEDED */
export function insertJob(
  db: Db,
  commit: Commit,
  space: string,
  { name, data, key, delayMs, priority, index }: NewJob & { readonly index: number },
): { readonly id: string; readonly isNew: boolean } {
  requireJobs(db);
  const id = key ?? newId(db, commit, index);
  const isNew = jobQueue.add(db, commit, {
    id: `${space}/${id}`,
    name: `${space}/${name}`,
    data,
    after: delayMs,
    priority,
  });
  return { id, isNew };
}

/**
 * Jobs of the same moment begin in the order of their ids, so these sort like the commits. The random part tells them
 * from those of a pool whose file was imported, which has used some LSNs, too.
 */
function newId(db: Db, { lsn }: Commit, index: number): string {
  const random = String(db.prepare("select lower(hex(randomblob(6))) as text").get()?.["text"]);
  return `${String(lsn).padStart(16, "0")}-${String(index).padStart(4, "0")}${random}`;
}
