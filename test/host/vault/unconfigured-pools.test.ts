import { expect, onTestFinished, test, vi } from "vitest";
import { UnconfiguredPoolWatch } from "../../../host/node/unconfigured-pool-watch.ts";
import { IMPORT_MARK, RECORD_ENTRY } from "../../../shared/formats/journal/record.ts";
import { unconfiguredPools } from "../../../host/vault/unconfigured-pools.ts";
import { writeHostStatusFile } from "../../../shared/formats/host-status-file.ts";
import { encodeReceipt } from "../../../shared/formats/receipt/receipt-codec.ts";
import { parsePoolId } from "../../../shared/ids.ts";
import { silentLog } from "../../../shared/log.ts";
import { epoch } from "../../../shared/position.ts";
import { receiptName, recordName } from "../../../shared/vault/layout.ts";
import { MemoryVault } from "../../shared/vault/memory/memory-vault.ts";
import { Chain } from "../../shared/formats/journal/records.ts";
import { seededRandom } from "../../shared/vault/test-vaults.ts";
import { until } from "../../until.ts";
import { HandClock } from "../replica/hand-clock.ts";

const BEGAN_MS = 1_700_000_000_000;

/** Each pool has a fence, and so many commits: the first has its schema. */
async function vaultWith(
  pools: Readonly<Record<string, number>>,
  schema: readonly string[] = [],
): Promise<MemoryVault> {
  const vault = new MemoryVault({ random: seededRandom(1) });
  for (const [pool, commits] of Object.entries(pools)) {
    const chain = new Chain();
    chain.fence("host-a", { wallMs: BEGAN_MS, schema });
    if (commits > 0) chain.batch([], commits);
    for (const { record, bytes } of chain.records)
      await vault.put(recordName(parsePoolId(pool), record.header.slot), bytes);
  }
  return vault;
}

function writeStatus(vault: MemoryVault, host: string, pool: string, wallMs: number): Promise<void> {
  const state = { pool, role: "primary", slot: 1, lsn: 1, stateHashes: [], restored: [] };
  const about = { bootId: "0".repeat(32), version: "0.3.0", tick: 1, wallMs };
  return writeHostStatusFile(vault, { host, ...about, pools: [state] });
}

test("a pool in the vault that no configuration has is found with its size and last write", async () => {
  const vault = await vaultWith({ main: 0, shop: 0 });
  expect(await unconfiguredPools(vault, [parsePoolId("main")])).toEqual([
    { pool: "shop", records: 1, stateBytes: null, beganMs: BEGAN_MS, writtenMs: BEGAN_MS, hasData: false, writes: 0 },
  ]);
  expect(await unconfiguredPools(vault, [parsePoolId("main"), parsePoolId("shop")])).toEqual([]);
});

test("the last write of a pool in the vault is dated from the end of its takeover, which may have been slow", async () => {
  const [vault, pool] = [await vaultWith({ shop: 2 }), parsePoolId("shop")];
  const fence = { slot: 1, id: "0".repeat(32), epoch: 1, owner: "host-a", bootId: "0".repeat(32) };
  const phases = { verify: 0, fence: 0, confirm: 0, apply: 6000, open: 0, total: 6000 };
  const about = { format: 1, pool, fence, previous: null, slot: 1, lsn: 0, replayed: 0, voidFences: [] };
  const receipt = { ...about, phases, servedAtMs: BEGAN_MS + 6000, logTimeMs: 1, version: "0.3.0" };
  await vault.put(receiptName(pool, epoch(1)), encodeReceipt(receipt));
  expect(await unconfiguredPools(vault, [])).toMatchObject([{ writtenMs: BEGAN_MS + 6001 }]);
});

test("a pool in the vault without any write has no data, whatever hosts stored there", async () => {
  const found = await unconfiguredPools(await vaultWith({ main: 1, shop: 2 }), []);
  expect(found.map(({ pool, hasData }) => [pool, hasData])).toEqual([
    ["main", false],
    ["shop", true],
  ]);
});

test.each([
  ["only later schema entries", ["entry", "entry", "entry"], false],
  ["a write between its schema entries", ["entry", "write", "entry"], true],
  ["a write in one batch with a schema entry", ["entry", "both"], true],
  ["a record that is gone", ["entry", "gone", "entry"], true],
])("a pool in the vault that has had %s", async (_, batches, hasData) => {
  const [vault, chain] = [await vaultWith({}), new Chain()];
  for (const batch of batches) {
    chain.fence("host-a");
    const sql = batch === "write" ? "create table t (a)" : RECORD_ENTRY;
    chain.batch([{ type: "sql", sql, parameters: [] }], batch === "both" ? 2 : 1);
  }
  for (const { record, bytes } of chain.records)
    if (batches[record.header.slot / 2 - 1] !== "gone")
      await vault.put(recordName(parsePoolId("shop"), record.header.slot), bytes);
  expect(await unconfiguredPools(vault, [])).toMatchObject([{ hasData }]);
});

