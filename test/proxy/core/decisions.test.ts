/** A proxy follows the operators' decisions: which hosts it may order, which proxies vote, and when it orders none. */
import { describe, expect, it } from "vitest";
import type { Decisions } from "../../../shared/formats/revisions/decisions.ts";
import { NO_DECISIONS } from "../../../shared/formats/revisions/decisions.ts";
import { followsLoss } from "../../../proxy/core/change-events.ts";
import { eventText } from "../../../proxy/status/event-text.ts";
import { A, B, C, fence, MAIN, primary, report, RULES, SELF, World } from "./world.ts";

const BY = { by: "anna", atMs: 0, reason: "disks" };
const out = (...nodes: readonly string[]): Decisions => ({
  ...NO_DECISIONS,
  revision: 1,
  offline: nodes.map((node) => ({ node, ...BY, last: false })),
});
const maintenance = (untilMs: number | null, revision = 1): Decisions => ({
  ...NO_DECISIONS,
  revision,
  maintenance: { ...BY, untilMs },
});

/** Builds a running cluster in which host C has reported the decisions. */
function told(decisions: Decisions, world = new World()): World {
  world.atWork();
  const sentMs = world.nowMs;
  return world.tell({
    type: "probeAnswered",
    host: C,
    sentMs,
    report: report(C, { fence: fence(A, 1), slot: 11 }),
    decisions,
  });
}

/** Until then the standbys answer all the time. */
function alive(world: World, untilMs: number): void {
  while (world.nowMs < untilMs) {
    world.after(Math.min(100, untilMs - world.nowMs));
    world.heard(B, report(B, { fence: fence(A, 1), slot: 12 })).heard(C, report(C, { fence: fence(A, 1), slot: 11 }));
  }
}

describe("a host that an operator has taken offline", () => {
  it("is not ordered to take over, even if it has applied most", () => {
    const world = told(out(B)).dead(A);
    expect(world.take()).toEqual(["host-c deposes 1"]);
  });

  it("leaves the pool waiting when it is the only candidate", () => {
    const world = told(out(B, C)).dead(A);
    expect([world.take(), world.view().state]).toEqual([[], "waiting"]);
  });

  it("is ordered again when it is back online", () => {
    const world = told(out(B));
    const sentMs = world.nowMs;
    const entry = report(B, { fence: fence(A, 1), slot: 12 });
    world.tell({ type: "probeAnswered", host: B, sentMs, report: entry, decisions: { ...NO_DECISIONS, revision: 2 } });
    expect(world.dead(A).take()).toEqual(["host-b deposes 1"]);
  });
});

describe("a maintenance", () => {
  it("prevents every takeover, and is shown as the reason why the pool waits", () => {
    const world = told(maintenance(null)).dead(A).after(60_000);
    expect([world.take(), world.view().state, world.view().incident?.cause]).toEqual([[], "waiting", "refused"]);
  });

  it("ends by itself, and then a due takeover is ordered at once", () => {
    const world = told(maintenance(30_000)).dead(A);
    alive(world, 29_900);
    expect(world.take()).toEqual([]);
    alive(world, 30_100);
    expect(world.take()).toEqual(["host-b deposes 1"]);
  });

  it("lets an order that was sent before go on", () => {
    const world = new World().atWork().dead(A);
    expect(world.take()).toEqual(["host-b deposes 1"]);
    world.tell({
      type: "probeAnswered",
      host: C,
      sentMs: world.nowMs,
      report: report(C, {}),
      decisions: maintenance(null),
    });
    expect(world.view().order?.host).toBe(B);
  });

  it("does not return through a report with an older revision", () => {
    const world = told({ ...NO_DECISIONS, revision: 2 });
    told(maintenance(null, 1), world);
    expect(world.dead(A).take()).toEqual(["host-b deposes 1"]);
  });
});

describe("a proxy that an operator has taken offline", () => {
  const three = { ...RULES, proxies: [SELF, "proxy-2", "proxy-3"] as never };

  it("orders no takeover", () => {
    expect(told(out(SELF)).dead(A).after(60_000).take()).toEqual([]);
  });

  it("has no vote, so that the others decide", () => {
    const world = told(out("proxy-2", "proxy-3"), new World(three)).dead(A);
    expect(world.take()).toEqual(["host-b deposes 1"]);
  });

  it("leaves two of three, which still have to agree", () => {
    const world = told(out("proxy-2"), new World(three)).dead(A);
    expect(world.take()).toEqual([]);
  });
});

