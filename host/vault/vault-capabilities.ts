/** Capabilities of the vault's file system that change a host's behaviour. Pure. */
import { pollMsOf } from "../../shared/vault/bucket-url.ts";
import { isLinearizable, isNetwork, type FileSystem } from "../../shared/vault/mount.ts";

export interface VaultCapabilities {
  /** How a primary proves its leadership for reads if the configuration says `auto`. */
  readonly autoReads: "check" | "barrier";
  /**
   * Whether standbys need notifications of new records, because the file system's watch does not see other machines.
   */
  readonly needsNotifications: boolean;
  /** See `pollMsOf`. */
  readonly pollMs: number;
}

export const vaultCapabilitiesOf = (fileSystem: FileSystem): VaultCapabilities => ({
  autoReads: isLinearizable(fileSystem) ? "check" : "barrier",
  needsNotifications: isNetwork(fileSystem),
  pollMs: pollMsOf(fileSystem.mountPoint),
});

/** How seldom a host uses a bucket that only keeps it informed. */
export interface BucketRest {
  /** How long the status file of a host that only follows may stay as it is. Commands of every version wait 4 s for a change. */
  readonly fileMs: number;
  /** The same for any host whose file nobody needs, because the other hosts ask it. A new process waits so long for a sign of another one. */
  readonly heardFileMs: number;
  /** How long a successful write proves that this host can write, if nothing has failed since. */
  readonly provenMs: number;
  /** Time between two looks for other processes with the id of this host, and for revisions of which nobody has told it. */
  readonly lookMs: number;
}

const LONGEST_REST_MS = 90_000;
const POLLS_PER_REST = 45;

/** In a bucket each request costs money, and with versioning each write leaves an old version. `null`: requests cost nothing. */
export const bucketRestOf = ({ pollMs }: Pick<VaultCapabilities, "pollMs">): BucketRest | null =>
  pollMs > 0
    ? {
        fileMs: 3000,
        heardFileMs: Math.min(LONGEST_REST_MS, pollMs * POLLS_PER_REST),
        provenMs: 120_000,
        lookMs: 10 * 60_000,
      }
    : null;

const SHORTEST_PROBE_MS = 500;
const PROBE_MS = 1000;
/** A standby abstains from a vote if its last probe is older than 2.5 s. */
const LONGEST_PROBE_MS = 2000;

/**
 * Returns the interval of the write probes. Each has a cost, but the last one must always be younger than half of
 * `storageMs` for callers that ask whether this host can write.
 */
export const probeIntervalMs = ({ pollMs }: Pick<VaultCapabilities, "pollMs">, storageMs: number): number =>
  Math.max(SHORTEST_PROBE_MS, Math.min(Math.max(PROBE_MS, pollMs), storageMs / 4, LONGEST_PROBE_MS));
