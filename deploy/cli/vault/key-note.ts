/**
 * A line in the file of a key that says where another copy of it is. Programs that read keys skip it. It names the keys that
 * the copy has, because an exchange adds a key to the file and leaves the line there.
 */
import { appendFileSync, readFileSync } from "node:fs";
import { sha256 } from "../../../shared/hash.ts";
import { readKeyFile } from "../../../shared/vault/encrypted/key-file.ts";

const NOTE = /^# another copy of ([0-9a-f ]+): (.+)$/gm;
const NAME_LETTERS = 8;

const namesIn = (file: string): readonly string[] => readKeyFile(file).map((key) => sha256(key).slice(0, NAME_LETTERS));

/** Returns where the copies are; `null`: nobody has said so for each key. @throws {Error} if the file cannot be read */
export function readKeyNote(file: string): string | null {
  const notes = [...readFileSync(file, "utf8").matchAll(NOTE)];
  const places = namesIn(file).map((name) => notes.findLast(([, names]) => names?.includes(name))?.[2]);
  return places.includes(undefined) ? null : [...new Set(places)].join("; ");
}

/** @param place any text; it becomes one line, so that it can never be read as a key */
export function addKeyNote(file: string, place: string): void {
  // An editor may have left the last key without the end of its line.
  const gap = readFileSync(file, "utf8").endsWith("\n") ? "" : "\n";
  const where = place.replaceAll(/\s+/g, " ").trim();
  appendFileSync(file, `${gap}# another copy of ${namesIn(file).join(" ")}: ${where}\n`);
}