it("an order against a host that could not open the pool names that, and not the loss of the primary before it", () => {
  const world = new World().atWork().dead(A);
  const cause = (): string | undefined => [...world.state.pools.values()][0]?.order?.cause;
  expect([world.take(), cause()]).toEqual([["host-b deposes 1"], "refused"]);
  for (let at = 0; at < 12_000 && cause() === "refused"; at += 250)
    world
      .after(250)
      .heard(B, report(B, { role: "fenced", fence: fence(B, 2), unfit: "it could not open the pool" }))
      .heard(C, report(C, { fence: fence(B, 2) }));
  expect([world.take(), cause()]).toEqual([["host-c deposes 2"], "not serving: fenced"]);
});

describe("after a handover by the primary", () => {
  const handsOver = (world: World): World => {
    world.nowMs += 10;
    const left = { role: "fenced", fence: fence(A, 1), unfit: "fenced: switchover", successor: C } as const;
    return world.heard(A, report(A, left));
  };

  it("its successor takes over without an order of the proxy", () => {
    const world = handsOver(new World().atWork()).after(900);
    expect(world.take()).toEqual([]);
    expect(world.heard(C, primary(C, 2)).route()).toBe("host-c 2");
  });

  it("the named successor is ordered when it does not take over in time, even if another host has applied more", () => {
    expect(handsOver(new World().atWork()).after(1500).take()).toEqual(["host-c deposes 1"]);
  });

  it.each([
    ["the named successor is slow, and answers the order of the proxy", C, 0],
    ["another host serves in its place", B, 1],
  ] as const)("the proxy counts failovers rightly when %s", (_, host, count) => {
    const world = handsOver(new World().atWork()).after(1500);
    const answer = { outcome: "serving", fence: fence(host, 2), reason: "", phases: {} } as const;
    const sentMs = world.view().order?.sentMs ?? 0;
    world.effects = [];
    world.tell({ type: "orderAnswered", pool: MAIN, host, sentMs, answer });
    const served = world.effects.flatMap((effect) =>
      effect.type === "event" && effect.event.type === "served" ? [effect.event] : [],
    );
    expect(served.map((event) => followsLoss(event))).toEqual([count === 1]);
    expect(eventText(served[0]!).text.includes("sign of trouble")).toBe(count === 1);
    expect(world.view().takeoversMs).toHaveLength(count);
  });

  it("the loss of a successor counts, although the release before has named the host that takes its place", () => {
    const world = handsOver(new World().atWork()).heard(B, primary(B, 2)).dead(B);
    world.effects = [];
    world.heard(C, primary(C, 3));
    const isLoss = (effect: (typeof world.effects)[number]): boolean =>
      effect.type === "event" && effect.event.type === "served" && followsLoss(effect.event);
    expect(world.effects.filter(isLoss)).toHaveLength(1);
  });

  it("a slow successor that has just restarted, as in an upgrade, gets no rival", () => {
    const restarted = { ...report(C, { fence: fence(A, 1), slot: 11 }), bootId: "c".repeat(31) + "2" };
    const world = new World().atWork().after(10).heard(C, restarted);
    expect(handsOver(world).after(1500).take()).toEqual(["host-c deposes 1"]);
  });

  it("the loss of a successor that has just taken over has a cause of its own", () => {
    const world = handsOver(new World().atWork()).after(1500);
    const cause = (): string | undefined => [...world.state.pools.values()][0]?.incident?.cause;
    expect(cause()).toMatch(/^not serving/);
    world.heard(B, report(B, { fence: fence(C, 2) })).dead(C);
    expect(cause()).toBe("refused");
  });

  it("the next host is ordered at once when the named successor is down", () => {
    const world = new World().atWork().dead(C);
    world.take();
    expect(handsOver(world).take()).toEqual(["host-b deposes 1"]);
  });

  it("a dead primary is replaced at once, whatever it had named", () => {
    const world = handsOver(new World().atWork());
    expect(world.dead(A).take()).toEqual(["host-c deposes 1"]);
  });

  it("a successor from an earlier term has no effect", () => {
    const world = new World().atWork().heard(B, primary(B, 2));
    world
      .heard(C, report(C, { fence: fence(A, 1), successor: C }))
      .heard(A, report(A, { fence: fence(B, 2), slot: 20 }));
    expect(world.dead(B).take()).toEqual(["host-a deposes 2"]);
  });
});
