/**
 * A vault in an S3-compatible object store. A conditional put (`If-None-Match: *`) creates a name exactly once.
 * Everything that the store has confirmed is durable and visible to all, so there is nothing to sync.
 *
 * The client retries by itself for a limited time. If a put finds that the name exists, an earlier attempt of the same
 * put may have created it; it returns `exists`, and the caller reads the name back.
 */
import { createReadStream } from "node:fs";
import { stat } from "node:fs/promises";
import { Readable } from "node:stream";
import {
  DeleteObjectCommand,
  GetObjectCommand,
  HeadObjectCommand,
  ListObjectsV2Command,
  PutObjectCommand,
  type PutObjectCommandInput,
  type S3Client,
} from "@aws-sdk/client-s3";
import { Upload } from "@aws-sdk/lib-storage";
import { sleep, type Clock } from "../../clock.ts";
import { deadline } from "../../deadline.ts";
import { assert } from "../../errors.ts";
import type { Random } from "../../random.ts";
import { bucketClient } from "./bucket-client.ts";
import { answerOf, bucketError, isDefiniteFailure } from "./bucket-errors.ts";
import { BucketPresence } from "./bucket-presence.ts";
import { bucketLabel, type BucketUrl } from "../bucket-url.ts";
import { clusterFileName, type VaultFolder, type VaultName } from "../layout.ts";
import { vaultPath } from "../vault-path.ts";
import type { Content, Pieces, PutResult, Range, Space, Vault } from "../vault.ts";

const MIB = 1024 * 1024;
/** Size of the parts of a large file, and how many are uploaded at once. */
const PART_BYTES = 16 * MIB;
const PARTS_AT_ONCE = 4;
/** Time limit of one call with all its retries. */
const DEADLINE_MS = 20_000;
/** Lowest speed for a large file: one megabyte a second. */
const MIN_BYTES_PER_MS = 1000;
/** If several puts of one name run at once, the store may ask all of them to retry. */
const MAX_CONFLICTS = 10;
const CONFLICT_MS = 50;
const MAX_READS = 3;

/** Errors that say whether a name exists. */
const OF_CONTENT: ReadonlySet<number> = new Set([404, 412, 416]);

type Ask<T> = (deadline: { readonly abortSignal: AbortSignal }) => Promise<T>;

interface Chances {
  readonly clock: Clock;
  readonly random: Random;
}

export class BucketVault implements Vault {
  readonly #url: BucketUrl;
  readonly #client: S3Client;
  readonly #chances: Chances;
  readonly #presence: BucketPresence;

  constructor(url: BucketUrl, chances: Chances) {
    this.#url = url;
    const { clock } = chances;
    this.#presence = new BucketPresence({ directory: bucketLabel(url), clock, look: () => this.#hasClusterFile() });
    this.#client = bucketClient(url, clock, () => this.#presence.doubt());
    this.#chances = chances;
  }

  async put(name: VaultName, content: Content | Pieces): Promise<PutResult> {
    const wanted = this.#wanted(name);
    if (content instanceof Uint8Array) return await this.#create({ ...wanted, Body: content }, name);
    try {
      return await this.#createFrom(content, wanted);
    } catch (error) {
      return this.#failed(error, name, isDefiniteFailure(error));
    }
  }

