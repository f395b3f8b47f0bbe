/**
 * Loads an application: `spaces`, the absolute path of a module (`.ts` runs directly), or a package's name. Reports its
 * errors before the host takes over any pool.
 */
import { existsSync, realpathSync, statSync, writeSync } from "node:fs";
import { access } from "node:fs/promises";
import { createRequire } from "node:module";
import { dirname, isAbsolute, join } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { promisify, types } from "node:util";
import { HotspareError, isHotspareError } from "../../shared/errors.ts";
import { callerOfExit, withLongStacks } from "../../shared/runtime/application-place.ts";
import { wasAskedToStop } from "../../shared/runtime/stop-signal.ts";
import { sleep, type Clock } from "../../shared/clock.ts";
import { appFailure, MAY_PASS } from "../app/app-failure.ts";
import type { AppModule, LoadedApp } from "../app/app.ts";
import { answerWhileLoading } from "../app/calls/busy-thread.ts";
import { isJobWorker } from "../app/workers/worker-notices.ts";
import { loadedCode } from "../app/modules/code-hash.ts";
import { importModule } from "../app/modules/import-module.ts";
import { TopLevel } from "../app/modules/top-level.ts";
import { placesOfId } from "../store/schema/entry-place.ts";
import spaces, { newestLsn, schema } from "../spaces/plugin.ts";

const LOAD_MS = 30_000;
/** An application that changed within this time may still be being copied. */
const COPYING_MS = 60_000;
const NO_FILE =
  "there is no such file. Correct `app` in hotspare.yaml (without that file: --app), or copy the application there";
const PRIVATE_TMP = /^(?:\/var)?\/tmp\//;
const NOT_IN_TMP = `${NO_FILE}. The shipped unit gives the host a /tmp of its own; docs/install.md says where an application goes`;
const NO_ACCESS =
  "the host may not enter one of its folders. The shipped unit also hides /home and /root; docs/install.md says where an application goes";
const NO_PLUGIN =
  "it has no default export that is a function. Export a Fastify plugin: export default async function (app, { pool }) { … }. A server that listens by itself belongs into `run` (--run), not `app`";
const NO_ABSOLUTE_WORKER =
  'its worker is no absolute path, nor a URL. Write new URL("./jobs.js", import.meta.url), or in CommonJS require.resolve("./jobs.js")';
const DURING_STOP =
  " while the host was stopping, which cuts its handover and its requests short. Remove that handler of the signal, and clean up in the hook onClose";
const OTHER_FRAMEWORK =
  "it exports an application of Express, and `app` takes a Fastify plugin. Let it listen at process.env.PORT, and put its command into `run` (--run)";

/**
 * Loads the application `name`. Packages are searched from `folder`, which is the configuration file's. @throws
 * {HotspareError} HS_APP_INVALID
 */
export async function loadApp(name: string, folder: string): Promise<LoadedApp> {
  if (name === "spaces") return checkApp(name, { default: spaces, schema, newestLsn } satisfies AppModule);
  // A deployment may point a link at the next release at any time, and workers must run the code of their host.
  const release = isAbsolute(name) && existsSync(name) ? dirname(realpathSync(name)) : null;
  let found: unknown;
  const topLevel = new TopLevel();
  answerWhileLoading();
  // First, because another listener may replace the process.
  if (!process.listeners("exit").includes(tellOfExit)) process.prependListener("exit", tellOfExit);
  try {
    const url = isAbsolute(name) ? pathToFileURL(name).href : packageUrl(name, folder);
    found = await topLevel.enter(() => importModule(url));
  } catch (error) {
    if (!isAbsolute(name) || !isIncomplete(error) || existsSync(name)) throw appFailure(name, error);
    const absent = PRIVATE_TMP.test(name) && "INVOCATION_ID" in process.env ? NOT_IN_TMP : NO_FILE;
    const reason = await access(name).then(
      () => absent,
      ({ code }: NodeJS.ErrnoException) => (code === "EACCES" ? NO_ACCESS : absent),
    );
    throw new HotspareError("HS_APP_INVALID", { app: name, reason }, { cause: error });
  }
  const app = { ...checkApp(name, found, release), topLevel };
  if (!isAbsolute(name)) return app;
  return { ...app, code: loadedCode([name, ...(app.worker === undefined ? [] : [app.worker])]) };
}

/** `process.exit` calls this at once, so the stack leads to the application. The log may not be written any more. */
function tellOfExit(): void {
  const place = withLongStacks(() => callerOfExit(new Error("exit")));
  const advice = wasAskedToStop() ? DURING_STOP : "";
  try {
    if (place !== null) writeSync(2, `hotspare: the application has called process.exit at ${place}${advice}\n`);
  } catch {
    // The pipe is full or closed. The other listeners must still run, because one of them ends the process.
  }
}

/**
 * Loads an application within a time limit: top-level code of a module may wait forever. If files are missing or cut
 * while a deployment copies them, the error lets a supervisor start the host again.
 */
export async function loadInTime(name: string, folder: string, clock: Clock): Promise<LoadedApp> {
  const over = new AbortController();
  const late = sleep(clock, LOAD_MS, over.signal).then(() => {
    const reason = `it did not load within ${LOAD_MS / 1000} s`;
    throw new HotspareError("HS_APP_INVALID", { app: name, reason }, MAY_PASS);
  });
  try {
    return await Promise.race([loadApp(name, folder), late]);
  } catch (error) {
    throw isHotspareError(error) && isIncomplete(error.cause) && changedLately(name, folder, clock)
      ? new HotspareError(error.code, error.details, { cause: error.cause, ...MAY_PASS })
      : error;
  } finally {
    over.abort();
    late.catch(() => undefined);
  }
}

