/**
 * Interface of a pool's state on the local disk: the open store, and its replacement. `disk-state.ts` implements it.
 */
import type { OriginId, Sha256 } from "../../shared/ids.ts";
import type { Slot } from "../../shared/position.ts";
import type { RestoreOutcome } from "../core/replica/state.ts";
import type { Store } from "../store/store.ts";

/** Hash of the state at one slot. */
export interface StateHash {
  readonly slot: Slot;
  readonly hash: Sha256;
}

export interface LocalState {
  /** The open store. `restore` and `startAfresh` replace the object. */
  readonly store: Store;
  /** The checkpoint from which this process restored the copy; `null`: it did not. */
  readonly restored: StateHash | null;
  /** The folder of an earlier copy with records that the vault does not have, until people move it away; `null`: none. */
  readonly otherHistory: string | null;

  /**
   * Installs the newest valid checkpoint at or beyond `atLeast`. The old copy serves local reads until the new one is
   * ready. It is then removed, or kept aside if `aside` gives a reason.
   */
  restore(wish: RestoreRequest): Promise<RestoreOutcome>;

  close(): Promise<void>;
}

export interface RestoreRequest {
  readonly atLeast: Slot | null;
  readonly origin: OriginId | null;
  readonly aside: string | null;
  readonly signal: AbortSignal;
}
