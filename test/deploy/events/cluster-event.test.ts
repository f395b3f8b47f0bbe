import { expect, test } from "vitest";
import { eventLine, EventDedup, ToldOutages, type ClusterEvent } from "../../../deploy/cli/events/cluster-event.ts";

const event = (more: Partial<ClusterEvent>): ClusterEvent => ({
  atMs: 0,
  source: "proxies",
  by: "proxy-1",
  type: "pool",
  text: "pool main is waiting",
  trouble: true,
  details: {},
  ...more,
});

test("the list of events has an event once although several proxies see it, and again when it happens again", () => {
  const once = new EventDedup();
  expect(once.isNew(event({}))).toBe(true);
  expect(once.isNew(event({ by: "proxy-2", atMs: 40 }))).toBe(false);
  expect(once.isNew(event({ by: "proxy-1", atMs: 50 }))).toBe(true);
  expect(once.isNew(event({ by: "proxy-2", atMs: 60_000 }))).toBe(true);
});

test("the list of events has an operation twice that operators did twice", () => {
  const once = new EventDedup();
  const done = event({ source: "operators", by: "ann" });
  expect([once.isNew(done), once.isNew({ ...done, by: "bob" })]).toEqual([true, true]);
});

test("the text of an event cannot move the cursor by a name from a shared file", () => {
  expect(eventLine(event({ by: "a\u001B[2J" }), false)).not.toContain("\u001B");
  expect(eventLine(event({ text: null }), false)).toBeNull();
});

test("the list of events says once that a pool is served after it has said that it is not", () => {
  const outages = new ToldOutages();
  const common = { atMs: 0, source: "proxies", by: "proxy-1", trouble: false } as const;
  const served = { ...common, type: "served", text: null, details: { pool: "main", host: "host-b" } };
  const lost = { ...common, type: "pool", text: "main is not served", details: { pool: "main", state: "waiting" } };
  const texts = [served, lost, served, served].map((event) => outages.withEnd(event).text);
  expect(texts).toEqual([null, "main is not served", "host-b serves main", null]);
});
