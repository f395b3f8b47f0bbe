/** Where no host serves a pool, proxies say for which host they wait and what ends that. */
import { expect, test } from "vitest";
import { findings } from "../../../proxy/status/findings/findings.ts";
import { applyDecision, NO_DECISIONS } from "../../../shared/formats/revisions/decisions.ts";
import type { HostReport } from "../../../shared/wire/reports.ts";
import { statusOf } from "../admin/status-of.ts";
import { A, B, C, fence, report, SETTINGS, World } from "../core/world.ts";

/** After a stop of all nodes: this proxy has never seen the host that served last. */
const allRestarted = (): World => {
  const world = new World();
  for (const host of [B, C]) world.heard(host, report(host, { fence: fence(A, 7) }));
  return world;
};

test("the status names the last primary, and when another host may follow, after a stop of all hosts", () => {
  const world = allRestarted().dead(A);
  const status = statusOf(world);
  expect(status.pools[0]).toMatchObject({ state: "waiting", primary: null, awaits: A });
  expect(status.pools[0]?.trouble).toBe(
    "it waits for host-a, which served it last, in epoch 7. If it does not return, another host may take over in 5 s",
  );
  expect(findings(status)[0]?.detail).toContain("main waits for host-a, which served it last.");
  world.after(2000);
  expect(statusOf(world).pools[0]?.trouble).toMatch(/in 3 s$/);
  world.after(10_000);
  expect(statusOf(world).pools[0]).toMatchObject({ awaits: null });
});

test("the cause of an attached pool's first takeover blames no host that only has the id of its former owner", () => {
  const world = allRestarted().heard(A, report(A, { fence: fence(A, 7) }, { bootId: "8".repeat(32) }));
  for (let ms = 0; ms <= SETTINGS.takeoverMs; ms += 250) {
    world.after(250).heard(A, report(A, { fence: fence(A, 7) }, { bootId: "8".repeat(32) }));
    for (const host of [B, C]) world.heard(host, report(host, { fence: fence(A, 7) }));
  }
  expect(statusOf(world).pools[0]?.trouble).toMatch(/^the proxy has not yet seen any host serve it/);
});

test("no cure starts a last primary that runs, and has not opened the pool yet", () => {
  const world = allRestarted().heard(A, { ...report(A), pools: [], opening: ["main"] });
  const [line] = findings(statusOf(world))[0]?.lines ?? [];
  expect(line).toMatchObject({ text: "pool main is not served: hosts are still opening it" });
  expect(line?.mend).toMatch(/^wait: /);
});

test("the status promises no takeover where no other host could take the pool over", () => {
  const world = new World();
  for (const host of [B, C]) world.heard(host, report(host, { fence: fence(A, 7), unfit: "an older schema" }));
  expect(statusOf(world.dead(A)).pools[0]?.trouble).toBe(
    "it waits for host-a, which served it last, in epoch 7. No other host can take over now",
  );
});

test("the status says that the other hosts only lack a fresh write to the vault", () => {
  const world = new World();
  const probe = { ...report(B).probe, ageMs: 60_000 };
  for (const host of [B, C]) world.heard(host, report(host, { fence: fence(A, 7) }, { probe }));
  expect(statusOf(world.dead(A)).pools[0]?.trouble).toMatch(/take over until it has written to the vault again$/);
});

test("the status says that another host has just come back", () => {
  const world = allRestarted().dead(C).dead(A);
  world.heard(B, report(B, { fence: fence(A, 7) }, { bootId: report(C).bootId }));
  expect(statusOf(world).pools[0]?.trouble).toContain("take over yet: one has just come back");
});

test("the status says during a maintenance for whom a pool waits, and not that proxies agree on a takeover", () => {
  const world = new World().atWork();
  const decided = { by: "kim", atMs: 0, reason: "disks" };
  const decisions = applyDecision(NO_DECISIONS, { type: "maintenance-on", untilMs: null }, decided)!;
  const standby = report(B, { fence: fence(A, 1), slot: 12 });
  world.tell({ type: "probeAnswered", host: B, sentMs: world.nowMs, report: standby, decisions });
  world.dead(A).after(1000);
  expect(world.take()).toEqual([]);
  expect(statusOf(world).pools[0]).toMatchObject({
    state: "waiting",
    awaits: A,
    trouble:
      "it waits for host-a, which served it last, in epoch 1. During the maintenance no other host takes over by itself; hotspare failover --pool main lets one do so",
  });
});

test("the status does not guess the last primary before any host answers", () => {
  expect(statusOf(new World().dead(A)).pools[0]).toMatchObject({
    awaits: null,
    trouble: "no host that answers knows yet which one served it last",
  });
});

test("the status says what to do when the last primary rejects messages", () => {
  const world = allRestarted();
  for (let at = 0; at < 30; at += 1) world.after(1000).failed(A, "rejected");
  expect(statusOf(world).pools[0]).toMatchObject({
    state: "waiting",
    awaits: A,
    trouble: expect.stringMatching(/rejects messages .*hotspare failover --pool main$/),
  });
});

