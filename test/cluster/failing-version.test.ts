/**
 * A new version of a server fails at its start, on every host, while many clients post all the time. Their requests have
 * not reached it, so they wait for a version that works.
 */
import { copyFileSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { until } from "../until.ts";
import { Nodes, ON_LOOPBACK } from "./nodes.ts";
import { readNotes, writeNotes } from "./notes-load.ts";

const SERVER = join(import.meta.dirname, "..", "..", "examples", "notes", "server.js");
const CLIENTS = 200;

let nodes: Nodes;
afterEach(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));

/** A host is a standby some time before it has the first data of a server, or has caught up. */
const untilSuccessor = (): Promise<void> =>
  until(async () => (await nodes.output("switchover", "--pool", "main", "--dry-run")).includes("would move"));

test("no request fails while a version that does not start is switched in and out again", async () => {
  const pools = `pools: [{ id: main, run: "exec node $HOTSPARE_FOLDER/server.mjs", data: ./notes }]`;
  nodes = await Nodes.make({
    hosts: 3,
    proxies: 2,
    extra: `health: { stable: 0, damp: 0 }\npark: { wait: 120s }\n${pools}`,
  });
  mkdirSync(join(nodes.folder, "notes"));
  const version = join(nodes.folder, "server.mjs");
  copyFileSync(SERVER, version);
  nodes.startAll();
  await nodes.served();
  await until(async () => (await nodes.status()).pools[0]?.standbys.length === 2);
  const written = await writeNotes(`${nodes.url()}/notes`, {
    clients: CLIENTS,
    times: 1,
    run: async () => {
      const before = (await nodes.status()).pools[0]?.epoch ?? 0;
      writeFileSync(version, 'throw new Error("no such column")');
      await nodes.command("switchover").catch(() => undefined);
      // Each host has tried it.
      await until(async () => ((await nodes.status()).pools[0]?.epoch ?? 0) >= before + 4, { everyMs: 50 });
      copyFileSync(SERVER, version);
    },
  });
  expect(await readNotes(`${nodes.url()}/notes`)).toEqual(written);
});

test("a switchover to a bad version during a maintenance gives the pool back, and other commands name the way back", async () => {
  const pools = `pools: [{ id: main, run: "test $MACHINE != host-b && exec node ${SERVER}", data: ./notes, preferred: [host-a] }]`;
  const placement = { ...ON_LOOPBACK, environment: (id: string) => ({ MACHINE: id }) };
  nodes = await Nodes.make({ hosts: 2, proxies: 1, extra: pools, placement });
  mkdirSync(join(nodes.folder, "notes"));
  nodes.startAll();
  expect(await nodes.served()).toBe("host-a");
  await until(async () => (await nodes.status()).pools[0]?.standbys.length === 1);
  await nodes.command("maintenance", "on", "--reason", "new version");
  const run = (): Promise<void> =>
    expect(nodes.command("switchover")).rejects.toThrow(/exit code 1.*given the pool back to host-a, which serves/);
  const written = await writeNotes(`${nodes.url()}/notes`, { clients: 4, times: 2, run });
  expect(await readNotes(`${nodes.url()}/notes`)).toEqual(written);
  await expect(nodes.command("failover", "--yes")).rejects.toThrow("its program did not answer");
  await until(async () => (await nodes.output("status")).includes("During the maintenance no other host tries it"));
  await nodes.command("switchover", "--pool", "main");
  await expect(nodes.command("node", "offline", "host-a")).rejects.toThrow(
    /with 69.*exit code 1.*Do not stop host-a yet/s,
  );
  await nodes.command("node", "online", "host-a");
  await nodes.command("failover", "--pool", "main", "--to", "host-a", "--yes");
  expect(await readNotes(`${nodes.url()}/notes`)).toEqual(written);
});

test("a pool whose application fails each write is failing, and the cure of doctor brings it back", async () => {
  const environment = (id: string): Record<string, string> => ({ HOTSPARE_TEST_APP: id === "host-b" ? "typo" : "" });
  const app = join(import.meta.dirname, "versioned-app.ts");
  nodes = await Nodes.make({ hosts: 2, app, placement: { ...ON_LOOPBACK, environment } });
  const write = async (): Promise<number> => (await fetch(`${nodes.url()}/tidy`, { method: "POST" })).status;
  nodes.startAll();
  expect(await nodes.served()).toBe("host-a");
  await until(async () => (await nodes.status()).pools[0]?.standbys.length === 1);
  await nodes.command("switchover");
  for (let count = 0; count < 20; count += 1) expect(await write()).toBe(500);
  await until(async () => (await nodes.status()).pools[0]?.state === "failing");
  await expect(nodes.command("status")).rejects.toThrow("ended with 69");
  await expect(nodes.command("failover")).rejects.toThrow("but the program fails its writes");
  const advice = await nodes.output("doctor");
  const [, cure = ""] = /hotspare (switchover\s.*?)\s+<host>/s.exec(advice) ?? [];
  await nodes.command(...cure.split(/\s+/), "host-a");
  expect(await write()).toBe(200);
  await until(async () => !(await nodes.output("status")).includes("fails its writes"));
  await until(async () =>
    /host-b is the last to take it over/.test((await nodes.output("doctor")).replaceAll(/\s+/g, " ")),
  );
  const [, bad = ""] = /hotspare\s+node\s+offline\s+(\S+)/.exec(advice) ?? [];
  await nodes.command("node", "offline", bad);
  expect(bad).toBe("host-b");
});

