import { createHash, randomBytes } from "node:crypto";
import { readdirSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { PART_BYTES } from "../../../../host/app/files/split-stream.ts";
import type { Upload } from "../../../../host/app/uploads.ts";
import { assert } from "../../../../shared/errors.ts";
import { contentName } from "../../../../shared/vault/layout.ts";
import { describeWith } from "../../../faults/requirement.ts";
import { until } from "../../../until.ts";
import { brokenAfter, CLEANED_MS, FilePool, GRACE_MS, POOL, streamOf } from "./file-pool.ts";
import { SmallDisk } from "./small-disk.ts";

const MIB = 1024 * 1024;
/** Typical size of a socket's chunks. */
const PIECE_BYTES = 64 * 1024;
const BYTES = randomBytes(PART_BYTES + 2 * MIB);
const OLD = Buffer.from("the good old contents");
/** The status also says that another attempt may succeed. */
const LATER = { code: "HS_VAULT_IO", status: 503 };

let pool: FilePool;
beforeEach(async () => {
  pool = new FilePool();
  await pool.store("file", OLD);
});
afterEach(() => pool.close());

function begin(length: number): Promise<Upload> {
  const plan = { folder: "f", path: "file", type: "text/plain", length, details: {} };
  return pool.write((db, commit) => pool.files.uploads.begin(db, commit, plan));
}

const receivedOf = async ({ id }: Upload): Promise<number> =>
  (await pool.read((db) => pool.files.uploads.find(db, id)))?.received ?? -1;

/** Continues like a client that has asked for the offset. */
async function goOn(upload: Upload, bytes: Buffer): Promise<void> {
  const offset = await receivedOf(upload);
  await pool.files.uploads.append(upload.id, streamOf(bytes.subarray(offset), PIECE_BYTES), { offset });
}

async function expectFile(bytes: Buffer): Promise<void> {
  expect((await pool.bytesOf("file"))?.equals(bytes)).toBe(true);
}

/** Damages the spool when it holds the whole part, before the vault reads it. */
async function harmSpool(harm: (file: string) => void): Promise<void> {
  pool.vault.once("put", { type: "hang" });
  await until(() => pool.vault.hanging === 1);
  for (const name of readdirSync(pool.spoolFolder)) harm(join(pool.spoolFolder, name));
  pool.vault.release();
}

test("the cleaner keeps a deleted content while an upload sends it again", async () => {
  await pool.remove("file");
  const upload = await begin(OLD.length);
  // The upload has found the part in the state, and now checks it in the vault.
  pool.vault.once("get", { type: "hang" });
  const sending = goOn(upload, OLD);
  await until(() => pool.vault.hanging === 1);
  await pool.pass(2 * GRACE_MS);
  expect(await pool.objects()).toHaveLength(1);
  pool.vault.release();
  await sending;
  await expectFile(OLD);
});

describe("a host whose local disk takes no file", () => {
  const bytes = BYTES.subarray(0, 300_000);
  beforeEach(() => {
    rmSync(pool.spoolFolder, { recursive: true });
    writeFileSync(pool.spoolFolder, "no folder");
  });

  test("counts only the part of an upload that is in the vault, keeps the old file, and continues later", async () => {
    const upload = await begin(bytes.length);
    for (let tries = 0; tries < 2; tries += 1) {
      await expect(goOn(upload, bytes)).rejects.toMatchObject(LATER);
      expect(await receivedOf(upload)).toBeLessThan(bytes.length);
      await expectFile(OLD);
    }
    rmSync(pool.spoolFolder);
    await goOn(upload, bytes);
    await expectFile(bytes);
  });

  test("stores no file, and keeps the old one", async () => {
    await expect(pool.store("file", bytes)).rejects.toMatchObject(LATER);
    await expectFile(OLD);
    expect(await pool.objects()).toHaveLength(1);
  });
});

describe.each([
  ["is gone", (file: string) => rmSync(file)],
  ["has lost its end", (file: string) => truncateSync(file, 262_144)],
  ["has lost all", (file: string) => truncateSync(file, 0)],
])("a spooled part that %s before the vault has it", (_, harm) => {
  const bytes = BYTES.subarray(0, 300_000);

  test("does not count for an upload, which continues from its old offset", async () => {
    const upload = await begin(bytes.length);
    const harmed = harmSpool(harm);
    await expect(goOn(upload, bytes)).rejects.toMatchObject(LATER);
    await harmed;
    expect(await receivedOf(upload)).toBe(0);
    await expectFile(OLD);
    expect(await pool.objects()).toHaveLength(1);
    await goOn(upload, bytes);
    await expectFile(bytes);
  });

  test("does not become a file", async () => {
    const harmed = harmSpool(harm);
    await expect(pool.store("file", bytes)).rejects.toMatchObject(LATER);
    await harmed;
    await expectFile(OLD);
    expect(await pool.objects()).toHaveLength(1);
  });
});

test("an upload sends a part again when the vault no longer returns it", async () => {
  const upload = await begin(BYTES.length);
  const sent = BYTES.subarray(0, PART_BYTES + 1000);
  await expect(pool.files.uploads.append(upload.id, brokenAfter(sent), { offset: 0 })).rejects.toThrow("gone");
  const sha256 = createHash("sha256").update(sent.subarray(PART_BYTES)).digest("hex");
  const [last] = (await pool.objects()).filter((object) => object.sha256 === sha256);
  assert(last !== undefined, "the last part is in the vault");
  await pool.vault.remove(contentName(POOL, last));
  await pool.vault.put(contentName(POOL, last), Buffer.alloc(1000));
  await expect(goOn(upload, BYTES)).rejects.toMatchObject({
    code: "HS_UPLOAD_OFFSET",
    details: { received: PART_BYTES, found: sent.length },
  });
  await expectFile(OLD);
  pool.start();
  await goOn(upload, BYTES);
  await expectFile(BYTES);
  await pool.pass(GRACE_MS + CLEANED_MS);
  expect(await pool.objects()).toHaveLength(2);
});

test("an upload creates the spool folder again when it was deleted", async () => {
  rmSync(pool.spoolFolder, { recursive: true });
  await goOn(await begin(BYTES.length), BYTES);
  await expectFile(BYTES);
});

describeWith(["tmpfs"], "a host whose local disk becomes full", () => {
  let disk: SmallDisk;
  beforeEach(async () => {
    disk = await SmallDisk.mount(pool.spoolFolder, "12m");
  });
  afterEach(() => disk.end());

  /** Returns the bytes, and leaves only `room` bytes on the disk after `start` bytes. */
  async function* fillingDisk(bytes: Buffer, start: number, room: number): AsyncGenerator<Uint8Array, void, void> {
    yield* streamOf(bytes.subarray(0, start), PIECE_BYTES);
    disk.leave(room);
    yield* streamOf(bytes.subarray(start), PIECE_BYTES);
  }

  test.for([
    [2 * MIB, 0, 0],
    [2 * MIB, MIB, 10_000],
    [BYTES.length, PART_BYTES - 10_000, 0],
    [BYTES.length, PART_BYTES + MIB, 50_000],
  ] as const)(
    "keeps all that it counts of an upload of %i bytes when the disk fills up after %i, with room for %i more",
    async ([size, start, room]) => {
      const bytes = BYTES.subarray(0, size);
      const upload = await begin(size);
      const breaking = pool.files.uploads.append(upload.id, fillingDisk(bytes, start, room), { offset: 0 });
      await expect(breaking).rejects.toMatchObject(LATER);
      const received = await receivedOf(upload);
      expect(received).toBeGreaterThan(start - PIECE_BYTES);
      expect(received).toBeLessThan(size);
      disk.leave(0);
      await expect(goOn(upload, bytes)).rejects.toMatchObject(LATER);
      expect(await receivedOf(upload)).toBe(received);
      await expectFile(OLD);
      disk.makeRoom();
      await goOn(upload, bytes);
      await expectFile(bytes);
    },
  );

  test("stores no file, and removes the parts that it had stored", async () => {
    const filling = fillingDisk(BYTES, PART_BYTES + MIB, 0);
    await expect(pool.files.store(filling)).rejects.toMatchObject(LATER);
    await expectFile(OLD);
    expect(await pool.objects()).toHaveLength(1);
    disk.makeRoom();
    await pool.store("file", BYTES);
    await expectFile(BYTES);
  });
});
