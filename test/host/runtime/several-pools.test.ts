/**
 * One host with several pools, each in its own thread: pools are added, removed, fail and recover, without affecting
 * the others.
 */
import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { pino } from "pino";
import { afterEach, beforeEach, expect, test } from "vitest";
import { startHost } from "../../../host/host.ts";
import type { RunningHost } from "../../../host/running-host.ts";
import { openHostNetworks } from "../../../host/platform/system-networks.ts";
import { systemPlatform } from "../../../host/platform/system-platform.ts";
import { initialStatus } from "../../../shared/live-config/config-status.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { toConfig } from "../../../shared/config/load-config.ts";
import { parseConfig } from "../../../shared/config/parse-config.ts";
import { parseNodeId, randomId, type VaultId } from "../../../shared/ids.ts";
import { silentLog } from "../../../shared/log.ts";
import { systemRandom } from "../../../shared/random.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { DirectoryVault } from "../../../shared/vault/directory/directory-vault.ts";
import { createVaultIdentity } from "../../../shared/vault/vault-identity.ts";
import { until } from "../../until.ts";

const ID = parseNodeId("host-a");
const UNRULY = join(import.meta.dirname, "..", "..", "cluster", "unruly-app.ts");

/** A pool in the host's health checks. */
interface Probed {
  readonly pool: string;
  readonly role: string;
  readonly serving: boolean;
  readonly epoch: number;
  readonly slot: number;
  readonly alarm: string | null;
  readonly tickAgeMs: number | null;
}

let folder: string;
let temporary: string;
let host: RunningHost;
const vaultId = randomId<VaultId>(systemRandom);
const died: unknown[] = [];

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), "hs-several-"));
  temporary = join(folder, "tmp");
  mkdirSync(temporary);
  process.env["TMPDIR"] = temporary;
  // The executors write to the log themselves.
  process.env["HOTSPARE_LOG"] = "silent";
  const directory = join(folder, "vault");
  mkdirSync(directory);
  const vault = new DirectoryVault({ directory, random: systemRandom, clock: systemClock });
  await createVaultIdentity({ vault, directory }, { cluster: "test", vaultId });
  vault.close();
});
afterEach(async () => {
  await host.stop();
  delete process.env["TMPDIR"];
  delete process.env["HOTSPARE_LOG"];
  expect(readdirSync(temporary)).toEqual([]);
  rmSync(folder, { recursive: true, force: true });
  expect(died).toEqual([]);
});

function config(pools: readonly string[]): Config {
  const text = `cluster: test
secret: { file: cluster.key }
vault: { directory: ./vault, id: ${vaultId} }
proxies:
  - { id: proxy-1, listen: "127.0.0.1:8080", admin: "127.0.0.1:8090" }
health: { hang: 1s }
hosts:
  - { id: ${ID}, listen: "127.0.0.1:7100", control: "127.0.0.1:7101", data: ./data }
pools:
${pools.map((pool) => `  - { ${pool} }`).join("\n")}
`;
  const read = toConfig(parseConfig(text, join(folder, "hotspare.yaml"), {}));
  const free = { host: "127.0.0.1", port: 0 };
  return { ...read, hosts: read.hosts.map((one) => ({ ...one, listen: free, control: free })) };
}

async function start(pools: readonly string[]): Promise<void> {
  const read = config(pools);
  host = await startHost({
    config: read,
    id: ID,
    secret: Buffer.alloc(32, 1),
    clock: systemClock,
    random: systemRandom,
    log: pino({ level: "silent" }),
    die: (error) => died.push(error),
    platform: systemPlatform(await openHostNetworks(read, ID, silentLog)),
  });
}

const spaces = (id: string): string => `id: ${id}, routes: [{ host: ${id}.test }]`;
const unruly = `${spaces("unruly")}, app: ${UNRULY}`;

async function probed(): Promise<ReadonlyMap<string, Probed>> {
  const answer = await fetch(`http://127.0.0.1:${host.addresses.control.port}/health`);
  const { pools } = (await answer.json()) as { readonly pools: readonly Probed[] };
  return new Map(pools.map((pool) => [pool.pool, pool]));
}

const served = async (): Promise<readonly string[]> =>
  [...(await probed()).values()].flatMap(({ pool, serving }) => (serving ? [pool] : [])).toSorted();

async function serving(...pools: readonly string[]): Promise<void> {
  await until(async () => (await served()).join() === pools.toSorted().join());
}

async function ask(pool: string, path: string, method: string): Promise<number> {
  const headers = { "hotspare-pool": pool, "content-type": "application/json" };
  const init = { method, headers, ...(method === "GET" ? {} : { body: "{}" }) };
  return (await fetch(`http://127.0.0.1:${host.addresses.listen.port}${path}`, init)).status;
}