  async get(name: VaultName, range: Range): Promise<Buffer | null> {
    const { offset, maxBytes } = range;
    assert(
      offset >= 0 && maxBytes >= 0,
      `offset and length of a range must be whole numbers, not ${offset} and ${maxBytes}`,
    );
    const end = offset + Math.max(1, maxBytes) - 1;
    const Range = `bytes=${offset}-${Number.isSafeInteger(end) ? end : ""}`;
    try {
      const wanted = new GetObjectCommand({ ...this.#at(name), Range });
      return await this.#within(DEADLINE_MS, (deadline) => this.#read(wanted, maxBytes, deadline));
    } catch (error) {
      const { status, code } = answerOf(error);
      if (status === 404 && code !== "NoSuchBucket") return null;
      // The file exists but ends before the range.
      if (status === 416) return Buffer.alloc(0);
      throw bucketError(error, { url: this.#url, action: "read", name });
    }
  }

  async list(folder: VaultFolder): Promise<readonly string[]> {
    const Prefix = `${this.#key(folder)}/`;
    const names: string[] = [];
    let next: string | undefined;
    try {
      do {
        const from = next === undefined ? {} : { ContinuationToken: next };
        const wanted = new ListObjectsV2Command({ Bucket: this.#url.bucket, Prefix, Delimiter: "/", ...from });
        const page = await this.#within(DEADLINE_MS, (deadline) => this.#client.send(wanted, deadline));
        const keys = [
          ...(page.Contents ?? []).map(({ Key }) => Key),
          ...(page.CommonPrefixes ?? []).map((at) => at.Prefix),
        ];
        for (const key of keys) names.push((key ?? "").slice(Prefix.length).replace(/\/$/, ""));
        next = page.NextContinuationToken;
      } while (next !== undefined);
    } catch (error) {
      throw bucketError(error, { url: this.#url, action: "list", name: folder });
    }
    return names.filter((name) => name !== "").sort();
  }

  /** A visible file is already durable. */
  async sync(folder: VaultFolder): Promise<void> {
    vaultPath(folder);
  }

  async remove(name: VaultName): Promise<boolean> {
    const at = this.#at(name);
    if (name === clusterFileName) this.#presence.release();
    try {
      // The deletion does not say whether the file existed.
      await this.#within(DEADLINE_MS, (deadline) => this.#client.send(new HeadObjectCommand(at), deadline));
      await this.#within(DEADLINE_MS, (deadline) => this.#client.send(new DeleteObjectCommand(at), deadline));
      return true;
    } catch (error) {
      const { status, code } = answerOf(error);
      if (status === 404 && code !== "NoSuchBucket") return false;
      throw bucketError(error, { url: this.#url, action: "remove", name });
    }
  }

  async hint(name: VaultName, bytes: Uint8Array): Promise<void> {
    assert(name.startsWith("hosts/"), `a host's status file lies under hosts/, not at ${name}`);
    try {
      const hint = new PutObjectCommand({ ...this.#at(name), ...this.#encryption(), Body: bytes });
      await this.#within(DEADLINE_MS, (deadline) => this.#client.send(hint, deadline));
    } catch (error) {
      throw bucketError(error, { url: this.#url, action: "write", name });
    }
  }

  async space(): Promise<Space> {
    return { freeBytes: Infinity, freeInodes: Infinity };
  }

  /** An object store sends no notifications. The primary announces records, and readers also look by themselves. */
  watch(folder: VaultFolder): () => void {
    vaultPath(folder);
    return () => undefined;
  }

  /** An object store has no temporary files. A lifecycle rule of the bucket deletes parts of interrupted uploads. */
  async sweepTemporary(): Promise<number> {
    return 0;
  }

  close(): void {
    this.#client.destroy();
  }

  /** The client retries until it gets a response; this function retries a response that breaks off in the middle. */
  async #read(
    wanted: GetObjectCommand,
    maxBytes: number,
    deadline: { readonly abortSignal: AbortSignal },
  ): Promise<Buffer> {
    for (let tries = 1; ; tries += 1) {
      const { Body, ContentLength } = await this.#client.send(wanted, deadline);
      try {
        const body = Body as AsyncIterable<Uint8Array>;
        // A proxy before the store may answer in chunks, without a length.
        if (ContentLength === undefined) return await collectAll(body, maxBytes);
        return await collect(body, Math.min(ContentLength, maxBytes));
      } catch (error) {
        if (tries === MAX_READS || deadline.abortSignal.aborted) throw error;
      }
    }
  }

  async #create(wanted: PutObjectCommandInput, name: VaultName): Promise<PutResult> {
    for (let conflicts = 0; ; conflicts += 1) {
      try {
        await this.#within(DEADLINE_MS, (deadline) => this.#client.send(new PutObjectCommand(wanted), deadline));
        return { type: "created" };
      } catch (error) {
        const { status } = answerOf(error);
        if (status === 412) return { type: "exists" };
        // An earlier attempt of this put may have caused the conflict.
        if (status !== 409 || conflicts === MAX_CONFLICTS)
          return this.#failed(error, name, conflicts === 0 && isDefiniteFailure(error));
        const { clock, random } = this.#chances;
        await sleep(clock, (random.bytes(1)[0] ?? 0) * (CONFLICT_MS / 256) * 2 ** Math.min(conflicts, 5));
      }
    }
  }

  #failed(error: unknown, name: VaultName, isRefused: boolean): PutResult {
    const fault = bucketError(error, { url: this.#url, action: "write", name });
    return { type: isRefused ? "refused" : "unknown", error: fault };
  }

  /**
   * Uploads a large file in parts. Not all stores check the condition when they combine the parts, so this also checks
   * before the upload.
   */
  async #createFrom(content: Exclude<Content, Uint8Array> | Pieces, wanted: PutObjectCommandInput): Promise<PutResult> {
    const size = "file" in content ? (await stat(content.file)).size : content.sizeBytes;
    if (size >= PART_BYTES && (await this.#isThere(wanted))) return { type: "exists" };
    const upload = new Upload({
      client: this.#client,
      params: { ...wanted, Body: streamOf(content) },
      partSize: PART_BYTES,
      queueSize: PARTS_AT_ONCE,
    });
    try {
      await this.#within(DEADLINE_MS + size / MIN_BYTES_PER_MS, ({ abortSignal }) => {
        abortSignal.addEventListener("abort", () => void upload.abort(), { once: true });
        return upload.done();
      });
      return { type: "created" };
    } catch (error) {
      if (answerOf(error).status === 412) return { type: "exists" };
      throw error;
    }
  }

  async #isThere({ Bucket, Key }: PutObjectCommandInput): Promise<boolean> {
    try {
      const wanted = new HeadObjectCommand({ Bucket, Key });
      await this.#within(DEADLINE_MS, (deadline) => this.#client.send(wanted, deadline));
      return true;
    } catch (error) {
      if (answerOf(error).status === 404) return false;
      throw error;
    }
  }

  async #hasClusterFile(): Promise<boolean> {
    try {
      const wanted = new HeadObjectCommand(this.#at(clusterFileName));
      await this.#limited(DEADLINE_MS, (deadline) => this.#client.send(wanted, deadline));
      return true;
    } catch (error) {
      if (answerOf(error).status === 404) return false;
      throw bucketError(error, { url: this.#url, action: "read", name: clusterFileName });
    }
  }

  /** Passes on only what a store with the vault has answered. */
  async #within<T>(timeoutMs: number, ask: Ask<T>): Promise<T> {
    await this.#presence.refuseGone();
    const answer = await this.#limited(timeoutMs, ask).catch(async (error: unknown) => {
      if (OF_CONTENT.has(answerOf(error).status) && answerOf(error).code !== "NoSuchBucket")
        await this.#presence.confirm();
      throw error;
    });
    await this.#presence.confirm();
    return answer;
  }

  async #limited<T>(timeoutMs: number, ask: Ask<T>): Promise<T> {
    const abort = new AbortController();
    const cancel = deadline(this.#chances.clock, timeoutMs, () => abort.abort());
    try {
      return await ask({ abortSignal: abort.signal });
    } finally {
      cancel();
    }
  }

  #key(name: string): string {
    const path = vaultPath(name).join("/");
    return this.#url.prefix === "" ? path : `${this.#url.prefix}/${path}`;
  }

  #at(name: string): { readonly Bucket: string; readonly Key: string } {
    return { Bucket: this.#url.bucket, Key: this.#key(name) };
  }

  #wanted(name: string): PutObjectCommandInput {
    return { ...this.#at(name), ...this.#encryption(), IfNoneMatch: "*" };
  }

  #encryption(): Pick<PutObjectCommandInput, "ServerSideEncryption"> {
    const { encryption } = this.#url;
    return encryption === null ? {} : { ServerSideEncryption: encryption };
  }
}

const streamOf = (content: Exclude<Content, Uint8Array> | Pieces): Readable =>
  "file" in content ? createReadStream(content.file, { highWaterMark: MIB }) : Readable.from(copied(content.read()));

/** The upload collects pieces, each of which is valid only until the next one. */
function* copied(pieces: Iterable<Uint8Array>): Generator<Buffer> {
  for (const piece of pieces) yield Buffer.from(piece);
}

/** Returns the first `length` bytes in a buffer of their own, which can be transferred to another thread. */
async function collect(stream: AsyncIterable<Uint8Array>, length: number): Promise<Buffer> {
  const bytes = Buffer.allocUnsafeSlow(length);
  let at = 0;
  for await (const chunk of stream) {
    bytes.set(chunk.subarray(0, length - at), at);
    at = Math.min(length, at + chunk.length);
  }
  if (at === length) return bytes;
  throw new Error(`the response ended after ${at} of ${length} bytes`);
}

async function collectAll(stream: AsyncIterable<Uint8Array>, maxBytes: number): Promise<Buffer> {
  const chunks: Uint8Array[] = [];
  let left = maxBytes;
  for await (const chunk of stream) {
    chunks.push(chunk.subarray(0, left));
    left -= chunks.at(-1)?.length ?? 0;
    if (left === 0) break;
  }
  return Buffer.concat(chunks);
}
