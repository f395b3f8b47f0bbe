/**
 * Applications whose new schema entry takes longer than any time limit of the cluster, or does not suit the rows, with
 * one pool on the main thread and with several in threads.
 */
import { spawnSync } from "node:child_process";
import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { until } from "../until.ts";
import { Nodes, ON_LOOPBACK } from "./nodes.ts";
import { processTree } from "./process-tree.ts";
import { documentIds, Writers } from "./writers.ts";

const HOSTS = ["host-a", "host-b", "host-c"];
const APP = join(import.meta.dirname, "versioned-app.ts");
const LIMITS = "takeover: { timeout: 1s }\nhealth: { hang: 2s }\npark: { wait: 5m }";
const PATIENCE = { everyMs: 50 };
const ONE = `pools:\n  - { id: main, app: "${APP}", routes: [{ path: / }] }`;
const TWO = `${ONE}\n  - { id: other, app: "${APP}", routes: [{ path: /other }] }`;

let nodes: Nodes;
/** The application version that each host uses from its next start on. */
let versions: Map<string, string>;
afterEach(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));

async function begin(pools: string, limits = LIMITS): Promise<{ readonly writers: Writers; readonly first: string }> {
  versions = new Map();
  const environment = (id: string) => ({ HOTSPARE_TEST_APP: versions.get(id) ?? "1" });
  nodes = await Nodes.make({ extra: `${limits}\n${pools}`, placement: { ...ON_LOOPBACK, environment } });
  nodes.startAll();
  const first = await nodes.served();
  await settled(2);
  const headers = { "content-type": "application/json" };
  await fetch(`${nodes.url()}/spaces/load`, { method: "PUT", body: "{}", headers });
  const writers = new Writers({ url: () => nodes.url(), clients: 2, space: "load" });
  await written(writers);
  return { writers, first };
}

const settled = (standbys: number): Promise<void> =>
  until(async () => (await nodes.status().catch(() => null))?.pools[0]?.standbys.length === standbys, PATIENCE);

async function written(writers: Writers): Promise<void> {
  const before = writers.acknowledged.length;
  await until(() => writers.acknowledged.length >= before + 10, PATIENCE);
}

async function replaceStandbys(first: string, version: string): Promise<void> {
  for (const id of HOSTS.filter((host) => host !== first)) {
    await nodes.signal(id, "SIGTERM");
    versions.set(id, version);
    nodes.start(id);
    await settled(2);
  }
}

test.each([
  ["on the main thread", ONE],
  ["in a thread of its own", TWO],
])("the host that runs a long entry %s keeps the pool, and status says what it does", async (_, pools) => {
  const { writers, first } = await begin(pools);
  await replaceStandbys(first, "slow");
  const { epoch } = (await nodes.status()).pools[0]!;
  const forecast = (): Promise<string> => nodes.output("simulate", "--kill", first);
  await until(async () => (await forecast()).includes("schema entries"), PATIENCE);
  // Rejected as long as a trial runs.
  await until(async () => {
    const shown = await nodes.output("switchover", "--pool", "main", "--dry-run", "--json");
    return shown !== "" && (JSON.parse(shown) as { readonly pauseMs: number }).pauseMs > 2000;
  }, PATIENCE);
  await nodes.signal(first, "SIGTERM");
  await until(async () => (await nodes.output("status")).includes("runs schema entry slow for"), PATIENCE);
  const [entering] = (await nodes.status()).pools;
  expect(entering).toMatchObject({ state: "taking-over", trouble: expect.stringContaining("runs schema entry slow") });
  expect(await nodes.output("doctor")).toMatch(/is being taken over: host-. runs schema entry slow/);
  await expect(nodes.command("failover", "--pool", "main", "--yes")).rejects.toThrow(
    /runs schema entry slow for \d+ s, and serves/,
  );
  await written(writers);
  expect((await nodes.status()).pools[0]).toMatchObject({ epoch: epoch + 1 });
  await writers.stop();
  expect(writers.failures).toEqual([]);
  const ids = await documentIds(nodes.url(), "load");
  expect(ids.toSorted()).toEqual(writers.acknowledged.map(({ id }) => id).toSorted());
  expect(nodes.unexpectedEnds).toEqual([]);
});

test("failover waits for a long entry", async () => {
  const { writers, first } = await begin(ONE);
  await writers.stop();
  await replaceStandbys(first, "slow");
  await until(async () => (await nodes.output("switchover", "--dry-run", "--json")) !== "", PATIENCE);
  expect(await nodes.command("failover", "--yes")).toMatch(/serves pool main in epoch/);
});

