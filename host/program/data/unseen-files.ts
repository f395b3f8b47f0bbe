/**
 * Finds files in the folder of a program that the pool has not seen when the program ends. Its next start removes them, which is
 * right only for what requests have left. A person may have put them there, too.
 */
import { closeSync, openSync } from "node:fs";
import { join } from "node:path";
import { linkOf } from "../../../shared/local-files.ts";
import { filesBelow, stateOf } from "./folder-files.ts";
import { BESIDE, type ProgramFolder } from "./program-folder.ts";

/** Returns the files that are new or changed since the last scan. Databases that it has found do not count. */
export const unseenFiles = (folder: ProgramFolder): readonly string[] => otherThan(folder, folder.files);

/** Returns those that have changed since the last record. The host publishes nothing after a scan that finds a disturbed database. */
export const unpublishedFiles = (folder: ProgramFolder): readonly string[] => otherThan(folder, folder.publishedFiles);

function otherThan({ path, databases }: ProgramFolder, files: ReadonlyMap<string, string>): readonly string[] {
  return allFiles(path).filter(
    (name) => !databases.has(name.replace(BESIDE, "")) && stateOf(join(path, name))?.text !== files.get(name),
  );
}

/** Returns none if the host cannot list a folder. It cannot remove that one either. */
export function allFiles(folder: string): readonly string[] {
  try {
    return [...filesBelow(folder, "")].filter((name) => !/\/$|-shm$/.test(name));
  } catch {
    return [];
  }
}

/** Whether this host may not read the file. */
export function isDenied(file: string): boolean {
  try {
    if (linkOf(file) === null) closeSync(openSync(file, "r"));
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EACCES";
  }
}
