import { expect, test } from "vitest";
import { Registry } from "prom-client";
import type { Rules } from "../../../proxy/core/step.ts";
import { proxyMetrics } from "../../../proxy/admin/proxy-metrics.ts";
import type { ProxyStatus } from "../../../proxy/status/proxy-status.ts";
import type { PoolObservation } from "../../../shared/wire/messages.ts";
import type { ProgramReport } from "../../../shared/wire/program-report.ts";
import { applyDecision, NO_DECISIONS } from "../../../shared/formats/revisions/decisions.ts";
import { gossipRules } from "../../../proxy/core/gossip/gossip-state.ts";
import { parsePoolId } from "../../../shared/ids.ts";
import { TUNING } from "../../tuning.ts";
import { account, content, ORIGINS } from "../core/accounts.ts";
import { A, B, C, fence, primary, report, RULES, World } from "../core/world.ts";
import { pageOf } from "./page-of.ts";
import { statusOf as statusAt } from "./status-of.ts";

const [SELF, PEER] = ORIGINS as [(typeof ORIGINS)[number], (typeof ORIGINS)[number]];

/** Returns the status at a moment of that world. */
const statusOf =
  (world: World, rules: Rules) =>
  (nowMs: number): ProxyStatus =>
    statusAt(world, nowMs, rules);

test("the status shows the last report of another proxy only while that lives", async () => {
  const rules = { ...RULES, self: SELF, proxies: ORIGINS, gossip: gossipRules({ ...TUNING, proxies: ORIGINS }) };
  const world = new World(rules).atWork();
  const told = content({ keys: ["0123456789abcdef"], program: "0.2.0", quarantined: "its clock is off" });
  world.tell({
    type: "gossipHeard",
    from: PEER,
    observations: [account(PEER, 1, 1, { beat: 1, content: told })],
    digest: [],
  });
  const status = statusOf(world, rules);
  const shown = (nowMs: number) => status(nowMs).proxies[1];
  expect(shown(world.nowMs)).toMatchObject({
    health: "up",
    agrees: true,
    keys: ["0123456789abcdef"],
    version: "0.2.0",
    quarantined: "its clock is off",
    pools: told.pools.map(({ pool: id, epoch }) => ({ id, epoch, primary: null })),
  });
  const nothing = { agrees: null, pools: null, keys: null, version: null, configHash: null, quarantined: null };
  expect(shown(world.nowMs + rules.gossip.bounds.suspectMs)).toMatchObject({ health: "suspect", ...nothing });
  expect(shown(world.nowMs + rules.gossip.bounds.deadMs)).toMatchObject({ health: "down", ...nothing });
});

test("the status shows no clock for a host that no longer answers", () => {
  const world = new World().atWork();
  world.after(100).heard(B, report(B, {}, { quarantined: "its clock is ahead" }));
  const shown = (nowMs: number) => statusOf(world, RULES)(nowMs).hosts[1];
  expect(shown(world.nowMs)?.quarantined).toBe("its clock is ahead");
  world.after(100).failed(B, "rejected");
  expect(shown(world.nowMs + RULES.settings.reportFreshMs + 1)).toMatchObject({
    health: "suspect",
    quarantined: null,
    clockOffsetMs: null,
  });
});

test("the status shows a pool whose program does not start as failing until the program answers", () => {
  const problem = "there is no folder /data. Create it";
  const known = primary(A, 1);
  const shown = (program: ProgramReport, workerProblem?: string): ProxyStatus => {
    const more = { program, ...(workerProblem !== undefined && { workerProblem }) };
    const world = new World().atWork();
    world.after(100).heard(A, { ...known, pools: known.pools.map((pool) => ({ ...pool, ...more })) });
    return statusOf(world, RULES)(world.nowMs);
  };
  for (const state of ["fails", "starts"] as const) {
    const status = shown({ state }, problem);
    expect(status.pools[0]).toMatchObject({ state: "failing", primary: A, trouble: `${A}: ${problem}` });
    expect(pageOf(status)).toContain("The program of main does not run.");
  }
  expect(shown({ state: "fails" }).pools[0]?.state).toBe("failing");
  expect(shown({ state: "starts" }).pools[0]?.state).toBe("serving");
  const late = shown({ state: "starts", forMs: 30_000, output: "waiting for redis" });
  expect(late.pools[0]).toMatchObject({ state: "failing", trouble: expect.stringContaining("waiting for redis") });
  expect(pageOf(late)).toContain("The program of main does not answer yet.");
  expect(shown({ state: "answers" }, "the program keeps a lock").pools[0]?.state).toBe("serving");
});

