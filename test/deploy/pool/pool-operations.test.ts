/** `hotspare pool add|remove|export|attach|forget`: refusals, decisions, waiting, and repeated commands. The nodes are fakes. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { parsePoolId } from "../../../shared/ids.ts";
import { poolDecisions } from "../../../shared/formats/revisions/decisions.ts";
import type { PoolReport } from "../../../shared/wire/reports.ts";
import { fenceOf, hex, poolReport } from "../../proxy/fake-host.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { until } from "../../until.ts";
import { FakeNodes } from "../fake-nodes.ts";

const folder = temporaryFolder();
let nodes: FakeNodes;
/** The primary of each pool; `null`: none, and all hosts follow. */
let owners: Record<string, string | null>;
beforeEach(async () => {
  const extra = "pools: [{ id: main }, { id: orders, routes: [{ path: /orders }] }]";
  nodes = await FakeNodes.start(folder, { extra });
  owners = { main: "host-a", orders: "host-a" };
  report();
});
afterEach(() => nodes.stop());

const pool = (...args: string[]) => nodes.run(["pool", ...args]);
const told = (): object[] => nodes.toldOf("decide").map(({ body }) => body.change);

/** Sets the reports of all hosts; `more`: fields of one pool on hosts that do not serve it. */
function report(more: Readonly<Record<string, Partial<PoolReport>>> = {}): void {
  for (const host of ["host-a", "host-b", "host-c"]) {
    if (!nodes.reports.has(host)) continue;
    const pools = Object.entries(owners).map(([id, owner]) => {
      const serving = owner === host;
      const fence = fenceOf(owner ?? "host-a", 1, hex(1));
      const role = serving ? "primary" : "standby";
      return poolReport({ pool: parsePoolId(id), fence, serving, role, ...(serving ? {} : more[id]) });
    });
    nodes.report(host, {}, { pools });
  }
}

const rests = (id: string): void => report({ [id]: { role: "offline", unfit: `the pool was exported` } });

