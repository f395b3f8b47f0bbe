import { cpSync, existsSync, mkdirSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { silentLog } from "../../../shared/log.ts";
import { slot } from "../../../shared/position.ts";
import { recordName } from "../../../shared/vault/layout.ts";
import type { Replica } from "../../../host/replica/replica.ts";
import { until } from "../../until.ts";
import { add, Cluster, POOL } from "./cluster.ts";

let cluster: Cluster;
beforeEach(() => {
  cluster = new Cluster();
});
afterEach(async () => {
  await cluster.end();
  expect(cluster.died).toEqual([]);
});

const sum = (pool: Replica, id: string): Promise<unknown> =>
  pool.read({ type: "linearizable" }, (db) => db.prepare("select n from entry where id = ?").get(id)?.["n"]);

async function primary(): Promise<Replica> {
  const pool = await cluster.start("host-a", { first: true });
  await until(() => pool.serving);
  return pool;
}

describe("a primary whose share is unmounted, so that its folder is empty,", () => {
  const away = (): string => join(cluster.folder, "share");
  const unmount = (): void => {
    renameSync(cluster.vaultFolder, away());
    mkdirSync(cluster.vaultFolder);
  };
  const mount = (): void => {
    rmSync(cluster.vaultFolder, { recursive: true });
    renameSync(away(), cluster.vaultFolder);
  };

  test("refuses linearizable reads, because another host may have taken over", async () => {
    const a = await primary();
    await a.write(add("x"));
    expect(await sum(a, "x")).toBe(1);
    unmount();
    await expect(sum(a, "x")).rejects.toMatchObject({ code: "HS_VAULT_IO" });
    mount();
    expect(await sum(a, "x")).toBe(1);
  });

  test("acknowledges no write and creates nothing, and goes on when the share is back", async () => {
    const a = await primary();
    await a.write(add("x"));
    unmount();
    let answered = 0;
    const written = a.write(add("x")).then(
      () => (answered += 1),
      (error: unknown) => expect(error).toMatchObject({ code: "HS_VAULT_UNWRITABLE" }),
    );
    // Meanwhile the host looks for a successor, and tries again and again.
    const calls = a.state.lastCallId;
    await until(() => a.state.lastCallId > calls + 2);
    expect(answered).toBe(0);
    expect(readdirSync(cluster.vaultFolder)).toEqual([]);
    mount();
    await written;
    await a.write(add("x"));
    expect(await sum(a, "x")).toBe(2 + answered);
    expect(a.fence?.epoch).toBe(1);
  });
});

describe("after the vault was rolled back to an older copy,", () => {
  const backup = (): string => join(cluster.folder, "backup");
  const slotOf = (pool: Replica): number => pool.state.applied?.slot ?? 0;
  const recordFile = (at: number): string => join(cluster.vaultFolder, recordName(POOL, slot(at)));
  const journal = (): string[] => readdirSync(join(recordFile(1), ".."));

  /** Host a served and host c followed; then the vault goes back to before the last two writes. */
  async function rollBack(): Promise<number> {
    const a = await primary();
    const c = await cluster.start("host-c");
    await a.write(add("x"));
    await until(() => slotOf(c) === slotOf(a));
    await c.stop();
    cpSync(join(cluster.vaultFolder, "pools"), join(backup(), "pools"), { recursive: true });
    await a.write(add("x"));
    await a.write(add("x"));
    const ahead = slotOf(a) + 1;
    await a.stop();
    rmSync(cluster.vaultFolder, { recursive: true });
    cpSync(backup(), cluster.vaultFolder, { recursive: true });
    return ahead;
  }

  test("a host that is ahead of it raises an alarm, does not take over, and writes nothing", async () => {
    const ahead = await rollBack();
    const before = journal();
    const alarms: string[] = [];
    const a = await cluster.start("host-a", {
      log: { ...silentLog, error: (fields) => void alarms.push(JSON.stringify(fields)), child: () => silentLog },
    });
    await until(() => alarms.length > 0);
    expect(alarms[0]).toContain("HS_VAULT_BEHIND");
    expect(await cluster.promote(a)).toMatchObject({ outcome: "refused" });
    expect(a.serving).toBe(false);
    expect(slotOf(a)).toBe(ahead);
    expect(journal()).toEqual(before);
  });

  test("a host that is ahead of it refuses an order, even before it has noticed the rollback", async () => {
    await rollBack();
    const before = journal();
    const a = await cluster.start("host-a");
    expect(a.state.alarm).toBeNull();
    expect(await cluster.promote(a)).toMatchObject({ outcome: "refused" });
    expect(a.state.alarm).toMatchObject({ code: "HS_VAULT_BEHIND" });
    expect(journal()).toEqual(before);
  });

  test("another host goes on from the copy, and the host that is ahead sets its state aside and follows", async () => {
    await rollBack();
    const c = await cluster.start("host-c");
    expect(await cluster.promote(c)).toMatchObject({ outcome: "serving" });
    for (let n = 0; n < 4; n += 1) await c.write(add("y"));
    const a = await cluster.start("host-a");
    await until(() => slotOf(a) === slotOf(c) && a.state.alarm === null);
    const rows = (pool: Replica): Promise<unknown> =>
      pool.read({ type: "local" }, (db) => db.prepare("select id, n from entry order by id").all());
    expect(await rows(a)).toEqual(await rows(c));
    expect(await rows(c)).toMatchObject([
      { id: "x", n: 1 },
      { id: "y", n: 4 },
    ]);
    const aside = readdirSync(join(cluster.folder, "host-a", "pools", POOL)).filter((name) => name.startsWith("aside"));
    expect(aside).toHaveLength(1);
    expect(existsSync(join(cluster.folder, "host-a", "pools", POOL, aside[0] ?? "", "reason.txt"))).toBe(true);
    const kept = join(cluster.folder, "host-a", "pools", POOL, aside[0] ?? "");
    expect([a.report(0).otherHistory, c.report(0).otherHistory]).toEqual([kept, undefined]);
    await a.stop();
    const again = await cluster.start("host-a");
    expect(again.report(0).otherHistory).toBe(kept);
    rmSync(kept, { recursive: true });
    expect(again.report(0).otherHistory).toBeUndefined();
  });

  test("a host with exactly the state of the copy goes on normally", async () => {
    await rollBack();
    const c = await cluster.start("host-c");
    await until(() => c.state.atHeadMs !== null);
    expect(await cluster.promote(c)).toMatchObject({ outcome: "serving" });
    expect(await sum(c, "x")).toBe(1);
  });

  test("a host whose newest record alone is gone does not put another one in its place", async () => {
    const a = await primary();
    await a.write(add("x"));
    const last = slotOf(a) + 1;
    await a.stop();
    expect(existsSync(recordFile(last))).toBe(true);
    rmSync(recordFile(last));
    const again = await cluster.start("host-a");
    await until(() => again.state.alarm !== null || again.state.atHeadMs !== null);
    expect(await cluster.promote(again)).toMatchObject({ outcome: "refused" });
    expect(existsSync(recordFile(last))).toBe(false);
    writeFileSync(recordFile(last), "not a record");
    expect(await cluster.promote(again)).toMatchObject({ outcome: "refused" });
    expect(journal().at(-1)).toBe(recordFile(last).split("/").at(-1));
  });
});

test("a standby that cannot read its next record raises an alarm, until it can", async () => {
  const a = await primary();
  await a.write(add("x"));
  const [file, away] = [
    join(cluster.vaultFolder, recordName(POOL, slot(a.report(0).slot))),
    join(cluster.folder, "record"),
  ];
  await a.write(add("x"));
  renameSync(file, away);
  // Not even root can read a link to itself.
  symlinkSync(file, file);
  const b = await cluster.start("host-b");
  await until(() => b.report(0).alarm !== null);
  expect(b.report(0).alarm).toMatch(/^HS_VAULT_IO: .*it cannot read this record/);
  renameSync(away, file);
  await until(() => b.report(0).alarm === null && b.lsn === a.lsn);
});
