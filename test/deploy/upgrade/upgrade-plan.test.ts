import { describe, expect, test } from "vitest";
import type { NodeVersions } from "../../../deploy/cli/upgrade/node-versions.ts";
import {
  planUpgrade,
  type OwnVersions,
  type PoolHeirs,
  type UpgradePlan,
} from "../../../deploy/cli/upgrade/upgrade-plan.ts";
import { upgradeText } from "../../../deploy/cli/upgrade/upgrade-text.ts";
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import { ineligibilityOf } from "../../../shared/wire/eligibility.ts";
import type { PoolReport } from "../../../shared/wire/reports.ts";
import { POOL, reportOf, STANDBY } from "../../host/control/control-report.ts";

const OWN: OwnVersions = {
  program: "0.2.0",
  node: "24.21.0",
  protocol: { min: 1, max: 2 },
  records: { min: 1, max: 2 },
  configHash: "c",
};
const OLD = { program: "0.1.0", protocol: { min: 1, max: 1 }, records: { min: 1, max: 1 } } as const;

const host = (id: string, report: Partial<PoolReport>, more: Partial<NodeVersions> = {}): NodeVersions => ({
  ...OWN,
  release: OWN.program,
  id,
  kind: "host",
  pools: [{ ...STANDBY, format: 1, ...report }],
  problem: null,
  ...more,
});
const primary = (id: string, more: Partial<NodeVersions> = {}, report: Partial<PoolReport> = {}): NodeVersions =>
  host(id, { ...POOL, format: 1, ...report }, more);
const proxy = (id: string, more: Partial<NodeVersions> = {}): NodeVersions => ({
  ...host(id, {}),
  kind: "proxy",
  records: null,
  pools: [],
  ...more,
});
const silent = (id: string, more: Partial<NodeVersions> = {}): NodeVersions => ({
  ...host(id, {}),
  program: null,
  release: null,
  node: null,
  protocol: null,
  records: null,
  configHash: null,
  pools: [],
  problem: "refused: nobody listens",
  ...more,
});

function heirsOf(nodes: readonly NodeVersions[], failsOver: boolean): PoolHeirs {
  const hosts = nodes.filter(({ kind }) => kind === "host");
  const primary = hosts.find(({ pools }) => pools.some(({ serving }) => serving))?.id ?? null;
  const judged = hosts.flatMap(({ id, pools, problem }) => {
    const reason = problem ?? ineligibilityOf(reportOf([...pools]), { pool: "main", vaultId: null, hangMs: 1000 });
    return id === primary ? [] : [{ host: id as NodeId, reason }];
  });
  const fit = judged.flatMap(({ host: id, reason }) => (reason === null ? [id] : []));
  const unfit = judged.flatMap(({ host: id, reason }) => (reason === null ? [] : [{ host: id, reason }]));
  return { pool: "main" as PoolId, primary: primary as NodeId | null, fit, unfit, failsOver };
}

const plan = (...nodes: readonly NodeVersions[]): UpgradePlan => planUpgrade(nodes, [heirsOf(nodes, true)], OWN);
const steps = (found: UpgradePlan): readonly string[] =>
  found.steps.map((step) => (step.type !== "finish" ? step.node : `finish ${step.pool} ${step.from}-${step.to}`));

