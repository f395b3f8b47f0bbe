/**
 * Finds processes of people that may write to a database of the program: the server that somebody had started by hand, or a
 * shell of SQLite. A takeover puts a new file in the place of the database, and these processes keep the old one. Linux shows
 * only processes of the same user, except to root.
 */
import { existsSync, realpathSync } from "node:fs";
import { sep } from "node:path";
import type { FastifyBaseLogger } from "fastify";
import { linesIn, linkOf, namesIn } from "../../../shared/local-files.ts";
import { isDatabase, isWritable } from "./program-problem.ts";

export interface OtherWriter {
  readonly pid: number;
  readonly command: string;
  readonly file: string;
  /**
   * It has not opened the write-ahead log yet. It would open that of the new file by its name, and write pages of the old
   * file there, which erases acknowledged writes.
   */
  readonly isHarmful: boolean;
}

/** A proxy has many more, and no database. A server opens its database before it accepts connections. */
const MAX_DESCRIPTORS = 1000;
const MAX_COMMAND = 100;
/** Only a host has such a file open. */
const OF_HOST = /\/pools\/[^/]+\/\d+\/state\.db$/;

/** @param own processes of the program, which need not have its environment. */
export function otherWriters(data: string, own: readonly number[] = []): readonly OtherWriter[] {
  if (!existsSync(data)) return [];
  const folder = `${realpathSync(data)}${sep}`;
  const pids = namesIn("/proc").map(Number);
  return pids
    .filter((pid) => pid > 0 && pid !== process.pid && !own.includes(pid))
    .flatMap((pid) => writerAt(pid, folder));
}

function writerAt(pid: number, folder: string): readonly OtherWriter[] {
  const names = namesIn(`/proc/${pid}/fd`);
  const fileOf = (name: string): string => linkOf(`/proc/${pid}/fd/${name}`) ?? "";
  if (!names.some((name) => Number(name) < MAX_DESCRIPTORS && fileOf(name).startsWith(folder))) return [];
  const open = names.map((name) => ({ name, file: fileOf(name) }));
  const written = open.filter(({ name, file }) => file.startsWith(folder) && isWritable(`/proc/${pid}/fdinfo/${name}`));
  if (written.length === 0 || open.some(({ file }) => OF_HOST.test(file))) return [];
  const isProgram = linesIn(`/proc/${pid}/environ`).join("\n").includes("HOTSPARE_RUN_DATA=");
  const command = linesIn(`/proc/${pid}/cmdline`).join(" ").replaceAll("\0", " ").trim().slice(0, MAX_COMMAND);
  // A process that ends has no command any more.
  if (isProgram || command === "") return [];
  const count = (wanted: string): number => written.filter(({ file }) => file === wanted).length;
  // Each connection opens the database and its log once.
  return [...new Set(written.map(({ file }) => file))]
    .filter((file) => isDatabase(file))
    .map((file) => ({ pid, command, file, isHarmful: count(file) > count(`${file}-wal`) }));
}

const holderText = ({ pid, command, file }: OtherWriter): string => `process ${pid} (${command}) has ${file} open`;

/** For a harmful one. */
export const endWriterText = (writer: OtherWriter): string =>
  `${holderText(writer)}. After a takeover its writes would erase those of the pool, so no host starts the program anew on this machine until it has ended. End it`;

/** Call it before the files of the folder are replaced. @throws {Error} while a process is harmful */
export function beforeReplacing(data: string, log: Pick<FastifyBaseLogger, "warn">): void {
  const others = otherWriters(data);
  const harmful = others.find(({ isHarmful }) => isHarmful);
  if (harmful !== undefined) throw new Error(endWriterText(harmful));
  for (const other of others) {
    const reason = `${holderText(other)}. It will see no new rows, and what it writes will not reach the pool. Close it, and open the file again`;
    log.warn({ reason }, "another process keeps the old database");
  }
}
