/**
 * A cluster with a bucket as vault, in an object store in this process that sometimes fails. `npm run test:s3` tests
 * more, with a real store.
 */
import { copyFileSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { decodeRecord } from "../../shared/formats/journal/record-codec.ts";
import { formatBucketUrl } from "../../shared/vault/bucket-url.ts";
import { CREDENTIALS, FakeStore } from "../shared/vault/fake-store.ts";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";
import { documentIds, Writers } from "./writers.ts";

const PATIENCE = { everyMs: 50 };

let store: FakeStore;
let nodes: Nodes;
beforeEach(async () => {
  store = await FakeStore.start();
  for (const [name, value] of Object.entries(CREDENTIALS)) vi.stubEnv(name, value);
});
afterEach(async ({ task }) => {
  await nodes.end({ keep: task.result?.state === "fail" });
  vi.unstubAllEnvs();
  await store.stop();
});

async function start(): Promise<void> {
  nodes = await Nodes.make({ hosts: 2, proxies: 1 });
  nodes.startAll();
  await nodes.served();
}

it("a killed primary is replaced, and nothing is lost or doubled, though the store loses answers", async () => {
  vi.stubEnv("HOTSPARE_TEST_BUCKET", formatBucketUrl(store.place));
  await start();
  const url = nodes.url();
  expect((await fetch(`${url}/spaces/load`, { method: "PUT" })).status).toBe(201);
  const writers = new Writers({ url: () => url, clients: 4, space: "load" });
  const more = async (): Promise<void> => {
    const wanted = writers.acknowledged.length + 50;
    await until(() => writers.acknowledged.length >= wanted, PATIENCE);
  };
  for (let trouble = 0; trouble < 5; trouble += 1) {
    store.trouble("PUT", trouble % 2 === 0 ? { type: "cut" } : { type: "after", status: 500, code: "InternalError" });
    await more();
  }
  const primary = await nodes.served();
  await nodes.signal(primary, "SIGKILL");
  await more();
  await writers.stop();
  expect(writers.failures).toEqual([]);
  const ids = await documentIds(url, "load");
  expect(ids.toSorted()).toEqual(writers.acknowledged.map(({ id }) => id).toSorted());
  expect((await nodes.status()).pools[0]?.epoch).toBeGreaterThan(1);
});

it("one of two machines takes over from the other although its standby seldom looks at the bucket", async () => {
  vi.stubEnv("HOTSPARE_TEST_BUCKET", formatBucketUrl({ ...store.place, pollMs: 10_000 }));
  nodes = await Nodes.make({ hosts: 2, proxies: 2 });
  nodes.startAll();
  const primary = await nodes.served();
  expect(await createSpace()).toBe(201);
  await nodes.signal([...nodes.proxies.keys()][1]!, "SIGKILL");
  await nodes.signal(primary, "SIGKILL");
  expect((await fetch(`${nodes.url()}/spaces/after`, { method: "PUT" })).status).toBe(201);
});

it("a switchover counts as no failover, although its fence takes so long that the proxy orders the successor", async () => {
  vi.stubEnv("HOTSPARE_TEST_BUCKET", formatBucketUrl(store.place));
  await start();
  const orders = (): number => nodes.log("proxy-1").split('"event":"ordered"').length;
  const isFence = (found: ReturnType<typeof decodeRecord>): boolean =>
    found.type === "record" && found.sealed.record.kind === "fence";
  // The answer to the order races with the next heartbeat, so one round would often miss a fault.
  for (let round = 0; round < 4; round += 1) {
    const before = orders();
    store.holds = (body) => (isFence(decodeRecord(body)) ? until(() => orders() > before, PATIENCE) : null);
    await nodes.command("switchover", "--yes");
    await nodes.served();
    expect(orders()).toBeGreaterThan(before);
  }
  const metrics = await (await fetch(`http://127.0.0.1:${nodes.proxies.get("proxy-1")?.control}/metrics`)).text();
  const counts = metrics.split("\n").filter((line) => line.startsWith("hotspare_proxy_failover_total{"));
  expect(new Set(counts.map((line) => line.split(" ").at(-1)))).toEqual(new Set(["0"]));
});

it("a cluster that was stopped goes on in a bucket, where it was, with what its hosts have", async () => {
  await start();
  const put = (path: string): Promise<Response> => fetch(`${nodes.url()}${path}`, { method: "PUT" });
  expect((await put("/spaces/before")).status).toBe(201);
  await Promise.all([...nodes.hosts.keys()].map((host) => nodes.signal(host, "SIGTERM")));

  const old = join(nodes.folder, "old.yaml");
  copyFileSync(nodes.config, old);
  const { endpoint } = store.place;
  const bucket = `vault: { s3: { bucket: vaults, prefix: demo, region: nowhere, endpoint: "${endpoint}", pathStyle: true } }`;
  writeFileSync(nodes.config, readFileSync(old, "utf8").replace(/^vault:.*$/m, bucket));
  await nodes.command("init", "--yes");
  await nodes.command("vault", "copy", "--from", old);

  for (const host of nodes.hosts.keys()) nodes.start(host);
  await until(async () => (await put("/spaces/after")).status === 201, PATIENCE);
  const { spaces } = (await (await fetch(`${nodes.url()}/spaces`)).json()) as { spaces: { space: string }[] };
  expect(spaces.map(({ space }) => space)).toEqual(["after", "before"]);
  for (const host of nodes.hosts.keys()) expect(nodes.log(host)).not.toContain('"to":"restoring"');
});

/** Each node has its id as its access key. Returns the primary. */
async function startWithOwnKeys(): Promise<string> {
  vi.stubEnv("HOTSPARE_TEST_BUCKET", formatBucketUrl(store.place));
  nodes = await Nodes.make({ hosts: 2, proxies: 1 });
  for (const id of [...nodes.hosts.keys(), ...nodes.proxies.keys()]) {
    vi.stubEnv("AWS_ACCESS_KEY_ID", id);
    nodes.start(id);
  }
  return await nodes.served();
}

const createSpace = async (): Promise<number> => (await fetch(`${nodes.url()}/spaces/new`, { method: "PUT" })).status;

it("the primary stays and answers reads while the bucket refuses the writes of all hosts", async () => {
  const primary = await startWithOwnKeys();
  let ofStandby = 0;
  store.forbids = (method, key) => {
    if (method === "PUT" && key !== primary) ofStandby += 1;
    return method === "PUT" ? "QuotaExceeded" : null;
  };
  await until(async () => (await createSpace()) === 503 && ofStandby >= 4, PATIENCE);
  expect((await fetch(`${nodes.url()}/spaces`)).status).toBe(200);
  store.forbids = () => null;
  await until(async () => (await createSpace()) === 201, PATIENCE);
  expect(nodes.log(primary)).not.toContain("not taken over as planned");
});

it("a primary whose key is revoked tells clients to try again, and hands its pool over", async () => {
  const primary = await startWithOwnKeys();
  store.forbids = (_, key) => (key === primary ? "InvalidAccessKeyId" : null);
  const statuses = new Set<number>();
  await until(async () => statuses.add(await createSpace()).has(201), PATIENCE);
  expect([...statuses].filter((status) => status !== 503)).toEqual([201]);
  await until(() => nodes.log(primary).includes("the pool was handed over"), PATIENCE);
});
