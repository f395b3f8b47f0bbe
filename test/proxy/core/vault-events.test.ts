/** What a proxy tells people about a host's writes to the vault. */
import { expect, test } from "vitest";
import { eventText } from "../../../proxy/status/event-text.ts";
import { A, B, fence, primary, report, World } from "./world.ts";

const wrote = { ok: true, ageMs: 0, latencyMs: 2 };
const failed = { ok: false, ageMs: 3000, latencyMs: 2 };
/** What a host reports until its first write has ended. */
const notYet = { ok: false, ageMs: 20, latencyMs: 0 };

/** The same on a machine that is busy with the start. */
const slowly = { ...notYet, ageMs: 4000, untried: true };

const told = (world: World): readonly boolean[] =>
  world.effects.flatMap((effect) =>
    effect.type === "event" && effect.event.type === "vault" ? [effect.event.writes] : [],
  );
const heard = (world: World, probe: typeof wrote & { readonly untried?: boolean }, bootId = "9".repeat(32)): World =>
  world.after(250).heard(B, report(B, { fence: fence(A, 1) }, { probe, bootId }));

test("a proxy reports when a host cannot write to the vault, and when it can again", () => {
  const world = heard(new World().atWork(), wrote);
  world.effects = [];
  expect(told(heard(heard(world, failed), wrote))).toEqual([false, true]);
});

test("a proxy says in words that a pool waits because of its host's vault", () => {
  const event = { type: "pool", pool: "main", state: "waiting", cause: "storage" } as Parameters<typeof eventText>[0];
  expect(eventText(event).text).toBe(
    "main is not served: its last host cannot write to the vault, while another host can",
  );
});

test("a proxy reports no problem of the vault when a host restarts and has not written yet", () => {
  const world = heard(new World().atWork(), wrote);
  world.effects = [];
  expect(told(heard(heard(world, notYet, "8".repeat(32)), wrote, "8".repeat(32)))).toEqual([]);
});

test("a proxy reports no problem of the vault while a host on a busy machine needs seconds for its first write", () => {
  const world = new World();
  expect(told(heard(heard(world, slowly), wrote))).toEqual([]);
});

test("a proxy reports that a host cannot write to the vault if even its first write does not end", () => {
  const world = heard(new World().atWork(), wrote);
  world.effects = [];
  const hangs = { ...slowly, ageMs: 5000, reason: "a write has not returned for more than 2000 ms" };
  expect(told(heard(world, hangs, "8".repeat(32)))).toEqual([false]);
});

test("a proxy does not blame the vault while a host loads a slow application, and has tried no write yet", () => {
  const world = new World();
  expect(told(heard(world, { ...slowly, ageMs: 12_000 }))).toEqual([]);
  expect(told(heard(world, { ...slowly, ageMs: 30_000 }))).toEqual([false]);
});

test("a proxy reports no problem of the vault when a host starts for the first time", () => {
  const world = new World();
  expect(told(heard(heard(world, notYet), wrote))).toEqual([]);
});

test("a proxy does not blame the vault for a host whose main thread stands still", () => {
  const world = heard(new World().atWork(), wrote);
  const stale = (mainTickAgeMs: number): World =>
    world.after(250).heard(B, report(B, { fence: fence(A, 1) }, { probe: { ...wrote, ageMs: 8000 }, mainTickAgeMs }));
  world.effects = [];
  expect(told(stale(7000))).toEqual([]);
  expect(told(stale(5))).toEqual([false]);
});

test("a proxy does not blame the vault for a host that stops, and waits for its last request", () => {
  const world = heard(new World().atWork(), wrote);
  world.effects = [];
  world.after(250).heard(B, report(B, { fence: fence(A, 1), role: "fenced" }, { probe: { ...wrote, ageMs: 8000 } }));
  expect(told(world)).toEqual([]);
});

test("nor does it blame the vault if that host had become a standby before it stopped", () => {
  const world = heard(new World().atWork(), wrote);
  world.effects = [];
  world.after(250).heard(B, report(B, { fence: fence(A, 1) }, { probe: { ...wrote, ageMs: 8000 }, isStopping: true }));
  expect(told(world)).toEqual([]);
});

test.each([
  [{ ...failed, reason: "a write took 2300 ms" }, "a write took 2300 ms"],
  [{ ...wrote, ageMs: 8000 }, "its test write is overdue, as on a busy machine"],
])("a proxy says why a host cannot write, because the host logs only what lasts: %j", (probe, reason) => {
  const world = heard(new World().atWork(), wrote);
  expect(heard(world, probe).effects).toContainEqual({
    type: "event",
    event: { type: "vault", host: B, writes: false, reason },
  });
});

test("a proxy reports once that a primary refuses writes, and once that it accepts them again", () => {
  const world = new World().atWork();
  world.effects = [];
  const serves = { role: "primary", serving: true, fence: fence(A, 1) } as const;
  const full = { ...serves, writesRefused: "HS_VAULT_FULL: no room" };
  for (const entry of [full, full, serves, serves]) world.after(250).heard(A, report(A, entry));
  const events = world.effects.flatMap((effect) =>
    effect.type === "event" && effect.event.type === "writes" ? [effect.event] : [],
  );
  expect(events.map((event) => eventText(event).text)).toEqual([
    "host-a refuses writes to main: HS_VAULT_FULL: no room",
    "host-a accepts writes to main again",
  ]);
});

test("a proxy that was cut off does not tell of a takeover when it finds the same primary again", () => {
  const world = new World().atWork().dead(A);
  world.effects = [];
  for (let round = 0; round < 3; round += 1) world.after(250).heard(A, primary(A, 1));
  const texts = world.effects.flatMap((effect) =>
    effect.type === "event" && effect.event.type === "served" ? [eventText(effect.event).text] : [],
  );
  expect(texts).toEqual([expect.stringMatching(/^host-a still serves main in epoch 1; this proxy had missed it for /)]);
});
