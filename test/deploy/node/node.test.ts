/** `hotspare node`: refusals before a decision, waiting, and repeated commands. The nodes are fakes. */
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { systemClock } from "../../../shared/system-clock.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { until } from "../../until.ts";
import { FakeNodes } from "../fake-nodes.ts";

const folder = temporaryFolder();
let nodes: FakeNodes;
beforeEach(async () => {
  nodes = await FakeNodes.start(folder, { proxies: ["proxy-1", "proxy-2"], unwritten: ["host-d"] });
  nodes.serve("host-a", 1);
});
afterEach(() => nodes.stop());

const node = (...args: string[]) => nodes.run(["node", ...args]);
const leaves = (host: string): void => nodes.follow(host, { role: "offline", unfit: "taken offline by anna" });

describe("node offline", () => {
  test("records the reason, and waits until a host that serves has left every pool", async () => {
    const running = node("offline", "host-a", "--reason", "new disks");
    await until(() => nodes.decisions.revision === 1);
    const looks = nodes.toldOf("look").length;
    await until(() => nodes.toldOf("look").length > looks + 2);
    nodes.serve("host-b", 2);
    leaves("host-a");
    expect(await running).toMatchObject({ code: 0, out: "host-a is offline" });
    const change = { type: "offline", node: "host-a", last: false };
    expect(nodes.toldOf("decide")).toMatchObject([{ body: { base: 0, change, by: "anna", reason: "new disks" } }]);
  });

  test("waits for hosts that are too busy to answer, and does not call their pool unserved", async () => {
    let looks = 0;
    nodes.decided = () => {
      leaves("host-a");
      for (const host of ["host-b", "host-c"]) nodes.reports.delete(host);
      nodes.reported = () => void ((looks += 1) === 6 && nodes.serve("host-b", 2));
    };
    expect(await node("offline", "host-a")).toMatchObject({ code: 0, out: "host-a is offline" });
    expect(looks).toBeGreaterThanOrEqual(6);
  });

  test("says that it does not know whether the pool is served, if those hosts stay silent", async () => {
    nodes.decided = () => {
      leaves("host-a");
      for (const host of ["host-b", "host-c"]) nodes.reports.delete(host);
    };
    const hurried = { ...systemClock, monotonicMs: () => 5 * systemClock.monotonicMs() };
    const { code, err } = await nodes.run(["node", "offline", "host-a"], undefined, hurried);
    expect([code, err]).toEqual([69, expect.stringContaining("It is not known whether pool main is served")]);
    expect(err).not.toContain("node online");
  });

  test("writes nothing the second time, and waits for the same", async () => {
    nodes.decided = () => leaves("host-b");
    await node("offline", "host-b");
    const shown = await node("offline", "host-b", "--json");
    expect(JSON.parse(shown.out)).toEqual({ node: "host-b", changed: false, revision: 1, state: "offline" });
  });

  test("takes a dead host out at once", async () => {
    await nodes.kill("host-c");
    expect((await node("offline", "host-c")).out).toContain("host-c is offline; it does not answer");
  });

  test("returns at once with --no-wait", async () => {
    expect((await node("offline", "host-a", "--no-wait")).out).toBe("host-a is going offline");
  });

  test("refuses with the reason of each host if none could follow, unless the host may be the last", async () => {
    await nodes.kill("host-b");
    nodes.follow("host-c", { lagMs: 60_000 });
    const shown = await node("offline", "host-a");
    expect(shown.code).toBe(69);
    expect(shown.err).toContain("host-a serves pool main, and no other host could take pool main over (");
    expect(shown.err).toContain("host-b: it does not answer");
    expect(shown.err).toContain("host-c: it is catching up");
    expect(nodes.toldOf("decide")).toEqual([]);
    nodes.decided = () => leaves("host-a");
    expect((await node("offline", "host-a", "--last")).code).toBe(0);
    expect(nodes.decisions.offline).toMatchObject([{ node: "host-a", last: true }]);
  });

  test("refuses a host that runs a schema entry, which the others may not know", async () => {
    const work = { what: "runs schema entry orders", forMs: 4000 };
    nodes.follow("host-a");
    nodes.follow("host-b", { role: "taking-over", takingOver: true, work });
    const shown = await node("offline", "host-b");
    expect([shown.code, shown.err]).toEqual([69, expect.stringContaining("host-b runs schema entry orders for 4 s")]);
    expect(nodes.toldOf("decide")).toEqual([]);
  });

  test("takes a host out that cannot serve an unserved pool either", async () => {
    for (const host of ["host-a", "host-b", "host-c"])
      nodes.follow(host, { unfit: "Cannot apply the schema entry a: syntax error" });
    nodes.decided = () => leaves("host-b");
    expect((await node("offline", "host-b", "--no-wait")).code).toBe(0);
  });

  test("says in a dry run that it would refuse", async () => {
    await nodes.kill("proxy-2");
    expect((await node("offline", "proxy-1", "--dry-run")).err).toContain("Without --last the command is refused");
    expect((await node("offline", "proxy-1", "--dry-run", "--last")).err).not.toContain("is refused");
  });

  test("takes a standby out without a successor while another host serves", async () => {
    await nodes.kill("host-c");
    nodes.decided = () => leaves("host-b");
    expect((await node("offline", "host-b")).code).toBe(0);
  });

  test("refuses the last proxy that is not offline", async () => {
    expect((await node("offline", "proxy-1")).out).toBe("proxy-1 is offline");
    const shown = await node("offline", "proxy-2");
    expect(shown.err).toContain("proxy-2 is the last proxy that is not offline");
    expect(nodes.decisions.revision).toBe(1);
  });

  test("refuses the last proxy that answers unless it may be the last, and accepts a dead one", async () => {
    await nodes.kill("proxy-2");
    const shown = await node("offline", "proxy-1");
    expect(shown.err).toMatch(/proxy-1 is the last proxy that answers \(proxy-2: .+\)\. With --last/);
    expect(nodes.decisions.revision).toBe(0);
    expect((await node("offline", "proxy-2")).code).toBe(0);
    expect((await node("online", "proxy-2", "--no-wait")).code).toBe(0);
    expect((await node("offline", "proxy-1", "--last")).out).toBe("proxy-1 is offline");
  });

  test("names another decision that came meanwhile, and writes nothing", async () => {
    nodes.conflict = true;
    expect((await node("offline", "host-b")).err).toContain("revision 7 by bert (he was first)");
    expect(nodes.decisions.offline).toEqual([]);
  });

  test("rejects an unknown node and a reason that is too long", async () => {
    expect(await node("offline", "host-x")).toMatchObject({ code: 64 });
    expect(await node("offline", "host-b", "--reason", "x".repeat(257))).toMatchObject({ code: 64 });
    expect(nodes.toldOf("decide")).toEqual([]);
  });

  test("fails if no host can write the decision", async () => {
    for (const host of ["host-a", "host-b", "host-c"]) await nodes.kill(host);
    expect(await node("offline", "proxy-1")).toMatchObject({ code: 69, err: expect.stringContaining("UNREACHABLE") });
  });
});

