/**
 * Finds out whether a running host has lost its local copy: somebody deleted or replaced it, mounted another volume over
 * it, or made it read-only, or its disk is full. SQLite does not notice: its open file still answers, but no other
 * connection can be opened, or the next write fails.
 */
import { accessSync, constants, opendirSync, statfsSync, statSync, utimesSync, type Stats } from "node:fs";
import { dirname, join } from "node:path";
import type { Clock } from "../../shared/clock.ts";
import { HotspareError } from "../../shared/errors.ts";
import { accessProblem, nearest } from "../../shared/vault/access-problem.ts";
import type { Space } from "../../shared/vault/vault.ts";
import { UNUSABLE_FOLDER, type ProgramReport } from "../../shared/wire/program-report.ts";

export interface CopyFault {
  readonly error: HotspareError;
  /** Whether a new process could restore the copy from the vault. */
  readonly endsWithRestart: boolean;
}

/** A busy pool ticks much more often. */
const LOOK_MS = 250;
/** Each trial dirties an inode, also on a host that is idle. */
const TRIAL_MS = 4000;
/** A disk that fails for a moment says nothing about the copy. */
const FORBIDDEN: ReadonlySet<unknown> = new Set(["EROFS", "EACCES", "EPERM"]);
const READ_ONLY: ReadonlySet<unknown> = new Set(["EROFS"]);
const FULL = "ENOSPC";
const READ_ONLY_CURE = "Mount its disk for writing. Under systemd, the unit of the host needs ReadWritePaths for";
/** With less, the next records of the journal may not fit. */
const MIN_BYTES = 1024 * 1024;
/**
 * With less, a primary hands over while its requests still succeed. Nobody can tell an answer that a server gives because
 * of a full disk from one that it means.
 */
const RESERVE_BYTES = 32 * 1024 * 1024;
/** A checkpoint, a restore and the uploads of a few requests each need some new files. */
const RESERVE_INODES = 100;
/** The folder of a server may have a million uploads. */
const MAX_ENTRIES = 1000;
/** A longer text would make the report of the host invalid. */
const MAX_LETTERS = 1000;

