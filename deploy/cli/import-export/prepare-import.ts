/**
 * Rehearses an import in a local folder: creates a state with the application's schema and fills it with the rows of
 * the file. So schema and store report their errors before anything is published. The import then publishes the
 * resulting change sets, so that the second run does exactly the same.
 *
 * It inserts rows with foreign keys off and without triggers, like change sets everywhere, because the file already
 * contains the effects of triggers and cascades.
 */
import { createHash } from "node:crypto";
import { readFileSync, writeFileSync } from "node:fs";
import type { DatabaseSync, SQLOutputValue } from "node:sqlite";
import type { Clock } from "../../../shared/clock.ts";
import { assert, reasonOf } from "../../../shared/errors.ts";
import type { Sha256 } from "../../../shared/ids.ts";
import { MAX_RECORD_BYTES } from "../../../shared/formats/journal/record-codec.ts";
import { FIRST_WRITE_VERSION } from "../../../shared/formats/journal/record-versions.ts";
import type { Operation } from "../../../shared/formats/journal/record.ts";
import type { Random } from "../../../shared/random.ts";
import type { LoadedApp } from "../../../host/app/app.ts";
import { StandalonePool } from "../../../host/commit/standalone-pool.ts";
import { openApplier, type SqliteConnection } from "../../../host/store/sqlite/connection.ts";
import { findViolation } from "../../../host/store/schema/schema-rules.ts";
import { SchemaView } from "../../../host/store/schema/schema-view.ts";
import { quoteName } from "../../../host/store/sqlite/sql-tokens.ts";
import { openStore } from "../../../host/store/sqlite-store.ts";
import { digestRows } from "../../../host/store/state-hash.ts";
import { copyCounters } from "./copy-counters.ts";
import { countDerived, digestTexts, indexesOtherTable } from "./source/count-derived.ts";
import { TextBytes } from "./text-bytes.ts";
import { findDifference, nullKeyAdvice, rowName } from "./find-difference.ts";
import { brokenReference } from "./source/broken-references.ts";
import { lostRules, lostSettings } from "./source/lost-rules.ts";
import { matchTables, type MatchedTable } from "./match-tables.ts";
import { findBrokenTrigger } from "./source/mend-triggers.ts";
import type { SourceFile } from "./source/source-file.ts";
import { withoutDerived } from "../../../host/store/changes/without-derived.ts";

export interface PrepareOptions {
  readonly source: SourceFile;
  readonly app: Pick<LoadedApp, "schema" | "newestLsn">;
  /** Tables of the file to leave out. */
  readonly without: readonly string[];
  /** An empty folder for this call only. */
  readonly folder: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly progress: (text: string, done: number, total: number) => void;
  /** Approximate bytes of rows in one record. */
  readonly batchBytes?: number;
}

export interface ImportedTable {
  readonly name: string;
  readonly rows: number;
  readonly hash: Sha256;
  /** The query whose rows are counted and hashed. */
  readonly stateSql: string;
}

export interface PreparedImport {
  /** Hash of everything to publish: equal only for the same rows and the same schema. */
  readonly content: Sha256;
  readonly tables: readonly ImportedTable[];
  readonly absent: readonly string[];
  /** On rules and settings of the file that the application lacks, and on its foreign keys. */
  readonly warnings: readonly string[];
  /** The highest LSN in the rows, as reported by the application; 0: it stores none. */
  readonly newestLsn: number;
  /** Why a pool with the first record format cannot have this schema; `null`: it can. */
  readonly tooNew: string | null;
  /** Number of records with rows. */
  readonly records: number;
  /** Returns the operation of one of them, from 0. */
  readonly operation: (index: number) => Operation;
}

const MIB = 1024 * 1024;
const BATCH_BYTES = 4 * MIB;
const ROW_BYTES = 64;
/** More than any pool reaches; a higher value in the rows is not an LSN. */
const MAX_LSN = 2 ** 40;
/** SQLite reads it in place of invalid UTF-8. */
const REPLACEMENT = "\uFFFD";

type Row = readonly SQLOutputValue[];

/** @throws {HotspareError} HS_IMPORT_REFUSED; HS_SCHEMA_REFUSED if the application's schema is not accepted. */
export function prepareImport(options: PrepareOptions): PreparedImport {
  const { source, app, folder, clock, random } = options;
  const file = `${folder}/rehearsal.db`;
  const store = openStore({ file, pool: source.pool });
  StandalonePool.start({ id: source.pool, store, schema: app.schema, clock, random, fatal: () => undefined }).close();
  const state = openApplier(file, "normal");
  try {
    return new Rehearsal(options, state).run();
  } finally {
    state.close();
  }
}

class Rehearsal {
  readonly #options: PrepareOptions;
  readonly #state: SqliteConnection;
  readonly #view: SchemaView;
  readonly #content = createHash("sha256");
  readonly #batchBytes: number;
  #records = 0;
  #session: ReturnType<DatabaseSync["createSession"]> | null = null;
  #bytes = 0;

