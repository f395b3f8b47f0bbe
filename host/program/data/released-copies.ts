/** Tells whether a program has written to a database that the host has released. No mark shows that before a scan. */
import { join } from "node:path";
import { stateOf } from "./folder-files.ts";
import { hasCommits } from "./write-ahead-log.ts";

/** A program that has made a backup closes it within so many scans. A host that opened it before would keep its file old. */
const CLOSING_LOOKS = 10;
/** Each answer waits for a look at all of them. */
const MAX_RELEASED = 32;

export class ReleasedCopies {
  readonly #folder: string;
  /** For each one, how many scans in a row have found commits in its log. */
  readonly #looks = new Map<string, number>();

  constructor(folder: string) {
    this.#folder = folder;
  }

  get isFull(): boolean {
    return this.#looks.size >= MAX_RELEASED;
  }

  add(name: string): void {
    this.#looks.set(name, 0);
  }

  /** Call it after each scan. @param files the states of all but the open databases. */
  keep(files: ReadonlyMap<string, string>): void {
    for (const name of this.#looks.keys()) if (!files.has(name)) this.#looks.delete(name);
  }

  haveChanged(files: ReadonlyMap<string, string>): boolean {
    return [...this.#looks.keys()].some((name) => {
      const file = join(this.#folder, name);
      return stateOf(file)?.text !== files.get(name) || hasCommits(file);
    });
  }

  /** For a scan that finds the file as it was. `closing`: scan again in a moment. */
  look(name: string): "same" | "closing" | "changed" {
    const before = this.#looks.get(name);
    if (before === undefined) return "same";
    const looks = hasCommits(join(this.#folder, name)) ? before + 1 : 0;
    this.#looks.set(name, looks);
    return looks === 0 ? "same" : looks > CLOSING_LOOKS ? "changed" : "closing";
  }
}
