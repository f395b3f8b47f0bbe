/**
 * Measures how much a backup of a large pool transfers in a day, if 1 % of its rows change: `node bench/vault/backup-transfer.ts
 * [--gigabytes 10] [--mib 100]`. A host makes a pool of `--mib`, and then as many changes as a pool of `--gigabytes` gets in an hour,
 * each a commit of its own. They are copied to a bucket in the steps of an hour's minutes, and the bucket counts the bytes. The image
 * of the whole state, of which the size follows from that of the small pool, counts with its part of `keep` (30 days).
 *
 * Then `hotspare restore` writes the pool from a backup in a folder, in turns with a plain file of the same size: from one that
 * has only records, and from one with an image and the changes of that hour.
 */
import { mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { plainTable } from "../../deploy/cli/terminal/plain-table.ts";
import { PoolBackup } from "../../host/backup/pool-backup.ts";
import { JournalReader } from "../../host/vault/journal-reader.ts";
import { parsePoolId } from "../../shared/ids.ts";
import { slot } from "../../shared/position.ts";
import { systemRandom } from "../../shared/random.ts";
import { systemClock } from "../../shared/system-clock.ts";
import { BucketVault } from "../../shared/vault/bucket/bucket-vault.ts";
import { DirectoryVault } from "../../shared/vault/directory/directory-vault.ts";
import { Nodes } from "../../test/cluster/nodes.ts";
import { numberOption } from "../../test/number-option.ts";
import { CREDENTIALS, FakeStore } from "../../test/shared/vault/fake-store.ts";
import { until } from "../../test/until.ts";
import { diskRate } from "./disk-rate.ts";

const { values } = parseArgs({
  options: {
    gigabytes: { type: "string", default: "10" },
    mib: { type: "string", default: "100" },
    restores: { type: "string", default: "5" },
  },
});
const gigabytes = numberOption("--gigabytes", values.gigabytes, { least: 1, most: 100 });
const mib = numberOption("--mib", values.mib, { least: 10, most: 100_000 });
const restores = numberOption("--restores", values.restores, { least: 1, most: 100 });

const KEEP_DAYS = 30;
const KEEP_MS = KEEP_DAYS * 86_400_000;
const CHANGED = 0.01;
const HOURS = 24;
const MINUTES = 60;
const CLIENTS = 8;
const ROWS_AT_ONCE = 4000;
const MEBIBYTE = 2 ** 20;
const POOL = parsePoolId("main");

Object.assign(process.env, CREDENTIALS);
const nodes = await Nodes.make({
  hosts: 1,
  proxies: 1,
  app: join(import.meta.dirname, "rows-app.ts"),
  extra: "backup: [{ to: ./copy, every: 1s }]",
});
const [file, copy] = [join(nodes.folder, "restored.db"), join(nodes.folder, "copy")];
mkdirSync(copy);
try {
  nodes.startAll();
  await nodes.served();
  let rows = 0;
  for (; rows < mib * 1000; rows += ROWS_AT_ONCE) await send("POST", `/rows/${ROWS_AT_ONCE}`);
  const checkpoint = JSON.parse(await nodes.command("checkpoint", "--json")) as { slot: number; bytes: number };
  await nodes.command("restore", "--to", file);
  const size = statSync(file).size;
  const changes = Math.ceil((gigabytes * 1e9 * CHANGED) / (size / rows) / HOURS);
  let next = 0;
  const client = async (): Promise<void> => {
    while (next < changes) {
      next += 1;
      await send("PUT", `/rows/${1 + Math.floor(Math.random() * rows)}`);
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
  const ofRecords = (100 * HOURS * (await copiedBytes(checkpoint.slot))) / (gigabytes * 1e9);
  const ofImage = (100 * checkpoint.bytes) / size;
  const shown = [
    ["image of the whole state", ofImage],
    ["a day: records, and joining them", ofRecords],
    [`a day: 1/${KEEP_DAYS} of the image`, ofImage / KEEP_DAYS],
    ["a day: all", ofRecords + ofImage / KEEP_DAYS],
  ] as const;
  const table = shown.map(([what, percent]) => [what, `${percent.toFixed(2)} %`]);
  process.stdout.write(`${plainTable([`of a pool of ${gigabytes} GB`, ""], table)}\n`);
  await untilBackedUp();
  await restore("records alone", copy);
  await restore("an image and the records of an hour", await copyAnew());
} finally {
  await nodes.end();
}

async function send(method: string, path: string): Promise<void> {
  const answer = await fetch(`${nodes.url()}${path}`, { method });
  if (!answer.ok) throw new Error(`${method} ${path}: ${answer.status} ${await answer.text()}`);
}

/** Copies everything after a record, minute by minute, and returns the transferred bytes. */
async function copiedBytes(from: number): Promise<number> {
  const store = await FakeStore.start();
  const chances = { clock: systemClock, random: systemRandom };
  const directory = join(nodes.folder, "vault");
  const vault = new DirectoryVault({ directory, ...chances });
  const backup = new BucketVault(store.place, chances);
  try {
    const { signal } = new AbortController();
    const source = { vault, directory, backup, temporary: nodes.folder, random: systemRandom, signal };
    const pool = new PoolBackup(source, POOL);
    const last = (await new JournalReader(vault, POOL).list(slot(1))).slots.at(-1) ?? slot(0);
    await pool.pass(slot(from), KEEP_MS);
    const before = store.bytes;
    for (let minute = 1; minute <= MINUTES; minute += 1)
      await pool.pass(slot(from + Math.floor(((last - from) * minute) / MINUTES)), KEEP_MS);
    return store.bytes - before;
  } finally {
    backup.close();
    await store.stop();
  }
}

async function untilBackedUp(): Promise<void> {
  await until(async () => (await nodes.output("status")).includes("complete until"), { everyMs: 500 });
}

/** Makes a backup that begins with the newest checkpoint, and returns its folder. */
async function copyAnew(): Promise<string> {
  const folder = join(nodes.folder, "anew");
  mkdirSync(folder);
  writeFileSync(nodes.config, readFileSync(nodes.config, "utf8").replace("./copy", "./anew"));
  await nodes.signal("host-a", "SIGTERM");
  nodes.start("host-a");
  await nodes.served();
  await untilBackedUp();
  return folder;
}

async function restore(what: string, from: string): Promise<void> {
  const rates: { readonly restored: number; readonly disk: number }[] = [];
  for (let round = 0; round < restores; round += 1) {
    rmSync(file);
    const beganMs = performance.now();
    await nodes.command("restore", "--from", from, "--to", file);
    const size = statSync(file).size / MEBIBYTE;
    rates.push({ restored: size / ((performance.now() - beganMs) / 1000), disk: diskRate(nodes.folder, size) });
  }
  const median = (pick: (of: (typeof rates)[number]) => number): number =>
    rates.map(pick).toSorted((a, b) => a - b)[restores >> 1] ?? 0;
  const [restored, disk] = [median((of) => of.restored), median((of) => of.disk)].map(Math.round);
  const times = median((of) => of.disk / of.restored).toFixed(2);
  process.stdout.write(`restored from ${what} at ${restored} MiB/s; the disk takes ${disk}, ${times} times as fast\n`);
}
