/** `hotspare pool attach --from` with real vaults and fake nodes: copies, decisions, refusals, interruptions and repetitions. */
import { existsSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, test, vi } from "vitest";
import { parsePoolId } from "../../../shared/ids.ts";
import { poolDecisions } from "../../../shared/formats/revisions/decisions.ts";
import { ThreadedVault } from "../../../shared/vault/open/threaded-vault.ts";
import { recordName } from "../../../shared/vault/layout.ts";
import { createVaultIdentity } from "../../../shared/vault/vault-identity.ts";
import { fenceOf, hex, poolReport } from "../../proxy/fake-host.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { FakeNodes } from "../fake-nodes.ts";
import { filesBelow } from "../import-export/pool-on-disk.ts";
import { RestingPool } from "../pool/resting-pool.ts";

const folder = temporaryFolder();
const own = join(folder, "vault");
let nodes: FakeNodes;
let source: RestingPool;
/** The primary of each pool; `null`: it is stopped. */
let owners: Record<string, string | null>;

beforeEach(async () => {
  rmSync(own, { recursive: true, force: true });
  const { vault } = new RestingPool(own);
  await createVaultIdentity({ vault, directory: own }, { cluster: "demo", vaultId: hex(15) as never });
  vault.close();
  source = await RestingPool.cleaned(mkdtempSync(join(folder, "other-")));
  nodes = await FakeNodes.start(folder, { extra: "pools: [{ id: users, routes: [{ path: /users }] }]" });
  owners = { users: "host-a" };
  nodes.decided = report;
  nodes.ordered = (host) => {
    owners["orders"] = host;
    report();
    return { outcome: "serving", reason: "", fence: fenceOf(host, 3, hex(3)), phases: {} };
  };
  report();
});
afterEach(async () => {
  vi.restoreAllMocks();
  await nodes.stop();
});

/** Lets all hosts report the present decisions. */
function report(): void {
  const decided = poolDecisions(nodes.decisions);
  for (const { id } of decided.added) owners[id] ??= null;
  for (const { pool } of decided.exported) owners[pool] = null;
  for (const host of ["host-a", "host-b", "host-c"]) {
    const pools = Object.entries(owners).map(([id, owner]) => {
      const rests = decided.exported.some(({ pool }) => pool === id);
      const fence = fenceOf(owner ?? "host-b", owner === null ? 2 : 3, hex(3));
      const role = rests ? "offline" : owner === host ? "primary" : "standby";
      return poolReport({ pool: parsePoolId(id), fence, serving: owner === host, role });
    });
    nodes.report(host, {}, { pools });
  }
}

/** Runs `happen` before each such call of a vault. */
function beforeCalls(call: "put" | "sync", happen: () => void | Promise<void>): void {
  const real = Reflect.get(ThreadedVault.prototype, call) as (...args: readonly unknown[]) => Promise<never>;
  vi.spyOn(ThreadedVault.prototype, call).mockImplementation(async function (this: ThreadedVault, ...args: unknown[]) {
    await happen();
    return await real.apply(this, args);
  });
}

const told = (): object[] => nodes.toldOf("decide").map(({ body }) => body.change);
const here = (pool = "orders"): readonly string[] =>
  existsSync(join(own, "pools", pool))
    ? readdirSync(join(own, "pools", pool), { recursive: true, withFileTypes: true })
        .filter((entry) => entry.isFile())
        .map(({ name }) => name)
    : [];
const NEW = ["--pool", "main", "--route", "orders.example.org", "--app", "./orders.ts"];
const attach = (...args: readonly string[]) => nodes.run(["pool", "attach", "orders", ...args]);
const attachFrom = (...args: readonly string[]) => attach("--from", source.directory, ...args);
const FILES = 16;

