/**
 * Gets the parts of large files that a copy of the program's data lacks. A part that this machine has anywhere, such as in
 * the folder that the program used before, is not read from the vault.
 */
import { closeSync, constants } from "node:fs";
import { open } from "node:fs/promises";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { sha256 as hashOf } from "../../../shared/hash.ts";
import type { Files } from "../../app/files.ts";
import { PART_BYTES } from "../../app/files/split-stream.ts";
import type { ProgramPart } from "../tables/program-parts.ts";
import { writeAll } from "../../../shared/vault/directory/write-all.ts";

export interface PartSource {
  readonly files: Pick<Files, "read">;
  /** Folders on this machine that may have the same files. */
  readonly folders: readonly string[];
}

/** The copy that needs them. */
export interface PartTarget {
  readonly locate: (path: string) => string;
  /** Opens a file for writing, and creates it. */
  readonly open: (path: string) => number;
}

/** A store may be far away. */
const AT_ONCE = 4;

export class MissingParts {
  readonly #source: PartSource;
  readonly #target: PartTarget;
  #missing: readonly ProgramPart[] = [];
  /** The copy has all parts up to this version. */
  #version = 0;
  /** Versions of later parts that it has. */
  readonly #fetched = new Map<string, number>();
  readonly #failures = new Map<string, { readonly version: number; readonly error: unknown }>();
  #fetching: Promise<void> | null = null;
  #isRenounced = false;

  constructor(source: PartSource, target: PartTarget) {
    this.#source = source;
    this.#target = target;
  }

  get isFetching(): boolean {
    return this.#fetching !== null;
  }

  get bytes(): number {
    return this.#missing.reduce((sum, { content }) => sum + content.bytes, 0);
  }

  /** Lets the copy do without them until the next `reset`, because the vault is gone. */
  renounce(): void {
    this.#isRenounced = true;
  }

  /** Files that lack some. */
  get files(): readonly string[] {
    return [...new Set(this.#missing.map(({ path }) => path))];
  }

  /** The copy has nothing any more. */
  reset(): void {
    this.#isRenounced = false;
    [this.#missing, this.#version] = [[], 0];
    this.#fetched.clear();
  }

  /** Returns whether the copy has all parts up to `version`. @throws why one of them could not be read */
  find(partsAfter: (version: number) => readonly ProgramPart[], version: number): boolean {
    this.#missing = partsAfter(this.#version).filter((part) => this.#fetched.get(nameOf(part)) !== part.version);
    if (this.#isRenounced) return true;
    const failed = this.#missing.map((part) => ({ part, failure: this.#failures.get(nameOf(part)) }));
    this.#failures.clear();
    // The pool may have replaced the part meanwhile, so that the vault had it no more.
    for (const { part, failure } of failed) if (failure?.version === part.version) throw failure.error;
    if (this.#missing.length > 0) return false;
    this.#fetched.clear();
    this.#version = version;
    return true;
  }

  /** Gets some of them. Never rejects: the next `find` throws the error. */
  async fetch(): Promise<void> {
    this.#fetching ??= this.#fetch().finally(() => (this.#fetching = null));
    await this.#fetching;
  }

  async #fetch(): Promise<void> {
    const fetch = async (part: ProgramPart): Promise<void> => {
      const { version } = part;
      try {
        await this.#copy(part);
        this.#fetched.set(nameOf(part), version);
      } catch (error) {
        this.#failures.set(nameOf(part), { version, error });
      }
    };
    await Promise.all(this.#missing.slice(0, AT_ONCE).map(fetch));
  }

  async #copy({ path, number, content }: ProgramPart): Promise<void> {
    const at = (number - 1) * PART_BYTES;
    const own = this.#target.locate(path);
    const places = [own, ...this.#source.folders.map((folder) => join(folder, path))];
    let bytes: Buffer | null = null;
    for (const place of places) {
      bytes = await readIntact(place, at, content);
      if (bytes === null) continue;
      if (place === own) return;
      break;
    }
    bytes ??= await buffer(this.#source.files.read(content));
    const descriptor = this.#target.open(path);
    try {
      writeAll(descriptor, bytes, at);
    } finally {
      closeSync(descriptor);
    }
  }
}

const nameOf = ({ path, number }: ProgramPart): string => `${number} ${path}`;

/** Returns `null` if the file does not have exactly these bytes there. */
async function readIntact(file: string, at: number, { sha256, bytes }: ProgramPart["content"]): Promise<Buffer | null> {
  try {
    // A pipe in its place would wait for a writer.
    const handle = await open(file, constants.O_RDONLY | constants.O_NONBLOCK);
    try {
      const content = Buffer.alloc(bytes);
      const { bytesRead } = await handle.read(content, 0, bytes, at);
      if (bytesRead < bytes) return null;
      return hashOf(content) === sha256 ? content : null;
    } finally {
      await handle.close();
    }
  } catch {
    return null;
  }
}
