/** What the page tells of the past, from the core's own events. */
import { expect, test } from "vitest";
import { AS_IF_CUT_OFF } from "../../../proxy/status/address-status.ts";
import { happenings } from "../../../proxy/admin/page/happenings.ts";
import type { ChangeEvent } from "../../../proxy/core/change-events.ts";
import { eventText } from "../../../proxy/status/event-text.ts";
import { followed } from "../../pictures/screens.ts";
import { A, B, fence, MAIN, report, World } from "../core/world.ts";

const eventsOf = (world: World): readonly ChangeEvent[] =>
  world.effects.flatMap((effect) => (effect.type === "event" ? [effect.event] : []));

const told = (world: World): readonly string[] =>
  happenings(eventsOf(world).map((event, number) => ({ number, atMs: number, event }))).map(({ text }) => text);

test("the history shows a takeover with the lost and the new primary, its duration and its cause, newest first", () => {
  const world = followed();
  world.effects = [];
  world.dead(A).after(20);
  const serving = { role: "primary", serving: true, fence: fence(B, 2) } as const;
  world.heard(B, report(B, serving));
  const texts = told(world);
  expect(texts.at(-1)).toBe("host-a is down: it refuses connections, so its process has ended");
  expect(texts[0]).toMatch(/^host-b serves main in epoch 2, \d+ ms after the first sign of trouble$/);
});

test("the history does not say that a host has ended which this proxy has never heard", () => {
  const texts = told(new World().failed(A, "timeout").after(10).dead(A));
  expect(texts).toContain("host-a has not answered since this proxy started");
  expect(texts.join()).not.toContain("its process has ended");
});

test("the history says in words that a host has given its pool up", () => {
  const event = { type: "pool", pool: MAIN, from: "serving", state: "waiting", cause: "not serving: primary" };
  expect(eventText(event as ChangeEvent).text).toBe("main is not served: its last host has stopped serving it");
});

const decided = { type: "decided", revision: 1, offline: [], maintenance: null, exported: [], alone: [] } as const;
const logged = (...events: readonly (readonly [atMs: number, event: ChangeEvent])[]) =>
  happenings(events.map(([atMs, event], number) => ({ number, atMs, event }))).map(({ text }) => text);

test("the history shows what each decision changed, and not the sum of all", () => {
  const texts = logged(
    [0, { ...decided, offline: ["host-b"] }],
    [1, { ...decided, revision: 2, offline: ["host-b"], maintenance: "disks" }],
    [2, { ...decided, revision: 3 }],
    [3, { ...decided, revision: 4 }],
  );
  expect(texts).toEqual([
    "an operator changed the cluster (revision 4)",
    "host-b is back online; a maintenance (disks) has ended (revision 3)",
    "a maintenance (disks) begins (revision 2)",
    "host-b is offline (revision 1)",
  ]);
});

test("the history calls a forgotten pool forgotten, and not attached", () => {
  const texts = logged([0, { ...decided, exported: ["main"] }], [1, { ...decided, revision: 2, forgotten: ["main"] }]);
  expect(texts[0]).toBe("main is forgotten (revision 2)");
});

test("the history shows the interruption of a pool only if it lasted long", () => {
  const gone = { type: "pool", pool: MAIN, from: "serving", state: "waiting", cause: null } as const;
  const served = { type: "served", pool: MAIN, host: B, epoch: 2, phases: null } as const;
  expect(logged([0, gone], [300, served])).toEqual(["host-b serves main in epoch 2"]);
  expect(logged([0, gone], [3000, served])).toHaveLength(2);
});

test("the history says what may have made a large commit without a request", () => {
  const commit = { lsn: 118, atMs: 0, host: A, request: null, what: "changed 72 rows of member", size: 72 };
  expect(logged([0, { type: "large-commit", pool: MAIN, ...commit }])).toEqual([
    "main: a worker, undo, or another write without a request changed 72 rows of member (LSN 118)",
  ]);
});

test("the history shows an address that no proxy has, with the reason if this machine knows it", () => {
  const lost = { type: "address", address: "10.0.0.100", from: A, holder: null } as const;
  expect(logged([0, { ...lost, reason: "the interface eth0 is not connected" }])).toEqual([
    "no proxy has the address 10.0.0.100. This machine cannot have it: the interface eth0 is not connected",
  ]);
  expect(logged([0, { ...lost, reason: null }])).toEqual(["no proxy has the address 10.0.0.100"]);
  expect(logged([0, { ...lost, reason: AS_IF_CUT_OFF }])).toEqual([
    `it is not known which proxy has the address 10.0.0.100: ${AS_IF_CUT_OFF}`,
  ]);
});