test("each pool answers its own requests, and the metrics show all pools together", async () => {
  await start([spaces("one"), spaces("two")]);
  await serving("one", "two");
  expect([await ask("one", "/spaces/x", "PUT"), await ask("two", "/spaces/x", "GET")]).toEqual([201, 404]);
  await until(async () => {
    const answer = await fetch(`http://127.0.0.1:${host.addresses.control.port}/metrics`);
    const text = await answer.text();
    return ["one", "two"].every((pool) => text.includes(`hotspare_journal_fsync_seconds_count{pool="${pool}"}`));
  });
});

test("a host adds and removes pools while it runs, and leaves those that it does not have to other hosts", async () => {
  await start([spaces("one"), spaces("two")]);
  await serving("one", "two");
  const { epoch } = (await probed()).get("two") ?? {};
  host.configure(initialStatus(config([spaces("two"), spaces("three")])));
  await serving("two", "three");
  expect((await probed()).get("two")?.epoch).toBe(epoch);
  expect([await ask("three", "/spaces/x", "PUT"), await ask("one", "/spaces/x", "PUT")]).toEqual([201, 421]);
  expect(await ask("never", "/spaces/x", "PUT")).toBe(404);
  // The pool was released, so no other host has to hand it back: its owner takes over by itself after opening it again.
  host.configure(initialStatus(config([spaces("one"), spaces("two")])));
  await serving("one", "two");
});

test("a pool whose application crashes serves again in the next epoch, and the other pool serves all the time", async () => {
  await start([unruly, spaces("calm")]);
  await serving("unruly", "calm");
  const before = await probed();
  await ask("unruly", `/do/crash/on/${encodeURIComponent(process.execPath)}`, "POST").catch(() => undefined);
  const epoch = (before.get("unruly")?.epoch ?? 0) + 1;
  await until(async () => {
    const now = (await probed()).get("unruly");
    return now?.serving === true && now.epoch === epoch;
  });
  const calm = before.get("calm");
  expect((await probed()).get("calm")).toMatchObject({ epoch: calm?.epoch, slot: calm?.slot, serving: true });
});

test("pools answer again after their sockets were deleted, and report an alarm while none can be created", async () => {
  await start([spaces("one"), spaces("two")]);
  await serving("one", "two");
  const before = await probed();
  const sockets = join(folder, "data", "sockets");
  for (const name of readdirSync(sockets)) rmSync(join(sockets, name), { force: true });
  for (const pool of ["one", "two"]) await until(async () => (await ask(pool, "/spaces/x", "PUT")) === 201);
  expect((await probed()).get("one")?.epoch).toBe(before.get("one")?.epoch);

  // A pool answers at its first socket while its thread still creates the others, and the folder with them.
  await until(() => {
    renameSync(sockets, join(mkdtempSync(join(folder, "aside-")), "sockets"));
    try {
      writeFileSync(sockets, "in the way");
      return true;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === "EISDIR") return false;
      throw error;
    }
  });
  // Each pool has a thread of its own, which notices it for itself.
  await until(async () => {
    const now = await probed();
    return ["one", "two"].every((pool) => now.get(pool)?.alarm?.startsWith("HS_PORT_TAKEN") === true);
  });
  expect(await served()).toEqual([]);
  expect((await fetch(`http://127.0.0.1:${host.addresses.control.port}/ready`)).status).toBe(503);
  rmSync(sockets);
  await serving("one", "two");
  await until(async () => (await ask("one", "/spaces/x", "GET")) === 200);
});

test("a host with a hanging pool stops in time, and its other pool stops in order", async () => {
  await start([unruly, spaces("calm")]);
  await serving("unruly", "calm");
  const loop = ask("unruly", `/do/loop/on/${encodeURIComponent(process.execPath)}`, "POST").catch(() => 0);
  await until(async () => ((await probed()).get("unruly")?.tickAgeMs ?? 0) > 200);
  await host.stop();
  expect(await loop).not.toBe(200);
});

test("a pool whose module is missing reports that, and opens when the module is there", async () => {
  const app = join(folder, "late-app.ts");
  await start([`${spaces("late")}, app: ${app}`, spaces("calm")]);
  await serving("calm");
  await until(async () => (await probed()).get("late")?.alarm?.startsWith("HS_APP_INVALID: ") === true);
  expect(await ask("late", "/", "GET")).toBe(421);
  writeFileSync(app, "export default (app) => { app.get('/', async () => 'here'); };\n");
  await serving("calm", "late");
  expect(await ask("late", "/", "GET")).toBe(200);
});