describe("pool add", () => {
  const NEW = ["add", "search", "--app", "./search.ts", "--route", "shop.example.org/search", "--preferred", "host-b"];

  test("records a new pool as the file would have it, and waits until a host serves it", async () => {
    const running = pool(...NEW, "--reason", "a new shop", "--json");
    await until(() => nodes.decisions.revision === 1);
    owners["search"] = "host-b";
    report();
    expect(JSON.parse((await running).out)).toEqual({
      pool: "search",
      changed: true,
      revision: 1,
      state: "serving",
      primary: "host-b",
      epoch: 1,
    });
    const routes = [{ host: "shop.example.org", path: "/search" }];
    const registration = { id: "search", app: "./search.ts", routes, preferred: ["host-b"] };
    expect(told()).toEqual([{ type: "pool-add", pool: registration }]);
    expect((await pool(...NEW)).out).toBe("host-b serves pool search in epoch 1");
    expect((await pool("list")).out).toContain("shop.example.org/search");
  });

  test.each([[["main"]], [["orders", "main"]]])(
    "brings a pool of the file back after %j were forgotten",
    async (forgotten) => {
      const pools = { added: [], exported: [], alone: [], forgotten };
      nodes.decisions = { ...nodes.decisions, revision: 1, pools };
      const id = forgotten[0]!;
      expect(await pool("add", id)).toMatchObject({ code: 0, out: `host-a serves pool ${id} in epoch 1` });
      expect(poolDecisions(nodes.decisions).forgotten).toEqual(forgotten.slice(1));
    },
  );

  test("names hosts that cannot serve the pool, and ends with an inactive pool if none can", async () => {
    const failed: Partial<PoolReport> = { role: "offline", alarm: "HS_APP_INVALID", unfit: "no module" };
    nodes.decided = () => {
      owners["search"] = "host-b";
      report({ search: failed });
    };
    const { out, err } = await pool(...NEW);
    expect(out).toBe("host-b serves pool search in epoch 1");
    expect(err).toContain("host-a cannot serve pool search and tries again by itself: no module");
    expect((await pool("list")).out).toMatch(
      /search .* serving +host-b .*nobody \(host-[ac]: no module; host-[ac]: no module\)/,
    );
    owners["search"] = null;
    report({ search: failed });
    const none = await pool("add", "search", "--json");
    expect([none.code, JSON.parse(none.out)]).toMatchObject([69, { changed: false, state: "inactive", primary: null }]);
    expect(none.err).toContain("host-a: no module; host-b: no module; host-c: no module");
  });

  test("ends with an inactive pool as soon as its schema has failed on all hosts", async () => {
    nodes.decided = () => {
      owners["search"] = null;
      report({ search: { unfit: "Cannot apply the schema entry a: syntax error" } });
    };
    const { code, err } = await pool(...NEW);
    expect([code, err]).toEqual([69, expect.stringMatching(/syntax error.*HS_POOL_UNSERVED/)]);
  });

  test("waits until each host that answers has said whether it can serve the pool", async () => {
    nodes.decided = () => {
      owners["search"] = "host-b";
      nodes.report(
        "host-b",
        {},
        {
          pools: [
            poolReport({
              pool: parsePoolId("search"),
              fence: fenceOf("host-b", 1, hex(1)),
              serving: true,
              role: "primary",
            }),
          ],
        },
      );
    };
    let isOver = false;
    const running = pool(...NEW).finally(() => (isOver = true));
    await until(() => nodes.decisions.revision === 1);
    await pool("list");
    expect(isOver).toBe(false);
    report();
    expect((await running).out).toBe("host-b serves pool search in epoch 1");
  });

  test("returns at once with --no-wait", async () => {
    expect((await pool(...NEW, "--no-wait")).out).toBe("pool search is added");
  });

  test.each([
    [
      "a route that another has",
      ["add", "search", "--route", "/orders"],
      69,
      "pools[2].routes[0].path: found /orders of both",
    ],
    ["no route beside one that takes all", ["add", "search", "--app", "spaces"], 69, "pools[2].routes[0].path"],
    [
      "a host that there is not",
      ["add", "search", "--route", "/s", "--preferred", "host-x"],
      69,
      "host-x is not a host that may be primary",
    ],
    [
      "a name of one that is there, and is another",
      ["add", "orders", "--route", "/other"],
      69,
      "already part of the cluster",
    ],
    ["nothing said of a new one", ["add", "search"], 64, "Use --route"],
    ["a route that is none", ["add", "search", "--route", "a b"], 64, "a host name, a path"],
    ["an address without its interface", ["add", "search", "--address", "10.0.0.9/24"], 64, "10.0.0.101/24@eth0"],
    [
      "an address at which proxies do not listen",
      ["add", "search", "--route", "/s", "--address", "10.0.0.9/24@eth0"],
      69,
      "so that clients reach the proxy at the floating address 10.0.0.9",
    ],
    ["a name that is none", ["add", "S", "--route", "/s"], 65, "HS_ID_INVALID"],
  ] as const)("%s", async (_, args, code, reason) => {
    const shown = await pool(...args, "--no-wait");
    expect(shown.code).toBe(code);
    expect(shown.err).toContain(reason);
  });

  test("changes nothing for a pool that exists as described", async () => {
    const shown = await pool("add", "orders", "--route", "/orders");
    expect([shown.out, nodes.decisions.revision]).toEqual(["host-a serves pool orders in epoch 1", 0]);
  });
});

