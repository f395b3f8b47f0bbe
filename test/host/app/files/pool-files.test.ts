import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { Readable } from "node:stream";
import { finished } from "node:stream/promises";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { PART_BYTES } from "../../../../host/app/files/split-stream.ts";
import { HotspareError } from "../../../../shared/errors.ts";
import type { Sha256 } from "../../../../shared/ids.ts";
import { epoch } from "../../../../shared/position.ts";
import { contentName } from "../../../../shared/vault/layout.ts";
import { POOL, allOf, brokenAfter, CLEANED_MS, FilePool, GRACE_MS, streamOf } from "./file-pool.ts";

const LARGE = randomBytes(2 * PART_BYTES + 12_345);
const text = (value: string): Buffer => Buffer.from(value);
const hashOf = (bytes: Uint8Array): string => createHash("sha256").update(bytes).digest("hex");

let pool: FilePool;
beforeEach(() => {
  pool = new FilePool();
});
afterEach(() => pool.close());

test("a pool without files opens no vault for them, however long it serves", async () => {
  await pool.pass(CLEANED_MS);
  expect(pool.isVaultOpen).toBe(false);
});

describe("the content of a file", () => {
  test.for([0, 1, 300_000, PART_BYTES - 1, PART_BYTES, PART_BYTES + 1, LARGE.length])(
    "with %i bytes is read as it was stored, and is named by its SHA-256",
    async (size) => {
      const bytes = LARGE.subarray(0, size);
      const entry = await pool.store("a", bytes);
      expect(entry).toMatchObject({ bytes: size, sha256: hashOf(bytes), path: "a", type: "text/plain" });
      expect((await pool.bytesOf("a"))?.equals(bytes)).toBe(true);
      expect(await pool.objects()).toHaveLength(Math.max(1, Math.ceil(size / PART_BYTES)));
    },
  );

  test.for([
    [0, 1],
    [PART_BYTES - 2, PART_BYTES + 2],
    [PART_BYTES, 2 * PART_BYTES],
    [LARGE.length - 5, LARGE.length],
    [5, LARGE.length + 99],
    [7, 7],
  ])("is read from byte %i to byte %i as asked", async ([start = 0, end = 0]) => {
    const entry = await pool.store("a", LARGE);
    const found = await allOf(pool.files.read(entry, { start, end }));
    expect(found.equals(LARGE.subarray(start, end))).toBe(true);
  });

  test("keeps the error of a reader that gives up, as pipeline does for a client that has left", async () => {
    const stream = Readable.from(pool.files.read(await pool.store("a", LARGE)), { objectMode: false });
    await once(stream, "readable");
    await expect(finished(stream.destroy(new Error("the client has left")))).rejects.toThrow("the client has left");
  });

  test("is stored once, whoever sends it, also as part of a larger file", async () => {
    await pool.store("a", LARGE);
    await pool.store("b", LARGE);
    await pool.store("c", LARGE.subarray(0, PART_BYTES));
    expect(await pool.objects()).toHaveLength(3);
  });

  test("is refused, and leaves nothing, when it is larger than accepted", async () => {
    const refused = pool.files.store(streamOf(LARGE), { maxBytes: LARGE.length - 1 });
    await expect(refused).rejects.toMatchObject({ code: "HS_FILE_TOO_LARGE" });
    expect(await pool.objects()).toEqual([]);
  });

  test("leaves nothing when the client goes away in the middle", async () => {
    await expect(pool.files.store(brokenAfter(LARGE))).rejects.toThrow("the client is gone");
    expect(await pool.objects()).toEqual([]);
  });

  test("counts as refused after three failures of the vault, for a minute or until one is stored", async () => {
    const reasonAfterFailure = async (): Promise<string | undefined> => {
      pool.vault.once("put", { type: "ENOSPC" });
      await expect(pool.store("a", text("x"))).rejects.toThrow("full");
      return pool.files.refused.reason?.code;
    };
    await expect(pool.files.store(brokenAfter(text("x")))).rejects.toThrow("the client is gone");
    for (const code of [undefined, undefined, "HS_VAULT_FULL"]) expect(await reasonAfterFailure()).toBe(code);
    await pool.pass(60_000);
    expect(pool.files.refused.reason).toBeNull();
    expect(await reasonAfterFailure()).toBe("HS_VAULT_FULL");
    await pool.store("a", text("x"));
    expect(pool.files.refused.reason).toBeNull();
  });

  test("counts as refused at once if rights are missing, because the pool of a server soon moves on", async () => {
    const error = new HotspareError("HS_VAULT_IO", { action: "make", name: "a", reason: "EACCES" });
    vi.spyOn(pool.vault, "put").mockResolvedValue({ type: "refused", error });
    await expect(pool.store("a", text("x"))).rejects.toBe(error);
    expect(pool.files.refused.reason).toBe(error);
  });

  test("is refused while the vault is full, and accepted later", async () => {
    pool.vault.once("put", { type: "ENOSPC" });
    await expect(pool.store("a", text("x"))).rejects.toMatchObject({ code: "HS_VAULT_FULL" });
    expect(await pool.find("a")).toBeNull();
    expect((await pool.store("a", text("x"))).bytes).toBe(1);
  });

  test.for(["lost reply", "exists after own success"] as const)(
    'counts as stored after a put with "%s" once it was read back',
    async (type) => {
      pool.vault.once("put", { type });
      await pool.store("a", text("x"));
      expect(await pool.bytesOf("a")).toEqual(text("x"));
    },
  );
});