  constructor(options: PrepareOptions, state: SqliteConnection) {
    this.#options = options;
    this.#state = state;
    this.#view = new SchemaView(state);
    this.#batchBytes = options.batchBytes ?? BATCH_BYTES;
  }

  run(): PreparedImport {
    const { source, without, folder } = this.#options;
    const { fingerprint, triggers } = this.#view;
    this.#content.update(fingerprint);
    const { tables, absent, derived } = matchTables(source, this.#state.database, without);
    const broken = findBrokenTrigger(this.#state.database);
    if (broken !== null) throw source.refusal(broken);
    for (const { drop } of triggers) this.#state.database.exec(drop);
    for (const table of tables) this.#copy(table);
    this.#endBatch();
    for (const { create } of triggers) this.#state.database.exec(create);
    const counters = this.#copyCounters(tables);
    for (const name of derived) this.#requireDerived(name);
    this.#requireReferences(tables);
    const newestLsn = this.#newestLsn();
    const imported = tables.map((table) => this.#compare(table));
    source.requireUnchanged();
    const tooNew = findViolation(this.#state, FIRST_WRITE_VERSION);
    const changes = this.#records;
    const operation = (index: number): Operation =>
      counters && index === changes
        ? counters
        : { type: "changes", schema: fingerprint, changeset: readFileSync(changesFile(folder, index)) };
    const content = this.#content.digest("hex") as Sha256;
    const [{ database }, names] = [this.#state, tables.map(({ name }) => name)];
    const references = [...names, ...absent].flatMap((name) => {
      const reason = brokenReference(database, name);
      return reason === null ? [] : [`Table ${name} of the application: ${reason}`];
    });
    return {
      content,
      warnings: [...references, ...lostRules(source, database, names), ...lostSettings(source, database, derived)],
      tables: imported,
      absent,
      newestLsn,
      tooNew,
      records: changes + (counters ? 1 : 0),
      operation,
    };
  }

  // --- Copying ------------------------------------------------------------------------------------------------------

  #copy(table: MatchedTable): void {
    const { source, progress } = this.#options;
    const { name, columns, sourceSql } = table;
    this.#beginBatch();
    // Deletes rows that the schema itself inserts, because the file contains them, too.
    this.#state.database.exec(`delete from ${quoteName(name)}`);
    const places = columns.map(() => "?").join(", ");
    const insert = `insert into ${quoteName(name)} (${columns.map(quoteName).join(", ")}) values (${places})`;
    const total = Number(source.database.prepare(`select count(*) as n from main.${quoteName(name)}`).get()?.["n"]);
    let rows = 0;
    let texts: TextBytes | null = null;
    for (const row of rowsOf(source.database, sourceSql)) {
      if (row.some(isDoubtful)) {
        texts ??= new TextBytes(source.database, table);
        this.#requireText(table, row, texts.of(rows));
      }
      this.#insert(table, insert, row);
      rows += 1;
      progress(`rehearsing table ${name}`, rows, total);
    }
    texts?.close();
  }

  #insert(table: MatchedTable, insert: string, row: Row): void {
    const { source } = this.#options;
    // SQLite would give it a number, and then refuse the row that has that one.
    const advice = row.includes(null) ? nullKeyAdvice(table, row, source.database) : "";
    if (advice !== "") throw this.#refuse(table, row, `its key is NULL${advice}`);
    const bytes = ROW_BYTES + row.reduce<number>((sum, value) => sum + bytesOf(value), 0);
    if (bytes > MAX_RECORD_BYTES - MIB)
      throw this.#refuse(table, row, `it has ${bytes} bytes, more than fits into a record`);
    if (this.#bytes > 0 && this.#bytes + bytes > this.#batchBytes) this.#endBatch();
    this.#beginBatch();
    this.#bytes += bytes;
    try {
      this.#state.runInternal(insert, ...row);
    } catch (error) {
      throw source.refusal(`table ${table.name}, row ${rowName(table, row)}: ${reasonOf(error)}`, error);
    }
  }

  /** Rejects text that is not UTF-8, because it would change. */
  #requireText(table: MatchedTable, row: Row, texts: Row): void {
    for (const [at, value] of row.entries()) {
      if (!isDoubtful(value)) continue;
      const bytes = texts[at];
      if (bytes instanceof Uint8Array && Buffer.from(value).equals(bytes)) continue;
      throw this.#refuse(table, row, `column ${table.columns[at]} holds text that is not UTF-8`);
    }
  }

  #beginBatch(): void {
    if (this.#session) return;
    this.#state.begin();
    this.#session = this.#state.database.createSession();
  }

  #endBatch(): void {
    if (!this.#session) return;
    const changeset = withoutDerived(this.#session.changeset(), this.#view.derived);
    this.#session.close();
    this.#session = null;
    this.#bytes = 0;
    this.#state.commit();
    if (changeset.byteLength === 0) return;
    this.#content.update(changeset);
    writeFileSync(changesFile(this.#options.folder, this.#records), changeset);
    this.#records += 1;
  }

  #copyCounters(tables: readonly MatchedTable[]): Operation | null {
    const names = tables.map(({ name }) => name);
    const counters = copyCounters(this.#options.source, this.#state, names);
    if (counters)
      this.#content.update(JSON.stringify(counters, (_, value) => (typeof value === "bigint" ? String(value) : value)));
    return counters;
  }

  // --- Comparing ----------------------------------------------------------------------------------------------------

  #requireReferences(tables: readonly MatchedTable[]): void {
    const { database } = this.#state;
    const [[name, rowid = null, parent, key] = []] = rowsOf(database, "pragma foreign_key_check");
    if (name === undefined) return;
    const keyColumns = database
      .prepare('select "from" from pragma_foreign_key_list(?) where id = ? order by seq')
      .all(String(name), Number(key))
      .map(({ from }) => String(from));
    const reason = `refers to a missing row of ${String(parent)} by its foreign key (${keyColumns.join(", ")}). \`pragma foreign_key_check\` lists all such rows of the file`;
    const table = tables.find((one) => one.name === name);
    if (table === undefined || rowid === null)
      throw this.#options.source.refusal(`table ${String(name)}: a row ${reason}`);
    // The rowid is that of the rehearsal. In the file it may belong to another row, so the key names this one.
    const columns = table.columns.map(quoteName).join(", ");
    const [row = []] = rowsOf(
      database,
      `select ${columns} from ${quoteName(table.name)} where _rowid_ = ${String(rowid)}`,
    );
    throw this.#refuse(table, row, `it ${reason}`);
  }

  #requireDerived(name: string): void {
    const { source } = this.#options;
    const [found, made] = [countDerived(source.database, name), countDerived(this.#state.database, name)];
    const accept = indexesOtherTable(source.database, name)
      ? `It only indexes another table, so no data is at stake. If the index of the file is out of date, --without ${name} lets the triggers build it anew. Otherwise the application lacks a trigger`
      : `Keep what it holds in an ordinary table. --without ${name} imports only what the triggers made, and drops the rest`;
    if (found !== made)
      throw source.refusal(
        `the virtual table ${name} has ${found} rows, but the application's triggers made ${made}. ${accept}`,
      );
    const [texts, madeTexts] = [digestTexts(source.database, name), digestTexts(this.#state.database, name)];
    if (texts === null || madeTexts === null || texts === madeTexts) return;
    throw source.refusal(`the virtual table ${name} has other values than the application's triggers made. ${accept}`);
  }

  #newestLsn(): number {
    const { source, app } = this.#options;
    if (app.newestLsn === undefined) return 0;
    try {
      const [row = []] = rowsOf(this.#state.database, app.newestLsn);
      const newest = Number(row[0] ?? 0);
      if (Number.isInteger(newest) && newest >= 0 && newest <= MAX_LSN) return newest;
      throw new Error(`${newest} is not an LSN`);
    } catch (error) {
      throw source.refusal(`newestLsn of the application: ${reasonOf(error)}`, error);
    }
  }

  #compare(table: MatchedTable): ImportedTable {
    const { source, progress } = this.#options;
    progress(`comparing table ${table.name}`, 0, 1);
    const found = digestRows(source.database, table.sourceSql);
    const made = digestRows(this.#state.database, table.stateSql);
    if (found.hash === made.hash) return { name: table.name, ...made, stateSql: table.stateSql };
    const pairs = findDifference(
      table,
      rowsOf(source.database, table.sourceSql),
      rowsOf(this.#state.database, table.stateSql),
    );
    assert(pairs !== null, "two hashes differ, but the rows do not");
    throw source.refusal(pairs);
  }

  #refuse(table: MatchedTable, row: Row, reason: string): Error {
    return this.#options.source.refusal(`table ${table.name}, row ${rowName(table, row)}: ${reason}`);
  }
}

function* rowsOf(database: DatabaseSync, sql: string): Generator<Row> {
  const statement = database.prepare(sql);
  statement.setReadBigInts(true);
  statement.setReturnArrays(true);
  yield* statement.iterate() as unknown as Iterable<Row>;
}

const isDoubtful = (value: SQLOutputValue): value is string => typeof value === "string" && value.includes(REPLACEMENT);

const changesFile = (folder: string, index: number): string => `${folder}/${index}.changes`;

function bytesOf(value: SQLOutputValue): number {
  if (typeof value === "string") return Buffer.byteLength(value);
  return value instanceof Uint8Array ? value.byteLength : 8;
}
