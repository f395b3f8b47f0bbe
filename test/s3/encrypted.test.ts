/**
 * A cluster whose vault and backup are in a real object store, each encrypted with a key of its own. Hosts are killed, nothing is
 * in clear there, and a new cluster begins with the backup alone.
 */
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { basename, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { placeFileName } from "../../host/backup/backup-names.ts";
import { systemRandom } from "../../shared/random.ts";
import { systemClock } from "../../shared/system-clock.ts";
import { formatBucketUrl, parseBucketUrl } from "../../shared/vault/bucket-url.ts";
import { BucketVault } from "../../shared/vault/bucket/bucket-vault.ts";
import type { VaultFolder, VaultName } from "../../shared/vault/layout.ts";
import { restoreListed } from "../cluster/listed-backups.ts";
import { Nodes } from "../cluster/nodes.ts";
import { Writers } from "../cluster/writers.ts";
import { MAIN } from "../program.ts";
import { until } from "../until.ts";

const KILLS = 3;
const SPACE = "confidential";
const MAX_BYTES = 64 * 1024 * 1024;

/** Returns everything below a prefix. */
async function contentsOf(prefix: string): Promise<readonly Buffer[]> {
  const place = { ...parseBucketUrl(process.env["HOTSPARE_TEST_BUCKET"] ?? ""), prefix };
  const store = new BucketVault(place, { clock: systemClock, random: systemRandom });
  const below = async (folder: string): Promise<readonly Buffer[]> => {
    const found: Buffer[] = [];
    for (const name of await store.list(folder as VaultFolder)) {
      const path = folder === "" ? name : `${folder}/${name}`;
      const bytes = await store.get(path as VaultName, { offset: 0, maxBytes: MAX_BYTES });
      found.push(...(bytes === null ? await below(path) : [bytes]));
    }
    return found;
  };
  try {
    return (await Promise.all(["pools", "hosts", "configurations"].map(below))).flat();
  } finally {
    store.close();
  }
}

/** Returns the keys of an entry in `backup` that name a prefix in the store. */
function placeAt(prefix: string): string {
  const { bucket, region, endpoint, pathStyle } = parseBucketUrl(process.env["HOTSPARE_TEST_BUCKET"] ?? "");
  return [
    `to: "s3://${bucket}/${prefix}"`,
    ...(region === null ? [] : [`region: ${region}`]),
    ...(endpoint === null ? [] : [`endpoint: "${endpoint}"`]),
    `pathStyle: ${pathStyle}`,
  ].join(", ");
}

test("a backup whose prefix somebody has emptied fails with the next write", async () => {
  const prefix = `backups-${systemRandom.bytes(4).toString("hex")}`;
  const extra = `backup: [{ ${placeAt(prefix)}, every: 1s, key: ./backup.key }]`;
  const nodes = await Nodes.make({ hosts: 1, proxies: 1, extra });
  onTestFinished(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));
  execFileSync(process.execPath, [MAIN, "backup", "key", join(nodes.folder, "backup.key")]);
  nodes.startAll();
  await nodes.served();
  await until(async () => (await nodes.output("status")).includes("complete until"));
  const place = { ...parseBucketUrl(process.env["HOTSPARE_TEST_BUCKET"] ?? ""), prefix };
  const store = new BucketVault(place, { clock: systemClock, random: systemRandom });
  onTestFinished(() => store.close());
  // A clean-up takes the mark with everything else.
  await store.remove(placeFileName);
  const headers = { "content-type": "application/json" };
  await fetch(`${nodes.url()}/spaces/${SPACE}`, { method: "PUT", body: "{}", headers });
  await until(async () => (await nodes.output("status")).includes("the backups that were there are gone"));
});

test("killed hosts lose nothing in an encrypted vault and backup, and the backup alone makes a new cluster", async () => {
  const store = parseBucketUrl(process.env["HOTSPARE_TEST_BUCKET"] ?? "");
  const prefix = `backups-${systemRandom.bytes(4).toString("hex")}`;
  const nodes = await Nodes.make({
    hosts: 3,
    proxies: 1,
    encrypted: true,
    extra: `backup: [{ ${placeAt(prefix)}, every: 1s, key: ./backup.key }]`,
  });
  onTestFinished(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));
  const key = join(nodes.folder, "backup.key");
  execFileSync(process.execPath, [MAIN, "backup", "key", key]);
  nodes.startAll();
  await nodes.served();
  const headers = { "content-type": "application/json" };
  await fetch(`${nodes.url()}/spaces/${SPACE}`, { method: "PUT", body: "{}", headers });
  const writers = new Writers({ url: () => nodes.url(), clients: 4, space: SPACE, restMs: 5 });
  for (let kills = 0; kills < KILLS; kills += 1) {
    const before = writers.acknowledged.length;
    await until(() => writers.acknowledged.length > before + 100);
    const primary = await nodes.served();
    await nodes.signal(primary, "SIGKILL");
    await until(async () => ![null, primary].includes(await nodes.primary()));
    nodes.start(primary);
  }
  await writers.stop();
  expect(writers.failures).toEqual([]);
  const ids = writers.acknowledged.map(({ id }) => id);
  await until(
    async () => {
      const found = await restoreListed(nodes).catch(() => new Set<string>());
      return ids.every((id) => found.has(id));
    },
    { everyMs: 500 },
  );
  expect(await nodes.command("vault", "verify")).toMatch(/^pool main: no problems/);
  for (const at of [basename(nodes.folder), prefix]) {
    const contents = await contentsOf(at);
    expect(contents.length).toBeGreaterThan(0);
    expect(contents.filter((bytes) => bytes.includes(SPACE) || bytes.includes("127.0.0.1"))).toEqual([]);
  }

  for (const id of nodes.ids) await nodes.signal(id, "SIGKILL");
  const config = join(nodes.folder, "elsewhere", "hotspare.yaml");
  const hotspare = (...args: readonly string[]): string =>
    execFileSync(process.execPath, [MAIN, ...args, "--config", config], { encoding: "utf8" });
  hotspare("backup", "adopt", formatBucketUrl({ ...store, prefix }), "--key", key, "--yes", "--no-start");
  expect(readFileSync(config, "utf8")).toContain("copyOf: test");
  const rows = hotspare("sql", "--json", "select count(*) as documents from documents");
  expect(JSON.parse(rows)).toEqual({ rows: [{ documents: ids.length }] });
});
