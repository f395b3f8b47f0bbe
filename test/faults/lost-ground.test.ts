/**
 * A running host loses its resources: file descriptors, its own disk, the mount of the vault, or its process between
 * publishing a record and reporting it.
 */
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { until } from "../until.ts";
import { FaultedCluster } from "./faulted-cluster.ts";
import { abort, makeImage, mountImage, shutDown } from "./loop-image.ts";
import { mountBound, mountMemory, unmount } from "./mount.ts";
import { processOf } from "./node-process.ts";
import { describeWith } from "./requirement.ts";
import { shellCommand } from "./shell-command.ts";
import { StaleMount } from "./stale-mount.ts";

describeWith(["prlimit"], "a host without file descriptors", () => {
  test("the primary: it fails what it cannot do, and nothing else; with descriptors again it goes on or follows", async () => {
    const cluster = await FaultedCluster.make();
    await cluster.begin();
    const primary = await cluster.nodes.served();
    const pid = processOf(cluster.nodes.config, primary);
    const limit = (files: number): Promise<string> =>
      shellCommand("prlimit", "--pid", String(pid), `--nofile=${files}:`);
    await limit(readdirSync(`/proc/${pid}/fd`).length - 10);
    const refused = (): boolean => cluster.clients.refused.length > 0;
    const left = async (): Promise<boolean> => ![primary, null].includes(await cluster.nodes.primary());
    await until(async () => refused() || !cluster.nodes.runs(primary) || (await left()));
    // If it could not open its own database either, it has ended by design.
    if (cluster.nodes.runs(primary)) await limit(1024);
    else cluster.nodes.start(primary);
    await cluster.progress();
    await cluster.follow();
    await cluster.check();
  });
});

describeWith(["xfs", "xfs_io"], "a host whose own disk dies", () => {
  test("the primary's: it answers nobody and ends, another serves; with an empty disk it restores", async () => {
    const folder = mkdtempSync(join(tmpdir(), "hotspare-disk-"));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    await makeImage(join(folder, "image"), "xfs");
    const cluster = await FaultedCluster.make();
    const disk = await mountImage(join(folder, "image"), join(cluster.nodes.folder, "data", "host-a"));
    onTestFinished(() => disk.end());
    await cluster.begin();
    const primary = await cluster.nodes.served();
    expect(primary).toBe("host-a");
    await shutDown(disk.point);
    await cluster.ended(primary);
    await cluster.servedByOther(primary);
    await cluster.progress();
    await disk.end();
    cluster.nodes.start(primary);
    await cluster.follow();
    await cluster.check();
  });
});

describeWith(["ext4"], "a host whose own disk becomes read-only", () => {
  test("the idle primary's: it hands over before a write fails, says what is wrong, and stays a standby", async () => {
    const folder = mkdtempSync(join(tmpdir(), "hotspare-disk-"));
    onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
    await makeImage(join(folder, "image"), "ext4");
    const cluster = await FaultedCluster.make();
    const disk = await mountImage(join(folder, "image"), join(cluster.nodes.folder, "data", "host-a"));
    onTestFinished(() => disk.end());
    const { nodes } = cluster;
    nodes.startAll();
    expect(await nodes.served()).toBe("host-a");
    await cluster.follow();
    await abort(disk.point);
    await cluster.servedByOther("host-a");
    await until(async () => (await nodes.output("status")).includes(" any more (EROFS)"));
    const put = { method: "PUT", body: "{}", headers: { "content-type": "application/json" } };
    expect((await fetch(`${nodes.url()}/spaces/x`, put)).status).toBe(201);
    await until(async () => (await nodes.output("doctor")).includes("Make the folder writable again"));
    expect(nodes.unexpectedEnds).toEqual([]);
  });
});

describeWith(["tmpfs"], "a host that starts while it cannot write to its own disk", () => {
  test("it ends so that a supervisor starts it again, and follows as soon as it can write", async () => {
    const { nodes } = await FaultedCluster.make({ hosts: 2 });
    const disk = await mountMemory(join(nodes.folder, "data", "host-b"), "size=160m");
    onTestFinished(() => disk.end());
    const follows = async (): Promise<boolean> => (await nodes.status()).pools[0]?.standbys[0]?.host === "host-b";
    nodes.startAll();
    await nodes.served();
    await until(follows);
    await nodes.signal("host-b", "SIGKILL");
    await shellCommand("mount", "-o", "remount,ro", disk.point);
    nodes.start("host-b");
    await until(() => !nodes.runs("host-b"));
    // The shipped unit does not start it again after a 78.
    expect(nodes.unexpectedEnds).toEqual([{ id: "host-b", code: 74, signal: null }]);
    expect(nodes.log("host-b")).toMatch(/Cannot use the data folder .*read-only.* \(HS_DATA_UNSUITABLE\)/);
    await shellCommand("mount", "-o", "remount,rw", disk.point);
    nodes.start("host-b");
    await until(follows);
  });
});

