/**
 * Finds what a server keeps outside of its data folder. A takeover leaves it behind.
 *
 * If that is its database, a request that is sent again also writes it twice. So the client of such a write gets an error in place of the
 * answer. Other files, such as uploads beside the code, are only named to the operator: they may be worth nothing.
 *
 * Most servers have their database open, and Linux tells which one. Others open it for each request. Their database is found
 * below their working folder, because it has changed since the request began.
 */
import { accessSync, constants, existsSync, realpathSync, statSync, writeFileSync, type Dirent } from "node:fs";
import { basename, dirname, join, relative, sep } from "node:path";
import type { ProgramHealth } from "./program-health.ts";
import type { ProgramProcess } from "./program-process.ts";
import { adviceToMove, databasesOpenIn, isDatabase, isOfKernel, processesBelow } from "./program-problem.ts";
import { entriesIn, linkOf } from "../../../shared/local-files.ts";

export interface MisplacedOptions {
  readonly program: Pick<ProgramProcess, "pid">;
  readonly folder: { readonly path: string; readonly hasDatabase: boolean };
  /** A folder of this host. The time of a file there shows the clock of the file system. */
  readonly ownFolder: string;
  readonly health: Pick<ProgramHealth, "found" | "remarked">;
}

const PROBLEM_MS = 60_000;
/** A server without a database anywhere is looked at so often, and one that writes no other files. */
const MAX_LOOKS = 100;
const MAX_ENTRIES = 3000;
const MAX_DEPTH = 4;
/** Caches of tools, and installed packages. */
const SKIPPED = /^(\..*|node_modules|vendor|venv|site-packages|__pycache__)$/;
/** Of a host, whose own databases change all the time. */
const OF_HOST = "lock.db";
const LOG = /-(wal|journal|shm)$/;
/** Files that say of a folder that a cluster keeps its own data there. */
const OF_CLUSTER: ReadonlySet<string> = new Set([OF_HOST, "cluster.json", "backup.json"]);
/** What a server writes for itself, and what the nodes of a cluster write beside its configuration. */
export const WORTHLESS =
  /^hotspare\.yaml$|(?:~|\.(?:log|out|pid|lock|sock|tmp|temp|swp|pyc|map|tsbuildinfo|events)(?:\.\d+|\.old)?)$/i;
/** People change these while requests are under way. */
const CODE = /\.(?:[cm]?[jt]sx?|py|rb|go|sh)$/;
const UPLOAD = /^(?:multipart\/form-data|image\/|audio\/|video\/|application\/(?:octet-stream|pdf|zip))/i;
/** Looking for other files reads the working folder, so it happens at most so often. */
const FILE_LOOK_MS = 1000;
const MAX_NAMED = 4;
const MAX_ROUTES = 200;

export class MisplacedData {
  readonly #options: MisplacedOptions;
  #looks = 0;
  /** Whether a request has changed the data folder. Until then a database there may be one that an older version used. */
  #hasWritten = false;
  #fileLooks = 0;
  /** One file of each folder, because sessions that are worth nothing must not hide uploads. */
  readonly #named = new Map<string, string>();
  /** By the clock of the file system. */
  #lookedMs = Number.NEGATIVE_INFINITY;
  /** When the last upload began that got a look of its own. */
  #uploadMs = Number.NEGATIVE_INFINITY;
  /** The routes after whose first request the host has looked for files. */
  readonly #routes = new Set<string>();

  constructor(options: MisplacedOptions) {
    this.#options = options;
  }

