/**
 * Puts rows of an application's pool back. The command compares the earlier state with a copy of the present one, and has the
 * primary write what is missing, as it writes for a worker beside another host.
 */
import { DatabaseSync } from "node:sqlite";
import type { Query } from "../../../../host/app/app-worker.ts";
import { writeText } from "../../../../host/app/workers/worker-call-text.ts";
import { MAX_QUERIES } from "../../../../host/app/workers/worker-messages.ts";
import { quoteName } from "../../../../host/store/sqlite/sql-tokens.ts";
import type { Config } from "../../../../shared/config/settings/config.ts";
import { HotspareError, isHotspareError, reasonOf } from "../../../../shared/errors.ts";
import type { PoolId } from "../../../../shared/ids.ts";
import { withClient } from "../../cluster/with-client.ts";
import { write } from "../../jobs/ask-jobs.ts";
import type { CommandContext } from "../../terminal/command.ts";
import { formerValues } from "./insert-triggers.ts";
import {
  differs,
  missingIn,
  parentsFirst,
  referencesOf,
  reusableKey,
  sameKey,
  shapeOf,
  type LostRows,
  type Present,
  type Shape,
} from "./lost-rows.ts";
import { restoreState } from "../restore-state.ts";
import type { TargetOptions } from "../target-file.ts";
import { ADD_PARENTS } from "./dropped-parts.ts";

interface PoolCopy {
  readonly pool: PoolId;
  readonly host: string | undefined;
  /** Where to write the copy of the present state. */
  readonly target: TargetOptions;
}

/**
 * Tables of Hotspare's own features, each with one that no application has by chance. Old rows in them would run jobs again,
 * or name contents of files that the vault has deleted.
 */
const FEATURES: readonly (readonly [mark: string, ...tables: string[]])[] = [
  ["job_guard", "jobs", "job_steps", "job_schedules", "job_workers", "job_limits"],
  ["file_parts", "file_entries", "file_contents", "file_uploads"],
  ["change_floors", "spaces", "documents"],
];

/** Well below the limit of a message between nodes, in which the statements stand as a text. */
const BATCH_BYTES = 400 * 1024;

export async function openApplication(
  { pool, host, target }: PoolCopy,
  config: Config,
  context: CommandContext,
): Promise<Present> {
  await restoreState(config, { pool, ...(host === undefined ? {} : { host }), target }, context);
  const db = new DatabaseSync(target.file, { readBigInts: true });
  return {
    db,
    leftAlone: tablesLeftAlone(db),
    canSkipTriggers: false,
    mayHaveOrphans: false,
    write: async (look, { withChanges }) =>
      await withClient(config, context, async (client) => {
        let back = 0;
        db.exec("begin; pragma defer_foreign_keys = on");
        for (const queries of batches(statements(db, look({ isRacing: true }), withChanges))) {
          try {
            back += (await write(client, pool, queries)).flat().length;
          } catch (error) {
            const why = reasonOf(error).includes(TAKEN)
              ? "newer rows have taken their numbers meanwhile"
              : reasonOf(error);
            const next = why.includes("FOREIGN KEY") ? ADD_PARENTS : "The same command goes on from there";
            const reason = `${back} rows are back, the others are not: ${why}. ${next}`;
            // A takeover is no mistake of the person, and a script may try again.
            if (isHotspareError(error) && error.retry)
              throw new HotspareError(error.code, error.details, { cause: error, message: reason });
            throw new HotspareError("HS_USAGE", { reason }, { cause: error });
          }
        }
        return back;
      }),
  };
}

function tablesLeftAlone(db: DatabaseSync): readonly string[] {
  const tables = db.prepare("select name, type from pragma_table_list where schema = 'main'").all();
  const names = tables.map(({ name }) => String(name));
  const features = FEATURES.flatMap(([mark, ...others]) => (names.includes(mark) ? [mark, ...others] : []));
  // Triggers fill an index for full-text search again.
  const indexes = tables.filter(({ type }) => type === "virtual").map(({ name }) => String(name).toLowerCase());
  return [...features, ...indexes];
}