describeWith(["tmpfs"], "a host under whose feet another volume is mounted", () => {
  test("the primary: another one serves, and it begins anew on that volume", async () => {
    const cluster = await FaultedCluster.make();
    await cluster.begin();
    const primary = await cluster.nodes.served();
    const memory = await mountMemory(join(cluster.nodes.folder, "data", primary), "size=200m");
    onTestFinished(() => memory.end());
    await cluster.servedByOther(primary);
    await cluster.ended(primary);
    cluster.nodes.start(primary);
    await cluster.progress();
    await cluster.follow();
    expect(cluster.clients.refused).toEqual([]);
    await cluster.check();
  });
});

describeWith(["tmpfs"], "a primary whose own mount of the vault fails", () => {
  test.each(["read-only", "unmounted"])(
    "the mount is %s: it hands over long before health.storage, because another host still writes",
    async (fault) => {
      const cluster = await FaultedCluster.make({ extra: "health: { storage: 1m }" });
      const point = join(cluster.nodes.folder, "mounts", "host-a");
      const mount = await mountBound(cluster.vault, point);
      onTestFinished(() => mount.end());
      cluster.mountFor("host-a", point);
      await cluster.begin();
      expect(await cluster.nodes.served()).toBe("host-a");
      const { orders } = cluster;
      // The host sees an empty folder in the second case, as it does below a share that is gone.
      const over = await (fault === "read-only" ? mountBound(cluster.vault, point) : mountMemory(point, "size=1m"));
      onTestFinished(() => over.end());
      if (fault === "read-only") await shellCommand("mount", "-o", "remount,ro,bind", point);
      await cluster.servedByOther("host-a");
      await cluster.progress();
      // After health.storage the proxies would have ordered the takeover.
      expect(cluster.orders).toBe(orders);
      await over.end();
      await cluster.follow();
      await cluster.check();
    },
  );
});

describeWith(["tmpfs"], "a vault that is unmounted under running hosts", () => {
  test("an empty folder is left: nothing is made in it, nobody is ordered, and when it is back everything goes on", async () => {
    const real = mkdtempSync(join(tmpdir(), "hotspare-real-"));
    onTestFinished(() => rmSync(real, { recursive: true, force: true }));
    const memory = await mountMemory(real, "size=200m");
    onTestFinished(() => memory.end());
    const cluster = await FaultedCluster.make({ disk: (point) => mountBound(real, point) });
    await cluster.begin();
    const { orders } = cluster;
    await unmount(cluster.vault);
    for (const host of cluster.nodes.hosts.keys()) await cluster.seesVault(host, "bad");
    const acknowledged = cluster.clients.acknowledged.length;
    await until(async () => (await cluster.metric("host-a", "hotspare_vault_probe_age_seconds")) > 12);
    expect(readdirSync(cluster.vault)).toEqual([]);
    expect(cluster.clients.acknowledged.length).toBe(acknowledged);
    expect(cluster.orders).toBe(orders);
    await mountBound(real, cluster.vault);
    await cluster.progress();
    await cluster.follow();
    await cluster.check();
  });
});

describeWith(["bindfs", "strace"], "a primary that dies before it tells anybody", () => {
  test("what it has just published: the standbys find it by themselves, on mounts that tell them nothing", async () => {
    const cluster = await FaultedCluster.make();
    for (const host of cluster.nodes.hosts.keys()) {
      const point = join(cluster.nodes.folder, "mounts", host);
      const mount = await StaleMount.of({ source: cluster.vault, point, staleS: 5 });
      onTestFinished(() => mount.end());
      cluster.mountFor(host, point);
    }
    await cluster.begin();
    for (const call of ["write", "writev"]) {
      for (const nth of [1, 2, 3]) {
        const primary = await cluster.nodes.served();
        await cluster.inject(primary, "node-MainThread", { faults: [`${call}:signal=KILL:when=${nth}`] });
        await cluster.ended(primary);
        await cluster.servedByOther(primary);
        await cluster.progress();
        cluster.nodes.start(primary);
        await cluster.follow();
      }
    }
    expect(cluster.clients.refused).toEqual([]);
    await cluster.check();
  });
});