test("the status promises no takeover during a maintenance", () => {
  const decided = { by: "anna", atMs: 1, reason: "new switches" };
  const decisions = applyDecision(NO_DECISIONS, { type: "maintenance-on", untilMs: null }, decided)!;
  const world = allRestarted().dead(A);
  world.tell({ type: "probeAnswered", host: B, sentMs: world.nowMs, report: report(B), decisions });
  const trouble = statusOf(world).pools[0]?.trouble;
  expect(trouble).toContain("it waits for host-a");
  expect(trouble).toContain("During the maintenance no other host takes over by itself");
});

test("the status names the missing host, and no missing votes, where enough proxies agree", () => {
  const world = new World().atWork();
  for (const host of [B, C]) world.heard(host, report(host, { fence: fence(A, 1), unfit: "an older schema" }));
  world.dead(A).after(100);
  expect(statusOf(world).pools[0]?.trouble).toMatch(/1 proxy agrees, but no host can take over now/);
});

test("the status says that the host refuses connections, so that nobody thinks the takeover was refused", () => {
  const world = new World().atWork().dead(A).after(100);
  expect(statusOf(world).pools[0]?.trouble).toMatch(/^its host refuses connections, so its process has ended: 1 proxy/);
});

test("the status does not say that a host refuses connections after its restart", () => {
  const world = new World().atWork();
  const unfit = { fence: fence(A, 1), unfit: "Cannot apply the schema entry b" };
  for (const host of [B, C]) world.heard(host, report(host, unfit));
  world.dead(A).after(100);
  world.heard(A, { ...report(A, unfit), bootId: "f".repeat(32) }).after(100);
  expect(statusOf(world).pools[0]?.trouble).toMatch(/^its host has restarted: /);
});

test("the status counts no votes for a takeover that has been ordered", () => {
  const world = new World().atWork().dead(A).after(100);
  expect(world.take()).toEqual(["host-b deposes 1"]);
  // The supervisor starts the former primary again, while the next one still reads the journal.
  world.heard(B, report(B, { role: "taking-over", takingOver: true, fence: fence(B, 2) }));
  world.heard(A, report(A, { fence: fence(B, 2) })).after(100);
  expect(statusOf(world).pools[0]).toMatchObject({
    state: "taking-over",
    trouble: expect.stringMatching(/has ended: host-b is taking it over$/),
  });
});

test("the status says in words that the host of a pool answers, but does not serve it", () => {
  const world = new World().atWork();
  for (let at = 0; at < 12_000; at += 250) {
    world.after(250);
    for (const host of [A, B, C]) world.heard(host, report(host, { fence: fence(A, 1), unfit: "an older schema" }));
  }
  expect(statusOf(world).pools[0]?.trouble).toMatch(/^its host has stopped serving it: /);
});

test("the status does not say that a host served a pool which it only began to take over", () => {
  const world = new World().atWork();
  for (const newest of [fence(A, 1), fence(B, 2)])
    for (const host of [B, C, A]) world.heard(host, report(host, { fence: newest, unfit: "its entry failed" }));
  expect(statusOf(world).pools[0]?.trouble).toMatch(/host-b,? (?:which )?was the last to begin a takeover/);
});

test("a new pool that its first host takes over has not been served", () => {
  const world = new World().heard(A, report(A, { role: "taking-over", takingOver: true, fence: fence(A, 1) }));
  expect(statusOf(world).pools[0]?.trouble).toContain("host-a, which was the last to begin a takeover");
});

test("the page says that hosts still open a pool, unless they wait for their vault", () => {
  const opening = (probe: HostReport["probe"]): World => {
    const world = new World();
    for (const host of [A, B, C]) world.heard(host, { ...report(host), pools: [], opening: ["main"], probe });
    return world;
  };
  const [found] = findings(statusOf(opening(report(A).probe)));
  expect(found?.steps[0]?.order).toBe("Wait while the hosts open the pools.");
  expect(found?.lines).toMatchObject([{ text: "pool main is not served: hosts are still opening it" }]);
  const without = opening({ ok: false, ageMs: 20_000, latencyMs: 0, reason: "it is not mounted" });
  expect(JSON.stringify(findings(statusOf(without)))).not.toContain("Wait while");
});

test.each([
  [1, false],
  [12, true],
])("the page offers the former application during a long entry with a journal of %i records: %s", (slot, isOffered) => {
  const work = { what: "runs schema entry orders", forMs: 40_000 };
  const world = new World().heard(A, report(A, { fence: fence(A, 1), role: "taking-over", work }));
  world.heard(B, report(B, { fence: fence(A, 1), slot }));
  const found = findings(statusOf(world)).find(({ headline }) => headline === "A host is taking main over.");
  expect(found?.steps[0]?.order).toBe("Wait.");
  expect(JSON.stringify(found).includes("former application")).toBe(isOffered);
});
