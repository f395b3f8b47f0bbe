/** Watches the code of the applications of a cluster, for `hotspare up --watch`. */
import { existsSync, unwatchFile, watchFile, type Stats } from "node:fs";
import { dirname, extname, isAbsolute, join, resolve, sep } from "node:path";
import { watch, type FSWatcher } from "chokidar";
import type { Cancel, Clock } from "../../../../shared/clock.ts";
import { sha256 } from "../../../../shared/hash.ts";
import { linesIn } from "../../../../shared/local-files.ts";
import { firstFolderOf, placedCommand } from "../../../../shared/config/server-folder.ts";
import type { Config } from "../../../../shared/config/settings/config.ts";
import { importedFiles, onlyReads } from "../../process/imported-files.ts";
import { logFolderOf } from "../../cluster/machine/up-logs.ts";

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
/** Pages, templates and settings. Such a file counts only if an application reads it. */
const READ = /\.(?:html|css|svg|json|ya?ml|toml|xml|csv|txt|md|ejs|hbs|njk|pug|mustache|liquid|graphql)$/;
/** A package manager writes it when it has installed all packages. */
const LOCK_FILES = ["package-lock.json", "pnpm-lock.yaml", "yarn.lock"];
const FOREIGN = new Set(["node_modules", "__pycache__", "venv"]);
/** npm keeps it in `node_modules`, which people rename before they install anew. */
const OF_PACKAGES = ".package-lock.json";

/** The folder of each application, and the one in which an existing server starts; empty: there is no code to watch. */
export function watchedFolders({ file, pools }: Pick<Config, "file" | "pools">): readonly string[] {
  const folders = pools.flatMap(({ app, run, workers }) => [
    ...(run === null
      ? isAbsolute(app)
        ? [dirname(app)]
        : []
      : [placedCommand(run, file)?.folder ?? firstFolderOf(run) ?? process.cwd()]),
    ...(workers.module === null ? [] : [dirname(resolve(dirname(file), workers.module))]),
  ]);
  return [...new Set(folders)];
}

/** Calls `changed` with the path of each file that was changed, added or removed, the configuration included. Returns a function that ends it. */
export async function watchFiles(
  config: Config,
  changed: (path: string) => void,
  clock: Clock,
): Promise<() => Promise<void>> {
  const { file, hosts, pools, vault } = config;
  const data = [...hosts.map((host) => host.data), ...pools.map((pool) => pool.data)].filter((place) => place !== null);
  const ignored = [logFolderOf(config), vault.directory, ...data];
  const isIgnored = (path: string, folder: string): boolean =>
    ignored.some((place) => path === place || path.startsWith(place + sep)) ||
    path
      .slice(folder.length)
      .split(sep)
      .some((name) => name.startsWith(".") || FOREIGN.has(name));
  const ofServers = watchedFolders({ file, pools: pools.filter(({ run }) => run !== null) });
  const over = new AbortController();
  const folders = watchedFolders(config);
  const isCovered = (path: string): boolean =>
    CODE.has(extname(path)) && folders.some((folder) => path.startsWith(folder + sep));
  const entries = pools.flatMap(({ app, run }) => (run === null && isAbsolute(app) ? [app] : []));
  const findImported = (): string[] => importedFiles(entries).filter((path) => !isCovered(path));
  let cancelSearch: Cancel = () => undefined;
  const edited = (path: string): void => {
    changed(path);
    // A checkout changes hundreds of files at once.
    cancelSearch();
    cancelSearch = clock.after(WRITTEN_MS, () => void (over.signal.aborted || imported.add(findImported())));
  };
  const beside = entries.flatMap((entry) => [...nearest(entry, LOCK_FILES), ...nearest(entry, [".env"])]);
  const imported = watch([file, ...beside, ...findImported()], { ignoreInitial: true });
  imported.on("all", (_, path) => edited(path));
  const rewritten = withOtherContent((path) => void (over.signal.aborted || changed(path)), clock);
  // The command of a server seldom names its first module.
  const isRequired = (path: string, folder: string): boolean => {
    const watched = Object.entries(watchers.get(folder)?.getWatched() ?? {});
    const code = watched.flatMap(([parent, names]) =>
      names.filter((name) => CODE.has(extname(name))).map((name) => join(parent, name)),
    );
    return importedFiles(code).includes(path);
  };
  const watchCode = (folder: string): FSWatcher =>
    watch(folder, {
      ignoreInitial: true,
      ignored: (path, stats) =>
        isIgnored(path, folder) ||
        (stats?.isDirectory() === true && existsSync(join(path, OF_PACKAGES))) ||
        (stats?.isFile() === true && !CODE.has(extname(path)) && !READ.test(path)),
    }).on("all", (_, path) => {
      if (CODE.has(extname(path))) (ofServers.includes(folder) ? rewritten : edited)(path);
      else if (READ.test(path) && onlyReads(entries, path)) changed(path);
      else if (extname(path) === ".json" && ofServers.includes(folder) && isRequired(path, folder)) rewritten(path);
    });
  const watchers: Map<string, FSWatcher> = new Map(folders.map((folder) => [folder, watchCode(folder)]));
  const ends = [...watchers.keys()].map((folder) =>
    whenReplaced(folder, () => {
      void watchers.get(folder)?.close();
      watchers.set(
        folder,
        watchCode(folder).once("ready", () => changed(folder)),
      );
    }),
  );
  const absent = [...new Set([...entries.map((entry) => dirname(entry)), process.cwd()])]
    .flatMap((folder) => [...LOCK_FILES, ".env"].map((name) => join(folder, name)))
    .filter((path) => entries.some((entry) => entry.startsWith(dirname(path) + sep)) && !existsSync(path));
  ends.push(...absent.map((path) => whenWritten(path, () => edited(path))));
  const besideServers = ofServers.flatMap((folder) => [...LOCK_FILES, ".env"].map((name) => join(folder, name)));
  ends.push(...besideServers.map((path) => whenWritten(path, () => rewritten(path))));
  watchers.set(file, imported);
  await Promise.all(
    [...watchers.values()].map((watcher) => new Promise<void>((ready) => watcher.once("ready", ready))),
  );
  return async () => {
    over.abort();
    for (const end of ends) end();
    await Promise.all([...watchers.values()].map((watcher) => watcher.close()));
  };
}