/** @throws {HotspareError} HS_USAGE if a table is gone, which only the application's schema can bring back */
function* statements(db: DatabaseSync, lost: readonly LostRows[], withChanges: boolean): Generator<Query> {
  const gone = lost.filter(({ isDropped }) => isDropped).map(({ table }) => table);
  if (gone.length > 0) {
    const reason = `the application's schema has dropped ${gone.join(", ")}. Add an entry that creates it again, and repeat this, or name other tables with --table`;
    throw new HotspareError("HS_USAGE", { reason });
  }
  // A pool checks each reference at once, so the row that is referred to comes first.
  const tables = parentsFirst(
    db,
    lost.map(({ table }) => table),
  ).map((table) => shapeOf(db, table));
  const lostIn = ({ name }: Shape): Partial<LostRows> => lost.find(({ table }) => table === name) ?? {};
  for (const shape of tables) yield* insertions(db, shape, withChanges && lostIn(shape).columns === undefined);
  yield* formerValues(db, lost, withChanges);
  if (withChanges) for (const shape of tables) yield* updates(db, shape, lostIn(shape));
}

function* insertions(db: DatabaseSync, shape: Shape, withChanges: boolean): Generator<Query> {
  const columns = shape.columns.map(quoteName).join(", ");
  const values = shape.columns.map(() => "?").join(", ");
  const sql = `insert or ignore into ${quoteName(shape.name)} (${columns}) values (${values}) returning 1`;
  const wanted = missingIn(db, shape, withChanges);
  const missing = `from past.${quoteName(shape.name)} p where ${wanted}`;
  const key = reusableKey(db, shape.name);
  const guard = key === null ? null : guardOf(db, shape.name, { key: quoteName(key), missing });
  if (guard !== null) yield guard.query;
  const rows = db.prepare(`select ${columns} ${missing} ${guard?.order ?? ""}`);
  for (const row of rows.iterate()) yield [sql, ...Object.values(row)];
}

/** What SQLite says if the guard fails. */
const TAKEN = "integer overflow";

/**
 * The application goes on after the copy was made, and may give the numbers above its highest one to new rows. Old lines
 * would then belong to new orders. So the commit fails if it has, and the highest row comes first, after which it cannot.
 */
function guardOf(
  db: DatabaseSync,
  table: string,
  { key, missing }: { readonly key: string; readonly missing: string },
): { readonly query: Query; readonly order: string } | null {
  const above = `${key} > coalesce((select max(${key}) from main.${quoteName(table)}), 0)`;
  const { low = null, high = null } =
    db.prepare(`select min(${key}) as low, max(${key}) as high ${missing} and ${above}`).get() ?? {};
  if (low === null || high === null) return null;
  const fails = `select abs(-9223372036854775807 - 1 + 0 * ${key}) from ${quoteName(table)} where ${key} between ? and ?`;
  const isTree = referencesOf(db, table).some(({ parent }) => parent === table);
  return { query: [fails, low, high], order: isTree ? "" : `order by ${key} = ${String(high)} desc, ${key}` };
}

/** A row that has changed again since it was compared keeps its values. */
function* updates(
  db: DatabaseSync,
  shape: Shape,
  { columns = shape.columns, isWrong = "true" }: Partial<LostRows>,
): Generator<Query> {
  const { name, key } = shape;
  const others = columns.filter((column) => !key.includes(column));
  if (others.length === 0) return;
  const set = others.map((column) => `${quoteName(column)} = ?`).join(", ");
  const same = [...key, ...others].map((column) => `${quoteName(column)} is ?`).join(" and ");
  const sql = `update or ignore ${quoteName(name)} set ${set} where ${same} returning 1`;
  const wanted = [
    ...others.map((column) => `p.${quoteName(column)}`),
    ...[...key, ...others].map((column) => `m.${quoteName(column)}`),
  ].map((value, index) => `${value} as v${index}`);
  const [now, past] = [`main.${quoteName(name)} m`, `past.${quoteName(name)} p`];
  const changed = db.prepare(
    `select ${wanted.join(", ")} from ${now} join ${past} on ${sameKey(shape)} where (${differs({ columns })}) and ${isWrong}`,
  );
  for (const row of changed.iterate()) yield [sql, ...Object.values(row)];
}

function* batches(queries: Iterable<Query>): Generator<readonly Query[]> {
  let [batch, bytes]: [Query[], number] = [[], 0];
  for (const query of queries) {
    const size = Buffer.byteLength(JSON.stringify(writeText(query)));
    // A guard belongs to the commit of the row after it.
    const isGuarded = batch.at(-1)?.[0].startsWith("select") === true;
    if (!isGuarded && (batch.length >= MAX_QUERIES - 1 || (batch.length > 0 && bytes + size > BATCH_BYTES))) {
      yield batch;
      [batch, bytes] = [[], 0];
    }
    batch.push(query);
    bytes += size;
  }
  if (batch.length > 0) yield batch;
}
