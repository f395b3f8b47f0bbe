/**
 * What people should know after somebody has changed the data of a program past its pool. Sentences for the log, the terminal
 * of `up`, `hotspare status` and the page.
 */
import { join } from "node:path";
import type { PoolAccess } from "../commit/pool-access.ts";
import { isDatabase } from "./data/folder-files.ts";

export const SAVES_WHOLE =
  ". If the program itself saves its database as a whole, as sql.js does, let it open the file with node:sqlite or better-sqlite3 instead";
const OWN_COPY =
  ". If the program itself writes a copy there, put the word backup into its name, and close it well before it is overwritten. If it restores one, let it use the backup API of SQLite";

/**
 * @param file a database that the program had open.
 * @param moved where the file is that somebody has moved over it; `null`: nobody has.
 */
export function keptData(file: string, moved: string | null): string {
  const what =
    moved === null
      ? `somebody has written to ${file} while the program used it`
      : `somebody has moved another file over ${file} while a request used it. The program has written to that file, which is in ${moved} now`;
  return `${what}. The pool has put its own data back, with every acknowledged write. To restore a backup, run \`sqlite3 -readonly BACKUP ".backup ${file}"\`${moved === null ? SAVES_WHOLE + OWN_COPY : ""}`;
}

/** @param names the former and the present name of each database that somebody has renamed while the program used it. */
export function renamedData(data: string, names: ReadonlyMap<string, string>): string {
  const all = [...names].map(([name, now]) => `${join(data, name)} to ${now}`).join(", and ");
  const it = names.size === 1 ? "it" : "them";
  return `somebody has renamed ${all} while the program used ${it}. The program needs ${it}, so the pool has put ${it} back under the old name, and keeps the new one, too`;
}

export interface AsideData {
  /** The folder of the program. */
  readonly data: string;
  /** Where its last content is. */
  readonly aside: string;
  /** Files in it that somebody has changed. */
  readonly changed: readonly string[];
}

/** A folder that somebody has changed after a kill or a restart of the machine. */
export function asideData({ data, aside, changed }: AsideData, host: string): string {
  // The last rows may be in the log alone.
  const names = [...new Set(changed.map((name) => databaseOf(aside, name) ?? name))];
  const databases = names.filter((name) => databaseOf(aside, name) !== null);
  const restore = databases.map((name) => `sqlite3 ${join(data, name)} ".restore ${join(aside, name)}"`);
  // The host would undo a copy over a database in use.
  const except = databases.map((name) => ` --exclude='./${name}*'`).join("");
  const copy =
    databases.length === 0 ? `cp -r ${aside}/. ${data}` : `tar -C ${aside}${except} -cf - . | tar -C ${data} -xf -`;
  const commands = names.length === databases.length ? restore : [...restore, copy];
  const run = commands.map((command) => `\`${command}\``).join(" and ");
  const way = `A chown alone counts as a change, too. To replace the pool's data by these files, let ${host} serve the pool, and run on its machine ${run}. That drops every write that they lack. If the program does not answer, stop the cluster first`;
  return `somebody has changed ${changedText(data, changed)} while the program did not run. After a crash, a restart of the machine or a takeover the folder may lack acknowledged writes, so the pool continues with its own data. The changed files are in ${aside}. ${way}`;
}

/** The same on a standby, which leaves the files where they are. */
export const standbyData = ({ data, changed, host }: Omit<AsideData, "aside"> & { readonly host: string }): string =>
  `somebody has changed ${changedText(data, changed)} on the machine of ${host}, but another host has served the pool since. So the pool continues with its own data. To make a change count, stop all hosts, make it on the last primary, and start the others only when that host serves`;

function changedText(data: string, changed: readonly string[]): string {
  const [first = ""] = changed;
  return changed.length === 1 ? join(data, first) : `${changed.length} files in ${data}, such as ${first},`;
}

/** Files that somebody has moved over databases in use, and which the pool could not take. */
export function refusedData({ data, aside, changed }: AsideData, reason: string): string {
  const names = changed.join(", ");
  return `the pool cannot take ${names} in ${data} as somebody has left it: ${reason}. It continues with its own data, and what was there is in ${aside} now`;
}

/** Files that have changed while the program failed to start. */
export function unsavedData(data: string, names: readonly string[], kept: string): string {
  const [first = ""] = names;
  const what =
    names.length === 1 ? `${join(data, first)} has` : `${names.length} files in ${data}, such as ${first}, have`;
  return `${what} changed while the program failed to start. Each start begins with the data of the pool, so only ${kept} keeps the change. If it is yours, stop the cluster, copy it back, and start the cluster`;
}

