/**
 * Says why a user may not use a folder, and which command repairs it: after a `chown` by mistake, the system only says that
 * permission is denied, and SQLite not even that. Compares owners and modes, so that a command of root finds out the same as the
 * node, which runs as another user. It knows nothing of access lists, so ask it only after something has failed.
 */
import {
  accessSync,
  constants,
  existsSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  statSync,
  type Stats,
} from "node:fs";
import { dirname, join, resolve } from "node:path";

export interface User {
  readonly uid: number;
  /** The first one is that of new files. */
  readonly gids: readonly number[];
}

/** Stands between the reason and the command. */
export const CURE = ". To do: ";
const ROOT = 0;
const [READ, WRITE, ENTER] = [4, 2, 1];
/** Somebody usually changes a whole folder, so the first files show it. */
const MAX_LOOKS = 1000;
/** Within the data folder of a host. */
const OF_POOL = /^(.+)\/pools\/[^/]+(?:\/.*)?$/;
/** How Linux names what this process has opened. */
const OPENED = /^\/proc\/self\/fd\/\d+/;

/** Returns the user with the groups that this machine knows. */
export function userOf(uid: number): User {
  const entry = entriesOf("/etc/passwd").find(([, , id]) => id === String(uid));
  if (entry === undefined) return { uid, gids: [] };
  const [name = "", , , gid] = entry;
  const others = entriesOf("/etc/group").filter(([, , , members = ""]) => members.split(",").includes(name));
  return { uid, gids: [Number(gid), ...others.map(([, , id]) => Number(id))] };
}

/** `null`: the system has no such users. */
export function thisUser(): User | null {
  const [uid, gid] = [process.geteuid?.(), process.getegid?.()];
  return uid === undefined || gid === undefined ? null : { uid, gids: [gid, ...(process.getgroups?.() ?? [])] };
}

/**
 * Returns the reason and the cure; `null`: the user may use the folder and what lies in it, or nobody can tell.
 *
 * @param directory the data folder of a node, or that of a pool within it.
 * @param who names the user in the text.
 * @param looks how many files and folders to look at.
 */
export function accessProblem(
  directory: string,
  {
    user = thisUser(),
    who = "this process runs as",
    looks = MAX_LOOKS,
  }: { readonly user?: User | null; readonly who?: string; readonly looks?: number } = {},
): string | null {
  // Root may do everything.
  if (user === null || user.uid === ROOT) return null;
  try {
    const named = resolve(directory.replace(OPENED, (opened) => readlinkSync(opened)));
    const folder = OF_POOL.exec(named)?.[1] ?? named;
    return problemAbove(folder, user, who) ?? problemWithin(folder, { user, who, looks });
  } catch {
    return null;
  }
}

/**
 * Returns the reason and the cure for a file of root in a folder of this user, as after `sudo cp`. Any other owner may be
 * the user of the nodes, who must keep the file. `null`: it is not so, or nobody can tell.
 */
export function foreignFileProblem(file: string, user = thisUser()): string | null {
  try {
    const found = statSync(file);
    if (user === null || user.uid === ROOT || found.uid !== ROOT) return null;
    if (statSync(dirname(file)).uid !== user.uid) return null;
    return `${owned(file, found, user, "this process runs as")}${CURE}chown ${idsOf(user)} ${quoted(file)}`;
  } catch {
    return null;
  }
}

/** Returns the folder, or the one in which it would be made. */
export const nearest = (folder: string): string =>
  existsSync(folder) || dirname(folder) === folder ? folder : nearest(dirname(folder));

/** systemd shows a node all other folders as read-only, although the disk is not. */
export const UNIT_FOLDERS =
  "The shipped units allow only folders below /var/lib/hotspare and /mnt/hotspare; for another one run systemctl edit hotspare-host@.service on each machine, write [Service] and ReadWritePaths= with that folder, and restart the hosts one after the other";

