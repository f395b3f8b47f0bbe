/**
 * Loads packages of an application before the application, while a host waits for `hotspare up --watch`. They take most
 * of the time of its start. The order of imports must not matter, so only plugins of Fastify, zod, and packages that
 * declare `"sideEffects": false` are loaded.
 */
import { existsSync, realpathSync, statSync } from "node:fs";
import { createRequire, registerHooks } from "node:module";
import { join, sep } from "node:path";
import { pathToFileURL } from "node:url";
import { linesIn } from "../../../shared/local-files.ts";
import { parseJson } from "../../../shared/versioned-json.ts";
import { importedFiles } from "./imported-files.ts";

interface PackageImport {
  readonly specifier: string;
  /** The module that has the import. */
  readonly file: string;
}

const IMPORT = /\b(?:from|import)[\s(]*["']((?:@[\w.-]+\/)?\w[\w.-]*(?:\/[\w./-]+)?)["']/g;
const NAME = /^(?:@[^/]+\/)?[^/]+/;
/** Their import has no side effects, but they do not declare that for all of their files. */
const KNOWN = /^(?:@fastify\/|zod$)/;
const MAX_IMPORTS = 100;
/** Marks the imports of this module, which resolve as if they stood in a file of the application. */
const MARK = "hotspare-preload:";

/** Never throws. Returns a function that says whether somebody has installed or removed packages since. */
export async function preloadPackages(app: string): Promise<() => boolean> {
  const imports = importedFiles([app]).flatMap(importsIn).slice(0, MAX_IMPORTS);
  const found = imports.flatMap((one) => {
    const folder = folderOf(one);
    return folder !== null && hasNoEffects(one, folder) ? [{ ...one, folder }] : [];
  });
  // npm writes its hidden lock file after each change, also one of a package that these depend on.
  const watched = new Set(
    found.flatMap((one) => [
      join(one.folder, "package.json"),
      ...searchedFolders(one).flatMap((modules) => [modules, join(modules, ".package-lock.json")]),
    ]),
  );
  const stamp = (): string => [...watched].map(changedMs).join();
  const before = stamp();
  await importAll(found);
  return () => stamp() !== before;
}

const importsIn = (file: string): readonly PackageImport[] =>
  [...linesIn(file).join("\n").matchAll(IMPORT)].map(([, specifier = ""]) => ({ specifier, file }));

const searchedFolders = ({ specifier, file }: PackageImport): readonly string[] =>
  createRequire(file).resolve.paths(specifier) ?? [];

/** Does not ask Node.js, which may remember that a package was missing. */
function folderOf(one: PackageImport): string | null {
  const name = NAME.exec(one.specifier)?.[0] ?? "";
  const folders = searchedFolders(one).map((modules) => join(modules, name));
  return folders.find((folder) => existsSync(join(folder, "package.json"))) ?? null;
}

function hasNoEffects({ specifier }: PackageImport, folder: string): boolean {
  try {
    // A linked package is source code that somebody edits.
    if (!realpathSync(folder).split(sep).includes("node_modules")) return false;
  } catch {
    return false; // npm is replacing it.
  }
  const manifest = parseJson(linesIn(join(folder, "package.json")).join("\n")) as { sideEffects?: unknown } | null;
  return KNOWN.test(specifier) || manifest?.sideEffects === false;
}

function changedMs(path: string): number | null {
  try {
    return statSync(path).ctimeMs;
  } catch {
    return null;
  }
}

async function importAll(imports: readonly PackageImport[]): Promise<void> {
  const hooks = registerHooks({
    resolve: (specifier, context, next) => {
      const one = specifier.startsWith(MARK) ? imports[Number(specifier.slice(MARK.length))] : undefined;
      if (one === undefined) return next(specifier, context);
      return next(one.specifier, { ...context, parentURL: pathToFileURL(one.file).href });
    },
  });
  // The application gets the same error from its own import.
  for (const at of imports.keys()) await import(`${MARK}${at}`).catch(() => undefined);
  hooks.deregister();
}
