import { describe, expect, it } from "vitest";
import { ControlState } from "../../../host/control/control-state.ts";
import type { HostIdentity } from "../../../host/control/control-messages.ts";
import { NO_DECISIONS, poolDecisions } from "../../../shared/formats/revisions/decisions.ts";
import { HOST, HOST_BOOT, PROXY } from "../../shared/wire/nodes.ts";
import { CONTROL_TUNING } from "./control-options.ts";
import { POOL, STANDBY } from "./control-report.ts";
import { writeTick } from "../../../shared/runtime/write-tick.ts";

const IDENTITY: HostIdentity = {
  host: HOST,
  bootId: HOST_BOOT,
  vaultId: null,
  version: "0.1.0",
};

function state(startedMs: number) {
  const tick = new BigInt64Array(new SharedArrayBuffer(8));
  writeTick(tick, startedMs);
  const options = { identity: IDENTITY, tick, startedMs, settings: CONTROL_TUNING, onQuarantine: () => undefined };
  return { tick, state: new ControlState(options) };
}

it("the control thread reports a changed state of the configuration at once, and follows the new settings", () => {
  const { state: known } = state(0);
  expect(known.report(0)).toMatchObject({ configHash: "c", candidate: true, configProblem: null, pendingRestart: [] });
  const configReport = {
    configHash: "d",
    candidate: false,
    configProblem: "line 3",
    pendingRestart: ["hosts[host-a].data"],
  };
  known.configure({ ...CONTROL_TUNING, hangMs: 5, configReport });
  expect(known.report(0)).toMatchObject(configReport);
  expect(known.settings.hangMs).toBe(5);
});

it("the control thread does not count an endless loop before the first probe as an outage of the vault", () => {
  const { state: known, tick } = state(0);
  writeTick(tick, 400);
  expect(known.report(60_000).probe).toMatchObject({ ageMs: 400, untried: true });
  known.setProbe({ ok: false, ageMs: 400, latencyMs: 0, untried: true, reason: "it does not answer" }, 400);
  expect(known.report(60_000).probe.ageMs).toBe(60_000);
});

it("the control thread stops naming a pool without a configuration as soon as an operator forgets it", () => {
  const { state: known } = state(0);
  known.setLostPools(["blog", "orders"]);
  known.setDecisions({ ...NO_DECISIONS, revision: 1, pools: { ...poolDecisions(NO_DECISIONS), forgotten: ["blog"] } });
  expect(known.report(0).lostPools).toEqual(["orders"]);
});

it("the control thread names the configured pools that the host has not opened yet", () => {
  const { state: known } = state(0);
  expect(known.report(0).opening).toBeUndefined();
  known.configure({ ...CONTROL_TUNING, pools: [POOL.pool, "later"] });
  expect(known.report(0).opening).toEqual([POOL.pool, "later"]);
  known.setPools([POOL], 0);
  expect(known.report(0).opening).toEqual(["later"]);
});

it("the control thread does not take the time during which the machine was suspended for a hang", () => {
  const { state: known } = state(0);
  known.setPools([{ ...POOL, tickAgeMs: 5 }], 1000);
  known.setProbe({ ok: true, ageMs: 10, latencyMs: 1 }, 1000);
  known.passTime(1000);
  // The first heartbeat comes before any timer.
  const { mainTickAgeMs, probe, pools } = known.report(61_000);
  expect([mainTickAgeMs, probe.ageMs, pools[0]?.tickAgeMs]).toEqual([0, 0, 0]);
  for (let ms = 61_500; ms <= 71_000; ms += 500) known.passTime(ms);
  expect(known.report(71_000)).toMatchObject({ mainTickAgeMs: 10_000, probe: { ageMs: 10_000 } });
});

it("the control thread reports no hanging pool while its host finishes the last requests", () => {
  const { state: known } = state(0);
  known.setPools([{ ...POOL, tickAgeMs: 5 }], 1000);
  known.setStopping();
  expect(known.report(9000)).toMatchObject({ isStopping: true, pools: [{ tickAgeMs: 0 }] });
});

describe("while the main thread stands still, the control thread reports", () => {
  it("the growing age of its last tick", () => {
    const { tick, state: known } = state(1000);
    expect(known.report(1250.5).mainTickAgeMs).toBe(250.5);
    writeTick(tick, 1200);
    expect(known.report(1250).mainTickAgeMs).toBe(50);
    expect(known.report(1100).mainTickAgeMs).toBe(0);
  });

  it("the growing lag of a standby, but none of a primary", () => {
    const { state: known } = state(0);
    known.setPools([POOL, STANDBY], 1000);
    expect(known.report(1500).pools.map(({ lagMs }) => lagMs)).toEqual([0, 900]);
    known.setPools([{ ...STANDBY, lagMs: 0 }], 1600);
    expect(known.report(1600).pools[0]?.lagMs).toBe(0);
  });

  it("the growing age of the last tick of each pool thread", () => {
    const { state: known } = state(0);
    known.setPools([{ ...POOL, tickAgeMs: 5 }, { ...STANDBY, tickAgeMs: 0 }, POOL], 1000);
    expect(known.report(1500).pools.map(({ tickAgeMs }) => tickAgeMs)).toEqual([505, 500, undefined]);
    expect(known.report(1500).pools[2]).not.toHaveProperty("tickAgeMs");
  });

  it("the growing age of the last good probe of the vault", () => {
    const { state: known } = state(0);
    expect(known.report(100).probe).toEqual({ ok: false, latencyMs: 0, ageMs: 100, untried: true });
    known.setProbe({ ok: true, ageMs: 40, latencyMs: 3 }, 200);
    expect(known.report(300).probe).toEqual({ ok: true, latencyMs: 3, ageMs: 140 });
    known.setProbe({ ok: false, ageMs: 1000, latencyMs: 3 }, 1200);
    expect(known.report(1300).probe).toEqual({ ok: false, latencyMs: 3, ageMs: 1100 });
  });
});

it("the control thread ends a quarantine by itself when no node reports the clock any more", () => {
  const { state: known } = state(0);
  const quarantined = (nowMs: number): boolean => (known.report(nowMs).quarantined ?? null) !== null;
  for (let nowMs = 0; nowMs <= 1000; nowMs += 250) known.recordClockOffset(PROXY, { offsetMs: 900, errorMs: 2 }, nowMs);
  expect([...known.clockDeviations().keys()]).toEqual([PROXY]);
  expect([quarantined(1000), quarantined(7000), quarantined(11_500), quarantined(12_000)]).toEqual([
    true,
    true,
    true,
    false,
  ]);
  expect(known.clockDeviations().size).toBe(0);
});

it("the control thread reports proxies that cannot reach the data address, if they are most and it lasts", () => {
  const { state: known } = state(0);
  const hear = (nowMs: number, ...reach: boolean[]): readonly string[] | undefined => {
    for (const [at, reaches] of reach.entries()) known.recordReach(`proxy-${at + 1}` as typeof PROXY, reaches, nowMs);
    return known.report(nowMs).unreachedBy;
  };
  // It does not listen yet.
  expect([hear(0, false, false, false), hear(3000, false, false, false)]).toEqual([undefined, undefined]);
  known.setPools([STANDBY], 3000);
  expect([hear(4000, false, true, true), hear(7000, false, false, true)]).toEqual([undefined, undefined]);
  expect(hear(9000, false, false, true)).toEqual(["proxy-1", "proxy-2"]);
  expect(hear(9100, false, true, true)).toBeUndefined();
  expect(hear(15_000, false)).toEqual(["proxy-1"]);
  expect(hear(21_000)).toBeUndefined();
});
