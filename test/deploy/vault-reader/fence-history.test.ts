import { expect, test } from "vitest";
import { fenceHistory } from "../../../deploy/cli/vault-reader/fence-history.ts";
import { parsePoolId } from "../../../shared/ids.ts";
import { recordName } from "../../../shared/vault/layout.ts";
import { MemoryVault } from "../../shared/vault/memory/memory-vault.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { Chain } from "../../shared/formats/journal/records.ts";
import { seededRandom } from "../../shared/vault/test-vaults.ts";

const POOL = parsePoolId("main");

/** Counts the reads of records. */
async function journal(...terms: readonly number[]): Promise<{ readonly vault: Vault; reads: number }> {
  const vault = new MemoryVault({ random: seededRandom(1) });
  const chain = new Chain();
  for (const [term, batches] of terms.entries()) {
    chain.fence(`host-${term + 1}`);
    for (let batch = 0; batch < batches; batch += 1) chain.batch();
  }
  for (const { record, bytes } of chain.records) await vault.put(recordName(POOL, record.header.slot), bytes);
  const counted = { vault, reads: 0 };
  const get = vault.get.bind(vault);
  vault.get = (...asked) => {
    counted.reads += 1;
    return get(...asked);
  };
  return counted;
}

test("the history of fences does not read a long journal without a checkpoint record by record", async () => {
  const counted = await journal(700, 0, 0, 900, 400);
  const { fences, broken } = await fenceHistory({ vault: counted.vault, pool: POOL });
  expect(broken).toBeNull();
  expect(fences.map(({ owner, slot }) => [owner, slot])).toEqual([
    ["host-5", 1605],
    ["host-4", 704],
    ["host-3", 703],
    ["host-2", 702],
    ["host-1", 1],
  ]);
  expect(counted.reads).toBeLessThan(30);
});

test.each([
  { terms: [0], newest: 1 },
  { terms: [1], newest: 1 },
  { terms: [0, 0], newest: 2 },
  { terms: [3, 0], newest: 5 },
  { terms: [3, 1], newest: 5 },
  { terms: [0, 6], newest: 2 },
])("the history of fences finds the newest fence wherever it is: $terms", async ({ terms, newest }) => {
  const { vault } = await journal(...terms);
  const { fences, broken } = await fenceHistory({ vault, pool: POOL });
  expect([fences[0]?.slot, fences.length, broken]).toEqual([newest, terms.length, null]);
});

test("the history of fences names a missing record, and shows the fences before it", async () => {
  const { vault } = await journal(3, 3, 3);
  await vault.remove(recordName(POOL, 7 as never));
  const { fences, broken } = await fenceHistory({ vault, pool: POOL });
  expect([fences.map(({ slot }) => slot), broken?.code, broken?.details]).toEqual([
    [5, 1],
    "HS_RECORD_MISSING",
    { pool: POOL, slot: 7 },
  ]);
});
