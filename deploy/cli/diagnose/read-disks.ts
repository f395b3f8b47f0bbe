/** Reads how much room the folders of the hosts, servers and members on this machine have, and whether they may use them. */
import { stat, statfs } from "node:fs/promises";
import type { Clock } from "../../../shared/clock.ts";
import type { Config, VaultMember } from "../../../shared/config/settings/config.ts";
import { accessProblem, userOf, type User } from "../../../shared/vault/access-problem.ts";
import { MIN_FREE } from "../../../shared/vault/vault.ts";
import { withTimeout } from "../../../shared/deadline.ts";
import type { DiskFacts, MachineFacts } from "./findings/evidence/facts.ts";

const PATIENCE_MS = 2000;
const UNMEASURED = { freeBytes: Number.POSITIVE_INFINITY, fewInodes: undefined };

/** Leaves out folders that cannot be read: a host that has not started yet has none. Never throws. */
export async function readDisks(
  { hosts, pools, secret, vault }: Config,
  own: ReadonlySet<string>,
  { processes }: Pick<MachineFacts, "processes">,
  clock: Clock,
): Promise<readonly DiskFacts[]> {
  const keeper = "file" in secret ? await stat(secret.file).catch(() => null) : null;
  const userFor = (host: string): User | null => {
    // All nodes of a machine run as one user, who may be the only one that can read the secret.
    const uid = (processes.find(({ node }) => node === host) ?? processes[0])?.uid ?? (keeper?.uid || undefined);
    return uid === undefined ? null : userOf(uid);
  };
  const read = async (host: string, folder: string): Promise<readonly DiskFacts[]> => {
    const room = await roomOf(folder);
    return [{ host, folder, ...room, denied: accessProblem(folder, { user: userFor(host), who: `${host} runs as` }) }];
  };
  // A standby touches the folder of a server only when it takes over.
  const readServer = async (host: string, hostData: string, { id: pool, data }: Config["pools"][number]) => {
    if (data === null) return [];
    const isSameDisk = (await stat(data)).dev === (await stat(hostData)).dev;
    const disks = await read(host, data);
    return disks.map((disk) => ({ ...disk, pool, ...(isSameDisk && UNMEASURED) }));
  };
  // A member reports its room itself.
  const readMember = async ({ id, folder }: VaultMember): Promise<readonly DiskFacts[]> =>
    (await read(id, folder)).map((disk) => ({ ...disk, isOfMember: true, ...UNMEASURED }));
  const isOwn = ({ id }: { readonly id: string }): boolean => own.has(id);
  const found = [
    ...hosts
      .filter(isOwn)
      .flatMap(({ id, data }) => [read(id, data), ...pools.map((pool) => readServer(id, data, pool))]),
    ...vault.members.filter(isOwn).map(readMember),
  ].map((disks) => withTimeout(disks, [], { clock, timeoutMs: PATIENCE_MS }).catch(() => []));
  return (await Promise.all(found)).flat();
}

/** The command may run as the user of the nodes. A folder above that is closed to them is then closed to it, too. */
async function roomOf(folder: string): Promise<Pick<DiskFacts, "freeBytes" | "fewInodes">> {
  try {
    const { bavail, bsize, files, ffree } = await statfs(folder);
    // Some file systems do not count their inodes.
    return { freeBytes: bavail * bsize, ...(files > 0 && ffree < MIN_FREE.freeInodes && { fewInodes: ffree }) };
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EACCES") return UNMEASURED;
    throw error;
  }
}
