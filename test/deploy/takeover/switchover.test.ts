/** `hotspare switchover`: its messages, and how long it waits. The nodes are fakes; test/cluster has real ones. */
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { HotspareError } from "../../../shared/errors.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import type { ProgramReport } from "../../../shared/wire/program-report.ts";
import type { PoolReport } from "../../../shared/wire/reports.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { FakeNodes } from "../fake-nodes.ts";

const folder = temporaryFolder();
let nodes: FakeNodes;
beforeEach(async () => {
  nodes = await FakeNodes.start(folder, { unwritten: ["host-d"], extra: "takeover: { timeout: 30m }" });
  nodes.serve("host-a", 1);
});
afterEach(() => nodes.stop());

const switchover = (...args: string[]) => nodes.run(["switchover", ...args]);

test("switchover tells the primary the operator and the reason, and accepts a host that this copy of the file lacks", async () => {
  nodes.add("host-d");
  expect((await switchover("--to", "host-d", "--reason", "new disks")).out).toContain(
    "host-d serves pool main in epoch 2",
  );
  const body = { pool: "main", to: "host-d", by: "anna", cause: "switchover by anna: new disks", dryRun: false };
  expect(nodes.toldOf("handover")).toMatchObject([{ to: "host-a", body }]);
});

test("switchover --dry-run says how long writes would wait", async () => {
  expect((await switchover("--dry-run")).out).toContain("from host-a to host-b; writes would wait for about 5 ms");
  expect(nodes.toldOf("handover")).toMatchObject([{ body: { to: null, dryRun: true } }]);
});

test("switchover says that it has passed over the only standby with other code", async () => {
  const run = (host: string, code: string): void => nodes.report(host, { ...nodes.reports.get(host)?.pools[0], code });
  for (const host of ["host-a", "host-b", "host-c"]) run(host, "old");
  expect((await switchover("--dry-run")).out).not.toContain("other code");
  run("host-c", "new");
  expect((await switchover("--dry-run")).out).toContain("--to host-c");
  expect((await switchover()).err).toContain("host-b runs the same code as host-a, and host-c runs other code");
  expect((await switchover("--to", "host-b")).err).not.toContain("other code");
  run("host-b", "new");
  expect((await switchover()).err).not.toContain("other code");
});

test("switchover says that the next host has not loaded the code that is on its disk", async () => {
  const doubt = "host-b runs the code that it loaded at its start";
  expect((await switchover("--dry-run")).out).not.toContain(doubt);
  nodes.report("host-b", { ...nodes.reports.get("host-b")?.pools[0], code: "old", isCodeOutdated: true });
  expect((await switchover("--dry-run")).out).toContain(doubt);
  expect((await switchover("--to", "host-b")).err).toContain(doubt);
});

test("switchover --dry-run counts the schema entries of the next host, of which an older primary knows nothing", async () => {
  const standby = nodes.reports.get("host-b")?.pools[0];
  nodes.report("host-b", { ...standby, entriesMs: 30_000 });
  expect((await switchover("--dry-run")).out).toContain("writes would wait for about 30 s");
  nodes.report("host-b", { ...standby, untried: "it still tries schema entry long" });
  expect((await switchover("--dry-run")).err).toContain("host-b: it still tries schema entry long");
});

test.each([[["--to", "host-b"]], [[]]])(
  "switchover %j refuses what its dry run refuses, before an older primary steps down",
  async (args) => {
    nodes.report("host-b", { ...nodes.reports.get("host-b")?.pools[0], untried: "it still tries schema entry long" });
    // The minute for which the command waits passes quickly, and each question keeps its time limit.
    const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() * 100 };
    const { err } = await nodes.run(["switchover", ...args], undefined, clock);
    expect(err).toContain("host-b: it still tries schema entry long");
    expect(nodes.toldOf("handover").filter(({ body }) => !body.dryRun)).toEqual([]);
  },
);

test("switchover --dry-run names the old proxies that would not wait for a long entry", async () => {
  nodes.report("host-b", { ...nodes.reports.get("host-b")?.pools[0], entriesMs: 2_000_000 });
  expect((await switchover("--dry-run")).out).toContain("Proxies of 0.1.0 replace host-b after 30 min");
});

