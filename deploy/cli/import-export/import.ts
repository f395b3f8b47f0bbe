/** `hotspare import`: imports an existing SQLite file as the state of a new pool. */
import { existsSync, mkdirSync, rmSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import type { Command } from "commander";
import type { Config, HostConfig, PoolConfig } from "../../../shared/config/settings/config.ts";
import { loadConfig } from "../../../shared/config/load-config.ts";
import { assert, HotspareError, isHotspareError } from "../../../shared/errors.ts";
import { giverFor } from "../../../shared/vault/folder-owner.ts";
import { parsePoolId, type PoolId } from "../../../shared/ids.ts";
import { linesIn } from "../../../shared/local-files.ts";
import { readFirstFormat } from "../../../host/vault/first-format.ts";
import { checkDataFolder } from "../../../shared/vault/data-folder.ts";
import { loadApp } from "../../../host/runtime/load-app.ts";
import type { LoadedApp } from "../../../host/app/app.ts";
import { entriesFor, type SchemaEntry } from "../../../host/store/schema/schema-entries.ts";
import { foldName, withoutComments } from "../../../host/store/sqlite/sql-tokens.ts";
import { lockDataFolder, type Unlock } from "../../../host/platform/data-lock.ts";
import type { Clock } from "../../../shared/clock.ts";
import { currentConfigIfKnown } from "../cluster/current-config.ts";
import { choosePool } from "../cluster/choose-pool.ts";
import {
  INSTALLED,
  withConfig,
  withExample,
  withJson,
  withPool,
  type CommandContext,
  type ConfigOption,
  type JsonOption,
  type PoolOption,
} from "../terminal/command.ts";
import { findHost } from "../cluster/find-host.ts";
import { nodesOnThisMachine, thisMachine } from "../cluster/machine/nodes-on-this-machine.ts";
import { leftOutTables } from "./match-tables.ts";
import { prepareImport, type PreparedImport } from "./prepare-import.ts";
import { publishImport, type PublishedImport } from "./publish-import.ts";
import { SourceFile } from "./source/source-file.ts";
import { isAppPath } from "../init/chosen-app.ts";
import { keepsRowids, MAY_DIFFER } from "./source/changed-meaning.ts";
import { findProblems, suggestSchema, type SchemaProblem, type SuggestedEntry } from "./source/suggest-schema.ts";
import { voidEntries } from "./void-entries.ts";
import { Spinner } from "../terminal/spinner.ts";
import { vaultPlace, withVault } from "../vault-reader/open-vault.ts";

interface ImportOptions extends ConfigOption, JsonOption, PoolOption {
  readonly host?: string;
  readonly app?: string;
  readonly without?: readonly string[];
  readonly schema?: true;
  readonly dryRun?: true;
}

const SPACES = "spaces";

interface Place {
  readonly config: Config;
  readonly pool: PoolConfig;
  readonly host: HostConfig;
  readonly app: LoadedApp;
}

export function importCommand(command: Command, context: CommandContext): void {
  command
    .description(
      "Imports an existing SQLite file as the state of a pool without history. Reads the file and never changes it. Tries everything locally before it publishes anything.",
    )
    .argument("<file>", "the SQLite file")
    .option("--host <host>", "the host that imports; it must not run (default: the host of this machine)")
    .option("--app <app>", "application with the schema (default: the pool's)")
    .option("--without <table>", "leave out this table of the file; repeatable", gather)
    .option("--schema", "only show what must change, and print the schema for an application that uses this file")
    .option("--dry-run", "try everything locally, and publish nothing");
  withExample(
    withJson(withPool(withConfig(command, context))),
    "hotspare import app.db --schema",
    "hotspare import app.db --pool main --config hotspare.yaml",
  ).action(async (file: string, options: ImportOptions) => run(resolve(file), options, context));
}

const gather = (table: string, before: readonly string[] = []): readonly string[] => [...before, table];

async function run(file: string, options: ImportOptions, context: CommandContext): Promise<void> {
  if (options.schema) return printSchema(file, options, context);
  const written = loadConfig(options.config, context.env);
  const isWritten = options.pool === undefined || written.pools.some((one) => one.id === options.pool);
  const config = isWritten ? written : await currentConfigIfKnown(written, context);
  const id = choosePool(config, options.pool);
  const pool = config.pools.find((found) => found.id === id);
  assert(pool !== undefined, "the chosen pool is configured");
  if (pool.run !== null && options.app === undefined) {
    const reason = `the pool runs a server. Put the files of that into ${pool.data} on the host that shall begin the pool. If the file is of another server or application, first give that a pool of its own`;
    throw new HotspareError("HS_IMPORT_REFUSED", { file, pool: id, reason });
  }
  const source = new SourceFile(file, id);
  let problems: readonly SchemaProblem[] = [];
  try {
    const { without, unknown } = leftOutTables(source, options.without);
    if (unknown !== null) throw source.refusal(unknown);
    problems = findProblems(source, without);
    if (!options.json && source.caution !== null) context.warn(source.caution);
    const host = findHost(config, options.host ?? (await hostHere(config, pool, context.clock)));
    const app = await loadApp(appName(options.app ?? pool.app), dirname(config.file));
    if (!options.json) for (const line of unmended(problems, source, app.schema)) context.warn(line);
    // These would only hide the reason of a refusal.
    problems = problems.filter(({ suggestion }) => !app.schema.some(({ sql }) => sql.trim() === suggestion?.trim()));
    await importInto({ config, pool, host, app }, source, { ...options, without }, context);
  } catch (error) {
    // They may explain a refusal. If the import succeeds, the application has mended them.
    const isRefused = isHotspareError(error) && ["HS_IMPORT_REFUSED", "HS_SCHEMA_REFUSED"].includes(error.code);
    if (isRefused && !options.json && (options.app ?? pool.app) === SPACES)
      context.warn(
        `Pool ${id} runs spaces, the default application. If the file is of your own, first ${giveApp(config, id, "./app.ts")}. If a host has served ${id} already, choose another id.`,
      );
    const lines = isRefused && !options.json ? problems.flatMap(problemLines) : [];
    if (lines.length > 0)
      context.warn("The file's own schema has these problems, which your application may have mended:");
    for (const line of lines) context.warn(line);
    throw error;
  } finally {
    source.close();
  }
}

/** Chooses as the pool prefers among the hosts of this machine, or among all if none seems to be here. */
async function hostHere(config: Config, { preferred }: PoolConfig, clock: Clock): Promise<string> {
  const here = await nodesOnThisMachine(config, thisMachine(clock));
  const hosts = [...preferred, ...config.hosts.flatMap(({ id, candidate }) => (candidate ? [id] : []))];
  return hosts.find((id) => here.has(id)) ?? hosts[0] ?? "";
}

/** @throws {HotspareError} HS_DATA_LOCKED with what to do, because the other process is usually the host. */
function lockBesideHost(directory: string): Unlock {
  try {
    return lockDataFolder(directory);
  } catch (error) {
    if (!isHotspareError(error) || error.code !== "HS_DATA_LOCKED") throw error;
    const message = `${error.message}. Stop the hosts first. Only a pool that no host has served yet takes an import; see docs/import-export.md`;
    throw new HotspareError(error.code, { directory }, { cause: error, message });
  }
}

/** Works in the data folder of the host, which no other process may use meanwhile. */
async function importInto(
  place: Place,
  source: SourceFile,
  options: ImportOptions,
  context: CommandContext,
): Promise<void> {
  const { config, host, app, pool } = place;
  checkDataFolder(host.data, vaultPlace(config, host.id));
  const giveAway = giverFor(host.data);
  const unlock = lockBesideHost(host.data);
  const folder = join(host.data, "import");
  const spinner = new Spinner(context, `reading ${source.file}`);
  const { progress } = spinner;
  const { clock, random } = context;
  try {
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    const without = options.without ?? [];
    const schema = options.dryRun ? app.schema : await firstSchema(place, context);
    const prepared = prepareImport({ source, app: { ...app, schema }, without, folder, clock, random, progress });
    const published = options.dryRun
      ? null
      : await withVault(config, { host: host.id, clock }, ({ vault, directory }) =>
          publishImport({
            pool,
            host,
            schema,
            prepared,
            vault,
            vaultPlace: directory,
            firstFormat: () => readFirstFormat({ vault, directory, others: otherPools(place) }),
            clock,
            random,
            progress,
            takeoverTimeoutMs: config.takeover.timeoutMs,
          }),
        );
    spinner.end();
    tell(prepared, published, { place, options, context });
  } finally {
    spinner.end();
    rmSync(folder, { recursive: true, force: true });
    unlock();
    giveAway();
  }
}

const otherPools = ({ config, pool }: Place): readonly PoolId[] =>
  config.pools.map(({ id }) => id).filter((id) => id !== pool.id);

/** Returns the entries with which a new pool of this cluster begins. The others wait for `hotspare upgrade finish`. */
async function firstSchema(place: Place, { clock }: CommandContext): Promise<readonly SchemaEntry[]> {
  const { config, host, app } = place;
  const others = otherPools(place);
  const format = await withVault(config, { host: host.id, clock }, (vault) => readFirstFormat({ ...vault, others }));
  return entriesFor(app.schema, format);
}

const appName = (app: string): string =>
  /^\.{0,2}\//.test(app) || (isAppPath(app) && existsSync(app)) ? resolve(app) : app;

// --- Output

/** `--schema` reads no configuration, so its errors must name no pool. */
function openWithoutPool(file: string, pool: PoolId): SourceFile {
  try {
    return new SourceFile(file, pool);
  } catch (error) {
    if (!isHotspareError(error) || error.code !== "HS_IMPORT_REFUSED") throw error;
    const message = `Cannot import ${file}: ${String(error.details["reason"])}`;
    throw new HotspareError(error.code, error.details, { cause: error.cause, message });
  }
}

/** Needs no configuration: there may be no cluster yet. */
function printSchema(file: string, options: ImportOptions, { print, warn }: CommandContext): void {
  const { json, pool } = options;
  const source = openWithoutPool(file, parsePoolId(pool ?? "main"));
  let [problems, schema]: [readonly SchemaProblem[], readonly SuggestedEntry[]] = [[], []];
  try {
    const { without, unknown } = leftOutTables(source, options.without);
    if (unknown !== null && !json) warn(`${file}: ${unknown}`);
    [problems, schema] = [findProblems(source, without), suggestSchema(source, without)];
  } finally {
    source.close();
  }
  if (json) return print(JSON.stringify({ problems, schema }));
  if (source.caution !== null) warn(source.caution);
  // People redirect the output into a file.
  const open = problems.filter(({ suggestion }) => suggestion === null).map(({ type, name }) => `${type} ${name}`);
  if (open.length > 0)
    warn(`Change these by hand, as the comments of the output say: ${[...new Set(open)].join(", ")}`);
  const entries = schema.map(({ id, sql }) => `  { id: ${JSON.stringify(id)}, sql: ${JSON.stringify(sql)} },`);
  const lines = problems.flatMap(problemLines).map((line) => `// ${line.replaceAll("\n", " ")}`);
  print([...lines, "export const schema = [", ...entries, "];"].join("\n"));
}

/** Views and triggers that would silently work in another way, and that the application has as the file has them. */
function unmended(
  problems: readonly SchemaProblem[],
  source: SourceFile,
  schema: readonly SchemaEntry[],
): readonly string[] {
  const kept = source.definitions().filter(({ sql }) => schema.some((entry) => entry.sql.includes(sql)));
  return problems
    .filter(({ name, reason }) => reason.startsWith(MAY_DIFFER) && kept.some((one) => one.name === name))
    .filter(({ reason }) => !keepsRowids(reason, schema.map(({ sql }) => sql).join(";")))
    .flatMap(problemLines);
}

const problemLines = ({ type, name, reason, suggestion }: SchemaProblem): readonly string[] => [
  `${type} ${name}: ${reason}`,
  ...(suggestion === null ? [] : [`  instead: ${withoutComments(suggestion)}`]),
];

const WITHOUT_FILES =
  "The database names stored files, but their contents stay in the old vault, so downloads will fail. To move a pool with its files, use hotspare pool export and pool attach; see docs/pools.md";

/** A file does not say where its pool was. Only the code of the application hints that rows have such values. */
function restartedValues({ name, register, newestLsn }: LoadedApp): readonly string[] {
  const code = name === SPACES ? "" : String(register);
  return [
    ...(newestLsn === undefined && /\blsn\b/.test(code) ? [LSNS_ANEW] : []),
    ...(code.includes("logTimeMs") ? [TIME_ANEW] : []),
  ];
}

const LSNS_ANEW =
  "LSNs begin anew in this pool. If rows have values of commit.lsn from another pool, the application must export newestLsn before the import; see docs/applications.md";
const TIME_ANEW =
  "Log time begins with 0 in this pool. Values of commit.logTimeMs that rows have from another pool lie in its future: correct or delete them";

function tell(
  { tables, absent, records, warnings }: PreparedImport,
  published: PublishedImport | null,
  { place, options, context }: { place: Place; options: ImportOptions; context: CommandContext },
): void {
  const { pool, host } = place;
  if (tables.some(({ name, rows }) => name === "file_contents" && rows > 0)) context.warn(WITHOUT_FILES);
  const names = tables.map(({ name }) => name);
  if (!options.json)
    for (const warning of [...warnings, ...voidEntries(place.app.schema, names), ...restartedValues(place.app)])
      context.warn(warning);
  const counted = tables.map(({ name, rows, hash }) => ({ name, rows, hash }));
  if (options.json) {
    return context.print(JSON.stringify({ pool: pool.id, host: host.id, tables: counted, absent, records, published }));
  }
  const rows = tables.reduce((sum, table) => sum + table.rows, 0);
  for (const table of tables) context.print(`table ${table.name}: ${table.rows} rows, ${table.hash.slice(0, 12)}`);
  for (const name of absent) {
    const why = options.without?.some((other) => foldName(other) === foldName(name)) ? "left out" : "not in the file";
    context.print(`table ${name}: ${why}; it stays as the application creates it`);
  }
  if (published === null) {
    context.print(`The vault was not read. The import itself is refused if a host has served pool ${pool.id} before`);
    return context.print(`All ${rows} rows fit, in ${records} records. Nothing was published (--dry-run)`);
  }
  const { slot, lsn, epoch } = published;
  context.print(`pool ${pool.id} has ${rows} rows: slot ${slot}, LSN ${lsn}, epoch ${epoch}, with a checkpoint`);
  const own = options.app === undefined ? pool.app : appName(options.app);
  if (own !== pool.app && pool.run === null)
    context.print(`First: ${giveApp(place.config, pool.id, own)}, because its hosts would run ${pool.app}`);
  context.print(`Next: ${nextStep(place.config.file, host.id)}`);
}

const giveApp = ({ file }: Config, pool: PoolId, app: string): string =>
  linesIn(file).some((line) => line.startsWith("pools:"))
    ? `write { id: ${pool}, app: ${app} } under pools in ${file}`
    : `add the line \`pools: [{ id: ${pool}, app: ${app} }]\` to ${file}`;

/** Returns how people start the host that has imported. */
export const nextStep = (file: string, host: string): string =>
  file === INSTALLED
    ? `run systemctl start hotspare-host@${host}; the host takes the pool over by itself. Then start the other hosts. Each hotspare.yaml must have this pool by then, or its proxy sends clients elsewhere`
    : `run hotspare host --id ${host} --config ${file}; the host takes the pool over by itself. If all nodes are on this machine, hotspare up --folder ${dirname(file)} starts them`;
