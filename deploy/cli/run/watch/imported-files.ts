/** Finds the files that an application loads, by the text of its modules. */
import { basename, dirname, resolve } from "node:path";
import { linesIn } from "../../../../shared/local-files.ts";

const MODULE = /\.[cm]?[jt]s$/;
const IMPORT = /\b(?:from|import|require|URL)[\s(]*["'](\.\.?\/[^"'\n]*\.(?:[cm]?[jt]s|json))["']/g;
/** Data in other files may be written by the application itself. */
const PAGE = /\breadFile(?:Sync)?\([^"'\n]*["']([^"'\n]+\.html)["']/g;
const MAX_FILES = 2000;

/** Returns the modules, the JSON that they import, and the pages that they read. Leaves out packages. */
export function importedFiles(entries: readonly string[]): readonly string[] {
  const files = new Set(entries);
  for (const file of files) {
    if (!MODULE.test(basename(file)) || files.size >= MAX_FILES) continue;
    const text = linesIn(file).join("\n");
    for (const [, path = ""] of text.matchAll(IMPORT)) files.add(resolve(dirname(file), path));
    // A path may begin at the module or in the working folder.
    for (const [, path = ""] of text.matchAll(PAGE)) files.add(resolve(dirname(file), path)).add(resolve(path));
  }
  return [...files];
}