test("switchover --dry-run says that requests fail if the entries take longer than they wait", async () => {
  nodes.report("host-b", { ...nodes.reports.get("host-b")?.pools[0], entriesMs: 180_000 });
  expect((await switchover("--dry-run")).out).toMatch(/host-b needs about 3 min .* requests fail after park.wait/);
});

test.each([
  [15_000, false],
  [22_000, true],
])("switchover --dry-run warns if twice the forecast exceeds park.wait: %i ms", async (entriesMs, warns) => {
  nodes.report("host-b", { ...nodes.reports.get("host-b")?.pools[0], entriesMs });
  expect((await switchover("--dry-run")).out.includes("twice as long, and requests fail after park.wait")).toBe(warns);
});

test("switchover warns of that before it moves the pool to a host that was named", async () => {
  nodes.report("host-b", { ...nodes.reports.get("host-b")?.pools[0], entriesMs: 180_000 });
  const { code, err } = await switchover("--to", "host-b");
  expect([code, err]).toEqual([0, expect.stringContaining("requests fail after park.wait")]);
});

const moves = () => nodes.toldOf("handover").filter(({ body }) => !body.dryRun);

/** Runs the command, and lets something happen when it pauses between two looks. */
function switchoverWhile(args: string[], happen: () => void) {
  const after: typeof systemClock.after = (delayMs, run) => {
    if (delayMs === 500) happen();
    return systemClock.after(delayMs, run);
  };
  return nodes.run(["switchover", ...args], undefined, { ...systemClock, after });
}

test("switchover without a named host refuses a move that lets requests fail, and its advice moves the pool", async () => {
  nodes.report("host-b", { ...nodes.reports.get("host-b")?.pools[0], entriesMs: 180_000 });
  const { code, err } = await switchover();
  expect([code, err, moves()]).toEqual([69, expect.stringContaining("requests fail after park.wait"), []]);
  const [advice = "", words = ""] = /hotspare switchover (--pool \S+ --to [\w-]+)/.exec(err) ?? [];
  expect((await switchover("--dry-run")).out).toContain(advice);
  expect((await switchover(...words.split(" "))).out).toContain("host-b serves pool main in epoch 2");
});

test("switchover does not mind the long entries of a host that does not get the pool", async () => {
  nodes.report("host-c", { ...nodes.reports.get("host-c")?.pools[0], entriesMs: 180_000 });
  expect((await switchover()).out).toContain("host-b serves pool main in epoch 2");
});

test.each([[["--to", "host-b"]], [[]]])("switchover %j refuses if the trial that it awaited was long", async (args) => {
  const standby = nodes.reports.get("host-b")?.pools[0];
  for (const host of ["host-b", "host-c"]) nodes.report(host, { ...standby, untried: "it still tries schema entry a" });
  const { err } = await switchoverWhile(args, () => nodes.report("host-b", { ...standby, entriesMs: 70_000 }));
  expect([err, moves()]).toEqual([expect.stringMatching(/Raise park\.wait first.* now that its trial has ended/), []]);
});

test.each<Partial<PoolReport>>([{ role: "offline", unfit: "offline" }, { unfit: "Cannot apply the schema entry a" }])(
  "switchover waits for a host that starts, beside one that reports %j",
  async (other) => {
    const known = nodes.reports.get("host-b")!;
    nodes.report("host-b", { ...known.pools[0], role: "offline", unfit: null });
    nodes.report("host-c", { ...known.pools[0], ...other });
    let movesBefore: number | null = null;
    const { code } = await switchoverWhile([], () => {
      movesBefore ??= moves().length;
      nodes.reports.set("host-b", known);
    });
    expect([code, movesBefore]).toEqual([0, 0]);
  },
);

test("switchover --dry-run warns of a next host whose disk is nearly full", async () => {
  const shortage = "the disk of /data has less than 32 MiB left";
  nodes.report("host-b", { ...nodes.reports.get("host-b")?.pools[0], shortage });
  expect((await switchover("--dry-run")).out).toContain(`On host-b ${shortage}`);
});

