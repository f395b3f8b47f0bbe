/**
 * 99 idle pools are added to the configuration of a busy cluster. All become served, and no request to the busy pool
 * fails, also if the nodes use TLS among themselves, where each new connection costs far more. The host with most of them then goes
 * offline, and the next one stops. Their application is upgraded, too.
 */
import { spawn } from "node:child_process";
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { Authority } from "../certificates.ts";
import { until } from "../until.ts";
import { Nodes, ON_LOOPBACK } from "./nodes.ts";
import { processTree } from "./process-tree.ts";
import { documentIds, Writers } from "./writers.ts";

const SPACE = "load";
const PROXIES = ["proxy-1", "proxy-2"] as const;
const IDLE_POOLS = Array.from({ length: 99 }, (_, at) => `idle-${at + 1}`);
/** Ends with this process, also if that is killed. */
const SPIN = `while kill -0 ${process.pid}; do :; done`;
/** So many connections waited at each host of an overloaded cluster that did not recover. */
const PILE = 300;
const PATIENCE = { everyMs: 500 };
/** On two cores the busy processes leave each node a tenth of one. */
const STARVED = { ...PATIENCE, limitMs: 400_000 };

const authority = new Authority("ours");
const node = authority.issue("node");
afterAll(() => authority.remove());
const FILES = `{ cert: "${node.cert}", key: "${node.key}", ca: "${node.ca}" }`;
const TLS = `tls: { control: ${FILES}, data: ${FILES} }\n`;

test.each([
  { connections: "without TLS", extra: "", busy: 0 },
  { connections: "with TLS", extra: TLS, busy: 0 },
  { connections: "with TLS, on members, in the default threads", extra: TLS, busy: 0, onMembers: true },
  { connections: "with TLS, on members, in 16 threads", extra: TLS, busy: 0, onMembers: true, threads: 16 },
  { connections: "without TLS, on members, in 16 threads", extra: "", busy: 0, onMembers: true, threads: 16 },
  { connections: "without TLS, beside twelve busy processes", extra: "", busy: 12 },
  { connections: "with TLS, beside twelve busy processes", extra: TLS, busy: 12 },
])("99 pools are added to a busy cluster $connections: all are served, and no request fails", async (shape) => {
  const before = `${shape.extra}pools:\n  - { id: busy }\n`;
  const nodes = await Nodes.make({
    hosts: 3,
    proxies: PROXIES.length,
    extra: before,
    ...(shape.onMembers && { onMembers: true }),
  });
  onTestFinished(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));
  // Each thread has its own connections to the members. By default a machine with two cores opens four.
  const { threads } = shape;
  if (threads !== undefined)
    writeFileSync(nodes.config, readFileSync(nodes.config, "utf8").replaceAll("mode: ", `threads: ${threads}, mode: `));
  nodes.startAll();

  const isStarved = shape.busy > 0 || threads === 16;
  const served = (count: number): Promise<void> => allServed(nodes, count, isStarved ? STARVED : PATIENCE);
  await served(1);
  const writers = await startWriters(nodes, SPACE);

  const busy = Array.from({ length: shape.busy }, () => spawn("sh", ["-c", SPIN], { stdio: "ignore" }));
  onTestFinished(() => busy.forEach((one) => one.kill("SIGKILL")));

  const text = readFileSync(nodes.config, "utf8");
  const lines = IDLE_POOLS.map((id) => `  - { id: ${id}, routes: [{ host: ${id}.test }] }\n`);
  const begun = performance.now();
  writeFileSync(`${nodes.config}.new`, text + lines.join(""));
  renameSync(`${nodes.config}.new`, nodes.config);
  await served(1 + IDLE_POOLS.length);
  const tookS = (performance.now() - begun) / 1000;

  await writers.stop();
  expect(writers.failures).toEqual([]);
  const written = writers.acknowledged.map(({ id }) => id);
  expect((await documentIds(nodes.url(), SPACE)).toSorted()).toEqual(written.toSorted());
  expect(nodes.unexpectedEnds).toEqual([]);
  process.stderr.write(
    `99 pools added ${shape.connections}: served after ${tookS.toFixed(0)} s; ${written.length} writes to the busy pool, none failed, longest pause ${Math.round(writers.longestPauseMs)} ms\n`,
  );
  if (isStarved) return;
  const offline = await emptyFullestHost(nodes, "offline", (host) => nodes.command("node", "offline", "--yes", host));
  await nodes.command("node", "online", "--yes", offline);
  await served(1 + IDLE_POOLS.length);
  await emptyFullestHost(nodes, "stop", (host) => nodes.signal(host, "SIGTERM"));
});