test("a pool stays failing during another start of a program that has failed on all hosts", () => {
  const world = new World().atWork();
  const failed = { times: 3, atMs: 0, reason: "No module named 'nosuch'" };
  const known = primary(A, 1);
  const program = { state: "starts", failed } as const;
  world.after(100).heard(A, { ...known, pools: known.pools.map((pool) => ({ ...pool, program })) });
  const shown = () => statusOf(world, RULES)(world.nowMs).pools[0];
  expect(shown()?.state).toBe("serving");
  for (const host of [B, C]) world.after(10).heard(host, report(host, { program: { state: "fails", failed } }));
  expect(shown()).toMatchObject({ state: "failing", trouble: expect.stringContaining("nosuch") });
});

test("the status promises no takeover by a host that lacks the program", () => {
  const world = new World().atWork();
  const lacks = { workerProblem: "the program is missing on this machine: this host finds no folder /srv/shop" };
  const shown = (): ProxyStatus => statusOf(world, RULES)(world.nowMs);
  world.after(10).heard(B, report(B, lacks));
  expect(shown().pools[0]).toMatchObject({ next: C, able: [C] });
  world.after(10).heard(C, report(C, lacks));
  expect(shown().pools[0]).toMatchObject({ next: null, able: [] });
  expect(pageOf(shown())).toContain("no other host could take over");
});

test("the status expects a start of the program at each standby at which it does not run yet", () => {
  const world = new World().atWork();
  const program: ProgramReport = { state: "answers", starts: [{ host: A, ms: 8000 }] };
  const known = primary(A, 1);
  world.after(100).heard(A, { ...known, pools: known.pools.map((pool) => ({ ...pool, program })) });
  world.after(10).heard(B, report(B));
  world.after(10).heard(C, report(C, { program: { state: "answers" } }));
  const standbys = statusOf(world, RULES)(world.nowMs).pools[0]?.standbys ?? [];
  expect(standbys.map(({ host, startMs }) => [host, startMs])).toEqual([
    [B, 8000],
    [C, undefined],
  ]);
});

test("the status says that a program still starts, although its pool counts as served", () => {
  const world = new World().atWork();
  const program = { state: "starts", forMs: 12_000 } as const;
  const known = primary(A, 1);
  world.after(100).heard(A, { ...known, pools: known.pools.map((pool) => ({ ...pool, program })) });
  const status = statusOf(world, RULES)(world.nowMs);
  expect(pageOf(status)).toContain("its program has been starting for 12 s");
  expect(pageOf(status)).toContain("The program of main starts.");
});

test("the status shows a hanging pool thread at its host until the thread ticks again or the host is down", async () => {
  const world = new World().atWork();
  const say = (tickAgeMs: number): World => world.after(100).heard(B, report(B, { tickAgeMs }));
  const shown = async (): Promise<ProxyStatus> => statusOf(world, RULES)(world.nowMs);
  say(RULES.settings.hangMs);
  const text = "main: its thread for the pool has not ticked for 10000 ms";
  expect((await shown()).hosts.map(({ health, hanging }) => [health, hanging])).toEqual([
    ["up", []],
    ["up", [text]],
    ["up", []],
  ]);
  expect(pageOf(await shown())).toContain(text);
  say(RULES.settings.hangMs - 1);
  expect((await shown()).hosts[1]?.hanging).toEqual([]);
  say(RULES.settings.hangMs).dead(B);
  expect((await shown()).hosts[1]).toMatchObject({ health: "down", hanging: [] });
});

test("the status shows a problem of a primary that refuses writes, although it serves", async () => {
  const world = new World().atWork();
  const shown = (writesRefused?: string): ProxyStatus => {
    const refusal = writesRefused === undefined ? {} : { writesRefused };
    world.after(100).heard(A, report(A, { role: "primary", serving: true, fence: fence(A, 1), ...refusal }));
    return statusOf(world, RULES)(world.nowMs);
  };
  expect(shown().pools[0]).toMatchObject({ state: "serving", trouble: null });
  const status = shown("HS_VAULT_FULL: 3 files are free");
  const trouble = "host-a refuses writes: HS_VAULT_FULL: 3 files are free";
  expect(status.pools[0]).toMatchObject({ state: "read-only", primary: A, trouble });
  expect(pageOf(status)).toContain("main accepts no writes.");
  const pools = status.pools.flatMap((pool) => [pool, { ...pool, id: "shop", state: "waiting" as const, next: null }]);
  expect(pageOf({ ...status, pools })).toContain("main accepts no writes, and shop is not served.");
  expect(pageOf(status)).not.toContain("Nothing for you to do.");
  expect(await metricsOf(status)).toContain('hotspare_proxy_pool_serving{pool="main"} 1');
});

