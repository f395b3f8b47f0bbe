/** The sockets on which the processes of a program listen, as Linux tells them. Other systems tell of none. */
import { sep } from "node:path";
import { linesIn, linkOf, namesIn } from "../../../shared/local-files.ts";

/** `ip` is in the form of `/proc`. */
type Place =
  | { readonly type: "tcp"; readonly ip: string; readonly port: number }
  | { readonly type: "unix"; readonly path: string };

export type Listener = Place & { readonly inode: string; readonly pids: readonly number[] };

const TCP_LISTENS = "0A";
const UNIX_LISTENER = /^\S+ \S+ \S+ 00010000 \S+ \S+ +(\d+) (.+)$/;

export function listenersOf(processes: readonly number[]): readonly Listener[] {
  const sockets = processes.map((pid) => ({ pid, inodes: socketsOf(pid) }));
  return [...tcpPlaces(), ...unixPlaces()].flatMap(([inode, place]) => {
    const pids = sockets.filter(({ inodes }) => inodes.has(inode)).map(({ pid }) => pid);
    return pids.length === 0 ? [] : [{ ...place, inode, pids }];
  });
}

export const isListening = ({ inode, pids }: Listener): boolean => pids.some((pid) => socketsOf(pid).has(inode));

export const placeText = (place: Place): string => (place.type === "tcp" ? `port ${place.port}` : place.path);

/**
 * Returns a place at which a second copy of the program on this machine may listen, too; `null`: there is none. Each copy has
 * its own `port` and its own folder `data`.
 */
export function fixedPlaceOf(processes: readonly number[], port: number, data: string): string | null {
  const fixed = listenersOf(processes).find((one) =>
    one.type === "tcp" ? one.port !== port : !one.path.startsWith(`${data}${sep}`) && !one.path.includes(String(port)),
  );
  return fixed === undefined ? null : placeText(fixed);
}

const socketsOf = (pid: number): ReadonlySet<string> =>
  new Set(
    namesIn(`/proc/${pid}/fd`).flatMap(
      (name) => /^socket:\[(\d+)\]$/.exec(linkOf(`/proc/${pid}/fd/${name}`) ?? "")?.[1] ?? [],
    ),
  );

const tcpPlaces = (): readonly (readonly [string, Place])[] =>
  [...linesIn("/proc/net/tcp"), ...linesIn("/proc/net/tcp6")].flatMap((line) => {
    const [, address = "", , state, , , , , , inode = ""] = line.trim().split(/\s+/);
    const [ip = "", hex = ""] = address.split(":");
    return state === TCP_LISTENS ? [[inode, { type: "tcp", ip, port: Number.parseInt(hex, 16) }]] : [];
  });

const unixPlaces = (): readonly (readonly [string, Place])[] =>
  linesIn("/proc/net/unix").flatMap((line) => {
    const [, inode, path = ""] = UNIX_LISTENER.exec(line) ?? [];
    return inode === undefined ? [] : [[inode, { type: "unix", path }]];
  });