/** Returns why nobody can write to a folder on a read-only disk. Neither SQLite nor the recursive `mkdir` of Node.js says that. */
export function readOnlyProblem(folder: string): string | null {
  const above = nearest(resolve(folder));
  try {
    accessSync(above, constants.W_OK);
    return null;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "EROFS") return null;
    return `${above} is read-only for this process (EROFS). The shipped units allow folders below /var/lib/hotspare: name one in the configuration, add this one with ReadWritePaths=, or mount the disk for writing`;
  }
}

/** Looks at the folders through which the way leads, and whether the last one could be made. */
function problemAbove(folder: string, user: User, who: string): string | null {
  const parent = dirname(folder);
  if (parent === folder) return null;
  const above = problemAbove(parent, user, who);
  if (above !== null) return above;
  const found = statSync(parent, { throwIfNoEntry: false });
  if (found === undefined) return null;
  if (found.uid === ROOT && (found.mode & 0o777) === 0)
    return `${parent} has mode 0000, as systemd shows a folder that it hides from a service${CURE}name a folder below /var/lib/hotspare in the configuration`;
  if (!may(found, ENTER, user)) {
    // Within a folder of the user somebody has changed the owner, and then of all that lies below.
    const isTaken = found.uid !== user.uid && statSync(dirname(parent)).uid === user.uid;
    const cure = isTaken ? `chown -R ${idsOf(user)}` : "chmod o+x";
    return `${owned(parent, found, user, who)}${CURE}${cure} ${quoted(parent)}`;
  }
  if (statSync(folder, { throwIfNoEntry: false }) !== undefined || may(found, WRITE, user)) return null;
  const cure = `mkdir -m 700 ${quoted(folder)} && chown ${idsOf(user)} ${quoted(folder)}`;
  return `${folder} does not exist, and ${owned(parent, found, user, who)}${CURE}${cure}`;
}

function problemWithin(
  folder: string,
  { user, who, looks }: { readonly user: User; readonly who: string; readonly looks: number },
): string | null {
  const left = [folder];
  for (let look = 0; look < looks; look += 1) {
    const path = left.shift();
    if (path === undefined) return null;
    const found = statSync(path, { throwIfNoEntry: false });
    if (found === undefined) continue;
    // Programs protect files of their own against changes, as Git does.
    const ofFile = found.uid === user.uid ? READ : READ | WRITE;
    const needed = found.isDirectory() ? READ | WRITE | ENTER : ofFile;
    if ((found.isDirectory() || found.isFile()) && !may(found, needed, user)) {
      const cure = found.uid === user.uid ? "chmod -R u+rwX" : `chown -R ${idsOf(user)}`;
      return `${owned(path, found, user, who)}${CURE}${cure} ${quoted(folder)}`;
    }
    if (found.isDirectory()) for (const name of readdirSync(path)) left.push(join(path, name));
  }
  return null;
}

/** The system asks only the first of owner, group and others that fits. */
function may({ uid, gid, mode }: Stats, rights: number, user: User): boolean {
  const given = uid === user.uid ? mode >> 6 : user.gids.includes(gid) ? mode >> 3 : mode;
  return (given & rights) === rights;
}

const idsOf = ({ uid, gids: [gid] }: User): string => (gid === undefined ? String(uid) : `${uid}:${gid}`);

function owned(path: string, { uid, mode }: Stats, user: User, who: string): string {
  const rights = (mode & 0o777).toString(8).padStart(4, "0");
  return `${path} belongs to ${nameOf(uid)} with mode ${rights}, and ${who} ${nameOf(user.uid)}`;
}

/** A container may have no such file. */
function entriesOf(file: string): readonly (readonly string[])[] {
  if (!existsSync(file)) return [];
  return readFileSync(file, "utf8")
    .split("\n")
    .map((line) => line.split(":"));
}

/** Users of a directory service have only a number here. */
function nameOf(uid: number): string {
  const name = entriesOf("/etc/passwd").find(([, , id]) => id === String(uid))?.[0];
  return name === undefined ? `user ${uid}` : `${name} (${uid})`;
}

/** For a shell. */
const quoted = (path: string): string =>
  /^[\w@%+=:,./-]+$/.test(path) ? path : `'${path.replaceAll("'", String.raw`'\''`)}'`;