test("the status does not blame a new primary for the loss of the old one", () => {
  const world = new World().atWork().dead(A);
  expect(statusOf(world, RULES)(world.nowMs).pools[0]?.trouble).toMatch(
    /^its host refuses connections, so its process has ended: /,
  );
  world.after(100).heard(B, primary(B, 2, { quarantined: "its clock is 9 s ahead" }));
  expect(statusOf(world, RULES)(world.nowMs).pools[0]?.trouble).toMatch(/^its host has a wrong clock: /);
  world.after(100).heard(B, primary(B, 2));
  expect(statusOf(world, RULES)(world.nowMs).pools[0]).toMatchObject({ state: "serving", trouble: null });
});

test("the status shows a maintenance, and nodes that are offline, until they end", async () => {
  const world = new World().atWork();
  const decided = { by: "anna", atMs: 1, reason: "<new switches>" };
  const offline = applyDecision(NO_DECISIONS, { type: "offline", node: B, last: false }, decided)!;
  const untilMs = world.nowMs + 60_000;
  const decisions = applyDecision(offline, { type: "maintenance-on", untilMs }, decided)!;
  const body = report(B, { role: "offline", unfit: "taken offline" });
  world.tell({ type: "probeAnswered", host: B, sentMs: world.nowMs, report: body, decisions });
  const status = statusOf(world, RULES);
  const shown = status(world.nowMs);
  expect(shown.maintenance).toEqual({ ...decided, untilMs });
  expect(shown.hosts.map((host) => host.offline)).toEqual([null, "taken offline by anna: <new switches>", null]);
  expect(pageOf(shown)).toContain("<p>anna: &lt;new switches&gt;</p>");
  expect(pageOf(shown)).toContain("taken offline by anna: &lt;new switches&gt;");
  expect(await metricsOf(shown)).toContain("hotspare_maintenance 1");
  expect(await metricsOf(shown)).toContain('hotspare_offline{node="host-b"} 1');
  expect(await metricsOf(shown)).toContain('hotspare_offline{node="host-c"} 0');
  const after = status(untilMs);
  expect([after.maintenance, pageOf(after).includes("Maintenance")]).toEqual([null, false]);
  expect(await metricsOf(after)).toContain("hotspare_maintenance 0");
});

test("metrics say which members of the vault vote, and nothing if they do not talk to this machine", async () => {
  const members = (problem: string): ProxyStatus["members"] => [
    { id: A, state: "votes", problem: null, freeBytes: 7 },
    { id: B, state: "silent", problem, freeBytes: null },
    { id: C, state: "silent", problem, freeBytes: null },
  ];
  const status = statusOf(new World(RULES).atWork(), RULES)(0);
  const away = await metricsOf({ ...status, members: members("connect ECONNREFUSED") });
  expect(away).toContain('hotspare_vault_member_votes{member="host-a"} 1');
  expect(away).toContain('hotspare_vault_member_votes{member="host-b"} 0');
  expect(away).toContain('hotspare_vault_member_free_bytes{member="host-a"} 7');
  expect(away).toContain('hotspare_vault_member_few_inodes{member="host-a"} 0');
  const full = await metricsOf({ ...status, members: members("").map((member) => ({ ...member, fewInodes: 0 })) });
  expect(full).toContain('hotspare_vault_member_few_inodes{member="host-a"} 1');
  const refused = await metricsOf({ ...status, members: members("Check that all nodes have the same secret") });
  expect(refused).not.toContain("hotspare_vault_member_votes{");
});

function metricsOf(status: ProxyStatus): Promise<string> {
  const register = new Registry();
  const own = { wallAheadMs: 0, clocks: [], quarantined: null, program: "1", configHash: "c", keys: [] };
  proxyMetrics({ register, status: () => status, state: () => ({ own, seen: new Map() }) });
  return register.metrics();
}