describe("node online", () => {
  beforeEach(async () => {
    nodes.decided = () => leaves("host-b");
    await node("offline", "host-b", "--reason", "new disks");
    nodes.decided = () => undefined;
  });

  test("waits until the host is a standby at the head", async () => {
    const running = node("online", "host-b");
    await until(() => nodes.decisions.offline.length === 0);
    nodes.follow("host-b", { lagMs: 60_000 });
    const looks = nodes.toldOf("look").length;
    await until(() => nodes.toldOf("look").length > looks + 2);
    nodes.follow("host-b");
    expect(await running).toMatchObject({ code: 0, out: "host-b is back as standby, and has caught up" });
  });

  test("waits for the trial of new schema entries, and fails with it", async () => {
    nodes.decided = () => nodes.follow("host-b", { untried: "it still tries schema entry e3 on a copy of its state" });
    const running = node("online", "host-b");
    await until(() => nodes.decisions.offline.length === 0);
    const looks = nodes.toldOf("look").length;
    await until(() => nodes.toldOf("look").length > looks + 2);
    nodes.follow("host-b", { unfit: "Cannot apply the schema entry e3: UNIQUE constraint failed" });
    expect(await running).toMatchObject({ code: 69, err: expect.stringContaining("UNIQUE") });
  });

  test("changes nothing the second time", async () => {
    nodes.decided = () => nodes.follow("host-b");
    await node("online", "host-b");
    const shown = await node("online", "host-b", "--json");
    expect(JSON.parse(shown.out)).toMatchObject({ changed: false, revision: 2, state: "up" });
  });

  test("refuses a host that has not left yet, and says which operator takes it out since when", async () => {
    nodes.follow("host-b");
    const shown = await node("online", "host-b");
    expect(shown.code).toBe(69);
    expect(shown.err).toMatch(/host-b is busy: anna takes it offline since 2023-11-1\d .*\(new disks\)/);
    expect(nodes.decisions.offline).toHaveLength(1);
  });

  test("takes the decision back while the host still serves, and ends the command that waits for it", async () => {
    nodes.follow("host-b");
    const leaving = node("offline", "host-a");
    await until(() => nodes.decisions.offline.length === 2);
    expect((await node("online", "host-a", "--no-wait")).code).toBe(0);
    expect(nodes.decisions.offline).toMatchObject([{ node: "host-b" }]);
    expect((await leaving).err).toContain("somebody has brought host-a online again");
  });

  test("keeps node offline from taking out a host that is coming back, and the refusal names the operator", async () => {
    await node("online", "host-b", "--no-wait", "--reason", "the disks are in");
    const shown = await node("offline", "host-b");
    expect(shown.err).toMatch(/anna brings it online since .*\(the disks are in\)/);
  });

  test("accepts a host that is dead", async () => {
    await nodes.kill("host-b");
    expect((await node("online", "host-b")).out).toBe("host-b may take part again, but does not answer. Start it");
  });
});

