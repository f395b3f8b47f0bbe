/** A pool that is copied to a backup: whatever happens, the backup has an unbroken beginning of a history. */
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { listLines } from "../../../host/backup/backup-line.ts";
import type { BackupSource } from "../../../host/backup/backup-source.ts";
import { LineVault } from "../../../host/backup/line-vault.ts";
import { decodePack, encodePack } from "../../../host/backup/pack-codec.ts";
import { PoolBackup } from "../../../host/backup/pool-backup.ts";
import { JournalReader } from "../../../host/vault/journal-reader.ts";
import { isHotspareError } from "../../../shared/errors.ts";
import { epoch, slot } from "../../../shared/position.ts";
import { sha256 } from "../../../shared/hash.ts";
import { contentName, recordName } from "../../../shared/vault/layout.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { BucketVault } from "../../../shared/vault/bucket/bucket-vault.ts";
import { CREDENTIALS, FakeStore } from "../../shared/vault/fake-store.ts";
import { Chain } from "../../shared/formats/journal/records.ts";
import { MemoryVault, SimulatedCrash } from "../../shared/vault/memory/memory-vault.ts";
import { seededRandom } from "../../shared/vault/test-vaults.ts";
import { POOL } from "../replica/cluster.ts";

const KEEP_MS = 1_000_000;

const memory = (seed: number): MemoryVault => new MemoryVault({ random: seededRandom(seed) });

function sourceOf(vault: Vault, backup: Vault, seed = 7): BackupSource {
  const { signal } = new AbortController();
  return { vault, directory: "/vault", backup, temporary: "/tmp", random: seededRandom(seed), signal };
}

async function publish(vault: Vault, { records }: Chain): Promise<void> {
  for (const { record, bytes } of records) await vault.put(recordName(POOL, record.header.slot), bytes);
}

function history(batches: number, owner = "host-a"): Chain {
  const chain = new Chain();
  chain.fence(owner);
  for (let batch = 0; batch < batches; batch += 1) chain.batch();
  return chain;
}

/** Returns the hashes of the records in each line, newest line first. */
async function backedUp(backup: Vault): Promise<readonly (readonly string[])[]> {
  const lines: (readonly string[])[] = [];
  for (const id of await listLines(backup, POOL)) {
    const reader = new JournalReader(await LineVault.open(backup, id), POOL);
    const { slots } = await reader.list(slot(1));
    const { records } = await reader.read(slot(1), slot(Math.max(1, slots.length)));
    expect(records).toHaveLength(slots.length);
    lines.push(records.map(({ hash }) => hash));
  }
  return lines;
}

const hashesOf = ({ records }: Chain): readonly string[] => records.map(({ hash }) => hash);

test("each pass adds what is new, and another host continues the line", async () => {
  const [vault, backup, chain] = [memory(1), memory(2), history(5)];
  await publish(vault, chain);
  const first = new PoolBackup(sourceOf(vault, backup), POOL);
  expect(await first.pass(slot(3), KEEP_MS)).toBe(3);
  expect(await first.pass(slot(6), KEEP_MS)).toBe(6);
  chain.fence("host-b");
  chain.batch();
  await publish(vault, chain);
  expect(await new PoolBackup(sourceOf(vault, backup, 8), POOL).pass(slot(8), KEEP_MS)).toBe(8);
  expect(await backedUp(backup)).toEqual([hashesOf(chain)]);
});

test("the backup of an idle pool gets a content that was put back into the vault, but never half of it", async () => {
  const [vault, backup, bytes] = [memory(1), memory(2), Buffer.from("precious")];
  const name = contentName(POOL, { sha256: sha256(bytes), epoch: epoch(1), number: 1 });
  await publish(vault, history(1));
  const host = new PoolBackup(sourceOf(vault, backup), POOL);
  await host.pass(slot(2), KEEP_MS);
  await vault.put(name, bytes.subarray(0, 4));
  await host.addLateContents(0);
  await vault.remove(name);
  await vault.put(name, bytes);
  await host.addLateContents(60_000);
  const line = await LineVault.open(backup, (await listLines(backup, POOL))[0]!);
  expect(await line.get(name, { offset: 0, maxBytes: 100 })).toEqual(bytes);
});

test("a bucket gets one request for a pass with new records, and none without", async () => {
  const store = await FakeStore.start();
  onTestFinished(() => store.stop());
  vi.stubEnv("AWS_ACCESS_KEY_ID", CREDENTIALS.AWS_ACCESS_KEY_ID);
  vi.stubEnv("AWS_SECRET_ACCESS_KEY", CREDENTIALS.AWS_SECRET_ACCESS_KEY);
  const [vault, chain] = [memory(1), history(9)];
  const backup = new BucketVault(store.place, { clock: systemClock, random: seededRandom(3) });
  onTestFinished(() => backup.close());
  await publish(vault, chain);
  const host = new PoolBackup(sourceOf(vault, backup), POOL);
  await host.pass(slot(4), KEEP_MS);
  store.asked.length = 0;
  await host.pass(slot(10), KEEP_MS);
  await host.pass(slot(10), KEEP_MS);
  expect(store.asked).toEqual([expect.stringMatching(/^PUT .*\/journal\/0+5-0+10$/)]);
  expect(await backedUp(backup)).toEqual([hashesOf(chain)]);
});

