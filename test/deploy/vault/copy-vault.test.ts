/** `hotspare vault copy` from a folder to a bucket and back, with all files of a pool; the source is sealed. */
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { systemClock } from "../../../shared/system-clock.ts";
import { CREDENTIALS, FakeStore } from "../../shared/vault/fake-store.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { hotspare, type Shown } from "../console.ts";
import { RestingPool } from "../pool/resting-pool.ts";

const ID = "e".repeat(32);
const folder = temporaryFolder();
let store: FakeStore;
let source: RestingPool;

beforeEach(async () => {
  for (const [key, value] of Object.entries(CREDENTIALS)) vi.stubEnv(key, value);
  store = await FakeStore.start();
  source = await RestingPool.cleaned(join(folder, `old-${Math.random()}`));
  configure("old", `directory: ${source.directory}, id: ${ID}`);
  const { endpoint } = store.place;
  configure(
    "bucket",
    `s3: { bucket: vaults, prefix: demo, region: nowhere, endpoint: "${endpoint}", pathStyle: true }`,
  );
  configure("back", `directory: ./back-${Math.random()}`);
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await store.stop();
});

const path = (name: string): string => join(folder, `${name}.yaml`);

function configure(name: string, vault: string): void {
  const text = [
    "cluster: elsewhere",
    `secret: { file: ./cluster.key }`,
    `vault: { ${vault} }`,
    `hosts: [{ id: host-a, listen: "127.0.0.1:7100", control: "127.0.0.1:7101", data: ./a }]`,
    "",
  ];
  writeFileSync(path(name), text.join("\n"));
}

/** Returns each file with its contents. */
const contentsBelow = (place: string): readonly (readonly [string, Buffer])[] =>
  readdirSync(place, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .toSorted()
    .map((file) => [file.slice(place.length), readFileSync(file)]);

const run = (...args: readonly string[]): Promise<Shown> => hotspare(args, { clock: systemClock, env: process.env });
const copy = (from: string, to: string, ...more: readonly string[]): Promise<Shown> =>
  run("vault", "copy", "--from", path(from), "--config", path(to), ...more);

it("a vault goes into a bucket and comes back as it was, and hosts with the old configuration serve nothing more", async () => {
  for (const name of ["bucket", "back"]) expect((await run("init", "--yes", "--config", path(name))).code).toBe(0);
  const looked = await copy("old", "bucket", "--dry-run");
  expect([looked.code, looked.err]).toEqual([0, ""]);
  expect(looked.out).toContain("files would be copied");
  expect([...store.objects.keys()].filter((key) => key.includes("/pools/"))).toEqual([]);

  const copied = await copy("old", "bucket");
  expect([copied.code, copied.err]).toEqual([0, ""]);
  expect((await run("vault", "verify", "--config", path("bucket"))).code).toBe(0);
  const [sealed] = contentsBelow(join(source.directory, "revisions"));
  expect(sealed?.[1].toString()).toContain('"pool-export"');

  expect((await copy("bucket", "back")).code).toBe(0);
  const back = /directory: (\S+),/.exec(readFileSync(path("back"), "utf8"))?.[1] ?? "";
  expect(contentsBelow(join(folder, back, "pools"))).toEqual(contentsBelow(join(source.directory, "pools")));
});

it("a second run finds everything there; a pool that may be served is refused, and nothing is sealed", async () => {
  await run("init", "--yes", "--config", path("bucket"));
  await copy("old", "bucket");
  expect((await copy("old", "bucket")).out).toContain("0 files were copied");
  source.chain.fence("host-c");
  await source.putNewest();
  const refused = await copy("old", "bucket");
  expect(refused.code).not.toBe(0);
  expect(refused.err).toContain("HS_IMPORT_REFUSED");
  const same = await copy("old", "old");
  expect(same.err).toContain("the same vault");
});

it("vault copy seals the old vault before it copies, so that an interruption leaves at most one vault that can be served", async () => {
  await run("init", "--yes", "--config", path("bucket"));
  store.trouble("PUT", { type: "before", status: 403, code: "AccessDenied" });
  expect((await copy("old", "bucket")).err).toContain("HS_VAULT_UNWRITABLE");
  expect([...store.objects.keys()].filter((key) => key.includes("/pools/"))).toEqual([]);
  expect(contentsBelow(join(source.directory, "revisions"))).toHaveLength(1);
  expect((await copy("old", "bucket")).code).toBe(0);
  expect(contentsBelow(join(source.directory, "revisions"))).toHaveLength(1);
});

it("a dry run finds a new vault that is of no use while the hosts of the old one still serve", async () => {
  for (const name of ["bucket", "back"]) await run("init", "--yes", "--config", path(name));
  const { directory } = source;
  const other = await RestingPool.cleaned(join(folder, `other-${Math.random()}`));
  configure("old", `directory: ${other.directory}, id: ${ID}`);
  expect((await copy("old", "bucket")).code).toBe(0);
  configure("old", `directory: ${directory}, id: ${ID}`);
  source.chain.fence("host-c");
  await source.putNewest();
  expect((await copy("old", "bucket", "--dry-run")).err).toContain("the new vault has its own decisions");
  expect((await copy("old", "back", "--dry-run")).err).toContain("HS_IMPORT_REFUSED");
});