test("switchover --dry-run promises no short pause while the vault is full", async () => {
  const serving = nodes.reports.get("host-a")?.pools[0];
  nodes.report("host-a", { ...serving, writesRefused: "HS_VAULT_FULL: 7 bytes are free" });
  const { out } = await switchover("--dry-run");
  expect(out).not.toContain("writes would wait");
  expect(out).toContain("host-a refuses writes: HS_VAULT_FULL: 7 bytes are free. Nothing was changed.");
  const answer: unknown = JSON.parse((await switchover("--dry-run", "--json")).out);
  expect(answer).toMatchObject({ pauseMs: 5, writesRefused: expect.stringContaining("HS_VAULT_FULL") });
});

test("switchover does not say that writes have only waited while the vault is full", async () => {
  nodes.report("host-a", {
    ...nodes.reports.get("host-a")?.pools[0],
    writesRefused: "HS_VAULT_FULL: 7 bytes are free",
  });
  expect((await switchover()).out).toMatch(/after host-a; it may still refuse writes, .*HS_VAULT_FULL/);
});

test("switchover waits as long as a takeover may take, so that it learns the outcome", async () => {
  const waited: number[] = [];
  const after: typeof systemClock.after = (delayMs, run) => {
    waited.push(delayMs);
    return systemClock.after(delayMs, run);
  };
  await nodes.run(["switchover"], undefined, { ...systemClock, after });
  expect(Math.max(...waited)).toBeGreaterThan(30 * 60_000);
});

test("switchover waits for a host that runs a long schema entry, although the old primary has given up", async () => {
  nodes.refuses = () => {
    nodes.follow("host-a");
    nodes.report("host-b", { role: "taking-over", work: { what: "runs schema entry orders", forMs: 12_000 } });
    setTimeout(() => nodes.serve("host-b", 2), 700);
    return true;
  };
  const { code, out } = await switchover("--to", "host-b");
  expect([code, out]).toEqual([0, expect.stringContaining("host-b serves pool main in epoch 2")]);
});

test("switchover names a schema entry that fails after the old primary has given up, and the host that serves then", async () => {
  const schemaProblem = "Cannot apply the schema entry uniq: UNIQUE constraint failed: big.t";
  nodes.refuses = () => {
    nodes.follow("host-a");
    nodes.report("host-b", { role: "taking-over", work: { what: "runs schema entry long, uniq", forMs: 10_000 } });
    let looks = 0;
    nodes.reported = (host) => {
      if (host !== "host-b") return;
      looks += 1;
      if (looks === 2) nodes.follow("host-b", { schemaProblem });
      if (looks !== 4) return;
      nodes.serve("host-a", 3);
      nodes.follow("host-b", { schemaProblem });
    };
    return true;
  };
  const { code, err } = await switchover("--to", "host-b");
  expect([code, err]).toEqual([69, expect.stringContaining(`host-b: ${schemaProblem}`)]);
  expect(err).toContain("host-a serves it now");
});

test("switchover does not believe a primary of 0.1.0 that reports success for a host whose entry fails", async () => {
  const schemaProblem = "Cannot apply the schema entry uniq: UNIQUE constraint failed: w.g";
  nodes.handedOver = () => {
    nodes.serve("host-a", 3);
    nodes.follow("host-b", { schemaProblem });
  };
  const { code, err } = await switchover("--to", "host-b");
  expect([code, err]).toEqual([69, expect.stringContaining(`host-b: ${schemaProblem}. host-a serves it now`)]);
});

test("switchover waits for a host that has just started", async () => {
  const known = nodes.reports.get("host-b");
  nodes.reports.set("host-b", { ...known!, pools: [], opening: ["main"] });
  setTimeout(() => nodes.reports.set("host-b", known!), 700);
  expect((await switchover("--to", "host-b")).out).toContain("host-b serves pool main in epoch 2");
  expect(nodes.reports.get("host-b")).toMatchObject({ pools: [{ pool: "main" }] });
});

test("switchover asks again if the host began to answer only after the command had looked", async () => {
  const known = nodes.reports.get("host-b")!;
  nodes.reports.delete("host-b");
  nodes.refuses = ({ pool }) => {
    if (nodes.reports.has("host-b")) return false;
    nodes.reports.set("host-b", known);
    throw new HotspareError("HS_HANDOVER_REFUSED", { pool, reason: "host-b: it is starting pool main" });
  };
  expect((await switchover("--to", "host-b")).out).toContain("host-b serves pool main in epoch 2");
});

