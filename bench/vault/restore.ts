/**
 * Measures how fast a state is restored from its checkpoint, from a folder and from a bucket, in one run: `node
 * bench/vault/restore.ts [--mib 500] [--rounds 3]`. The bucket is of Ceph's gateway, started here, or the one that
 * `HOTSPARE_TEST_BUCKET` names. Documents are typical contents of a pool; random bytes cannot be compressed and are the
 * worst case.
 */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { plainTable } from "../../deploy/cli/terminal/plain-table.ts";
import { hashImage, toPlainDatabase } from "../../host/checkpoint/inspect-image.ts";
import { packImage } from "../../host/checkpoint/pack-image.ts";
import { publishCheckpoint } from "../../host/checkpoint/publish-checkpoint.ts";
import { restoreInThread } from "../../host/checkpoint/restore-worker.ts";
import { CHECKPOINT_FORMAT, type Manifest } from "../../shared/formats/checkpoint/manifest.ts";
import type { NodeId } from "../../shared/ids.ts";
import { systemRandom } from "../../shared/random.ts";
import { systemClock } from "../../shared/system-clock.ts";
import { openVault } from "../../shared/vault/open/open-vault.ts";
import { POOL } from "../../test/host/checkpoint/sample-checkpoint.ts";
import { SampleStore, sampleHead } from "../../test/host/checkpoint/sample-store.ts";
import { numberOption } from "../../test/number-option.ts";
import { FILLINGS, type Filling } from "./fillings.ts";
import { withBucket } from "../../test/s3/with-bucket.ts";

const { values } = parseArgs({
  options: { mib: { type: "string", default: "500" }, rounds: { type: "string", default: "3" } },
});
const mib = numberOption("--mib", values.mib, { least: 1, most: 100_000 });
const rounds = numberOption("--rounds", values.rounds, { least: 1, most: 100 });

const folder = mkdtempSync(join(tmpdir(), "hotspare-restore-"));
mkdirSync(join(folder, "vault"));

/** Makes an image like a primary. */
async function makeImage(
  filling: Filling,
  slot: number,
): Promise<{ readonly manifest: Manifest; readonly packed: string }> {
  const head = sampleHead(slot);
  const store = new SampleStore(join(folder, `${filling}.db`));
  store.commit(head, 1, "one");
  store.db.exec("create table filling (id integer primary key, content any) strict");
  const insert = store.db.prepare("insert into filling (content) values (?)");
  store.db.exec("begin");
  for (let row = 0; row < mib * 1000; row += 1) insert.run(FILLINGS[filling](row));
  store.db.exec("commit");
  store.close();
  toPlainDatabase(store.file);
  const packed = join(folder, `${filling}.zst`);
  const facts = await packImage(store.file, packed, () => undefined);
  const about = { schema: ["items"], reason: "bench", by: "host-a" as NodeId, wallMs: 0 };
  const manifest = { format: CHECKPOINT_FORMAT, head, stateHash: hashImage(store.file), ...facts, ...about };
  rmSync(store.file);
  return { manifest, packed };
}

/** Restores it like a standby. */
async function restore(vaultPlace: string): Promise<number> {
  const file = join(folder, "restored.db");
  const startMs = performance.now();
  const result = await restoreInThread({ vaultPlace, pool: POOL, file });
  if (result.type !== "restored") throw new Error(`it was not restored: ${JSON.stringify(result)}`);
  const rate = result.manifest.imageBytes / 2 ** 20 / ((performance.now() - startMs) / 1000);
  rmSync(file);
  return rate;
}

const KINDS = ["folder", "bucket"] as const;

const median = (of: readonly number[]): number => of.toSorted((a, b) => a - b)[of.length >> 1] ?? 0;

/** Measures the speed from both places, in turns. */
async function measure(
  filling: Filling,
  slot: number,
  places: Record<(typeof KINDS)[number], string>,
): Promise<string[]> {
  const { manifest, packed } = await makeImage(filling, slot);
  for (const place of Object.values(places)) await publish(place, manifest, packed);
  const rates = { folder: [] as number[], bucket: [] as number[] };
  for (let round = 0; round < rounds; round += 1)
    for (const kind of KINDS) rates[kind].push(await restore(places[kind]));
  const [folderRate, bucketRate] = [median(rates.folder), median(rates.bucket)];
  const packedTo = `${Math.round((manifest.fileBytes / manifest.imageBytes) * 100)} %`;
  const shown = [folderRate, bucketRate].map((rate) => `${Math.round(rate)} MiB/s`);
  return [filling, packedTo, ...shown, (bucketRate / folderRate).toFixed(2)];
}

async function publish(place: string, manifest: Manifest, file: string): Promise<void> {
  const vault = await openVault(place, { random: systemRandom, clock: systemClock });
  const beat = (): void => undefined;
  const published = await publishCheckpoint({ vault, clock: systemClock, pool: POOL, manifest, image: { file }, beat });
  vault.close();
  if (published.type !== "published") throw published.error;
}

try {
  await withBucket(async (bucket) => {
    const places = { folder: join(folder, "vault"), bucket };
    const rows: string[][] = [];
    // The newest checkpoint is restored.
    for (const [at, filling] of (Object.keys(FILLINGS) as Filling[]).entries())
      rows.push(await measure(filling, 5 + at, places));
    process.stdout.write(`${plainTable([`${mib} MiB of`, "packed to", "folder", "bucket", "ratio"], rows)}\n`);
  });
} finally {
  rmSync(folder, { recursive: true, force: true });
}
