/** Proves that a backup can be restored: another process does it, and its state must have the hash that a host computed. */
import type { PoolId, Sha256 } from "../../shared/ids.ts";
import type { Slot } from "../../shared/position.ts";
import type { BackupPlace } from "./open-place.ts";
import { hashApart } from "../checkpoint/hash-apart.ts";
import { threadUrl } from "../../shared/runtime/threads/thread-url.ts";

/** The only argument of `prove-main.ts`. */
export interface ProofArgument extends BackupPlace {
  readonly pool: PoolId;
  /** The record at which the states are compared. */
  readonly upTo: Slot;
  /** Local folder for this call only; removed afterwards. */
  readonly folder: string;
}

export interface ProofOptions extends ProofArgument {
  /** What a host has computed at that record. */
  readonly stateHash: Sha256;
  readonly signal: AbortSignal;
}

const TIMEOUT_MS = 6 * 60 * 60_000;

/** Returns why the backup cannot be restored; `null`: it can. @throws the signal's reason */
export async function proveBackup({ stateHash, signal, ...argument }: ProofOptions): Promise<string | null> {
  const apart = { temporary: argument.folder, timeoutMs: TIMEOUT_MS, signal };
  const found = await hashApart(threadUrl("./prove-main", import.meta.url), argument, apart);
  if ("reason" in found) return found.reason;
  return found.stateHash === stateHash
    ? null
    : `the restored state differs from that of the hosts at slot ${argument.upTo}`;
}
