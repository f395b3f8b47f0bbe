/**
 * Upgrades a cluster of the released program to today's, node by node, while clients write without ever repeating a
 * request. In between an old host takes over from a new one and continues its journal.
 */
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { MAIN } from "../program.ts";
import { KeyedClients } from "../released/keyed-clients.ts";
import { releasedMain } from "../released/released-program.ts";
import { until } from "../until.ts";
import { Nodes, ON_LOOPBACK } from "./nodes.ts";

const HOSTS = ["host-a", "host-b"];
const PROXIES = ["proxy-1", "proxy-2"];
const PATIENCE = { everyMs: 50 };
const TODAY = { HOTSPARE_TEST_PROGRAM: MAIN };

let nodes: Nodes;
let clients: KeyedClients;
/** Nodes that run today's program from their next start on. */
const updated = new Set<string>();
/** The proxy that clients use, as a load balancer would choose it. */
let entry = "proxy-1";

beforeEach(async () => {
  updated.clear();
  entry = "proxy-1";
  const environment = (id: string) => (updated.has(id) ? TODAY : { HOTSPARE_TEST_PROGRAM: releasedMain() });
  nodes = await Nodes.make({
    hosts: HOSTS.length,
    proxies: PROXIES.length,
    app: join(import.meta.dirname, "counting-app.ts"),
    program: join(import.meta.dirname, "..", "released", "chosen-program.ts"),
    placement: { ...ON_LOOPBACK, environment },
  });
  nodes.startAll();
  await settled();
  clients = new KeyedClients(() => nodes.url(entry), 4);
  await written();
});
afterEach(async ({ task }) => {
  await nodes.end({ keep: task.result?.state === "fail" });
  await clients.stop();
});

const otherThan = (id: string, ids: readonly string[]): string => ids.find((other) => other !== id) ?? "";

/** Waits until both proxies report that a host serves and the other follows. */
async function settled(): Promise<void> {
  for (const proxy of PROXIES) {
    await until(async () => {
      const status = await nodes.status(proxy).catch(() => null);
      const pool = status?.pools[0];
      const isWell = status?.hosts.every(({ health }) => health === "up") === true;
      return isWell && pool?.state === "serving" && pool.standbys.length === HOSTS.length - 1;
    }, PATIENCE);
  }
}

async function written(): Promise<void> {
  const before = clients.acknowledged.length + clients.failures.length;
  await until(() => clients.acknowledged.length + clients.failures.length >= before + 20, PATIENCE);
}

async function restart(id: string): Promise<void> {
  if (entry === id) entry = otherThan(id, PROXIES);
  await written();
  await nodes.signal(id, "SIGTERM");
  await written();
  nodes.start(id);
  await settled();
  await written();
}

async function update(id: string): Promise<void> {
  updated.add(id);
  await restart(id);
}

async function updateProxies(): Promise<void> {
  for (const id of PROXIES) await update(id);
}

async function updateHosts(): Promise<void> {
  const first = await nodes.served();
  const second = otherThan(first, HOSTS);
  await update(second);
  await restart(first);
  expect(await nodes.served()).toBe(second);
  await nodes.signal(second, "SIGKILL");
  await until(async () => (await nodes.primary(entry)) === first, PATIENCE);
  await written();
  nodes.start(second);
  await settled();
  await update(first);
}

describe.each([
  ["hosts first", [updateHosts, updateProxies]],
  ["proxies first", [updateProxies, updateHosts]],
])("a released cluster updated %s", (_, parts) => {
  test("answers every request, and does each once", async () => {
    const early = await nodes.commandIn(TODAY, "upgrade", "finish").catch(String);
    for (const host of HOSTS) expect(early).toContain(`${host} (Hotspare 0.1.0 (first)) reads records of version 1`);
    for (const part of parts) await part();
    expect(await nodes.commandIn(TODAY, "upgrade", "finish")).toContain("is written in version 2 from slot");
    await clients.stop();
    expect(clients.failures).toEqual([]);
    const hits = (await (await fetch(`${nodes.url(entry)}/hits`)).json()) as object;
    const count = clients.acknowledged.length;
    expect(hits).toMatchObject({ ids: count, times: count });
    expect(new Set(await nodes.freshHashes()).size).toBe(1);
    expect(await nodes.commandIn(TODAY, "vault", "verify")).toContain("no problems");
    await nodes.commandIn(TODAY, "pool", "add", "later", "--app", "spaces", "--route", "/later");
    expect(await nodes.commandIn(TODAY, "upgrade", "finish")).toContain("pool later is already written in version 2");
    expect(nodes.unexpectedEnds).toEqual([]);
  });
});