describe("pool remove", () => {
  test("lets the primary serve the pool alone, and pool add gives it its failover back", async () => {
    nodes.decided = () => report({ orders: { role: "offline", unfit: "the pool is served by host-a alone" } });
    const shown = await pool("remove", "orders", "--reason", "its card");
    expect(shown.out).toContain("only host-a serves pool orders. It does not fail over until");
    expect(told()).toEqual([{ type: "pool-alone", pool: "orders", host: "host-a" }]);
    expect((await pool("remove", "orders", "--json")).out).toContain('"changed":false');
    const { pools } = JSON.parse((await pool("list", "--json")).out) as { pools: object[] };
    expect(pools[1]).toMatchObject({ state: "alone", primary: "host-a", alone: "host-a", fit: [] });
    expect((await pool("list")).out).toMatch(/orders .* alone .*none: only host-a may serve it/);
    nodes.decided = () => report();
    expect((await pool("add", "orders")).out).toBe("host-a serves pool orders in epoch 1");
    expect(poolDecisions(nodes.decisions).alone).toEqual([]);
  });

  test("waits until the named host serves the pool, and no other one", async () => {
    const running = pool("remove", "orders", "--host", "host-b");
    await until(() => nodes.decisions.revision === 1);
    owners["orders"] = "host-b";
    rests("orders");
    expect((await running).out).toContain("only host-b serves pool orders");
    nodes.decided = () => {
      owners["orders"] = "host-c";
      rests("orders");
    };
    expect((await pool("remove", "orders", "--host", "host-c")).out).toContain("only host-c serves");
  });

  test("refuses a host that could not serve the pool, and decides nothing in a dry run", async () => {
    report({ orders: { unfit: "no disk" } });
    expect(await pool("remove", "orders", "--host", "host-b")).toMatchObject({
      code: 69,
      err: expect.stringContaining("host-b could not serve pool orders: no disk"),
    });
    expect((await pool("remove", "orders", "--dry-run")).err).toContain("host-a continues to serve pool orders, alone");
    owners["orders"] = null;
    report();
    expect(await pool("remove", "orders")).toMatchObject({ code: 64, err: expect.stringContaining("--host") });
    expect(told()).toEqual([]);
  });

  test("blocks no other command: a host that has no part in the pool is up, and may go offline", async () => {
    nodes.decided = () => report({ orders: { role: "offline", unfit: "the pool is served by host-a alone" } });
    await pool("remove", "orders");
    const listed = (await nodes.run(["node", "list"])).out;
    expect(listed).toMatch(/host-b +host +up/);
    expect((await nodes.run(["node", "offline", "host-b", "--no-wait"])).code).toBe(0);
    const alone = await nodes.run(["node", "offline", "host-a", "--no-wait"]);
    expect([alone.code, alone.err.includes("no other host could take pool orders over")]).toEqual([69, true]);
  });
});

describe("pool export", () => {
  const EXPORT = ["export", "orders", "--reason", "it moves", "--yes"];

  test("says what becomes of the pool, decides, and waits until all hosts that answer have stopped it", async () => {
    await nodes.kill("host-c");
    const running = pool(...EXPORT);
    await until(() => nodes.decisions.revision === 1);
    owners["orders"] = null;
    rests("orders");
    const { code, out, err } = await running;
    expect(code).toBe(0);
    expect(out).toContain("pool orders is exported: all hosts that answer have stopped it");
    expect(err).toContain("host-a serves pool orders. It would make a last checkpoint");
    expect(err).toContain("host-c does not answer");
    expect(poolDecisions(nodes.decisions).exported).toMatchObject([{ pool: "orders", by: "anna", reason: "it moves" }]);
    expect((await pool(...EXPORT, "--json")).out).toContain('"changed":false');
    expect((await pool("list")).out).toMatch(/orders .* exported .*exported by anna: it moves/);
    const move = await pool("move", "orders", "--to", "host-b");
    expect(move.code).toBe(69);
  });

  test("accepts a no, needs --yes without a terminal, and decides nothing in a dry run", async () => {
    expect((await nodes.run(["pool", "export", "orders"], async () => "no")).err).toContain("Nothing was changed.");
    expect(await pool("export", "orders")).toMatchObject({ code: 64 });
    expect((await pool("export", "orders", "--dry-run")).err).toContain("Nothing was changed.");
    expect(told()).toEqual([]);
  });

  test("refuses an unknown pool, and any pool while older programs run", async () => {
    expect(await pool("export", "nothing", "--yes")).toMatchObject({ code: 64 });
    nodes.older.add("host-b").add("proxy-1");
    report();
    const shown = await pool(...EXPORT);
    expect([shown.code, shown.err]).toEqual([69, expect.stringContaining("the program of host-b, proxy-1 is too old")]);
    expect(told()).toEqual([]);
  });

  test("names a proxy that does not know the decision yet", async () => {
    nodes.decided = () => {
      owners["orders"] = null;
      rests("orders");
      void nodes.kill("proxy-1");
    };
    expect((await pool(...EXPORT)).err).toContain("proxy-1 does not answer, so it is unknown whether it knows");
  });
});