/** What a program looks like of which some files are not there yet. */
const isIncomplete = (error: unknown): boolean =>
  error instanceof SyntaxError ||
  (error instanceof Error && "code" in error && /^(?:ERR_)?MODULE_NOT_FOUND$/.test(String(error.code)));

/** Looks at the folder of the module and at its packages. A copy may keep the old times of files, but never `ctime`. */
function changedLately(name: string, folder: string, clock: Clock): boolean {
  const place = isAbsolute(name) ? dirname(name) : folder;
  const paths = [...(isAbsolute(name) ? [name] : []), place, join(place, "node_modules")];
  const changes = paths.filter(existsSync).map((path) => statSync(path, { throwIfNoEntry: false })?.ctimeMs ?? 0);
  return Math.abs(clock.wallMs() - Math.max(...changes)) < COPYING_MS;
}

/**
 * @param folder where a relative path of the worker begins; `null`: the file of the application is not known.
 * @throws {HotspareError} HS_APP_INVALID if the module is not an application
 */
export function checkApp(name: string, found: unknown, folder: string | null = null): LoadedApp {
  const { default: plugin, schema = [], newestLsn, worker } = (found ?? {}) as Partial<AppModule>;
  if (typeof plugin !== "function") throw invalid(name, NO_PLUGIN);
  // An application of Express or Connect is a function, too.
  if ("listen" in plugin && "handle" in plugin) throw invalid(name, OTHER_FRAMEWORK);
  if (isJobWorker(plugin))
    throw invalid(name, "it is the module of the jobs. Name the application, which has this file as its `worker`");
  // Fastify's other form of a plugin, which calls `done`.
  const register =
    plugin.length > 2 && !types.isAsyncFunction(plugin) ? (promisify(plugin) as LoadedApp["register"]) : plugin;
  if (!Array.isArray(schema))
    throw invalid(name, 'its schema is not an array, such as [{ id: "notes", sql: "create table …" }]');
  if (newestLsn !== undefined && typeof newestLsn !== "string") throw invalid(name, "its newestLsn is not a string");
  const ids = new Set<string>();
  for (const [index, entry] of schema.entries()) {
    const wrong = wrongEntry(entry, ids);
    if (wrong) throw invalid(name, `entry ${index + 1} of its schema ${wrong}${placesText(entry, schema)}`);
    ids.add((entry as { id: string }).id);
  }
  const path = worker === undefined ? undefined : workerPath(name, worker, folder);
  return { name, register, schema, ...(newestLsn !== undefined && { newestLsn }), ...(path && { worker: path }) };
}

function workerPath(name: string, worker: unknown, folder: string | null): string {
  if (worker instanceof URL && worker.protocol === "file:") return fileURLToPath(worker);
  if (typeof worker === "string" && isAbsolute(worker)) return worker;
  if (folder === null) throw invalid(name, NO_ABSOLUTE_WORKER);
  if (typeof worker === "string" && worker !== "") return join(folder, worker);
  throw invalid(name, 'its worker is no path such as "./jobs.js", nor a URL of a file');
}

const SHOWN_LETTERS = 40;

function wrongEntry(entry: unknown, ids: ReadonlySet<string>): string | null {
  const { id, sql, replaces = [] } = (entry ?? {}) as { id?: unknown; sql?: unknown; replaces?: unknown };
  if (typeof entry === "string")
    return `is the text ${JSON.stringify(entry.trim().slice(0, SHOWN_LETTERS))}, but must be an object: write { id: "…", sql: … }`;
  if (Array.isArray(entry)) return "is a list, but must be an object: write ... before it";
  if (typeof id === "number") return `has the number ${id} as its id, which must be a text: write id: "${id}"`;
  if (typeof id !== "string" || id === "") return "has no id";
  if (typeof sql !== "string" || sql.trim() === "") return `(${id}) ${wrongSql(sql)}`;
  if (!Array.isArray(replaces) || replaces.some((text) => typeof text !== "string"))
    return `(${id}) has a \`replaces\` that is no list of its former texts`;
  return ids.has(id) ? `has the id ${id}, which an earlier entry has` : null;
}

function wrongSql(sql: unknown): string {
  if (sql === undefined || sql === null) return "has no sql";
  if (typeof sql === "string") return "has an empty text as its sql";
  if (sql instanceof Uint8Array) return 'has bytes as its sql, which must be a text: read the file with "utf8"';
  if (sql instanceof Promise) return "has a promise as its sql, which must be a text: write `await` before it";
  if (Array.isArray(sql)) return 'has a list as its sql, which must be one text: add .join(";")';
  return `has a value of type ${typeof sql} as its sql, which must be a text`;
}

function placesText(entry: unknown, schema: readonly unknown[]): string {
  const idOf = (one: unknown): unknown => (one as { id?: unknown } | null | undefined)?.id;
  const id = idOf(entry);
  const places = typeof id === "string" ? placesOfId(id, schema.filter((one) => idOf(one) === id).length) : [];
  return places.length === 0 ? "" : ` (${places.join(", ")})`;
}

/**
 * Returns the URL of a package. The folder's own `node_modules` comes first. A package that only supports `import` is
 * searched from Hotspare's folder.
 */
function packageUrl(name: string, folder: string): string {
  try {
    return pathToFileURL(createRequire(join(folder, "package.json")).resolve(name)).href;
  } catch {
    return name;
  }
}

const invalid = (app: string, reason: string): HotspareError => new HotspareError("HS_APP_INVALID", { app, reason });
