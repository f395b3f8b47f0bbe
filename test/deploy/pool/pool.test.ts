/** `hotspare pool`: its output and its messages. The nodes are fakes; test/cluster moves real pools. */
import { afterEach, beforeEach, expect, test } from "vitest";
import { parsePoolId } from "../../../shared/ids.ts";
import type { PoolReport } from "../../../shared/wire/reports.ts";
import { fenceOf, hex, poolReport } from "../../proxy/fake-host.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { FakeNodes } from "../fake-nodes.ts";

const POOLS = ["orders", "search", "users"];
const folder = temporaryFolder();
let nodes: FakeNodes;
beforeEach(async () => {
  const lines = POOLS.map((id) => `  - { id: ${id}, routes: [{ path: /${id} }] }`);
  nodes = await FakeNodes.start(folder, { extra: ["pools:", ...lines].join("\n") });
  serve({ orders: "host-a", search: "host-a", users: "host-a" });
});
afterEach(() => nodes.stop());

const pool = (...args: string[]) => nodes.run(["pool", ...args]);

/** Sets the primary of each pool; all others follow closely. */
function serve(owners: Readonly<Record<string, string>>, more: Partial<PoolReport> = {}): void {
  for (const host of ["host-a", "host-b", "host-c"]) {
    const pools = POOLS.map((id) => {
      const owner = owners[id] ?? "host-a";
      const fence = fenceOf(owner, 1, hex(1));
      const serving = owners[id] === host;
      return poolReport({
        pool: parsePoolId(id),
        fence,
        serving,
        role: serving ? "primary" : "standby",
        ...(serving ? {} : more),
      });
    });
    nodes.report(host, {}, { pools });
  }
}

test("pool list shows the primary, the routes and the successors of each pool", async () => {
  const { code, out } = await pool("list");
  expect(code).toBe(0);
  expect(out.split("\n")[1]).toMatch(/^orders +\/orders +spaces +serving +host-a +1 +\d+ +host-b host-c$/);
  const { pools } = JSON.parse((await pool("list", "--json")).out) as { pools: object[] };
  expect(pools[2]).toMatchObject({
    pool: "users",
    state: "serving",
    primary: "host-a",
    fit: ["host-c", "host-b"],
    reason: null,
  });
});

test("pool list calls a pool that no host serves inactive, with the reason of each host", async () => {
  serve({ orders: "host-a", search: "host-a" }, { unfit: "no disk" });
  const { pools } = JSON.parse((await pool("list", "--json")).out) as { pools: { state: string; reason: string }[] };
  expect(pools[2]).toMatchObject({ state: "inactive", primary: null, fit: [] });
  expect(pools[2]?.reason).toContain("host-b: no disk");
});

test("pool list says that a pool hangs on its primary, and names no successor on which it hangs, too", async () => {
  const fence = fenceOf("host-a", 1, hex(1));
  const entry = (host: string, tickAgeMs: number): PoolReport =>
    poolReport({ pool: "orders", fence, tickAgeMs, ...(host === "host-a" ? { role: "primary", serving: true } : {}) });
  for (const [host, ageMs] of [
    ["host-a", 12_000],
    ["host-b", 10_000],
    ["host-c", 9999],
  ] as const)
    nodes.report(host, {}, { pools: [entry(host, ageMs)] });
  const { pools } = JSON.parse((await pool("list", "--json")).out) as { pools: object[] };
  expect(pools[0]).toMatchObject({
    state: "hanging",
    primary: "host-a",
    fit: ["host-c"],
    reason: "its thread for the pool has not ticked for 12000 ms",
  });
  const { out } = await pool("list");
  expect(out.split("\n")[1]).toMatch(
    / hanging +host-a .*host-c \(host-a: its thread for the pool .* 12000 ms; host-b: .* 10000 ms\)$/,
  );
});

test.each([
  ["read-only", { writesRefused: "HS_VAULT_FULL: no room" }, {}],
  ["failing", { workerProblem: "the program fails its writes: 20 writing requests" }, {}],
  ["vault-unavailable", {}, { probe: { ok: false, ageMs: 9000, latencyMs: 1 } }],
])("pool list calls a pool whose primary takes no writes %s", async (state, ofPool, ofHost) => {
  const pools = nodes.reports.get("host-a")?.pools.map((entry) => ({ ...entry, ...ofPool })) ?? [];
  nodes.report("host-a", {}, { pools, ...ofHost });
  expect((await pool("list")).out.split("\n")[1]).toMatch(new RegExp(` ${state} +host-a .*\\(host-a: .*writes?`));
});

test("pool list takes a standby that rests, because it has many pools, for one that could follow", async () => {
  serve({ orders: "host-a" }, { lagMs: 4500 });
  expect((await pool("list")).out.split("\n")[1]).toContain("host-b: it is catching up");
  await nodes.stop();
  const many = [...POOLS, ...Array.from({ length: 20 }, (_, at) => `idle-${at}`)];
  const lines = many.map((id) => `  - { id: ${id}, routes: [{ path: /${id} }] }`);
  nodes = await FakeNodes.start(folder, { extra: ["pools:", ...lines].join("\n") });
  serve({ orders: "host-a" }, { lagMs: 4500 });
  expect((await pool("list")).out.split("\n")[1]).toMatch(/ host-b host-c$/);
});

test("pool move asks the primary of that pool to hand it over", async () => {
  expect((await pool("move", "search", "--to", "host-c", "--reason", "full")).out).toContain(
    "host-c serves pool search",
  );
  const body = { pool: "search", to: "host-c", cause: "switchover by anna: full", dryRun: false };
  expect(nodes.toldOf("handover")).toMatchObject([{ to: "host-a", body }]);
});