export class CopyWatch {
  readonly #clock: Clock;
  readonly #pathNow: () => string;
  #known: { readonly path: string; readonly identity: string } | null = null;
  #lookedMs = Number.NEGATIVE_INFINITY;
  #trial: { readonly atMs: number; readonly problem: string | null; readonly closed: string | null } = {
    atMs: Number.NEGATIVE_INFINITY,
    problem: null,
    closed: null,
  };
  #fault: CopyFault | null = null;
  /** Whether any look has found something else since `lookSometimes` last said so. */
  #hasNews = false;
  #shortage: string | null = null;
  #isFull = false;
  #obstacle: string | null = null;
  /** A write has failed while room was short. The disk then counts as full until its reserve is free again. */
  #isTight = false;
  /** Returns another folder in which the pool needs room; `null`: there is none. */
  beside: () => string | null = () => null;

  /** @param path returns where the copy is now: a restore makes another one. */
  constructor(path: () => string, clock: Clock) {
    this.#pathNow = path;
    this.#clock = clock;
  }

  /** What was wrong at the last look; `null`: nothing. */
  get fault(): CopyFault | null {
    return this.#fault;
  }

  /** Why another host should serve before the disk is full; `null`: there is room. */
  get shortage(): string | null {
    return this.#shortage;
  }

  /** Whether so little is left that writes fail. */
  get isFull(): boolean {
    return this.#isFull;
  }

  /** Why this host could not put the pool's data into the folder of its program; `null`: it could. */
  get obstacle(): string | null {
    return this.#obstacle;
  }

  /** Looks, unless it has just done so. Returns whether something else is wrong than before. */
  lookSometimes(): boolean {
    if (this.#clock.monotonicMs() - this.#lookedMs >= LOOK_MS) this.#look(TRIAL_MS);
    const hasNews = this.#hasNews;
    this.#hasNews = false;
    return hasNews;
  }

  look(): CopyFault | null {
    return this.#look(0);
  }

  /** Looks for the reason why a write has failed. A record may need more room than a disk has that is not quite full. */
  lookAfterFailure(): CopyFault | null {
    this.#isTight = true;
    return this.look();
  }

  /** @param restMs the least time between two trials to write. */
  #look(restMs: number): CopyFault | null {
    const nowMs = this.#clock.monotonicMs();
    this.#lookedMs = nowMs;
    const path = this.#pathNow();
    if (nowMs - this.#trial.atMs >= restMs)
      this.#trial = { atMs: nowMs, problem: trialProblemOf(dirname(path)), closed: closedFolderIn(this.beside()) };
    const shortage = shortageIn(dirname(path));
    this.#isTight &&= shortage !== null;
    const fault = this.#faultOf(path);
    this.#hasNews ||= fault?.error.message !== this.#fault?.error.message;
    this.#fault = fault;
    this.#shortage = shortage ?? shortageIn(this.beside());
    this.#isFull = this.#shortage !== null && (this.#isTight || [dirname(path), this.beside()].some(isFull));
    this.#obstacle = obstacleIn(this.beside(), this.#trial.closed);
    return this.#fault;
  }

  #faultOf(path: string): CopyFault | null {
    const found = statOf(path);
    if (found === "denied")
      return { error: unsuitable(path, unwritable(dirname(path), "EACCES")), endsWithRestart: false };
    if (found === "unknown") return null;
    if (found === null) return lost(path, `somebody has deleted ${path}, or covered it with another volume,`);
    const identity = `${found.dev} ${found.ino}`;
    if (this.#known?.path !== path) this.#known = { path, identity };
    if (this.#known.identity !== identity) return lost(path, `somebody has replaced ${path}`);
    const folder = dirname(path);
    const problem =
      writeProblemOf(path) ?? writeProblemOf(folder) ?? this.#trial.problem ?? (this.#isTight ? FULL : null);
    if (problem === null) return null;
    const reason = problem === FULL ? `the disk of ${folder} is full. Make room there` : unwritable(folder, problem);
    return { error: unsuitable(path, reason), endsWithRestart: false };
  }
}

/** A primary goes on in spite of an obstacle, but only until its program ends. */
export const withObstacle = (program: ProgramReport, obstacle: string | null): ProgramReport =>
  obstacle === null
    ? program
    : { ...program, notice: `this host could not start the program again: ${obstacle}`.slice(0, MAX_LETTERS) };

const unwritable = (folder: string, code: string): string =>
  `this host cannot write to ${folder} any more (${code}). ${accessProblem(folder) ?? "Make the folder writable again"}`;

/** A standby does not touch the folder of a server, so it would learn this only at a takeover. */
function obstacleIn(folder: string | null, closed: string | null): string | null {
  const code =
    folder === null ? null : (writeProblemOf(nearest(folder)) ?? (closed === null ? null : writeProblemOf(closed)));
  if (folder === null || code === null) return null;
  const why = code === "EROFS" ? `${READ_ONLY_CURE} ${folder}` : (accessProblem(folder) ?? "Make the folder writable");
  return `${UNUSABLE_FOLDER} ${folder} (${code}). ${why}`;
}

/** Before it starts the server, a host moves all that the folder has aside. Linux moves only a folder to which it may write. */
function closedFolderIn(folder: string | null): string | null {
  if (folder === null) return null;
  try {
    using entries = opendirSync(folder);
    for (let left = MAX_ENTRIES, entry = entries.readSync(); left > 0 && entry !== null; left -= 1) {
      const path = join(folder, entry.name);
      if (entry.isDirectory() && writeProblemOf(path) !== null) return path;
      entry = entries.readSync();
    }
  } catch {
    // The folder itself is missing or closed, which has its own report.
  }
  return null;
}

/** A new process needs a folder in which it can begin. */
function lost(path: string, what: string): CopyFault {
  const folder = nearest(dirname(path));
  const problem = writeProblemOf(folder);
  const cure =
    problem === null
      ? "A restart restores it from the vault"
      : `Let this host write to ${folder} (${problem}); it then restores the state from the vault`;
  return { error: unsuitable(path, `${what} while the host runs. ${cure}`), endsWithRestart: problem === null };
}

const unsuitable = (path: string, reason: string): HotspareError =>
  new HotspareError("HS_DATA_UNSUITABLE", { directory: dirname(path), reason });

function statOf(path: string): Stats | "denied" | "unknown" | null {
  try {
    return statSync(path, { throwIfNoEntry: false }) ?? null;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === "EACCES" ? "denied" : "unknown";
  }
}

/** Returns the system's code for it; `null`: this process may write there. */
const writeProblemOf = (path: string): string | null => codeOf(FORBIDDEN, () => accessSync(path, constants.W_OK));

/** After an error of the disk, Linux makes an ext4 read-only without saying so: only a change fails. */
const trialProblemOf = (folder: string): string | null =>
  codeOf(READ_ONLY, () => {
    const { atime, mtime } = statSync(folder);
    utimesSync(folder, atime, mtime);
  }) ?? (isFull(folder) ? FULL : null);

const isFull = (folder: string | null): boolean => folder !== null && spaceIn(folder).freeBytes < MIN_BYTES;

function shortageIn(folder: string | null): string | null {
  if (folder === null) return null;
  const { freeBytes, freeInodes } = spaceIn(folder);
  if (freeBytes < RESERVE_BYTES) return `the disk of ${folder} has less than ${RESERVE_BYTES / 1024 / 1024} MiB left`;
  return freeInodes < RESERVE_INODES ? `the disk of ${folder} has fewer than ${RESERVE_INODES} inodes left` : null;
}

/** Root may use what the file system reserves for it. An unknown amount of space is no reason to leave. */
function spaceIn(folder: string): Space {
  try {
    const { bavail, bfree, bsize, files, ffree } = statfsSync(folder);
    // Some file systems do not count their inodes.
    const freeInodes = files === 0 ? Number.POSITIVE_INFINITY : ffree;
    return { freeBytes: (process.geteuid?.() === 0 ? bfree : bavail) * bsize, freeInodes };
  } catch {
    return { freeBytes: Number.POSITIVE_INFINITY, freeInodes: Number.POSITIVE_INFINITY };
  }
}

function codeOf(codes: ReadonlySet<unknown>, run: () => void): string | null {
  try {
    run();
    return null;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    return code !== undefined && codes.has(code) ? code : null;
  }
}
