/** The application of `--app`: written into a new configuration, and looked for in one that is there. */
import { closeSync, existsSync, openSync, realpathSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, relative, resolve } from "node:path";
import { placedCommand, runText, type PlacedCommand } from "../../../shared/config/server-folder.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError, reasonOf } from "../../../shared/errors.ts";
import { linesIn } from "../../../shared/local-files.ts";
import { SERVER_DATA } from "../../../shared/vault/data-folder.ts";
import { isInside, nearestExistingFolder } from "../../../shared/vault/mount.ts";

/** `app.ts` means the file, as it does for Node.js; other names are packages, or spaces. */
export const isAppPath = (app: string): boolean => /^\.{0,2}\/|\.[cm]?[jt]s$/.test(app);

/** Returns why no host can serve a pool with the application; `null`: this machine has it, or cannot tell. */
export function missingModule(app: string, configFile: string): string | null {
  const module = isAppPath(app) ? resolve(dirname(configFile), app) : null;
  try {
    if (module === null) return null;
    closeSync(openSync(module, "r"));
    return lacksHotspare(module) ? `${module} ${LACKS_HOTSPARE}. No host can serve the pool from there.` : null;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EACCES"
      ? `This user may not read ${module}. The user of the host must be able to.`
      : `This machine has no ${module}. No host can serve the pool without it.`;
  }
}

export const LACKS_HOTSPARE = "imports hotspare, which is installed neither in its folder nor above it";
/** Node.js erases `import type`, and loads the package for any other import. */
const IMPORTS_HOTSPARE = /^import\s+(?!type\b)[^;"']*["']hotspare["']/m;

/** Runs no code of the application. */
function lacksHotspare(module: string): boolean {
  if (!IMPORTS_HOTSPARE.test(linesIn(module).join("\n"))) return false;
  try {
    // Node.js looks for packages from the target of a link.
    createRequire(realpathSync(module)).resolve("hotspare");
    return false;
  } catch (error) {
    return reasonOf(error).startsWith("Cannot find module 'hotspare'");
  }
}

/** Returns a warning for each pool whose application this machine lacks. */
export const missingModules = ({ file, pools }: Pick<Config, "file" | "pools">): readonly string[] =>
  pools.flatMap(({ id, app }) => {
    const missing = missingModule(app, file);
    return missing === null ? [] : [`pool ${id}: ${missing} Check \`app\` in ${file}`];
  });

/** The template with a pool for `app`. @throws {HotspareError} HS_APP_INVALID if its file is absent. */
export function withApp(template: string, app: string | undefined, file: string): string {
  if (app === undefined) return template;
  refuseBareName(app, file);
  const path = resolve(app);
  if (isAppPath(app) && !existsSync(path)) {
    throw new HotspareError("HS_APP_INVALID", { app: path, reason: "there is no such file" });
  }
  const fromFile = relative(dirname(resolve(file)), path);
  const written = isAppPath(app) ? (fromFile.startsWith("../") ? fromFile : `./${fromFile}`) : app;
  return `${template}pools:\n  - { id: main, app: ${JSON.stringify(written)} }\n`;
}

const OTHER_LANGUAGE = /\.(?:py|rb|php|pl|lua|go|jar|sh)$/;

/**
 * @throws {HotspareError} HS_APP_INVALID for the name of a file without its ending, which hosts would take for a package, and
 * for a file in another language.
 */
function refuseBareName(app: string, file: string): void {
  if (OTHER_LANGUAGE.test(app) && existsSync(app)) {
    const reason =
      "--app takes JavaScript or TypeScript. hotspare up starts a server in another language with --run and --data";
    throw new HotspareError("HS_APP_INVALID", { app, reason });
  }
  if (app === "spaces" || isAppPath(app)) return;
  const ending = [".ts", ".js", ".mjs"].find((one) => existsSync(`${app}${one}`));
  const folders = createRequire(file).resolve.paths(app) ?? [];
  if (ending === undefined || folders.some((folder) => existsSync(resolve(folder, app)))) return;
  throw new HotspareError("HS_APP_INVALID", {
    app,
    reason: `there is no such package. Did you mean ./${app}${ending}?`,
  });
}

/** @throws {HotspareError} HS_USAGE if no pool of the configuration runs `app`. */
export function requireApp({ file, pools }: Config, app: string | undefined): void {
  const wanted = app !== undefined && isAppPath(app) ? resolve(app) : app;
  if (wanted === undefined || pools.some((pool) => pool.app === wanted)) return;
  const found = [...new Set(pools.map((pool) => (pool.run === null ? pool.app : "a server")))].join(", ");
  const line = (id: string): string => `pools: [{ id: ${id}, app: ${JSON.stringify(wanted)} }]`;
  // A pool that has begun with `spaces` refuses every other application.
  const correct =
    found === "spaces" || found === "a server"
      ? `if this application has made the data here, or you have imported them, write ${line(pools[0]?.id ?? "main")} there. If ${found} has made them, leave them behind with ${line("app")}`
      : "correct `app` there if it is wrong";
  const reason = `${file} runs ${found}, not ${wanted}: ${correct}. Otherwise make a cluster in another folder, or give the application a pool of its own in this file`;
  throw new HotspareError("HS_USAGE", { reason });
}