test("the status says nothing more of a host's work when that host is dead", () => {
  const work = { what: "runs schema entry orders", forMs: 40_000 };
  const world = new World().atWork().heard(B, report(B, { work }));
  const alarms = (): unknown => statusAt(world).hosts.find(({ id }) => id === B)?.alarms;
  expect(alarms()).toEqual(["main: it runs schema entry orders for 40 s"]);
  world.dead(B);
  expect(alarms()).toEqual([]);
});

test("the status says why a host is down now, and not why it became so", () => {
  const world = new World().atWork();
  const shown = (): string => {
    const { health, reason } = statusAt(world).hosts.find(({ id }) => id === B) ?? {};
    return `${health} ${reason}`;
  };
  for (let probes = 0; probes < 8; probes += 1) {
    const sentMs = world.after(250).nowMs;
    world.tell({ type: "probeAnswered", host: B, sentMs, report: report(B) });
    world.tell({ type: "dataFailed", host: B, sentMs, kind: "timeout" });
  }
  expect(shown()).toBe("down data-unreachable");
  world.dead(B);
  expect(shown()).toBe("down refused");
  world.after(250).tell({ type: "probeFailed", host: B, sentMs: world.nowMs, kind: "rejected" });
  expect(shown()).toMatch(/ rejected$/);
});

test("the page takes neither the start of its proxy nor a pause for the beginning of a term", () => {
  const status = statusAt(new World().atWork());
  const shown = (...terms: readonly (readonly [epoch: number, agoMs: number])[]): string => {
    const served = { type: "served", pool: parsePoolId("main"), host: A, phases: null } as const;
    const events = terms.map(([epoch, agoMs], number) => ({ number, atMs: -agoMs, event: { ...served, epoch } }));
    return pageOf(status, null, events);
  };
  expect(shown([1, 39_000])).toContain(">for at least 39 s<");
  expect(shown([0, 50_000], [1, 39_000], [1, 2000])).toContain(">for 39 s<");
});

test("the metrics count no failover when the same primary goes on after a pause, or a pool begins", async () => {
  const register = new Registry();
  const status = statusAt(new World().atWork());
  const own = { wallAheadMs: 0, clocks: [], quarantined: null, program: "1", configHash: "c", keys: [] };
  const metrics = proxyMetrics({ register, status: () => status, state: () => ({ own, seen: new Map() }) });
  const phases = { cause: "missed", detectedMs: 1, agreedMs: 1, orderedMs: 1, servingMs: 1, totalMs: 4 };
  const served = { type: "served", pool: parsePoolId("main"), host: A } as const;
  metrics.count({ ...served, epoch: 1, phases: null });
  expect(await register.metrics()).toContain('hotspare_proxy_failover_total{pool="main",reason="missed"} 0');
  for (const epoch of [1, 1, 2, 2]) metrics.count({ ...served, epoch, phases });
  metrics.count({ ...served, epoch: 3, phases, isHandedOver: true });
  expect(await register.metrics()).toContain('hotspare_proxy_failover_total{pool="main",reason="missed"} 1');
  // Neither is the first primary of a new pool, also if an earlier attempt has failed.
  const first = { ...served, pool: parsePoolId("new"), phases: { ...phases, cause: "no primary yet" } };
  for (const epoch of [1, 2]) metrics.count({ ...first, epoch });
  expect(await register.metrics()).not.toContain('pool="new"');
});

test.each([
  ["nobody serves", report(A, { fence: fence(A, 2), role: "taking-over" }), true],
  ["a host serves", primary(A, 2), false],
])("a proxy that knows no epoch disagrees only if it misses a primary: %s", (_, heard, agrees) => {
  const rules = { ...RULES, self: SELF, proxies: ORIGINS, gossip: gossipRules({ ...TUNING, proxies: ORIGINS }) };
  const world = new World(rules).atWork();
  world.after(1).heard(A, heard);
  const pools = [{ pool: "main", epoch: 0, primary: null, fence: null, opinion: "waiting" } as PoolObservation];
  const observations = [account(PEER, 1, 1, { beat: 1, content: content({ pools }) })];
  world.tell({ type: "gossipHeard", from: PEER, observations, digest: [] });
  expect(statusOf(world, rules)(world.nowMs).proxies[1]?.agrees).toBe(agrees);
});