describe("the plan of an upgrade", () => {
  test("waits for a host that starts before it stops the next one", () => {
    const others = [primary("host-a", OLD), host("host-b", {}, OLD)];
    const found = plan(...others, host("host-c", { role: "offline", unfit: null }));
    expect(found).toMatchObject({
      starting: ["host-c"],
      inTheWay: [expect.stringContaining("host-c is still starting")],
    });
    expect(plan(...others, host("host-c", {})).inTheWay).toEqual([]);
  });

  test("does not advise to remove a proxy that only this machine cannot ask", () => {
    const hidden = silent("proxy-2", { kind: "proxy", problem: "unknown: it asks for a token" });
    expect(plan(primary("host-a"), host("host-b", {}), hidden).inTheWay).toEqual([
      expect.stringMatching(/^this machine cannot ask proxy-2 .* whose proxy answers$/),
    ]);
  });

  test("has standbys first, then primaries, then proxies, and last what older programs cannot read", () => {
    const found = plan(primary("host-a", OLD), host("host-b", {}, OLD), host("host-c", {}, OLD), proxy("proxy-1", OLD));
    expect(steps(found)).toEqual(["host-b", "host-c", "host-a", "proxy-1", "finish main 1-2"]);
    expect(found.steps[2]).toMatchObject({ serves: ["main"] });
    expect(found.inTheWay).toEqual([]);
  });

  test.each<Partial<PoolReport>>([{ entriesMs: 30_000 }, { untried: "it still tries schema entry long" }])(
    "proxies of 0.1.0 come before the primary if a standby has schema entries to run: %o",
    (entries) => {
      const found = plan(primary("host-a", OLD), host("host-b", entries), proxy("proxy-1", OLD));
      expect(steps(found)).toEqual(["proxy-1", "host-a", "finish main 1-2"]);
    },
  );

  test("upgrades proxies although they keep a pool from being served", () => {
    const found = plan(host("host-a", { entriesMs: 30_000 }), host("host-b", {}), proxy("proxy-1", OLD));
    expect([steps(found), found.inTheWay]).toEqual([["proxy-1"], []]);
  });

  test("begins with a host that an old program keeps out of a pool since the upgrade was finished", () => {
    const alarm = "HS_VAULT_FORMAT: record 7 has format version 2, but this program reads 1";
    const found = plan(primary("host-a", {}, { format: 2 }), host("host-b", {}, OLD), host("host-c", { alarm }, OLD));
    expect(steps(found)).toEqual(["host-c", "host-b"]);
    expect(found.inTheWay).toEqual([]);
  });

  test.each<[string, Partial<NodeVersions>]>([
    ["another version", { program: "0.1.0" }],
    ["the same version, which reads less", { records: { min: 1, max: 1 } }],
    ["the same version, which speaks less", { protocol: { min: 1, max: 1 } }],
  ])("updates a node with %s", (_, more) => {
    expect(steps(plan(primary("host-a"), host("host-b", {}, more)))).toEqual(["host-b", "finish main 1-2"]);
  });

  test("is empty once every node is new and the pool is written in the newest version", () => {
    const found = plan(primary("host-a", {}, { format: 2 }), host("host-b", { format: 2 }), proxy("proxy-1"));
    expect([found.steps, found.inTheWay]).toEqual([[], []]);
  });

  test("assumes the first version for a pool whose primary reports none", () => {
    const { format: _, ...report } = POOL;
    expect(plan(host("host-a", {}, { pools: [report] }), host("host-b", {})).pools).toMatchObject([{ format: 1 }]);
  });

  test("takes the host with the newest epoch for the primary if two say that they serve", () => {
    const fence = POOL.fence && { ...POOL.fence, epoch: 9 };
    const found = plan(primary("host-a"), primary("host-b", {}, { fence, format: 2 }));
    expect(found.pools).toEqual([{ pool: "main", primary: "host-b", format: 2 }]);
  });
});

describe("the obstacles of an upgrade include", () => {
  test.each<[string, readonly NodeVersions[], string]>([
    ["a host that is down", [primary("host-a"), silent("host-b")], "host-b does not answer (refused: nobody listens)"],
    [
      "a host that may have ended because the upgrade is finished",
      [primary("host-a", {}, { format: 2 }), silent("host-b")],
      "give it the new program first",
    ],
    [
      "a proxy that is down",
      [primary("host-a"), silent("proxy-1", { kind: "proxy" })],
      "hotspare node offline proxy-1 and node remove proxy-1",
    ],
    ["a pool that nobody serves", [host("host-a", {})], "no host serves pool main"],
    [
      "an alarm",
      [primary("host-a"), host("host-b", { alarm: "HS_POOL_STUCK: slot 3" })],
      "host-b: pool main: HS_POOL_STUCK",
    ],
    [
      "a format that not even the new program reads",
      [primary("host-a"), host("host-b", { alarm: "HS_VAULT_FORMAT: record 7" })],
      "host-b: pool main: HS_VAULT_FORMAT",
    ],
    [
      "a node without a common protocol",
      [primary("host-a"), silent("host-b", { protocol: { min: 3, max: 4 } })],
      "host-b speaks protocol 3 to 4, this program 1 to 2",
    ],
    [
      "a program that is newer than this one",
      [primary("host-a"), host("host-b", {}, { records: { min: 1, max: 3 } })],
      "host-b reads records of version 1 to 3",
    ],
    [
      "the primary's turn, and a standby that is no candidate",
      [primary("host-a", OLD), host("host-b", { unfit: "restoring" })],
      "no host could take over pool main from host-a (host-b: restoring)",
    ],
    [
      "the primary's turn, and a standby that still restores",
      [primary("host-a", OLD), host("host-b", { role: "restoring" })],
      "host-b: it is restoring",
    ],
    [
      "the primary's turn, and no other host",
      [primary("host-a", OLD)],
      "no host could take over pool main from host-a",
    ],
  ])("%s", (_, nodes, text) => {
    const { inTheWay } = plan(...nodes);
    expect(inTheWay.filter((obstacle) => obstacle.includes(text))).toHaveLength(1);
  });

  test("no missing successor of a host whose turn has not come", () => {
    const found = plan(primary("host-a", OLD), host("host-b", { role: "restoring" }, OLD));
    expect([found.steps[0], found.inTheWay]).toMatchObject([{ node: "host-b" }, []]);
  });

  test("a primary without a standby that could take over, also if only the application is left to update", () => {
    const unfit = "it cannot take over: Cannot apply the schema entry entry-code: UNIQUE constraint failed";
    const nodes = [primary("host-a", {}, { format: 2 }), host("host-b", { format: 2, unfit })];
    const found = plan(...nodes);
    expect([found.steps, found.inTheWay]).toEqual([
      [],
      [`no host could take over pool main from host-a (host-b: ${unfit})`],
    ]);
    expect(planUpgrade(nodes, [heirsOf(nodes, false)], OWN).inTheWay).toEqual([]);
  });

  test("a schema entry that fails at one updated host, although another one could still take over", () => {
    const unfit = "it cannot take over: Cannot apply the schema entry entry-code: UNIQUE constraint failed";
    const nodes = [
      primary("host-a", {}, { format: 2 }),
      host("host-b", { format: 2, unfit }),
      host("host-c", { format: 2 }),
    ];
    expect(plan(...nodes).inTheWay).toEqual([`host-b: pool main: ${unfit}`]);
  });
});

