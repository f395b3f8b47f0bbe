/**
 * Tells the commands of this machine which folders the hosts use for servers, also while they are standbys. Two clusters on one
 * folder would end each other's server, and write into the same database.
 *
 * A claim is the name of an abstract socket of Linux: every user sees it, and it ends with its process. Every user can also make
 * one, so it never keeps a host from serving.
 */
import { createHash } from "node:crypto";
import { existsSync, statSync } from "node:fs";
import { createServer } from "node:net";
import { dirname, join, relative } from "node:path";
import { entriesIn, linesIn } from "../../../shared/local-files.ts";
import { nearestExistingFolder } from "../../../shared/vault/mount.ts";

export interface FolderUse {
  /** The folder with the data of the server. */
  readonly data: string;
  /** The configuration of the cluster. */
  readonly file: string;
}

/** Returns a function that ends the claim. */
export function claimFolder({ data, file }: FolderUse): () => void {
  const server = createServer((socket) => socket.destroy()).on("error", () => undefined);
  const [folder] = namesOf(data);
  if (process.platform === "linux") server.listen(`\0hotspare/${folder}/${hashOf(file)}/${process.pid}`).unref();
  return () => void server.close();
}

/** Returns the process of a host that uses the folder, or one around or in it, with another configuration; `null`: there is none. */
export function otherClusterOn({ data, file }: FolderUse): number | null {
  const path = nearestExistingFolder(data);
  const names = [...foldersAround(path), ...foldersIn(path)].flatMap(namesOf);
  for (const line of linesIn("/proc/net/unix")) {
    const [, folder = "", cluster, pid] = /@hotspare\/(\w+)\/(\w+)\/(\d+)/.exec(line) ?? [];
    if (names.includes(folder) && cluster !== hashOf(file)) return Number(pid);
  }
  return null;
}

const foldersAround = (path: string): readonly string[] =>
  dirname(path) === path ? [] : [dirname(path), ...foldersAround(dirname(path))];

const MOST_FOLDERS = 200;

/** With the folder itself, the nearest first. */
function foldersIn(path: string): readonly string[] {
  const folders = [path];
  for (const folder of folders)
    for (const entry of entriesIn(folder))
      if (entry.isDirectory() && folders.push(join(folder, entry.name)) >= MOST_FOLDERS) return folders;
  return folders;
}

/**
 * Names the folder by itself and by each folder above it, the nearest first: it may not have existed when a host claimed it. The
 * path alone would not do, because containers have different folders at one path.
 */
function namesOf(data: string): readonly string[] {
  const path = nearestExistingFolder(data);
  const names: string[] = [];
  for (let above = path, last = ""; above !== last; [last, above] = [above, dirname(above)]) {
    const found = existsSync(above) ? statSync(above, { throwIfNoEntry: false }) : undefined;
    if (found !== undefined) names.push(digest(`${found.dev} ${found.ino} ${relative(above, path)}`));
  }
  return names;
}

const hashOf = (file: string): string => digest(nearestExistingFolder(file));

/** Short, because the name of a socket has at most 107 bytes. */
const digest = (text: string): string => createHash("sha256").update(text).digest("hex").slice(0, 24);
