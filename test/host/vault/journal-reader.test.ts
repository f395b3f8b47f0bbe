import { beforeEach, describe, expect, test } from "vitest";
import type { Sha256 } from "../../../shared/ids.ts";
import { MAX_RECORD_BYTES } from "../../../shared/formats/journal/record-codec.ts";
import { slot } from "../../../shared/position.ts";
import { checkpointManifestName, recordName, SHARD_SLOTS, type VaultName } from "../../../shared/vault/layout.ts";
import { MemoryVault } from "../../shared/vault/memory/memory-vault.ts";
import { JournalReader, type AskForNews } from "../../../host/vault/journal-reader.ts";
import { FaultyVault } from "../../faulty-vault.ts";
import { Chain } from "../../shared/formats/journal/records.ts";
import { seededRandom } from "../../shared/vault/test-vaults.ts";
import { POOL } from "../replica/cluster.ts";

let vault: FaultyVault;
let reader: JournalReader;
let chain: Chain;

beforeEach(async () => {
  vault = new FaultyVault(new MemoryVault({ random: seededRandom(51) }));
  reader = new JournalReader(vault, POOL);
  chain = new Chain();
  chain.fence();
  for (let batch = 0; batch < 20; batch += 1) chain.batch();
  for (const { record, bytes } of chain.records) await vault.put(recordName(POOL, record.header.slot), bytes);
});

const put = (name: VaultName, bytes: Uint8Array = Buffer.from("x")): Promise<unknown> => vault.put(name, bytes);
const manifest = (at: number): VaultName => checkpointManifestName(POOL, slot(at), "a".repeat(64) as Sha256);

describe("a listing of the journal", () => {
  test("shows the slots from the requested one on, and all checkpoints, in ascending order", async () => {
    await put(manifest(9));
    await put(manifest(4));
    const listing = await reader.list(slot(18));
    expect(listing).toEqual({ slots: [18, 19, 20, 21], checkpoints: [4, 9] });
  });

  test("continues into the next folder, and does not read earlier folders", async () => {
    await put(recordName(POOL, slot(SHARD_SLOTS)));
    await put(recordName(POOL, slot(2 * SHARD_SLOTS + 1)));
    expect((await reader.list(slot(20))).slots).toEqual([20, 21, SHARD_SLOTS, 2 * SHARD_SLOTS + 1]);
    vault.calls.length = 0;
    expect((await reader.list(slot(SHARD_SLOTS))).slots).toEqual([SHARD_SLOTS, 2 * SHARD_SLOTS + 1]);
    expect(vault.calls.filter((call) => call.endsWith("0000000000000000"))).toEqual([]);
  });

  test("reads records before checkpoints, so that it shows the checkpoint that allowed a deletion meanwhile", async () => {
    vault.calls.length = 0;
    await reader.list(slot(1));
    const journal = `pools/${POOL}/journal`;
    expect(vault.calls).toEqual([
      `list ${journal}`,
      `list ${journal}/${"0".repeat(16)}`,
      `list pools/${POOL}/checkpoints`,
      `sync ${journal}/${"0".repeat(16)}`,
      `sync ${journal}`,
    ]);
  });

  test("is synced the first time, then rarely while nothing is new, and at once with a new record", async () => {
    const syncs = async (looks: number): Promise<number> => {
      vault.calls.length = 0;
      for (let look = 0; look < looks; look += 1) await reader.list(slot(21), slot(21));
      return vault.calls.filter((call) => call.startsWith("sync")).length;
    };
    expect(await syncs(1)).toBe(2);
    expect(await syncs(10)).toBe(0);
    expect(await syncs(10)).toBe(2);
    await put(recordName(POOL, slot(22)));
    expect(await syncs(1)).toBe(2);
  });

  test("reads one folder while nothing is new, all folders now and then, and the checkpoints too with news", async () => {
    const listed = async (looks: number): Promise<number> => {
      vault.calls.length = 0;
      for (let look = 0; look < looks; look += 1) expect((await reader.listQuiet(slot(21))).slots).toEqual([21]);
      return vault.calls.filter((call) => call.startsWith("list")).length;
    };
    expect(await listed(1)).toBe(3);
    expect(await listed(16)).toBe(16);
    expect(await listed(1)).toBe(3);
    await put(manifest(9));
    await put(recordName(POOL, slot(22)));
    vault.calls.length = 0;
    expect(await reader.listQuiet(slot(21))).toEqual({ slots: [21, 22], checkpoints: [9] });
    expect(vault.calls.filter((call) => call.startsWith("list"))).toHaveLength(2);
  });

  test("reads all folders less often on members, where each costs three messages", async () => {
    const onMembers = new JournalReader(vault, POOL, { onMembers: true });
    vault.calls.length = 0;
    for (let look = 0; look < 130; look += 1) await onMembers.listQuiet(slot(21));
    expect(vault.calls.filter((call) => call.startsWith("list"))).toHaveLength(3 + 128 + 3);
  });

  test("shows a standby that is far behind the records beyond a full folder, so that it does not count as caught up", async () => {
    const slots = [SHARD_SLOTS - 2, SHARD_SLOTS - 1, SHARD_SLOTS];
    await reader.list(slot(21), slot(21));
    for (const at of [SHARD_SLOTS - 3, ...slots]) await put(recordName(POOL, slot(at)));
    expect((await reader.listQuiet(slot(SHARD_SLOTS - 3))).slots).toEqual([SHARD_SLOTS - 3, ...slots]);
  });

  test("shows in a quiet journal that the last record is gone, and a record in the next folder", async () => {
    await reader.list(slot(21), slot(21));
    await vault.remove(recordName(POOL, slot(21)));
    await put(manifest(30));
    expect(await reader.listQuiet(slot(21))).toEqual({ slots: [], checkpoints: [30] });
    const last = slot(SHARD_SLOTS - 1);
    await put(recordName(POOL, last));
    await put(recordName(POOL, slot(SHARD_SLOTS)));
    expect((await reader.listQuiet(last)).slots).toEqual([last, SHARD_SLOTS]);
  });

  test("asks the other hosts first where it costs money, and lists only with news, without an answer, or after long", async () => {
    let answer: Awaited<ReturnType<AskForNews>> = "none";
    const asking = new JournalReader(vault, POOL, { askForNews: async () => answer });
    const listed = async (looks: number): Promise<number> => {
      vault.calls.length = 0;
      for (let look = 0; look < looks; look += 1)
        expect(await asking.listQuiet(slot(21))).toMatchObject({ slots: [21] });
      return vault.calls.filter((call) => call.startsWith("list")).length;
    };
    expect(await listed(300)).toBe(0);
    expect(await listed(1)).toBe(3);
    expect(await listed(300)).toBe(0);
    answer = "unsure";
    expect(await listed(5)).toBe(5);
    answer = "news";
    await put(recordName(POOL, slot(22)));
    await put(manifest(9));
    vault.calls.length = 0;
    expect(await asking.listQuiet(slot(21))).toEqual({ slots: [21, 22], checkpoints: [9] });
    expect(vault.calls.filter((call) => call.startsWith("list"))).toHaveLength(2);
    const last = slot(SHARD_SLOTS - 1);
    await put(recordName(POOL, last));
    await put(recordName(POOL, slot(SHARD_SLOTS)));
    expect((await asking.listQuiet(last)).slots).toEqual([last, SHARD_SLOTS]);
  });

  test("ignores all other files", async () => {
    await put(`pools/${POOL}/journal/${"0".repeat(16)}/notes.txt` as VaultName);
    await put(`pools/${POOL}/journal/old/${"0".repeat(15)}7` as VaultName);
    await put(`pools/${POOL}/checkpoints/thumbs.db` as VaultName);
    expect(await reader.list(slot(20))).toEqual({ slots: [20, 21], checkpoints: [] });
  });

  test("is empty for a pool without a journal", async () => {
    const empty = new JournalReader(new MemoryVault({ random: seededRandom(52) }), POOL);
    expect(await empty.list(slot(1))).toEqual({ slots: [], checkpoints: [] });
  });

  test.each([
    ["list", "HS_VAULT_IO"],
    ["sync", "HS_VAULT_UNDURABLE"],
  ] as const)("fails as a whole when its %s fails", async (call, code) => {
    vault.always(call, { type: "EIO" });
    await expect(reader.list(slot(1))).rejects.toMatchObject({ code });
  });
});

