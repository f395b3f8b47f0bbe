/**
 * The other hosts of this machine, which may run the program in the same folder. The journal keeps a deposed host from publishing, but
 * not from changing that folder: after a pause it would take the files of the next primary for the work of a person, and move them aside.
 */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { overwriteNote } from "../../../shared/live-config/durable-file.ts";
import { linesIn } from "../../../shared/local-files.ts";
import { LeftFolder } from "./left-folder.ts";
import { hasServedWith } from "./published-folder.ts";

export interface NeighboursOptions {
  /** The folder of the program. */
  readonly data: string;
  /** In which this host keeps the data ready for a takeover. */
  readonly folder: string;
  /** The same of all other hosts. Most of them are not on this machine. */
  readonly otherFolders: () => readonly string[];
}

/** Has the epoch in which a host has last begun to use the folder of the program. */
const ENTERED = "entered";

export class Neighbours {
  readonly #options: NeighboursOptions;

  constructor(options: NeighboursOptions) {
    this.#options = options;
  }

  /** Whether one of them has served with the folder. */
  get haveServed(): boolean {
    return this.#options.otherFolders().some((folder) => hasServedWith(folder, this.#options.data));
  }

  /** Call it before this host changes the folder. Returns a test of whether a later primary has taken it since. */
  enter(epoch: number): () => boolean {
    const { folder, data, otherFolders } = this.#options;
    // A vault that was put back may have lower epochs than old notes.
    const old = new Set(otherFolders().map(enteredAt));
    if (otherFolders().some((other) => existsSync(other)) && existsSync(folder))
      overwriteNote(join(folder, ENTERED), `${epoch} ${data}`);
    return () =>
      otherFolders()
        .map(enteredAt)
        .some((note) => !old.has(note) && Number.parseInt(note, 10) > epoch && note.endsWith(` ${data}`));
  }

  /** Returns the files that somebody has changed since any host used the folder. */
  changedSince(own: LeftFolder, epoch: number): readonly string[] {
    const { data, otherFolders } = this.#options;
    const others = otherFolders()
      .filter((folder) => hasServedWith(folder, data))
      .map((folder) => new LeftFolder(join(folder, "left"), data));
    const [last = own] = [own, ...others].toSorted((a, b) => b.epoch - a.epoch);
    // A host without a note has died while it filled the folder, and the program of a paused one writes on.
    const isKnown = others.every((other) => other.epoch > 0) && (last === own || last.hasEnded);
    return (isKnown ? last : own).changedSince(epoch, isKnown);
  }
}

const enteredAt = (folder: string): string => linesIn(join(folder, ENTERED)).join("\n").replace(/\n+$/, "");
