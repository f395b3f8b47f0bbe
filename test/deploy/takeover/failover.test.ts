/** `hotspare failover`: the host that it orders, its refusals, and its warnings. The nodes are fakes; test/cluster has real ones. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { writeHostStatusFile } from "../../../shared/formats/host-status-file.ts";
import { systemRandom } from "../../../shared/random.ts";
import { DirectoryVault } from "../../../shared/vault/directory/directory-vault.ts";
import { createVaultIdentity } from "../../../shared/vault/vault-identity.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { OUTRUN } from "../../../shared/wire/eligibility.ts";
import { parseVaultId } from "../../../shared/ids.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { fenceOf, hex } from "../../proxy/fake-host.ts";
import { quickClock } from "../../quick-clock.ts";
import { FakeNodes } from "../fake-nodes.ts";

const folder = temporaryFolder();
let nodes: FakeNodes;
beforeEach(async () => (nodes = await FakeNodes.start(folder, { unwritten: ["host-d"] })));
afterEach(() => nodes.stop());

const failover = (...args: string[]) => nodes.run(["failover", ...args]);

describe("failover", () => {
  const outrun = { outcome: "refused", reason: OUTRUN, fence: null, phases: {} } as const;

  test("repeats an order that a busy primary has outrun", async () => {
    nodes.serve("host-a", 1);
    const { ordered } = nodes;
    let orders = 0;
    nodes.ordered = (host, order) => (++orders < 3 ? outrun : ordered(host, order));
    expect([(await failover("--yes")).out, orders]).toEqual(["host-b serves pool main in epoch 2", 3]);
  });

  test("names switchover if the primary outruns each order", async () => {
    nodes.serve("host-a", 1);
    nodes.ordered = () => outrun;
    // The time of a takeover passes quickly, and each question keeps its time limit.
    const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() * 100 };
    const { err } = await nodes.run(["failover", "--yes"], undefined, clock);
    expect(err).toContain("The primary still serves: run hotspare switchover --pool main");
  });

  test.each([
    ["still serves", false, /^(?!.*has begun).*host-a writes faster.* switchover --pool main --to host-b/],
    ["is dead", true, /host-b has begun to take over but does not serve yet/],
  ])("gives up on a host that accepts each order and never serves, while the primary %s", async (_, isDead, text) => {
    nodes.serve("host-a", 1);
    if (isDead) await nodes.kill("host-a");
    nodes.ordered = () => ({ ...outrun, outcome: "accepted", reason: "the takeover is under way" });
    const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() * 100 };
    const { err } = await nodes.run(["failover", "--yes"], undefined, clock);
    expect(err.split("\n").find((line) => line.includes("HS_PROMOTE_REFUSED"))).toMatch(text);
  });

  test("orders the best standby to depose the newest fence of a dead primary, and tells the proxies to look", async () => {
    await nodes.kill("host-a");
    nodes.follow("host-b", { alarm: "HS_POOL_STUCK: it cannot go on" });
    const shown = await failover("--reason", "host-a burns", "--yes");
    expect(shown).toMatchObject({ code: 0, out: "host-c serves pool main in epoch 2" });
    expect(shown.err).toContain("No host serves pool main. host-c would take it over.");
    const cause = "failover by anna: host-a burns";
    expect(nodes.toldOf("promote")).toMatchObject([{ to: "host-c", body: { fence: hex(1), cause, planned: true } }]);
    expect(nodes.toldOf("look")).toEqual([{ to: "proxy-1", name: "look", body: { host: "host-c" } }]);
  });

  test("says that it deposes a primary that lives, and names the way without force", async () => {
    nodes.serve("host-a", 1);
    const shown = await failover("--to", "host-b", "--yes");
    expect(shown.err).toContain(
      "host-a serves pool main in epoch 1 and answers. It would be deposed, and host-b would take over",
    );
    expect(shown.err).toContain("hotspare switchover");
    expect(nodes.toldOf("promote")).toHaveLength(1);
  });

  test("promises no cure for a primary that refuses writes because the vault is full", async () => {
    nodes.serve("host-a", 1);
    const writesRefused = "HS_VAULT_FULL: 7 bytes are free";
    nodes.report("host-a", { ...nodes.reports.get("host-a")?.pools[0], writesRefused });
    expect((await failover("--dry-run")).out).toMatch(/probably not afterwards: host-a refuses writes: HS_VAULT_FULL/);
    expect((await failover("--yes")).out).toMatch(/in epoch 2; it may still refuse writes, .*HS_VAULT_FULL/);
  });

  test("does not claim that no host serves if the primary rejects messages from here, as with another secret", async () => {
    for (const host of ["host-a", "host-c"]) nodes.follow(host, { fence: fenceOf("host-b", 1, hex(1)) });
    nodes.reports.delete("host-b");
    const { err } = await failover("--to", "host-a", "--yes");
    expect(err).toMatch(
      /^host-b takes no messages from here \(.*\), and may still serve pool main\. It would be deposed/m,
    );
    expect(err).not.toContain("No host serves pool main");
  });

  test("first suspects the network of this machine if a silent primary writes to the vault", async () => {
    await nodes.kill("host-a");
    const directory = join(folder, "vault");
    mkdirSync(directory, { recursive: true });
    const vault = new DirectoryVault({ directory, clock: quickClock, random: systemRandom });
    await createVaultIdentity({ vault, directory }, { cluster: "demo", vaultId: parseVaultId(hex(15)) });
    let tick = 0;
    const writing = setInterval(() => {
      tick += 1;
      void writeHostStatusFile(vault, {
        host: "host-a",
        bootId: "a".repeat(32),
        version: "1",
        tick,
        wallMs: 0,
        pools: [],
      });
    }, 20);
    const { out } = await failover("--dry-run");
    clearInterval(writing);
    expect(out).toMatch(
      /^host-a may only be busy.* If other machines reach it .*, repair the network of this one instead/,
    );
    expect(out).toContain(
      "host-a does not answer this machine, but writes to the vault at this moment, and may still serve",
    );
    expect((await failover("--dry-run")).out).toMatch(/^No host serves pool main\. /);
  });

  test("names no fence for a pool that no host has begun", async () => {
    for (const host of ["host-a", "host-b", "host-c"]) nodes.follow(host, { fence: null });
    expect((await failover("--to", "host-b", "--yes")).code).toBe(0);
    expect(nodes.toldOf("promote")).toMatchObject([{ to: "host-b", body: { fence: null } }]);
  });

  test("works during a maintenance, with dead proxies, and for a host that is far behind", async () => {
    await nodes.kill("proxy-1");
    nodes.decisions = {
      ...nodes.decisions,
      maintenance: { by: "bert", atMs: 1, reason: "new disks", untilMs: null },
    };
    nodes.follow("host-b", { lagMs: 60_000 });
    expect((await failover("--to", "host-b", "--yes")).code).toBe(0);
  });

  test("accepts a host that this copy of the file lacks", async () => {
    nodes.add("host-d");
    expect((await failover("--to", "host-d", "--yes")).out).toBe("host-d serves pool main in epoch 2");
  });

  test("asks a slow host again until it serves", async () => {
    const answers = ["accepted", "accepted", "serving"] as const;
    nodes.serve("host-a", 1);
    const { ordered } = nodes;
    nodes.ordered = (host, order) => {
      const outcome = answers[nodes.toldOf("promote").length] ?? "refused";
      return outcome === "serving" ? ordered(host, order) : { outcome, reason: "under way", fence: null, phases: {} };
    };
    expect((await failover("--yes")).code).toBe(0);
    expect(nodes.toldOf("promote")).toHaveLength(3);
  });

  test("fails and names the new primary if the host fails after its fence and another one takes over", async () => {
    nodes.ordered = (host) => {
      nodes.serve("host-c", 3);
      return {
        outcome: "refused",
        reason: "unable to open database file",
        fence: fenceOf(host, 2, hex(2)),
        phases: {},
      };
    };
    const shown = await failover("--to", "host-b", "--yes");
    expect(shown).toMatchObject({ code: 69, out: "" });
    expect(shown.err).toContain(
      "host-b began epoch 2, but could not serve pool main. host-c serves it now, in epoch 3",
    );
  });

  test("fails if the host fails after its fence and no other one takes over", async () => {
    nodes.serve("host-a", 1);
    nodes.ordered = (host) => {
      nodes.follow("host-b", { role: "fenced", unfit: "fenced: no space" });
      return { outcome: "refused", reason: "no space", fence: fenceOf(host, 2, hex(2)), phases: {} };
    };
    const shown = await nodes.run(["failover", "--to", "host-b", "--yes"], undefined, quickClock);
    expect(shown).toMatchObject({ code: 69, out: "" });
    expect(shown.err).toContain("No host has served it since: ");
    expect(shown.err).toContain("host-b: fenced: no space");
  });

  test("names another host that has fenced meanwhile, and tries nothing else", async () => {
    nodes.ordered = () => {
      nodes.serve("host-c", 2);
      const fence = nodes.reports.get("host-c")?.pools[0]?.fence ?? null;
      return { outcome: "refused", reason: "the fence to depose is not the newest", fence, phases: {} };
    };
    const shown = await failover("--to", "host-b", "--yes");
    expect(shown.code).toBe(69);
    expect(shown.err).toContain("the newest fence belongs to host-c, epoch 2");
    expect(shown.err).toContain("HS_PROMOTE_REFUSED");
  });
});

describe("failover stops with the reason, before it changes anything, if", () => {
  afterEach(() => expect(nodes.toldOf("promote")).toEqual([]));

  test("the host serves already", async () => {
    nodes.serve("host-b", 1);
    expect((await failover("--to", "host-b", "--yes")).err).toContain("host-b already serves pool main");
  });

  test("the host has only just started, which is no fault of its vault", async () => {
    nodes.report("host-b", {}, { probe: { ok: false, ageMs: 900, latencyMs: 0, untried: true } });
    expect((await failover("--to", "host-b", "--yes")).err).toContain("host-b: it is starting");
  });

  test("the host cannot write to the vault", async () => {
    nodes.report("host-b", {}, { probe: { ok: false, ageMs: 9000, latencyMs: 0 } });
    expect((await failover("--to", "host-b", "--yes")).err).toContain("host-b: it cannot write to the vault");
  });

  test("the host waits for its vault, as after a power cut", async () => {
    const probe = { ok: false, ageMs: 9000, latencyMs: 0, reason: "host-c is silent" };
    nodes.report("host-b", {}, { pools: [], opening: ["main"], probe });
    const { err } = await failover("--to", "host-b", "--yes");
    expect(err).toContain("host-b: it waits for its vault: host-c is silent");
    expect(err).not.toContain("try again in a moment");
  });

  test("the host was taken offline, may not take over, or does not answer", async () => {
    const offline = { node: "host-a", by: "bert", atMs: 1, reason: "new disks", last: false };
    nodes.decisions = { ...nodes.decisions, revision: 1, offline: [offline] };
    nodes.report("host-b", {}, { candidate: false });
    await nodes.kill("host-c");
    const { err } = await failover("--yes");
    expect(err).toContain("host-a: taken offline by bert: new disks");
    expect(err).toContain("host-b: it is no candidate (candidate: false)");
    expect(err).toContain("host-c: it does not answer");
  });

  test("no host answers", async () => {
    for (const host of ["host-a", "host-b", "host-c"]) await nodes.kill(host);
    expect(await failover("--yes")).toMatchObject({ code: 69, err: expect.stringContaining("HS_UNREACHABLE") });
  });

  test("there is no terminal, and --yes is missing", async () => {
    const shown = await failover();
    expect(shown).toMatchObject({ code: 64, err: expect.stringContaining("--yes") });
  });

  test("the operator says no", async () => {
    const shown = await nodes.run(["failover"], async () => "n");
    expect(shown).toMatchObject({ code: 0, err: expect.stringContaining("Nothing was changed.") });
  });

  test("there is no such host, or no such pool", async () => {
    expect(await failover("--to", "host-x", "--yes")).toMatchObject({ code: 64 });
    expect(await failover("--pool", "other", "--yes")).toMatchObject({ code: 64 });
  });

  test("the operator asks for a dry run", async () => {
    expect(JSON.parse((await failover("--dry-run", "--json")).out)).toEqual({
      pool: "main",
      from: null,
      to: "host-a",
      fence: null,
    });
    expect((await failover("--dry-run")).out).toContain("Nothing was changed.");
  });
});
