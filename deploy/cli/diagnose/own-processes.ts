/** Finds the processes that listen at the addresses of nodes on this machine: who runs them, and whether they are stopped. */
import { statSync } from "node:fs";
import { availableParallelism, loadavg } from "node:os";
import { dirname } from "node:path";
import { sleep, type Clock } from "../../../shared/clock.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import {
  diskWaitsOf,
  listensAt,
  onlyProcessWith,
  ownersOf,
  readListeners,
  stateOf,
} from "../cluster/machine/listening-processes.ts";
import type { MachineFacts, ProcessFacts } from "./findings/evidence/facts.ts";

/** Never throws. @param silent the nodes whose process matters; to find one takes a look at all processes. */
export function readMachine(
  config: Config,
  own: ReadonlySet<string>,
  silent: ReadonlySet<string> = new Set(),
): MachineFacts {
  const user = soleUserOf(config);
  // A project in a home folder may name the ports of the cluster that is installed on the same machine.
  const listeners = readListeners().filter(({ uid }) => user === null || uid === user || uid === ROOT);
  const nodes = [
    ...config.hosts.map(({ id, control }) => ({ id, address: control })),
    ...config.proxies.map(({ id, gossip }) => ({ id, address: gossip })),
  ].filter(({ id }) => own.has(id));
  const found = nodes.flatMap(({ id, address }) => {
    const listener = listeners.find((one) => listensAt(one, address));
    return listener === undefined ? [] : [{ node: id, ...listener }];
  });
  const owners = ownersOf(new Set(found.flatMap(({ node, inode }) => (silent.has(node) ? [inode] : []))));
  const processes = found.map(({ node, uid, inode }): ProcessFacts => {
    const pid = owners.get(inode) ?? (silent.has(node) ? onlyProcessWith(["proxy", "--id", node], uid) : null);
    return { node, uid, pid, state: pid === null ? null : stateOf(pid) };
  });
  return { processes, load: loadavg()[0] ?? 0, cores: availableParallelism() };
}

const ROOT = 0;

/** Returns the user who has the folder of the configuration, and who alone can read the secret; `null`: there is none. */
function soleUserOf({ file, secret }: Config): number | null {
  try {
    const key = "file" in secret ? statSync(secret.file) : null;
    return key !== null && key.uid !== ROOT && (key.mode & 0o044) === 0 && statSync(dirname(file)).uid === key.uid
      ? key.uid
      : null;
  } catch {
    return null;
  }
}

/** Each sync is such a wait, so only one that lasts so long counts. */
const STUCK_MS = 1000;

/** Marks the processes in which a thread is stuck on a disk or share. Takes time only if one waits at the first look. */
export async function withDiskWaits(machine: MachineFacts, clock: Clock): Promise<MachineFacts> {
  const mark = async (one: ProcessFacts): Promise<ProcessFacts> => {
    const before = one.pid === null ? [] : diskWaitsOf(one.pid);
    if (one.pid === null || before.length === 0) return one;
    await sleep(clock, STUCK_MS);
    return diskWaitsOf(one.pid).some((wait) => before.includes(wait)) ? { ...one, waitsForDisk: true } : one;
  };
  return { ...machine, processes: await Promise.all(machine.processes.map(mark)) };
}
