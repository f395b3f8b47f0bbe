/** Handovers: the choice of the successor, refusals, and failures of the participants. */
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { Handover, type HandoverOptions } from "../../../host/operations/handover.ts";
import { SuccessorFinder, type SuccessorFinderOptions } from "../../../host/operations/successor-finder.ts";
import type { PeerClient } from "../../../shared/wire/transport/peer-client.ts";
import { JournalReader } from "../../../host/vault/journal-reader.ts";
import type { Replica } from "../../../host/replica/replica.ts";
import { parseNodeId, type NodeId } from "../../../shared/ids.ts";
import { silentLog } from "../../../shared/log.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import type { Request } from "../../../shared/wire/messages.ts";
import type { HostReport } from "../../../shared/wire/reports.ts";
import { until } from "../../until.ts";
import { STANDBY } from "../control/control-report.ts";
import { add, Cluster, POOL, SCHEMA } from "../replica/cluster.ts";

const [A, B, C] = ["host-a", "host-b", "host-c"].map(parseNodeId) as [NodeId, NodeId, NodeId];
const ADDRESS = { host: "127.0.0.1", port: 1 };
const VAULT = "f".repeat(32);

let cluster: Cluster;
let pools: Map<NodeId, Replica>;
/** Fields of each host's report, besides its pool. */
let words: Map<NodeId, Partial<HostReport> | "silent">;
/** Hosts that the proxies were told to check. */
let looks: string[];
/** Runs before an order reaches a host; if it throws, the order is lost. */
let beforeOrder: (to: NodeId) => Promise<void>;

beforeEach(async () => {
  cluster = new Cluster();
  words = new Map();
  looks = [];
  beforeOrder = async () => undefined;
  pools = new Map();
  pools.set(A, await cluster.start(A, { first: true }));
  await until(() => pools.get(A)!.serving);
  for (const id of [B, C]) pools.set(id, await cluster.start(id));
  await caughtUp();
});
afterEach(() => cluster.end());

async function caughtUp(): Promise<void> {
  await pools.get(A)!.write(add("one"));
  const { lsn } = pools.get(A)!;
  await until(() => [B, C].every((id) => pools.get(id)!.lsn >= lsn && report(id).pools[0]!.lagMs < 500));
}

function report(id: NodeId): HostReport {
  const more = words.get(id);
  return {
    host: id,
    bootId: "0".repeat(32),
    vaultId: VAULT,
    version: "test",
    configHash: "c",
    mainTickAgeMs: 0,
    probe: { ok: true, ageMs: 0, latencyMs: 1 },
    candidate: true,
    pools: [pools.get(id)!.report(systemClock.monotonicMs())],
    ...(more === "silent" ? {} : more),
  };
}

/** Sends messages to the pools of this process, as if they were on other hosts. */
const client: PeerClient = {
  send: (async (name: string, { to, body }: { to: NodeId; body: unknown }) => {
    if (name === "look") {
      looks.push((body as Request<"look">).host);
      return { type: "answer", answer: {} };
    }
    if (words.get(to) === "silent") return { type: "failed", kind: "timeout", reason: "no answer" };
    if (name === "heartbeat")
      return { type: "answer", answer: { report: report(to), originMs: 0, receivedMs: 0, sentMs: 0 } };
    try {
      await beforeOrder(to);
      return { type: "answer", answer: await pools.get(to)!.promote(body as Request<"promote">, A) };
    } catch (error) {
      return { type: "failed", kind: "reset", reason: String(error) };
    }
  }) as PeerClient["send"],
  close: () => undefined,
};

const RULES = {
  vaultId: VAULT,
  preferred: [],
  writtenPreferred: [],
  hangMs: 10_000,
  storageFreshMs: 1000,
  maxLagMs: 2000,
  offline: () => null,
};

const HOSTS = [A, B, C].map((id) => ({ id, control: ADDRESS }));
const successors = (rules: SuccessorFinderOptions["rules"], self = A): SuccessorFinder =>
  new SuccessorFinder({ self, hosts: () => HOSTS, rules, timeoutMs: 1000, client, clock: systemClock });

