/**
 * The bytes of one request's body in order: the first ones in memory, the rest in a temporary file. Bytes that are still being written
 * are read from memory. Budgets for memory and disk are shared by all bodies of a pool.
 */
import type { ByteBudget } from "./byte-budget.ts";
import type { OpenSpoolFile, SpoolFile } from "./spool-file.ts";

export interface BodyLimits {
  /** Largest part of one body that stays in memory. */
  readonly memoryBytes: number;
  readonly memory: ByteBudget;
  /** `null`: there is only memory. */
  readonly disk: { readonly budget: ByteBudget; readonly open: OpenSpoolFile } | null;
}

/** The client waits while so much is still to be written. */
const MAX_UNWRITTEN_BYTES = 64 * 1024;
const READ_BYTES = 64 * 1024;

export class StoredBody {
  readonly #limits: BodyLimits;
  /** Called when there is room again after `isBusy`. */
  readonly #onRoom: () => void;
  #memory: Buffer[] = [];
  #memoryBytes = 0;
  /** Length of the part behind the memory. */
  #diskBytes = 0;
  #writtenBytes = 0;
  /** By their position in the file. */
  readonly #unwritten = new Map<number, Buffer>();
  #file: SpoolFile | null = null;
  #isWriting = false;
  #diskFailed = false;
  #isDropped = false;
  /** Whether memory holds a chunk that the disk did not take. */
  #exceedsMemory = false;

  constructor(limits: BodyLimits, onRoom: () => void) {
    this.#limits = limits;
    this.#onRoom = onRoom;
  }

  get bytes(): number {
    return this.#memoryBytes + this.#diskBytes;
  }

  get diskBytes(): number {
    return this.#diskBytes;
  }

  get memoryBytes(): number {
    return this.#memoryBytes;
  }

  /** The whole body if memory holds it. */
  get inMemory(): readonly Buffer[] | null {
    return this.#diskBytes === 0 ? this.#memory : null;
  }

  /** Whether the disk is used up, or without one the memory for one body. */
  get isFull(): boolean {
    const { memoryBytes, disk } = this.#limits;
    if (disk !== null && this.#hasDisk && this.#memoryBytes + this.#diskBytes >= memoryBytes)
      return disk.budget.isUsedUp;
    return this.#memoryBytes >= memoryBytes || this.#exceedsMemory;
  }

  /** Whether the disk lags behind. A dropped body waits for no write. */
  get isBusy(): boolean {
    return this.#hasDisk && !this.#isDropped && this.#diskBytes - this.#writtenBytes > MAX_UNWRITTEN_BYTES;
  }

  /** `exceeds`: whether the chunk may exceed the limit for one body or the disk. Returns false if there is no room. */
  append(chunk: Buffer, { exceeds }: { readonly exceeds: boolean }): boolean {
    const { memoryBytes, memory, disk } = this.#limits;
    const fits = this.#memoryBytes + chunk.length <= memoryBytes || (exceeds && !this.#hasDisk);
    if (this.#diskBytes === 0 && fits && memory.take(chunk.length)) {
      this.#memory.push(chunk);
      this.#memoryBytes += chunk.length;
      return true;
    }
    if (disk === null) return false;
    if (!this.#hasDisk) {
      // The chunk has arrived already. The client waits from now on.
      if (!exceeds || this.#exceedsMemory) return false;
      this.#exceedsMemory = true;
    }
    if (!disk.budget.take(chunk.length)) {
      if (!exceeds) return false;
      disk.budget.takeAnyway(chunk.length);
    }
    this.#unwritten.set(this.#diskBytes, chunk);
    this.#diskBytes += chunk.length;
    if (this.#hasDisk) void this.#write();
    return true;
  }

  /** Returns the part of the memory with this number, `undefined` behind the last one. */
  partInMemory(index: number): Buffer | undefined {
    return this.#memory[index];
  }

  /** Returns bytes behind the memory, from `place` on; `null`: there are none yet. The promise rejects with an error of the file. */
  partOnDisk(place: number): Buffer | Promise<Buffer> | null {
    const file = this.#file;
    if (file === null || place >= this.#writtenBytes) return this.#unwritten.get(place) ?? null;
    return file.read(place, Math.min(READ_BYTES, this.#writtenBytes - place));
  }

  drop(): void {
    if (this.#isDropped) return;
    this.#isDropped = true;
    const { memory, disk } = this.#limits;
    memory.release(this.#memoryBytes);
    disk?.budget.release(this.#diskBytes);
    this.#memory = [];
    this.#unwritten.clear();
    if (!this.#isWriting) this.#close();
  }

  get #hasDisk(): boolean {
    return this.#limits.disk !== null && !this.#diskFailed;
  }

  async #write(): Promise<void> {
    if (this.#isWriting) return;
    this.#isWriting = true;
    try {
      this.#file ??= (await this.#limits.disk?.open()) ?? null;
      while (this.#unwritten.size > 0 && this.#file !== null) {
        const chunks = [...this.#unwritten.values()];
        await this.#file.write(chunks, this.#writtenBytes);
        this.#written(chunks);
      }
    } catch {
      // What was not written stays in memory. The body takes nothing more.
      this.#diskFailed = true;
    }
    this.#isWriting = false;
    if (this.#isDropped) this.#close();
    else this.#onRoom();
  }

  #written(chunks: readonly Buffer[]): void {
    if (this.#isDropped) return;
    const wasBusy = this.isBusy;
    for (const chunk of chunks) {
      this.#unwritten.delete(this.#writtenBytes);
      this.#writtenBytes += chunk.length;
    }
    if (wasBusy && !this.isBusy) this.#onRoom();
  }

  #close(): void {
    this.#file?.close();
    this.#file = null;
  }
}

/** Reads a body once from its beginning, while it may still grow. */
export class BodyReader {
  readonly #body: StoredBody;
  #index = 0;
  #place = 0;

  constructor(body: StoredBody) {
    this.#body = body;
  }

  get isAtEnd(): boolean {
    return this.#body.partInMemory(this.#index) === undefined && this.#place >= this.#body.diskBytes;
  }

  /** Returns the next part; `null`: the end so far. Call it again only after the last promise has settled. */
  next(): Buffer | Promise<Buffer> | null {
    const inMemory = this.#body.partInMemory(this.#index);
    if (inMemory !== undefined) {
      this.#index += 1;
      return inMemory;
    }
    const part = this.#body.partOnDisk(this.#place);
    if (part instanceof Promise) return part.then((bytes) => this.#passed(bytes));
    return part === null ? null : this.#passed(part);
  }

  #passed(bytes: Buffer): Buffer {
    this.#place += bytes.length;
    return bytes;
  }
}