test.each([
  ["without TLS", ""],
  ["with TLS", TLS],
])(
  "hosts with 100 pools work off the heartbeats that have piled up %s, beside twelve busy processes",
  async (connections, tls) => {
    const lines = IDLE_POOLS.map((id) => `  - { id: ${id}, routes: [{ host: ${id}.test }] }\n`);
    const nodes = await Nodes.make({
      hosts: 3,
      proxies: 3,
      extra: `${tls}pools:\n  - { id: busy }\n${lines.join("")}`,
    });
    onTestFinished(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));
    nodes.startAll();
    await allServed(nodes, 100, STARVED);
    const writers = await startWriters(nodes, SPACE);
    await until(() => writers.acknowledged.length > 0);

    for (const host of nodes.hosts.keys()) await nodes.signal(host, "SIGSTOP");
    await until(() => [...nodes.hosts.values()].every(({ control }) => waitingAt(control) >= PILE), STARVED);
    const busy = Array.from({ length: 12 }, () => spawn("sh", ["-c", SPIN], { stdio: "ignore" }));
    onTestFinished(() => busy.forEach((one) => one.kill("SIGKILL")));
    const before = writers.acknowledged.length;
    const begun = performance.now();
    for (const host of nodes.hosts.keys()) await nodes.signal(host, "SIGCONT");
    await until(() => [...nodes.hosts.values()].every(({ control }) => waitingAt(control) === 0), STARVED);
    const workedS = (performance.now() - begun) / 1000;
    await until(() => writers.acknowledged.length > before + 10, STARVED);
    await allServed(nodes, 100, STARVED);
    process.stderr.write(
      `${PILE} connections at each host ${connections}: accepted after ${workedS.toFixed(0)} s, all pools served after ${((performance.now() - begun) / 1000).toFixed(0)} s\n`,
    );

    await writers.stop();
    const stored = await documentIds(nodes.url(), SPACE);
    expect(stored).toEqual(expect.arrayContaining(writers.acknowledged.map(({ id }) => id)));
    expect(nodes.unexpectedEnds).toEqual([]);
  },
  1_200_000,
);

test("99 pools whose schema entry writes rows are added: their processes do not pile up, and no pool moves", async () => {
  const app = join(import.meta.dirname, "versioned-app.ts");
  const nodes = await Nodes.make({
    hosts: 3,
    proxies: PROXIES.length,
    extra: `${TLS}health: { interval: 1s, timeout: 3s }\npools:\n  - { id: busy }\n`,
    placement: { ...ON_LOOPBACK, environment: () => ({ HOTSPARE_TEST_APP: "2 with rows" }) },
    onMembers: true,
  });
  onTestFinished(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));
  const text = readFileSync(nodes.config, "utf8").replaceAll("mode: ", "threads: 4, mode: ");
  writeFileSync(nodes.config, text);
  nodes.startAll();
  await allServed(nodes, 1, STARVED);
  const writers = await startWriters(nodes, SPACE);
  const lines = IDLE_POOLS.map((id) => `  - { id: ${id}, app: "${app}", routes: [{ host: ${id}.test }] }\n`);
  const begun = performance.now();
  writeFileSync(`${nodes.config}.new`, text + lines.join(""));
  renameSync(`${nodes.config}.new`, nodes.config);
  const processes: number[] = [];
  const count = (): void => nodes.hosts.forEach((_, id) => processes.push(processTree(nodes.pid(id)).length - 1));
  const counting = setInterval(count, 500);
  await allServed(nodes, 100, { ...STARVED, everyMs: 3000 }).finally(() => clearInterval(counting));
  await writers.stop();
  process.stderr.write(
    `99 pools with rows added: served after ${((performance.now() - begun) / 1000).toFixed(0)} s, up to ${Math.max(...processes)} processes of a host; longest pause ${Math.round(writers.longestPauseMs)} ms\n`,
  );
  expect(writers.failures).toEqual([]);
  expect(Math.max(...processes)).toBeLessThanOrEqual(7);
  expect((await nodes.status()).pools.filter(({ epoch }) => epoch > 1).map(({ id }) => id)).toEqual([]);
}, 900_000);