describe("a damaged content of a file", () => {
  const damage = (): void => pool.vault.once("get", { type: "flipped bit", bit: 3 });

  test("is never delivered whole, because the last bytes wait for the comparison", async () => {
    const entry = await pool.store("a", LARGE.subarray(0, 400_000));
    damage();
    const given: Buffer[] = [];
    const reading = (async () => {
      for await (const chunk of pool.files.read(entry)) given.push(chunk);
    })();
    await expect(reading).rejects.toMatchObject({ code: "HS_FILE_DAMAGED" });
    expect(Buffer.concat(given).length).toBeLessThan(entry.bytes);
  });

  test.for([0, 3])("gives no byte to a client that might resume, beside %i slow downloads", async (others) => {
    const entry = await pool.store("a", LARGE.subarray(0, PART_BYTES));
    const first = (): Promise<unknown> => pool.files.read(entry).next();
    for (let count = 0; count < others; count += 1) await first();
    damage();
    await expect(first()).rejects.toMatchObject({ code: "HS_FILE_DAMAGED" });
    expect((await pool.bytesOf("a"))?.equals(LARGE.subarray(0, PART_BYTES))).toBe(true);
  });

  test("gives no byte that went wrong between two reads of its part", async () => {
    const entry = await pool.store("a", LARGE.subarray(0, PART_BYTES));
    for (let count = 0; count < 2; count += 1) await pool.files.read(entry).next();
    const given: Buffer[] = [];
    const reading = (async () => {
      for await (const chunk of pool.files.read(entry)) if (given.push(chunk) === 1) damage();
    })();
    await expect(reading).rejects.toMatchObject({ code: "HS_FILE_DAMAGED" });
    const got = Buffer.concat(given);
    expect(got.equals(LARGE.subarray(0, got.length))).toBe(true);
  });

  test("is repaired for all its files when any client sends the same bytes again", async () => {
    await pool.store("a", text("precious"));
    const [damaged] = await pool.objects();
    damage();
    await pool.store("b", text("precious"));
    const now = (await pool.objects()).filter(({ number }) => number !== damaged?.number);
    expect(now).toHaveLength(1);
    await pool.pass(GRACE_MS);
    expect(await pool.objects()).toEqual(now);
    expect(await pool.bytesOf("a")).toEqual(text("precious"));
  });
});

describe("the primary reports a lost content", () => {
  const lose = async (): Promise<string> => {
    const name = contentName(POOL, (await pool.objects())[0]!);
    await pool.vault.remove(name);
    await pool.pass(GRACE_MS);
    return name;
  };

  test.for([
    ["stores it again", () => pool.store("b", text("precious"))],
    ["deletes its file", () => pool.remove("a")],
  ] as const)("before anybody reads it, until a client %s", async ([, repair]) => {
    await pool.store("a", text("precious"));
    await pool.pass(GRACE_MS);
    expect(pool.files.watch.lost).toBeNull();
    const first = await lose();
    expect(pool.files.watch.lost).toEqual({ count: 1, first });
    await repair();
    await pool.pass(GRACE_MS / 2);
    expect(pool.files.watch.lost).toBeNull();
  });

  test("among more than one page of them", async () => {
    await Promise.all(Array.from({ length: 520 }, (_, index) => pool.store(`${index}`, text(`${index}`))));
    for (const object of await pool.objects()) await pool.vault.remove(contentName(POOL, object));
    await pool.pass(GRACE_MS);
    expect(pool.files.watch.lost?.count).toBe(520);
  });

  test.for(["get", "list"] as const)("as denied, while the vault forbids %s", async (call) => {
    await pool.store("a", text("precious"));
    const error = new HotspareError("HS_VAULT_IO", { action: call, name: "a", reason: "EACCES" });
    const denial = vi.spyOn(pool.vault, call).mockRejectedValue(error);
    await pool.bytesOf("a").catch(() => null);
    await pool.pass(GRACE_MS);
    expect(pool.files.watch.lost).toEqual({ count: 1, first: error.message, isDenied: true });
    denial.mockRestore();
    await pool.pass(GRACE_MS);
    expect(pool.files.watch.lost).toBeNull();
  });

  test("not after a single bad read", async () => {
    await pool.store("a", text("precious"));
    pool.vault.once("get", { type: "flipped bit", bit: 3 });
    await expect(pool.bytesOf("a")).rejects.toMatchObject({ code: "HS_FILE_DAMAGED" });
    await pool.pass(GRACE_MS);
    expect(pool.files.watch.lost).toBeNull();
  });
});

