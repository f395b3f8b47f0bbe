/** Which host makes the backups, and what it does meanwhile. */
import { expect, test } from "vitest";
import { BackupKeeper, backupName } from "../../../host/backup/backup-keeper.ts";
import type { BackupRequest } from "../../../host/backup/backup-messages.ts";
import { backupHost } from "../../../host/core/policy/backup-turn.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { parseNodeId, type NodeId } from "../../../shared/ids.ts";
import { silentLog } from "../../../shared/log.ts";
import { UNLESS_OF_HOSTS } from "../../../shared/vault/vault-errors.ts";
import type { BackupReport } from "../../../shared/wire/backup-report.ts";
import type { PoolReport } from "../../../shared/wire/reports.ts";
import { HandClock } from "../replica/hand-clock.ts";
import { POOL } from "../replica/cluster.ts";

const [A, B] = [parseNodeId("host-a"), parseNodeId("host-b")];
const EVERY_MS = 60_000;

function keeperOf(role: string, everyMs = EVERY_MS) {
  const clock = new HandClock();
  const asked: BackupRequest[] = [];
  let told: readonly BackupReport[] = [];
  const backup = { to: "/mnt/backup", everyMs, keepMs: 1, pools: null, key: null };
  const other = { tick: 0, role: "standby", isAlive: true, backups: [backupName(backup)] };
  const claim = { slot: 5, hash: "0".repeat(64) };
  const proofs: ((problem?: string) => void)[] = [];
  const place = { isFull: false, isForeign: false, hangs: false, isVaultAway: false };
  const tryVault = async (): Promise<void> => {
    if (place.isVaultAway) throw new Error("The vault failed to read a name");
  };
  const copy = async (request: BackupRequest): Promise<BackupRequest["upTo"]> => {
    asked.push(request);
    if (place.hangs) await new Promise(() => undefined);
    if (place.isFull) throw new Error("the disk is full");
    if (place.isForeign) throw new Error(`it belongs to ann${UNLESS_OF_HOSTS}chown -R 850 /mnt/backup`);
    await tryVault();
    return request.upTo;
  };
  const keeper = new BackupKeeper({
    self: B,
    backups: [backup],
    config: () => ({ pools: [{ id: POOL }], hosts: [{ id: A }, { id: B }] }) as unknown as Config,
    others: () => [A],
    reports: () => [{ pool: POOL, role, slot: 9 } as unknown as PoolReport],
    readStatusFile: async () => {
      other.tick += other.isAlive ? 1 : 0;
      const status = { ...other, pools: [{ pool: POOL, role: other.role, stateHashes: [claim] }] };
      return { status, isHeard: false, askedMs: 0 } as never;
    },
    tryVault,
    open: () => ({ copy, stop: () => undefined }),
    prove: () => new Promise((resolve) => proofs.push((problem) => resolve(problem ?? null))),
    tell: (backups) => (told = backups),
    clock,
    log: silentLog,
  });
  return { keeper, clock, asked, other, place, proofs, told: () => told };
}

test("a primary leaves the backup to a standby, and makes it when that one is gone", async () => {
  const { keeper, clock, asked, other } = keeperOf("primary");
  await clock.pass(3 * EVERY_MS);
  expect(asked).toEqual([]);
  other.isAlive = false;
  await clock.pass(2 * EVERY_MS);
  expect(asked.map(({ upTo, begins }) => [upTo, begins])).toEqual([[9, true], ...asked.slice(1).map(() => [9, false])]);
  expect(asked.length).toBeGreaterThan(0);
  keeper.stop();
});

test.each([
  ["no entry", []],
  ["another entry", ["0123456789abcdef"]],
])("a host does not wait for the turn of a standby whose file has %s for backups", async (_, backups) => {
  const { keeper, clock, asked, other } = keeperOf("primary");
  other.backups = backups;
  await clock.pass(EVERY_MS);
  expect(asked).not.toEqual([]);
  keeper.stop();
});

