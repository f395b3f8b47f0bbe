/** Hooks with real pools: their events when roles change, and a refusal before a handover. */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { Handover } from "../../../host/operations/handover.ts";
import { SuccessorFinder } from "../../../host/operations/successor-finder.ts";
import type { PeerClient, PeerResult } from "../../../shared/wire/transport/peer-client.ts";
import type { CallHook, HookCall, HookOutcome } from "../../../host/hooks/hook-call.ts";
import type { HookEvent } from "../../../host/hooks/hook-event.ts";
import { RoleHooks, type RoleHooksOptions } from "../../../host/hooks/role-hooks.ts";
import type { Replica } from "../../../host/replica/replica.ts";
import type { HookConfig } from "../../../shared/config/settings/config.ts";
import type { HookMoment } from "../../../shared/config/settings/hook-settings.ts";
import { parseNodeId, parsePoolId, parseVaultId } from "../../../shared/ids.ts";
import { silentLog } from "../../../shared/log.ts";
import { systemRandom } from "../../../shared/random.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { LIMIT_MS, until } from "../../until.ts";
import { add, Cluster, POOL, SCHEMA } from "../replica/cluster.ts";

let cluster: Cluster;
let told: HookEvent[];
/** Answer of each `hooks[…]`; default: done. */
let answers: Map<string, (call: HookCall) => HookOutcome | Promise<HookOutcome>>;
let hooked: RoleHooks[];
let rests: boolean;
let cutOff: string | null;
beforeEach(() => {
  cutOff = null;
  [cluster, told, answers, hooked, rests] = [new Cluster(), [], new Map(), [], false];
});
afterEach(async () => {
  for (const hooks of hooked) await hooks.stop();
  await cluster.end();
  expect(cluster.died).toEqual([]);
});

const hook = (name: string, on: readonly HookMoment[], pools: HookConfig["pools"] = null): HookConfig => ({
  name,
  on,
  action: { type: "command", command: [name] },
  timeoutMs: 1000,
  pools,
});
const EVERY = hook("every", ["primary", "fenced", "standby", "offline"]);

const call: CallHook = async (asked) => {
  const { action, event } = asked;
  told.push(event);
  const name = action.type === "command" ? action.command[0] : "";
  return (await answers.get(name)?.(asked)) ?? { type: "done", output: "" };
};

const failing = (output: string) => (): HookOutcome => ({
  type: "failed",
  reason: "it ended with exit code 1",
  output,
});

/** Hangs until the host stops. */
const hanging = ({ signal }: HookCall): Promise<HookOutcome> =>
  new Promise((resolve) => {
    signal.addEventListener("abort", () => resolve({ type: "failed", reason: "the host stops", output: "" }));
  });

async function start(host: string, hooks: readonly HookConfig[], first = false): Promise<Replica> {
  const pool = await cluster.start(host, { first });
  hooksOf(pool, host, hooks).start();
  return pool;
}

function hooksOf(
  pool: Replica,
  host: string,
  hooks: readonly HookConfig[],
  more: Partial<RoleHooksOptions> = {},
): RoleHooks {
  const config = { file: "/etc/hotspare.yaml", cluster: "shop", secret: { env: "KEY" }, hooks };
  const options = {
    call,
    stallMs: () => Number.POSITIVE_INFINITY,
    rests: () => rests,
    clock: systemClock,
    random: systemRandom,
    log: silentLog,
  };
  const made = new RoleHooks({
    self: parseNodeId(host),
    config,
    pool,
    isCutOff: () => cutOff === host,
    ...options,
    ...more,
  });
  hooked.push(made);
  return made;
}

const eventsOf = (host: string): HookMoment[] => told.filter((event) => event.host === host).map(({ event }) => event);