  /**
   * Call it before the server gets a request that may write. Returns when it begins; `null`: nothing is to be looked for.
   *
   * @param line its method and path
   * @param type that of its content
   */
  begins(line: string, type = ""): number | null {
    const marker = join(this.#options.ownFolder, "began");
    // Somebody may upload the first file only after a thousand orders.
    if (UPLOAD.test(type) && this.#fileLooks < Number.POSITIVE_INFINITY)
      this.#fileLooks = Math.min(this.#fileLooks, MAX_LOOKS - 1);
    if (!this.#seeksDatabase && this.#fileLooks >= MAX_LOOKS && !this.#isNew(line)) return null;
    try {
      writeFileSync(marker, "");
      const nowMs = statSync(marker).mtimeMs;
      // Other writes just before must not use up the look.
      if (UPLOAD.test(type) && nowMs - this.#uploadMs >= FILE_LOOK_MS)
        [this.#uploadMs, this.#lookedMs] = [nowMs, Number.NEGATIVE_INFINITY];
      return nowMs;
    } catch {
      return null;
    }
  }

  /**
   * Call it if the server has accepted the request. Returns why it may not count; `null`: it does.
   *
   * @param hasWritten whether the data folder has changed meanwhile
   */
  find(line: string, beganMs: number, hasWritten: boolean): string | null {
    this.#hasWritten ||= hasWritten;
    const problem = hasWritten || !this.#seeksDatabase ? null : this.#findDatabase(beganMs);
    if (problem !== null) return problem;
    const isNew = this.#isNew(line);
    if (isNew) this.#routes.add(routeOf(line));
    if (isNew || (this.#fileLooks < MAX_LOOKS && beganMs - this.#lookedMs >= FILE_LOOK_MS)) this.#findFile(beganMs);
    return null;
  }

  /** A route that people seldom use must not depend on the looks that the busy ones leave. */
  #isNew(line: string): boolean {
    return this.#named.size < MAX_NAMED && this.#routes.size < MAX_ROUTES && !this.#routes.has(routeOf(line));
  }

  get #seeksDatabase(): boolean {
    return (!this.#options.folder.hasDatabase || !this.#hasWritten) && this.#looks < MAX_LOOKS;
  }

  #findFile(beganMs: number): void {
    const { folder, health, program } = this.#options;
    this.#lookedMs = beganMs;
    this.#fileLooks += 1;
    const own = ownPlace(folder.path);
    const isLeft = (file: string): boolean =>
      !file.startsWith(own) &&
      !WORTHLESS.test(basename(file)) &&
      !LOG.test(file) &&
      !CODE.test(file) &&
      timeOf(file) >= beganMs &&
      mayWrite(file);
    const known = this.#named.size;
    for (const place of workingFolders(program.pid))
      for (const file of filesBelow(place)) {
        const top = join(place, relative(place, dirname(file)).split(sep)[0] ?? "");
        if (this.#named.size < MAX_NAMED && !this.#named.has(top) && isLeft(file)) this.#named.set(top, file);
      }
    if (this.#named.size === known) return;
    if (this.#named.size === MAX_NAMED) this.#fileLooks = Number.POSITIVE_INFINITY;
    // The status keeps only the newest remark of a topic.
    health.remarked(
      `the program has written ${[...this.#named.values()].toReversed().join(" and ")}, which other hosts do not have: let it keep such files below $DATA, unless they are worth nothing`,
      "the program writes outside of its data folder",
    );
  }

  #findDatabase(beganMs: number): string | null {
    const { program, folder, health } = this.#options;
    const own = ownPlace(folder.path);
    const isWritten = (file: string): boolean =>
      !file.startsWith(own) && [file, `${file}-wal`].some((one) => timeOf(one) >= beganMs);
    const open = databasesOpenIn(program.pid);
    const isAbandoned = !open.some((file) => file.startsWith(own));
    // Beside a database of the pool, only the name tells its replacement from a cache.
    const isStray = (file: string): boolean =>
      isWritten(file) && (!folder.hasDatabase || existsSync(join(folder.path, basename(file))));
    const found =
      !folder.hasDatabase || isAbandoned ? (open.find(isWritten) ?? this.#changedSince(beganMs, isStray)) : undefined;
    if (found === undefined) {
      this.#looks += 1;
      return null;
    }
    const problem = `the program keeps its data in ${found}, which other hosts do not have. ${adviceToMove(found, folder.path)}`;
    health.found(problem, PROBLEM_MS);
    return problem;
  }

  #changedSince(beganMs: number, isStray: (file: string) => boolean): string | undefined {
    for (const folder of workingFolders(this.#options.program.pid))
      for (const file of filesBelow(folder))
        if (timeOf(file) >= beganMs) {
          const database = file.replace(LOG, "");
          if (isStray(database) && isDatabase(database)) return database;
        }
    return undefined;
  }
}

/** A part of a path that has a digit is usually an id. */
const routeOf = (line: string): string =>
  line
    .replace(/\?.*/s, "")
    .split("/", 4)
    .map((part) => (/\d/.test(part) ? "" : part.slice(0, 40)))
    .join("/");

/** `0`: there is no such file. */
const timeOf = (file: string): number => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;

/** The program has the rights of this host. Otherwise somebody has deployed the file. */
function mayWrite(file: string): boolean {
  try {
    accessSync(file, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}

/** Somebody may have deleted the folder. */
const ownPlace = (path: string): string => `${existsSync(path) ? realpathSync(path) : path}${sep}`;

const workingFolders = (pid: number): ReadonlySet<string> => new Set(processesBelow(pid).flatMap(workingFolder));

function workingFolder(pid: number): readonly string[] {
  const folder = linkOf(`/proc/${pid}/cwd`);
  return folder === null ? [] : [folder];
}

function* filesBelow(top: string): Generator<string> {
  let left = MAX_ENTRIES;
  const folders = [{ path: top, depth: 0 }];
  for (const { path, depth } of folders) {
    const entries = entriesIn(path);
    // A cluster may have the folder of the server itself, and then only parts of that are its own.
    const isOfCluster = ({ name }: Dirent): boolean => OF_CLUSTER.has(name) || (depth > 0 && name === "hotspare.yaml");
    if (entries.some(isOfCluster)) continue;
    for (const entry of entries) {
      left -= 1;
      if (left < 0) return;
      const inside = join(path, entry.name);
      if (entry.isFile()) yield inside;
      else if (entry.isDirectory() && depth < MAX_DEPTH && !SKIPPED.test(entry.name) && !isOfKernel(inside))
        folders.push({ path: inside, depth: depth + 1 });
    }
  }
}
