import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { restoreCheckpoint, type RestoreResult } from "../../../host/checkpoint/restore-checkpoint.ts";
import { publishCheckpoint } from "../../../host/checkpoint/publish-checkpoint.ts";
import { nodeZstd } from "../../../shared/formats/checkpoint/node-zstd.ts";
import { OUTPUT_BYTES, type Zstd } from "../../../shared/formats/checkpoint/zstd.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { checkpointImageName, checkpointManifestName, type VaultName } from "../../../shared/vault/layout.ts";
import type { Sha256 } from "../../../shared/ids.ts";
import { SimulatedCrash, MemoryVault } from "../../shared/vault/memory/memory-vault.ts";
import type { Content, PutResult, Vault } from "../../../shared/vault/vault.ts";
import { POOL, publish, sampleCheckpoint, type SampleCheckpoint } from "./sample-checkpoint.ts";
import { sampleHead } from "./sample-store.ts";
import { seededRandom } from "./seeded-random.ts";

let folder: string;
let old: SampleCheckpoint;
let fresh: SampleCheckpoint;
let files = 0;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), "hotspare-publish-"));
  old = await sampleCheckpoint(sampleHead(5));
  fresh = await sampleCheckpoint(sampleHead(9));
});
afterAll(() => rmSync(folder, { recursive: true }));

const restore = (vault: Vault): Promise<RestoreResult> =>
  restoreCheckpoint({ vault, pool: POOL, file: join(folder, `${(files += 1)}.db`) });
const nameOf = ({ manifest }: SampleCheckpoint, make = checkpointManifestName): VaultName =>
  make(POOL, sampleHead(manifest.head.slot).slot, manifest.stateHash as Sha256);

test("a restore returns the newest published checkpoint", async () => {
  const vault = new MemoryVault({ random: seededRandom(1) });
  expect(await publish(vault, fresh)).toEqual({ type: "published" });
  expect(await publish(vault, old)).toEqual({ type: "published" });
  const restored = await restore(vault);
  expect(restored).toMatchObject({ type: "restored", head: sampleHead(9), skipped: [] });
});

test("the check of an image rests once per MiB, also if its library returns small blocks, as zstd-napi does", async () => {
  const { manifest, packed } = await sampleCheckpoint(sampleHead(5), 40_000);
  const zstd: Zstd = {
    ...nodeZstd,
    async *inflate(source, maxBytes) {
      for await (const block of nodeZstd.inflate(source, maxBytes))
        for (let at = 0; at < block.length; at += OUTPUT_BYTES) yield block.subarray(at, at + OUTPUT_BYTES);
    },
  };
  const phases: string[] = [];
  const vault = new MemoryVault({ random: seededRandom(1) });
  const beat = (phase: string): void => void phases.push(phase);
  await publishCheckpoint({ vault, clock: systemClock, pool: POOL, manifest, image: packed, beat, zstd });
  const mebibytes = Math.floor(manifest.imageBytes / 2 ** 20);
  expect(mebibytes).toBeGreaterThan(0);
  expect(phases.filter((phase) => phase === "verify")).toHaveLength(mebibytes);
});

test("a crash after any step of publishing leaves the old or the new checkpoint as the newest one, whole", async () => {
  let steps = 0;
  const counting = new MemoryVault({ random: seededRandom(1), step: () => (steps += 1) });
  await publish(counting, old);
  const before = steps;
  await publish(counting, fresh);
  expect(steps - before).toBeGreaterThan(8);
  const outcomes = new Set<number>();
  for (let crashAt = before + 1; crashAt <= steps; crashAt += 1) {
    for (const seed of [1, 2, 3]) {
      let step = 0;
      const vault = new MemoryVault({
        random: seededRandom(1),
        step: () => {
          if ((step += 1) === crashAt) throw new SimulatedCrash();
        },
      });
      await publish(vault, old);
      const crashed = await publish(vault, fresh).catch((error: unknown) => error);
      vault.crash(seededRandom(seed));
      const after = await restore(new MemoryVault({ random: seededRandom(2), disk: vault.disk }));
      if (after.type !== "restored") throw new Error(`step ${crashAt}, seed ${seed}: ${after.type}`);
      outcomes.add(after.head.slot);
      if (!(crashed instanceof SimulatedCrash)) expect(after.head.slot, `step ${crashAt}`).toBe(9);
    }
  }
  expect(outcomes).toEqual(new Set([5, 9]));
});