describe("hooks after a change of role", () => {
  it("are not called for a takeover whose schema entry fails", async () => {
    const a = await start("host-a", [], true);
    await until(() => a.serving);
    await a.write(add("x"));
    const b = await cluster.start("host-b", {
      schema: [...SCHEMA, { id: "twice", sql: "insert into entry select * from entry" }],
    });
    const hooks = hooksOf(b, "host-b", [EVERY]);
    hooks.start();
    await until(() => b.report(0).slot === a.report(0).slot);
    await a.stop();
    expect(await cluster.promote(b)).toMatchObject({ outcome: "refused" });
    await until(() => b.fence?.owner === "host-b" && b.report(0).role === "standby");
    await hooks.stop();
    expect(eventsOf("host-b")).toEqual(["standby"]);
  });

  it("are called for the first role, and for a takeover on both sides, with both hosts, the reason and the operator", async () => {
    const a = await start("host-a", [EVERY], true);
    await until(() => eventsOf("host-a").includes("primary"));
    const b = await start("host-b", [EVERY]);
    await a.write(add("x"));
    await until(() => b.fence !== null);
    expect(await cluster.promote(b)).toMatchObject({ outcome: "serving" });
    await until(() => eventsOf("host-a").length === 4 && eventsOf("host-b").length === 2);
    expect(eventsOf("host-a")).toEqual(["standby", "primary", "fenced", "standby"]);
    expect(eventsOf("host-b")).toEqual(["standby", "primary"]);
    expect(told[0]).toMatchObject({
      cluster: "shop",
      pool: "main",
      epoch: null,
      cause: "the host starts",
      previous: null,
    });
    const [primary] = told.filter(({ event, host }) => event === "primary" && host === "host-b");
    expect(primary).toMatchObject({ epoch: 2, previous: "host-a", successor: null, cause: "test", by: "proxy-1" });
    const [fenced] = told.filter(({ event }) => event === "fenced");
    expect(fenced).toMatchObject({ host: "host-a", epoch: 2, previous: "host-a", successor: "host-b" });
    expect(fenced?.cause).not.toBe("");
  });

  it("rest in a copy, also before a handover, and are called for the next change after that", async () => {
    rests = true;
    answers.set("veto", failing("no"));
    const a = await start("host-a", [], true);
    await until(() => a.serving);
    const hooks = hooksOf(a, "host-a", [hook("veto", ["before-handover"]), EVERY]);
    hooks.start();
    const intent = { successor: null, cause: "test", by: "operator", timeoutMs: 1000 };
    expect([await hooks.askBeforeHandover(intent, false), hooks.hasHandoverHooks, told]).toEqual([null, false, []]);
    rests = false;
    expect(await hooks.askBeforeHandover(intent, false)).toContain("veto refuses it");
    const b = await cluster.start("host-b");
    await until(() => b.fence !== null);
    await cluster.promote(b);
    await until(() => eventsOf("host-a").includes("fenced"));
    expect(eventsOf("host-a")).not.toContain("primary");
  });

  it("are not asked before a failover, and cannot delay one", async () => {
    answers.set("veto", failing("no"));
    answers.set("every", hanging);
    const a = await start("host-a", [hook("veto", ["before-handover"])], true);
    const b = await start("host-b", [hook("veto", ["before-handover"]), EVERY]);
    await until(() => a.serving && b.fence !== null);
    expect(await cluster.promote(b)).toMatchObject({ outcome: "serving" });
    expect(b.serving).toBe(true);
    expect(told.map(({ event }) => event)).not.toContain("before-handover");
  });

  it("are called only for their pools and events", async () => {
    const others = hook("others", ["standby", "primary"], [parsePoolId("other")]);
    const own = hook("own", ["primary"], [POOL]);
    const a = await start("host-a", [others, own], true);
    await until(() => a.serving && told.length > 0);
    expect(told.map(({ event }) => event)).toEqual(["primary"]);
  });

  it("are called with the reason when an operator takes the host offline, and when it is back", async () => {
    const a = await start("host-a", [EVERY], true);
    const b = await start("host-b", [EVERY]);
    await until(() => a.serving && b.fence !== null);
    b.setOffline("taken offline by ann: new disks");
    b.setOffline(null);
    await until(() => eventsOf("host-b").length === 3);
    const [, offline, back] = told.filter(({ host }) => host === "host-b");
    expect(offline).toMatchObject({ event: "offline", cause: "taken offline by ann: new disks", successor: "host-a" });
    expect(back).toMatchObject({ event: "standby", previous: null, epoch: 1 });
  });

  it("hear of the end of its term when an operator takes a primary offline", async () => {
    const a = await start("host-a", [EVERY], true);
    const b = await cluster.start("host-b");
    await until(() => a.serving && b.fence !== null);
    a.setOffline("taken offline by ann");
    await cluster.promote(b);
    await until(() => eventsOf("host-a").includes("offline"));
    expect(told.slice(1)).toMatchObject([
      { event: "primary" },
      { event: "fenced", previous: "host-a", cause: "taken offline by ann" },
      { event: "offline", previous: "host-a" },
    ]);
  });

  it("are called when a stopping primary ends its term", async () => {
    const a = await start("host-a", [EVERY], true);
    await until(() => a.serving);
    await a.stop();
    await hooked[0]?.stop();
    expect(eventsOf("host-a").slice(0, 3)).toEqual(["standby", "primary", "fenced"]);
    expect(told[2]).toMatchObject({ cause: "the host stops", previous: "host-a" });
  });
});

