import { describe, expect, it } from "vitest";
import { probe, type ProbeName, type ProbeQuery } from "../../../host/control/health-endpoints.ts";
import type { PoolReport } from "../../../shared/wire/reports.ts";
import { POOL, reportOf, STANDBY } from "./control-report.ts";

const status = (pools: PoolReport[], name: ProbeName, query: ProbeQuery = {}, tickAgeMs = 1) =>
  probe(reportOf(pools, tickAgeMs), { name, query, hangMs: 100, takesPart: () => true }).status;

describe("the health endpoints", () => {
  const taking: PoolReport = { ...STANDBY, role: "taking-over" };
  const claiming: PoolReport = { ...POOL, serving: false };
  const restoring: PoolReport = { ...STANDBY, role: "restoring" };
  const fenced: PoolReport = { ...STANDBY, role: "fenced" };
  const offline: PoolReport = { ...STANDBY, role: "offline" };
  const alarmed: PoolReport = { ...STANDBY, alarm: "HS_RECORD_INVALID" };

  it.each([
    // Columns: live health ready primary standby
    ["show a serving primary", POOL, 200, 200, 200, 200, 503],
    ["show a primary that does not serve yet", claiming, 200, 200, 503, 503, 503],
    ["show a standby", STANDBY, 200, 200, 200, 503, 200],
    ["show a standby with an alarm", alarmed, 200, 503, 503, 503, 200],
    ["show a host that is taking over", taking, 200, 200, 503, 503, 503],
    ["show a host that is restoring", restoring, 200, 200, 503, 503, 503],
    ["show a fenced host", fenced, 200, 200, 503, 503, 503],
    ["show an offline host", offline, 200, 200, 503, 503, 503],
  ])("%s", (_, pool, live, health, ready, primary, standby) => {
    expect({
      live: status([pool], "live"),
      health: status([pool], "health"),
      ready: status([pool], "ready"),
      primary: status([pool], "primary"),
      standby: status([pool], "standby"),
    }).toEqual({ live, health, ready, primary, standby });
  });

  it.each(["ready", "primary"] as const)("fail at /%s for a primary without its vault", (name) => {
    const report = reportOf([POOL]);
    const away = { ...report, probe: { ...report.probe, ok: false, ageMs: 20_000 } };
    expect(probe(away, { name, query: {}, hangMs: 100, takesPart: () => true }).status).toBe(503);
  });

  it("show a primary that refuses writes as ready, and name the reason", () => {
    const pool = { ...POOL, writesRefused: "HS_VAULT_FULL: 3 files are free" };
    const asked = probe(reportOf([pool]), { name: "ready", query: {}, hangMs: 100, takesPart: () => true });
    expect(asked).toMatchObject({ status: 200, body: { pools: [{ writesRefused: pool.writesRefused }] } });
  });

  it.each(["live", "health", "ready", "primary", "standby"] as const)(
    "fail at /%s while the main thread stands still",
    (name) => {
      expect(status([POOL], name, {}, 101)).toBe(503);
      expect(status([STANDBY], name, {}, 101)).toBe(503);
    },
  );

  describe("while the thread of one pool hangs", () => {
    const hung = { ...POOL, pool: "hung", tickAgeMs: 100 };
    const well = { ...POOL, pool: "well", tickAgeMs: 99 };

    it("show the host as alive but not ready, and name each pool that hangs", () => {
      const asked = (name: ProbeName) =>
        probe(reportOf([well, hung]), { name, query: {}, hangMs: 100, takesPart: () => true });
      expect(asked("live")).toMatchObject({ status: 200, body: { reason: null } });
      const reason = "pool hung: its thread for the pool has not ticked for 100 ms";
      for (const name of ["health", "ready", "primary", "standby"] as const)
        expect(asked(name)).toMatchObject({ status: 503, body: { reason } });
      const two = [hung, { ...hung, pool: "other" }];
      expect(
        probe(reportOf(two), { name: "ready", query: {}, hangMs: 100, takesPart: () => true }).body.reason,
      ).toMatch(/^pool hung: .* ms; pool other: /);
    });

    it.each(["live", "health", "ready", "primary"] as const)("fail at /%s for that pool alone", (name) => {
      expect(status([well, hung], name, { pool: "hung" })).toBe(503);
      expect(status([well, hung], name, { pool: "well" })).toBe(200);
      expect(status([{ ...STANDBY, tickAgeMs: 100 }], "standby", { pool: "main" })).toBe(503);
    });
  });

  it.each([
    ["500", 200],
    ["400ms", 200],
    ["399ms", 503],
    ["1s", 200],
    ["0", 503],
    ["-1", 503],
    ["much", 503],
    [["500", "500"], 503],
  ])("answer for a standby 400 ms behind, asked with lag=%s: %i", (lag, expected) => {
    expect(status([STANDBY], "standby", { lag })).toBe(expected);
  });

  it.each([
    // Columns: health ready primary standby
    ["beside one that it serves", [POOL], 200, 200, 200, 503],
    ["beside one that it follows", [STANDBY], 200, 200, 503, 200],
    ["beside one that it has not restored yet", [restoring], 200, 503, 503, 503],
    ["without any other pool", [], 200, 200, 503, 503],
  ])(
    "ignore a pool in which the host takes no part unless the request names it, %s",
    (_, others, health, ready, primary, standby) => {
      const out = { ...offline, pool: "out" };
      const asked = (name: ProbeName, query: ProbeQuery = {}) =>
        probe(reportOf([...others, out]), { name, query, hangMs: 100, takesPart: (pool) => pool !== "out" }).status;
      expect([asked("health"), asked("ready"), asked("primary"), asked("standby")]).toEqual([
        health,
        ready,
        primary,
        standby,
      ]);
      expect(asked("ready", { pool: "out" })).toBe(503);
    },
  );

  it("answer for all pools together, or for the one that the request names", () => {
    const other = { ...STANDBY, pool: "other" };
    expect(status([POOL, other], "primary")).toBe(503);
    expect(status([POOL, other], "primary", { pool: "main" })).toBe(200);
    expect(status([POOL, other], "standby", { pool: "other" })).toBe(200);
    expect(status([POOL, other], "primary", { pool: "absent" })).toBe(503);
    expect(status([POOL], "primary", { pool: ["main", "main"] })).toBe(503);
  });

  it("fail before the first report, except /live", () => {
    expect(status([], "live")).toBe(200);
    expect(status([], "ready")).toBe(503);
  });

  it("show role, epoch, slot and lag in the body, and the reason of a failure", () => {
    const { body } = probe(reportOf([STANDBY]), { name: "primary", query: {}, hangMs: 100, takesPart: () => true });
    expect(body).toMatchObject({ role: "standby", epoch: 3, slot: 12, lagMs: 400, reason: "pool main: it is standby" });
    const two = probe(reportOf([POOL, STANDBY]), { name: "live", query: {}, hangMs: 100, takesPart: () => true });
    expect(two.body.pools).toHaveLength(2);
    expect(two.body.role).toBeUndefined();
  });
});
