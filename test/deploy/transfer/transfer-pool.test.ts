/** Copies a pool to another vault with real folders and the real reader, and interrupts it at every possible place. */
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { beforeEach, describe, expect, it } from "vitest";
import { followHistory } from "../../../host/backup/follow-history.ts";
import { transferPool, type TransferOptions } from "../../../deploy/cli/transfer/transfer-pool.ts";
import { fenceHistory } from "../../../deploy/cli/vault-reader/fence-history.ts";
import { takeoverHistory } from "../../../deploy/cli/vault-reader/takeover-history.ts";
import { verifyPool } from "../../../deploy/cli/vault-reader/verify-pool.ts";
import { hashImage } from "../../../host/checkpoint/inspect-image.ts";
import { HotspareError, isHotspareError } from "../../../shared/errors.ts";
import { parseNodeId, parsePoolId } from "../../../shared/ids.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { sha256 } from "../../../shared/hash.ts";
import { epoch, slot } from "../../../shared/position.ts";
import { contentName, recordName } from "../../../shared/vault/layout.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { FaultyVault } from "../../faulty-vault.ts";
import { add, Cluster, POOL } from "../../host/replica/cluster.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { until } from "../../until.ts";
import { filesBelow } from "../import-export/pool-on-disk.ts";
import { flipByte, RestingPool } from "../pool/resting-pool.ts";

const folder = temporaryFolder();
let here: string;
let source: RestingPool;
/** This cluster's vault, with nothing in it. */
let target: RestingPool;

const fresh = (name: string): string => join(here, name);

beforeEach(async () => {
  here = mkdtempSync(join(folder, "transfer-"));
  source = await RestingPool.cleaned(fresh("other"));
  target = new RestingPool(fresh("own"));
});

const transfer = (changes: Partial<TransferOptions> & { vault?: Vault } = {}) =>
  transferPool({
    from: source.folder,
    pool: POOL,
    to: { vault: changes.vault ?? target.vault, directory: target.directory },
    clock: systemClock,
    progress: () => undefined,
    ...changes,
  });

const codeOf = async (run: Promise<unknown>): Promise<string> => {
  const error: unknown = await run.then(
    () => null,
    (thrown: unknown) => thrown,
  );
  if (error === null) return "none";
  if (isHotspareError(error)) return `${error.code}: ${error.message}`;
  throw error;
};

/** Returns the pool as the reader of `restore` sees it, which is that of a standby. */
async function follow(vault: Vault, pool = POOL) {
  const work = mkdtempSync(join(here, "follow-"));
  return followHistory({ vault, pool, folder: work, goal: null, clock: systemClock, progress: () => undefined });
}

