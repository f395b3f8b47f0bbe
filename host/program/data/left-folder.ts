/**
 * Notes how this host has left the data of a program, or when it last used it. So the next start sees whether a person has
 * changed it meanwhile: put a backup there, or run the program by hand.
 */
import { createHash } from "node:crypto";
import { existsSync, lstatSync, readFileSync, rmSync, statSync, utimesSync } from "node:fs";
import { join, relative } from "node:path";
import type { FastifyBaseLogger } from "fastify";
import { rest, type Clock } from "../../../shared/clock.ts";
import { reasonOf } from "../../../shared/errors.ts";
import { sha256 } from "../../../shared/hash.ts";
import { overwriteNote } from "../../../shared/live-config/durable-file.ts";
import { machineStart } from "../../../shared/vault/folder-life.ts";
import { filesBelow, stateOf } from "./folder-files.ts";

/** A note that was cut off says nothing. */
const NOTE = /^(\d+) ([\w-]*) (?:([0-9a-f]{64}) ([0-9a-f]{16} [0-9a-f]{16}) (\d+-\d+)|used)$/;
const USED = "used";
/** The host renews the note so often while the program runs. */
const USE_MS = 1000;
/** A process that is killed ends its last write. */
const LAST_WRITE_MS = 50;
/** After a kill without a note of the program's end: a busy host is late, and its program writes until both have ended. */
const LATE_MS = 2 * USE_MS;
/** A disk that loses its power may keep a newer file, and not the note. */
const POWER_CUT_MS = 60_000;
/** Empty folders change when a file in them is deleted, and the index of a log while SQLite closes it. */
const NO_CONTENT = /\/$|-shm$/;

interface Note {
  /** The epoch. */
  readonly left: number;
  readonly boot: string;
  readonly state: string;
  readonly places: readonly string[];
  readonly identity: string;
}

interface UseOptions {
  readonly clock: Clock;
  readonly log: Pick<FastifyBaseLogger, "info">;
  readonly signal: AbortSignal;
}

export class LeftFolder {
  readonly #note: string;
  readonly #data: string;

  /** @param note the file for the note. */
  constructor(note: string, data: string) {
    this.#note = note;
    this.#data = data;
  }

  /** The file that tells when the program has ended. A host that is killed cannot say so. */
  get endNote(): string {
    return `${this.#note}-ended`;
  }

  /** In which this host has last served with the folder; 0: it has not, or a standby's copy is there. */
  get epoch(): number {
    return this.#read()?.left ?? 0;
  }

  /** Whether the note says when the program has ended. */
  get hasEnded(): boolean {
    const [noted, ended] = [this.#note, this.endNote].map(
      (file) => statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0,
    );
    return this.#read()?.state !== USED || (ended ?? 0) >= (noted ?? 0);
  }