describe("node remove", () => {
  test("refuses a node that takes part in the cluster, or is still leaving", async () => {
    expect((await node("remove", "host-b", "--yes")).err).toContain("Take it offline first");
    await node("offline", "host-b", "--no-wait");
    expect((await node("remove", "host-b", "--yes")).err).toContain("anna takes it offline");
    expect(nodes.decisions.removed).toEqual([]);
  });

  test("refuses a node that keeps a part of the vault, and names the steps before", async () => {
    await nodes.stop();
    nodes = await FakeNodes.start(folder, { members: ["host-a", "host-b", "proxy-1"] });
    nodes.decided = () => leaves("host-b");
    await node("offline", "host-b");
    const shown = await node("remove", "host-b", "--yes");
    expect(shown.err).toContain("host-b keeps a part of the vault. First put another machine in its place");
    expect(shown.err).toContain("hotspare vault replace");
    expect(nodes.decisions.removed).toEqual([]);
  });

  test("asks, removes for good, and may be repeated; the node can be neither taken out nor brought back then", async () => {
    nodes.decided = () => leaves("host-b");
    await node("offline", "host-b");
    expect(await node("remove", "host-b")).toMatchObject({ code: 64 });
    expect((await nodes.run(["node", "remove", "host-b"], async () => "no")).err).toContain("Nothing was changed.");
    expect((await nodes.run(["node", "remove", "host-b"], async () => "yes")).out).toContain("host-b is removed");
    expect((await node("remove", "host-b")).code).toBe(0);
    expect(nodes.decisions.removed).toEqual(["host-b"]);
    expect((await node("online", "host-b")).err).toContain("host-b was removed from the cluster");
    expect((await node("offline", "host-b")).err).toContain("host-b was removed from the cluster");
  });
});

test("node list shows each node, which operator took it out and why, and why one does not answer", async () => {
  nodes.decided = () => leaves("host-b");
  await node("offline", "host-b", "--reason", "new disks");
  await nodes.kill("host-c");
  await nodes.kill("proxy-2");
  const { out } = await node("list");
  expect(out).toMatch(/^host-a +host +up +primary$/m);
  expect(out).toMatch(/^host-b +host +offline +offline +2023-11-1\d \S+ +anna +new disks$/m);
  expect(out).toMatch(/^host-c +host +down .*ECONNREFUSED/m);
  expect(out).toMatch(/^proxy-1 +proxy +up$/m);
  expect(out).toMatch(/^proxy-2 +proxy +down/m);
  expect(JSON.parse((await node("list", "--json")).out)).toMatchObject({
    revision: 1,
    nodes: [{ state: "up" }, { state: "offline", by: "anna" }, { state: "down" }, { state: "up" }, { state: "down" }],
  });
});

describe("with a copy of the file that lacks decisions, node", () => {
  test("lists, takes out and brings back a host that the file lacks", async () => {
    expect((await node("offline", "host-d")).err).toContain(
      "has no node host-d; it has host-a, host-b, host-c, proxy-1",
    );
    nodes.add("host-d");
    expect((await node("list")).out).toMatch(/^host-d +host +up +standby$/m);
    nodes.decided = () => leaves("host-d");
    expect((await node("offline", "host-d")).out).toBe("host-d is offline");
    nodes.decided = () => nodes.follow("host-d");
    expect((await node("online", "host-d")).out).toBe("host-d is back as standby, and has caught up");
  });

  test("accepts a host that the file lacks as the successor of one that is taken out", async () => {
    nodes.add("host-d");
    for (const host of ["host-b", "host-c"]) await nodes.kill(host);
    expect((await node("offline", "host-a", "--no-wait")).out).toBe("host-a is going offline");
  });

  test("does not list a removed host that the file still has", async () => {
    nodes.decided = () => leaves("host-b");
    await node("offline", "host-b");
    await node("remove", "host-b", "--yes");
    expect((await node("list")).out).not.toContain("host-b");
    expect((await node("remove", "host-b", "--json")).out).toContain('"changed":false');
  });
});

test("node online does not say that a proxy comes back which was not offline", async () => {
  expect(await node("online", "proxy-1")).toMatchObject({ code: 0, out: "proxy-1 was not offline" });
});
