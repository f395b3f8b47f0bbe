/**
 * Resumable uploads on the current primary. A part is durable in the vault before a write counts it. That write names
 * the number of bytes received before, so of two appends to the same position one fails.
 */
import { HotspareError, isHotspareError } from "../../../shared/errors.ts";
import type { Epoch, Lsn } from "../../../shared/position.ts";
import type { Random } from "../../../shared/random.ts";
import type { PoolAccess } from "../../commit/pool-access.ts";
import type { Commit } from "../../store/store.ts";
import { listParts } from "./content-table.ts";
import { checkPlace } from "./entry-table.ts";
import type { BlobStore } from "./blob-store.ts";
import { MAX_FILE_BYTES, type FileEntry, type StoredContent } from "../files.ts";
import { splitStream, PART_BYTES } from "./split-stream.ts";
import { termOf, type PartStore } from "./part-store.ts";
import { ResumableSha256 } from "./resumable-sha256.ts";
import type { Spool } from "./spool.ts";
import type { UnreferencedContents } from "./unreferenced-contents.ts";
import {
  advanceUpload,
  beginUpload,
  findUpload,
  findUploaded,
  deleteUpload,
  requireUpload,
  retreatUpload,
  type UploadProgress,
  type UploadRow,
} from "./upload-table.ts";
import type { Appending, Upload, UploadPlan, Uploads } from "../uploads.ts";
import type { Db } from "../../store/sqlite/db.ts";

export interface PoolUploadsOptions {
  readonly access: PoolAccess;
  readonly vault: BlobStore;
  readonly parts: PartStore;
  readonly unreferenced: UnreferencedContents;
  readonly openSpool: () => Spool;
  readonly onFailure: (error: unknown) => void;
  readonly random: Random;
}

interface Appended {
  readonly upload: Upload;
  readonly file: FileEntry | null;
  readonly lsn: Lsn;
}

const MAX_DETAILS_BYTES = 4096;

export class PoolUploads implements Uploads {
  readonly #options: PoolUploadsOptions;
  /** Ids of uploads with an append in progress on this host. */
  readonly #busy = new Set<string>();

  constructor(options: PoolUploadsOptions) {
    this.#options = options;
  }

