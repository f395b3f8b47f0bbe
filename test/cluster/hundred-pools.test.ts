/**
 * 99 idle pools are added to the configuration of a busy cluster. All become served, and no request to the busy pool
 * fails, also if the nodes use TLS among themselves, where each new connection costs far more. The host with most of them then goes
 * offline, and the next one stops.
 */
import { spawn } from "node:child_process";
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { afterAll, expect, onTestFinished, test } from "vitest";
import { Authority } from "../certificates.ts";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";
import { documentIds, Writers } from "./writers.ts";

const SPACE = "load";
const PROXIES = ["proxy-1", "proxy-2"] as const;
const IDLE_POOLS = Array.from({ length: 99 }, (_, at) => `idle-${at + 1}`);
/** Ends with this process, also if that is killed. */
const SPIN = `while kill -0 ${process.pid}; do :; done`;
/** On two cores the busy processes leave each node a tenth of one. */
const STARVED_MS = 400_000;
const PATIENCE = { everyMs: 500 };

const authority = new Authority("ours");
const node = authority.issue("node");
afterAll(() => authority.remove());
const FILES = `{ cert: "${node.cert}", key: "${node.key}", ca: "${node.ca}" }`;
const TLS = `tls: { control: ${FILES}, data: ${FILES} }\n`;

test.each([
  { connections: "without TLS", extra: "", busy: 0 },
  { connections: "with TLS", extra: TLS, busy: 0 },
  { connections: "with TLS, on members, in four threads", extra: TLS, busy: 0, onMembers: true },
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
  // As docs/pools.md advises for few cores. Each thread has its own connections to the members.
  if (shape.onMembers)
    writeFileSync(nodes.config, readFileSync(nodes.config, "utf8").replaceAll("mode: ", "threads: 4, mode: "));
  nodes.startAll();

  /** Waits until all proxies report that this many pools are served, each with two caught-up standbys. */
  const served = (count: number): Promise<void> =>
    until(
      async () => {
        const seen = await Promise.all(PROXIES.map((proxy) => nodes.status(proxy).catch(() => null)));
        return seen.every(
          (status) =>
            status?.pools.filter(({ state, standbys }) => state === "serving" && standbys.length === 2).length ===
            count,
        );
      },
      shape.busy === 0 ? PATIENCE : { ...PATIENCE, limitMs: STARVED_MS },
    );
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
  if (shape.busy > 0) return;
  const offline = await emptyFullestHost(nodes, "offline", (host) => nodes.command("node", "offline", "--yes", host));
  await nodes.command("node", "online", "--yes", offline);
  await served(1 + IDLE_POOLS.length);
  await emptyFullestHost(nodes, "stop", (host) => nodes.signal(host, "SIGTERM"));
});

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
