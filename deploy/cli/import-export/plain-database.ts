/**
 * Converts a store's database into an ordinary one: without Hotspare's tables and write-ahead log, compact and checked.
 * Consumes the store's file.
 */
import { renameSync, statSync } from "node:fs";
import { DatabaseSync } from "node:sqlite";
import { HotspareError, reasonOf } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { CARRIED_TIME } from "../../../host/app/jobs/tables/commit-values.ts";
import { quoteName } from "../../../host/store/sqlite/sql-tokens.ts";
import { isSystemName } from "../../../host/store/sqlite/system-names.ts";
import { syncFile } from "./sync-file.ts";

export interface PlainDatabase {
  readonly bytes: number;
  readonly tables: number;
  /** Number of rows that refer to missing rows, which the application allowed, or foreign keys were off. */
  readonly foreignKeyViolations: number;
}

/** A file with at most this part of free pages stays as it is. */
const FEW_FREE = 0.05;

/** @param file must not exist before, in the same folder as the store; durable afterwards. @throws {HotspareError} HS_RESTORE_FAILED */
export function writePlainDatabase(pool: PoolId, store: string, file: string): PlainDatabase {
  const isCompact = withDatabase(store, (db) => {
    // What is left of Hotspare's tables must not stay in free pages.
    db.exec("pragma foreign_keys = off; pragma secure_delete = on; pragma journal_mode = delete");
    const names = tableNames(db);
    if (hasJobTime(db)) db.exec(`update job_schedules set last_ms = ${CARRIED_TIME}`);
    for (const name of names.filter(isSystemName)) db.exec(`drop table ${quoteName(name)}`);
    const count = (what: string): number => Number(Object.values(db.prepare(`pragma ${what}`).get() ?? {})[0]);
    if (count("freelist_count") <= FEW_FREE * count("page_count")) return true;
    db.prepare("vacuum into ?").run(file);
    return false;
  });
  // Writing everything a second time takes longer than the rest of a restore.
  if (isCompact) renameSync(store, file);
  syncFile(file);
  return withDatabase(file, (db) => {
    const verdict = String(Object.values(db.prepare("pragma integrity_check(1)").get() ?? {})[0]);
    if (verdict !== "ok")
      throw new HotspareError("HS_RESTORE_FAILED", { pool, reason: `the written file is damaged: ${verdict}` });
    return {
      bytes: statSync(file).size,
      tables: tableNames(db).length,
      foreignKeyViolations: countViolations(db, pool),
    };
  });
}

/** Whether it is the state of a host, with jobs. */
export const hasJobTime = (db: DatabaseSync): boolean =>
  ["hs_meta", "job_schedules", "job_guard"].every((name) => tableNames(db).includes(name));

function countViolations(db: DatabaseSync, pool: PoolId): number {
  try {
    return Number(db.prepare("select count(*) as n from pragma_foreign_key_check").get()?.["n"]);
  } catch (error) {
    throw new HotspareError("HS_RESTORE_FAILED", { pool, reason: reasonOf(error) }, { cause: error });
  }
}

const tableNames = (db: DatabaseSync): readonly string[] =>
  db
    .prepare("select name from sqlite_schema where type = 'table' and name not glob 'sqlite_*'")
    .all()
    .map(({ name }) => String(name));

function withDatabase<T>(file: string, use: (db: DatabaseSync) => T): T {
  const db = new DatabaseSync(file, { enableForeignKeyConstraints: false });
  try {
    return use(db);
  } finally {
    db.close();
  }
}
