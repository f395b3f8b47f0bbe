/**
 * Lets a separate process (`attest-main.ts`) restore a checkpoint and compare its state hash, for clusters in which no
 * other host can attest it. The process has a time limit and ends with the signal.
 */
import type { CheckpointId } from "../../shared/formats/checkpoint/manifest-codec.ts";
import type { PoolId } from "../../shared/ids.ts";
import { hashApart, type Apart } from "./hash-apart.ts";
import { threadUrl } from "../../shared/runtime/threads/thread-url.ts";

export interface AttestOptions extends Apart {
  readonly vaultPlace: string;
  readonly pool: PoolId;
  readonly id: CheckpointId;
}

/**
 * `different`: the restored state has another hash than the checkpoint's name. `failed`: the check was not possible.
 */
export type AttestResult =
  | { readonly type: "same" }
  | { readonly type: "different"; readonly stateHash: string }
  | { readonly type: "failed"; readonly reason: string };

/** The only argument of `attest-main.ts`. */
export type AttestArgument = Pick<AttestOptions, "vaultPlace" | "pool" | "id"> & { readonly file: string };

/** @throws the signal's reason */
export async function attestInProcess(options: AttestOptions): Promise<AttestResult> {
  const { temporary, vaultPlace, pool, id } = options;
  const argument: AttestArgument = { vaultPlace, pool, id, file: `${temporary}/state.db` };
  const found = await hashApart(threadUrl("./attest-main", import.meta.url), argument, options);
  if ("reason" in found) return { type: "failed", ...found };
  return found.stateHash === id.stateHash ? { type: "same" } : { type: "different", ...found };
}

export type Attest = (options: AttestOptions) => Promise<AttestResult>;