test("joining the packs of an hour reads nothing back from the bucket", async () => {
  const store = await FakeStore.start();
  onTestFinished(() => store.stop());
  for (const [name, value] of Object.entries(CREDENTIALS)) vi.stubEnv(name, value);
  const [vault, chain] = [memory(1), history(61)];
  const backup = new BucketVault(store.place, { clock: systemClock, random: seededRandom(3) });
  onTestFinished(() => backup.close());
  await publish(vault, chain);
  const host = new PoolBackup(sourceOf(vault, backup), POOL);
  await host.pass(slot(1), KEEP_MS);
  store.asked.length = 0;
  for (let at = 2; at <= 62; at += 1) await host.pass(slot(at), KEEP_MS);
  expect(store.asked.filter((asked) => asked.startsWith("GET"))).toEqual([]);
  expect(store.asked).toContainEqual(expect.stringMatching(/^PUT .*\/journal\/0+1-0+60$/));
  expect(await backedUp(backup)).toEqual([hashesOf(chain)]);
});

test("two hosts that copy at once leave one whole history", async () => {
  const [vault, backup, chain] = [memory(1), memory(2), history(40)];
  await publish(vault, chain);
  const hosts = [3, 4].map((seed) => new PoolBackup(sourceOf(vault, backup, seed), POOL));
  await hosts[0]?.pass(slot(2), KEEP_MS);
  await Promise.all(hosts.map((host, at) => host.pass(slot(20 + at), KEEP_MS)));
  await Promise.all(hosts.map((host) => host.pass(slot(41), KEEP_MS)));
  expect((await backedUp(backup))[0]).toEqual(hashesOf(chain));
});

test("an older copy of the vault gets another history: the old line stays as it is, and a new one begins", async () => {
  const [vault, backup, chain] = [memory(1), memory(2), history(9)];
  await publish(vault, chain);
  const host = new PoolBackup(sourceOf(vault, backup), POOL);
  await host.pass(slot(10), KEEP_MS);
  const [older, other] = [memory(3), history(4)];
  other.fence("host-b");
  for (let batch = 0; batch < 7; batch += 1) other.batch();
  await publish(older, other);
  for (const passing of [
    new PoolBackup(sourceOf(older, backup, 9), POOL),
    new PoolBackup(sourceOf(older, backup), POOL),
  ])
    expect(await passing.pass(slot(13), KEEP_MS)).toBe(13);
  expect(await backedUp(backup)).toEqual([hashesOf(other), hashesOf(chain)]);
});

test("an hour of small packs becomes one, and nothing is missing", async () => {
  const [vault, backup, chain] = [memory(1), memory(2), history(70)];
  await publish(vault, chain);
  const host = new PoolBackup(sourceOf(vault, backup), POOL);
  for (let at = 1; at <= 71; at += 1) await host.pass(slot(at), KEEP_MS);
  const [id] = await listLines(backup, POOL);
  const names = id && (await LineVault.open(backup, id)).line.packs;
  expect(names?.length).toBe(12);
  expect(await backedUp(backup)).toEqual([hashesOf(chain)]);
});

test("a crash after any step leaves a beginning of the history, and the next pass completes it", async () => {
  const [vault, chain] = [memory(1), history(6)];
  await publish(vault, chain);
  let steps = 0;
  const copy = async (backup: Vault): Promise<void> => {
    const host = new PoolBackup(sourceOf(vault, backup), POOL);
    for (const at of [2, 5, 7]) await host.pass(slot(at), KEEP_MS);
  };
  await copy(new MemoryVault({ random: seededRandom(1), step: () => (steps += 1) }));
  expect(steps).toBeGreaterThan(10);
  for (let crashAt = 1; crashAt <= steps; crashAt += 1) {
    let step = 0;
    const dying = new MemoryVault({
      random: seededRandom(1),
      step: () => {
        if ((step += 1) === crashAt) throw new SimulatedCrash();
      },
    });
    await copy(dying).catch(() => undefined);
    dying.crash(seededRandom(crashAt));
    const backup = new MemoryVault({ random: seededRandom(2), disk: dying.disk });
    for (const line of await backedUp(backup)) expect(hashesOf(chain).slice(0, line.length)).toEqual(line);
    await copy(backup);
    expect((await backedUp(backup))[0]).toEqual(hashesOf(chain));
  }
});

describe("a damaged pack", () => {
  test("is an error with its name, whatever its bytes are", async () => {
    const { head, records } = history(20);
    if (head === null) throw new Error("the history is empty");
    const packed = records.map(({ record, bytes }) => ({ at: record.header.slot, bytes }));
    const whole = await encodePack({ head, sinceBase: 0 }, packed);
    const random = seededRandom(41);
    for (let round = 0; round < 300; round += 1) {
      const bytes = Buffer.from(
        whole.subarray(0, round % 3 === 0 ? random.bytes(2).readUInt16LE() % whole.length : undefined),
      );
      if (bytes.length > 0) bytes[random.bytes(2).readUInt16LE() % bytes.length] = random.bytes(1)[0] ?? 0;
      const read = await decodePack("a pack", bytes).catch((error: unknown) => error);
      if (bytes.equals(whole)) expect(read).toMatchObject({ head });
      else expect(isHotspareError(read)).toBe(true);
    }
  });
});
