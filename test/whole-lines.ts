import { readFileSync } from "node:fs";

/**
 * Reads a file to which a process still appends, without its unfinished last line.
 * Linux lets a file grow page by page, so a reader can see the first part of a line that was written with one call.
 */
export function readWholeLines(file: string): string {
  const text = readFileSync(file, "utf8");
  return text.slice(0, text.lastIndexOf("\n") + 1);
}
