/**
 * Imports a module of a user, as an ES module or as CommonJS. `npm init` declares a project as CommonJS, so files with `import` or
 * `export` are ES modules there too, whatever the nearest `package.json` says. A syntax error names file and line.
 */
import { existsSync, statSync } from "node:fs";
import { registerHooks } from "node:module";
import { basename, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { reasonOf } from "../../../shared/errors.ts";
import { linesIn } from "../../../shared/local-files.ts";
import { noteApplicationFile, textOf } from "../../../shared/runtime/application-files.ts";
import { commonJsExports } from "./common-js-exports.ts";
import { placeOfSyntaxError } from "./syntax-place.ts";

/** A line that only an ES module has. Types are erased from TypeScript, so a CommonJS file may import them. */
const ES_LINE = /^(?:import(?:\s*["'{*]|\s+(?!type\b)[\w$])|export\s+(?!type\b|interface\b|declare\b)[{*\w])/m;
const COMMON_JS = /\bmodule\.exports\b|^exports\.[\w$]+\s*=/m;
/** Without a format Node.js would find the right one, but warn that `package.json` has no type. */
const DOUBTFUL_FORMATS: ReadonlySet<string> = new Set(["", "commonjs", "commonjs-typescript", "typescript"]);
const BESIDE = ". Put the application below the folder in which Hotspare is installed; see docs/install.md";
const DENIED = ". The user of the host may not enter a folder on that path: correct its owner or mode";
/** Of an ES module, and of one in CommonJS, for which Node.js goes on with other advice. */
const MISSING_NAME = /does not provide an export named '[A-Z]\w*'$|^Named export '[A-Z]\w*' not found(?!\. If)/;
const AS_TYPE = ". If that is a type, write `type` before its name in the import";
const MISSING_MODULE =
  /^(?:Cannot find (?:module|package)|Directory import) '(.+)' (?:is not [\w ]+ )?imported from (\/.+\.[cm]?[jt]s)$/m;
const MISSING_ATTRIBUTE = /^Module "(.+)" needs an import attribute of "type: json"$/;
const ONLY_IN_ES = /^(?:Unexpected token 'export'|Cannot use import statement outside a module)$/;
const MIXED =
  ". The file also has `module.exports`: use either `import` and `export`, or `require` and `module.exports`";
const MAX_CHECKED_FILES = 50;

/** The ES modules of users that Node.js loaded last, the newest first. */
const loaded: string[] = [];
let isHooked = false;

/** @throws what the module throws; a SyntaxError says where. */
export async function importModule(url: string): Promise<Readonly<Record<string, unknown>>> {
  hookLoading();
  loaded.length = 0;
  try {
    return commonJsExports(await import(url));
  } catch (error) {
    throw explainImport(error);
  }
}

/** Adds what Node.js leaves out. Also for modules that an application imports later, as a loader of routes does. */
export function explainImport(error: unknown): unknown {
  // Node.js may add a guess on a second line.
  if (error instanceof Error && MISSING_MODULE.test(error.message))
    error.message = error.message.replace(MISSING_MODULE, (said) => `${said}${lineOfImport(said)}`);
  if (error instanceof Error && MISSING_ATTRIBUTE.test(error.message)) error.message += attributeAdvice(error.message);
  const meant = meantFile(error);
  if (meant !== null && error instanceof Error)
    error.message += `${/[.?]$/.test(error.message) ? "" : "."} An import needs the whole name of its file: ${meant}`;
  if (error instanceof Error && isDenied(error.message)) error.message += DENIED;
  if (error instanceof Error && error.message.startsWith("Cannot find package 'hotspare'")) error.message += BESIDE;
  if (error instanceof SyntaxError) error.message = error.message.replace(MISSING_NAME, (said) => `${said}${AS_TYPE}`);
  const place = error instanceof SyntaxError ? placeOfSyntaxError(error, loaded) : null;
  if (place === null) return error;
  const isMixed = ONLY_IN_ES.test(reasonOf(error)) && COMMON_JS.test(textOf(place.replace(/:\d+$/, "")));
  return new SyntaxError(`${reasonOf(error).trim()}${isMixed ? MIXED : ""} (${place})`, { cause: error });
}

/** Node.js calls a file missing also if it may not look for it. */
function isDenied(message: string): boolean {
  const [, path] = /^Cannot find module '(\/.+?)'/.exec(message) ?? [];
  try {
    if (path !== undefined) statSync(path);
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EACCES";
  }
}

/** Node.js names only the file that imports. Returns `:` and the line; empty if it is in doubt. */
function lineOfImport(message: string): string {
  const [, missing = "", file = ""] = MISSING_MODULE.exec(message) ?? [];
  return lineThatImports(file, missing);
}

/** Node.js names only the JSON file. */
function attributeAdvice(message: string): string {
  const [, json = ""] = MISSING_ATTRIBUTE.exec(message) ?? [];
  const [place, other] = loaded.flatMap((file) => {
    const line = lineThatImports(file, json);
    return line === "" ? [] : [` at ${file}${line}`];
  });
  return `. Add \`with { type: "json" }\` to its import${other === undefined ? (place ?? "") : ""}`;
}

function lineThatImports(file: string, missing: string): string {
  const isImport = (line: string): boolean =>
    /\b(?:from|import)[\s(]*["']([^"']+)/.exec(line)?.[1]?.split("/").includes(basename(missing)) === true;
  const [found, other] = linesIn(file).flatMap((line, at) => (isImport(line) ? [at + 1] : []));
  return found === undefined || other !== undefined ? "" : `:${found}`;
}

/** Bundlers guess the ending of a file, and Node.js does not. `null`: the error has another cause. */
function meantFile(error: unknown): string | null {
  const { code, url } = Object(error) as { readonly code?: unknown; readonly url?: unknown };
  const isMissing = code === "ERR_MODULE_NOT_FOUND" || code === "ERR_UNSUPPORTED_DIR_IMPORT";
  if (!isMissing || typeof url !== "string" || !url.startsWith("file:")) return null;
  const stem = resolve(fileURLToPath(url)).replace(/\.[jt]s$/, "");
  const ending = [".ts", ".js", "/index.ts", "/index.js"].find((one) => existsSync(`${stem}${one}`));
  return ending === undefined ? null : `${basename(stem)}${ending}`;
}

function hookLoading(): void {
  if (isHooked) return;
  isHooked = true;
  registerHooks({
    load: (url, context, nextLoad) => {
      if (!url.startsWith("file:") || url.includes("/node_modules/")) return nextLoad(url, context);
      noteApplicationFile(fileURLToPath(url));
      const isDoubtful = /\.[jt]s$/.test(url) && DOUBTFUL_FORMATS.has(context.format ?? "");
      const esFormat = url.endsWith(".ts") ? "module-typescript" : "module";
      const format = isDoubtful && isEsModule(url) ? esFormat : context.format;
      if (format?.startsWith("module")) loaded.unshift(fileURLToPath(url));
      loaded.length = Math.min(loaded.length, MAX_CHECKED_FILES);
      return nextLoad(url, { ...context, format });
    },
  });
}

function isEsModule(url: string): boolean {
  const text = textOf(fileURLToPath(url)).replace(/^\uFEFF/, "");
  return ES_LINE.test(text) && !COMMON_JS.test(text);
}