test.each([[["--to", "host-b"]], [[]]])("switchover %j waits for the trial of a new schema entry", async (args) => {
  const known = nodes.reports.get("host-b")!;
  for (const host of ["host-b", "host-c"])
    nodes.report(host, { ...known.pools[0], untried: "it still tries schema entry c4 on a copy of its state" });
  const { out } = await switchoverWhile(args, () => nodes.reports.set("host-b", known));
  expect(out).toContain("host-b serves pool main in epoch 2");
});

test.each([[["--to", "host-b"]], [[]]])("switchover %j waits for a host that catches up", async (args) => {
  const known = nodes.reports.get("host-b")!;
  for (const host of ["host-b", "host-c"]) nodes.report(host, { ...known.pools[0], slot: 0, lagMs: 60_000 });
  const askedBefore: number[] = [];
  const { out } = await switchoverWhile(args, () => {
    askedBefore.push(moves().length);
    nodes.reports.set("host-b", known);
  });
  expect([askedBefore[0], out]).toEqual([0, expect.stringContaining("host-b serves pool main in epoch 2")]);
});

test("switchover reports a refused handover if no host works on it", async () => {
  nodes.refuses = () => true;
  expect(await switchover()).toMatchObject({ code: 69, err: expect.stringContaining("HS_HANDOVER_REFUSED") });
});

test("switchover names the host that has lost the pool since the command looked, as to another switchover", async () => {
  nodes.refuses = ({ pool }) => {
    throw new HotspareError("HS_NOT_PRIMARY", { pool });
  };
  const { code, err } = await switchover();
  expect([code, err]).toEqual([69, expect.stringMatching(/host-a has stopped serving pool main.*HS_NOT_PRIMARY/s)]);
});

test("switchover asks for no handover to an unknown host, or while no host serves", async () => {
  expect(await switchover("--to", "host-d")).toMatchObject({ code: 64 });
  nodes.follow("host-a");
  expect(await switchover()).toMatchObject({ code: 69, err: expect.stringContaining("HS_POOL_UNSERVED") });
  expect(nodes.toldOf("handover")).toEqual([]);
});

test.each([{ role: "primary" }, { role: "taking-over" }, { role: "fenced", successor: "host-b" }] as const)(
  "switchover advises no failover during another switchover: %j",
  async (shown) => {
    nodes.report("host-a", { ...nodes.reports.get("host-a")?.pools[0], ...shown, serving: false });
    const { code, err } = await switchover();
    expect([code, err]).toEqual([69, expect.stringContaining("as during another switchover: try again in a moment")]);
  },
);

test("switchover without a primary names failover as the way, as during a maintenance", async () => {
  await nodes.kill("host-a");
  const { code, err } = await switchover();
  expect([code, err]).toEqual([
    69,
    expect.stringContaining("Run hotspare failover --pool main to let a standby take over"),
  ]);
  nodes.report("host-b", { role: "taking-over", work: { what: "runs schema entry orders", forMs: 12_000 } });
  expect((await switchover()).err).toContain(
    "host-b runs schema entry orders for 12 s, and serves after that: wait for it",
  );
  for (const host of ["host-b", "host-c"]) nodes.follow(host, { unfit: "restoring" });
  expect((await switchover()).err).not.toContain("hotspare failover");
  nodes.follow("host-b");
  const probe = { ok: false, ageMs: 9000, latencyMs: 0, reason: "ENOSPC" };
  nodes.reports.set("host-b", { ...nodes.reports.get("host-b")!, probe });
  expect((await switchover()).err).not.toContain("hotspare failover");
});

