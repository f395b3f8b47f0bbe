/**
 * All hosts of a vault were stopped at once, so the last release names a host that has stopped, too. The vault can be
 * copied, and no host that takes over after all creates a second history.
 */
import { mkdirSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { beforeEach, expect, it } from "vitest";
import { copyVault, type CopyVaultOptions } from "../../../deploy/cli/vault/copy-vault.ts";
import { successorTimeoutMs } from "../../../deploy/cli/vault/successor-watch.ts";
import type { OpenVault } from "../../../deploy/cli/vault-reader/open-vault.ts";
import { verifyPool } from "../../../deploy/cli/vault-reader/verify-pool.ts";
import { writeHostStatusFile } from "../../../shared/formats/host-status-file.ts";
import { parseNodeId } from "../../../shared/ids.ts";
import type { EncodedRecord } from "../../../shared/formats/journal/record.ts";
import { recordName } from "../../../shared/vault/layout.ts";
import { DirectoryVault } from "../../../shared/vault/directory/directory-vault.ts";
import type { PutResult } from "../../../shared/vault/vault.ts";
import type { Replica } from "../../../host/replica/replica.ts";
import { POOL } from "../../host/checkpoint/sample-checkpoint.ts";
import { add, Cluster } from "../../host/replica/cluster.ts";
import { hex } from "../../proxy/fake-host.ts";
import { quickClock } from "../../quick-clock.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { until } from "../../until.ts";
import { chance } from "../console.ts";
import { RestingPool } from "../pool/resting-pool.ts";

const folder = temporaryFolder();
let old: RestingPool;
let from: OpenVault;
let to: OpenVault;

/** The state after `host-b` has handed over to `host-a`, which was just being stopped. */
beforeEach(async () => {
  old = await RestingPool.whole(join(folder, `old-${Math.random()}`));
  old.chain.fence("host-b");
  await old.putNewest();
  old.chain.release(parseNodeId("host-a"));
  await old.putNewest();
  from = open(old.directory, 14);
  to = open(join(folder, `new-${Math.random()}`), 15);
});

function open(directory: string, id: number): OpenVault {
  mkdirSync(directory, { recursive: true });
  const vault = new DirectoryVault({ directory, clock: quickClock, random: chance });
  return { vault: vault as never, directory, identity: { cluster: "elsewhere", vaultId: hex(id) as never } };
}

const copy = (changes: Partial<CopyVaultOptions> = {}) =>
  copyVault({
    from,
    to,
    successorTimeoutMs: 2500,
    by: "operator",
    clock: quickClock,
    random: chance,
    progress: () => undefined,
    signal: new AbortController().signal,
    dryRun: false,
    ...changes,
  });

const put = ({ record, bytes }: EncodedRecord): Promise<PutResult> =>
  old.vault.put(recordName(POOL, record.header.slot), bytes);
const revisions = ({ directory }: OpenVault): readonly string[] =>
  readdirSync(directory).includes("revisions") ? readdirSync(join(directory, "revisions")) : [];

it("a vault is copied once nobody has followed for as long as a takeover takes, and a second run has nothing to do", async () => {
  const waits: string[] = [];
  const progress = (text: string): void => void waits.push(text);
  expect(await copy({ dryRun: true, progress })).toMatchObject([{ pool: POOL, written: 8 }]);
  expect(waits).toContain("waiting whether a host still takes over");
  expect(revisions(from)).toEqual([]);

  const [copied] = await copy();
  expect(copied).toMatchObject({ records: 9, written: 9, head: { fence: { owner: "host-b", epoch: 3 } } });
  for (const { vault } of [from, to]) expect((await verifyPool({ vault, pool: POOL })).problems).toEqual([]);
  waits.length = 0;
  expect(await copy({ progress })).toMatchObject([{ records: 9, written: 0 }]);
  expect(waits).not.toContain("waiting whether a host still takes over");
});

it("a host that follows in that time is not cut off: nothing is decided, and nothing copied", async () => {
  const fence = old.chain.fence("host-a");
  const progress = (text: string): void => void (text.startsWith("waiting") && put(fence));
  await expect(copy({ progress })).rejects.toMatchObject({ code: "HS_IMPORT_REFUSED" });
  expect([revisions(from), revisions(to)]).toEqual([[], []]);
});

it("vault copy names a host that lives", async () => {
  let tick = 0;
  const live = (): Promise<void> =>
    writeHostStatusFile(old.vault, {
      host: "host-c",
      bootId: hex(3),
      version: "0",
      tick: ++tick,
      wallMs: 0,
      pools: [],
    });
  await live();
  await expect(copy({ progress: () => void live() })).rejects.toThrow("host-c is running");
  expect([revisions(from), revisions(to)]).toEqual([[], []]);
});

it("a host that was about to fence, and slept until the vault was copied, finds its slot taken", async () => {
  const fence = old.chain.fence("host-a");
  await copy();
  expect(await put(fence)).toEqual({ type: "exists" });
});

it("a host that wakes up while the vault is sealed is first or too late, so that there are never two histories", async () => {
  const fence = old.chain.fence("host-a");
  // Between the decision and the record that closes the pool.
  const real = from.vault.put.bind(from.vault);
  const late = new Proxy(from.vault, {
    get: (target, key) => {
      if (key === "put")
        return async (...args: Parameters<typeof real>) => {
          if (args[0].startsWith("pools/")) await put(fence);
          return await real(...args);
        };
      const value: unknown = Reflect.get(target, key);
      return typeof value === "function" ? value.bind(target) : value;
    },
  });
  await expect(copy({ from: { ...from, vault: late } })).rejects.toMatchObject({ code: "HS_IMPORT_REFUSED" });
  expect(readdirSync(to.directory)).not.toContain("pools");
});

it("hosts follow past the record that closes a pool, with the data that they have, and one serves", async () => {
  const cluster = new Cluster();
  const open = async (): Promise<readonly Replica[]> => [
    await cluster.start("host-a", { first: true }),
    await cluster.start("host-b"),
  ];
  try {
    const [first, second] = (await open()) as [Replica, Replica];
    await until(() => first.serving);
    const { lsn } = await first.write(add("x"));
    await until(() => second.lsn >= lsn);
    await second.stop();
    await first.handOver(parseNodeId("host-b"), "the host stops");
    await first.stop();
    await copy({ from: { ...from, vault: cluster.vault() as never } });
    const again = await open();
    await until(() => again.some(({ serving }) => serving));
    expect(await again.find(({ serving }) => serving)?.write(add("x"))).toMatchObject({ value: "2" });
  } finally {
    await cluster.end();
  }
});

it("vault copy waits as long as two takeovers take, and long enough to see a host that lives", () => {
  const health = { failures: 3, intervalMs: 250 } as never;
  expect(successorTimeoutMs({ takeover: { timeoutMs: 10_000, finishMs: 0 }, health })).toBe(20_000);
  expect(successorTimeoutMs({ takeover: { timeoutMs: 100, finishMs: 0 }, health })).toBe(4000);
});
