/** `hotspare failover --accept-loss`: its warnings, and when it refuses. The hosts are fakes, the journal is real. */
import { mkdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { parsePoolId, parseVaultId, type Sha256 } from "../../../shared/ids.ts";
import { slot } from "../../../shared/position.ts";
import { systemRandom } from "../../../shared/random.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { DirectoryVault } from "../../../shared/vault/directory/directory-vault.ts";
import { checkpointManifestName, recordName } from "../../../shared/vault/layout.ts";
import { createVaultIdentity } from "../../../shared/vault/vault-identity.ts";
import { history } from "../../host/core/replica/pool-script.ts";
import { hex } from "../../proxy/fake-host.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { FakeNodes } from "../fake-nodes.ts";

const POOL = parsePoolId("main");
const STUCK = { alarm: "HS_POOL_STUCK: slot 4: it does not apply", slot: 3 };
const folder = temporaryFolder();
let nodes: FakeNodes;
let vault: DirectoryVault;

/** The primary is dead, and the two others are stuck at slot 4 of six. */
beforeEach(async () => {
  nodes = await FakeNodes.start(folder);
  const directory = join(folder, "vault");
  rmSync(directory, { recursive: true, force: true });
  mkdirSync(directory);
  vault = new DirectoryVault({ directory, random: systemRandom, clock: systemClock });
  await createVaultIdentity({ vault, directory }, { cluster: "demo", vaultId: parseVaultId(hex(15)) });
  for (const { record, bytes } of history(6).records) await vault.put(recordName(POOL, record.header.slot), bytes);
  await nodes.kill("host-a");
  nodes.follow("host-b", STUCK);
  nodes.follow("host-c", STUCK);
});
afterEach(() => nodes.stop());

const failover = (...args: string[]) => nodes.run(["failover", ...args]);

test("failover without --accept-loss orders no host, and names the command that would", async () => {
  const shown = await failover("--yes");
  expect(shown.err).toContain("hotspare failover --pool main --accept-loss 4 --dry-run");
  expect(nodes.toldOf("promote")).toEqual([]);
});

test("failover --accept-loss --dry-run says what would be lost, and which hosts may still have it", async () => {
  const { out } = await failover("--accept-loss", "4", "--dry-run");
  expect(out).toContain("LOST would be 3 commits, LSN 3 to 5 (slot 4 to 6)");
  expect(out).toContain("host-a did not answer");
  expect(out).toContain("Nothing was changed.");
  expect(nodes.toldOf("promote")).toEqual([]);
});

test("failover --accept-loss names the records in its order and the commits in its cause, so that history shows them", async () => {
  const shown = await failover("--accept-loss", "4", "--reason", "host-a burned", "--yes", "--json");
  const loss = { from: 4, to: 6, commits: 3, firstLsn: 3, lastLsn: 5 };
  expect(JSON.parse(shown.out)).toMatchObject({ to: "host-b", loss });
  const cause = "failover by anna: host-a burned; gives up 3 commits, LSN 3 to 5 (slot 4 to 6)";
  expect(nodes.toldOf("promote")).toMatchObject([{ to: "host-b", body: { cause, loss: { from: 4, to: 6 } } }]);
});

test("failover --accept-loss deposes the fence of a failed takeover, which no stuck host has read", async () => {
  const chain = history(6);
  chain.fence("host-c");
  const { record, bytes } = chain.records.at(-1)!;
  await vault.put(recordName(POOL, record.header.slot), bytes);
  await failover("--accept-loss", "4", "--yes");
  expect(nodes.toldOf("promote")[0]).toMatchObject({ body: { fence: record.header.id, loss: { from: 4, to: 7 } } });
});

test("failover --accept-loss does not depose a former primary that has come back unseen", async () => {
  const chain = history(6);
  chain.fence("host-a");
  const { record, bytes } = chain.records.at(-1)!;
  await vault.put(recordName(POOL, record.header.slot), bytes);
  await failover("--accept-loss", "4", "--yes");
  // A host refuses an order that names an older fence.
  expect(nodes.toldOf("promote")).toMatchObject([{ body: { fence: expect.not.stringMatching(record.header.id) } }]);
});

describe("failover --accept-loss refuses, and changes nothing,", () => {
  afterEach(() => expect(nodes.toldOf("promote")).toEqual([]));

  test("if the operator says no", async () => {
    const shown = await nodes.run(["failover", "--accept-loss", "4"], async (question) => {
      expect(question).toContain("lose 3 commits");
      return "";
    });
    expect(shown.err).toContain("Nothing was changed.");
  });

  test("if a host serves", async () => {
    nodes.serve("host-c", 1);
    expect((await failover("--accept-loss", "4", "--yes")).err).toContain("nothing has to be given up");
  });

  test.each([
    ["can take over", { slot: 6 }, "host-c has slot 6: it can take over"],
    ["still tries to apply it", { slot: 2, unfit: "restoring" }, "host-c may still apply it: restoring"],
    ["is stuck later", { slot: 4, alarm: "HS_POOL_STUCK: slot 5: x" }, "host-c has slot 4, and is stuck at 5"],
  ])("if another host %s", async (_, report, reason) => {
    nodes.follow("host-c", report);
    expect((await failover("--accept-loss", "4", "--to", "host-b", "--yes")).err).toContain(reason);
  });

  test("if hosts are stuck at another record", async () => {
    expect((await failover("--accept-loss", "3", "--yes")).err).toContain("HS_PROMOTE_REFUSED");
    expect((await failover("--accept-loss", "5", "--yes")).err).toContain("HS_PROMOTE_REFUSED");
    expect((await failover("--accept-loss", "all", "--yes")).code).toBe(64);
  });

  test("if there is a checkpoint beyond the record", async () => {
    await vault.put(checkpointManifestName(POOL, slot(5), "a".repeat(64) as Sha256), Buffer.from("{}"));
    expect((await failover("--accept-loss", "4", "--yes")).err).toContain("there is a checkpoint at slot 5");
  });

  test("if a record is damaged or missing, which needs a repair instead", async () => {
    await vault.remove(recordName(POOL, slot(5)));
    expect((await failover("--accept-loss", "4", "--yes")).err).toContain("HS_RECORD_MISSING");
    await vault.put(recordName(POOL, slot(5)), Buffer.from("no record"));
    expect((await failover("--accept-loss", "4", "--yes")).err).toContain("Restore it from a backup");
  });
});
