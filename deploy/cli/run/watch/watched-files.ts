/** Watches the code of the applications of a cluster, for `hotspare up --watch`. */
import { dirname, extname, isAbsolute, join, resolve, sep } from "node:path";
import { watch } from "chokidar";
import { placedCommand } from "../../../../shared/config/server-folder.ts";
import type { Config } from "../../../../shared/config/settings/config.ts";

/** Files that a program runs. It may write others itself, which must not start it anew. */
const CODE = new Set([
  ".js",
  ".mjs",
  ".cjs",
  ".jsx",
  ".ts",
  ".mts",
  ".cts",
  ".tsx",
  ".py",
  ".rb",
  ".php",
  ".pl",
  ".lua",
  ".sql",
]);
const FOREIGN = new Set(["node_modules", "__pycache__", "venv"]);

/** The folder of each application, and the one in which an existing server starts; empty: there is no code to watch. */
export function watchedFolders({ file, pools }: Pick<Config, "file" | "pools">): readonly string[] {
  const folders = pools.flatMap(({ app, run, workers }) => [
    ...(run === null ? (isAbsolute(app) ? [dirname(app)] : []) : [placedCommand(run, file)?.folder ?? process.cwd()]),
    ...(workers.module === null ? [] : [dirname(resolve(dirname(file), workers.module))]),
  ]);
  return [...new Set(folders)];
}

/** Calls `changed` with the path of each file that was changed, added or removed, the configuration included. Returns a function that ends it. */
export async function watchFiles(config: Config, changed: (path: string) => void): Promise<() => Promise<void>> {
  const { file, hosts, pools, vault } = config;
  const data = [...hosts.map((host) => host.data), ...pools.map((pool) => pool.data)].filter((place) => place !== null);
  const ignored = [join(dirname(file), "logs"), vault.directory, ...data];
  const isIgnored = (path: string, folder: string): boolean =>
    ignored.some((place) => path === place || path.startsWith(place + sep)) ||
    path
      .slice(folder.length)
      .split(sep)
      .some((name) => name.startsWith(".") || FOREIGN.has(name));
  const ofCode = watchedFolders(config).map((folder) =>
    watch(folder, {
      ignoreInitial: true,
      ignored: (path, stats) => isIgnored(path, folder) || (stats?.isFile() === true && !CODE.has(extname(path))),
    }).on("all", (_, path) => {
      if (CODE.has(extname(path))) changed(path);
    }),
  );
  const watchers = [...ofCode, watch(file, { ignoreInitial: true }).on("all", () => changed(file))];
  await Promise.all(watchers.map((watcher) => new Promise<void>((ready) => watcher.once("ready", ready))));
  return async () => void (await Promise.all(watchers.map((watcher) => watcher.close())));
}