/** An existing server and its data, from the command line. */
export interface ServerOptions {
  /** Its command, which runs in the working folder. */
  readonly run?: string;
  /** The folder with its data. */
  readonly data?: string;
}

/** A place for a port that is empty, because the shell knows no variable `PORT`. */
const WITHOUT_PORT = /(?:\b(?:localhost|\d+(?:\.\d+){3})|\[[\da-f:]+\]):(?=["'\s]|$)|--port(?:=|\s+|$)(?=["'\s-]|$)/i;

/** The template with a pool for an existing server. @throws {HotspareError} HS_USAGE if one of both is missing. */
export function withServer(template: string, { run, data }: ServerOptions, file: string): string {
  if (run === undefined && data === undefined) return template;
  if (run === undefined || data === undefined)
    throw new HotspareError("HS_USAGE", {
      reason: '--run and --data belong together: --run "node server.js" --data ./data',
    });
  const [emptied] = WITHOUT_PORT.exec(run) ?? [];
  if (emptied !== undefined) {
    const reason = `the command has no port after "${emptied.trim()}": ${run}. If that was $PORT, the shell has replaced it: put the command into single quotes`;
    throw new HotspareError("HS_USAGE", { reason });
  }
  return `${template}pools:\n  - { id: main, ${serverText({ command: run, folder: process.cwd() }, resolve(data), file)} }\n`;
}

/** The keys of a pool for a server. If its folder contains `file` and `data`, a copy of that folder uses its own. */
export function serverText(server: PlacedCommand, data: string, file: string): string {
  const place = dirname(resolve(file));
  const isProject = isInside(data, server.folder) && isInside(place, server.folder);
  const texts = [runText(server, file), isProject ? relative(place, data) : data];
  const [run, folder] = texts.map((text) => JSON.stringify(literally(text)));
  return `run: ${run}, data: ${folder}`;
}

/** Keeps the configuration from taking a part of the text for a variable. */
export const literally = (text: string): string => text.replaceAll("${", () => "$${");

/**
 * A new cluster keeps its copy of the server's data in `folder`, which people delete when they want to begin anew.
 * @throws {HotspareError} HS_USAGE if one of both folders contains the other
 */
export function requireApart({ data }: ServerOptions, folder: string): void {
  if (data === undefined) return;
  const [server, cluster] = [nearestExistingFolder(data), nearestExistingFolder(folder)];
  const names = `--data ${resolve(data)}`;
  const refuse = (reason: string): never => {
    throw new HotspareError("HS_USAGE", { reason });
  };
  if (isInside(cluster, server))
    refuse(
      `${names} contains the cluster's folder ${resolve(folder)}, which has a copy of the data. Name ${SERVER_DATA}; or keep the cluster in another place with --folder. Code in the data folder counts as data: --watch ignores it, and a takeover may undo your last edit`,
    );
  if (isInside(server, cluster))
    refuse(
      `${names} lies in the cluster's folder ${resolve(folder)}. Name a folder outside of it, or keep the cluster in another place with --folder`,
    );
}

/** A pool puts its own data into whichever folder the configuration names. */
const OTHER_DATA = "to begin with the files of that folder, make another cluster with --folder, or move this one away";

/** @throws {HotspareError} HS_USAGE if no pool of the configuration runs that server on that data. */
export function requireServer({ file, pools }: Config, { run, data }: ServerOptions): void {
  if (run === undefined) return data === undefined ? undefined : requireData({ file, pools }, resolve(data));
  const same = pools.filter((pool) => {
    const found = placedCommand(pool.run ?? "", file);
    return found?.command === run && found.folder === process.cwd();
  });
  if (same.some((pool) => data === undefined || pool.data === resolve(data))) return;
  if (pools.every((pool) => pool.run === null)) {
    const apps = pools.map(({ app }) => app).join(", ");
    const reason = `${file} loads ${apps} as an application, and runs no server. For --run make another cluster with --folder`;
    throw new HotspareError("HS_USAGE", { reason });
  }
  const [found, wanted] =
    same.length === 0 || data === undefined
      ? [`runs ${pools.map((pool) => pool.run ?? pool.app).join(", ")}`, run]
      : [`has the data of that server in ${same.map((pool) => pool.data).join(", ")}`, `in ${resolve(data)}`];
  const reason = `${file} ${found}, not ${wanted}: ${same.length === 0 ? "change it there, or make another cluster with --folder" : OTHER_DATA}`;
  throw new HotspareError("HS_USAGE", { reason });
}

/** `--data` without `--run` would be ignored, and writes would go to the folder of the configuration. */
function requireData({ file, pools }: Pick<Config, "file" | "pools">, wanted: string): void {
  const found = pools.flatMap(({ data }) => data ?? []);
  if (found.includes(wanted)) return;
  const reason =
    found.length === 0
      ? `--data belongs to --run, and ${file} runs no server. Choose the folder of a cluster with --folder`
      : `${file} has the data of its server in ${found.join(", ")}, not in ${wanted}: ${OTHER_DATA}`;
  throw new HotspareError("HS_USAGE", { reason });
}