test("a primary leaves frequent backups to a standby whose status is the same at two looks", async () => {
  const { keeper, clock, asked, other } = keeperOf("primary", 1000);
  for (let looks = 0; looks < 30; looks += 1) {
    other.isAlive = looks % 3 === 0;
    await clock.pass(1000);
  }
  expect(asked).toEqual([]);
  keeper.stop();
});

test("a host makes a daily backup soon after its start, repeats one that failed, and then waits for a day", async () => {
  const { keeper, clock, asked, other, place, told } = keeperOf("standby", 24 * 60 * EVERY_MS);
  other.role = "primary";
  place.isFull = true;
  await clock.pass(EVERY_MS / 2);
  expect(told()).toMatchObject([{ ageMs: null, problem: "the disk is full" }]);
  place.isFull = false;
  await clock.pass(EVERY_MS);
  expect(told()).toMatchObject([{ problem: null }]);
  await clock.pass(23 * 60 * EVERY_MS);
  expect(asked).toHaveLength(2);
  await clock.pass(60 * EVERY_MS);
  expect(asked).toHaveLength(3);
  keeper.stop();
});

test("a first copy that hangs counts as failed when a later one would be late", async () => {
  const { keeper, clock, other, place, told } = keeperOf("standby");
  other.role = "primary";
  place.hangs = true;
  await clock.pass(3 * EVERY_MS);
  expect(told()).toMatchObject([{ ageMs: null, problem: null }]);
  await clock.pass(2 * EVERY_MS);
  expect(told()).toMatchObject([{ ageMs: null, problem: expect.stringContaining("has not ended") }]);
  keeper.stop();
});

test("a restore on trial that takes long does not delay the next copies", async () => {
  const { keeper, clock, asked, other, proofs, told } = keeperOf("standby");
  other.role = "primary";
  await clock.pass(12 * EVERY_MS);
  expect(proofs).toHaveLength(1);
  const before = asked.length;
  await clock.pass(3 * EVERY_MS);
  expect(asked.length).toBe(before + 3);
  proofs[0]?.();
  await clock.pass(EVERY_MS);
  expect(told()).toMatchObject([{ problem: null, proof: { problem: null } }]);
  keeper.stop();
});

test("a host repeats a failed restore on trial soon, so that the alarm ends after a repair", async () => {
  const { keeper, clock, other, proofs, told } = keeperOf("standby");
  other.role = "primary";
  await clock.pass(11 * EVERY_MS);
  proofs[0]?.("the bucket is away");
  await clock.pass(EVERY_MS);
  expect(told()).toMatchObject([{ proof: { problem: "the bucket is away" } }]);
  await clock.pass(11 * EVERY_MS);
  proofs[1]?.();
  await clock.pass(60 * EVERY_MS);
  expect(told()).toMatchObject([{ proof: { problem: null } }]);
  expect(proofs).toHaveLength(2);
  keeper.stop();
});

test.each([
  ["the first living standby in the order of the file", ["primary", "standby", "standby"], "host-2"],
  ["the primary if it is alone", ["primary", "", ""], "host-1"],
  ["nobody while no host has the pool", ["offline", "offline", ""], null],
])("the backup is made by %s", (_, roles, expected) => {
  const hosts = roles.map((role, at) => ({ host: `host-${at + 1}` as NodeId, role, isAlive: role !== "" }));
  expect(backupHost(hosts)).toBe(expected);
});

test("a host does not blame the place of the backup while the vault is away", async () => {
  const { keeper, clock, other, place, told } = keeperOf("standby");
  other.role = "primary";
  place.isVaultAway = true;
  await clock.pass(EVERY_MS);
  expect(told()).toMatchObject([{ problem: "it cannot read the vault from which it copies" }]);
  keeper.stop();
});

test("a host whose backup belongs to another user names the cure without the doubt that a person gets", async () => {
  const { keeper, clock, other, place, told } = keeperOf("standby");
  other.role = "primary";
  place.isForeign = true;
  await clock.pass(EVERY_MS);
  expect(told()).toMatchObject([{ problem: "it belongs to ann. To do: chown -R 850 /mnt/backup" }]);
  keeper.stop();
});
