/** Tells whether a program has committed to the write-ahead log of a database that the host has released. */
import { join } from "node:path";
import { hasCommits } from "./write-ahead-log.ts";

/** A program that has made a backup closes it within so many scans. A host that opened it before would keep its file old. */
const CLOSING_LOOKS = 10;

export class UnopenedLogs {
  readonly #folder: string;
  readonly #looks = new Map<string, number>();

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** For a file that is as it was. `closing`: ask again in a moment. @param names all files of the folder. */
  look(name: string, names: ReadonlySet<string>): "same" | "closing" | "changed" {
    const hasChanged = names.has(`${name}-wal`) && hasCommits(join(this.#folder, name));
    const looks = hasChanged ? (this.#looks.get(name) ?? 0) + 1 : 0;
    if (looks === 0) this.#looks.delete(name);
    else this.#looks.set(name, looks);
    return looks === 0 ? "same" : looks > CLOSING_LOOKS ? "changed" : "closing";
  }
}
