/**
 * `hotspare sql`: looks into the present or the past of a pool. It restores the state to a temporary file, so it never disturbs
 * the cluster, and can change nothing.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync, type SQLOutputValue } from "node:sqlite";
import type { Command } from "commander";
import { bareSql } from "../../../host/store/sqlite/sql-tokens.ts";
import { HotspareError, reasonOf } from "../../../shared/errors.ts";
import {
  withConfig,
  withExample,
  withJson,
  withPool,
  type CommandContext,
  type CommandOptions,
} from "../terminal/command.ts";
import { plainTable } from "../terminal/plain-table.ts";
import { safeText } from "../terminal/safe-text.ts";
import { configIfNeeded, keyOption } from "../vault-reader/open-backup.ts";
import { vaultPlace } from "../vault-reader/open-vault.ts";
import { clockDoubts, lsnOption } from "./chosen-commit.ts";
import { databaseIn } from "./database-in.ts";
import { restoreState, type StateChoice } from "./restore-state.ts";

interface SqlOptions extends CommandOptions, StateChoice {
  readonly config: string;
  readonly database?: string;
}

/** Commands of `sqlite3`, `psql` and `mysql`. */
const OF_A_SHELL = /^\s*(?:[.\\]|(?:show|describe)\s)/i;
const LIST_TABLES = 'hotspare sql "select name, sql from sqlite_schema"';

export function sqlCommand(command: Command, context: CommandContext): void {
  command
    .argument("<select>", "an SQL statement that reads")
    .description(
      "Runs a query on the present or a past state of a pool. Changes nothing, and works without running nodes.",
    )
    .option("--at <time>", 'the state at this time, such as "10:42", "yesterday 10:42" or "10 minutes ago"')
    .addOption(lsnOption())
    .option("--from <place>", "a backup in place of the vault: its folder, or s3://bucket/prefix")
    .addOption(keyOption())
    .option("--database <file>", "for an existing server with several databases: which one, below its data folder")
    .option("--host <host>", "use this host's mount point of the vault");
  withExample(
    withJson(withPool(withConfig(command, context))),
    'hotspare sql --at "yesterday 10:42" "select count(*) from orders"',
  ).action(async (select: string, options: SqlOptions) => run(select, options, context));
}

async function run(select: string, options: SqlOptions, context: CommandContext): Promise<void> {
  if (OF_A_SHELL.test(select)) {
    const reason = `found ${select}, accepted is a query of SQLite. This one lists the tables: ${LIST_TABLES}`;
    throw new HotspareError("HS_USAGE", { reason });
  }
  const config = configIfNeeded(options, context);
  const folder = mkdtempSync(join(tmpdir(), "hotspare-sql-"));
  try {
    const file = join(folder, "state");
    const target = { file, force: false, vaultPlace: config && vaultPlace(config, options.host) };
    const { chosen } = await restoreState(config, { ...options, target }, context);
    for (const doubt of clockDoubts(chosen)) context.warn(doubt);
    const rows = query(databaseIn(file, options.database), select);
    if (options.json) return context.print(JSON.stringify({ rows }, jsonValue));
    const columns = Object.keys(rows[0] ?? {});
    if (columns.length === 0) return context.print("no rows");
    const cells = rows.map((row) => columns.map((column) => safeText(cellText(row[column]))));
    context.print(plainTable(columns, cells));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function query(file: string, select: string): readonly Readonly<Record<string, SQLOutputValue>>[] {
  const db = new DatabaseSync(file, { readOnly: true });
  try {
    db.exec("pragma query_only = on");
    const statement = db.prepare(select);
    if (bareSql(select.slice(statement.sourceSQL.length)).replaceAll(";", "") !== "")
      throw new Error("it has several statements, and hotspare sql runs one");
    statement.setReadBigInts(true);
    statement.setReturnArrays(true);
    const names = distinct(statement.columns().map(({ name }) => name));
    const rows = statement.all() as unknown as readonly (readonly SQLOutputValue[])[];
    return rows.map((row) => Object.fromEntries(names.map((name, at) => [name, row[at] ?? null])));
  } catch (error) {
    const reason = reasonOf(error).includes("readonly database")
      ? "hotspare sql only reads. The application writes, and hotspare undo puts deleted rows back"
      : `the query failed: ${reasonOf(error)}`;
    throw new HotspareError("HS_USAGE", { reason }, { cause: error });
  } finally {
    db.close();
  }
}

/** A join may have several columns of one name. Later ones get a number, as SQLite gives them in a view. */
function distinct(names: readonly string[]): readonly string[] {
  const taken = new Set<string>();
  for (const name of names) {
    let free = name;
    for (let count = 1; taken.has(free); count += 1) free = `${name}:${count}`;
    taken.add(free);
  }
  return [...taken];
}

const cellText = (value: SQLOutputValue | undefined): string =>
  value instanceof Uint8Array ? `x'${Buffer.from(value).toString("hex")}'` : String(value ?? "null");

const jsonValue = (_: string, value: unknown): unknown =>
  typeof value === "bigint" && Number.isSafeInteger(Number(value))
    ? Number(value)
    : typeof value === "bigint"
      ? String(value)
      : value;