const poolFiles = (directory: string, pool = "main"): Record<string, string> => {
  const root = join(directory, "pools", pool);
  if (!existsSync(root)) return {};
  const names = readdirSync(root, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
  const paths = names.map((entry) => join(entry.parentPath, entry.name));
  return Object.fromEntries(paths.map((path) => [path.slice(root.length + 1), readFileSync(path).toString("base64")]));
};

/** A vault that accepts this many puts; then the copy ends as if it was killed. */
function cutAfter(puts: number): FaultyVault {
  const vault = new FaultyVault(target.vault);
  for (let n = 0; n < puts; n += 1) vault.once("put", { type: "slow", until: Promise.resolve() });
  vault.always("put", { type: "ENOSPC" });
  return vault;
}

describe("a pool that rests", () => {
  it("is carried over although a host has noted a large commit", async () => {
    mkdirSync(join(source.folder, "large"));
    expect(await transfer()).toMatchObject({ records: 8 });
  });

  it("is carried over whole, to the byte, and stays as it was where it came from", async () => {
    const before = filesBelow(source.directory);
    const result = await transfer();
    expect(result).toMatchObject({
      pool: "main",
      cluster: "elsewhere",
      from: { directory: source.directory, pool: "main" },
      records: 8,
      checkpoints: 2,
      contents: 2,
      receipts: 2,
      written: 16,
      leftBehind: [],
    });
    expect(result.head).toEqual(source.chain.head);
    expect(result.head.fence).toMatchObject({ epoch: 2, owner: "host-b" });
    expect(poolFiles(target.directory)).toEqual(poolFiles(source.directory));
    expect(filesBelow(source.directory)).toEqual(before);
    const followed = await follow(target.vault);
    expect(followed.head).toEqual(source.chain.head);
    expect(hashImage(followed.file)).toBe(hashImage((await follow(source.vault)).file));
  });

  it("is carried over with its whole journal if it has no checkpoint", async () => {
    source = await RestingPool.whole(fresh("uncleaned"));
    expect(await transfer()).toMatchObject({ records: 6, checkpoints: 0, written: 6 });
    expect((await follow(target.vault)).head).toEqual(source.chain.head);
  });

  it("is found in a whole vault by its name there, and through a link to its folder", async () => {
    expect(await transfer({ from: source.directory })).toMatchObject({ written: 16 });
    const from = `${source.directory}/`;
    expect(await transfer({ from, fromPool: POOL, pool: parsePoolId("orders") })).toMatchObject({ written: 16 });
    symlinkSync(source.folder, fresh("link"));
    const linked = await transfer({ from: fresh("link"), pool: parsePoolId("search") });
    expect(linked).toMatchObject({ written: 16, from: { directory: source.directory, pool: "main" } });
  });

  it("is streamed: an image of any size is never in memory", async () => {
    const put: Vault["put"] = (name, content) => {
      expect(content instanceof Uint8Array, name).toBe(!name.endsWith(".zst"));
      return target.vault.put(name, content);
    };
    const ranges: number[] = [];
    const get: Vault["get"] = (name, range) => {
      if (name.endsWith(".zst")) ranges.push(range.maxBytes);
      return target.vault.get(name, range);
    };
    await transfer({ vault: Object.assign(new FaultyVault(target.vault), { put, get }) });
    expect(ranges.length).toBeGreaterThan(0);
    expect(Math.max(...ranges)).toBeLessThanOrEqual(4 * 1024 * 1024);
  });

  it("needs no write when it is carried over a second time", async () => {
    await transfer();
    const before = filesBelow(target.folder);
    expect(await transfer()).toMatchObject({ records: 8, written: 0 });
    expect(filesBelow(target.folder)).toEqual(before);
  });

  it("keeps its records and checkpoints under another name, and its receipts get the new name", async () => {
    const orders = parsePoolId("orders");
    await transfer({ pool: orders });
    const [from, to] = [poolFiles(source.directory), poolFiles(target.directory, "orders")];
    const ofJournal = (files: Record<string, string>) =>
      Object.fromEntries(Object.entries(files).filter(([name]) => !name.startsWith("receipts/")));
    expect(ofJournal(to)).toEqual(ofJournal(from));
    expect(Object.keys(to)).toEqual(Object.keys(from));
    expect((await follow(target.vault, orders)).head).toEqual(source.chain.head);
    const { fences } = await fenceHistory({ vault: target.vault, pool: orders });
    const takeovers = await takeoverHistory({ vault: target.vault, pool: orders, fences });
    expect(takeovers).toMatchObject([
      { epoch: 2, owner: "host-b", receipt: { type: "receipt" }, deposedEnd: { type: "receipt" }, tookMs: 31 },
      { epoch: 1, owner: "host-a", receipt: { type: "missing" } },
    ]);
    expect(await verifyPool({ vault: target.vault, pool: orders })).toMatchObject({
      problems: [],
      damagedReceipts: [],
    });
    expect(await transfer({ pool: orders })).toMatchObject({ written: 0 });
  });

  it("leaves a receipt behind that cannot be read, and names it", async () => {
    const name = "pools/main/receipts/0000000000000002.json";
    rmSync(join(source.directory, name));
    writeFileSync(join(source.directory, name), "{ torn");
    expect(await transfer()).toMatchObject({ receipts: 1, leftBehind: [name] });
    expect(existsSync(join(target.directory, name))).toBe(false);
  });

  it("tells how far it is, by bytes that only grow", async () => {
    const copied: number[] = [];
    const { bytes } = await transfer({
      progress: (text, done, total) => {
        if (!text.startsWith("copying")) return;
        copied.push(done);
        expect(done).toBeLessThanOrEqual(total);
      },
    });
    expect(copied).toEqual(copied.toSorted((one, other) => one - other));
    expect(copied.at(-1)).toBe(bytes);
  });
});

describe("a pool that is not right, or does not rest, is refused before anything is written", () => {
  const checkpoint = (at: number, ending: string): string => {
    const checkpoints = join(source.folder, "checkpoints");
    const name = readdirSync(checkpoints).find(
      (found) => found.startsWith(String(at).padStart(16, "0")) && found.endsWith(ending),
    );
    return join(checkpoints, name ?? "none");
  };
  const cases: [string, () => unknown, RegExp][] = [
    [
      "a record that is missing",
      () => rmSync(source.path(10)),
      /^HS_IMPORT_REFUSED: .*Record 10 of pool main.*\(HS_RECORD_MISSING\)/,
    ],
    [
      "the last record missing",
      () => rmSync(source.path(12)),
      /^HS_IMPORT_REFUSED: .*slot 11, is a batch of host-b in epoch 2. A host may still serve the pool: export it first/,
    ],
    [
      "a fence missing",
      () => rmSync(source.path(1)),
      /^HS_IMPORT_REFUSED: .*a later fence refers to it, but it is missing.*\(HS_RECORD_INVALID\)/,
    ],
    [
      "a record with a wrong bit",
      () => flipByte(source.path(11)),
      /^HS_IMPORT_REFUSED: .*0011 is invalid: its checksum is wrong.*\(HS_RECORD_INVALID\)/,
    ],
    [
      "a newest image with a wrong bit",
      () => flipByte(checkpoint(9, ".zst")),
      /^HS_IMPORT_REFUSED: .*0009-.*\(HS_CHECKPOINT_INVALID\)/,
    ],
    [
      "an image that is gone",
      () => rmSync(checkpoint(9, ".zst")),
      /^HS_IMPORT_REFUSED: .*its image is missing.*\(HS_CHECKPOINT_INVALID\)/,
    ],
    [
      "a manifest with a wrong bit",
      () => flipByte(checkpoint(9, ".json")),
      /^HS_IMPORT_REFUSED: .*\(HS_CHECKPOINT_INVALID\)/,
    ],
    [
      "no checkpoint where records were cleaned",
      () => ["7", "9"].forEach((at) => rmSync(checkpoint(Number(at), ".json"))),
      /^HS_IMPORT_REFUSED: .*Record 2 .*\(HS_RECORD_MISSING\)/,
    ],
    [
      "records after the last checkpoint gone",
      () => [10, 11, 12].forEach((at) => rmSync(source.path(at))),
      /^HS_IMPORT_REFUSED: .*slot 9, is a batch/,
    ],
    [
      "the record of the checkpoint gone, too",
      () => [9, 10, 11, 12].forEach((at) => rmSync(source.path(at))),
      /^HS_IMPORT_REFUSED: .*slot 9, is missing/,
    ],
    [
      "a fence after the release",
      () => (source.chain.fence("host-c"), source.putNewest()),
      /^HS_IMPORT_REFUSED: .*slot 13, is a fence of host-c in epoch 3/,
    ],
    [
      "a release that names a successor",
      () => (
        source.chain.fence("host-c"),
        source.putNewest().then(() => (source.chain.release(parseNodeId("host-a")), source.putNewest()))
      ),
      /^HS_IMPORT_REFUSED: .*is a release in favour of host-a of host-c in epoch 3/,
    ],
    [
      "nothing in it",
      () => (rmSync(source.folder, { recursive: true }), mkdirSync(source.folder)),
      /^HS_IMPORT_REFUSED: .*it has no records and no checkpoints/,
    ],
    [
      "a folder of a newer program",
      () => mkdirSync(join(source.folder, "queue")),
      /^HS_IMPORT_REFUSED: .*it contains queue, which this program does not know/,
    ],
  ];
  it.each(cases)("%s", async (_, spoil, expected) => {
    await spoil();
    const before = filesBelow(source.directory);
    expect(await codeOf(transfer())).toMatch(expected);
    expect(poolFiles(target.directory)).toEqual({});
    expect(filesBelow(source.directory)).toEqual(before);
  });

  it("a place where no pool is, and this cluster's own vault", async () => {
    expect(await codeOf(transfer({ from: fresh("nowhere") }))).toMatch(
      /^HS_USAGE: .*neither a vault nor a pool's folder/,
    );
    expect(await codeOf(transfer({ from: fresh("nowhere/pools/main") }))).toMatch(/^HS_USAGE: .*there is no folder/);
    expect(await codeOf(transfer({ from: source.directory, pool: parsePoolId("other") }))).toMatch(
      /^HS_USAGE: .*no folder/,
    );
    cpSync(source.folder, target.folder, { recursive: true });
    expect(await codeOf(transfer({ from: target.folder, pool: parsePoolId("twin") }))).toMatch(
      /^HS_USAGE: .*own vault/,
    );
    expect(existsSync(join(target.directory, "pools/twin"))).toBe(false);
  });

  it("a pool that a host serves over there meanwhile", async () => {
    const serving = source.chain.fence("host-c");
    const progress = (text: string): void => {
      if (text.startsWith("copying")) void source.vault.put(recordName(POOL, slot(13)), serving.bytes);
    };
    expect(await codeOf(transfer({ progress }))).toMatch(
      /^HS_IMPORT_REFUSED: .*record 13 appeared after the release at slot 12/,
    );
  });
});

describe("a transfer into a vault that has files under the pool's name", () => {
  it("names a file with other contents before it writes anything", async () => {
    await target.vault.put(recordName(POOL, slot(10)), Buffer.from("something else"));
    const before = poolFiles(target.directory);
    expect(await codeOf(transfer())).toMatch(
      /^HS_IMPORT_OCCUPIED: .*journal\/\S*0010 is in this vault with other contents/,
    );
    expect(poolFiles(target.directory)).toEqual(before);
  });

  it("names an image with other contents, too", async () => {
    const name = readdirSync(join(source.folder, "checkpoints")).find((found) => found.endsWith(".zst"))!;
    mkdirSync(join(target.folder, "checkpoints"), { recursive: true });
    cpSync(join(source.folder, "checkpoints", name), join(target.folder, "checkpoints", name));
    flipByte(join(target.folder, "checkpoints", name));
    expect(await codeOf(transfer())).toMatch(new RegExp(`^HS_IMPORT_OCCUPIED: .*${name} is in this vault with other`));
    expect(Object.keys(poolFiles(target.directory))).toEqual([`checkpoints/${name}`]);
  });

  it("cleans nothing up after a pool that went on here", async () => {
    await transfer();
    const fence = source.chain.fence("host-x");
    await target.vault.put(recordName(POOL, slot(13)), fence.bytes);
    await target.vault.remove(recordName(POOL, slot(8)));
    expect(await codeOf(transfer())).toMatch(
      /^HS_IMPORT_OCCUPIED: .*the same pool up to slot 13, and .* is an older copy that ends at slot 12/,
    );
    expect(existsSync(join(target.directory, recordName(POOL, slot(8))))).toBe(false);
  });

  it("accepts a file that the other cluster has deleted since", async () => {
    const deleted = contentName(POOL, { sha256: sha256("a film"), epoch: epoch(1), number: 7 });
    await target.vault.put(deleted, Buffer.from("a film"));
    expect(await transfer({ dryRun: true })).toMatchObject({ contents: 2, written: 16 });
    expect(await transfer()).toMatchObject({ contents: 2, written: 16 });
    expect((await follow(target.vault)).head).toEqual(source.chain.head);
  });

  it("notices a file that another program writes meanwhile", async () => {
    const late = new FaultyVault(target.vault);
    const first = recordName(POOL, slot(1));
    let written = false;
    const progress = (text: string): void => {
      if (!text.startsWith("copying") || written) return;
      written = true;
      void target.vault.put(first, Buffer.from("a host that found nothing here"));
    };
    expect(await codeOf(transfer({ vault: late, progress }))).toMatch(
      /^HS_IMPORT_OCCUPIED: .*0001 is in this vault with other/,
    );
    expect(late.calls.filter((call) => call.startsWith("put")).at(-1)).toBe(`put ${first}`);
  });
});

describe("a transfer that is cut short after any put", () => {
  const shapes: [string, (directory: string) => Promise<RestingPool>][] = [
    ["of a cleaned pool", (directory) => RestingPool.cleaned(directory)],
    ["of one with a void fence", (directory) => RestingPool.withVoidFence(directory)],
    ["of a journal that is there from its beginning", (directory) => RestingPool.whole(directory)],
  ];
  it.each(shapes)("%s is no shorter history to any reader, and the next run goes on", async (_, make) => {
    source = await make(fresh("cut"));
    const { head } = source.chain;
    const found: string[] = [];
    let result = null;
    for (let puts = 0; result === null; puts = 1) {
      const vault = cutAfter(puts);
      result = await transfer({ vault }).catch((error: unknown) => {
        if (!(error instanceof HotspareError) || error.code !== "HS_VAULT_FULL") throw error;
        return null;
      });
      const read = await follow(target.vault).catch((error: unknown) => error);
      if (isHotspareError(read)) found.push(read.code);
      else {
        expect(read).toMatchObject({ head });
        found.push("whole");
      }
    }
    // First nothing, then a pool with missing parts, and only then the complete one, but never a shorter one.
    expect(found.join(" ")).toMatch(/^HS_RESTORE_FAILED (?:HS_RECORD_MISSING )+whole(?: whole)*$/);
    expect(found.length).toBe(Object.keys(poolFiles(source.directory)).length + 1);
    expect(result).toMatchObject({ written: 1, head });
    expect(poolFiles(target.directory)).toEqual(poolFiles(source.directory));
  });

  it.each([1, 4, 8])("after %i of 14 leaves a pool that no host begins or takes over", async (puts) => {
    const cluster = new Cluster();
    try {
      const vault = cutAfter(puts);
      expect(await codeOf(transfer({ vault }))).toContain("HS_VAULT_FULL");
      cpSync(target.directory, cluster.vaultFolder, { recursive: true });
      const before = Object.keys(poolFiles(cluster.vaultFolder));
      const pool = await cluster.start("host-b", { first: true });
      await until(() => pool.state.alarm !== null);
      expect(pool.state.alarm).toMatchObject({ code: "HS_RECORD_MISSING" });
      expect((await cluster.promote(pool)).outcome).toBe("refused");
      expect(pool.serving).toBe(false);
      expect(Object.keys(poolFiles(cluster.vaultFolder))).toEqual(before);
    } finally {
      await cluster.end();
    }
  });

  it("by its signal ends between two files, and is finished by the next run", async () => {
    const abort = new AbortController();
    const stopped = new HotspareError("HS_USAGE", { reason: "stopped" });
    let copied = 0;
    const progress = (text: string): void => {
      if (text.startsWith("copying") && ++copied === 3) abort.abort(stopped);
    };
    await expect(transfer({ progress, signal: abort.signal })).rejects.toBe(stopped);
    expect(Object.keys(poolFiles(target.directory)).length).toBe(3);
    expect(await transfer()).toMatchObject({ written: 13 });
  });

  it.each(["lost reply", "exists after own success", "EIO"] as const)("goes on after a put with %s", async (type) => {
    const vault = new FaultyVault(target.vault);
    for (let n = 0; n < 3; n += 1) {
      vault.once("put", { type });
      vault.once("put", { type: "slow", until: Promise.resolve() });
    }
    await transfer({ vault });
    expect(poolFiles(target.directory)).toEqual(poolFiles(source.directory));
  });

  it("is not believed where the vault keeps something else than it was given", async () => {
    const put: Vault["put"] = async (name, content) => {
      const result = await target.vault.put(name, content);
      if (name.endsWith(".zst")) flipByte(join(target.directory, name));
      return result;
    };
    const vault = Object.assign(new FaultyVault(target.vault), { put });
    expect(await codeOf(transfer({ vault }))).toMatch(/^HS_CHECKPOINT_INVALID/);
  });

  it("ends where a folder cannot be synced, also one that it only found", async () => {
    await transfer();
    const vault = new FaultyVault(target.vault);
    vault.always("sync", { type: "EIO" });
    expect(await codeOf(transfer({ vault }))).toMatch(/^HS_VAULT_UNDURABLE/);
  });

  it("writes nothing where there is no room for all", async () => {
    const vault = new FaultyVault(target.vault);
    const space = async () => ({ freeBytes: 1000, freeInodes: Infinity });
    const tight: Vault = Object.assign(vault, { space });
    expect(await codeOf(transfer({ vault: tight }))).toMatch(/^HS_VAULT_FULL: .*KiB are needed, 1000 B are free/);
    expect(vault.calls.filter((call) => call.startsWith("put"))).toEqual([]);
  });
});

describe("after a transfer", () => {
  it("the former primary, asleep since before its release, finds its slot taken here and there", async () => {
    await transfer();
    const asleep = new RestingPool(fresh("asleep"));
    for (const sealed of source.chain.records.slice(0, -1)) asleep.chain.follow(sealed);
    const { record, bytes } = asleep.chain.batch([], 5);
    expect(record.header).toMatchObject({ slot: 12, owner: "host-b" });
    for (const { vault } of [source, target]) {
      expect(await vault.put(recordName(POOL, record.header.slot), bytes)).toEqual({ type: "exists" });
    }
  });

  it("a host of this cluster serves it where the other one ended, with every acknowledged write", async () => {
    const [there, own] = [new Cluster(), new Cluster()];
    try {
      const first = await there.equip("host-a", { first: true });
      await until(() => first.pool.serving);
      for (let n = 0; n < 3; n += 1) await first.pool.write(add("x"));
      await first.checkpoints.take("test");
      await first.pool.write(add("x"));
      const { lsn } = first.pool;
      await first.stop();
      const result = await transfer({
        from: join(there.vaultFolder, "pools/main"),
        to: { vault: own.vault(), directory: own.vaultFolder },
      });
      expect(result.head).toMatchObject({ lsn, fence: { epoch: 1, owner: "host-a" } });
      const [before, after] = [await follow(there.vault()), await follow(own.vault())];
      expect(hashImage(after.file)).toBe(hashImage(before.file));
      const next = await own.equip("host-b");
      await until(() => next.pool.state.atHeadMs !== null);
      expect((await own.promote(next.pool)).outcome).toBe("serving");
      expect(next.pool.fence).toMatchObject({ epoch: 2, slot: result.head.slot + 1 });
      expect((await next.pool.write(add("x"))).value).toBe("5");
    } finally {
      await there.end();
      await own.end();
    }
  });
});
