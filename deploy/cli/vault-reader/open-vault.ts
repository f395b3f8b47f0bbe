/**
 * Opens the configured vault for one command, after checking its identity. It runs in its own thread, so that progress
 * is shown while the share is slow.
 */
import type { Clock } from "../../../shared/clock.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { ThreadedVault } from "../../../shared/vault/open/threaded-vault.ts";
import { checkVaultIdentity, type VaultIdentity } from "../../../shared/vault/vault-identity.ts";
import { placeLabel, vaultPlaceOf } from "../../../shared/vault/vault-place.ts";
import { findHost } from "../cluster/find-host.ts";
import { nodesOnThisMachine, thisMachine } from "../cluster/machine/nodes-on-this-machine.ts";
import { withTimeout } from "../../../shared/deadline.ts";
import type { Vault } from "../../../shared/vault/vault.ts";

export interface OpenVault {
  readonly vault: ThreadedVault;
  readonly directory: string;
  readonly identity: VaultIdentity;
}

export interface VaultChoice {
  /** Use this host's mount point. Default: that of the hosts on this machine, otherwise `vault.directory`. */
  readonly host?: string | undefined;
}

/** A vault that takes longer to show its identity hangs. Reading that is one small file. */
const PATIENCE_MS = 10_000;

/** @throws {HotspareError} HS_VAULT_… if it is not the configured vault, or hangs; HS_USAGE; any error of `use`. */
export async function withVault<T>(
  config: Config,
  { host, clock }: VaultChoice & { readonly clock: Clock },
  use: (open: OpenVault) => Promise<T>,
): Promise<T> {
  const directory = vaultPlace(config, host ?? (await ownHost(config, clock)));
  if (config.vault.id === null) {
    const reason = `${config.file} has no vault.id. Run \`hotspare init\` to write it`;
    throw new HotspareError("HS_VAULT_UNSUITABLE", { directory: placeLabel(directory), reason });
  }
  const vault = new ThreadedVault({ directory, clock });
  try {
    const look = checkVaultIdentity({ vault, directory }, config.vault.id);
    const identity = await withTimeout(look, null, { clock, timeoutMs: PATIENCE_MS });
    if (identity === null) {
      const [label, within] = [placeLabel(directory), `within ${PATIENCE_MS / 1000} s`];
      const reason =
        config.vault.members.length === 0
          ? `${label} does not answer ${within}`
          : `fewer than two of the ${label} answer ${within}${START_MEMBERS}`;
      throw new HotspareError("HS_VAULT_IO", { action: "read", name: "its identity", reason });
    }
    return await use({ vault, directory, identity });
  } finally {
    await vault.close();
  }
}

const START_MEMBERS =
  ". Two members of the vault must run, also while all hosts are stopped: start them if they do not. hotspare doctor names the silent ones and the cause, such as another secret";

/** The share may hang, and a command that only adds a remark from it must still end. */
const GLANCE_MS = 5000;

/** Reads at the mount point of a host of this machine. Returns `otherwise` if the vault fails or is slow. */
export async function glanceAtVault<T>(
  config: Config,
  clock: Clock,
  read: (vault: Vault) => Promise<T>,
  otherwise: T,
): Promise<T> {
  const own = await nodesOnThisMachine(config, thisMachine(clock));
  const host = config.hosts.find(({ id }) => own.has(id))?.id;
  const look = withVault(config, { host, clock }, ({ vault }) => read(vault));
  return await withTimeout(look, otherwise, { clock, timeoutMs: GLANCE_MS }).catch(() => otherwise);
}

/** Returns a host of this machine if all of them have mount points of their own. */
async function ownHost(config: Config, clock: Clock): Promise<string | undefined> {
  if (config.hosts.every(({ vault }) => vault === null)) return undefined;
  const own = await nodesOnThisMachine(config, thisMachine(clock));
  const here = config.hosts.filter(({ id }) => own.has(id));
  return here.every(({ vault }) => vault !== null) ? here[0]?.id : undefined;
}

/** Returns the vault's place here, or that of `host`. @throws {HotspareError} HS_USAGE if the host does not exist. */
export function vaultPlace(config: Config, host: string | undefined): string {
  return vaultPlaceOf(config.vault, host === undefined ? null : findHost(config, host).vault);
}
