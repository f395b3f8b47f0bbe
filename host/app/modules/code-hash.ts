/**
 * Names the code of an application by a hash, so that operators see whether all hosts run the same. It follows relative
 * imports in the text: the modules that Node.js has loaded differ with the pools of a thread and with their requests.
 */
import { createHash } from "node:crypto";
import { statSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { textOnDisk } from "../../../shared/runtime/application-files.ts";
import { fileSystemOf, isNetwork } from "../../../shared/vault/mount.ts";

const RELATIVE_IMPORT = /\b(?:from|import|require)\s*\(?\s*["'](\.\.?\/[^"'\n]*)["']/g;
/** Other files, such as JSON, often have the settings of one machine. */
const CODE = /\.[cm]?[jt]s$/;
export const MAX_FILES = 200;
const HASH_LETTERS = 8;
/** So often the files are looked at. */
const LOOK_MS = 5000;

/** A thread keeps the modules that it has loaded, also when their files change. */
const known = new Map<string, LoadedCode>();

/** Covers the files and what they import, but no packages, and no paths. Call it right after the import. */
export function loadedCode(entries: readonly string[]): LoadedCode {
  const key = entries.join("\0");
  return known.getOrInsertComputed(key, () => new LoadedCode(entries));
}

export class LoadedCode {
  #loaded: HashedFiles;
  readonly #entries: readonly string[];
  /** `null`: the files are on a share, which could hang this thread. */
  #onDisk: (HashedFiles & { readonly stamp: string | null }) | null;
  #lookMs = 0;

  constructor(entries: readonly string[]) {
    const hashed = hashFiles(entries);
    const isLocal = entries.every((file) => !isNetwork(fileSystemOf(file)));
    this.#loaded = hashed;
    this.#entries = entries;
    // A file may have changed since it was read, so the first look hashes all again.
    this.#onDisk = isLocal ? { ...hashed, stamp: null } : null;
  }

  get hash(): string {
    return this.#loaded.hash;
  }

  /** Whether the disk has other code now. A worker that starts would load that, beside the application of before. */
  isOutdated(nowMs: number): boolean {
    if (this.#onDisk === null) return false;
    if (nowMs >= this.#lookMs) {
      this.#lookMs = nowMs + LOOK_MS;
      // Before the hash, so that a change between the two is found at the next look.
      const stamp = stampOf(this.#onDisk.files);
      if (stamp !== this.#onDisk.stamp) this.#onDisk = { ...hashFiles(this.#entries), stamp };
      // No process can run an older version of a file that it could not read, such as a worker that was copied late.
      if (onlyAdds(this.#onDisk, this.#loaded)) this.#loaded = this.#onDisk;
    }
    return this.#onDisk.hash !== this.hash;
  }
}

interface HashedFiles {
  readonly hash: string;
  /** With those that are imported and missing, which somebody may still copy. */
  readonly files: readonly string[];
  /** The hash of each file that could be read. */
  readonly readable: ReadonlyMap<string, string>;
}

const onlyAdds = (later: HashedFiles, earlier: HashedFiles): boolean =>
  [...earlier.readable].every(([file, hash]) => later.readable.get(file) === hash) &&
  later.readable.size > earlier.readable.size;

const stampOf = (files: readonly string[]): string => files.map(changeOf).join();

function changeOf(file: string): string {
  try {
    const { ctimeMs, size } = statSync(file);
    return `${ctimeMs} ${size}`;
  } catch {
    return "";
  }
}

function hashFiles(entries: readonly string[]): HashedFiles {
  const hash = createHash("sha256");
  const files = new Set(entries);
  const missing = new Set<string>();
  const readable = new Map<string, string>();
  for (const file of files) {
    const source = textOnDisk(file).replaceAll("\r\n", "\n");
    hash.update(`${source}\0`);
    if (source !== "" || isEmpty(file)) readable.set(file, createHash("sha256").update(source).digest("hex"));
    for (const [, path = ""] of source.matchAll(RELATIVE_IMPORT)) {
      const imported = files.size < MAX_FILES ? resolveFrom(file, path) : null;
      if (imported !== null && CODE.test(imported)) files.add(imported);
      if (imported === null && missing.size < MAX_FILES)
        for (const end of CODE.test(path) ? [""] : ["", ".js"]) missing.add(join(dirname(file), `${path}${end}`));
    }
  }
  return { hash: hash.digest("hex").slice(0, HASH_LETTERS), files: [...files, ...missing], readable };
}

const isEmpty = (file: string): boolean => changeOf(file).endsWith(" 0");

/** `null`: there is no such file, as for an import in a comment. */
export function resolveFrom(file: string, path: string): string | null {
  try {
    return createRequire(file).resolve(path);
  } catch {
    return null;
  }
}