describe("a read of several records", () => {
  test("returns them in order, whatever arrives first", async () => {
    const first = Promise.withResolvers<void>();
    vault.once("get", { type: "slow", until: first.promise });
    const run = reader.read(slot(1), slot(21));
    await new Promise((resolve) => setImmediate(resolve));
    first.resolve();
    const { records, stop } = await run;
    expect(records.map(({ record }) => record.header.slot)).toEqual(chain.records.map((_, index) => index + 1));
    expect(stop).toBeNull();
  });

  test("ends before the first one that is missing or invalid, though later ones are there", async () => {
    await vault.remove(recordName(POOL, slot(12)));
    const { records, stop } = await reader.read(slot(1), slot(21));
    expect(records).toHaveLength(11);
    expect(stop).toEqual({ type: "absent" });
  });
});

describe("the search for the record of a slot", () => {
  const found = async (at: number): Promise<unknown> => reader.find(slot(at));

  test("finds nothing in an empty slot", async () => {
    expect(await found(22)).toEqual({ type: "absent" });
  });

  test("reports a record of another slot as invalid", async () => {
    await put(recordName(POOL, slot(22)), chain.records[4]?.bytes);
    expect(await found(22)).toEqual({ type: "invalid", reason: "it contains slot 5" });
  });

  test("reports an empty file, and one without a record, as invalid", async () => {
    await put(recordName(POOL, slot(22)), Buffer.alloc(0));
    await put(recordName(POOL, slot(23)), Buffer.alloc(500, 7));
    expect(await found(22)).toMatchObject({ type: "invalid" });
    expect(await found(23)).toMatchObject({ type: "invalid" });
  });

  test("does not read a file that is larger than any record", async () => {
    await vault.put(recordName(POOL, slot(22)), Buffer.alloc(MAX_RECORD_BYTES + 4096));
    expect(await found(22)).toMatchObject({ type: "invalid" });
  });

  test("reports an unreadable record as unreadable, not as absent", async () => {
    vault.once("get", { type: "EIO" });
    expect(await found(3)).toMatchObject({ type: "unreadable" });
  });

  test("reports a record that was read only in part as invalid", async () => {
    vault.once("get", { type: "short", bytes: 3 });
    expect(await found(3)).toMatchObject({ type: "invalid" });
  });
});
