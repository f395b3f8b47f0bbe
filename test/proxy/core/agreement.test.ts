/** Three proxies, of which this one is the first: its decisions alone, and with the opinions of the others. */
import { describe, expect, it } from "vitest";
import { worksElsewhere } from "../../../proxy/core/failover/pool-view.ts";
import { takeoverNotice } from "../../../proxy/notify/notices-of.ts";
import { parseNodeId, type NodeId } from "../../../shared/ids.ts";
import type { Answer, PoolObservation } from "../../../shared/wire/messages.ts";
import { gossipRules } from "../../../proxy/core/gossip/gossip-state.ts";
import type { Rules } from "../../../proxy/core/step.ts";
import { findings } from "../../../proxy/status/findings/findings.ts";
import { statusOf } from "../admin/status-of.ts";
import { TUNING } from "../../tuning.ts";
import { account, content, ORIGINS } from "./accounts.ts";
import { A, B, bootOf, C, fence, MAIN, primary, report, RULES, SETTINGS, World } from "./world.ts";

const [P1, P2, P3] = ORIGINS as [NodeId, NodeId, NodeId];
const COUNCIL: Rules = { ...RULES, self: P1, proxies: ORIGINS, gossip: gossipRules({ ...TUNING, proxies: ORIGINS }) };

interface Sight {
  readonly host: NodeId;
  readonly verdict: "up" | "down";
  readonly reason?: string | null;
}

class Council extends World {
  #versions = 0;

  constructor(self: NodeId = P1, proxies = ORIGINS) {
    super({ ...COUNCIL, self, proxies, gossip: gossipRules({ ...TUNING, proxies }) });
  }

  /** Another proxy reports its observation of the pool. */
  says(proxy: NodeId, more: Partial<PoolObservation>, hosts: readonly Sight[] = []): this {
    const pool: PoolObservation = {
      pool: MAIN,
      fence: fence(A, 1),
      epoch: 1,
      primary: A,
      opinion: "well",
      cause: null,
      seenAtMs: null,
      ordered: null,
      ...more,
    };
    const seen = hosts.map((sighting) => ({ reason: null, ...sighting }));
    const told = content({ pools: [pool], hosts: seen });
    const beat = ++this.#versions;
    const observation = account(proxy, 1 + ORIGINS.indexOf(proxy), beat, { beat, content: told });
    return this.tell({ type: "gossipHeard", from: proxy, observations: [observation], digest: [] });
  }

  lost(proxy: NodeId): this {
    return this.says(proxy, { opinion: "lost", cause: "refused" });
  }

  votes(host: NodeId, verdict: Answer<"vote">["verdict"], id: string | null = fence(A, 1).id): this {
    const answer = { verdict, reason: "as told", stillMs: 3000 };
    return this.tell({ type: "voteAnswered", pool: MAIN, host, fence: id, answer });
  }

  asked(): string[] {
    return this.effects.flatMap((effect) => (effect.type === "askVote" ? [effect.host] : []));
  }

  /** Returns this proxy's own observation, as the others receive it. */
  own(): PoolObservation {
    const { gossip } = this.state;
    return gossip.known.get(gossip.self)!.content!.pools[0]!;
  }

  /** Both other proxies are silent. */
  alone(): this {
    const { suspectMs } = COUNCIL.gossip.bounds;
    for (let ms = 0; ms <= suspectMs; ms += 250) this.after(250).atWork();
    return this;
  }
}

const atWork = (self?: NodeId): Council => new Council(self).atWork().says(P2, {}).says(P3, {}).atWork();

describe("a host that this proxy could not reach as a standby, and that becomes the next primary,", () => {
  const told = (): Council =>
    atWork()
      .dead(C)
      .after(1000)
      .heard(B, report(B, { fence: fence(C, 2), slot: 12 }));

  it("gets no vote against it for earlier failures", () => {
    const world = told();
    expect(world.own()).toMatchObject({ fence: fence(C, 2), opinion: "waiting" });
    world.heard(C, primary(C, 2)).after(250).heard(C, primary(C, 2));
    expect(world.own()).toMatchObject({ opinion: "well", primary: C });
    expect(world.take()).toEqual([]);
  });

  it("gets a vote against it when it stays unreachable for the full time again", () => {
    const world = told();
    world.after(SETTINGS.failures * SETTINGS.intervalMs - 1);
    expect(world.own().opinion).toBe("waiting");
    expect(world.after(1).own()).toMatchObject({ opinion: "lost", cause: "refused" });
  });
});

