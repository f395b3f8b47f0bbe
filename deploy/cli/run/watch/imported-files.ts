/** Finds the files that an application loads, by the text of its modules. */
import { basename, dirname, resolve } from "node:path";
import { linesIn } from "../../../../shared/local-files.ts";

const MODULE = /\.[cm]?[jt]s$/;
const IMPORT = /\b(?:from|import|require|URL)[\s(]*["'](\.\.?\/[^"'\n]*\.(?:[cm]?[jt]s|json))["']/g;
const READING = /\breadFile(?:Sync)?\([^;]{0,300}/g;
const MAX_FILES = 2000;

/** Returns the modules, and the JSON that they import. Leaves out packages. */
export function importedFiles(entries: readonly string[]): readonly string[] {
  const files = new Set(entries);
  for (const file of files) {
    if (!MODULE.test(basename(file)) || files.size >= MAX_FILES) continue;
    const text = linesIn(file).join("\n");
    for (const [, path = ""] of text.matchAll(IMPORT)) files.add(resolve(dirname(file), path));
  }
  return [...files];
}

/** Returns whether a module reads a file of that name. Its folder is often computed. */
export const readsFile = (entries: readonly string[], path: string): boolean =>
  importedFiles(entries)
    .flatMap((file) => linesIn(file).join("\n").match(READING) ?? [])
    .some((call) => call.split(/["'`/]/).includes(basename(path)));
