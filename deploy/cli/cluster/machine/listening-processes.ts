/**
 * Finds the processes that listen on this machine, as Linux shows them. Other systems, and processes of other users for
 * anybody but root, show less. Nothing here throws, because a process may end at any moment.
 */
import { isIP, isIPv6, SocketAddress } from "node:net";
import { endianness } from "node:os";
import { linesIn, linkOf, namesIn } from "../../../../shared/local-files.ts";
import { isLoopback, isWildcard, type Address } from "../../../../shared/net/address.ts";

export interface Listener extends Address {
  readonly uid: number;
  /** Of its socket. */
  readonly inode: string;
}

export interface ListeningProcess {
  readonly pid: number;
  readonly port: number;
  /** Its command line. */
  readonly words: readonly string[];
}

const LISTENING = "0A";
const MAX_COMMAND = 300;

export const readListeners = (): readonly Listener[] =>
  ["tcp", "tcp6"].flatMap((table) => linesIn(`/proc/net/${table}`).flatMap(listenerIn));

/** A line has the local address, the remote one, the state, and later the user and the inode. */
function listenerIn(line: string): readonly Listener[] {
  const [, local = "", , state, , , , uid, , inode] = line.trim().split(/\s+/);
  if (state !== LISTENING || inode === undefined) return [];
  const [host = "", port = ""] = local.split(":");
  return [{ host: hostIn(host), port: Number.parseInt(port, 16), uid: Number(uid), inode }];
}

/** Linux shows an address as words of 32 bits, in the byte order of the machine. */
function hostIn(hex: string): string {
  const bytes = Buffer.from(hex, "hex");
  if (endianness() === "LE") bytes.swap32();
  return bytes.length === 4 ? bytes.join(".") : canonical(bytes.toString("hex").replaceAll(/(.{4})(?=.)/g, "$1:"));
}

const canonical = (host: string): string =>
  isIPv6(host) ? new SocketAddress({ address: host, family: "ipv6" }).address : host;

/** Returns whether the listener may occupy the address. A name other than `localhost` may stand for any address. */
export function listensAt(listener: Listener, address: Address): boolean {
  if (listener.port !== address.port) return false;
  if (isWildcard(listener) || isWildcard(address)) return true;
  if (isIP(address.host) !== 0) return listener.host === canonical(address.host);
  return !isLoopback(address.host) || isLoopback(listener.host);
}

/** Returns the process that has each of these sockets open. It takes a look at all processes. */
export function ownersOf(inodes: ReadonlySet<string>): ReadonlyMap<string, number> {
  const owners = new Map<string, number>();
  for (const pid of inodes.size === 0 ? [] : allProcesses()) {
    // A killed process keeps its sockets while one thread waits for a disk, and only that thread shows them.
    const folder = `${(stateOf(pid) === "Z" ? threadsOf(pid).at(-1) : null) ?? `/proc/${pid}`}/fd`;
    for (const descriptor of namesIn(folder)) {
      const inode = /^socket:\[(\d+)\]$/.exec(linkOf(`${folder}/${descriptor}`) ?? "")?.[1];
      if (inode !== undefined && inodes.has(inode)) owners.set(inode, pid);
    }
  }
  return owners;
}

/** Returns the process that listens at an address, such as `process 4711 (nginx: master process)`; `null`: it is not to be seen. */
export function holderOf(address: Address): string | null {
  const found = processAt([address]);
  return (
    found &&
    `process ${found.pid} (${found.words.join(" ").slice(0, MAX_COMMAND) || "it is ending, and may wait for a disk"})`
  );
}

/** Returns a process that listens at one of the addresses; `null`: none is to be seen. */
export function processAt(addresses: readonly Address[]): ListeningProcess | null {
  const listeners = readListeners().filter((listener) => addresses.some((address) => listensAt(listener, address)));
  const owners = ownersOf(new Set(listeners.map(({ inode }) => inode)));
  for (const { port, inode } of listeners) {
    const pid = owners.get(inode);
    if (pid === undefined) continue;
    return { pid, port, words: wordsOf(pid) };
  }
  return null;
}

/**
 * Returns the process of a user whose command line has these words in a row; `null`: there is none, or several. Linux hides
 * the sockets of a process with a capability, such as a proxy under its unit, also from its own user.
 */
export function onlyProcessWith(words: readonly string[], uid: number): number | null {
  const [pid = null, ...others] = allProcesses().filter(
    (one) =>
      `\0${wordsOf(one).join("\0")}\0`.includes(`\0${words.join("\0")}\0`) &&
      linesIn(`/proc/${one}/status`).some((line) => line.startsWith(`Uid:\t${uid}\t`)),
  );
  return others.length === 0 ? pid : null;
}

const allProcesses = (): readonly number[] => namesIn("/proc").map(Number).filter(Number.isInteger);

const threadsOf = (pid: number): readonly string[] =>
  namesIn(`/proc/${pid}/task`).flatMap((id) => (Number(id) === pid ? [] : [`/proc/${pid}/task/${id}`]));

/** Returns a text for each thread that waits for a disk. It stays the same only while that thread does not run. */
export const diskWaitsOf = (pid: number): readonly string[] =>
  [`/proc/${pid}`, ...threadsOf(pid)].flatMap((thread) => {
    const lines = linesIn(`${thread}/status`);
    const switches = lines.filter((line) => line.includes("ctxt_switches"));
    return lines.some((line) => line.startsWith("State:\tD")) ? [[thread, ...switches].join(" ")] : [];
  });

const wordsOf = (pid: number): readonly string[] =>
  (linesIn(`/proc/${pid}/cmdline`)[0] ?? "").split("\0").filter((word) => word !== "");

/** The letter after the name, which may contain brackets. */
export function stateOf(pid: number): string | null {
  const [line = ""] = linesIn(`/proc/${pid}/stat`);
  return line.slice(line.lastIndexOf(")") + 2).split(" ")[0] || null;
}
