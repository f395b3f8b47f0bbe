import { describe, expect, test } from "vitest";
import type { HostReply } from "../../../deploy/cli/cluster/cluster-client.ts";
import { forecast, type PoolForecast, type FailureScenario } from "../../../deploy/cli/takeover/forecast.ts";
import { proxyAddressTexts, forecastText, neighbourTexts } from "../../../deploy/cli/takeover/forecast-text.ts";
import { forecastPauses } from "../../../deploy/cli/takeover/pause-forecast.ts";
import { estimateTakeover, isOfStandby, medianOf } from "../../../deploy/cli/takeover/takeover-times.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { NO_POOL_DECISIONS, type PoolDecisions } from "../../../shared/formats/revisions/pool-decisions.ts";
import { NO_DECISIONS, type Decisions } from "../../../shared/formats/revisions/decisions.ts";
import type { HostReport, PoolReport } from "../../../shared/wire/reports.ts";
import { configOf, OPEN_SPACES } from "../../shared/config/example-config.ts";
import { report } from "../diagnose/example-facts.ts";

const node = (at: number, id: string): string =>
  `{ id: ${id}, listen: "10.0.0.${at}:7100", control: "10.0.0.${at}:7101", data: ./${id} }`;
const way = (at: number): string =>
  `{ id: proxy-${at}, listen: "10.0.0.${at}:8080", admin: "127.0.0.1:${8090 + at}", gossip: "10.0.0.${at}:8092" }`;

const clusterOf = (proxies: number): Config =>
  configOf(`cluster: demo
secret: { file: cluster.key }
vault: { directory: ./vault, id: ${"5".repeat(32)} }
proxies: [${Array.from({ length: proxies }, (_, at) => way(at + 1)).join(", ")}]
hosts: [${["host-a", "host-b", "host-c"].map((id, at) => node(at + 1, id)).join(", ")}]
pools: [{ id: main, app: spaces, preferred: [host-a, host-b, host-c] }]
${OPEN_SPACES}`);

interface Spoiled {
  readonly proxies?: number;
  readonly b?: Partial<HostReport>;
  readonly poolB?: Partial<PoolReport>;
  readonly poolC?: Partial<PoolReport>;
  readonly decisions?: Partial<Decisions>;
  readonly silentHost?: string;
  readonly living?: readonly string[];
  readonly stops?: FailureScenario["stops"];
}

function situationOf(kill: readonly string[], spoiled: Spoiled = {}): FailureScenario {
  const config = clusterOf(spoiled.proxies ?? 3);
  const clock = { offsetMs: 0, errorMs: 1 };
  const fence = {
    slot: 1,
    id: "f".repeat(32),
    hash: "0".repeat(64),
    epoch: 1,
    owner: "host-a",
    bootId: "b".repeat(32),
  };
  const reports: Readonly<Record<string, HostReport>> = {
    "host-a": report({ host: "host-a" }, { role: "primary", serving: true, fence }),
    "host-b": report({ host: "host-b", ...spoiled.b }, spoiled.poolB),
    "host-c": report({ host: "host-c" }, spoiled.poolC),
  };
  const hosts = config.hosts.map((host): HostReply =>
    host.id === spoiled.silentHost
      ? { host, report: null, reason: "refused" }
      : { host, report: reports[host.id]!, clock, reason: null },
  );
  return {
    config,
    snapshot: { hosts, decisions: { ...NO_DECISIONS, ...spoiled.decisions } },
    livingProxies: new Set(spoiled.living ?? config.proxies.map(({ id }) => id)),
    killed: new Set(kill),
    stops: spoiled.stops ?? [],
    wallMs: 1000,
    takeover: () => ({ ms: 32, from: "the history" }),
  };
}

const forecastOf = (kill: readonly string[], spoiled?: Spoiled): PoolForecast =>
  forecast(situationOf(kill, spoiled))[0]!;
const decided = { by: "ann", atMs: 0, reason: "" };
const FAILED = { times: 3, atMs: Date.UTC(2026, 4, 17, 10, 42), reason: "the program ended with exit code 1" };

