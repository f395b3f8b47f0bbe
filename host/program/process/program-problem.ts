/**
 * Finds out why a program cannot work here, from what Linux tells about its processes. Each result is a sentence for the
 * log and `hotspare status` that also says what to change; `null`: nothing was found.
 */
import { accessSync, closeSync, constants, existsSync, openSync, readSync, realpathSync, statSync } from "node:fs";
import { basename, dirname, join, sep } from "node:path";
import { QUESTION } from "./ask-program.ts";
import { explainingHidden } from "./hidden-path.ts";
import { listenersOf } from "./program-listeners.ts";
import { firstFolderOf } from "../../../shared/config/server-folder.ts";
import { NOT_INSTALLED } from "../../../shared/wire/program-report.ts";
import { linesIn, linkOf, namesIn } from "../../../shared/local-files.ts";

/** What SQLite keeps beside a database. While a host has one open, its index (`-shm`) is there. */
const BESIDE = /-(wal|shm|journal)$/;
const MAGIC = "SQLite format 3\0";
/** Any address, or 127.0.0.1 in either order of bytes, also within IPv6. */
const REACHED = /^0+$|(?:0100007F|7F000001)$/;
const MAX_PROCESSES = 1000;
const MORE_NAMES = 2;

interface AskedProgram {
  readonly pid: number;
  readonly port: number;
  /** It closes connections there without an answer. */
  readonly isForeign: boolean;
}

/** For a program that does not answer on `port`. `error`: the last one that it has printed since its start. */
export function problemOfPort({ pid, port, isForeign }: AskedProgram, error: string | null = null): string | null {
  const listeners = listenersOf(processesBelow(pid)).filter((one) => one.type === "tcp");
  const found = listeners.map((one) => one.port);
  if (found.includes(port) && !listeners.some((one) => one.port === port && REACHED.test(one.ip)))
    return `the program listens on $PORT (${port}), but not at 127.0.0.1, where its host calls it. Let it listen at 127.0.0.1, because localhost may mean ::1`;
  if (isForeign && found.includes(port)) {
    const asked = `the program listens on $PORT (${port}), but does not answer HTTP to its host's ${QUESTION}`;
    const causes =
      "Its handler may fail for that path. If it speaks another protocol, as php-fpm does, put nginx in front of it";
    return `${asked}. ${error === null ? causes : `It must answer, if only with 404. Its last error: ${error}`}`;
  }
  if (found.length === 0 || found.includes(port)) return null;
  const ports = [...new Set(found)].join(" and ");
  return `the program listens on port ${ports}, not on $PORT (${port}). Unless it is still starting, let it read PORT, or add $PORT to its command`;
}

/** For a standby, which would learn only at a takeover that nobody has copied the program to its machine. */
export function problemOfCommand(command: string): string | null {
  const folder = firstFolderOf(command);
  if (folder === null) return null;
  try {
    accessSync(folder, constants.X_OK);
    return null;
  } catch (error) {
    const isDenied = (error as NodeJS.ErrnoException).code === "EACCES";
    return explainingHidden(
      `${NOT_INSTALLED}: ${isDenied ? "the user of this host may not enter the" : "this host finds no"} folder ${folder}`,
    );
  }
}

/** For databases outside of `data`, which stay behind at a takeover. `hasDatabase`: there is one in `data`, too. */
export function problemOfDatabase(pid: number, data: string, hasDatabase = false): string | null {
  const folder = existsSync(data) ? realpathSync(data) : data;
  const [other, ...more] = databasesOpenIn(pid, (file) => !file.startsWith(`${folder}${sep}`));
  if (other === undefined) return null;
  const move = adviceToMove(other, data);
  if (!hasDatabase) return `the program has no database in ${data}, but ${other} open. ${move}`;
  const names = `${[other, ...more.slice(0, MORE_NAMES)].join(", ")}${more.length > MORE_NAMES ? ", …" : ""}`;
  return `the program has ${names} open, which is not in ${data}, so a takeover leaves it behind. ${move}`;
}