export const undoneData = (data: string): string =>
  `a database in ${data} has changed during a start of the program that ended without an answer, and the next start undoes that. A migration of the program then begins anew. If the change was yours, stop the cluster first. If it is still there then, run \`find ${data} -type f -exec touch {} +\` to keep it`;

/** @param kept where the file is now, with those that came with it. */
export const unreadableData = (data: string, name: string, kept: string): string =>
  `somebody has put ${name} into ${data}, but this host may not read it. It has moved that file to ${kept}, with those that came at the same time. Run \`chown -R --reference=${data} ${kept}\`, and then move them back, on the machine that serves the pool by then`;

/** Files that have changed at the moment in which somebody disturbed a database. */
export function companionData(data: string, names: readonly string[], kept: string): string {
  const what = names.length === 1 ? `${names[0]}, which` : `${names.length} files, such as ${names[0]}, which`;
  return `The pool has not taken ${what} changed at the same time. The host has moved that to ${kept}. If it is yours, run \`cp -a ${kept}/. ${data}\``;
}

/** Files that were in a folder before the pool came there. */
export const foreignData = (data: string, aside: string): string =>
  `${data} had other files when this host first served the pool there. They are in ${aside} now, and nobody deletes them. ${OTHER_SERVER} and a new folder, and copy them there`;

/** A folder that had the data of the pool earlier, and is back. */
export const olderData = (data: string, aside: string): string =>
  `${data} had an older state than this host had left, as after its disk was not mounted for a while. The pool continues with its own data, and the older files are in ${aside} now`;

/** @param used where a program runs that started in advance, beside another host or program. */
export const unusedData = (data: string, used: string): string =>
  `with start: early it runs in ${used}, because hosts share this machine. So ${data} is old, and the pool ignores changes there. For a migration by hand, first run the cluster once without start: early`;

/** After a change of `data`. @param files what the pool has. */
export const movedData = (data: string, files: readonly string[]): string =>
  `${data} is a new folder for this pool, which has put its ${filesText(files.length)} there. ${OTHER_SERVER}`;

const OTHER_SERVER = "If this folder is meant for another server, give that a pool with another id";

/** @param files what the pool has. */
export const restoredData = (data: string, files: readonly string[]): string =>
  `somebody has deleted or emptied ${data} while the program did not run. The pool has put ${filesText(files.length)} back`;

/** In what a host says that had the last copy of a server's data. */
export const VAULT_GONE = "The vault is gone, too";

/**
 * For a host that cannot ask the vault whether its state is the newest.
 * @param missing large files, which only the vault had.
 */
export function rescuedData(data: string, files: readonly string[], missing: readonly string[]): string {
  const [first] = missing;
  const lack = first === undefined ? "" : `. It lacks ${filesText(missing.length)}, such as ${first}`;
  return `somebody has deleted ${data}. ${VAULT_GONE}, so this host has put ${filesText(files.length)} back into ${data}, as far as it had them${lack}`;
}

/**
 * @param what the folder of a program, or a database in it, that is gone.
 * @param deleted files that the pool has taken as deleted just before; `null`: none.
 */
export function deletedData(
  what: string,
  { id }: Pick<PoolAccess, "id">,
  deleted: { readonly count: number; readonly lsn: PoolAccess["lsn"] } | null,
): string {
  const restored = `somebody has deleted ${what} while the program used it. The pool has put its data back`;
  if (deleted === null) return restored;
  const { count, lsn } = deleted;
  return `${restored}, but ${filesText(count)} ${count === 1 ? "is" : "are"} gone that somebody had deleted just before: \`hotspare restore --pool ${id} --lsn ${lsn} --to before\` writes the state with them into the new folder before`;
}

const filesText = (count: number): string => (count === 1 ? "1 file" : `${count} files`);

/** Returns the database to which a file belongs; `null`: none. */
function databaseOf(folder: string, name: string): string | null {
  const database = name.replace(/-(wal|journal)$/, "");
  return isDatabase(join(folder, database)) ? database : null;
}

/** @param what the pool has it as somebody has left it. */
export const takenData = (what: string, { id, lsn }: Pick<PoolAccess, "id" | "lsn">): string =>
  `the pool continues with ${what} as somebody has left it. It had ${lsn} commits before: \`hotspare restore --pool ${id} --lsn ${lsn} --to before\` writes that state into the new folder before`;

export const frequentCopy = (file: string): string =>
  `${file} counts as a copy because of its path, so the vault gets all of it after each change. If it is a database in use, give it a path without backup, copy, dump, export and snapshot`;