/** Returns those files of the nearest folder that has any. */
function nearest(path: string, names: readonly string[]): readonly string[] {
  const folder = dirname(path);
  const found = names.map((name) => join(folder, name)).filter((one) => existsSync(one));
  return found.length > 0 || folder === path ? found : nearest(folder, names);
}

/** Chokidar tells of only the first change of a file within 50 ms. */
const WRITTEN_MS = 60;

/** A server may delete and build its code at each start, which must not start it again for ever. */
function withOtherContent(changed: (path: string) => void, clock: Clock): (path: string) => void {
  const hashes = new Map<string, string>();
  const deleted = new Set<string>();
  let changedMs = 0;
  return (path) =>
    void clock.after(WRITTEN_MS, () => {
      const text = withoutTimeStamps(linesIn(path).join("\n"), clock.wallMs());
      const mayBuild = clock.monotonicMs() - changedMs < BUILD_S * 1000;
      if (text === "" ? mayBuild && deleted.has(path) : hashes.get(path) === sha256(text)) return;
      if (text === "") deleted.add(path);
      hashes.set(path, sha256(text));
      changedMs = clock.monotonicMs();
      changed(path);
    });
}

/** A build writes its files within this time. */
const BUILD_S = 60;

/** Masks the present time, as a number since 1970 or a time of day. A person does not type that. */
function withoutTimeStamps(text: string, nowMs: number): string {
  const moments = Array.from({ length: BUILD_S }, (_, ago) => new Date(nowMs - ago * 1000));
  const stamps = new Set(
    moments.flatMap((at) => [
      String(at.getTime()).slice(0, 10),
      at.toISOString().slice(11, 19),
      at.toTimeString().slice(0, 8),
    ]),
  );
  return text.replaceAll(/(\d{10}|\d\d:\d\d:\d\d)[.\d]*/g, (all, stamp: string) => (stamps.has(stamp) ? "now" : all));
}

const LOOK_MS = 200;

/** For a file that may not exist yet. Returns a function that ends the looking. */
function whenWritten(path: string, written: () => void): () => void {
  const compare = (now: Stats, before: Stats): void => void (now.mtimeMs !== before.mtimeMs && written());
  watchFile(path, { interval: LOOK_MS }, compare);
  return () => unwatchFile(path, compare);
}

/** A build often makes its folder anew, and a watcher stays with the old one. Returns a function that ends the looking. */
function whenReplaced(folder: string, replaced: () => void): () => void {
  let wasGone = false;
  const compare = (now: Stats, before: Stats): void => {
    // A new folder may get the inode of a deleted one.
    const isYounger = now.birthtimeMs !== before.birthtimeMs;
    if (now.ino !== 0 && (wasGone || now.ino !== before.ino || isYounger)) replaced();
    wasGone = now.ino === 0;
  };
  watchFile(folder, { interval: LOOK_MS }, compare);
  return () => unwatchFile(folder, compare);
}
