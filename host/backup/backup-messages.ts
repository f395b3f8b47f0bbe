/** Messages between a host's main thread and the thread that makes its backups at one place. */
import type { PoolId } from "../../shared/ids.ts";
import type { Slot } from "../../shared/position.ts";

export interface BackupThreadData {
  /** The place of the vault, and that of the backups. */
  readonly directory: string;
  readonly to: string;
  /** The file with its key; `null`: it is not encrypted. */
  readonly key: string | null;
  readonly temporary: string;
  readonly cluster: string;
  /** The path of `hotspare.yaml`. */
  readonly config: string;
}

/** Copies a pool up to a record that is in history for certain; the response is the slot up to which it is backed up. */
export interface BackupRequest {
  readonly pool: PoolId;
  readonly upTo: Slot;
  readonly keepMs: number;
  /** Another host may have made the backup until now, and may have begun a new line. */
  readonly begins: boolean;
  /** Of the configuration with which the host runs, so also of the pools that commands have added. */
  readonly configHash: string;
}
