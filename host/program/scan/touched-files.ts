/**
 * Knows which ordinary files the program has changed since the last scan, so that the answer to a `GET` need not wait for a
 * look at all files. Linux queues its notice before the call that writes returns, and so before the program answers. That order
 * is why this uses `fs.watch` itself: chokidar reports later.
 */
import { lstatSync, watch, type FSWatcher } from "node:fs";
import { basename, dirname, join } from "node:path";
import { afterReading } from "../../../shared/after-reading.ts";
import { systemCode } from "../../../shared/vault/vault-errors.ts";
import { beginsWith, MAGIC, stateOf } from "../data/folder-files.ts";
import { BESIDE, type ProgramFolder } from "../data/program-folder.ts";
import { WORTHLESS } from "../process/misplaced-data.ts";
import type { RecentFiles } from "./recent-files.ts";

/** All processes of a user share some thousands of watches. The folders nearest to the top get them. */
const MAX_FOLDERS = 1000;
const MAX_NAMES = 64;
/** The user's processes have used up their watches, or their instances of inotify. */
const USED_UP = new Set<unknown>(["ENOSPC", "EMFILE"]);

type Folder = Pick<ProgramFolder, "path" | "files" | "databases" | "see">;

export class TouchedFiles {
  readonly #folder: Folder;
  readonly #recent: RecentFiles;
  /** By the path of their folder, which is empty or ends with `/`. `null`: it is gone, or no folder. */
  readonly #watchers = new Map<string, FSWatcher | null>();
  /** `null`: any file may have changed. */
  #names: Set<string> | null = null;
  #mayHaveOtherFolders = true;
  #isClosed = false;

  constructor(folder: Folder, recent: RecentFiles) {
    this.#folder = folder;
    this.#recent = recent;
  }

  /**
   * Tells the folder of what the program has changed before the last thing that this host has read from it. Returns `false` if only
   * a scan can do that.
   */
  async report(): Promise<boolean> {
    await new Promise<void>((resolve) => afterReading(resolve));
    return this.#recent.around(() => this.#tell());
  }

  #tell(): boolean {
    if (this.#names === null) return false;
    const states = new Map<string, string>();
    try {
      if (![...this.#names].every((name) => this.#add(name, states))) return false;
    } catch {
      return false; // The scan meets the same error, and knows what it means.
    }
    if (states.size > 0) this.#folder.see(states);
    this.#names.clear();
    return true;
  }

  /** Returns `false` for whatever has rules of its own: deleted files, folders, links and databases. */
  #add(name: string, states: Map<string, string>): boolean {
    const { path, files, databases } = this.#folder;
    const file = join(path, name);
    const state = stateOf(file);
    if (state === null) return !files.has(name);
    if (BESIDE.test(name) || files.has(`${dirname(name)}/`) || !lstatSync(file).isFile()) return false;
    // Reading an open database under another name would release SQLite's locks.
    if ([...databases.values()].some(({ inode }) => inode === state.inode) || beginsWith(file, MAGIC)) return false;
    states.set(name, state.text);
    return true;
  }

  /** Call it at once after each scan that has seen everything. */
  scanned(): void {
    this.#names = new Set();
    if (!this.#mayHaveOtherFolders || this.#isClosed) return;
    this.#mayHaveOtherFolders = false;
    for (const prefix of foldersOf(this.#folder)) {
      if (this.#watchers.has(prefix) || this.#watchers.size >= MAX_FOLDERS) continue;
      // Nobody has watched it since the scan.
      [this.#names, this.#mayHaveOtherFolders] = [null, true];
      try {
        this.#watchers.set(prefix, this.#watch(prefix));
      } catch (error) {
        // Each answer then waits for a scan, and each scan asks for the watch again.
        if (USED_UP.has(systemCode(error))) return;
        this.#watchers.set(prefix, null);
      }
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#forget("");
  }

  #watch(prefix: string): FSWatcher {
    const path = join(this.#folder.path, prefix);
    return watch(path, { persistent: false }, (event, name) => {
      const file = `${prefix}${name}`;
      // Marks show what happens to an open database.
      if (this.#folder.databases.has(file.replace(BESIDE, ""))) return;
      if (name === null || this.#names?.size === MAX_NAMES) this.#names = null;
      else if (!WORTHLESS.test(name)) this.#names?.add(file);
      if (event !== "rename") return;
      this.#mayHaveOtherFolders = true;
      // A watch stays with its folder, and another one may have that name by now.
      if (this.#watchers.has(`${file}/`)) this.#forget(`${file}/`);
      if (prefix === "" && name === basename(path)) this.#forget("");
    }).on("error", () => undefined);
  }

  #forget(top: string): void {
    this.#names = null;
    for (const [prefix, watcher] of this.#watchers) {
      if (!prefix.startsWith(top)) continue;
      watcher?.close();
      this.#watchers.delete(prefix);
    }
  }
}

function foldersOf({ files, databases }: Folder): readonly string[] {
  const folders = new Set([""]);
  for (const name of [...files.keys(), ...databases.keys()])
    for (let end = name.indexOf("/"); end !== -1; end = name.indexOf("/", end + 1)) folders.add(name.slice(0, end + 1));
  return [...folders].toSorted((one, other) => one.split("/").length - other.split("/").length);
}
