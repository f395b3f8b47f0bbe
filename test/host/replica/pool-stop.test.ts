/** What a stopping pool still does. Chaos runs with real processes found these cases. */
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type { HotspareError } from "../../../shared/errors.ts";
import type { BootId } from "../../../shared/ids.ts";
import { lsn, slot } from "../../../shared/position.ts";
import { JournalReader } from "../../../host/vault/journal-reader.ts";
import type { VaultName } from "../../../shared/vault/layout.ts";
import type { Content, PutResult } from "../../../shared/vault/vault.ts";
import { silentLog } from "../../../shared/log.ts";
import { ThreadedVault } from "../../../shared/vault/open/threaded-vault.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { FaultyVault } from "../../faulty-vault.ts";
import { until } from "../../until.ts";
import { add, Cluster, POOL } from "./cluster.ts";

/** A vault whose puts take a few turns of the event loop, so that other events can happen. */
class SlowVault extends FaultyVault {
  override async put(name: VaultName, content: Content): Promise<PutResult> {
    for (let turn = 0; turn < 5; turn += 1) await new Promise((resolve) => setImmediate(resolve));
    return super.put(name, content);
  }
}

let cluster: Cluster;
beforeEach(() => {
  cluster = new Cluster();
});
afterEach(async () => {
  await cluster.end();
  expect(cluster.died).toEqual([]);
});

describe("a pool that is stopped", () => {
  test("waits for nothing after its release, even if it does not follow again by itself", async () => {
    const longest = {
      ...systemClock,
      after: (ms: number, run: () => void) => systemClock.after(ms > 1000 ? 2 ** 30 : ms, run),
    };
    const settings = { ...(await cluster.start("host-a", { first: true })).state.settings, rejoin: "manual" as const };
    await cluster.end();
    cluster = new Cluster();
    const pool = await cluster.start("host-a", {
      settings: { ...settings, takeoverTimeoutMs: 60_000 },
      clock: longest,
    });
    await until(() => pool.serving);
    await pool.stop();
    expect(pool.state.phase).toMatchObject({ type: "fenced" });
  });

  test("serves again at once at each start, however short its term was", async () => {
    const first = await cluster.start("host-a", { first: true });
    const settings = { ...first.state.settings, orderable: true, takeoverTimeoutMs: 3_600_000 };
    for (let pool = first, starts = 0; starts < 3; starts += 1) {
      await until(() => pool.serving);
      await pool.stop();
      pool = await cluster.start("host-a", { settings: { ...settings, bootId: `${starts}`.repeat(32) as BootId } });
      await until(() => pool.serving);
      expect(pool.state.lastTerm).toMatchObject({ reason: "start" });
    }
  });

  test("does not report its own vault as faulty when that is closed during the last listing", async () => {
    const threaded = new ThreadedVault({ directory: cluster.vaultFolder, clock: systemClock });
    const vault = new FaultyVault(threaded);
    const warnings: string[] = [];
    const log = { ...silentLog, warn: (_: object, message: string) => void warnings.push(message) };
    const pool = await cluster.start("host-b", { vault, log });
    vault.always("list", { type: "hang" });
    await until(() => vault.hanging > 0);
    await pool.stop();
    await threaded.close();
    vault.release();
    await new Promise((resolve) => setImmediate(resolve));
    expect(warnings).toEqual([]);
  });

  test("does not take over again when a proxy orders that right after its release", async () => {
    const pool = await cluster.start("host-a", { first: true });
    await until(() => pool.serving);
    await pool.write(add("x"));
    let stopped = false;
    const stopping = pool.stop().finally(() => (stopped = true));
    await until(() => stopped || pool.report(0).role === "standby", { everyMs: 0 });
    const { outcome } = await cluster.promote(pool);
    await stopping;
    expect(outcome).toBe("refused");
    expect(pool.fence?.epoch).toBe(1);
  });

  test("publishes nothing after its release, even if a read needs an empty batch as proof", async () => {
    const pool = await cluster.start("host-a", {
      first: true,
      reads: "barrier",
      vault: new SlowVault(cluster.vault()),
    });
    await until(() => pool.serving);
    await pool.write(add("x"));
    const read = async (): Promise<string> =>
      await pool.read({ type: "linearizable" }, () => "read").catch((error: HotspareError) => error.code);
    const reads: Promise<string>[] = [];
    const unlisten = pool.on("change", () => void reads.push(read()));
    const stopping = pool.stop();
    for (let stopped = false; !stopped;) {
      reads.push(read());
      stopped = await Promise.race([stopping.then(() => true), new Promise<false>((go) => setImmediate(go, false))]);
    }
    unlisten();
    expect(new Set(await Promise.all(reads))).toContain("HS_NOT_PRIMARY");
    const reader = new JournalReader(cluster.vault(), POOL);
    const last = (await reader.list(slot(1))).slots.at(-1) ?? slot(1);
    expect(await reader.find(last)).toMatchObject({ sealed: { record: { kind: "release" } } });
  });

  test('refuses reads as "not primary", so that their requests go to another host', async () => {
    const pool = await cluster.start("host-a", { first: true });
    await until(() => pool.serving);
    await pool.write(add("x"));
    await pool.stop();
    for (const consistency of [{ type: "local" }, { type: "session", lsn: lsn(1) }, { type: "linearizable" }] as const)
      await expect(pool.read(consistency, (db) => db.prepare("select n from entry").get())).rejects.toMatchObject({
        code: "HS_NOT_PRIMARY",
      });
  });
});