describe("a pool of another vault", () => {
  test("is carried over, then added with what was said of it, and served", async () => {
    const before = filesBelow(source.directory);
    const { code, out, err } = await attachFrom(...NEW, "--preferred", "host-c", "--reason", "it moves");
    expect([code, out]).toEqual([0, expect.stringMatching(/^host-[abc] serves pool orders in epoch 3$/)]);
    expect(err).toMatch(
      /pools\/main of cluster elsewhere: 8 records and 2 checkpoints, .* to slot 12 \(LSN \d+, epoch 2 of/,
    );
    expect(err).toContain("16 files were copied, and all were verified");
    const routes = [{ host: "orders.example.org", path: "/" }];
    const pool = { id: "orders", app: "./orders.ts", routes, preferred: ["host-c"] };
    expect(told()).toEqual([{ type: "pool-add", pool }]);
    expect(nodes.toldOf("decide")[0]?.body.reason).toBe("it moves");
    expect(nodes.toldOf("promote")[0]?.body).toMatchObject({ pool: "orders", cause: "attach by anna: it moves" });
    expect(here().length).toBe(FILES);
    expect(filesBelow(source.directory)).toEqual(before);
  });

  test("stays attached if no host can load its application, and the command says so without a wait", async () => {
    nodes.decided = () => {
      const failed = poolReport({ pool: parsePoolId("orders"), role: "offline", alarm: "Cannot find package 'ws'" });
      for (const [host, { pools }] of nodes.reports) nodes.report(host, {}, { pools: [...pools, failed] });
    };
    const { code, err } = await attachFrom(...NEW);
    expect([code, err]).toEqual([69, expect.stringMatching(/Cannot find package 'ws'\. The pool stays attached/)]);
  });

  test("is attached by its folder, to a named host, with --json and --no-wait", async () => {
    const from = ["--from", source.folder, "--route", "orders.example.org"];
    const shown = await attach(...from, "--to", "host-c", "--json");
    expect(JSON.parse(shown.out)).toEqual({
      pool: "orders",
      changed: true,
      revision: 1,
      state: "serving",
      primary: "host-c",
      epoch: 3,
      carried: {
        from: source.folder,
        pool: "main",
        cluster: "elsewhere",
        slot: 12,
        lsn: Number(source.chain.head!.lsn),
        epoch: 2,
        owner: "host-b",
        records: 8,
        checkpoints: 2,
        contents: 2,
        receipts: 2,
        bytes: expect.any(Number),
        written: FILES,
        leftBehind: [],
      },
    });
    const other = await nodes.run(["pool", "attach", "search", ...from.slice(0, 2), "--route", "/s", "--no-wait"]);
    expect(other.out).toBe("pool search is attached");
  });

  test("is verified and described in a dry run, which writes and decides nothing", async () => {
    const shown = await attachFrom(...NEW, "--dry-run");
    expect([shown.code, shown.out]).toEqual([0, expect.stringContaining("16 files would be copied")]);
    expect(shown.err).toContain("Nothing was changed.");
    const json = JSON.parse((await attachFrom(...NEW, "--dry-run", "--json")).out) as object;
    expect(json).toMatchObject({ pool: "orders", changed: false, carried: { written: FILES, slot: 12 } });
    expect([here(), told()]).toEqual([[], []]);
    rmSync(source.path(10));
    expect(await attachFrom(...NEW, "--dry-run")).toMatchObject({
      code: 65,
      err: expect.stringContaining("HS_RECORD_MISSING"),
    });
  });

  test("is not attached after Ctrl-C, and the next run continues", async () => {
    const listening = process.listenerCount("SIGINT");
    let puts = 0;
    beforeCalls("put", () => {
      puts += 1;
      if (puts === 3) process.listeners("SIGINT").at(-1)?.("SIGINT");
    });
    const shown = await attachFrom(...NEW);
    expect([shown.code, shown.err]).toEqual([
      69,
      expect.stringContaining("was interrupted, and the pool was not attached"),
    ]);
    expect([here().length, told(), process.listenerCount("SIGINT")]).toEqual([3, [], listening]);
    const again = await attachFrom(...NEW, "--json");
    expect(JSON.parse(again.out)).toMatchObject({ state: "serving", carried: { written: FILES - 3 } });
  });

  test("is attached despite other decisions meanwhile, but leaves a pool of the same name alone that came meanwhile", async () => {
    let meanwhile = ["add", "search", "--route", "/search", "--no-wait"];
    beforeCalls("sync", async () => {
      if (meanwhile.length > 0) expect((await nodes.run(["pool", ...meanwhile.splice(0)])).code).toBe(0);
    });
    expect((await attachFrom(...NEW, "--no-wait")).code).toBe(0);
    meanwhile = ["add", "late", "--route", "/late", "--no-wait"];
    const late = ["--from", source.directory, "--pool", "main", "--route", "/other"];
    const shown = await nodes.run(["pool", "attach", "late", ...late]);
    expect([shown.code, shown.err]).toEqual([69, expect.stringContaining("already part of the cluster")]);
    expect(told().length).toBe(3);
  });
});

describe("a pool that went away from here by an export", () => {
  beforeEach(async () => {
    expect((await attachFrom(...NEW)).code).toBe(0);
    await nodes.run(["pool", "export", "orders", "--yes"]);
  });

  test("comes back with the records that were added elsewhere, as what it was", async () => {
    source.chain.fence("host-z");
    await source.putNewest();
    source.chain.release();
    await source.putNewest();
    const shown = await attachFrom("--pool", "main", "--json");
    expect(JSON.parse(shown.out)).toMatchObject({ state: "serving", carried: { written: 2, slot: 14, epoch: 3 } });
    expect(told().at(-1)).toEqual({ type: "pool-attach", pool: "orders" });
  });

  test("is refused where this vault has what the other one cleaned away; without that folder it comes", async () => {
    rmSync(source.path(8));
    rmSync(source.path(7));
    for (const name of readdirSync(join(source.folder, "checkpoints")))
      if (name.startsWith("0000000000000007")) rmSync(join(source.folder, "checkpoints", name));
    const shown = await attachFrom("--pool", "main");
    expect([shown.code, shown.err]).toEqual([69, expect.stringContaining("move pools/orders out of the vault")]);
    expect(told().length).toBe(2);
    rmSync(join(own, "pools/orders"), { recursive: true });
    expect((await attachFrom("--pool", "main")).code).toBe(0);
  });

  test("is refused from an older copy, which is called that, and not a pool without files that are here", async () => {
    const { vault } = new RestingPool(own);
    for (const sealed of [source.chain.fence("host-a"), source.chain.release()])
      await vault.put(recordName(parsePoolId("orders"), sealed.record.header.slot), sealed.bytes);
    vault.close();
    const shown = await attachFrom("--pool", "main");
    expect([shown.code, shown.err]).toEqual([69, expect.stringContaining("the same pool up to slot 14")]);
    expect(shown.err).toContain("is an older copy that ends at slot 12");
    expect(told().length).toBe(2);
  });

  test("is refused if it is another pool than it was, or while a host has a part in it", async () => {
    const other = await attachFrom("--pool", "main", "--route", "/other");
    expect([other.code, other.err]).toEqual([69, expect.stringContaining("with another application, other routes")]);
    owners["orders"] = "host-a";
    report();
    nodes.report("host-a", { pool: parsePoolId("orders"), serving: true, role: "primary" });
    expect((await attachFrom("--pool", "main")).err).toContain("HS_OPERATION_BUSY");
  });

  test("is added like a new one if it was forgotten", async () => {
    await nodes.run(["pool", "forget", "orders", "--yes"]);
    delete owners["orders"];
    report();
    expect((await attachFrom("--pool", "main")).err).toContain("Use --route");
    expect((await attachFrom(...NEW, "--json")).out).toContain('"written":0');
  });
});

test("an interrupted copy can be forgotten before a host has noticed it", async () => {
  let puts = 0;
  beforeCalls("put", () => {
    puts += 1;
    if (puts > 1) throw new Error("interrupted");
  });
  await attachFrom(...NEW).catch(() => undefined);
  expect([here().length, told()]).toEqual([1, []]);
  expect(await nodes.run(["pool", "forget", "orders", "--yes"])).toMatchObject({ code: 0 });
  expect(poolDecisions(nodes.decisions).forgotten).toEqual(["orders"]);
});

test("a pool that is served by the time that forget has found it in the vault is not exported", async () => {
  beforeCalls("sync", () => Promise.reject(new Error("interrupted")));
  await attachFrom(...NEW).catch(() => undefined);
  expect([here().length > 0, told()]).toEqual([true, []]);
  // The command looks once for its plan, and once before it decides.
  let looks = 0;
  const list = Reflect.get(ThreadedVault.prototype, "list");
  vi.spyOn(ThreadedVault.prototype, "list").mockImplementation(function (this: ThreadedVault, name) {
    if (name === "pools" && (looks += 1) === 2) {
      owners["orders"] = "host-a";
      report();
    }
    return list.call(this, name);
  });
  expect((await nodes.run(["pool", "forget", "orders", "--yes"])).code).not.toBe(0);
  expect([looks, told()]).toEqual([2, []]);
});

describe("pool attach refuses before it copies anything:", () => {
  const cases: readonly (readonly [string, readonly string[], number, string])[] = [
    ["nothing said of a new one", ["--pool", "main"], 64, "Use --route"],
    ["a route that another has", ["--pool", "main", "--route", "/users"], 69, "found /users of both"],
    ["a host that there is not", [...NEW, "--preferred", "host-x"], 69, "host-x is not a host that may be primary"],
    ["a target that there is not", [...NEW, "--to", "host-x"], 64, "host-x"],
    ["a mount point of nobody", [...NEW, "--host", "host-x"], 64, "host-x"],
    ["a pool that is not there", ["--pool", "other", "--route", "/o"], 64, "there is no folder"],
    ["a name that is none", ["--pool", "S", "--route", "/o"], 65, "HS_ID_INVALID"],
  ];
  test.each(cases)("%s", async (_, args, code, reason) => {
    const shown = await attachFrom(...args);
    expect([shown.code, shown.err]).toEqual([code, expect.stringContaining(reason)]);
    expect([here(), told()]).toEqual([[], []]);
  });

  test("a folder of another pool than the one that was named", async () => {
    const shown = await attach("--from", source.folder, "--pool", "other", "--route", "/o");
    expect([shown.code, shown.err]).toEqual([64, expect.stringContaining("it is pool main, not other")]);
  });

  test("a pool that is in service here", async () => {
    const shown = await nodes.run(["pool", "attach", "users", "--from", source.directory, "--pool", "main"]);
    expect([shown.code, shown.err]).toEqual([69, expect.stringContaining("in service, so it cannot be replaced")]);
    expect([here("users"), told()]).toEqual([[], []]);
  });

  test("older programs, and a cluster in which no host answers", async () => {
    nodes.older.add("host-b").add("proxy-1");
    report();
    expect((await attachFrom(...NEW)).err).toContain("the program of host-b, proxy-1 is too old");
    for (const host of ["host-a", "host-b", "host-c"]) await nodes.kill(host);
    expect((await attachFrom(...NEW)).err).toContain("HS_UNREACHABLE");
    expect([here(), told()]).toEqual([[], []]);
  });

  test.each([["--app", "spaces"], ["--route", "/o"], ["--dry-run"], ["--pool", "main"], ["--host", "host-a"]])(
    "%s without --from",
    async (...option) => {
      const shown = await nodes.run(["pool", "attach", "users", ...option]);
      expect([shown.code, shown.err]).toEqual([
        64,
        expect.stringContaining(`${option[0]} describes a pool of another`),
      ]);
    },
  );
});
