/** Names what a folder has, to compare it with folders on other machines. */
import { lstatSync } from "node:fs";
import { join } from "node:path";
import { sha256 } from "../../../shared/hash.ts";
import { filesBelow } from "./folder-files.ts";
import { namesIn } from "../../../shared/local-files.ts";

/** SQLite makes it anew. */
const INDEX = /-shm$/;

/**
 * Returns the same text for the same files, as `rsync -a` copies them; empty: there are none. Reads no file, because they may
 * be large.
 */
export function contentOf(folder: string): string {
  try {
    const files = [...filesBelow(folder, "")].filter((name) => !name.endsWith("/") && !INDEX.test(name)).toSorted();
    return files.length === 0 ? "" : sha256(files.map((name) => lineOf(folder, name)).join("\n"));
  } catch {
    // This host may not read all of it, or somebody changes it just now. It is not empty, unless it is gone.
    const names = namesIn(folder).toSorted();
    return names.length === 0 ? "" : sha256(names.join("\n"));
  }
}

/** Copies of an empty file, such as `.gitkeep`, are equal whenever somebody made them. */
function lineOf(folder: string, name: string): string {
  const { size = 0, mtimeMs = 0 } = lstatSync(join(folder, name), { throwIfNoEntry: false }) ?? {};
  return `${name}\0${size}\0${size === 0 ? "" : Math.floor(mtimeMs / 1000)}`;
}