describe("the forecast of the successor names", () => {
  test("the preferred one of hosts that are equally far, and why the next one comes after it", () => {
    expect(forecastOf(["host-a"])).toMatchObject({
      failsOver: true,
      successor: "host-b",
      heirs: [
        { host: "host-b", fit: true, because: "the first: it has applied slot 7" },
        { host: "host-c", fit: true, because: "later than host-b in preferred" },
        { host: "host-a", fit: false, because: "killed" },
      ],
    });
  });

  test.each<[string, Spoiled, RegExp]>([
    ["one that is behind", { poolB: { slot: 3, lagMs: 5000 } }, /slot 3, host-c 7/],
    ["one with a long entry", { poolB: { entriesMs: 180_000 } }, /long schema entries, unlike host-c/],
    ["one that still tries an entry", { poolB: { untried: "it still tries schema entry long" } }, /still tries/],
    ["one that distrusts its clock", { b: { quarantined: "2 s" } }, /distrusts its own clock/],
    [
      "one whose program would have to start",
      { poolB: { slot: 9 }, poolC: { program: { state: "answers" } } },
      /its program would have to start, unlike that of host-c/,
    ],
    [
      "one on which the program fails again and again",
      { poolB: { slot: 9, program: { state: "fails", failed: FAILED } } },
      /its program failed 3 times there, last at 2026-05-17T10:42:00/,
    ],
    ["one with an older schema", { poolB: { unfit: "older schema" } }, /older schema/],
    [
      "one that hangs in that pool",
      { poolB: { tickAgeMs: 10_000 } },
      /thread for the pool has not ticked for 10000 ms/,
    ],
    ["one that cannot write to the vault", { b: { probe: { ok: false, ageMs: 0, latencyMs: 0 } } }, /cannot write/],
    [
      "one that is offline",
      { decisions: { offline: [{ node: "host-b", ...decided, last: false }] } },
      /offline by ann/,
    ],
    ["one that was removed", { decisions: { removed: ["host-b"] } }, /removed from the cluster/],
    ["one that does not answer", { silentHost: "host-b" }, /does not answer: refused/],
  ])("another host than %s, though it is preferred", (_, spoiled, because) => {
    const { successor, heirs } = forecastOf(["host-a"], spoiled);
    expect(successor).toBe("host-c");
    expect(heirs.find(({ host }) => host === "host-b")?.because).toMatch(because);
  });

  test("a host on which the program fails again and again, if no other host is left", () => {
    const poolB = { program: { state: "fails", failed: FAILED } } as const;
    expect(forecastOf(["host-a", "host-c"], { poolB }).successor).toBe("host-b");
  });

  test("no host if the primary lives on", () => {
    const found = forecastOf(["host-b"]);
    expect(found).toMatchObject({ failsOver: false, successor: null, pauses: [] });
    expect(found.heirs).toContainEqual({ host: "host-a", fit: false, because: "it serves" });
    expect(forecastText([found], [])).toMatch(/host-a\s+serves/);
  });

  test("the backlog of a host that still catches up, and promises no pause then", () => {
    const poolB = { slot: 2, lagMs: 75_000 };
    const found = forecastOf(["host-a", "host-c"], { poolB, poolC: { slot: 8702 } });
    expect(found).toMatchObject({ successor: "host-b", catchesUp: true });
    const text = forecastText([found], []);
    expect(text).toContain("host-b has not caught up: it must first apply 8700 records");
    expect(text).toMatch(/writes wait for that backlog, plus about \d+ ms/);
    expect(text).not.toMatch(/wait about/);
  });

  test("no backlog for a host that has all records, or lacks only the newest", () => {
    for (const poolB of [
      { slot: 8702, lagMs: 75_000 },
      { slot: 8700, lagMs: 100 },
    ])
      expect(forecastOf(["host-a", "host-c"], { poolB, poolC: { slot: 8702 } })).toMatchObject({
        catchesUp: false,
        remarks: [],
      });
  });

  test("no host during a maintenance, and says why", () => {
    const found = forecastOf(["host-a"], { decisions: { maintenance: { ...decided, untilMs: null } } });
    expect(found).toMatchObject({ successor: null, remarks: [expect.stringContaining("maintenance")] });
  });
});

