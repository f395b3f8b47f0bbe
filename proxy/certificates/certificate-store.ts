/**
 * Keeps the certificates of one proxy on its disk, encrypted, and what the authority refused. So a proxy that starts anew
 * has its certificates at once, and does not ask more often than one that runs.
 *
 * The proxy reads only at its start. It writes in the background, because a pause would cost it its floating addresses.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { assert } from "../../shared/errors.ts";
import { putFile } from "../../shared/live-config/durable-file.ts";
import type { CertificateSeal, StoredCertificate } from "./certificate-seal.ts";

/** An attempt to get a certificate that did not succeed, in wall time. */
export interface NotedRefusal {
  readonly name: string;
  readonly of: string | null;
  readonly count: number;
  readonly reason: string;
  readonly atMs: number;
}

const ENDING = ".sealed";
const REFUSALS = "refusals.json";
const MODE = { file: 0o600, folder: 0o700 } as const;

export class CertificateStore {
  readonly #folder: string;
  readonly #seal: CertificateSeal;
  /** Writes that have not begun, by file. A newer text takes the place of the one that waits. */
  readonly #waiting = new Map<string, { text: string; readonly written: Promise<void> }>();
  #last: Promise<unknown> = Promise.resolve();

  constructor(folder: string, seal: CertificateSeal) {
    this.#folder = folder;
    this.#seal = seal;
  }

  /** Returns all that can be decrypted. The others stay, because an earlier secret may come back. */
  read(): readonly StoredCertificate[] {
    return this.#names().flatMap((file) => {
      const name = file.slice(0, -ENDING.length);
      return this.#seal.open(name, readFileSync(join(this.#folder, file), "utf8")) ?? [];
    });
  }

  /** @throws the error of the file system */
  write(certificate: StoredCertificate): Promise<void> {
    return this.#put(`${certificate.name}${ENDING}`, this.#seal.seal(certificate));
  }

  refusals(): readonly NotedRefusal[] {
    try {
      return JSON.parse(readFileSync(join(this.#folder, REFUSALS), "utf8")) as readonly NotedRefusal[];
    } catch {
      // There is none yet, or half a file of a full disk.
      return [];
    }
  }

  /** @throws the error of the file system */
  noteRefusals(refusals: readonly NotedRefusal[]): Promise<void> {
    return this.#put(REFUSALS, JSON.stringify(refusals));
  }

  #names(): readonly string[] {
    try {
      return readdirSync(this.#folder).filter((file) => file.endsWith(ENDING));
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
      throw error;
    }
  }

  /** Writes one file at a time, so that a disk that hangs takes only one thread. */
  #put(file: string, text: string): Promise<void> {
    const write = this.#waiting.get(file) ?? { text, written: this.#last.then(() => this.#writeWaiting(file)) };
    write.text = text;
    if (!this.#waiting.has(file)) this.#last = write.written.catch(() => undefined);
    this.#waiting.set(file, write);
    return write.written;
  }

  #writeWaiting(file: string): Promise<void> {
    const write = this.#waiting.get(file);
    assert(write !== undefined, "the write waits");
    this.#waiting.delete(file);
    return putFile(join(this.#folder, file), { text: write.text, mode: MODE.file }, MODE.folder);
  }
}
