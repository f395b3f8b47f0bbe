/**
 * After a pool was exported to another cluster, remaining nodes of the old one change nothing in either cluster. The
 * way back continues the same history, and a part of it never counts as the whole. The hosts' pools are real.
 */
import { cpSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { transferPool } from "../../../deploy/cli/transfer/transfer-pool.ts";
import { verifyPool } from "../../../deploy/cli/vault-reader/verify-pool.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { FaultyVault } from "../../faulty-vault.ts";
import { add, Cluster, POOL } from "../../host/replica/cluster.ts";
import { until } from "../../until.ts";
import { filesBelow } from "../import-export/pool-on-disk.ts";

let there: Cluster;
let here: Cluster;
beforeEach(() => {
  there = new Cluster();
  here = new Cluster();
});
afterEach(async () => {
  await there.end();
  await here.end();
});

const poolFiles = ({ vaultFolder }: Cluster): readonly string[] => filesBelow(join(vaultFolder, "pools"));

const carry = (from: Cluster, to: Cluster, vault: Vault = to.vault()) =>
  transferPool({
    from: join(from.vaultFolder, "pools", POOL),
    pool: POOL,
    to: { vault, directory: to.vaultFolder },
    clock: systemClock,
    progress: () => undefined,
  });

/** A host takes the pool over, adds one and stops, as after an export. */
async function oneTenure(cluster: Cluster, host: string): Promise<unknown> {
  const equipped = await cluster.equip(host);
  const { pool } = equipped;
  await until(() => pool.state.atHeadMs !== null);
  expect((await cluster.promote(pool)).outcome).toBe("serving");
  const { value } = await pool.write(add("x"));
  await pool.handOver(null, "exported by anna");
  await equipped.stop();
  return value;
}

test("a former primary that wakes up after an export finds its slot taken, and the new cluster continues untouched", async () => {
  const vault = new FaultyVault(there.vault());
  const zombie = await there.start("host-a", { first: true, vault });
  await until(() => zombie.serving);
  await zombie.write(add("x"));
  // The host sleeps in the middle of a put.
  vault.once("put", { type: "hang" });
  const late = zombie.write(add("x", 100)).then(
    () => "acknowledged",
    (error: unknown) => (error instanceof HotspareError ? error.code : String(error)),
  );
  await until(() => vault.hanging === 1);
  expect(await oneTenure(there, "host-b")).toBe("2");

  const carried = await carry(there, here);
  expect(carried.head.fence).toMatchObject({ epoch: 2, owner: "host-b" });
  const next = await here.start("host-c");
  await until(() => next.state.atHeadMs !== null);
  expect((await here.promote(next)).outcome).toBe("serving");
  expect((await next.write(add("x"))).value).toBe("3");

  const [before, own] = [poolFiles(there), poolFiles(here)];
  vault.heal();
  expect(await late).toBe("HS_NOT_APPLIED");
  await until(() => !zombie.serving);
  expect(poolFiles(there)).toEqual(before);
  expect(poolFiles(here)).toEqual(own);
  expect(next.serving).toBe(true);
  expect((await next.write(add("x"))).value).toBe("4");
  expect((await verifyPool({ vault: here.vault(), pool: POOL })).problems).toEqual([]);
});

test("a host that wrote the last release of an exported pool cannot write behind it", async () => {
  const first = await there.start("host-a", { first: true });
  await until(() => first.serving);
  await first.write(add("x"));
  first.setOffline("the pool was exported");
  await first.handOver(null, "the pool was exported");
  await until(() => first.state.phase.type === "offline");
  const before = poolFiles(there);
  await expect(first.write(add("x"))).rejects.toMatchObject({ code: "HS_NOT_PRIMARY" });
  expect((await there.promote(first)).outcome).toBe("refused");
  expect((await carry(there, here)).head.fence).toMatchObject({ epoch: 1, owner: "host-a" });
  expect(poolFiles(there)).toEqual(before);
});

test("an exported pool comes back with what was added elsewhere, and a host that has kept its copy follows it", async () => {
  const first = await there.equip("host-a", { first: true });
  await until(() => first.pool.serving);
  await first.pool.write(add("x"));
  await first.stop();
  await carry(there, here);
  expect(await oneTenure(here, "host-c")).toBe("2");
  expect(await oneTenure(here, "host-b")).toBe("3");

  const missing = poolFiles(here).length - poolFiles(there).length;
  expect(missing).toBeGreaterThan(4);
  // However many files were copied, no host takes the old beginning here, which ends with a release, for the whole
  // history.
  for (let puts = 1; puts < missing; puts += 2) {
    const part = new Cluster();
    try {
      cpSync(there.folder, part.folder, { recursive: true });
      const vault = new FaultyVault(part.vault());
      for (let n = 0; n < puts; n += 1) vault.once("put", { type: "slow", until: Promise.resolve() });
      vault.always("put", { type: "ENOSPC" });
      await expect(carry(here, part, vault)).rejects.toMatchObject({ code: "HS_VAULT_FULL" });
      const { pool } = await part.equip("host-a");
      await until(() => pool.state.alarm !== null);
      expect(pool.state.alarm).toMatchObject({ code: "HS_RECORD_MISSING" });
      expect((await part.promote(pool)).outcome).toBe("refused");
    } finally {
      await part.end();
    }
  }

  expect(await carry(here, there)).toMatchObject({ written: missing });
  expect(await oneTenure(there, "host-a")).toBe("4");
});