  begin(db: Db, commit: Commit, plan: UploadPlan, beginning?: StoredContent): Upload {
    const { unreferenced, random } = this.#options;
    checkPlace({ ...plan, path: plan.path ?? "none" });
    checkLength(plan.length, beginning?.bytes ?? 0);
    const found = Buffer.byteLength(JSON.stringify(plan.details));
    if (found > MAX_DETAILS_BYTES)
      throw new HotspareError("HS_WRITE_TOO_LARGE", { found, accepted: MAX_DETAILS_BYTES });
    const whole = beginning === undefined ? null : unreferenced.find(beginning.sha256);
    if (whole === null && beginning !== undefined)
      throw new HotspareError("HS_FILE_EXPIRED", { sha256: beginning.sha256 });
    const id = random.bytes(32).toString("hex");
    return beginUpload(db, commit, { ...plan, id }, whole, this.#epoch());
  }

  find(db: Db, id: string): Upload | null {
    return findUpload(db, id);
  }

  abandon(db: Db, commit: Commit, id: string): boolean {
    return deleteUpload(db, commit, id);
  }

  async append(id: string, source: AsyncIterable<Uint8Array>, how: Appending): Promise<Appended> {
    if (this.#busy.has(id)) throw new HotspareError("HS_UPLOAD_BUSY", { id });
    this.#busy.add(id);
    try {
      const upload = await this.#read((db) => requireUpload(db, id));
      return await this.#append(upload, source, how);
    } finally {
      this.#busy.delete(id);
    }
  }

  async #append(begun: UploadRow, source: AsyncIterable<Uint8Array>, how: Appending): Promise<Appended> {
    const { received } = begun;
    if (how.offset !== received) throw new HotspareError("HS_UPLOAD_OFFSET", { received, found: how.offset });
    const length = begun.length ?? how.length ?? null;
    checkLength(length, received);
    const hash = await ResumableSha256.resume(begun.hashState, () => this.#readParts(begun, 0));
    const cutting = {
      first: await this.#reopenLast(begun),
      open: this.#options.openSpool,
      maxBytes: (length ?? MAX_FILE_BYTES) - received,
      signal: how.signal,
      onBytes: (bytes: Uint8Array) => hash.update(bytes),
      keepsRest: true,
    };
    let upload = begun;
    try {
      for await (const spool of splitStream(source, cutting)) {
        upload = await this.#add(upload, spool, hash, { length, pathOf: how.pathOf });
      }
      return await this.#appended(begun.id);
    } catch (error) {
      this.#options.onFailure(error);
      throw upload === begun ? error : afterSome(error);
    }
  }

  async #appended(id: string): Promise<Appended> {
    const upload = await this.#read((db) => requireUpload(db, id));
    const file = await this.#read((db) => findUploaded(db, upload));
    return { upload, file, lsn: this.#options.access.lsn };
  }

  /** Adds a part. `spool` holds all its bytes, also those received earlier. */
  async #add(
    upload: UploadRow,
    spool: Spool,
    hash: ResumableSha256,
    { length, pathOf }: Pick<UploadProgress, "length" | "pathOf">,
  ): Promise<UploadRow> {
    const { received: from, content } = upload;
    const received = from - (from % PART_BYTES) + spool.bytes;
    const isNew = received > from || (length === 0 && content === null);
    if (!isNew && length === upload.length) return upload;
    return await this.#options.unreferenced.whileArriving(async (keep) => {
      if (isNew) keep(spool.sha256);
      const part = isNew ? await this.#options.parts.store(spool) : null;
      const { state: hashState, sha256 } = hash.snapshot();
      await this.#advance(upload.id, { from, received, length, part, hashState, sha256, pathOf });
      return { ...upload, received, length, hashState };
    });
  }

  async #advance(id: string, advance: UploadProgress): Promise<void> {
    const { access, unreferenced } = this.#options;
    const run = (db: Db, commit: Commit): null => {
      advanceUpload(db, commit, id, advance, this.#epoch());
      return null;
    };
    try {
      await access.write({ key: null, run });
    } catch (error) {
      // The write may have happened nevertheless; the cleaner finds out whether an entry names the part.
      if (advance.part !== null) unreferenced.addDuplicates([advance.part]);
      throw error;
    }
  }

  /** Opens the last part again, if it is not full. */
  async #reopenLast(upload: UploadRow): Promise<Spool> {
    const { received } = upload;
    const spool = this.#options.openSpool();
    if (received % PART_BYTES === 0) return spool;
    try {
      for await (const chunk of this.#readParts(upload, Math.floor(received / PART_BYTES))) await spool.write(chunk);
      return spool;
    } catch (error) {
      await spool.discard();
      throw error;
    }
  }

  /**
   * Reads the parts from `position` on. @throws {HotspareError} HS_UPLOAD_OFFSET if the vault cannot return a part: the
   * client sends again from there
   */
  async *#readParts(upload: UploadRow, position: number): AsyncGenerator<Buffer, void, void> {
    for (let at = position; ; at += 1) {
      const [part] = await this.#read((db) => listParts(db, upload.id, at, 1));
      if (part === undefined) return;
      try {
        yield* this.#options.vault.read(part, { start: 0, end: part.bytes });
      } catch (error) {
        if (!isHotspareError(error) || error.code !== "HS_FILE_DAMAGED") throw error;
        throw await this.#retreat(upload, at);
      }
    }
  }

  async #retreat({ id, received: from }: UploadRow, position: number): Promise<HotspareError> {
    const run = (db: Db, commit: Commit): number => retreatUpload(db, commit, id, { from, position });
    const { value } = await this.#options.access.write({ key: null, run });
    return new HotspareError("HS_UPLOAD_OFFSET", { received: Number(value), found: from });
  }

  #read<T>(run: (db: Db) => T): Promise<T> {
    return this.#options.access.read({ type: "local" }, run);
  }

  #epoch(): Epoch {
    return termOf(this.#options.access);
  }
}

/** Makes the outcome unknown if earlier parts were added: a later part's failure says nothing about those. */
function afterSome(error: unknown): unknown {
  if (!isHotspareError(error) || (error.code !== "HS_NOT_PRIMARY" && error.code !== "HS_NOT_APPLIED")) return error;
  return new HotspareError("HS_OUTCOME_UNKNOWN", { effect: "possible" }, { cause: error });
}

function checkLength(length: number | null, received: number): void {
  const accepted = length === null ? MAX_FILE_BYTES : Math.min(length, MAX_FILE_BYTES);
  if (received > accepted || (length ?? 0) > accepted) throw new HotspareError("HS_FILE_TOO_LARGE", { accepted });
}
