/** Starts the backups of a host. A cluster without backups pays nothing for them. */
import { join } from "node:path";
import type { Config, HostConfig } from "../../shared/config/settings/config.ts";
import { sha256 } from "../../shared/hash.ts";
import type { NodeId } from "../../shared/ids.ts";
import { hostsFolder } from "../../shared/vault/layout.ts";
import type { Vault } from "../../shared/vault/vault.ts";
import { BackupKeeper } from "../backup/backup-keeper.ts";
import type { Control } from "../control/control.ts";
import type { HostPlatform } from "../platform/platform.ts";
import type { Clock } from "../../shared/clock.ts";
import type { Log } from "../../shared/log.ts";
import type { PoolScheduler } from "../runtime/pool-scheduler.ts";
import type { StatusFileReader } from "../vault/host-status-files.ts";

interface StartOptions {
  readonly clock: Clock;
  readonly log: Log;
  readonly platform: Pick<HostPlatform, "openBackups" | "proveBackup">;
}

export interface BackupParts {
  readonly own: HostConfig;
  readonly vault: Pick<Vault, "list">;
  readonly vaultPlace: string;
  readonly config: () => Config;
  readonly others: () => readonly NodeId[];
  readonly readStatusFile: StatusFileReader;
  readonly scheduler: Pick<PoolScheduler, "reports">;
  readonly control: Pick<Control, "backups">;
}

/** Returns a function that stops them. */
export function startBackups(
  { clock, log, platform }: StartOptions,
  { own, vault, vaultPlace, config, scheduler, control, ...looking }: BackupParts,
): () => void {
  const { backup: backups, cluster, file } = config();
  if (backups.length === 0) return () => undefined;
  const keeper = new BackupKeeper({
    self: own.id,
    backups,
    config,
    ...looking,
    reports: () => scheduler.reports(clock.monotonicMs()),
    // One member alone can answer a read, but no listing.
    tryVault: () => vault.list(hostsFolder),
    open: ({ to, key }) => {
      const temporary = join(own.data, "backup", sha256(to).slice(0, 8));
      return platform.openBackups({ directory: vaultPlace, to, key, cluster, config: file, temporary });
    },
    prove: (proof) => {
      const folder = join(own.data, "backup", `proof-${sha256(`${proof.to} ${proof.pool}`).slice(0, 8)}`);
      return platform.proveBackup({ ...proof, folder });
    },
    tell: (kept) => control.backups(kept),
    clock,
    log,
  });
  return () => keeper.stop();
}
