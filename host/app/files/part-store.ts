/** Stores parts in the vault, each only once, even if several requests send it. */
import { HotspareError } from "../../../shared/errors.ts";
import type { Epoch } from "../../../shared/position.ts";
import type { Random } from "../../../shared/random.ts";
import type { ContentObject } from "../../../shared/vault/layout.ts";
import type { PoolAccess } from "../../commit/pool-access.ts";
import { findContent, type StoredPart } from "./content-table.ts";
import type { BlobStore } from "./blob-store.ts";
import type { Spool } from "./spool.ts";

export interface PartStoreOptions {
  readonly access: Pick<PoolAccess, "id" | "fence" | "serving" | "read">;
  readonly vault: BlobStore;
  readonly random: Random;
  readonly onStored: () => void;
}

export class PartStore {
  readonly #options: PartStoreOptions;

  constructor(options: PartStoreOptions) {
    this.#options = options;
  }

  /**
   * Stores a part; resolves when it is durable. If the state has the part already, reads it back instead of writing it,
   * and replaces a damaged one. If the local disk has lost bytes of `spool`, that error is thrown, whatever the vault
   * reported. @throws {HotspareError} HS_NOT_PRIMARY, HS_VAULT_FULL, HS_VAULT_IO, HS_VAULT_UNDURABLE
   */
  async store(spool: Spool): Promise<StoredPart> {
    const { access, vault } = this.#options;
    const { sha256, bytes } = spool;
    const known = (await access.read({ type: "local" }, (db) => findContent(db, sha256)))?.object ?? null;
    if (known !== null && (await vault.isIntact(known))) return { sha256, bytes, made: null, heals: null };
    const made = { sha256, epoch: termOf(access), number: this.#number() };
    const part = { sha256, bytes, made, heals: known };
    const refused = await vault.put({ ...made, bytes }, spool.content).then(
      () => null,
      (error: unknown) => ({ error }),
    );
    const loss = await spool.findLoss();
    if (loss !== null) {
      await this.takeBack([part]);
      throw loss;
    }
    if (refused !== null) throw refused.error;
    this.#options.onStored();
    return part;
  }

  /** Removes objects that no write has named. A later term removes those that cannot be removed now. */
  async takeBack(parts: readonly StoredPart[]): Promise<void> {
    for (const { made } of parts) if (made !== null) await this.#options.vault.remove(made).catch(() => undefined);
  }

  #number(): ContentObject["number"] {
    return this.#options.random.bytes(6).readUIntBE(0, 6);
  }
}

/**
 * Returns the term in which this host serves. Each object name belongs to one term, so no host can mistake another's
 * object for its own. @throws {HotspareError} HS_NOT_PRIMARY
 */
export function termOf({ fence, serving, id }: Pick<PoolAccess, "fence" | "serving" | "id">): Epoch {
  if (!serving || fence === null) throw new HotspareError("HS_NOT_PRIMARY", { pool: id });
  return fence.epoch;
}