describe("pool attach", () => {
  async function exported(): Promise<void> {
    nodes.decided = () => {
      owners["orders"] = null;
      rests("orders");
    };
    await pool("export", "orders", "--yes");
    nodes.decided = () => report();
    nodes.ordered = (host) => {
      owners["orders"] = host;
      report();
      return { outcome: "serving", reason: "", fence: fenceOf(host, 2, hex(2)), phases: {} };
    };
  }

  test("gives an exported pool to the fittest host", async () => {
    await exported();
    const shown = await pool("attach", "orders", "--reason", "back again");
    expect(shown.out).toMatch(/^host-[abc] serves pool orders in epoch 1$/);
    expect(told().at(-1)).toEqual({ type: "pool-attach", pool: "orders" });
    expect(nodes.toldOf("promote")[0]?.body).toMatchObject({ pool: "orders", cause: "attach by anna: back again" });
    expect((await pool("attach", "orders", "--json")).out).toContain('"changed":false');
  });

  test("first names the hosts that lack the application of an exported pool", async () => {
    await exported();
    report({ orders: { role: "offline", alarm: "HS_APP_INVALID", unfit: "no module" } });
    const { err } = await pool("attach", "orders", "--no-wait");
    expect(err).toContain("host-b cannot serve pool orders and tries again by itself: no module");
  });

  test("gives an exported pool to the named host, also if the proxies were faster with another", async () => {
    await exported();
    nodes.decided = () => {
      owners["orders"] = "host-c";
      report();
    };
    const running = pool("attach", "orders", "--to", "host-b");
    await until(() => nodes.toldOf("handover").length > 0);
    owners["orders"] = "host-b";
    report();
    expect((await running).out).toContain("host-b serves pool orders");
    expect(nodes.toldOf("handover")[0]).toMatchObject({ to: "host-c", body: { pool: "orders", to: "host-b" } });
  });

  test("waits for a named host that still opens the pool, although another one serves it meanwhile", async () => {
    await exported();
    nodes.decided = () => {
      owners["orders"] = "host-c";
      report();
    };
    let refused = 0;
    nodes.refuses = () => refused++ < 2;
    const running = pool("attach", "orders", "--to", "host-b");
    await until(() => nodes.toldOf("handover").length > 0);
    owners["orders"] = "host-b";
    report();
    expect((await running).out).toContain("host-b serves pool orders");
    expect(refused).toBe(3);
  });

  test("lets the named host take an inactive pool over, without a decision", async () => {
    owners["orders"] = null;
    report();
    nodes.ordered = (host) => {
      owners["orders"] = host;
      report();
      return { outcome: "serving", reason: "", fence: fenceOf(host, 2, hex(2)), phases: {} };
    };
    expect((await pool("attach", "orders", "--to", "host-c")).out).toContain("host-c serves pool orders");
    expect(nodes.toldOf("promote")).toMatchObject([{ to: "host-c" }]);
    expect(told()).toEqual([]);
  });

  test("fails with the new reason if the pool stays inactive", async () => {
    owners["orders"] = null;
    report({ orders: { unfit: "no disk" } });
    const shown = await pool("attach", "orders", "--to", "host-b", "--json");
    expect(shown.code).toBe(69);
    expect(JSON.parse(shown.out)).toMatchObject({ pool: "orders", state: "inactive", primary: null });
    expect(shown.err).toContain("host-b: no disk");
  });

  test("leaves a pool that is served where it is", async () => {
    expect((await pool("attach", "orders")).out).toContain("host-a serves pool orders");
    const shown = await pool("attach", "orders", "--to", "host-b");
    expect([shown.code, shown.err]).toEqual([69, expect.stringContaining("hotspare pool move orders --to host-b")]);
  });
});