describe("a primary that only this proxy cannot reach", () => {
  it("is not replaced, however long", () => {
    const world = atWork().dead(A);
    for (let s = 0; s < 30; s++) world.after(500).says(P2, {}).says(P3, {}).dead(A);
    expect(world.take()).toEqual([]);
    expect(world.route()).toBe("none");
    expect(world.own()).toMatchObject({ opinion: "lost", cause: "refused" });
  });

  it("is served again when it is reached again", () => {
    const world = atWork().dead(A);
    world.after(20).heard(A, primary(A, 1)).after(20).heard(A, primary(A, 1));
    expect(world.route()).toBe("host-a 1");
    expect(world.own().opinion).toBe("well");
  });
});

describe("a proxy that reaches no host", () => {
  const missed: Partial<PoolObservation> = { opinion: "lost", cause: "missed" };
  const none = [A, B, C].map((host) => ({ host, verdict: "down" as const, reason: "missed" }));
  const allBut = (up: NodeId) =>
    none.map((sighting) => (sighting.host === up ? { host: up, verdict: "up" as const, reason: null } : sighting));
  /** Loses every probe of the primary until it is down. */
  const silent = (world: Council): Council => {
    for (let at = 0; at <= SETTINGS.failures; at++) world.after(SETTINGS.intervalMs).failed(A, "timeout");
    return world;
  };

  it("has no vote against the primary", () => {
    const world = silent(atWork());
    expect(world.verdict(A)).toBe("down: missed");
    expect(world.says(P2, missed, none).take()).toEqual([]);
    expect(world.says(P2, missed, allBut(C)).take()).toEqual(["host-b deposes 1"]);
  });

  it("orders no takeover, even if the other hosts have been silent for a shorter time", () => {
    const world = silent(atWork()).failed(B, "timeout").failed(C, "timeout");
    expect(world.own()).toMatchObject(missed);
    expect(world.says(P2, missed, allBut(C)).take()).toEqual([]);
    expect(world.heard(C, report(C, { fence: fence(A, 1), slot: 11 })).take()).toEqual(["host-c deposes 1"]);
  });

  it("leaves its vote to a standby that has looked at the vault", () => {
    const world = silent(atWork()).says(P2, missed, none).says(P3, {}, []);
    expect(world.asked()).toContain(B);
    expect(world.votes(B, "down").votes(C, "down").take()).toEqual(["host-b deposes 1"]);
  });
});

