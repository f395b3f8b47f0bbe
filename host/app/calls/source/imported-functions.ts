/** Finds the `async` functions that a module takes from other files of its application, by the text of both. */
import { dirname, resolve } from "node:path";
import { sourceAt } from "./source-text.ts";

export interface CalledName {
  /** As the module calls it: `isFree`, or `seats.isFree`. */
  readonly name: string;
  /** Reads other files. */
  readonly isAsync: () => boolean;
}

const IMPORT = /^import (?!type )([^;"']+?)\s*from\s*["'](\.\.?\/[^"']+)["']/gm;
const REQUIRE = /^const (\w+|\{[^{}]*\})\s*=\s*require\(["'](\.\.?\/[^"']+)["']\)/gm;
const ENDINGS = ["", ".js", "/index.js"];

/** @param calls the code in which the caller looks for calls. It names the members of a whole module. */
export function importedNames(place: string, calls: string): readonly CalledName[] {
  return importsOf(place, calls).map(({ name, exported, files }) => ({
    name,
    isAsync: () => files.some((file) => definesAsync(sourceAt(file), exported)),
  }));
}

/** Returns the file from which a module takes a name, and the name there; `null`: it takes it from no file of the application. */
export function originOf(place: string, name: string): { readonly file: string; readonly exported: string } | null {
  const found = importsOf(place, "").find((one) => one.name === name);
  const file = found?.files.find((one) => sourceAt(one) !== "");
  return found === undefined || file === undefined ? null : { file, exported: found.exported };
}

interface Import {
  readonly name: string;
  readonly exported: string;
  /** The files that its path may mean. */
  readonly files: readonly string[];
}

function importsOf(place: string, calls: string): readonly Import[] {
  const source = sourceAt(place);
  return [...source.matchAll(IMPORT), ...source.matchAll(REQUIRE)].flatMap(([, clause = "", path = ""]) => {
    const files = ENDINGS.map((end) => resolve(dirname(place), path + end));
    return namesOf(clause, calls).map(([name, exported]) => ({ name, exported, files }));
  });
}

/** Returns each name in the importing module with that in the exporting one. */
function namesOf(clause: string, calls: string): readonly (readonly [string, string])[] {
  const listed = [...(/\{([^{}]*)\}/.exec(clause)?.[1] ?? "").matchAll(/(\w+)(?:(?: as |:\s*)(\w+))?/g)];
  const named = listed.map(([, exported = "", name = exported]) => [name, exported] as const);
  const [, whole] = /^(?:\* as )?(\w+)/.exec(clause) ?? [];
  if (whole === undefined) return named;
  const members = [...calls.matchAll(new RegExp(String.raw`\b${whole}\.(\w+)\(`, "g"))];
  return [...named, [whole, "default"], ...members.map(([, member = ""]) => [`${whole}.${member}`, member] as const)];
}

/** Only at the start of a line, because an inner function may have the same name. */
function definesAsync(source: string, name: string): boolean {
  const forms =
    name === "default"
      ? String.raw`(?:export default |module\.exports\s*=\s*)async\b`
      : String.raw`(?:export )?async function ${name}\b|(?:(?:export )?const |(?:module\.)?exports\.)${name}\s*=\s*async\b`;
  return new RegExp(`^(?:${forms})`, "m").test(source);
}
