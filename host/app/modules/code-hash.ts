/**
 * Names the code of an application by a hash, so that operators see whether all hosts run the same. It follows relative
 * imports in the text: the modules that Node.js has loaded differ with the pools of a thread and with their requests.
 */
import { createHash } from "node:crypto";
import { createRequire } from "node:module";
import { sourceAt } from "../calls/source/source-text.ts";

const RELATIVE_IMPORT = /\b(?:from|import|require)\s*\(?\s*["'](\.\.?\/[^"'\n]*)["']/g;
/** Other files, such as JSON, often have the settings of one machine. */
const CODE = /\.[cm]?[jt]s$/;
const MAX_FILES = 200;
const HASH_LETTERS = 8;

/** A thread keeps the modules that it has loaded, also when their files change. */
const known = new Map<string, string>();

/** Covers the files and what they import, but no packages, and no paths. Call it right after the import. */
export function codeHashOf(entries: readonly string[]): string {
  const key = entries.join("\0");
  const hash = known.get(key) ?? hashFiles(entries);
  known.set(key, hash);
  return hash;
}

function hashFiles(entries: readonly string[]): string {
  const hash = createHash("sha256");
  const files = new Set(entries);
  for (const file of files) {
    const source = sourceAt(file);
    hash.update(`${source.replaceAll("\r\n", "\n")}\0`);
    for (const [, path = ""] of source.matchAll(RELATIVE_IMPORT)) {
      const imported = files.size < MAX_FILES ? resolveFrom(file, path) : null;
      if (imported !== null && CODE.test(imported)) files.add(imported);
    }
  }
  return hash.digest("hex").slice(0, HASH_LETTERS);
}

/** `null`: there is no such file, as for an import in a comment. */
function resolveFrom(file: string, path: string): string | null {
  try {
    return createRequire(file).resolve(path);
  } catch {
    return null;
  }
}
