/** A host that takes over, and that a busy machine keeps from answering heartbeats. */
import { expect, it } from "vitest";
import type { HostReport } from "../../../../shared/wire/reports.ts";
import { A, B, C, fence, MAIN, report, World } from "../world.ts";

const works = (): HostReport =>
  report(B, {
    role: "taking-over",
    takingOver: true,
    fence: fence(B, 2),
    work: { what: "runs an entry", forMs: 9000 },
  });

/** The host takes over after the death of the primary, and says this until it falls silent. */
function entering(lastWords: readonly HostReport[]): World {
  const world = new World().atWork().dead(A);
  for (const words of lastWords)
    world
      .after(250)
      .heard(B, words)
      .heard(C, report(C, { fence: fence(B, 2) }));
  return world;
}

function silentFor(ms: number, world: World): World {
  world.take();
  for (let at = 0; at < ms; at += 250)
    world
      .after(250)
      .failed(B, "timeout")
      .heard(C, report(C, { fence: fence(B, 2) }));
  return world;
}

it("a host that misses heartbeats during a schema entry keeps the pool when it answers again", () => {
  const world = silentFor(4500, entering(Array.from({ length: 30 }, works)));
  expect(world.verdict(B)).toBe("down: missed");
  for (let at = 0; at < 10_000; at += 250) world.after(250).heard(B, works());
  expect(world.take()).toEqual([]);
});

it("a host that is silent during a schema entry for longer than a takeover may take is replaced", () => {
  expect(silentFor(10_000, entering([works(), works()])).take()).toEqual(["host-c deposes 2"]);
});

it("a host that has written its fence while it seemed dead gets the time of a takeover to answer", () => {
  const world = new World().atWork().dead(A);
  while (world.view().order?.host !== C)
    world
      .after(250)
      .failed(B, "timeout")
      .heard(C, report(C, { fence: fence(A, 1) }));
  // The next host reads the fence, and says so.
  const answer = { outcome: "refused" as const, reason: "", fence: fence(B, 2), phases: {} };
  world.after(20).tell({ type: "orderAnswered", pool: MAIN, host: C, sentMs: world.view().order!.sentMs, answer });
  expect(silentFor(4500, world).take()).toEqual([]);
  expect(silentFor(5000, world).take()).toEqual(["host-c deposes 2"]);
});

/** Returns the orders while the host applies the journal for that long, beside a standby with this lag. */
function ordersWhileApplying(world: World, ms: number, lagMs: number, slot = 10): readonly string[] {
  const work = { what: "applies the journal", forMs: 0 };
  for (let at = 0; at < ms; at += 250)
    world
      .after(250)
      .heard(B, report(B, { role: "taking-over", takingOver: true, fence: fence(B, 2), lagMs: 1e6, slot, work }))
      .heard(C, report(C, { fence: fence(B, 2), lagMs, slot: 9000 }));
  return world.take();
}

it("a host that applies a long journal keeps the pool until another host has caught up", () => {
  const world = entering([]);
  expect(world.take()).toEqual(["host-b deposes 1"]);
  expect(ordersWhileApplying(world, 60_000, 1e6)).toEqual([]);
  expect(ordersWhileApplying(world, 1000, 0)).toEqual(["host-c deposes 2"]);
});

it("a host that applies the journal has the time of a takeover beside a host that has caught up", () => {
  const world = entering([]);
  world.take();
  expect(ordersWhileApplying(world, 4500, 0)).toEqual([]);
  expect(ordersWhileApplying(world, 1500, 0)).toEqual(["host-c deposes 2"]);
});

it("a host that has applied as much as the others keeps the pool while it opens it", () => {
  const world = entering([]);
  world.take();
  expect(ordersWhileApplying(world, 9000, 0, 9000)).toEqual([]);
});
