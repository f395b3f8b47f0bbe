/** The network of the clients fails at the holder of an address, while the nodes have another one. Needs root. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { until } from "../until.ts";
import { AddressCluster, MACHINES } from "./addresses/address-cluster.ts";
import { whyNoLan } from "./lan.ts";

let cluster: AddressCluster;
let holder = "";

const takenOver = (): Promise<void> =>
  until(() => cluster.machinesWith().some((machine) => machine !== holder), { everyMs: 100 });

describe.skipIf(whyNoLan() !== null)("clients in a network of their own (root, ip, perl)", () => {
  beforeEach(async () => {
    cluster = new AddressCluster();
    cluster.lan.addSecondNetwork(MACHINES);
    cluster.startAll();
    await until(() => MACHINES.every((machine) => cluster.isReady(machine)), { everyMs: 100 });
    await cluster.write({ attemptMs: 1000, clients: 1 });
    [holder = ""] = await cluster.settled();
  });
  afterEach(() => cluster.end());

  it("are served by another machine if the link of the holder leads nowhere, and status says why", async () => {
    cluster.lan.cut(holder);
    await takenOver();
    await cluster.written();
    expect(cluster.command(holder, "status")).toContain("eth0 hears none of the other proxies' machines");
    cluster.lan.heal(holder);
    expect(await cluster.settled()).not.toEqual([holder]);
  });

  it("stay with the holder if they are on its side, and follow the next one after the repair", async () => {
    cluster.lan.split([holder, "clients"]);
    await takenOver();
    await cluster.written(100);
    expect(cluster.machinesWith()).toContain(holder);
    for (const machine of ["clients", holder]) cluster.lan.heal(machine);
    expect(await cluster.settled()).not.toEqual([holder]);
    await cluster.written();
  });

  it("are served by another machine if the holder loses its own address there", async () => {
    cluster.lan.run(holder, "ip", "addr", "del", `${cluster.lan.address(holder)}/24`, "dev", "eth0");
    await takenOver();
    await cluster.written();
    expect(await cluster.settled()).not.toEqual([holder]);
  });
});