describe("a dead primary", () => {
  it("is replaced as soon as a second proxy agrees, with both votes in the order", () => {
    const world = atWork().dead(A);
    expect(world.take()).toEqual([]);
    world.lost(P2);
    expect(world.view().order?.votes).toMatchObject([{ by: P1 }, { by: P2 }, { by: P3, verdict: "against: well" }]);
    expect(world.take()).toEqual(["host-b deposes 1"]);
    expect(world.own().ordered).toBe(B);
  });

  it("is replaced by the second proxy only after the turn of the first one", () => {
    const world = atWork(P2).dead(A).lost(P1);
    expect(world.take()).toEqual([]);
    world.after(SETTINGS.orderGapMs - 50);
    expect(world.take()).toEqual([]);
    world.atWork().tell({ type: "dataFailed", host: A, sentMs: world.nowMs, kind: "refused" });
    const later = atWork(P2).dead(A).lost(P1);
    later.after(SETTINGS.orderGapMs);
    expect(later.take()).toEqual(["host-b deposes 1"]);
  });

  it("is left to the proxy that has ordered already, until the takeover has taken too long", () => {
    const world = atWork(P2).dead(A).says(P1, { opinion: "lost", cause: "refused", ordered: C });
    const keep = (): Council => {
      world.heard(B, report(B, { fence: fence(A, 1), slot: 12 })).heard(C, report(C, { fence: fence(A, 1), slot: 11 }));
      return world.dead(A).says(P1, { opinion: "lost", cause: "refused", ordered: C });
    };
    for (let ms = 0; ms < SETTINGS.takeoverMs - 500; ms += 250) keep().after(230);
    expect(world.take()).toEqual([]);
    expect(world.view().state).toBe("taking-over");
    for (let ms = 0; ms < 1500; ms += 250) keep().after(230);
    expect(world.take()).toEqual(["host-b deposes 1"]);
  });

  it("is left to the first proxy again when its successor is dead, too", () => {
    const world = atWork(P2).dead(A).says(P1, { opinion: "lost", cause: "refused", ordered: B });
    for (let ms = 0; ms < 2 * SETTINGS.orderGapMs; ms += 250)
      world.after(250).says(P1, { opinion: "lost", cause: "refused", ordered: B });
    world.heard(C, report(C, { fence: fence(B, 2), slot: 13 }));
    world.says(P1, { fence: fence(B, 2), opinion: "lost", cause: "refused" });
    world.dead(B).heard(C, report(C, { fence: fence(B, 2) }));
    expect(world.take()).toEqual([]);
    for (let ms = 0; ms < SETTINGS.orderGapMs; ms += 250)
      world
        .after(250)
        .heard(C, report(C, { fence: fence(B, 2) }))
        .says(P1, { fence: fence(B, 2), opinion: "lost" });
    expect(world.take()).toEqual(["host-c deposes 2"]);
  });

  it("is not replaced by votes on another fence", () => {
    const world = atWork().dead(A).says(P2, { opinion: "lost", cause: "refused", fence: null });
    expect(world.take()).toEqual([]);
  });

  it("is probed at once when another proxy reports it as down", () => {
    const world = atWork();
    world.nowMs += 20;
    world.says(P2, { opinion: "lost", cause: "refused" }, [{ host: A, verdict: "down" }]);
    expect(world.effects.filter(({ type }) => type === "probe")).toEqual([
      { type: "probe", host: A, bootId: bootOf(A) },
    ]);
  });
});

describe("a new primary that another proxy has reported", () => {
  it("is asked at once, and gets requests only after its own answer", () => {
    const world = atWork();
    world.nowMs += 20;
    world.says(P2, { fence: fence(B, 2), epoch: 2, primary: B });
    expect(world.effects.flatMap((effect) => (effect.type === "probe" ? [effect.host] : []))).toContain(B);
    expect(world.view().fence?.epoch).toBe(1);
    expect(world.route()).toBe("host-a 1");
    world.heard(B, primary(B, 2));
    expect(world.route()).toBe("host-b 2");
  });
});

describe("a proxy that sees the takeover of another proxy's order", () => {
  const served = (world: World): string[] =>
    world.effects.flatMap((effect) =>
      effect.type === "event" && effect.event.type === "served" ? [`${effect.event.host} ${effect.event.epoch}`] : [],
    );

  it("waits for the answer of the new primary, and then reports it", () => {
    const world = atWork(P2).dead(A).says(P1, { opinion: "lost", cause: "refused", ordered: B });
    expect(world.view().state).toBe("taking-over");
    world.effects = [];
    world.says(P1, { fence: fence(B, 2), epoch: 2, primary: B }).says(P3, { fence: fence(B, 2), epoch: 2, primary: B });
    expect(world.view().state).toBe("waiting");
    expect(served(world)).toEqual([]);
    world.heard(B, primary(B, 2));
    expect(served(world)).toEqual(["host-b 2"]);
  });

  it.each([
    [{}, 1],
    [{ isHandedOver: true }, 0],
  ] as const)("tells people of it, unless the new primary reports a handover: %j", (more, count) => {
    const world = atWork(P2)
      .dead(A)
      .heard(B, report(B, { role: "primary", serving: true, fence: fence(B, 2), ...more }));
    const notices = world.effects.flatMap((effect) =>
      effect.type === "event" && effect.event.type === "served" ? (takeoverNotice(effect.event, A) ?? []) : [],
    );
    expect(notices).toHaveLength(count);
  });

  it.each([
    ["the same host goes on in its term", A, 2, 0],
    ["the same host serves again after a restart", A, 3, 0],
    ["another host has taken over", B, 3, 1],
  ] as const)(
    "tells people nothing false if it has missed the primary since its start, and %s",
    (_, host, epoch, count) => {
      const world = new World();
      for (let step = 0; step < 100 && world.view().incident === null; step += 1)
        world
          .after(250)
          .heard(B, report(B, { fence: fence(A, 2) }))
          .failed(A, "timeout");
      expect(world.view().incident).not.toBeNull();
      for (let times = 0; times < 5; times += 1) world.after(50).heard(host, primary(host, epoch));
      const events = world.effects.flatMap((effect) =>
        effect.type === "event" && effect.event.type === "served" ? [effect.event] : [],
      );
      expect(events).toHaveLength(1);
      expect(events.flatMap((event) => takeoverNotice(event, undefined) ?? [])).toHaveLength(count);
    },
  );

  it("does not blame the last host that served for the failure of one that was taking over", () => {
    const world = new World().atWork().dead(A).heard(B, primary(B, 3));
    const reasons = world.effects.flatMap((effect) =>
      effect.type === "event" && effect.event.type === "served"
        ? (takeoverNotice(effect.event, A, 1)?.detail ?? [])
        : [],
    );
    expect(reasons).toEqual([expect.stringMatching(/^The reason: another host, which had it in between, /)]);
  });

  it("reports the new primary even if it never doubted the old one", () => {
    const world = atWork(P2);
    world.heard(B, primary(B, 2));
    expect(served(world)).toEqual(["host-b 2"]);
  });
});