describe("the forecast for a pool that operators exported or gave to one host", () => {
  const pools = (more: Partial<PoolDecisions>): Spoiled => ({
    decisions: { pools: { ...NO_POOL_DECISIONS, ...more } },
  });

  test("names neither a successor nor a primary of an exported pool", () => {
    const found = forecastOf(["host-a"], pools({ exported: [{ pool: "main", ...decided }] }));
    expect(found).toMatchObject({ primary: null, failsOver: false, successor: null });
    expect(found.remarks).toEqual(["it should not be served: the pool was exported by ann"]);
    expect(forecastText([found], [])).toContain("pool main: it is not served, and no host would take it over");
  });

  test("names no successor if the only host dies, and keeps that host if another one dies", () => {
    const alone = pools({ alone: [{ pool: "main", host: "host-a", ...decided }] });
    const found = forecastOf(["host-a"], alone);
    expect(found).toMatchObject({ failsOver: true, successor: null });
    expect(found.remarks).toEqual(["it does not fail over: served only by host-a, as decided by ann"]);
    expect(found.heirs[0]?.because).toContain("served only by host-a");
    const other = pools({ alone: [{ pool: "main", host: "host-c", ...decided }] });
    expect(forecastOf(["host-a"], other).successor).toBe("host-c");
  });
});

describe("the forecast of the proxies' agreement", () => {
  test.each<[string, readonly string[], Spoiled, object]>([
    ["all", ["host-a"], {}, { reached: true, byStandby: false, living: 3, needed: 2 }],
    ["two of three", ["host-a", "proxy-1"], {}, { reached: true, byStandby: false, living: 2 }],
    ["one of three, by a standby", ["host-a", "proxy-1", "proxy-2"], {}, { reached: true, byStandby: true, living: 1 }],
    ["one that is already gone", ["host-a"], { living: ["proxy-3"] }, { reached: true, byStandby: true, living: 1 }],
    ["one of two without a standby", ["host-a", "host-b", "host-c", "proxy-1"], { proxies: 2 }, { reached: false }],
    ["none", ["host-a", "proxy-1"], { proxies: 1 }, { reached: false, living: 0 }],
    [
      "the one that is not offline, alone: the others have no seat",
      ["host-a"],
      { decisions: { offline: ["proxy-2", "proxy-3"].map((id) => ({ node: id, ...decided, last: false })) } },
      { reached: true, byStandby: false, living: 1, needed: 1 },
    ],
    [
      "two of two, where one was removed",
      ["host-a"],
      { decisions: { removed: ["proxy-1"] }, living: ["proxy-1", "proxy-2"] },
      { reached: true, byStandby: true, living: 1, needed: 2 },
    ],
  ])("%s", (_, kill, spoiled, agreement) => {
    expect(forecastOf(kill, spoiled).agreement).toMatchObject(agreement);
  });

  test("says that no host serves if no proxy is left to give an order", () => {
    expect(forecastOf(["host-a", "proxy-1"], { proxies: 1 }).successor).toBeNull();
  });
});

