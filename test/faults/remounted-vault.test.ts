/**
 * The mount of the vault fails on every machine, and an operator unmounts it lazily and mounts it again, which is the
 * usual repair of a share. Calls that hang in the old mount get an error only when its client ends.
 */
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { until } from "../until.ts";
import { FaultedCluster } from "./faulted-cluster.ts";
import { unmount } from "./mount.ts";
import { describeWith } from "./requirement.ts";
import { StaleMount } from "./stale-mount.ts";

/** A host ends with it when a sync has failed. Its supervisor restarts it. */
const UNDURABLE = 74;

/** Waits until clients write again, and restarts hosts that have ended, like a supervisor. */
async function recovered({ nodes, clients }: FaultedCluster): Promise<void> {
  const wanted = clients.acknowledged.length + 20;
  await until(() => {
    for (const host of nodes.hosts.keys()) if (!nodes.runs(host)) nodes.start(host);
    return clients.acknowledged.length >= wanted;
  });
}

describeWith(["bindfs"], "a vault that is unmounted lazily and mounted again", () => {
  test.each([
    ["while calls hang in the old mount", (mount: StaleMount) => Promise.resolve(mount.hang()), false],
    ["after the client of the old mount has died", (mount: StaleMount) => mount.kill(), true],
  ])("%s: nobody is ordered meanwhile, and nothing is lost", async (_, fail, isStale) => {
    const cluster = await FaultedCluster.make();
    const { nodes } = cluster;
    const mountFor = async (host: string): Promise<StaleMount> => {
      const point = join(nodes.folder, "mounts", host);
      const mount = await StaleMount.of({ source: cluster.vault, point, staleS: 0 });
      onTestFinished(() => mount.end());
      return mount;
    };
    const hosts = [...nodes.hosts.keys()];
    const mounts = await Promise.all(hosts.map(mountFor));
    for (const [at, { point }] of mounts.entries()) cluster.mountFor(hosts[at] ?? "", point);
    await cluster.begin();
    const { orders } = cluster;

    for (const mount of mounts) await fail(mount);
    await until(async () => (await nodes.status()).pools[0]?.state === "vault-unavailable");
    for (const host of hosts) if (nodes.runs(host)) await cluster.readsLocally(host);
    expect(cluster.orders).toBe(orders);
    if (isStale) expect(await nodes.output("doctor")).toContain("umount --lazy");
    for (const { point } of mounts) await unmount(point);
    await Promise.all(hosts.map(mountFor));
    for (const mount of mounts) await mount.kill();

    await recovered(cluster);
    await cluster.follow();
    await cluster.check();
    expect(nodes.unexpectedEnds.filter(({ code }) => code !== UNDURABLE)).toEqual([]);
  });
});