describe("pool forget", () => {
  beforeEach(async () => {
    nodes.decided = () => {
      owners["orders"] = null;
      rests("orders");
    };
  });

  test("accepts only an exported pool that rests, which then is out of the cluster and may be added again", async () => {
    expect(await pool("forget", "orders", "--yes")).toMatchObject({
      code: 69,
      err: expect.stringContaining("Export it"),
    });
    await pool("export", "orders", "--yes");
    report();
    expect(await pool("forget", "orders", "--yes")).toMatchObject({ code: 69, err: expect.stringContaining("BUSY") });
    rests("orders");
    expect((await pool("forget", "orders", "--yes")).out).toContain(
      "pool orders is forgotten. Its folder pools/orders",
    );
    expect((await pool("forget", "orders", "--json")).out).toContain('"changed":false');
    expect((await pool("list")).out).not.toContain("orders");
    expect((await pool("attach", "orders")).err).toContain("pool orders was forgotten; add it again");
    const added = await pool("add", "orders", "--route", "/orders", "--no-wait");
    expect(added).toMatchObject({ code: 0, err: expect.stringContaining("spaces answers nothing below /orders") });
    expect(poolDecisions(nodes.decisions).forgotten).toEqual([]);
  });

  test("add takes a file's bare name for its path, and warns of a route that looks like a pattern", async () => {
    const added = await pool("add", "todos", "--app", "todos.ts", "--route", "/todos/*", "--no-wait");
    expect(added).toMatchObject({ code: 0, err: expect.stringContaining("/todos includes every path below it") });
    expect(poolDecisions(nodes.decisions).added.at(-1)).toMatchObject({ app: "./todos.ts" });
    expect(await pool("add", "other", "--app", "a b")).toMatchObject({
      code: 64,
      err: expect.stringContaining("--app"),
    });
  });

  test("says when to try again for a pool that no host reports yet", async () => {
    const err = expect.stringContaining("try again as soon as hotspare status warns of it") as string;
    expect(await pool("forget", "former", "--yes")).toMatchObject({ code: 64, err });
  });

  test("refuses the only pool", async () => {
    await pool("export", "orders", "--yes");
    await pool("forget", "orders", "--yes");
    nodes.decided = () => {
      owners["main"] = null;
      rests("main");
    };
    await pool("export", "main", "--yes");
    expect(await pool("forget", "main", "--yes")).toMatchObject({ code: 69, err: expect.stringContaining("only one") });
  });
});

test("a pool command leaves its own copy of the file as it is, because nodes write theirs", async () => {
  const file = join(folder, "hotspare.yaml");
  const before = readFileSync(file, "utf8");
  await pool("add", "search", "--route", "/search", "--no-wait");
  expect(readFileSync(file, "utf8")).toBe(before);
});

test("events shows each decision with its pool and its reason", async () => {
  nodes.decided = () => rests("orders");
  const why = ["--reason", "why", "--no-wait"];
  await pool("add", "search", "--route", "/search", ...why);
  await pool("remove", "orders", ...why);
  await pool("add", "orders", ...why);
  owners["orders"] = null;
  await pool("export", "orders", "--yes", ...why);
  await pool("attach", "orders", ...why);
  await pool("export", "orders", "--yes", ...why);
  await pool("forget", "orders", "--yes", "--reason", "why");
  const { out } = await nodes.run(["events"]);
  const texts = [...out.matchAll(/anna: (.*): why \(revision \d\)/g)].map(([, text]) => text);
  expect(texts).toEqual([
    "adds pool search",
    "takes pool orders out of failover: only host-a serves it",
    "gives pool orders its failover back",
    "exports pool orders",
    "attaches pool orders",
    "exports pool orders",
    "forgets pool orders",
  ]);
});
