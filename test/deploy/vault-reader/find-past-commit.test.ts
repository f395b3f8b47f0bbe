/** The commit that was the last one at a time, while a clock was wrong. */
import { expect, test } from "vitest";
import { findPastCommit, type PastCommit } from "../../../deploy/cli/vault-reader/find-past-commit.ts";
import { recordName } from "../../../shared/vault/layout.ts";
import { POOL } from "../../host/replica/cluster.ts";
import { Chain } from "../../shared/formats/journal/records.ts";
import { MemoryVault } from "../../shared/vault/memory/memory-vault.ts";
import { seededRandom } from "../../shared/vault/test-vaults.ts";

const began = 1_800_000_000_000;

/** Host-b serves between two terms of host-a, with a clock that is so much ahead, and makes so many commits. */
async function commitAfter(aheadMs: number, commits: number): Promise<PastCommit> {
  const chain = new Chain();
  const serve = (owner: string, wallMs: number, batches = 50): void => {
    chain.fence(owner, { wallMs });
    for (let batch = 0; batch < batches; batch += 1) chain.batch();
  };
  serve("host-a", began);
  serve("host-b", began + aheadMs, commits);
  serve("host-a", began + 1000);
  const vault = new MemoryVault({ random: seededRandom(1) });
  for (const { record, bytes } of chain.records) await vault.put(recordName(POOL, record.header.slot), bytes);
  return await findPastCommit({ vault, pool: POOL, atMs: began + 1020, nowMs: began + 2000 });
}

test("a clock that was ahead for a while hides later commits, and the command names the one that is meant", async () => {
  const found = await commitAfter(600_000, 50);
  expect(found.lsn).toBe(50);
  expect(found.wrongClocks.length).toBeGreaterThan(0);
  expect(found.later).toEqual({ lsn: 120, wallMs: began + 1020 });
});

test.each([600_000, -600_000])("a clock that was off by %i ms and dated no commit hides none", async (aheadMs) => {
  expect(await commitAfter(aheadMs, 0)).toEqual({ lsn: 70, wallMs: began + 1020, wrongClocks: [], later: null });
});