test.each([
  ["of definitions", "2"],
  ["that writes rows", "2 with rows"],
])(
  "the application of 100 pools gets a schema entry %s: a host tries one at a time, and no request fails",
  async (_, version) => {
    const app = join(import.meta.dirname, "versioned-app.ts");
    const lines = IDLE_POOLS.map((id) => `  - { id: ${id}, app: "${app}", routes: [{ host: ${id}.test }] }\n`);
    const versions = new Map<string, string>();
    const nodes = await Nodes.make({
      proxies: PROXIES.length,
      extra: `${TLS}health: { interval: 1s, timeout: 3s }\npools:\n  - { id: busy, app: "${app}" }\n${lines.join("")}`,
      placement: { ...ON_LOOPBACK, environment: (id) => ({ HOTSPARE_TEST_APP: versions.get(id) ?? "1" }) },
      onMembers: true,
    });
    onTestFinished(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));
    writeFileSync(nodes.config, readFileSync(nodes.config, "utf8").replaceAll("mode: ", "threads: 4, mode: "));
    nodes.startAll();
    await allServed(nodes, 100, STARVED);
    const writers = await startWriters(nodes, SPACE);
    for (const host of nodes.hosts.keys()) {
      const begun = performance.now();
      await nodes.signal(host, "SIGTERM");
      await allServed(nodes, 100, STARVED, 1);
      const movedS = (performance.now() - begun) / 1000;
      versions.set(host, version);
      nodes.start(host);
      const processes: number[] = [];
      await until(async () => {
        processes.push(processTree(nodes.pid(host)).length - 1);
        const { pools, hosts } = await nodes.status();
        const follows = pools.every(
          ({ primary, standbys }) => primary === host || standbys.some((one) => one.host === host),
        );
        return follows && hosts.every(({ alarms }) => !alarms.some((alarm) => alarm.includes("still tries")));
      }, STARVED);
      // One trial has the turn, one more begins every 20 s, and the last one may still be ending.
      if (versions.size === 1) expect(Math.max(...processes)).toBeLessThanOrEqual(3);
      await allServed(nodes, 100, STARVED);
      process.stderr.write(
        `upgrade of ${host}: pools moved in ${movedS.toFixed(0)} s, ready after ${((performance.now() - begun) / 1000).toFixed(0)} s, up to ${Math.max(...processes)} schema processes; longest pause so far ${Math.round(writers.longestPauseMs)} ms\n`,
      );
    }
    await writers.stop();
    expect(writers.failures).toEqual([]);
    expect((await fetch(`${nodes.url()}/seen`)).status).toBe(200);
    const written = writers.acknowledged.map(({ id }) => id);
    expect((await documentIds(nodes.url(), SPACE)).toSorted()).toEqual(written.toSorted());
    expect(nodes.unexpectedEnds).toEqual([]);
  },
  1_200_000,
);

/** Returns how many connections wait until the listener at this port accepts them. */
function waitingAt(port: number): number {
  const local = port.toString(16).toUpperCase().padStart(4, "0");
  const listener = new RegExp(`:${local} 0+:0000 0A \\w+:(\\w+)`);
  return Number.parseInt(listener.exec(readFileSync("/proc/net/tcp", "latin1"))?.[1] ?? "", 16);
}

/** Waits until all proxies report that this many pools are served, each with so many standbys. */
const allServed = (nodes: Nodes, count: number, patience: typeof PATIENCE, followers = 2): Promise<void> =>
  until(async () => {
    const seen = await Promise.all(PROXIES.map((proxy) => nodes.status(proxy).catch(() => null)));
    return seen.every(
      (status) =>
        status?.pools.filter(({ state, standbys }) => state === "serving" && standbys.length === followers).length ===
        count,
    );
  }, patience);

async function startWriters(nodes: Nodes, space: string): Promise<Writers> {
  const answer = await fetch(`${nodes.url()}/spaces/${space}`, {
    method: "PUT",
    headers: { "content-type": "application/json" },
    body: "{}",
  });
  expect(answer.status).toBe(201);
  return new Writers({ url: () => nodes.url(), clients: 4, space, restMs: 20 });
}

/** Empties the host that serves most pools, with the busy one among them. It hands each one over, and no request fails. */
async function emptyFullestHost(nodes: Nodes, how: string, empty: (host: string) => Promise<unknown>): Promise<string> {
  const { pools } = await nodes.status();
  const [fullest = []] = [...Map.groupBy(pools, ({ primary }) => primary).values()].toSorted(
    (a, b) => b.length - a.length,
  );
  const host = String(fullest[0]?.primary);
  if (fullest.every(({ id }) => id !== "busy")) await nodes.command("switchover", "--pool", "busy", "--to", host);
  const writers = await startWriters(nodes, how);
  await until(() => writers.acknowledged.length > 0);
  const begun = performance.now();
  await empty(host);
  await until(async () => {
    const status = await nodes.status();
    return status.pools.every(({ state, primary }) => state === "serving" && primary !== host);
  }, PATIENCE);
  const tookS = (performance.now() - begun) / 1000;
  await writers.stop();
  process.stderr.write(
    `${how} of a host with ${fullest.length} pools: all served after ${tookS.toFixed(0)} s; longest pause ${Math.round(writers.longestPauseMs)} ms\n`,
  );
  expect(writers.failures).toEqual([]);
  expect(nodes.log(host)).not.toContain("the pool was not handed over");
  return host;
}
