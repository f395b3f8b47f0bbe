/**
 * Makes changes visible that leave the size and the time of a file as they were. Linux before 6.13 gives all writes within one
 * tick of some milliseconds the same time. A counter that two requests raise in one tick would look unchanged after the second
 * one, and that write would be in no record.
 */
import { lstatSync, lutimesSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Clock } from "../../../shared/clock.ts";
import { stateOf } from "../data/folder-files.ts";
import type { ProgramFolder } from "../data/program-folder.ts";
import { WORTHLESS } from "../process/misplaced-data.ts";

interface Recent {
  /** The last ones that scans have seen, the newest first. */
  readonly states: readonly string[];
  readonly content: Buffer | null;
  readonly seenMs: number;
}

/** After so long, the next write gets another time. */
const TICK_MS = 20;
/** To save a larger file usually takes longer than a tick. */
const MAX_BYTES = 1024 * 1024;
const MAX_FILES = 64;
const MAX_STATES = 100;
const STEP_MS = 0.005;

export class RecentFiles {
  readonly #folder: Pick<ProgramFolder, "path" | "files">;
  readonly #clock: Clock;
  readonly #recent = new Map<string, Recent>();
  #files: ReadonlyMap<string, string>;
  #steps = 0;

  constructor(folder: Pick<ProgramFolder, "path" | "files">, clock: Clock) {
    this.#folder = folder;
    this.#clock = clock;
    this.#files = folder.files;
  }

  /** @param look lets the folder look at its files. */
  around<T>(look: () => T): T {
    this.#reveal();
    const seen = look();
    this.#remember();
    return seen;
  }

  /** Adds some microseconds to the time of each file whose change the folder would miss. */
  #reveal(): void {
    const nowMs = this.#clock.monotonicMs();
    for (const [name, { states, content, seenMs }] of this.#recent) {
      if (nowMs - seenMs > TICK_MS) this.#recent.delete(name);
      const file = join(this.#folder.path, name);
      try {
        const age = states.indexOf(stateOf(file)?.text ?? "");
        if (age === -1 || (age === 0 && (content === null || content.equals(readFileSync(file))))) continue;
        const { atimeMs, mtimeMs } = lstatSync(file);
        this.#steps = (this.#steps % MAX_STATES) + 1;
        lutimesSync(file, atimeMs / 1000, (mtimeMs + this.#steps * STEP_MS) / 1000);
      } catch {
        // The file is gone or forbidden by now, which the folder sees.
      }
    }
  }

  #remember(): void {
    const [before, { files }] = [this.#files, this.#folder];
    if (before === files) return;
    this.#files = files;
    for (const [name, state] of files) {
      if (before.get(name) === state || WORTHLESS.test(name)) continue;
      const known = this.#recent.get(name);
      if (known === undefined && this.#recent.size === MAX_FILES) continue;
      const states = [state, ...(known?.states ?? [])].slice(0, MAX_STATES);
      this.#recent.set(name, { states, content: this.#contentOf(name), seenMs: this.#clock.monotonicMs() });
    }
    // One may be a database by now, and reading it would release SQLite's locks.
    for (const name of this.#recent.keys()) if (!files.has(name)) this.#recent.delete(name);
  }

  #contentOf(name: string): Buffer | null {
    const file = join(this.#folder.path, name);
    try {
      const found = lstatSync(file);
      return found.isFile() && found.size <= MAX_BYTES ? readFileSync(file) : null;
    } catch {
      return null;
    }
  }
}