describe("the file entries of a pool", () => {
  test("change together with the rest of a write, or not at all", async () => {
    const content = await pool.files.store(streamOf(text("x")));
    const failing = pool.write((db, commit) => {
      pool.files.put(db, commit, { folder: "f", path: "a", type: "t" }, content);
      throw new Error("no");
    });
    await expect(failing).rejects.toThrow("no");
    expect(await pool.find("a")).toBeNull();
    await pool.put("a", content);
    expect(await pool.bytesOf("a")).toEqual(text("x"));
  });

  test("are listed in the order of their paths, without deleted ones", async () => {
    for (const path of ["b", "a/2", "a/1", "c"]) await pool.store(path, text(path));
    await pool.remove("b");
    const page = { from: "a", after: "a/1", limit: 10 };
    expect(await pool.read((db) => [...pool.files.list(db, "f", page)].map(({ path }) => path))).toEqual(["a/2", "c"]);
  });

  test("are cleared in portions for a whole folder, with the unfinished uploads into it", async () => {
    for (const path of ["a", "b", "c"]) await pool.store(path, text(path));
    const plan = { folder: "f", path: "u", type: "t", length: 9, details: {} };
    await pool.write((db, commit) => pool.files.uploads.begin(db, commit, plan));
    const clear = (): Promise<boolean> => pool.write((db, commit) => pool.files.clear(db, commit, "f", 2));
    expect([await clear(), await clear(), await clear()]).toEqual([false, false, true]);
    await pool.pass(GRACE_MS + CLEANED_MS);
    expect(await pool.objects()).toEqual([]);
  });
});

describe("the cleaning of file contents", () => {
  test("removes a content only after no file has had it for the time of grace", async () => {
    const entry = await pool.store("a", LARGE);
    await pool.store("b", LARGE.subarray(0, PART_BYTES));
    await pool.remove("a");
    await pool.pass(GRACE_MS - 1000);
    expect((await allOf(pool.files.read(entry))).equals(LARGE)).toBe(true);
    await pool.pass(CLEANED_MS);
    expect(await pool.objects()).toHaveLength(1);
    expect((await pool.bytesOf("b"))?.equals(LARGE.subarray(0, PART_BYTES))).toBe(true);
  });

  test.for([5, LARGE.length])(
    "keeps a deleted content of %i bytes that was sent again, until its write",
    async (size) => {
      const bytes = LARGE.subarray(0, size);
      await pool.store("a", bytes);
      await pool.remove("a");
      const content = await pool.files.store(streamOf(bytes));
      await pool.pass(2 * GRACE_MS);
      await pool.put("b", content);
      expect((await pool.bytesOf("b"))?.equals(bytes)).toBe(true);
      await pool.remove("b");
      await pool.pass(CLEANED_MS);
      expect(await pool.objects()).toEqual([]);
    },
  );

  test("keeps the first parts of a deleted content while a slow client sends the rest again", async () => {
    await pool.store("a", LARGE);
    await pool.remove("a");
    async function* slowly(): AsyncGenerator<Uint8Array> {
      yield* streamOf(LARGE.subarray(0, PART_BYTES + 1));
      await pool.pass(CLEANED_MS);
      yield* streamOf(LARGE.subarray(PART_BYTES + 1));
    }
    await pool.put("b", await pool.files.store(slowly()));
    expect((await pool.bytesOf("b"))?.equals(LARGE)).toBe(true);
  });

  test("removes a content that was stored but never given a path, which cannot be used afterwards", async () => {
    const content = await pool.files.store(streamOf(text("x")));
    await pool.pass(CLEANED_MS);
    expect(await pool.objects()).toEqual([]);
    await expect(pool.put("a", content)).rejects.toMatchObject({ code: "HS_FILE_EXPIRED" });
  });

  test("removes in the next term what a crash left without a path", async () => {
    await pool.store("kept", text("kept"));
    const lost = await pool.files.store(streamOf(text("lost")));
    pool.start();
    await expect(pool.put("a", lost)).rejects.toMatchObject({ code: "HS_FILE_EXPIRED" });
    await pool.pass(CLEANED_MS);
    expect(await pool.objects()).toHaveLength(1);
    expect(await pool.bytesOf("kept")).toEqual(text("kept"));
  });
});