test("a pool in the vault that another host still has in its configuration does not count until that host has ended", async () => {
  const vault = await vaultWith({ main: 0, shop: 0 });
  const found = async (): Promise<readonly string[]> =>
    (await unconfiguredPools(vault, [parsePoolId("main")])).map(({ pool }) => pool);
  await writeStatus(vault, "host-a", "main", BEGAN_MS);
  await writeStatus(vault, "host-b", "shop", BEGAN_MS);
  expect(await found()).toEqual([]);
  await writeStatus(vault, "host-a", "main", BEGAN_MS + 11 * 60_000);
  expect(await found()).toEqual(["shop"]);
});

test("many empty pools do not hide one with data", async () => {
  const empty = Object.fromEntries(Array.from({ length: 40 }, (_, at) => [`a${at}`, 1]));
  const found = await unconfiguredPools(await vaultWith({ ...empty, shop: 2 }), []);
  expect([found.length, found.at(-1)?.pool]).toEqual([41, "shop"]);
});

test("the pool of an existing server is known by its schema", async () => {
  const found = await unconfiguredPools(await vaultWith({ main: 7 }, ["hotspare-program-1"]), []);
  expect(found).toMatchObject([{ hasData: true, isServer: true }]);
});

test("an imported pool is known by the mark in its first fence", async () => {
  const found = await unconfiguredPools(await vaultWith({ main: 3 }, [`${IMPORT_MARK}0`, "notes"]), []);
  expect(found).toMatchObject([{ hasData: true, isImported: true }]);
});

test("a host whose look at the vault fails drops a forgotten pool, and soon looks again", async () => {
  const [vault, clock] = [await vaultWith({ main: 2, shop: 2 }), new HandClock()];
  let known = [parsePoolId("main")];
  let lost: readonly string[] = [];
  const watch = new UnconfiguredPoolWatch({
    vault,
    clock,
    log: silentLog,
    statusRestMs: 0,
    known: () => known,
    onLook: (pools) => (lost = pools),
  });
  onTestFinished(() => watch.stop());
  await until(() => lost.includes("shop"));
  vi.spyOn(vault, "list").mockRejectedValueOnce(new Error("no majority"));
  known = [parsePoolId("shop")];
  await clock.pass(2000);
  expect(lost).toEqual([]);
  for (let seconds = 0; seconds < 20; seconds += 1) await clock.pass(1000);
  await until(() => lost.includes("main"));
});

test("a host names a renamed pool at its next look after the last other host has dropped it", async () => {
  const [vault, clock] = [await vaultWith({ main: 2, old: 2 }), new HandClock()];
  await writeStatus(vault, "host-b", "old", BEGAN_MS);
  const looks: (readonly string[])[] = [];
  const onLook = (pools: readonly string[]): void => void looks.push(pools);
  const known = [parsePoolId("main")];
  const watch = new UnconfiguredPoolWatch({
    vault,
    clock,
    log: silentLog,
    statusRestMs: 0,
    known: () => known,
    onLook,
  });
  onTestFinished(() => watch.stop());
  await until(() => looks.length === 1);
  await writeStatus(vault, "host-b", "main", BEGAN_MS + 1000);
  await clock.pass(2000);
  await until(() => looks.length === 2);
  expect(looks).toEqual([[], ["old"]]);
});

test("a host that is down does not hide a renamed pool, and one whose clock is behind keeps its pool", async () => {
  const [vault, clock] = [await vaultWith({ main: 2, old: 2, shop: 2 }), new HandClock()];
  const known = [parsePoolId("main")];
  const beat = async (seconds: number): Promise<void> => {
    await writeStatus(vault, "host-a", "main", BEGAN_MS + seconds * 1000);
    await writeStatus(vault, "host-b", "shop", BEGAN_MS + (seconds - 120) * 1000);
  };
  await writeStatus(vault, "host-c", "old", BEGAN_MS);
  await beat(0);
  const lost = new Set<string>();
  const onLook = (pools: readonly string[]): void => pools.forEach((pool) => lost.add(pool));
  const watch = new UnconfiguredPoolWatch({
    vault,
    clock,
    log: silentLog,
    statusRestMs: 0,
    known: () => known,
    onLook,
  });
  onTestFinished(() => watch.stop());
  for (let seconds = 1; seconds < 60; seconds += 1) {
    await beat(seconds);
    await clock.pass(1000);
  }
  expect([...lost]).toEqual(["old"]);
  expect(await unconfiguredPools(vault, known, ["host-c"])).toMatchObject([{ pool: "old" }]);
});

test("an interrupted copy of a pool is known by its missing beginning", async () => {
  const [vault, chain] = [await vaultWith({}), new Chain()];
  chain.fence("host-a");
  const { record, bytes } = chain.batch([], 3);
  await vault.put(recordName(parsePoolId("lib"), record.header.slot), bytes);
  expect(await unconfiguredPools(vault, [])).toMatchObject([{ pool: "lib", isPartial: true }]);
});