test("pool rebalance plans in a dry run, moves pools one after the other, and then has nothing to do", async () => {
  expect((await pool("rebalance", "--dry-run")).out).toMatch(/host-b[^]*host-c[^]*Nothing was changed/);
  expect(nodes.toldOf("handover")).toEqual([]);
  const { moves, changed } = JSON.parse((await pool("rebalance", "--json")).out) as {
    moves: { to: string }[];
    changed: boolean;
  };
  expect([moves.map(({ to }) => to).toSorted(), changed]).toEqual([["host-b", "host-c"], true]);
  expect(nodes.toldOf("handover").map(({ body }) => body.cause)).toEqual(["rebalance by anna", "rebalance by anna"]);
  serve({ orders: "host-a", search: "host-b", users: "host-c" });
  expect((await pool("rebalance")).out).toContain("already serve the same number");
});

test("pool rebalance moves no pool to a host from which failback would take it again", async () => {
  await nodes.stop();
  const lines = POOLS.map((id) => `  - { id: ${id}, routes: [{ path: /${id} }] }`);
  nodes = await FakeNodes.start(folder, { extra: ["failback: auto", "pools:", ...lines].join("\n") });
  serve({ orders: "host-b", search: "host-b", users: "host-b" });
  const { moves } = JSON.parse((await pool("rebalance", "--dry-run", "--json")).out) as { moves: object[] };
  expect(moves).toEqual([
    { pool: "orders", from: "host-b", to: "host-a" },
    { pool: "users", from: "host-b", to: "host-c" },
  ]);
});

test("pool rebalance says why nothing moves if all pools prefer their host", async () => {
  await nodes.stop();
  const lines = POOLS.map((id) => `  - { id: ${id}, routes: [{ path: /${id} }], preferred: [host-a] }`);
  nodes = await FakeNodes.start(folder, { extra: ["pools:", ...lines].join("\n") });
  serve({ orders: "host-a", search: "host-a", users: "host-a" });
  expect((await pool("rebalance")).out).toContain("preferred or failback: auto keeps each one where it is");
});

test("pool rebalance moves nothing to a host that an operator took out", async () => {
  await nodes.run(["node", "offline", "host-c", "--no-wait"]);
  const { moves } = JSON.parse((await pool("rebalance", "--dry-run", "--json")).out) as { moves: { to: string }[] };
  expect(moves.map(({ to }) => to)).toEqual(["host-b"]);
});

test("pool rebalance reports its moves and the error when a later move is refused", async () => {
  nodes.refuses = ({ to }) => to === "host-c";
  const { code, out, err } = await pool("rebalance", "--json");
  expect(code).not.toBe(0);
  expect(JSON.parse(out)).toMatchObject({ moves: [{ to: "host-b" }], changed: true });
  expect(JSON.parse(err)).toMatchObject({ error: { code: "HS_HANDOVER_REFUSED" } });
});

test("pool rebalance goes on after a standby that lags for a moment, and then tries that move again", async () => {
  const asked: (string | null)[] = [];
  nodes.refuses = ({ to }) => asked.push(to) === 1;
  const { code, out } = await pool("rebalance", "--json");
  expect([code, asked]).toEqual([0, ["host-b", "host-c", "host-b"]]);
  expect(JSON.parse(out)).toMatchObject({ moves: [{ to: "host-c" }, { to: "host-b" }] });
});

test("pool rebalance leaves a pool alone that has failed over since the plan was made", async () => {
  const { moves } = JSON.parse((await pool("rebalance", "--dry-run", "--json")).out) as { moves: { pool: string }[] };
  const [first = "", second = ""] = moves.map((move) => move.pool);
  nodes.handedOver = () => serve({ orders: "host-a", search: "host-a", users: "host-a", [second]: "host-b" });
  const { code, out } = await pool("rebalance");
  expect([code, nodes.toldOf("handover").map(({ body }) => body.pool)]).toEqual([0, [first]]);
  expect(out).toContain(`Another host has taken ${second} over meanwhile`);
});

test("pool rebalance risks no further pool after a move that left its pool without a primary", async () => {
  let asked = 0;
  nodes.refuses = ({ pool: released }) => {
    asked += 1;
    serve(Object.fromEntries(POOLS.filter((id) => id !== released).map((id) => [id, "host-a"])));
    return true;
  };
  const { err } = await pool("rebalance");
  expect([asked, err]).toEqual([1, expect.stringContaining("HS_HANDOVER_REFUSED")]);
});

test.each([["list"], ["rebalance"], ["rebalance", "--dry-run"]])(
  "pool %s fails if no host answers",
  async (...args) => {
    for (const host of ["host-a", "host-b", "host-c"]) await nodes.kill(host);
    expect(await pool(...args)).toMatchObject({ code: 69, out: "", err: expect.stringContaining("HS_UNREACHABLE") });
  },
);

test.each([
  ["there is no such pool", ["move", "nothing"]],
  ["there is no such host", ["move", "orders", "--to", "host-x"]],
  ["a word that is none of its own", ["shuffle"]],
])("a pool command is misuse, and sends no message: %s", async (_, args) => {
  expect(await pool(...args)).toMatchObject({ code: 64 });
  expect(nodes.toldOf("handover")).toEqual([]);
});

test("pool add says how a forgotten pool comes back whose entry the nodes have deleted", async () => {
  nodes.decisions = {
    ...nodes.decisions,
    revision: 3,
    pools: { added: [], exported: [], alone: [], forgotten: ["notes"] },
  };
  const { code, err } = await pool("add", "notes");
  expect([code, err]).toEqual([64, expect.stringMatching(/notes was forgotten.* for a server with run and data/)]);
});