test("switchover refuses an entry during which requests would fail, and status shows how long it takes", async () => {
  const { writers, first } = await begin(ONE, LIMITS.replace("5m", "2s"));
  await replaceStandbys(first, "slow");
  await until(async () => (await nodes.output("switchover", "--dry-run", "--json")) !== "", PATIENCE);
  await expect(nodes.command("switchover")).rejects.toThrow(/requests fail after park\.wait .* Raise park\.wait first/);
  // The operator has raised the limit, and has not copied the file to the proxies.
  const raised = `${nodes.config}.raised.yaml`;
  writeFileSync(raised, readFileSync(nodes.config, "utf8").replace("wait: 2s", "wait: 5m"));
  await expect(nodes.command("switchover", "--config", raised)).rejects.toThrow(/park\.wait \(2 s at proxy-\d, which/);
  expect(await nodes.output("status")).toMatch(/tried new schema entries, for which a takeover needs about \d/);
  await written(writers);
  await writers.stop();
  expect([writers.failures, await nodes.served()]).toEqual([[], first]);
});

test("switchover reports the next primary if the old one dies during a long entry", async () => {
  const { writers, first } = await begin(ONE, LIMITS.replace("1s", "60s"));
  await writers.stop();
  await replaceStandbys(first, "slow");
  await until(async () => (await nodes.output("switchover", "--dry-run", "--json")) !== "", PATIENCE);
  const moved = nodes.output("switchover");
  const reports = () => Promise.all(HOSTS.map((id) => nodes.report(id)));
  await until(async () => (await reports()).some((report) => report?.role === "taking-over"), PATIENCE);
  await nodes.signal(first, "SIGKILL");
  expect(await moved).toMatch(/serves pool main in epoch/);
});

test("a host that dies while it runs a long entry is replaced", async () => {
  const { writers, first } = await begin(ONE);
  await replaceStandbys(first, "slow");
  await nodes.signal(first, "SIGTERM");
  const working = async (): Promise<string | undefined> => {
    const reports = await Promise.all(HOSTS.map((id) => nodes.report(id)));
    return HOSTS[reports.findIndex((report) => report?.role === "taking-over")];
  };
  await until(async () => (await working()) !== undefined, PATIENCE);
  const second = (await working()) ?? "";
  await nodes.signal(second, "SIGKILL");
  await written(writers);
  expect(await nodes.primary()).not.toBe(second);
  await writers.stop();
  expect(writers.failures).toEqual([]);
});

test("standbys say that an entry does not suit the rows, while the old application still serves", async () => {
  const { writers, first } = await begin(ONE);
  await replaceStandbys(first, "wrong");
  await until(async () => (await nodes.output("status")).includes("UNIQUE constraint failed"), PATIENCE);
  await written(writers);
  expect(await nodes.primary()).toBe(first);
  await expect(nodes.command("switchover")).rejects.toThrow(/wrong.*UNIQUE constraint failed: documents\.space/);
  const standby = (await nodes.status()).pools[0]?.standbys[0]?.host ?? "";
  await expect(nodes.command("node", "online", standby)).rejects.toThrow(/is online, but cannot take over.*UNIQUE/);
  await written(writers);
  await writers.stop();
  expect(writers.failures).toEqual([]);
});

test("the doctor's cure for an entry without a trial keeps the pool served if that entry fails", async () => {
  const { writers, first } = await begin(ONE);
  const next = HOSTS.find((id) => id !== first) ?? "";
  await nodes.signal(next, "SIGTERM");
  versions.set(next, "slow and wrong");
  nodes.start(next);
  // The system kills a trial that needs too much memory.
  await until(async () => {
    for (const { pid } of processTree(nodes.pid(next)).slice(1)) spawnSync("kill", ["-KILL", String(pid)]);
    return (await nodes.output("status")).includes("could not try");
  }, PATIENCE);
  const [, cure = ""] = /run hotspare (switchover [^,]+), and keep/.exec(await nodes.output("doctor")) ?? [];
  expect(cure).toBe(`switchover --pool main --to ${next}`);
  await expect(nodes.command(...cure.split(" "))).rejects.toThrow(/UNIQUE constraint failed/);
  await written(writers);
  await writers.stop();
  expect(writers.failures).toEqual([]);
});

const tried = (pool: string): Promise<void> =>
  until(async () => (await nodes.output("switchover", "--pool", pool, "--dry-run", "--json")) !== "", PATIENCE);

/** Its name is as long as that of the first space, which the entry forbids. */
async function addLateSpace(): Promise<void> {
  await tried("main");
  const headers = { "content-type": "application/json" };
  await fetch(`${nodes.url()}/spaces/late`, { method: "PUT", body: "{}", headers });
}

test("a switchover during a maintenance gives the pool back if the entry fails with rows that came after its trial", async () => {
  const { writers, first } = await begin(ONE);
  await replaceStandbys(first, "one space");
  await nodes.command("maintenance", "on", "--reason", "new version");
  await addLateSpace();
  await expect(nodes.command("switchover")).rejects.toThrow(`given the pool back to ${first}`);
  await written(writers);
  await writers.stop();
  expect(writers.failures).toEqual([]);
});

test("node offline names the way back if the entry fails at the next hosts with rows that came after its trial", async () => {
  const { writers, first } = await begin(ONE);
  await replaceStandbys(first, "one space");
  await addLateSpace();
  await expect(nodes.command("node", "offline", first)).rejects.toThrow(/UNIQUE constraint failed.*Do not stop/);
  await nodes.command("node", "online", first, "--no-wait");
  await written(writers);
  await writers.stop();
  expect(writers.failures).toEqual([]);
});

test("the doctor's cure for the last old host keeps a pool served whose entry fails with rows that came after its trial", async () => {
  const { writers, first } = await begin(TWO);
  await replaceStandbys(first, "one space");
  await tried("other");
  await nodes.command("switchover", "--pool", "other");
  await addLateSpace();
  const CURE = /Next move each pool that this host serves with hotspare (switchover [^:]+):/;
  let cure = "";
  await until(async () => (cure = CURE.exec(await nodes.output("doctor"))?.[1] ?? "") !== "", PATIENCE);
  await expect(nodes.command(...cure.replace("<pool>", "main").split(" "))).rejects.toThrow(/UNIQUE constraint failed/);
  await written(writers);
  await writers.stop();
  expect(writers.failures).toEqual([]);
});
