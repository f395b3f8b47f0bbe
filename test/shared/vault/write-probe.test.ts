import { afterEach, beforeEach, expect, test } from "vitest";
import { HotspareError } from "../../../shared/errors.ts";
import type { NodeId } from "../../../shared/ids.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { hostsFolder } from "../../../shared/vault/layout.ts";
import { MemoryVault } from "./memory/memory-vault.ts";
import { WriteProbe } from "../../../shared/vault/write-probe.ts";
import { FaultyVault } from "../../faulty-vault.ts";
import { until } from "../../until.ts";
import { seededRandom } from "./test-vaults.ts";

let vault: FaultyVault;
let probe: WriteProbe;
let stop: AbortController;
let running: Promise<void>;
beforeEach(() => {
  vault = new FaultyVault(new MemoryVault({ random: seededRandom(1) }));
  probe = new WriteProbe({ vault, host: "host-a" as NodeId, clock: systemClock, intervalMs: () => 1, timeoutMs: 20 });
  stop = new AbortController();
});
afterEach(async () => {
  stop.abort();
  await running;
});

test("the write probe reports success after its first attempt", async () => {
  expect(probe.report()).toMatchObject({ ok: false, untried: true });
  running = probe.run(stop.signal);
  await until(() => probe.report().ok);
  expect(probe.report().untried).toBeUndefined();
  expect(await vault.list(hostsFolder)).toEqual(["host-a.probe"]);
});

test("the write probe reports a failing vault with the reason, and success once it works again", async () => {
  running = probe.run(stop.signal);
  await until(() => probe.report().ok);
  vault.always("hint", { type: "ENOSPC" });
  await until(() => !probe.report().ok);
  expect(probe.report().reason).toContain("full");
  vault.heal();
  await until(() => probe.report().ok);
});

test.each([
  ["full", { code: "HS_VAULT_FULL", reason: "ENOSPC: no space left on device" }, true],
  ["read-only", { code: "HS_VAULT_UNWRITABLE", reason: "EROFS: read-only file system, open '/vault/tmp/1'" }, true],
  ["closed to this user", { code: "HS_VAULT_UNWRITABLE", reason: "EACCES: permission denied" }, false],
  ["not there", { code: "HS_VAULT_IO", reason: "no majority of its members answers" }, false],
] as const)(
  "the write probe says whether a vault that is %s can still be read",
  async (_, { code, reason }, readable) => {
    vault.hint = () =>
      Promise.reject(new HotspareError(code, { reason, action: "write", name: "a file", directory: "/vault" }));
    running = probe.run(stop.signal);
    await until(() => probe.report().untried === undefined);
    expect(probe.report().readable ?? false).toBe(readable);
  },
);

test("the write probe reports a failed first attempt at once", async () => {
  vault.always("hint", { type: "ENOSPC" });
  running = probe.run(stop.signal);
  await until(() => probe.report().reason?.includes("full") ?? false);
  expect(probe.report().untried).toBeUndefined();
});

test("the write probe distinguishes a folder that this process no longer trusts from a failing vault", async () => {
  running = probe.run(stop.signal);
  await until(() => probe.report().ok);
  const hint = vault.hint.bind(vault);
  vault.hint = () => Promise.reject(new HotspareError("HS_VAULT_UNDURABLE", { name: "its root", reason: "EIO" }));
  await until(() => probe.report().distrusted);
  expect(probe.report().ok).toBe(false);
  vault.hint = hint;
  await until(() => probe.report().ok && !probe.report().distrusted);
});

test("the write probe reports a failure while the vault hangs, with one waiting call", async () => {
  vault.once("hint", { type: "hang" });
  running = probe.run(stop.signal);
  await until(() => probe.report().reason?.includes("not returned") ?? false);
  expect(vault.hanging).toBe(1);
  expect(vault.calls).toHaveLength(1);
  vault.release();
  await until(() => probe.report().ok);
});

test("the write probe stops at once, even if a call hangs", async () => {
  vault.always("hint", { type: "hang" });
  running = probe.run(stop.signal);
  await until(() => vault.hanging === 1);
  stop.abort();
  await running;
});

test("the write probe of a troubled bucket fails while the host may only write", async () => {
  const options = { vault, host: "host-a" as NodeId, clock: systemClock, intervalMs: () => 1, timeoutMs: 1000 };
  probe = new WriteProbe({ ...options, mustRead: () => true });
  running = probe.run(stop.signal);
  await until(() => probe.report().ok);
  vault.always("get", { type: "EIO" });
  await until(() => !probe.report().ok);
  vault.heal();
  await until(() => probe.report().ok);
});
