/** A primary without its local copy hands over as soon as another host can serve, and goes on until then. */
import { afterEach, beforeEach, expect, test } from "vitest";
import { HANDOVERS } from "../../../host/among-pools/turns.ts";
import { PoolTurns } from "../../../shared/runtime/queues/pool-turns.ts";
import { Evacuation } from "../../../host/operations/evacuation.ts";
import type { CopyFault } from "../../../host/replica/copy-watch.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { silentLog } from "../../../shared/log.ts";
import { HandClock } from "../replica/hand-clock.ts";

const error = new HotspareError("HS_DATA_UNSUITABLE", { directory: "/data", reason: "it is gone" });
const pool: {
  serving: boolean;
  copyFault: CopyFault | null;
  shortage: string | null;
  isDiskFull: boolean;
  refusal: HotspareError | null;
} = {
  serving: true,
  copyFault: null,
  shortage: null,
  isDiskFull: false,
  refusal: null,
};
let probe: { isRefused: boolean; reason: string | null };
let written: (number | undefined)[];
let clock: HandClock;
let turns: PoolTurns;
let causes: string[];
let asked: (string | undefined)[];
let isFit: boolean;
let refusal: Error | null;
let inMaintenance: boolean;
let evacuation: Evacuation;

beforeEach(() => {
  clock = new HandClock();
  [causes, isFit, refusal, inMaintenance] = [[], true, null, false];
  Object.assign(pool, { serving: true, copyFault: null, shortage: null, isDiskFull: false, refusal: null });
  asked = [];
  [probe, written] = [{ isRefused: false, reason: null }, []];
  turns = new PoolTurns(HANDOVERS, clock);
  evacuation = new Evacuation({
    inTurn: (work) => turns.run(1, work),
    pool,
    handover: {
      inProgress: null,
      stepDown: async (cause, { writtenMs, to, needsRoom = false }) => {
        // Otherwise two hosts with full disks would hand the pool to each other.
        expect(needsRoom).toBe(pool.shortage !== null);
        // Where the pool's server fails, requests would wait in vain.
        if (!pool.isDiskFull) expect(to).toBe("unfailed");
        asked.push(to);
        causes.push(cause);
        written.push(writtenMs);
        if (refusal) throw refusal;
        pool.serving = !isFit;
        return isFit;
      },
    },
    probe: () => probe,
    inMaintenance: () => inMaintenance,
    clock,
    log: silentLog,
  });
});
afterEach(() => evacuation.stop());

const lose = (): void => void (pool.copyFault = { error, endsWithRestart: true });

test("a primary that has lost its copy hands the pool over once, within seconds", async () => {
  await clock.pass(10_000);
  expect(causes).toEqual([]);
  lose();
  await clock.pass(2000);
  expect(causes).toEqual(["it has lost its copy: Cannot use the data folder /data: it is gone"]);
  await clock.pass(60_000);
  expect(causes).toHaveLength(1);
});

test("a primary that has lost its copy tries again until another host is fit, and asks refusing hooks less often", async () => {
  isFit = false;
  lose();
  await clock.pass(5000);
  expect(causes.length).toBeGreaterThanOrEqual(4);
  causes = [];
  refusal = new Error("a hook refuses");
  await clock.pass(30_000);
  expect(causes.length).toBeGreaterThanOrEqual(2);
  expect(causes.length).toBeLessThanOrEqual(4);
});

test("a primary whose disk is nearly full hands over to a host with more room", async () => {
  pool.shortage = "the disk of /data has less than 32 MiB left";
  await clock.pass(2000);
  expect(causes).toEqual([pool.shortage]);
});

test("a primary that has lost its copy keeps the pool during maintenance", async () => {
  inMaintenance = true;
  lose();
  await clock.pass(10_000);
  expect(causes).toEqual([]);
  inMaintenance = false;
  await clock.pass(2000);
  expect(causes).toHaveLength(1);
});

test("a primary that can only read the vault hands over to a host that has written since then", async () => {
  isFit = false;
  probe = { isRefused: true, reason: "EROFS" };
  await clock.pass(5000);
  // Nobody has noticed it yet.
  expect(causes).toEqual([]);
  pool.refusal = new HotspareError("HS_VAULT_UNWRITABLE", { action: "write to", directory: "/vault", reason: "EROFS" });
  await clock.pass(1500);
  expect(new Set(causes)).toEqual(new Set(["the vault refuses its writes: EROFS"]));
  expect(written.slice(0, 3)).toEqual([0, 500, 1000]);
});

test("a primary keeps the pool, and answers reads, when only the journal refuses writes", async () => {
  pool.refusal = new HotspareError("HS_VAULT_UNWRITABLE", {
    action: "write to",
    directory: "/vault",
    reason: "EACCES",
  });
  await clock.pass(10_000);
  expect(causes).toEqual([]);
});

test.each([
  { meanwhile: "stays nearly full", shortage: "its disk is nearly full", handovers: 1 },
  { meanwhile: "gets room", shortage: null, handovers: 0 },
])("a primary waits behind busier pools, while its disk $meanwhile", async ({ shortage, handovers }) => {
  for (let other = 0; other < 10; other += 1) void turns.run(0, () => new Promise(() => undefined));
  pool.shortage = "its disk is nearly full";
  await clock.pass(2000);
  expect(causes).toEqual([]);
  pool.shortage = shortage;
  await clock.pass(10_000);
  expect(causes).toHaveLength(handovers);
});

test("a primary whose disk is full tries once a host on which the program has failed, which may be repaired", async () => {
  const fill = async (): Promise<void> => {
    Object.assign(pool, { serving: true, shortage: "less than 32 MiB", isDiskFull: true });
    await clock.pass(2000);
  };
  await fill();
  // The other host has given the pool back.
  await fill();
  expect(asked).toEqual(["all", "unfailed"]);
  Object.assign(pool, { shortage: null, isDiskFull: false });
  await clock.pass(2000);
  await fill();
  expect(asked).toEqual(["all", "unfailed", "all"]);
});
