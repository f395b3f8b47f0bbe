/** Exports a pool in one cluster and attaches it in another, with other hosts and another name: real processes. */
import { renameSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { parsePoolId } from "../../../shared/ids.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { DirectoryVault } from "../../../shared/vault/directory/directory-vault.ts";
import { JournalReader } from "../../../host/vault/journal-reader.ts";
import { listPoolFiles } from "../../../deploy/cli/vault-reader/pool-files.ts";
import { askByName } from "../../cluster/named-request.ts";
import { Nodes, type ClusterShape } from "../../cluster/nodes.ts";
import { until } from "../../until.ts";
import { chance } from "../console.ts";

const PATIENCE = { everyMs: 50 };
const NAME = "orders.example.org";

async function cluster(shape: ClusterShape): Promise<Nodes> {
  const nodes = await Nodes.make({ hosts: 1, proxies: 1, ...shape });
  onTestFinished(() => nodes.end());
  nodes.startAll();
  await nodes.served();
  return nodes;
}

const put = async (nodes: Nodes, path: string, body: object): Promise<number> =>
  (await askByName(`${nodes.url()}${path}`, { host: NAME, method: "PUT", body: JSON.stringify(body) }))[0];
const get = async (nodes: Nodes, path: string): Promise<unknown> =>
  JSON.parse((await askByName(`${nodes.url()}${path}`, { host: NAME }))[1]);
const json = async (nodes: Nodes, ...args: readonly string[]): Promise<Record<string, unknown>> =>
  JSON.parse(await nodes.command(...args, "--json")) as Record<string, unknown>;

/** Returns the kind of its last record, and the slot of its newest checkpoint. */
async function endOf(nodes: Nodes, pool: string): Promise<object> {
  const vault = new DirectoryVault({ directory: join(nodes.folder, "vault"), random: chance, clock: systemClock });
  const { slots, checkpoints } = await listPoolFiles(vault, parsePoolId(pool));
  const found = await new JournalReader(vault, parsePoolId(pool)).find(slots.at(-1)!);
  vault.close();
  if (found.type !== "record") return found;
  const { record } = found.sealed;
  return { ...(record.kind === "release" ? record.release : { kind: record.kind }), checkpoint: checkpoints[0]?.slot };
}

test("a pool that moves to another cluster keeps documents, epochs and history, and the old cluster refuses it", async () => {
  const [old, next] = await Promise.all([cluster({}), cluster({ hostNames: "x" })]);
  expect(await put(old, "/spaces/shop", { title: "Shop" })).toBe(201);
  for (let n = 0; n < 5; n += 1) expect(await put(old, `/spaces/shop/documents/order-${n}`, { n })).toBe(201);
  const documents = await get(old, "/spaces/shop/documents/order-3");
  const exported = await json(old, "pool", "export", "main", "--reason", "it moves", "--yes");
  expect(exported).toMatchObject({ state: "exported" });
  const end = await endOf(old, "main");
  expect(end).toMatchObject({ successor: null, checkpoint: expect.any(Number) });

  const how = ["--pool", "main", "--route", NAME, "--reason", "from the old one"];
  const attached = await json(next, "pool", "attach", "orders", "--from", join(old.folder, "vault"), ...how);
  expect(attached).toMatchObject({ pool: "orders", state: "serving", primary: "host-x", epoch: 2 });
  expect(attached["carried"]).toMatchObject({ pool: "main", cluster: "test", epoch: 1, owner: "host-a" });
  await until(async () => (await askByName(`${next.url()}/spaces/shop`, { host: NAME }))[0] === 200, PATIENCE);
  expect(await get(next, "/spaces/shop/documents/order-3")).toEqual(documents);
  expect(await put(next, "/spaces/shop/documents/order-5", { n: 5 })).toBe(201);
  const { fences } = await json(next, "history", "--pool", "orders");
  expect(fences).toMatchObject([
    { epoch: 2, owner: "host-x" },
    { epoch: 1, owner: "host-a" },
  ]);
  await next.command("vault", "verify", "--pool", "orders");

  const [status, answer] = await askByName(`${old.url()}/spaces/shop`, { host: NAME });
  expect([status, answer]).toEqual([503, expect.stringContaining("HS_POOL_EXPORTED")]);
  expect(await endOf(old, "main")).toEqual(end);
  await next.command("pool", "export", "orders", "--yes");
  // As if the other cluster had already cleaned what still exists here: its hosts continue with their copies.
  renameSync(join(old.folder, "vault/pools/main"), join(old.folder, "aside"));
  const back = await json(old, "pool", "attach", "main", "--from", join(next.folder, "vault/pools/orders"));
  expect(back).toMatchObject({ state: "serving", primary: "host-a", epoch: 3, carried: { owner: "host-x" } });
  await until(async () => (await old.report("host-a"))?.serving === true, PATIENCE);
  expect(await get(old, "/spaces/shop/documents/order-5")).toMatchObject({ n: 5 });
  expect([old.unexpectedEnds, next.unexpectedEnds]).toEqual([[], []]);
});