describe("the plan of an upgrade goes machine by machine", () => {
  const ids = ["host-a", "host-b", "proxy-1", "proxy-2", "proxy-9"];
  const machines = new Map(ids.map((id, at) => [id, at === 4 ? "alone" : `machine ${at % 2}`]));
  const member = (id: string, program: string) =>
    ({ id: id as NodeId, state: "votes", problem: null, freeBytes: null, program }) as const;
  const proxies = ["proxy-1", "proxy-2", "proxy-9"].map((id) => proxy(id, OLD));
  const order = (nodes: readonly NodeVersions[], members: readonly ReturnType<typeof member>[]): readonly string[] =>
    planUpgrade(nodes, [heirsOf(nodes, true)], OWN, { members, machines }).steps.flatMap((step) =>
      step.type === "finish" ? [] : `${step.type === "member" ? "member " : ""}${step.node}`,
    );

  test("a host that can no longer read its pool comes before the proxies of upgraded machines", () => {
    const out = host("host-b", { alarm: "HS_VAULT_FORMAT: the local state has format version 2" }, OLD);
    expect(order([primary("host-a", {}, { format: 2 }), out, ...proxies], [])[0]).toBe("host-b");
  });

  test("a proxy and a member follow the host whose files they may share", () => {
    const members = [member("host-a", "0.1.9"), member("host-b", "0.1.9")];
    expect(order([primary("host-a", OLD), host("host-b", {}, OLD), ...proxies], members).join(", ")).toBe(
      "host-b, proxy-2, member host-b, host-a, proxy-1, member host-a, proxy-9",
    );
  });

  test("a machine that was begun is finished before the next one", () => {
    expect(order([primary("host-a", OLD), host("host-b", {}), ...proxies], [])[0]).toBe("proxy-2");
  });

  test("a member that somebody forgot to restart is still to do", () => {
    const members = [member("host-a", OWN.program), member("host-b", "0.1.9")];
    expect(order([primary("host-a"), host("host-b", {})], members)).toEqual(["member host-b"]);
  });
});

test.each([
  ["0.1.0", "proxy-1: lead its clients to the other proxies, stop it with SIGTERM"],
  ["0.1.1", "proxy-1: replace its program, then run systemctl reload"],
])("the step for a proxy of %s says how it gets the new program", (program, advice) => {
  const nodes = [primary("host-a"), host("host-b", {}), proxy("proxy-1", { program })];
  expect(upgradeText({ own: OWN, nodes, members: [], plan: plan(...nodes) }, { colours: false })).toContain(advice);
});

test("the step for a primary during a maintenance begins with a switchover", () => {
  const nodes = [primary("host-a", OLD), host("host-b", {})];
  const text = upgradeText(
    { own: OWN, nodes, members: [], plan: plan(...nodes), inMaintenance: true },
    { colours: false },
  );
  expect(text).toMatch(/host-a: during the maintenance .* first run hotspare switchover/);
});

test("the step for a host of an installed cluster uses its unit", () => {
  const nodes = [primary("host-a"), host("host-b", {}, OLD)];
  const shown = { own: OWN, nodes, members: [], plan: plan(...nodes), hasUnits: true };
  expect(upgradeText(shown, { colours: false })).toMatch(
    /systemctl stop hotspare-host@host-b.*systemctl start hotspare-host@host-b.*copy the units/s,
  );
});