test("the cleaning of file contents keeps objects of its own and later terms, so that a deposed host does no harm", async () => {
  await pool.store("own", text("own"));
  const [{ epoch: own } = { epoch: epoch(0) }] = await pool.objects();
  const strange = [own - 1, own, own + 1].map((at) => ({
    sha256: "ab".repeat(32) as Sha256,
    epoch: epoch(at),
    number: 1,
  }));
  for (const object of strange) await pool.vault.put(contentName(POOL, object), text("x"));
  await pool.pass(CLEANED_MS);
  expect((await pool.objects()).map((object) => object.epoch - own).toSorted((one, other) => one - other)).toEqual([
    0, 0, 1,
  ]);
});

describe("an upload", () => {
  const plan = { folder: "f", path: "up", type: "image/png", length: LARGE.length, details: { name: "n" } };
  const begin = (more: Partial<typeof plan> = {}) =>
    pool.write((db, commit) => pool.files.uploads.begin(db, commit, { ...plan, ...more }));

  test("continues at the next primary wherever it broke off, with the same content as if sent at once", async () => {
    const { id } = await begin();
    const { uploads } = pool.files;
    const first = PART_BYTES + 5;
    await expect(uploads.append(id, brokenAfter(LARGE.subarray(0, first)), { offset: 0 })).rejects.toThrow("gone");
    pool.start();
    expect(await pool.read((db) => pool.files.uploads.find(db, id))).toMatchObject({
      received: first,
      details: { name: "n" },
    });
    const { upload, file } = await pool.files.uploads.append(id, streamOf(LARGE.subarray(first)), { offset: first });
    expect(upload).toMatchObject({ received: LARGE.length, content: { sha256: hashOf(LARGE) } });
    expect(file).toMatchObject({ path: "up", type: "image/png", sha256: hashOf(LARGE) });
    expect((await pool.bytesOf("up"))?.equals(LARGE)).toBe(true);
    await pool.store("at once", LARGE);
    await pool.pass(GRACE_MS + CLEANED_MS);
    expect(await pool.objects()).toHaveLength(3);
  });

  test("is refused at a wrong offset, and the error names the right one", async () => {
    const { id } = await begin();
    const wrong = pool.files.uploads.append(id, streamOf(text("x")), { offset: 4 });
    await expect(wrong).rejects.toMatchObject({ code: "HS_UPLOAD_OFFSET", details: { received: 0 } });
  });

  test("accepts data from one client at a time", async () => {
    const { id } = await begin();
    const { uploads } = pool.files;
    const slow = uploads.append(id, streamOf(LARGE), { offset: 0 });
    await expect(uploads.append(id, streamOf(text("x")), { offset: 0 })).rejects.toMatchObject({
      code: "HS_UPLOAD_BUSY",
    });
    expect((await slow).upload.received).toBe(LARGE.length);
  });

  test("is complete at once, as an empty file, when its length is 0", async () => {
    const { id } = await begin({ length: 0 });
    const { file } = await pool.files.uploads.append(id, streamOf(text("")), { offset: 0 });
    expect(file?.bytes).toBe(0);
  });

  test("is forgotten, with its parts, when no client continues it for a day", async () => {
    const { id } = await begin();
    await pool.files.uploads.append(id, streamOf(text("some")), { offset: 0 });
    await pool.pass(25 * 60 * 60_000);
    expect(await pool.read((db) => pool.files.uploads.find(db, id))).toBeNull();
    expect(await pool.objects()).toEqual([]);
  });

  test("keeps its content without a path until a write gives it one", async () => {
    const { id } = await pool.write((db, commit) =>
      pool.files.uploads.begin(db, commit, { ...plan, path: null, length: 4 }),
    );
    const { upload, file } = await pool.files.uploads.append(id, streamOf(text("four")), { offset: 0 });
    expect(file).toBeNull();
    pool.start();
    await pool.pass(GRACE_MS + CLEANED_MS);
    await pool.put("later", upload.content ?? { sha256: "", bytes: 0 });
    expect(await pool.bytesOf("later")).toEqual(text("four"));
  });

  test("can begin with contents that are stored already", async () => {
    const beginning = await pool.files.store(streamOf(LARGE.subarray(0, 100)));
    const { id, received } = await pool.write((db, commit) => pool.files.uploads.begin(db, commit, plan, beginning));
    expect(received).toBe(100);
    const { file } = await pool.files.uploads.append(id, streamOf(LARGE.subarray(100)), { offset: 100 });
    expect(file?.sha256).toBe(hashOf(LARGE));
  });
});
