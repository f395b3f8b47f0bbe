/**
 * Tells whether the program has changed an ordinary file since the last scan, so that the answer to a `GET` need not wait for a
 * look at all files. Linux queues its notice before the call that writes returns, and so before the program answers. That order
 * is why this uses `fs.watch` itself: chokidar reports later.
 */
import { watch, type FSWatcher } from "node:fs";
import { basename, join } from "node:path";
import { afterReading } from "../../shared/after-reading.ts";
import { BESIDE, type ProgramFolder } from "./data/program-folder.ts";
import { WORTHLESS } from "./process/misplaced-data.ts";

/** All processes of a user share some thousands of watches. The folders nearest to the top get them. */
const MAX_FOLDERS = 1000;

type Folder = Pick<ProgramFolder, "path" | "files" | "databases">;

export class TouchedFiles {
  readonly #folder: Folder;
  /** By the path of their folder, which is empty or ends with `/`. `null`: the system has refused it. */
  readonly #watchers = new Map<string, FSWatcher | null>();
  #isTouched = true;
  #mayHaveOtherFolders = true;
  #isClosed = false;

  constructor(folder: Folder) {
    this.#folder = folder;
  }

  /** Includes what the program has done before the last thing that this host has read from it. */
  async any(): Promise<boolean> {
    await new Promise<void>((resolve) => afterReading(resolve));
    return this.#isTouched;
  }

  /** Call it at once after each scan. */
  scanned(): void {
    this.#isTouched = false;
    if (!this.#mayHaveOtherFolders || this.#isClosed) return;
    this.#mayHaveOtherFolders = false;
    for (const prefix of foldersOf(this.#folder)) {
      if (this.#watchers.has(prefix) || this.#watchers.size >= MAX_FOLDERS) continue;
      this.#watchers.set(prefix, this.#watch(prefix));
      // Nobody has watched it since the scan.
      [this.#isTouched, this.#mayHaveOtherFolders] = [true, true];
    }
  }

  close(): void {
    this.#isClosed = true;
    this.#forget("");
  }

  #watch(prefix: string): FSWatcher | null {
    const path = join(this.#folder.path, prefix);
    try {
      return watch(path, { persistent: false }, (event, name) => {
        const file = `${prefix}${name}`;
        // Marks show what happens to an open database.
        if (this.#folder.databases.has(file.replace(BESIDE, ""))) return;
        this.#isTouched ||= !WORTHLESS.test(name ?? "");
        if (event !== "rename") return;
        this.#mayHaveOtherFolders = true;
        // A watch stays with its folder, and another one may have that name by now.
        if (this.#watchers.has(`${file}/`)) this.#forget(`${file}/`);
        if (prefix === "" && name === basename(path)) this.#forget("");
      }).on("error", () => undefined);
    } catch {
      return null;
    }
  }

  #forget(top: string): void {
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
