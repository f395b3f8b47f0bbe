/** Two machines with a floating address and a bucket, in which a standby finds records seconds after they were written. */
import { afterEach, describe, expect, it, vi } from "vitest";
import { CREDENTIALS } from "../shared/vault/fake-store.ts";
import { until } from "../until.ts";
import { AddressCluster } from "./addresses/address-cluster.ts";
import { whyNoLan } from "./lan.ts";

const MACHINES = ["1", "2"];

let cluster: AddressCluster;

describe.skipIf(whyNoLan() !== null)("clients of two machines with a bucket (root, ip, perl)", () => {
  afterEach(async ({ task }) => {
    await cluster.end({ keep: task.result?.state === "fail" });
    vi.unstubAllEnvs();
  });

  it("keep their connections to the survivor when the machine of a busy primary fails", async () => {
    for (const [name, value] of Object.entries(CREDENTIALS)) vi.stubEnv(name, value);
    cluster = new AddressCluster({ machines: MACHINES, inBucket: true });
    await cluster.makeVault();
    const survivor = await cluster.startWithHolder((machine) => cluster.primaryOf("1") !== `host-${machine}`);
    const lost = survivor === "1" ? "2" : "1";
    const before = cluster.log("proxy", survivor).length;
    cluster.lan.cut(lost);
    await cluster.signal("host", lost, "SIGKILL");
    await until(() => cluster.primaryOf(survivor) === `host-${survivor}`, { everyMs: 100 });
    await cluster.written();
    expect(cluster.log("proxy", survivor).slice(before)).not.toContain("as if it were cut off");
    expect(await cluster.figures("check")).toMatchObject({ lost: [] });
    expect((await cluster.figures()).setbacks).toEqual({});
  });
});