describe("a primary that distrusts its own clock", () => {
  it("is replaced only after the damping time when there were many takeovers in a minute", () => {
    const world = new World().atWork();
    const takeovers = Array.from({ length: 10 }, () => world.nowMs);
    world.state = { ...world.state, pools: new Map([[MAIN, { ...world.view(), takeoversMs: takeovers }]]) };
    const keep = (): World => {
      world.heard(A, primary(A, 1, { quarantined: "its clock is off" }));
      return world.heard(B, report(B, { fence: fence(A, 1), slot: 12 }));
    };
    for (let ms = 0; ms < SETTINGS.dampMs - 250; ms += 250) keep().after(250);
    expect(world.take()).toEqual([]);
    keep().after(250);
    keep().after(250);
    expect(world.take()).toEqual(["host-b deposes 1"]);
  });
});

describe("the last proxy of three", () => {
  const last = (): Council => atWork().alone().dead(A).after(250);

  it("asks the standbys, and orders a takeover when one has seen the vault stand still", () => {
    const world = last();
    expect(world.take()).toEqual([]);
    world.after(250);
    expect(world.asked()).toEqual([B, C]);
    world.votes(B, "down");
    expect(world.take()).toEqual([]);
    world.votes(C, "unsure");
    expect(world.view().order?.votes).toMatchObject([{ by: P1 }, { by: B, standsFor: P2 }]);
    expect(world.take()).toEqual(["host-b deposes 1"]);
  });

  it("orders no takeover while a standby sees changes in the vault", () => {
    const world = last().after(250).votes(B, "down").votes(C, "alive");
    expect(world.take()).toEqual([]);
    world.votes(C, "unsure");
    expect(world.take()).toEqual(["host-b deposes 1"]);
  });

  it("does not call itself cut off while it hears another proxy, and advises no restart for another pool", () => {
    const world = last().after(5000).votes(B, "alive");
    const seen = statusOf(world, world.nowMs, COUNCIL);
    const proxies = seen.proxies.map((one) => (one.id === P2 ? { ...one, health: "up" as const } : one));
    const pools = seen.pools.flatMap((one) => [one, { ...one, id: `${one.id}-2`, trouble: null }]);
    const shown = findings({ ...seen, proxies, pools });
    expect(shown[0]?.headline).toBe("The primary of main works, but does not answer here.");
    expect(JSON.stringify(shown)).not.toMatch(/systemctl|This machine is cut off/);
  });

  it("says that it is cut off while a standby sees the primary at work, and advises no restart", () => {
    const world = last().after(5000).votes(B, "alive");
    const shown = () => findings(statusOf(world, world.nowMs, COUNCIL));
    expect(shown()[0]?.headline).toBe("This machine is cut off from the primary of main.");
    expect(JSON.stringify(shown())).not.toMatch(/systemctl|No host serves/);
    expect(shown()[0]?.lines?.[0]?.mend).toMatch(
      /Only if clients reach .*: hotspare failover --pool main --to host-b$/,
    );
    // That standby has fallen silent, too.
    world.after(SETTINGS.voteFreshMs);
    expect(shown()[0]?.headline).toBe("No host serves.");
  });

  it("does not take itself for cut off when a standby has only just found the last record of a dead primary", () => {
    const answer = { verdict: "alive", reason: "the journal grows", stillMs: 0, signAgeMs: 3500 } as const;
    const world = last()
      .after(3000)
      .tell({ type: "voteAnswered", pool: MAIN, host: B, fence: fence(A, 1).id, answer });
    expect(worksElsewhere(world.view())).toBe(false);
    expect(worksElsewhere(world.after(3000).votes(B, "alive").view())).toBe(true);
  });

  it("does not wait for a standby that does not answer", () => {
    const world = last().after(250).votes(B, "down");
    expect(world.take()).toEqual([]);
    world.after(SETTINGS.intervalMs);
    expect(world.take()).toEqual(["host-b deposes 1"]);
  });

  it("does not count an old vote, or one on another fence", () => {
    const world = last().votes(B, "alive").after(SETTINGS.voteFreshMs).votes(C, "down", fence(B, 2).id);
    expect(world.take()).toEqual([]);
    world.votes(B, "unsure").votes(C, "down");
    expect(world.take()).toEqual(["host-b deposes 1"]);
  });

  it("does not ask the standbys while the other proxies live", () => {
    const world = atWork().dead(A);
    for (let ms = 0; ms < 3000; ms += 250) world.after(230).says(P2, {}).says(P3, {}).dead(A);
    expect(world.asked()).toEqual([]);
  });
});