test("a checkpoint can be published after a crash during the first attempt", async () => {
  for (let crashAt = 1; crashAt < 40; crashAt += 1) {
    let step = 0;
    const vault = new MemoryVault({
      random: seededRandom(1),
      step: () => {
        if ((step += 1) === crashAt) throw new SimulatedCrash();
      },
    });
    await publish(vault, fresh).catch(() => undefined);
    vault.crash(seededRandom(crashAt));
    const again = new MemoryVault({ random: seededRandom(2), disk: vault.disk });
    expect(await publish(again, fresh), `step ${crashAt}`).toEqual({ type: "published" });
  }
});

/** A vault whose puts return `outcome`. */
function withPut(vault: MemoryVault, outcome: (name: VaultName, content: Content) => Promise<PutResult>): Vault {
  return new Proxy<Vault>(vault, {
    get: (target, property) => {
      if (property === "put") return outcome;
      const value: unknown = Reflect.get(target, property);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
}

describe("a host that publishes a checkpoint without a reply from the vault", () => {
  const error = new HotspareError("HS_VAULT_IO", { action: "publish", name: "x", reason: "lost reply" });

  test("reads the file back, and succeeds when it is there", async () => {
    const memory = new MemoryVault({ random: seededRandom(1) });
    const vault = withPut(memory, async (name, content) => {
      await memory.put(name, content);
      return { type: "unknown", error };
    });
    expect(await publish(vault, fresh)).toEqual({ type: "published" });
  });

  test("puts the same file again when it is not there", async () => {
    const memory = new MemoryVault({ random: seededRandom(1) });
    const calls: string[] = [];
    const vault = withPut(memory, async (name, content) => {
      calls.push(name);
      return calls.filter((call) => call === name).length < 3 ? { type: "unknown", error } : memory.put(name, content);
    });
    expect(await publish(vault, fresh)).toEqual({ type: "published" });
    expect(calls).toHaveLength(6);
  });

  test("fails with the error when the outcome stays unknown", async () => {
    const memory = new MemoryVault({ random: seededRandom(1) });
    const vault = withPut(memory, () => Promise.resolve({ type: "unknown", error }));
    expect(await publish(vault, fresh)).toEqual({ type: "failed", error });
  });
});

test("a checkpoint gets no manifest when another file has the name of its image", async () => {
  const vault = new MemoryVault({ random: seededRandom(1) });
  await vault.put(nameOf(fresh, checkpointImageName), Buffer.from("something else"));
  expect(await publish(vault, fresh)).toMatchObject({ type: "failed", error: { code: "HS_CHECKPOINT_INVALID" } });
  expect(await vault.get(nameOf(fresh), { offset: 0, maxBytes: 1 })).toBeNull();
});

test("a checkpoint gets no manifest when its image is read back with other bytes", async () => {
  const memory = new MemoryVault({ random: seededRandom(1) });
  const vault = withPut(memory, (name, content) => {
    const bytes = Buffer.from(content as Uint8Array);
    if (name.endsWith(".zst")) bytes[100]! ^= 1;
    return memory.put(name, bytes);
  });
  expect(await publish(vault, fresh)).toMatchObject({ type: "failed", error: { code: "HS_CHECKPOINT_INVALID" } });
  expect(await memory.get(nameOf(fresh), { offset: 0, maxBytes: 1 })).toBeNull();
});

test("a checkpoint counts as undurable when its folder cannot be synced, so that the host steps down", async () => {
  const memory = new MemoryVault({ random: seededRandom(1) });
  const error = new HotspareError("HS_VAULT_IO", { action: "sync", name: "x", reason: "EIO" });
  const vault = withPut(memory, () => Promise.resolve({ type: "undurable", error }));
  expect(await publish(vault, fresh)).toEqual({ type: "undurable", error });
});