describe("switchover of a pool that runs a server", () => {
  const RUNS = `pools: [{ id: main, run: "node server.js", data: ./shop, park: { wait: 1s } }]`;
  beforeEach(async () => {
    await nodes.stop();
    nodes = await FakeNodes.start(folder, { extra: RUNS });
    nodes.serve("host-a", 1);
  });

  /** What host-b reports after it took the pool over. */
  const starts = (more: Partial<PoolReport> = {}): void => {
    nodes.serve("host-b", 2);
    const { fence } = nodes.reports.get("host-b")?.pools[0] ?? {};
    nodes.report("host-b", {
      role: "primary",
      serving: true,
      fence: fence ?? null,
      program: { state: "starts" },
      ...more,
    });
  };
  const FAILED = { times: 3, atMs: 0, reason: "the program ended with exit code 3" };

  test("counts the start of the server in a dry run, and says where it failed before", async () => {
    const { fence } = nodes.reports.get("host-a")?.pools[0] ?? {};
    const program: ProgramReport = { state: "answers", starts: [{ host: "host-b", ms: 2000 }] };
    nodes.report("host-a", { role: "primary", serving: true, fence: fence ?? null, program });
    nodes.follow("host-c", { program: { state: "fails", failed: FAILED } });
    nodes.fit = ["host-b", "host-c"];
    const { out } = await switchover("--dry-run");
    expect(out).toContain("writes would wait for about 2005 ms");
    expect(out).toMatch(/host-c +fit .*its program failed 3 times there, last at 1970-01-01/);
  });

  test("blames no failure from before a repair, if the host loses the pool for another reason", async () => {
    const program = { state: "starts", failed: FAILED } as const;
    nodes.handedOver = () => {
      starts({ program });
      let looks = 0;
      nodes.reported = (host) => {
        if (host !== "host-b" || ++looks !== 5) return;
        nodes.serve("host-c", 3);
        nodes.follow("host-b", { program });
      };
    };
    const { code, err } = await switchover("--to", "host-b");
    expect([code, err]).toEqual([69, expect.stringContaining("took it over, and lost it again. host-c serves it now")]);
  });

  test("waits until the server answers", async () => {
    let answers = false;
    nodes.handedOver = () => {
      starts();
      setTimeout(() => {
        answers = true;
        starts({ program: { state: "answers" } });
      }, 700);
    };
    const { code, out } = await switchover("--to", "host-b");
    expect([code, out, answers]).toEqual([0, expect.stringContaining("host-b serves pool main in epoch 2"), true]);
  });

  test("does not add the wait for a machine that is off to the pause of the writes", async () => {
    const askedSince: string[] = [];
    nodes.handedOver = () => {
      starts();
      nodes.reported = (host) => {
        if (askedSince.push(host) === 3) starts({ program: { state: "answers" } });
      };
    };
    expect((await switchover("--to", "host-b")).code).toBe(0);
    expect(askedSince).toEqual(["host-b", "host-b", "host-b", "host-b"]);
  });

  test.each([
    [
      "another host serves because the server failed there",
      () => {
        starts();
        nodes.serve("host-c", 3);
        nodes.follow("host-b", { program: { state: "fails", failed: FAILED } });
      },
      /host-b took it over, but its program did not answer: the program ended with exit code 3. host-c serves it now/,
    ],
    [
      "the server fails on the next host, too",
      () => {
        starts();
        nodes.serve("host-c", 3);
        const { fence = null } = nodes.reports.get("host-c")?.pools[0] ?? {};
        const program: ProgramReport = { state: "fails" };
        const workerProblem = "the program ended with exit code 4";
        nodes.report("host-c", { role: "primary", serving: true, fence, program, workerProblem });
        nodes.follow("host-b", { program: { state: "fails", failed: FAILED } });
      },
      /exit code 3. host-c serves it now, but its program does not answer there yet: the program ended with exit code 4/,
    ],
    [
      "the server fails for longer than requests wait",
      () => starts({ workerProblem: "the program ended with exit code 4" }),
      /did not answer: the program ended with exit code 4. host-b still tries to start it/,
    ],
  ])("fails if %s", async (_, handedOver, expected) => {
    nodes.handedOver = handedOver;
    expect(await switchover("--to", "host-b")).toMatchObject({ code: 69, err: expect.stringMatching(expected) });
  });
});

test("switchover says that it does not know added pools while no host answers", async () => {
  expect((await switchover("--pool", "added")).err).not.toContain("No host answers");
  for (const host of ["host-a", "host-b", "host-c"]) await nodes.kill(host);
  expect(await switchover("--pool", "added")).toMatchObject({
    code: 64,
    err: expect.stringContaining("No host answers"),
  });
});