describe("hooks before a handover", () => {
  const VETO = hook("veto", ["before-handover"]);
  const LATER = hook("later", ["before-handover"]);

  async function pair(): Promise<{ a: Replica; b: Replica; handover: Handover }> {
    const [a, b] = [await cluster.start("host-a", { first: true }), await cluster.start("host-b")];
    await until(() => a.serving);
    await a.write(add("x"));
    await until(() => b.lsn === a.lsn && b.lsn > 0);
    return { a, b, handover: handoverOf(a, b, hooksOf(a, "host-a", [VETO, LATER])) };
  }

  const ask = { pool: POOL, bootId: "0".repeat(32), to: null, by: "ann", cause: "new disks", dryRun: false };

  it("are asked in the order of the file, and get the name of the successor", async () => {
    const { a, b, handover } = await pair();
    expect(await handover.run(ask)).toMatchObject({ successor: "host-b" });
    expect(told).toMatchObject([
      { event: "before-handover", host: "host-a", epoch: 1, successor: "host-b", cause: "new disks", by: "ann" },
      { event: "before-handover" },
    ]);
    expect([a.serving, b.serving]).toEqual([false, true]);
  });

  it("abort the handover when one fails: nothing changes, later hooks are not asked, and the error names the hook", async () => {
    const { a, b, handover } = await pair();
    answers.set("veto", failing("one\nthe backup runs\n"));
    const reason = "veto refuses it: it ended with exit code 1: the backup runs";
    const { slot } = a.report(0);
    await expect(handover.run(ask)).rejects.toMatchObject({ code: "HS_HANDOVER_REFUSED", details: { reason } });
    await expect(handover.stepDown("taken offline", { force: false })).rejects.toThrow(reason);
    await expect(handover.askHooksBeforeStop("taken offline")).rejects.toThrow(reason);
    expect([a.serving, b.serving, a.report(0).slot, told.length]).toEqual([true, false, slot, 3]);
    await a.write(add("x"));
    answers.clear();
    expect(await handover.run(ask)).toMatchObject({ successor: "host-b" });
  });

  it("are asked when the host stops, but cannot prevent the handover", async () => {
    const { a, b, handover } = await pair();
    answers.set("veto", failing("no"));
    expect(await handover.stepDown("the host stops", { force: true })).toBe(true);
    expect([a.serving, b.serving, told.length]).toEqual([false, true, 2]);
  });

  it("are not asked in a dry run", async () => {
    const { handover } = await pair();
    await handover.run({ ...ask, dryRun: true });
    expect(told).toEqual([]);
  });

  it("do not release a pool when its successor has gone by the time that they agree", async () => {
    const { a, b, handover } = await pair();
    answers.set("later", async () => {
      await b.stop();
      return { type: "done", output: "" };
    });
    await expect(handover.run(ask)).rejects.toMatchObject({ code: "HS_HANDOVER_REFUSED" });
    expect(a.serving).toBe(true);
  });
});

const VAULT_ID = parseVaultId("5".repeat(32));

function handoverOf(pool: Replica, other: Replica, hooks: RoleHooks): Handover {
  const control = { host: "127.0.0.1", port: 1 };
  const self = parseNodeId("host-a");
  const client = clientTo(other);
  const hosts = () => [self, parseNodeId("host-b")].map((id) => ({ id, control }));
  // Generous limits, so that a busy machine does not make the other host ineligible; other tests cover that.
  const fresh = { hangMs: LIMIT_MS, storageFreshMs: LIMIT_MS, maxLagMs: LIMIT_MS };
  const rules = () => ({ ...fresh, vaultId: VAULT_ID, preferred: [], writtenPreferred: [], offline: () => null });
  return new Handover({
    self,
    pool,
    hosts,
    proxies: () => [],
    successors: new SuccessorFinder({ self, hosts, rules, timeoutMs: LIMIT_MS, client, clock: systemClock }),
    takeoverMs: 10_000,
    hooks,
    unrepeatableEnd: () => Promise.resolve(false),
    client,
    clock: systemClock,
    log: silentLog,
  });
}

function clientTo(pool: Replica): PeerClient {
  const report = () => ({
    host: parseNodeId("host-b"),
    bootId: "0".repeat(32),
    vaultId: VAULT_ID,
    version: "test",
    configHash: "c",
    candidate: true,
    mainTickAgeMs: 0,
    probe: { ok: true, ageMs: 0, latencyMs: 1, reason: "" },
    pools: [pool.report(systemClock.monotonicMs())],
  });
  return {
    send: async (name, { body }) => {
      const answer =
        name === "heartbeat"
          ? { report: report() }
          : await pool.promote(body as Parameters<Replica["promote"]>[0], parseNodeId("host-a"));
      return { type: "answer", answer } as PeerResult<typeof name>;
    },
    close: () => undefined,
  };
}

it("a primary without its vault calls fenced, and primary again if it still serves afterwards", async () => {
  await start("host-a", [EVERY], true);
  const last = (): string | undefined => told.at(-1)?.event;
  await until(() => last() === "primary");
  told.length = 0;
  cutOff = "host-a";
  await until(() => last() === "fenced");
  cutOff = null;
  await until(() => last() === "primary");
  expect(told.map(({ event }) => event)).toEqual(["fenced", "primary"]);
});

it("a thread that has stood still before it served, as in a long schema entry, calls no fenced", async () => {
  const a = await start("host-a", [], true);
  await until(() => a.serving);
  const b = await cluster.start("host-b");
  await until(() => b.fence !== null);
  let [aheadMs, looks] = [0, 0];
  const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() + aheadMs };
  const stallMs = (): number => {
    looks += 1;
    return LIMIT_MS;
  };
  // This listener runs before that of the hooks.
  b.on("role", () => (aheadMs = b.state.phase.type === "primary" ? 2 * LIMIT_MS : aheadMs));
  hooksOf(b, "host-b", [EVERY], { clock, stallMs }).start();
  await cluster.promote(b);
  await until(() => eventsOf("host-b").includes("primary"));
  const before = looks;
  await until(() => looks >= before + 2);
  expect(eventsOf("host-b")).toEqual(["standby", "primary"]);
});