/** For a database outside of `data`. */
export function adviceToMove(file: string, data: string): string {
  // A program that joins `$DATA` and a name without a slash makes a file beside the folder.
  const [, joined] = file.startsWith(data) ? (/^([a-z][^/]*)$/i.exec(file.slice(data.length)) ?? []) : [];
  const name = joined !== undefined && existsSync(join(data, joined)) ? joined : basename(file);
  const use = `${name === joined ? "A slash is missing after $DATA. " : ""}Let it use $DATA/${name}`;
  if (existsSync(join(data, name)))
    return `${use}, which has the data of the pool. Do not move the other file over it: copy the rows that you need`;
  return `${use}, and move the file there${existsSync(`${file}-wal`) ? ", with its -wal" : ""}`;
}

/** Returns the databases to which the program may write. It may read what is installed on each machine. */
export function databasesOpenIn(pid: number, isWanted: (file: string) => boolean = () => true): readonly string[] {
  const found = descriptorsOf(pid).filter(
    ({ file, descriptor }) => isWanted(file) && mayWrite(flagsOf(descriptor)) && isDatabase(file),
  );
  return [...new Set(found.map(({ file }) => file))];
}

/** The byte of the index of a log that SQLite locks for a transaction that writes. Linux joins it with later ones. */
const WRITE_LOCK = /^lock:.*\bWRITE\b.* 120 \d+$/;

/** Returns a database in which the program has begun to write, and not committed; `null`: there is none. */
export function openTransactionOf(pid: number): string | null {
  const found = descriptorsOf(pid).find(
    ({ file, descriptor }) => file.endsWith("-shm") && linesIn(descriptor).some((line) => WRITE_LOCK.test(line)),
  );
  return found?.file.replace(BESIDE, "") ?? null;
}

const OF_LINES: readonly (readonly [RegExp, string])[] = [
  [
    /database is locked|SQLITE_BUSY/i,
    `the program says "database is locked". If it sets journal_mode=delete or locking_mode=exclusive, remove that; otherwise give its connections a busy_timeout`,
  ],
  [
    /Restarting '[^']+\.[cm]?[jt]s\b[^']*'/,
    "node --watch restarts the server, which breaks requests. Start the server without it, and give `hotspare up` the option --watch",
  ],
  [
    /\[nodemon\] restarting due to changes/,
    "nodemon restarts the server, which breaks requests. It does so also when files of the cluster change. Start the server without nodemon, and give `hotspare up` the option --watch",
  ],
];

/** For a line of its output. */
export const problemOfLine = (line: string): string | null => OF_LINES.find(([sign]) => sign.test(line))?.[1] ?? null;

/**
 * For a program that started in advance, and whose files have changed since. `isDatabase`: its processes expect changes of
 * that file.
 */
export function problemOfOpenFiles(pid: number, data: string, isDatabase: (path: string) => boolean): string | null {
  const folder = `${realpathSync(data)}${sep}`;
  const found = descriptorsOf(pid);
  if (found.length === 0) return "the program has ended, or this system does not tell which files it has open";
  for (const { file, descriptor } of found) {
    const path = file.slice(folder.length);
    if (!file.startsWith(folder) || isDatabase(path.replace(/-(wal|shm|journal)$/, ""))) continue;
    const flags = flagsOf(descriptor);
    const isAppending = (flags & constants.O_APPEND) !== 0;
    if (file.endsWith(DELETED)) return `the program has ${file.slice(0, -DELETED.length)} open, which was deleted`;
    if (mayWrite(flags) && !isAppending) return `the program has ${file} open, and may write to any place in it`;
  }
  return null;
}

/** Whether a program ignores `$DATA`, and uses the folder of another host. */
export function usesFolder(pid: number, data: string): boolean {
  const folder = existsSync(data) ? `${realpathSync(data)}${sep}` : null;
  return folder !== null && openFilesOf(pid).some((file) => file.startsWith(folder));
}

/**
 * Whether a program has a file of its folder open that was deleted, or renamed to `now`. True also if it has just ended: nobody knows then
 * whether it had, and a new process begins with the data of the pool.
 */
export function usesDeleted(pid: number, data: string, name: string, now = `${name}${DELETED}`): boolean {
  const files = openFilesOf(pid);
  // Every living process has its output open.
  if (files.length === 0) return existsSync("/proc/self/fd");
  return files.includes(`${realpathSync(data)}${sep}${now}`);
}

/** Whether a program may write to that file, wherever it is by now: people move the whole folder aside, and put a backup there. */
export const writesTo = (pid: number, inode: bigint): boolean =>
  descriptorsOf(pid).some(
    ({ file, descriptor }) =>
      file.startsWith("/") && !isOfKernel(file) && inodeOf(descriptor) === inode && mayWrite(flagsOf(descriptor)),
  );

