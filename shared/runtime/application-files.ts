/** The modules of applications that this thread has loaded. Places of a stack belong to the text of that moment, and the disk may have a newer one. */
import { readFileSync } from "node:fs";

const MAX_FILES = 2000;
/** Nobody searches a larger file for slips. */
const MAX_LETTERS = 200_000;
const CODE = /\.[cm]?[jt]s$/;

/** `null`: the text is not kept. */
const texts = new Map<string, string | null>();

export const applicationFiles = (): readonly string[] => [...texts.keys()];

export function noteApplicationFile(file: string): void {
  if (texts.size >= MAX_FILES && !texts.has(file)) return;
  const text = CODE.test(file) ? textOnDisk(file) : null;
  texts.set(file, text !== null && text.length <= MAX_LETTERS ? text : null);
}

/** Returns the text that this thread has loaded, or else the one on the disk; empty if it cannot be read. */
export const textOf = (file: string): string => texts.get(file) ?? textOnDisk(file);

/** Returns an empty text if the file cannot be read. */
export function textOnDisk(file: string): string {
  try {
    return readFileSync(file, "utf8");
  } catch {
    return "";
  }
}