function handover(changes: Partial<HandoverOptions> = {}): Handover {
  return new Handover({
    self: A,
    pool: pools.get(A)!,
    hosts: () => HOSTS,
    proxies: () => [{ id: parseNodeId("proxy-1"), gossip: ADDRESS }],
    successors: successors(() => ({ ...RULES, preferred: [A, C, B], writtenPreferred: [] })),
    takeoverMs: 5000,
    client,
    unrepeatableEnd: () => Promise.resolve(false),
    hooks: { hasHandoverHooks: false, askBeforeHandover: () => Promise.resolve(null) },
    clock: systemClock,
    log: silentLog,
    ...changes,
  });
}

const asking = (to: NodeId | null = null, dryRun = false): Request<"handover"> => ({
  pool: POOL,
  bootId: "0".repeat(32),
  to,
  by: "anna",
  cause: "switchover by anna: disks",
  dryRun,
});

describe("a handover", () => {
  it("goes to the preferred one of the fit hosts, and the next write goes there", async () => {
    const answer = await handover().run(asking());
    expect(answer).toMatchObject({ successor: C, fence: { owner: C, epoch: 2 } });
    expect([pools.get(A)!.serving, pools.get(C)!.serving, looks]).toEqual([false, true, [C]]);
    expect((await pools.get(C)!.write(add("one"))).value).toBe("2");
  });

  it("goes to the host that the operator names", async () => {
    expect(await handover().run(asking(B))).toMatchObject({ successor: B });
  });

  it("records the operator and the reason in the fence", async () => {
    await handover().run(asking(B));
    const found = await new JournalReader(cluster.vault(), POOL).find(pools.get(B)!.fence!.slot);
    const record = found.type === "record" ? found.sealed.record : null;
    expect(record).toMatchObject({ fence: { reason: "switchover", cause: "switchover by anna: disks" } });
  });

  it("shows in a dry run the successor, the other fit hosts and the reasons of unfit ones, and changes nothing", async () => {
    words.set(C, { candidate: false });
    const answer = await handover().run(asking(null, true));
    expect(answer).toMatchObject({ successor: B, fence: null });
    expect(answer.hosts.map(({ host, unfit }) => [host, unfit === null])).toEqual([
      [B, true],
      [C, false],
    ]);
    expect([pools.get(A)!.serving, pools.get(A)!.fence?.epoch]).toEqual([true, 1]);
  });

  it("waits for uploads before it releases the pool, and then asks the candidates again", async () => {
    const upload = Promise.withResolvers<boolean>();
    const running = handover({ unrepeatableEnd: () => upload.promise }).run(asking());
    await until(() => pools.get(A)!.serving);
    await pools.get(A)!.write(add("while it arrives"));
    words.set(C, { candidate: false });
    words.set(B, "silent");
    upload.resolve(true);
    await expect(running).rejects.toMatchObject({ code: "HS_HANDOVER_REFUSED" });
    expect(pools.get(A)!.serving).toBe(true);
  });

  it("lets no handler that runs once begin until the pool has moved", async () => {
    const calls: string[] = [];
    const note = (what: string) => () => void calls.push(`${what} ${pools.get(A)!.serving}`);
    await handover({ onceHandlers: { pause: note("pause"), resume: note("resume") } }).run(asking());
    expect(calls).toEqual(["pause true", "resume false"]);
  });

  it("does not wait for uploads if the pool's program is down, because they cannot end here", async () => {
    const never = new Promise<boolean>(() => undefined);
    const stuck = handover({ unrepeatableEnd: () => never });
    expect(await stuck.stepDown("its disk is full or broken", { force: true, isStuck: true })).toBe(true);
    expect(pools.get(C)!.serving).toBe(true);
  });

  it("keeps the pool if the disk has room again by the time that the other hosts have answered", async () => {
    const shortage = vi.spyOn(pools.get(A)!, "shortage", "get").mockReturnValue("the disk is nearly full");
    const leave = (): Promise<boolean> => handover().stepDown("no room", { force: false, needsRoom: true });
    const first = leave();
    shortage.mockReturnValue(null);
    expect([await first, pools.get(A)!.serving]).toEqual([false, true]);
    shortage.mockReturnValue("the disk is nearly full");
    expect(await leave()).toBe(true);
  });

  it("predicts the pause in a dry run by the vault of the successor, not by the first takeover of the pool", async () => {
    words.set(C, { probe: { ok: true, ageMs: 0, latencyMs: 20 } });
    expect((await handover().run(asking(C, true))).pauseMs).toBe(120);
  });

  const UNFIT: readonly (readonly [string, Partial<HostReport> | "silent", RegExp])[] = [
    ["does not answer", "silent", /it does not answer/],
    ["is no candidate", { candidate: false }, /no candidate/],
    ["is on another vault", { vaultId: "e".repeat(32) }, /another vault/],
    ["cannot write to the vault", { probe: { ok: false, ageMs: 0, latencyMs: 0 } }, /cannot write/],
    ["has not written to the vault for long", { probe: { ok: true, ageMs: 5000, latencyMs: 0 } }, /5000 ms/],
    ["does not know the pool", { pools: [] }, /does not know pool main/],
    ["has just started", { pools: [], opening: ["main"] }, /host-b: it is starting pool main: try again in a moment/],
    ["hangs in the pool", { pools: [{ ...STANDBY, tickAgeMs: 10_000 }] }, /thread for the pool .* 10000 ms/],
  ];

  it.each(UNFIT)("is refused, and changes nothing, if the named host %s", async (_, word, reason) => {
    words.set(B, word);
    await expect(handover().run(asking(B))).rejects.toMatchObject({ code: "HS_HANDOVER_REFUSED", message: reason });
    expect([pools.get(A)!.serving, pools.get(A)!.fence?.epoch]).toEqual([true, 1]);
  });

  it("never goes by itself to a host that distrusts its own clock", async () => {
    const finder = successors(() => ({ ...RULES, preferred: [A, C, B], writtenPreferred: [] }));
    const fit = async (): Promise<readonly string[]> =>
      finder.eligible(await finder.ask(), pools.get(A)!.id).map(({ host }) => host);
    expect(await fit()).toEqual([C, B]);
    words.set(C, { quarantined: "900 ms ahead of the median" });
    expect(await fit()).toEqual([B]);
  });

  it("is refused with the reason of each host if none is fit", async () => {
    words.set(B, "silent").set(C, { candidate: false });
    await expect(handover().run(asking())).rejects.toMatchObject({
      message: expect.stringMatching(/host-c: it is no candidate.*host-b: it does not answer|host-b.*host-c/) as string,
    });
    expect(pools.get(A)!.serving).toBe(true);
  });

  it("is refused for an offline host, for the primary itself, and on a host that does not serve", async () => {
    const allOut = successors(() => ({ ...RULES, offline: () => "taken offline by bert" }));
    await expect(handover({ successors: allOut }).run(asking(B))).rejects.toMatchObject({
      message: expect.stringMatching(/taken offline by bert/),
    });
    await expect(handover().run(asking(A))).rejects.toMatchObject({
      message: expect.stringMatching(/serves it already/),
    });
    const other = handover({ self: B, pool: pools.get(B)! });
    await expect(other.run(asking())).rejects.toMatchObject({ code: "HS_NOT_PRIMARY" });
  });

  it("is refused with the name of the first one when another is under way", async () => {
    const conductor = handover();
    let second: Promise<unknown> = Promise.resolve();
    beforeOrder = async () => {
      second = conductor.run({ ...asking(B), by: "bert" });
      await second.catch(() => undefined);
    };
    await conductor.run(asking(C));
    await expect(second).rejects.toMatchObject({
      code: "HS_OPERATION_BUSY",
      message: expect.stringMatching(/anna hands pool main over to host-c/),
    });
  });

  it("goes to the next fit host when the successor dies before it gets the order", async () => {
    beforeOrder = (to) => (to === C ? Promise.reject(new Error("gone")) : Promise.resolve());
    words.set(C, {});
    await pools.get(C)!.stop();
    const answer = await handover().run(asking());
    expect(answer).toMatchObject({ successor: B, fence: { epoch: 2 } });
  });

  it("names the schema entry that has failed between two orders", async () => {
    const schemaProblem = "Cannot apply the schema entry b: UNIQUE constraint failed";
    beforeOrder = async () => {
      await until(async () => (await cluster.promote(pools.get(C)!)).outcome === "serving");
      words.set(B, { pools: [{ ...report(B).pools[0]!, schemaProblem }] });
    };
    await expect(handover().run(asking(B))).rejects.toThrow(`host-b: ${schemaProblem}. `);
  });

  it("fails with the name of the serving host when the successor creates a fence but cannot open the pool", async () => {
    await pools.get(B)!.stop();
    const { pool, localState } = await cluster.equip(B);
    pools.set(B, pool);
    await caughtUp();
    vi.spyOn(localState.store, "openForWriting").mockImplementation(() => {
      throw new Error("its disk is read-only");
    });
    const refused = expect(handover().run(asking(B))).rejects.toMatchObject({
      code: "HS_HANDOVER_REFUSED",
      message: expect.stringMatching(/host-b: its disk is read-only\. host-a serves it now/),
    });
    // The proxies order the old primary again.
    await until(() => pools.get(A)!.fence?.owner === B);
    await until(async () => (await cluster.promote(pools.get(A)!)).outcome === "serving");
    await refused;
  });

  it("is completed by the successor itself when the old primary dies after its release", async () => {
    expect(await pools.get(A)!.handOver(C, "switchover by anna")).toBe(true);
    pools.get(A)!.stopAcceptingOrders();
    await until(() => pools.get(C)!.serving);
    expect(pools.get(C)!.fence).toMatchObject({ owner: C, epoch: 2 });
  });

  it("refuses an order with the cause for which its pool closes, which need not be the end of the host", async () => {
    const reason = "it is starting the pool anew";
    pools.get(C)!.stopAcceptingOrders(reason);
    expect(await cluster.promote(pools.get(C)!)).toMatchObject({ outcome: "refused", reason });
  });

  it('answers writes that arrive meanwhile with "not primary", and applies none of them', async () => {
    const { value } = await pools.get(A)!.write(add("one"));
    const writes: Promise<unknown>[] = [];
    beforeOrder = async () =>
      void writes.push(
        pools
          .get(A)!
          .write(add("one"))
          .catch((error: unknown) => error),
      );
    await handover().run(asking(C));
    expect((await Promise.all(writes)).map((error) => (error as { code: string }).code)).toEqual(["HS_NOT_PRIMARY"]);
    expect((await pools.get(C)!.write(add("one"))).value).toBe(String(Number(value) + 1));
  });
});

