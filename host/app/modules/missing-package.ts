/**
 * Finds a package that a module needs and this machine lacks, without running the module. It reads only imports that stand at
 * the start of a line: a program may do without one that it loads in a function. In doubt it finds nothing.
 */
import { realpathSync } from "node:fs";
import { findPackageJSON, isBuiltin } from "node:module";
import { textOnDisk } from "../../../shared/runtime/application-files.ts";
import { MAX_FILES, resolveFrom } from "./code-hash.ts";

const IMPORT =
  /^(?:(?:import|export) (?!type\b)(?:[\w$\s{},*]+\bfrom ?)?|(?:const|let|var) [\w$\s{},:]+= ?require\()["']([^"'\n]+)["']/gm;
const BLOCK_COMMENT = /^\/\*[^]*?\*\//gm;
const PACKAGE = /^(?:@[\w.-]+\/)?\w[\w.-]*(?=$|\/)/;

/** Follows relative imports. Returns the name of the first such package; `null`: all are installed. */
export function missingPackageOf(module: string): string | null {
  const files = new Set([module]);
  for (const file of files) {
    for (const [, specifier = ""] of textOnDisk(file).replaceAll(BLOCK_COMMENT, "").matchAll(IMPORT)) {
      const [name] = PACKAGE.exec(specifier) ?? [];
      if (name !== undefined && !isBuiltin(specifier) && isMissing(name, file)) return name;
      const imported = specifier.startsWith(".") && files.size < MAX_FILES ? resolveFrom(file, specifier) : null;
      if (imported !== null) files.add(imported);
    }
  }
  return null;
}

function isMissing(name: string, file: string): boolean {
  try {
    findPackageJSON(name, realpathSync(file));
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ERR_MODULE_NOT_FOUND";
  }
}
