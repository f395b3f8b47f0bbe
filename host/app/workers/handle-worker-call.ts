/** Runs a worker's statements in the host, like a function of the application. */
import { HotspareError } from "../../../shared/errors.ts";
import type { Query } from "../app-worker.ts";
import { callInRead, runInCommit } from "../jobs/tables/commit-values.ts";
import { withOrigin } from "../../commit/write-origin.ts";
import { endedJobsText } from "../jobs/tables/job-statements.ts";
import { MISSING_JOB_TABLE, NO_JOB_TABLES } from "../jobs/tables/job-tables.ts";
import type { Pool, Seen, WriteRun } from "../pool.ts";
import { writeText } from "./worker-call-text.ts";
import type { WorkerCall } from "./worker-messages.ts";
import type { WorkerTexts } from "./worker-texts.ts";
import type { Db, Row } from "../../store/sqlite/db.ts";

/** Approximate maximum size of the rows of one read; the host holds them until the worker has received them. */
const MAX_READ_BYTES = 8 * 1024 * 1024;
const VALUE_BYTES = 8;

/** @param maxLetters limit of the rows as text; a write with more of them changes nothing. `null`: none. */
export const handleWorkerCall: typeof runCall = (pool, call, maxLetters, texts) =>
  runCall(pool, call, maxLetters, texts).catch((error: unknown) => {
    if (error instanceof Error && MISSING_JOB_TABLE.test(error.message)) error.message += `: ${NO_JOB_TABLES}`;
    throw error;
  });

function runCall(
  pool: Pick<Pool, "read" | "write">,
  call: WorkerCall,
  maxLetters: number | null,
  texts?: WorkerTexts,
): Promise<unknown> {
  const { queries } = call;
  if (call.type === "read")
    return pool.read(call.consistency, (db, seen) => checked(readAll(db, queries, seen, texts), maxLetters));
  // Only a large commit needs the text.
  const origin = {
    get request() {
      return endedJobsText(queries);
    },
  };
  const run: WriteRun<Row[][]> = (db, commit) =>
    checked(
      queries.map((query) => {
        const rows = runInCommit(db, query, commit);
        if (!call.isOfCommand) texts?.look(query, db);
        return rows;
      }),
      maxLetters,
    );
  return pool.write(call.key, withOrigin(origin, run));
}

function checked(rows: Row[][], maxLetters: number | null): Row[][] {
  if (maxLetters !== null && writeText(rows).length > maxLetters) throw tooMuch(`${maxLetters / 1024} KiB`);
  return rows;
}

function readAll(db: Db, queries: readonly Query[], seen: Seen, texts?: WorkerTexts): Row[][] {
  let bytes = 0;
  return queries.map((query) => {
    const [sql, ...parameters] = callInRead(db, query, seen);
    const rows: Row[] = [];
    for (const row of db.prepare(sql).iterate(...parameters)) {
      bytes += sizeOf(row);
      if (bytes > MAX_READ_BYTES) throw tooMuch(`${MAX_READ_BYTES / 1024 / 1024} MiB`);
      rows.push(row);
    }
    texts?.look(query, db);
    return rows;
  });
}

function sizeOf(row: Row): number {
  const sizes = Object.values(row).map((value) =>
    typeof value === "string" || value instanceof Uint8Array ? VALUE_BYTES + value.length : VALUE_BYTES,
  );
  return sizes.reduce((sum, size) => sum + size, 0);
}

const tooMuch = (limit: string): HotspareError =>
  new HotspareError("HS_WRITE_MISUSE", {
    reason: `the statements of a worker return more than ${limit} of rows; read them in pages`,
  });
