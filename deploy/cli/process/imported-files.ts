/** Finds the files that an application loads, by the text of its modules. */
import { existsSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { linesIn } from "../../../shared/local-files.ts";

const MODULE = /\.[cm]?[jt]s$/;
const IMPORT = /\b(from|import|require|URL)[\s(]*["'](\.\.?\/[^"'\n]*)["']/g;
/** What `require` tries after a name. */
const ENDINGS = ["", ".js", ".json", "/index.js"];
const READING = /\breadFile(?:Sync)?\([^;]{0,300}/g;
const MAX_FILES = 2000;

/** Returns the modules, and the JSON that they import. Leaves out packages. */
export function importedFiles(entries: readonly string[]): readonly string[] {
  const files = new Set(entries);
  for (const file of files) {
    if (!MODULE.test(basename(file)) || files.size >= MAX_FILES) continue;
    const text = linesIn(file).join("\n");
    for (const [, word, path = ""] of text.matchAll(IMPORT)) {
      // A URL names a worker, or JSON that the application may write.
      const isLoaded = (one: string): boolean => MODULE.test(one) || (word !== "URL" && one.endsWith(".json"));
      const tried = ENDINGS.map((ending) => resolve(dirname(file), `${path}${ending}`));
      const found = tried.find((one) => isLoaded(one) && existsSync(one));
      if (found !== undefined) files.add(found);
    }
  }
  return [...files];
}

/**
 * Returns whether a module reads a file of that name, whose folder is often computed. The name must stand nowhere else:
 * an application that also writes the file would start itself again and again.
 */
export function onlyReads(entries: readonly string[], path: string): boolean {
  const texts = importedFiles(entries).map((file) => linesIn(file).join("\n"));
  const names = (text: string): boolean => text.split(/["'`/]/).includes(basename(path));
  return (
    texts.some((text) => text.match(READING)?.some(names)) && !texts.some((text) => names(text.replace(READING, "")))
  );
}
