/** Finds the line of a syntax error. Node.js begins the stack with it, unless V8 has found the error in an ES module: then another process has to tell. */
import { spawnSync, type SpawnSyncReturns } from "node:child_process";
import { textOf } from "../../../shared/runtime/application-files.ts";
import { withPath } from "../../../shared/runtime/application-place.ts";

const CHECK_MS = 5000;
const MAX_OUTPUT_BYTES = 16 * 1024 * 1024;
const TYPED = /\.m?ts$/;
/** Node.js puts spaces in the place of types, so the lines stay. In this process it would warn of an experiment. */
const STRIP_TYPES = `
  const strip = (text) => { try { return require("node:module").stripTypeScriptTypes(text); } catch { return ""; } };
  JSON.stringify(JSON.parse(require("node:fs").readFileSync(0, "utf8")).map(strip))`;

/** @param modules the ES modules in which the error may be, the likeliest first. Returns `null` if none has it. */
export function placeOfSyntaxError({ stack = "" }: SyntaxError, modules: readonly string[]): string | null {
  const [first = ""] = stack.split("\n");
  if (/^(?:file:\/\/)?\/.*:\d+$/.test(first)) return withPath(first);
  const stripped = withoutTypes(modules.filter((file) => TYPED.test(file)));
  for (const file of modules.filter((path) => /\.m?[jt]s$/.test(path))) {
    const { stderr } = node(["--input-type=module", "--check", "-"], stripped.get(file) ?? textOf(file));
    const line = /^\[stdin\]:(\d+)$/m.exec(stderr)?.[1];
    if (line !== undefined) return `${file}:${line}`;
  }
  return null;
}

/** A file that cannot be stripped gets an empty text, because its types would look like the error. */
function withoutTypes(files: readonly string[]): ReadonlyMap<string, string> {
  if (files.length === 0) return new Map();
  const { status, stdout } = node(["--print", STRIP_TYPES], JSON.stringify(files.map((file) => textOf(file))));
  const texts = status === 0 ? (JSON.parse(stdout) as readonly string[]) : [];
  return new Map(files.map((file, at) => [file, texts[at] ?? ""]));
}

const node = (options: readonly string[], input: string): SpawnSyncReturns<string> =>
  spawnSync(process.execPath, options, {
    input,
    encoding: "utf8",
    env: {},
    timeout: CHECK_MS,
    maxBuffer: MAX_OUTPUT_BYTES,
  });
