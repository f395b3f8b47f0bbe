/**
 * Kills a host before every single call that accesses the vault: while it publishes, takes over, makes a checkpoint,
 * cleans, restores. Another host continues from the partial result, and nothing is lost or duplicated.
 *
 * It does not interrupt a call in the middle: crash images test whether the kernel makes calls atomic.
 */
import { existsSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { until } from "../until.ts";
import { crashPoints, killAt, sample, type CrashPoint } from "./crash-points.ts";
import { FaultedCluster, WITH_LASTING_IMAGE_THREAD } from "./faulted-cluster.ts";
import { InjectedNode } from "./injected-node.ts";
import { describeWith } from "./requirement.ts";

/** Calls of the vault's thread for one record, including preparations for the next. */
const PUBLISH = { openat: 2, pwrite64: 2, ftruncate: 1, fdatasync: 1, close: 2, link: 1, fsync: 1, unlink: 1 };
/** Calls from the order to the first response, including the thread's other work. */
const TAKEOVER = { openat: 12, getdents64: 8, fdatasync: 2, link: 2, fsync: 3, pwrite64: 4, close: 8, unlink: 2 };
/** Calls of the thread for images: it writes the image, compresses it and publishes both files. */
const CHECKPOINT = { openat: 13, pwrite64: 12, write: 2, fdatasync: 3, link: 2, fsync: 6, unlink: 6 };
/** Calls of a host that starts without data, in any thread. */
const RESTORE = { mkdir: 6, write: 8, pwrite64: 20, fsync: 4, fdatasync: 4, rename: 2, unlink: 4, link: 2 };

/** Kills the primary there, waits for another one, and restarts the killed host. */
async function killPrimary(cluster: FaultedCluster, point: CrashPoint, thread: string): Promise<void> {
  const primary = await cluster.nodes.served();
  // The first checkpoint of a term starts that thread.
  if (thread === "hotspare-image") await cluster.nodes.command("checkpoint");
  await cluster.inject(primary, thread, { faults: [killAt(point)] });
  if (thread === "hotspare-image") await cluster.nodes.command("checkpoint").catch(() => undefined);
  await cluster.ended(primary);
  await cluster.progress();
  cluster.nodes.start(primary);
  await cluster.follow(1);
}

/** Kills the primary, then the next primary there; restarts both. */
async function killTaker(cluster: FaultedCluster, point: CrashPoint): Promise<void> {
  const primary = await cluster.nodes.served();
  const taker = primary === "host-a" ? "host-b" : "host-a";
  await cluster.inject(taker, "vault", { faults: [killAt(point)] });
  await cluster.nodes.signal(primary, "SIGKILL");
  await cluster.ended(taker);
  cluster.nodes.start(taker);
  cluster.nodes.start(primary);
  await cluster.nodes.served();
  await cluster.progress();
  await cluster.follow(1);
}

/** Removes a standby's data, kills it there during the restore, and restarts it with the partial result. */
async function killRestoring(cluster: FaultedCluster, point: CrashPoint): Promise<boolean> {
  const { nodes } = cluster;
  const primary = await nodes.served();
  const host = primary === "host-a" ? "host-b" : "host-a";
  await nodes.signal(host, "SIGKILL");
  rmSync(join(nodes.folder, "data", host), { recursive: true });
  const restoring = new InjectedNode({ nodes, host, faults: [killAt(point)] });
  const standby = (): number => cluster.said(host, "role changed").filter(({ to }) => to === "standby").length;
  const before = standby();
  await until(() => !restoring.runs || standby() > before);
  const died = !restoring.runs;
  await restoring.kill();
  nodes.start(host);
  await cluster.follow(1);
  return died;
}

describeWith(["strace"], "a host killed before a single call", () => {
  test("of a publish", async () => {
    const cluster = await FaultedCluster.make();
    await cluster.begin();
    for (const point of crashPoints(PUBLISH)) await killPrimary(cluster, point, "vault");
    await cluster.follow();
    expect(cluster.clients.refused).toEqual([]);
    await cluster.check();
  });

  test("of a takeover", async () => {
    const cluster = await FaultedCluster.make({ hosts: 2 });
    await cluster.begin();
    for (const point of sample("takeover", crashPoints(TAKEOVER), 6)) await killTaker(cluster, point);
    await cluster.check();
  });

  test("of a checkpoint", async () => {
    const cluster = await FaultedCluster.make(WITH_LASTING_IMAGE_THREAD);
    await cluster.begin();
    for (const point of sample("checkpoint", crashPoints(CHECKPOINT), 5))
      await killPrimary(cluster, point, "hotspare-image");
    await cluster.follow();
    await cluster.check();
  });

  test("of a restore", async () => {
    const cluster = await FaultedCluster.make({ hosts: 2 });
    await cluster.begin();
    await cluster.nodes.command("checkpoint");
    let died = 0;
    for (const point of sample("restore", crashPoints(RESTORE), 4)) died += Number(await killRestoring(cluster, point));
    expect(died).toBeGreaterThan(0);
    await cluster.check();
  });

  test("of cleaning", async () => {
    const extra = "checkpoint: { bytes: 64KiB, interval: 1h, keep: 2 }\ncleanDelay: 1s";
    const cluster = await FaultedCluster.make({ extra });
    await cluster.begin({ clients: 8 });
    const journal = join(cluster.vault, "pools/main/journal/0000000000000000");
    for (let kill = 0; kill < 3; kill += 1) {
      const primary = await cluster.nodes.served();
      const slots = readdirSync(journal).sort();
      // Some of the oldest records, because the order of cleaning may vary. Fences and later records stay.
      const paths = slots.slice(kill, 40).map((slot) => join(journal, slot));
      await cluster.inject(primary, "vault", { faults: [`unlink:signal=KILL:when=${1 + kill * 5}`], paths });
      await cluster.ended(primary);
      expect(paths.some((path) => existsSync(path))).toBe(true);
      await cluster.progress();
      cluster.nodes.start(primary);
      await cluster.follow(1);
    }
    await cluster.follow();
    await cluster.check();
  });
});
