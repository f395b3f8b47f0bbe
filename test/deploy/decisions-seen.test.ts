/** Commands that only read show the operators' decisions. The nodes are fakes. */
import { utimesSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { temporaryFolder } from "../shared/config/example-config.ts";
import { FakeNodes } from "./fake-nodes.ts";

const folder = temporaryFolder();
const decided = { by: "ann", atMs: 1_700_000_000_000, reason: "switches" };
let nodes: FakeNodes;
beforeEach(async () => {
  nodes = await FakeNodes.start(folder, { proxies: ["proxy-1", "proxy-2"] });
  nodes.serve("host-a", 1);
});
afterEach(() => nodes.stop());

test("status learns of a maintenance and of offline nodes from hosts alone", async () => {
  await nodes.kill("proxy-1");
  await nodes.kill("proxy-2");
  const entry = { pool: "main", role: "primary", serving: true, epoch: 1, slot: 3, lagMs: 0, alarm: null };
  nodes.views.set("host-a", { host: "host-a", version: "0.1.0", pools: [entry] });
  expect(JSON.parse((await nodes.run(["status", "--json"])).out)).toMatchObject({ maintenance: null });
  const offline = ["host-b", "proxy-2"].map((node) => ({ node, ...decided, last: false }));
  nodes.decisions = { ...nodes.decisions, revision: 2, offline, maintenance: { ...decided, untilMs: null } };
  const { code, out } = await nodes.run(["status"]);
  expect(code).toBe(0);
  expect(out).toMatch(/reported by the hosts/);
  expect(out).toMatch(/maintenance by ann since .*: switches/);
  expect(out).toMatch(/^host-b .*taken offline by ann: switches/m);
  expect(out).toMatch(/^proxy-2 .*taken offline by ann: switches/m);
});

test("status shows the fields of a host's signed report when no proxy answers", async () => {
  await nodes.kill("proxy-1");
  await nodes.kill("proxy-2");
  nodes.views.set("host-b", { host: "host-b", version: "0.1.0", pools: [] });
  nodes.report("host-b", { role: "standby" }, { pendingRestart: ["hosts[host-b].listen"] });
  expect((await nodes.run(["status"])).out).toMatch(/^host-b +up +standby .*needs a restart for hosts\[host-b\]/m);
});

test("status knows from hosts alone that a pool is exported, and that is no trouble", async () => {
  await nodes.kill("proxy-1");
  await nodes.kill("proxy-2");
  const entry = { pool: "main", role: "offline", serving: false, epoch: 1, slot: 3, lagMs: 0, alarm: null };
  nodes.views.set("host-a", { host: "host-a", version: "0.1.0", pools: [entry] });
  expect((await nodes.run(["status"])).code).toBe(69);
  const pools = { added: [], exported: [{ pool: "main", ...decided }], alone: [], forgotten: [] };
  nodes.decisions = { ...nodes.decisions, revision: 2, pools };
  const { code, out } = await nodes.run(["status"]);
  expect([code, out]).toEqual([0, expect.stringMatching(/^main +exported .*exported by ann: switches/m)]);
});

test("the doctor does not look for a removed node, though this copy of the file still has it", async () => {
  for (const id of ["host-c", "proxy-2"]) await nodes.kill(id);
  const texts = async (): Promise<readonly string[]> => {
    const { out } = await nodes.run(["doctor", "--json"]);
    return (JSON.parse(out) as { findings: readonly { text: string }[] }).findings.map(({ text }) => text);
  };
  const about = /host-c|proxy-2/;
  expect((await texts()).filter((text) => about.test(text)).length).toBeGreaterThan(1);
  nodes.decisions = { ...nodes.decisions, revision: 4, removed: ["host-c", "proxy-2"] };
  const after = await texts();
  expect(after.filter((text) => about.test(text))).toEqual([
    expect.stringContaining("still has host-c, proxy-2, which a command has removed"),
  ]);
  expect(after).toContainEqual(expect.stringContaining("host-b writes to the vault"));
});

test("the doctor names a pool of the file whose id was forgotten", async () => {
  const added = [{ id: "shop", app: "spaces", routes: [{ host: "shop.test", path: "/" }], preferred: [] }];
  const pools = { added, exported: [], alone: [], forgotten: ["main"] };
  nodes.decisions = { ...nodes.decisions, revision: 3, pools };
  expect((await nodes.run(["doctor"])).out).toContain("has pool main, but no host serves that entry");
});

test("the doctor names a failing backup also where no proxy answers, as on a machine with only a host", async () => {
  await nodes.stop();
  nodes = await FakeNodes.start(folder, { extra: "backup: [{ to: /share/copies }]" });
  await nodes.kill("proxy-1");
  nodes.views.set("host-b", { host: "host-b", version: "0.1.0", pools: [] });
  const backups = [{ pool: "main", to: "/share/copies", ageMs: null, problem: "EROFS" }];
  nodes.report("host-b", { role: "standby" }, { backups, backupPlaces: ["/share/copies"] });
  expect((await nodes.run(["doctor"])).out).toContain("The last attempt failed: host-b: EROFS");
});

test("the doctor gives nodes time to hear of a decision, before it asks for their restart", async () => {
  const { configHash } = JSON.parse((await nodes.run(["status", "--json"])).out) as { configHash: string };
  const offline = [{ node: "proxy-2", ...decided, last: false }];
  nodes.decisions = { ...nodes.decisions, revision: 1, offline };
  nodes.reported = (host) => nodes.report(host, { role: "standby" }, { configHash });
  // With a former host, the default of `preferred` differs, too.
  const former = '  - { id: host-z, listen: "127.0.0.1:3", control: "127.0.0.1:4", data: ./z }';
  nodes.runsWith = (text) => text.replace(/^hosts:$/m, `hosts:\n${former}`);
  utimesSync(join(folder, "hotspare.yaml"), 0, 0);
  expect((await nodes.run(["doctor"])).out).toContain("is valid, and so is that of 3 nodes");
});

test("simulate does not count on the address of a proxy that is down already", async () => {
  await nodes.kill("proxy-2");
  const { out } = await nodes.run(["simulate", "--kill", "proxy-1"]);
  expect(out).toContain("lose their connections and the requests on them; no other proxy would take clients");
});