describe("the third proxy of six, with half of them dead,", () => {
  it("orders a takeover after the turns of the first two, with a valid vote of a standby", () => {
    const six = [...ORIGINS, ...["proxy-4", "proxy-5", "proxy-6"].map((id) => parseNodeId(id))];
    const world = new Council(P3, six);
    const others = (opinion: Partial<PoolObservation>): Council => world.says(P1, opinion).says(P2, opinion);
    const { suspectMs } = world.rules.gossip.bounds;
    for (let ms = 0; ms <= suspectMs; ms += 250) others({}).after(250).atWork();
    const lost = { opinion: "lost", cause: "refused" } as const;
    others(lost).dead(A);
    const orders: string[] = [];
    for (let turn = 0; turn < 100 && orders.length === 0; turn += 1) {
      const asked = world.asked();
      orders.push(...world.take());
      for (const host of asked) world.votes(parseNodeId(host), "down");
      others(lost).after(50);
      if (turn % 5 === 0) world.heard(B, report(B, { fence: fence(A, 1), slot: 12 })).failed(A, "refused");
    }
    expect(orders).toEqual(["host-b deposes 1"]);
  });
});

describe("a host that has just returned", () => {
  const back = (): World => {
    const world = new World().atWork().dead(B);
    world
      .after(250)
      .atWork()
      .heard(B, report(B, { fence: fence(A, 1), slot: 12 }));
    return world.heard(B, report(B, { fence: fence(A, 1), slot: 12 }));
  };

  it("is no candidate before it was up for long enough", () => {
    const world = back();
    expect(world.verdict(B)).toBe("up");
    world.dead(A);
    expect(world.take()).toEqual(["host-c deposes 1"]);
  });

  it("is a candidate afterwards", () => {
    const world = back();
    for (let ms = 0; ms < SETTINGS.stableMs; ms += 250) world.after(250).atWork();
    world.dead(A);
    expect(world.take()).toEqual(["host-b deposes 1"]);
  });

  it("is a candidate as soon as it is up if it starts beside the proxy", () => {
    const world = new World().heard(A, primary(A, 1)).dead(B);
    expect(world.verdict(B)).toBe("down: refused");
    const standby = report(B, { fence: fence(A, 1), slot: 12 });
    world.heard(B, standby).after(250).heard(B, standby).dead(A);
    expect(world.take()).toEqual(["host-b deposes 1"]);
  });

  it("is awaited for that time when it is the only candidate", () => {
    const world = back().dead(C).dead(A);
    expect(world.take()).toEqual([]);
    for (let ms = 0; ms < SETTINGS.stableMs; ms += 250)
      world.after(250).heard(B, report(B, { fence: fence(A, 1), slot: 12 }));
    expect(world.take()).toEqual(["host-b deposes 1"]);
  });
});