/** Returns those of the files `names` in `data` that a program has open for writing. */
export function filesWrittenBy(pid: number, data: string, names: readonly string[]): ReadonlyMap<string, OpenFile> {
  if (names.length === 0) return new Map();
  const [folder, wanted] = [`${realpathSync(data)}${sep}`, new Set(names)];
  const inside = descriptorsOf(pid).filter(
    ({ file }) => file.startsWith(folder) && wanted.has(file.slice(folder.length)),
  );
  const written = inside.filter(({ descriptor }) => isWritable(descriptor));
  return new Map(written.map((open) => [open.file.slice(folder.length), open]));
}

/** Whether a thread of a program runs, or waits for a disk. Otherwise none is in the middle of opening a file. */
export const isAtWork = (pid: number): boolean =>
  processesBelow(pid).some((one) =>
    namesIn(`/proc/${one}/task`).some((thread) =>
      /\) [RD] [^)]*$/.test(linesIn(`/proc/${one}/task/${thread}/stat`).join(" ")),
    ),
  );

/** Whether the process that had the file open has ended. Every living one has its output open. */
export const hasEnded = ({ descriptor }: OpenFile): boolean => namesIn(dirname(descriptor)).length === 0;

export const isStillOpen = ({ file, descriptor }: OpenFile): boolean =>
  linkOf(descriptor.replace("/fdinfo/", "/fd/")) === file;

/** Does not open the file, because closing it would release the locks of this host. `null`: the program has closed it. */
function inodeOf(descriptor: string): bigint | null {
  try {
    return statSync(descriptor.replace("/fdinfo/", "/fd/"), { bigint: true }).ino;
  } catch {
    return null;
  }
}

const DELETED = " (deleted)";

export interface OpenFile {
  readonly file: string;
  /** The file that describes how it is open. */
  readonly descriptor: string;
}

/** What the program's processes have open, in the form of `/proc`. */
const descriptorsOf = (pid: number): readonly OpenFile[] =>
  processesBelow(pid).flatMap((one) =>
    namesIn(`/proc/${one}/fd`).flatMap((name) => {
      const file = linkOf(`/proc/${one}/fd/${name}`);
      return file === null ? [] : [{ file, descriptor: `/proc/${one}/fdinfo/${name}` }];
    }),
  );

/** The flags with which a file was opened. */
function flagsOf(descriptor: string): number {
  const [, octal = "0"] = /^flags:\s*([0-7]+)$/m.exec(linesIn(descriptor).join("\n")) ?? [];
  return Number.parseInt(octal, 8);
}

const mayWrite = (flags: number): boolean => (flags & (constants.O_WRONLY | constants.O_RDWR)) !== 0;

/** @param descriptor the file in `/proc` that describes how a file is open. */
export const isWritable = (descriptor: string): boolean => mayWrite(flagsOf(descriptor));

const openFilesOf = (pid: number): readonly string[] => descriptorsOf(pid).map(({ file }) => file);

export function processesBelow(pid: number): readonly number[] {
  const found = [pid];
  for (const one of found) {
    if (found.length >= MAX_PROCESSES) break;
    for (const thread of namesIn(`/proc/${one}/task`))
      for (const child of linesIn(`/proc/${one}/task/${thread}/children`).join(" ").split(" "))
        if (child !== "") found.push(Number(child));
  }
  return found;
}

/** Whether the kernel makes up what is there. The files in /dev/shm are those of programs. */
export const isOfKernel = (path: string): boolean => /^\/(dev(?!\/shm\/)|proc|sys)(\/|$)/.test(path);

/**
 * Never opens a database that this host may have open: whichever thread closes a file releases all locks of the process on it. The program
 * would then delete the log with acknowledged writes that are not published yet.
 */
export function isDatabase(file: string): boolean {
  // Reading a pipe, a device or the log of the kernel could wait.
  if (!file.startsWith("/") || isOfKernel(file) || BESIDE.test(file)) return false;
  if (existsSync(`${file}-shm`)) return true;
  try {
    const descriptor = openSync(file, "r");
    try {
      const bytes = Buffer.alloc(MAGIC.length);
      readSync(descriptor, bytes, 0, bytes.length, 0);
      return bytes.toString("latin1") === MAGIC;
    } finally {
      closeSync(descriptor);
    }
  } catch {
    return false;
  }
}
