/**
 * Finds a package or file that a module needs and this machine lacks, without running the module. It reads only imports that stand at
 * the start of a line: a program may do without one that it loads in a function. In doubt it finds nothing.
 */
import { existsSync, realpathSync } from "node:fs";
import { findPackageJSON, isBuiltin } from "node:module";
import { dirname, resolve } from "node:path";
import { textOnDisk } from "../../../shared/runtime/application-files.ts";
import { MAX_FILES, resolveFrom } from "./code-hash.ts";

const IMPORT =
  /^(?:(?:import|export) (?!type\b)(?:[\w$\s{},*]+\bfrom ?)?|(?:const|let|var) [\w$\s{},:]+= ?require\()["']([^"'\n]+)["']/gm;
const BLOCK_COMMENT = /^\/\*[^]*?\*\//gm;
const PACKAGE = /^(?:@[\w.-]+\/)?\w[\w.-]*(?=$|\/)/;

/** Other specifiers may mean a file that a loader finds, or have a query. */
const CODE_FILE = /\.[cm]?[jt]s$/;

/** Follows relative imports. Returns the first one that is missing, as `package mailer` or `file /opt/mail.ts`; `null`: none is. */
export function missingImportOf(module: string): string | null {
  const files = new Set([module]);
  for (const file of files) {
    for (const [, specifier = ""] of textOnDisk(file).replaceAll(BLOCK_COMMENT, "").matchAll(IMPORT)) {
      const [name] = PACKAGE.exec(specifier) ?? [];
      if (name !== undefined && !isBuiltin(specifier) && isMissing(name, file)) return `package ${name}`;
      if (!specifier.startsWith(".") || files.size >= MAX_FILES) continue;
      const imported = resolveFrom(file, specifier);
      if (imported !== null) files.add(imported);
      else if (isMissingFile(specifier, file)) return `file ${resolve(dirname(file), specifier)}`;
    }
  }
  return null;
}

/** A loader of TypeScript takes `./mail.js` for `./mail.ts`. Node.js resolves from the target of a link. */
function isMissingFile(specifier: string, file: string): boolean {
  if (!CODE_FILE.test(specifier) || !existsSync(file)) return false;
  return [specifier, specifier.replace(/js$/, "ts")].every((one) => resolveFrom(realpathSync(file), one) === null);
}

function isMissing(name: string, file: string): boolean {
  try {
    findPackageJSON(name, realpathSync(file));
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "ERR_MODULE_NOT_FOUND";
  }
}