describe("just after schema entries", () => {
  const NEWER = [...SCHEMA, { id: "later", sql: "create table later (id integer primary key) strict" }];

  afterEach(() => Promise.all([B, C].map((id) => pools.get(id)!.stop())));

  /** host-b runs the entry. Afterwards the others still report what they knew before it. */
  async function runEntryAtB(newer: readonly NodeId[]): Promise<Handover> {
    for (const id of newer) {
      await pools.get(id)!.stop();
      pools.set(id, await cluster.follow(join(cluster.folder, `new-${id}`), id, NEWER));
    }
    await caughtUp();
    const before = [A, C].map((id): [NodeId, Partial<HostReport>] => [
      id,
      { pools: [{ ...report(id).pools[0]!, role: "standby" }] },
    ]);
    await handover().run(asking(B));
    words = new Map(before);
    const finder = successors(() => RULES, B);
    return handover({ self: B, pool: pools.get(B)!, successors: finder });
  }

  it("the primary keeps the pool, although hosts with the former application still call themselves fit", async () => {
    const fromB = await runEntryAtB([B]);
    expect(await fromB.stepDown("it is taken offline", { force: false })).toBe(false);
    await expect(fromB.run(asking(A))).rejects.toThrow(/host-a: .*has not applied the newest schema entries/);
    expect(pools.get(B)!.serving).toBe(true);
  });

  it("the primary waits for a host that has the entries", async () => {
    const fromB = await runEntryAtB([B, C]);
    const handed = fromB.run(asking());
    await nextTurn();
    words.delete(C);
    expect(await handed).toMatchObject({ successor: C });
  });
});
