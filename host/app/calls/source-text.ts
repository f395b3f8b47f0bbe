/** Reads the source of an application around a place of a stack. It has no parser, and in doubt returns too little. */
import { readFileSync } from "node:fs";

const TEXT_OR_COMMENT = /"(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*'|`(?:\\.|[^`\\])*`|\/\/.*|\/\*[^]*?\*\//g;
/** Only so many characters before and after a place are looked at: a bundle may be large. */
const REACH = 20_000;

/** Returns the whole file of a place; empty if it cannot be read. */
export function sourceAt(place: string): string {
  try {
    return readFileSync(place.replace(/(?::\d+)+$/, ""), "utf8");
  } catch {
    return "";
  }
}

/** Returns the code that would have run after the place, up to the end of its block and without inner blocks. */
export function restOfBlock(place: string): string {
  const [, line, column] = /:(\d+):(\d+)$/.exec(place)?.map(Number) ?? [];
  if (line === undefined || column === undefined) return "";
  const source = sourceAt(place);
  const at = source.split("\n", line - 1).reduce((sum, text) => sum + text.length + 1, column - 1);
  const code = source.replaceAll(TEXT_OR_COMMENT, (text) => " ".repeat(text.length));
  const before = withoutBlocks(code.slice(Math.max(0, at - REACH), at));
  // What follows an arrow function without a block belongs to another function.
  if (before.split(/[{;]/).at(-1)?.includes("=>")) return "";
  return withoutBlocks(code.slice(at, at + REACH)).split(/[{}]/, 1)[0] ?? "";
}

function withoutBlocks(code: string): string {
  const outer = code.replaceAll(/\{[^{}]*\}/g, "");
  return outer === code ? code : withoutBlocks(outer);
}