test("a takeover passes over the standby whose application has failed its writes", async () => {
  const environment = (id: string): Record<string, string> => ({ HOTSPARE_TEST_APP: id === "host-b" ? "typo" : "" });
  const app = join(import.meta.dirname, "versioned-app.ts");
  nodes = await Nodes.make({ hosts: 3, app, placement: { ...ON_LOOPBACK, environment } });
  const write = async (): Promise<number> => (await fetch(`${nodes.url()}/tidy`, { method: "POST" })).status;
  for (const id of ["host-a", ...nodes.proxies.keys()]) nodes.start(id);
  expect(await nodes.served()).toBe("host-a");
  for (const id of ["host-b", "host-c"]) nodes.start(id);
  await until(async () => (await nodes.output("switchover", "--to", "host-b", "--dry-run")).includes("would move"));
  await until(async () => (await nodes.status()).pools[0]?.standbys.length === 2);
  await nodes.command("switchover", "--to", "host-b");
  for (let count = 0; count < 20; count += 1) expect(await write()).toBe(500);
  await nodes.command("switchover", "--to", "host-a");
  await until(async () => (await nodes.output("status")).replaceAll(/\s+/g, " ").includes("when it last served"));
  await nodes.signal("host-a", "SIGKILL");
  expect([await write(), await nodes.served()]).toEqual([200, "host-c"]);
});

test("a switchover fails if the new version listens and answers nobody, and its advice brings the answers", async () => {
  const run = `test $MACHINE = host-a && exec node ${SERVER}; exec node -e 'http.createServer(() => {}).listen(process.env.PORT)'`;
  const placement = { ...ON_LOOPBACK, environment: (id: string) => ({ MACHINE: id }) };
  nodes = await Nodes.make({ hosts: 2, extra: `pools: [{ id: main, run: "${run}", data: ./notes }]`, placement });
  mkdirSync(join(nodes.folder, "notes"));
  nodes.startAll();
  expect(await nodes.served()).toBe("host-a");
  await until(async () => (await nodes.status()).pools[0]?.standbys.length === 1);
  const written = await writeNotes(`${nodes.url()}/notes`, {
    clients: 4,
    times: 1,
    run: async () => {
      await expect(nodes.command("switchover")).rejects.toThrow(/the program hangs.*hotspare switchover --pool main/);
      await nodes.command("switchover", "--pool", "main");
    },
  });
  expect(await readNotes(`${nodes.url()}/notes`)).toEqual(written);
});

test("a pool whose server answers reads and no write is failing, until another version answers them", async () => {
  const mute = "http.createServer((q, a) => /POST/.test(q.method) || a.end()).listen(process.env.PORT)";
  const run = `test $MACHINE = host-a && exec node ${SERVER}; exec node -e '${mute}'`;
  const placement = { ...ON_LOOPBACK, environment: (id: string) => ({ MACHINE: id }) };
  nodes = await Nodes.make({ hosts: 2, extra: `pools: [{ id: main, run: "${run}", data: ./notes }]`, placement });
  mkdirSync(join(nodes.folder, "notes"));
  nodes.startAll();
  expect(await nodes.served()).toBe("host-a");
  await untilSuccessor();
  await nodes.command("switchover");
  const posts = ["a", "b", "c", "d", "e"].map(
    async (body) => (await fetch(`${nodes.url()}/notes`, { method: "POST", body })).ok,
  );
  await until(async () => (await nodes.status()).pools[0]?.state === "failing", { everyMs: 200 });
  await expect(nodes.command("status")).rejects.toThrow("such as POST /notes");
  await nodes.command("switchover");
  expect(await Promise.all(posts)).not.toContain(false);
});

test("a host goes offline and online beside a pool whose application no host has", async () => {
  nodes = await Nodes.make({ hosts: 2 });
  nodes.startAll();
  await nodes.served();
  await nodes.output("pool", "add", "typo", "--app", "./tood.ts", "--route", "/typo");
  await until(() => ["host-a", "host-b"].every((host) => nodes.log(host).includes("there is no such file")));
  await untilSuccessor();
  expect(await nodes.command("node", "offline", "host-a")).toContain("host-a is offline");
  await expect(nodes.command("node", "online", "host-a")).rejects.toThrow(/is online, but cannot take over.*tood/);
});