  /**
   * Call it when no process of the program is left. `epoch`: in which this host has served. If the program ran in another folder, the
   * note must stay as it is: this one lacks acknowledged writes then, and the pool must never take it.
   */
  leave(epoch: number): void {
    const state = `${this.#state()} ${this.#places().join(" ")} ${this.#identity()}`;
    overwriteNote(this.#note, `${epoch} ${machineStart() ?? ""} ${state}`);
  }

  /** Renews the note while the program runs, so that the next start knows what somebody has changed since. */
  async noteUse(epoch: number, { clock, log, signal }: UseOptions): Promise<void> {
    for (; !signal.aborted; await rest(clock, USE_MS, signal).catch(() => undefined))
      try {
        this.use(epoch);
      } catch (error) {
        log.info({ reason: reasonOf(error) }, "the host cannot note that it uses the data of the program");
      }
  }

  /** A host that is killed leaves no other sign of when that was. */
  use(epoch: number): void {
    overwriteNote(this.#note, `${epoch} ${machineStart() ?? ""} ${USED}`);
  }

  /**
   * Returns whether the data is another than this host has left it. After a takeover by another host that says nothing, and
   * after a kill the data may have what no client has an answer to. A machine that lost its power may have lost acknowledged
   * writes from the folder, which only the pool has then.
   */
  isChanged(epoch: number): boolean {
    const { left, boot, state } = this.#read() ?? {};
    if (boot === "" || boot !== machineStart() || state === USED) return false;
    return Number(left) + 1 === epoch && state !== this.#state();
  }

  /**
   * Whether a person has worked in the very folder that this host has left. Otherwise a folder that differs is an older one: the
   * configuration names another one, its disk was not mounted at the last start, or somebody has rolled the disk back.
   */
  get isTouched(): boolean {
    const places = this.#read()?.places ?? [];
    if (!this.#places().some((place) => places.includes(place))) return false;
    const leftMs = statSync(this.#note).mtimeMs;
    const names = [...filesBelow(this.#data, "")];
    // A folder tells of what was deleted in it.
    const folders = new Set(names.flatMap(foldersAbove));
    return ["./", ...folders, ...names].some(
      (name) => (lstatSync(`${this.#data}/${name}`, { throwIfNoEntry: false })?.ctimeMs ?? 0) >= leftMs,
    );
  }

  /** Whether the path leads to another folder than the one that this host has left. */
  get isExchanged(): boolean {
    return this.#read()?.identity !== this.#identity();
  }

  /** Returns the files that somebody has changed since this host used them. `isAlone`: no other host may have done that. */
  changedSince(epoch: number, isAlone: boolean): readonly string[] {
    const { left, boot, state } = this.#read() ?? {};
    if (left === undefined || !existsSync(this.#data) || (left + 1 < epoch && !isAlone)) return [];
    // A `chown`, or a new link to a file, changes only the time below.
    if (state === this.#state()) return [];
    const usedMs = statSync(this.#note).mtimeMs;
    const endedMs = statSync(this.endNote, { throwIfNoEntry: false })?.mtimeMs ?? 0;
    // Nothing of the program was left when the host wrote the last note of an orderly end.
    const killedMs = state === USED ? LATE_MS : 0;
    const lateMs = boot === (machineStart() ?? "") ? killedMs : POWER_CUT_MS;
    // Nobody can set this time, unlike the one that `cp -p` copies. Both are of a file system, so no clock is compared.
    const sinceMs = endedMs >= usedMs ? endedMs + LAST_WRITE_MS : usedMs + lateMs;
    return [...filesBelow(this.#data, "")].filter(
      (name) =>
        !NO_CONTENT.test(name) &&
        (lstatSync(join(this.#data, name), { throwIfNoEntry: false })?.ctimeMs ?? 0) > sinceMs,
    );
  }

  /** From now on the program, or a copy of the pool, changes the data. */
  enter(): void {
    rmSync(this.#note, { force: true });
  }

  /**
   * Like `enter`, while `fill` puts the data of the pool there. That may fail, and so may the start of the program. The note then
   * still tells which files are of people, and has no state by which the pool would take the folder.
   */
  refill<Result>(fill: () => Result): Result {
    const notedMs = statSync(this.#note, { throwIfNoEntry: false })?.mtimeMs;
    const lateMs = this.#read()?.state === USED ? 0 : LATE_MS;
    this.enter();
    try {
      const result = fill();
      this.use(0);
      return result;
    } catch (error) {
      this.use(0);
      if (notedMs !== undefined) utimesSync(this.#note, new Date(notedMs - lateMs), new Date(notedMs - lateMs));
      throw error;
    }
  }

  /** The path, and what stays when somebody moves the whole project. */
  #places(): readonly string[] {
    return [this.#data, relative(this.#note, this.#data)].map((path) => sha256(path).slice(0, 16));
  }

  #identity(): string {
    const { dev, ino } = existsSync(this.#data) ? statSync(this.#data, { bigint: true }) : { dev: 0, ino: 0 };
    return `${dev}-${ino}`;
  }

  #read(): Note | null {
    const found = existsSync(this.#note) ? NOTE.exec(readFileSync(this.#note, "utf8").replace(/\n+$/, "")) : null;
    if (found === null) return null;
    const [, left, boot = "", state = USED, places, identity = ""] = found;
    return { left: Number(left), boot, state, places: places?.split(" ") ?? [], identity };
  }

  #state(): string {
    const hash = createHash("sha256");
    const names = existsSync(this.#data) ? [...filesBelow(this.#data, "")].toSorted() : [];
    for (const name of names) hash.update(`${name}\0${stateOf(join(this.#data, name))?.text}\0`);
    return hash.digest("hex");
  }
}

const foldersAbove = (name: string): readonly string[] =>
  [...name.matchAll(/\//g)].map(({ index }) => name.slice(0, index));