describe("the forecast of how long writes would wait", () => {
  test("allows a standby that votes more time in a bucket, where it may find the last record late", () => {
    const totalMs = (directory: string): number | undefined => {
      const situation = situationOf(["host-a", "proxy-1"], { proxies: 2 });
      const config = { ...situation.config, vault: { ...situation.config.vault, directory } };
      const takeover = { ms: 150, from: "measured" };
      return forecastPauses(config, true, { takeover, start: null }).at(-1)?.totalMs;
    };
    expect(totalMs("s3://bucket/shop")).toBe(totalMs("/mnt/vault")! + 2000);
  });

  test("is the sum of its parts: a killed process is noticed at once, a lost machine by silence", () => {
    const [process, machine] = forecastOf(["host-a"]).pauses;
    expect(process).toMatchObject({
      when: "process",
      parts: [{ ms: 20 }, { ms: 10 }, { ms: 32, from: "the history" }],
      totalMs: 62,
    });
    expect(machine).toMatchObject({ when: "machine", parts: [{ ms: 750 }, { ms: 10 }, { ms: 32 }], totalMs: 792 });
  });

  test("a silent machine gets health.damp while all standbys still try a schema entry", () => {
    const trying = { untried: "it still tries schema entry long" };
    const [, machine] = forecastOf(["host-a"], { poolB: trying, poolC: trying }).pauses;
    expect(machine?.parts[0]).toEqual({ what: "detection", ms: 10_000, from: "health.damp, for untried entries" });
  });

  test("is not promised for a failure after which the vault accepts nothing", () => {
    const { pauses } = forecastOf(["host-a"], { stops: ["machine"] });
    expect(pauses.map(({ when }) => when)).toEqual(["process"]);
  });

  test("has the vault's standstill in it where a standby must vote", () => {
    const [process] = forecastOf(["host-a", "proxy-1", "proxy-2"]).pauses;
    expect(process?.parts[1]?.ms).toBeGreaterThanOrEqual(2500);
  });

  test("is promised only for reads while the primary refuses writes", () => {
    const scenario = situationOf(["host-a"]);
    const hosts = scenario.snapshot.hosts.map((reply): HostReply => {
      if (reply.report === null || reply.host.id !== "host-a") return reply;
      const pools = reply.report.pools.map((entry) => ({ ...entry, writesRefused: "HS_VAULT_FULL: no room" }));
      return { ...reply, report: { ...reply.report, pools } };
    });
    const text = forecastText(forecast({ ...scenario, snapshot: { ...scenario.snapshot, hosts } }), []);
    expect(text).toContain("clients cannot write now");
    expect(text).toMatch(/reads wait about \d+ ms/);
    expect(text).not.toContain("writes wait");
  });

  test.each([
    ["host-a", "The writes of the open transaction would be lost."],
    ["host-b", "No acknowledged write would be lost."],
  ])("names the loss of an open transaction only if its host dies, here %s", (killed, expected) => {
    const scenario = situationOf([killed]);
    const workerProblem = "the program keeps a transaction open in app.db, outside of any request";
    const hosts = scenario.snapshot.hosts.map((reply): HostReply => {
      if (reply.report === null || reply.host.id !== "host-a") return reply;
      const pools = reply.report.pools.map((entry) => ({ ...entry, workerProblem }));
      return { ...reply, report: { ...reply.report, pools } };
    });
    const text = forecastText(forecast({ ...scenario, snapshot: { ...scenario.snapshot, hosts } }), []);
    expect(text.split("\n").at(-1)).toBe(`${expected} This command changed nothing.`);
  });

  test("leaves out the starts of hosts", () => {
    const reasons = ["start", "cold", "order", "switchover"] as const;
    expect(reasons.filter((reason) => isOfStandby({ reason }))).toEqual(["order", "switchover"]);
  });

  test("rests on the median of past takeovers, or on the successor's share", () => {
    const took = (total: number) => ({ receipt: { type: "receipt", receipt: { phases: { total } } } }) as never;
    expect(medianOf([took(10), took(900), took(30), { receipt: null }])).toMatchObject({ ms: 30 });
    expect(medianOf([{ receipt: null }])).toBeNull();
    const { snapshot } = situationOf([], { b: { probe: { ok: true, ageMs: 0, latencyMs: 5 } } });
    expect(estimateTakeover(snapshot, snapshot.hosts[1]!.host.id)).toMatchObject({
      ms: 20,
      from: expect.stringContaining("host-b"),
    });
  });
});

test("the forecast counts a killed proxy as a lost entrance, and names the others", () => {
  const config = clusterOf(2);
  expect(proxyAddressTexts(config, new Set(["proxy-1"]), ["proxy-2"])).toEqual([
    expect.stringMatching(/10\.0\.0\.1:8080 lose.*10\.0\.0\.2:8080 would/),
  ]);
  expect(proxyAddressTexts(config, new Set(["proxy-1", "proxy-2"]), [])[0]).toContain("no other proxy");
});

test("the forecast says that it lets the proxy on the machine of a killed host survive", () => {
  const apart = clusterOf(2);
  const [host, proxy] = [apart.hosts[0]!, apart.proxies[0]!];
  const config = { ...apart, hosts: [{ ...host, control: { ...host.control, host: proxy.gossip.host } }] };
  expect(neighbourTexts(config, new Set([host.id]))).toEqual([expect.stringMatching(/--kill host-a,proxy-1$/)]);
  expect(neighbourTexts(config, new Set([host.id, proxy.id]))).toEqual([]);
});

test("no host would serve a pool whose program only the primary has", () => {
  const lacking = { workerProblem: "the program is missing on this machine: this host finds no folder /srv/shop" };
  const [found] = forecast(situationOf(["host-a"], { poolB: lacking, poolC: lacking }));
  expect(found).toMatchObject({ successor: null, pauses: [] });
  expect(found?.heirs[0]).toMatchObject({ fit: false, because: lacking.workerProblem });
});
