/**
 * A pool's part of a host's data folder:
 *
 *     pools/<pool>/current       number of the current generation
 *     pools/<pool>/<n>/state.db  a generation: one copy of the state, with its write-ahead log
 *     pools/<pool>/<n>/trial/    a copy on which new schema entries are tried
 *     pools/<pool>/aside-<n>/    a copy that differs from the history, kept for people
 *     pools/<pool>/images/       unfinished checkpoints
 *     pools/<pool>/attest/       a checkpoint that is being verified
 *     pools/<pool>/spool/        parts of files on their way into the vault
 *     pools/<pool>/program/      data of a server that the pool runs, ready for a takeover
 *
 * A restore fills a new generation. The pointer changes when that is complete and durable, so a database never lies beside
 * an old write-ahead log. After a crash either the old or the new generation is current, never a mixture.
 */
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { assert } from "../../shared/errors.ts";
import type { PoolId } from "../../shared/ids.ts";
import { syncPath } from "../../shared/live-config/durable-file.ts";
import { linesIn } from "../../shared/local-files.ts";

export interface Generation {
  readonly number: number;
  readonly folder: string;
  /** The store's database. */
  readonly file: string;
}

/** Maximum number of copies kept aside; older ones are removed. */
const ASIDE_KEPT = 2;
const NUMBER = /^[1-9]\d{0,8}$/;
const ASIDE = /^aside-([1-9]\d{0,8})$/;
/** Reasons that say that the vault has other records than those which the copy had applied. */
const OTHER_HISTORY = /^slot \d+ follows \w+, not |differs from the one in the vault/;
const POINTER = "current";

/** Returns the folder in which a host keeps the data of a pool's server ready. */
export const programFolderOf = (dataFolder: string, pool: PoolId): string => join(dataFolder, "pools", pool, "program");

export class PoolDataFolder {
  readonly #folder: string;

  /** Creates the folder. @throws system errors of the local disk, as all methods do. */
  constructor(dataFolder: string, pool: PoolId) {
    this.#folder = join(dataFolder, "pools", pool);
    mkdirSync(this.#folder, { recursive: true });
  }

  /** Folder of the image worker. */
  get imagesFolder(): string {
    return join(this.#folder, "images");
  }

  /** Folder in which a checkpoint is restored to verify it. */
  get attestFolder(): string {
    return join(this.#folder, "attest");
  }

  /** Folder in which parts of files are collected. */
  get spoolFolder(): string {
    return join(this.#folder, "spool");
  }

  /** Folder in which the data of a server is kept ready. */
  get programFolder(): string {
    return join(this.#folder, "program");
  }

  /** Returns the current generation; `null` if there is none. */
  current(): Generation | null {
    const number = this.#pointer();
    return number !== null && this.#numbers(NUMBER).includes(number) ? this.#generation(number) : null;
  }

  /** Creates an empty generation. It is not in use before `switchTo`. */
  create(): Generation {
    const used = [...this.#numbers(NUMBER), ...this.#numbers(ASIDE), this.#pointer() ?? 0];
    const generation = this.#generation(Math.max(...used) + 1);
    mkdirSync(generation.folder);
    return generation;
  }

  /** Makes `generation` and its files durable and current, then removes all others. */
  switchTo(generation: Generation): void {
    assert(this.#numbers(NUMBER).includes(generation.number), "a generation exists when it is switched to");
    for (const name of readdirSync(generation.folder)) syncPath(join(generation.folder, name));
    syncPath(generation.folder);
    syncPath(this.#folder);
    const temporary = join(this.#folder, `${POINTER}.new`);
    writeFileSync(temporary, `${generation.number}\n`);
    syncPath(temporary);
    renameSync(temporary, join(this.#folder, POINTER));
    syncPath(this.#folder);
    this.sweep();
  }

  /** Removes a generation that was not needed. */
  discard({ number }: Generation): void {
    assert(this.current()?.number !== number, "the generation in use is not discarded");
    this.#remove(String(number));
  }

  /**
   * Keeps the current generation aside, with the reason in a file; a generation that is being filled stays. The store
   * must be closed. Returns the new folder; `null` if there was no generation.
   */
  setAside(reason: string): string | null {
    const generation = this.current();
    if (!generation) return null;
    const aside = join(this.#folder, `aside-${generation.number}`);
    writeFileSync(join(generation.folder, "reason.txt"), `${reason}\n`);
    // The pointer may stay: its generation is gone, and the number is never used again.
    renameSync(generation.folder, aside);
    syncPath(this.#folder);
    this.#sweepAside();
    return aside;
  }

  /** Returns the oldest copy aside that has records which the vault does not have; `null`: there is none. */
  otherHistory(): string | null {
    const numbers = this.#numbers(ASIDE).toSorted((one, other) => one - other);
    const folders = numbers.map((number) => join(this.#folder, `aside-${number}`));
    return folders.find((folder) => OTHER_HISTORY.test(linesIn(join(folder, "reason.txt"))[0] ?? "")) ?? null;
  }

  /**
   * Removes what a crash or a restore left behind: unused generations and old copies kept aside. Do not call it during
   * a restore.
   */
  sweep(): void {
    const inUse = this.current()?.number;
    for (const number of this.#numbers(NUMBER)) if (number !== inUse) this.#remove(String(number));
    if (inUse !== undefined) this.#remove(join(String(inUse), "trial"));
    this.#sweepAside();
  }

  #sweepAside(): void {
    const asides = this.#numbers(ASIDE).toSorted((one, other) => other - one);
    // That one may be the last copy of acknowledged writes.
    const kept = basename(this.otherHistory() ?? "");
    for (const number of asides.slice(ASIDE_KEPT)) if (`aside-${number}` !== kept) this.#remove(`aside-${number}`);
  }

  #generation(number: number): Generation {
    const folder = join(this.#folder, String(number));
    return { number, folder, file: join(folder, "state.db") };
  }

  #pointer(): number | null {
    try {
      const text = readFileSync(join(this.#folder, POINTER), "utf8").trim();
      return NUMBER.test(text) ? Number(text) : null;
    } catch (error) {
      if (error instanceof Error && "code" in error && error.code === "ENOENT") return null;
      throw error;
    }
  }

  #numbers(pattern: RegExp): number[] {
    return readdirSync(this.#folder).flatMap((name) => {
      const match = pattern.exec(name);
      return match ? [Number(match[1] ?? match[0])] : [];
    });
  }

  #remove(name: string): void {
    rmSync(join(this.#folder, name), { recursive: true, force: true });
  }
}
