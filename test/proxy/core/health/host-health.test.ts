import { describe, expect, it } from "vitest";
import { failoverSettings } from "../../../../proxy/core/health/timing.ts";
import { TUNING } from "../../../tuning.ts";
import { A, B, fence, primary, report, RULES, World } from "../world.ts";

const probes = (world: World, host = A): string[] =>
  world.effects.flatMap((effect) =>
    "host" in effect && effect.host === host && effect.type !== "abandon" ? [effect.type] : [],
  );

describe("a host", () => {
  it("is unknown, neither up nor down, before it was heard", () => {
    expect(new World().verdict(A)).toBe("unknown");
  });

  it("is down when both addresses refuse connections twice, 10 ms apart, as after a kill", () => {
    const world = new World().atWork().failed(A, "refused").dataFailed(A, "refused");
    expect(world.verdict(A)).toBe("suspect: refused");
    world.nowMs += 10;
    world.failed(A, "refused");
    expect(world.verdict(A)).toBe("down: refused");
  });

  it("is not down when it refuses two connections within a moment, which may be one event", () => {
    const world = new World().atWork().failed(A, "refused").dataFailed(A, "refused");
    world.nowMs += 2;
    expect(world.failed(A, "refused").dataFailed(A, "refused").verdict(A)).toBe("suspect: refused");
  });

  it("is not down at once when only its control address refuses connections", () => {
    const world = new World().atWork().failed(A, "refused");
    world.nowMs += 20;
    world.failed(A, "refused").tell({ type: "dataAnswered", host: A, sentMs: world.nowMs });
    expect(world.verdict(A)).toBe("suspect: refused");
    for (let index = 0; index < 8; index++) world.after(100).failed(A, "refused");
    expect(world.verdict(A)).toBe("down: refused");
  });

  it("is down when its data address refuses connections twice, however well it answers heartbeats", () => {
    const world = new World().atWork().dataFailed(A, "refused");
    world.nowMs += 20;
    world.tell({ type: "probeAnswered", host: A, sentMs: world.nowMs, report: primary(A, 1) }).dataFailed(A, "refused");
    expect(world.verdict(A)).toBe("down: data-unreachable");
  });

  it("is down after three unanswered probes in a row and three intervals, as during a pause", () => {
    const world = new World().atWork();
    const seen = [0, 250, 500, 750].map((sentMs) => {
      world.tell({ type: "probeFailed", host: A, sentMs: 1000 + sentMs, kind: "timeout" });
      world.after(250);
      return world.verdict(A);
    });
    expect(seen).toEqual(["suspect: timeout", "suspect: timeout", "down: missed", "down: missed"]);
  });

  it("is only suspect after many unanswered probes within less than three intervals", () => {
    const world = new World().atWork();
    for (let index = 0; index < 10; index++) {
      world.nowMs += 20;
      world.failed(A, "timeout");
    }
    expect(world.verdict(A)).toBe("suspect: timeout");
  });

  it.each(["rejected", "invalid"] as const)(
    'is never down while its answers are "%s", because a process is there',
    (kind) => {
      const world = new World().atWork();
      for (let index = 0; index < 20; index++) world.after(250).failed(A, kind);
      expect(world.verdict(A)).toBe(`suspect: ${kind}`);
    },
  );

  it("is down when its main thread has not ticked for the limit", () => {
    const world = new World().heard(A, primary(A, 1, { mainTickAgeMs: 9999 }));
    expect(world.verdict(A)).toBe("up");
    world.nowMs += 1;
    expect(world.heard(A, primary(A, 1, { mainTickAgeMs: 10_000 })).verdict(A)).toBe("down: hung");
  });

  it("is up again after two answers in a row and one of its data address", () => {
    const world = new World().atWork().dead(A);
    world.after(250).heard(A, primary(A, 1));
    expect(world.verdict(A)).toBe("down: refused");
    world.after(250).heard(A, primary(A, 1));
    expect(world.verdict(A)).toBe("up");
  });

  it("is not alive by an answer to a probe that was sent before the newest failure", () => {
    const world = new World().atWork();
    const before = world.nowMs;
    world.nowMs += 5;
    world.failed(A, "refused").dataFailed(A, "refused");
    world.tell({ type: "probeAnswered", host: A, sentMs: before, report: primary(A, 1) });
    expect(world.verdict(A)).toBe("suspect: refused");
  });

  it("may refuse connections during its time of grace for a restart", () => {
    const graced = failoverSettings({ ...TUNING, health: { ...TUNING.health, graceMs: 2000 } });
    const world = new World({ ...RULES, settings: graced }).atWork().dead(A);
    expect(world.verdict(A)).toBe("suspect: refused");
    world.after(1900).failed(A, "refused").dataFailed(A, "refused");
    expect(world.verdict(A)).toBe("suspect: refused");
    world.after(100).failed(A, "refused").dataFailed(A, "refused");
    expect(world.verdict(A)).toBe("down: refused");
  });

  it("is not down for probes that this proxy missed while it was itself away", () => {
    const world = new World().atWork();
    const sentMs = world.nowMs + 10;
    world.nowMs += 60_000;
    for (let index = 0; index < 5; index++)
      world.tell({ type: "probeFailed", host: A, sentMs: sentMs + index, kind: "timeout" });
    expect(world.verdict(A)).toBe("up");
  });
});

describe("the probes of a proxy", () => {
  it("are sent every interval, even if the last one is unanswered", () => {
    const world = new World();
    world.after(1000);
    expect(probes(world).filter((type) => type === "probe")).toHaveLength(4);
  });

  it("reach standbys and data addresses less often while the primary is well, and every host once it is not", () => {
    const world = new World().atWork();
    const work = (): void => {
      for (let second = 0; second < 4; second++) world.after(1000).tell({ type: "used" }).heard(A, primary(A, 1));
    };
    work();
    world.effects = [];
    work();
    const count = (host: typeof A, type: string): number => probes(world, host).filter((one) => one === type).length;
    expect([count(A, "probe"), count(A, "probeData"), count(B, "probe"), count(B, "probeData")]).toEqual([16, 4, 4, 1]);
    world.effects = [];
    world.after(300).failed(A, "timeout");
    expect(count(B, "probe")).toBe(1);
  });

  it("reach the primary less often while no client uses the cluster, and at once with the next request or record", () => {
    const world = new World().atWork();
    const probed = (ms: number): number => {
      world.effects = [];
      for (let passedMs = 0; passedMs < ms; passedMs += 500) world.after(500).heard(A, primary(A, 1));
      return probes(world, A).filter((type) => type === "probe").length;
    };
    probed(12_000);
    expect(probed(4000)).toBe(4);
    world.nowMs += 300;
    world.tell({ type: "used" });
    expect(probes(world, A)).toContain("probe");
    expect(probed(4000)).toBe(16);
    probed(12_000);
    world.heard(A, report(A, { role: "primary", serving: true, fence: fence(A, 1), slot: 99 }));
    expect(probed(4000)).toBe(16);
  });

  it("find a paused primary even while no client uses the cluster, and a resting proxy does not count as paused", () => {
    const world = new World().atWork();
    for (let second = 0; second < 15; second++) world.after(1000).heard(A, primary(A, 1));
    for (let passedMs = 0; passedMs < 3000; passedMs += 250) {
      world
        .after(250)
        .failed(A, "timeout")
        .heard(B, report(B, { fence: fence(A, 1), slot: 12 }));
    }
    expect(world.verdict(A)).toBe("down: missed");
  });

  it("are sent at once after a failed request, once for many failures, and the host is not down for that alone", () => {
    const world = new World().atWork();
    world.nowMs += 100;
    for (let index = 0; index < 1000; index++) world.tell({ type: "trafficFailed", host: A });
    expect(probes(world)).toEqual(["probe", "probeData"]);
    expect(world.verdict(A)).toBe("up");
  });

  it("reach a dead host only every interval, although it refuses each one", () => {
    const world = new World().atWork().dead(A);
    world.effects = [];
    for (let ms = 0; ms < 2000; ms += 1) {
      const seen = world.effects.length;
      world.nowMs += 1;
      world.tell({ type: "tick" });
      const asked = world.effects.slice(seen).filter((effect) => "host" in effect && effect.host === A);
      if (asked.some(({ type }) => type === "probe")) world.failed(A, "refused");
      if (asked.some(({ type }) => type === "probeData")) world.dataFailed(A, "refused");
    }
    expect(probes(world).filter((type) => type === "probe")).toHaveLength(8);
  });

  it("confirm a refused connection 10 ms later, at both addresses", () => {
    const world = new World().atWork();
    world.nowMs += 100;
    world.failed(A, "refused");
    world.effects = [];
    world.nowMs += 9;
    expect(probes(world.tell({ type: "tick" }))).toEqual([]);
    world.nowMs += 1;
    expect(probes(world.tell({ type: "tick" }))).toEqual(["probe", "probeData"]);
  });

  it("are sent more often while a host is suspect", () => {
    const world = new World().atWork();
    world.failed(A, "timeout");
    world.effects = [];
    for (let index = 0; index < 250; index++) {
      world.nowMs += 1;
      world.tell({ type: "tick" });
    }
    expect(probes(world).filter((type) => type === "probe").length).toBeGreaterThan(2);
  });
});

describe("a host that has been down for some seconds", () => {
  /** Returns how many heartbeats it gets in ten seconds, each of which fails in this way. */
  function heartbeats(kind: "timeout" | "refused"): number {
    const world = new World().atWork();
    const fail = (): World => world.after(50).failed(A, kind).dataFailed(A, kind);
    for (let ms = 0; ms < 6000; ms += 50) fail();
    world.effects = [];
    for (let ms = 0; ms < 10_000; ms += 50) fail();
    return probes(world).filter((type) => type === "probe").length;
  }

  it("is probed once a second if it answers late, so that an overloaded one can catch up", () => {
    expect(heartbeats("timeout")).toBe(10);
  });

  it("is probed as often as ever if it refuses connections", () => {
    expect(heartbeats("refused")).toBe(40);
  });
});

it.each([
  [16, 2000, "down: missed"],
  [99, 2000, "suspect: timeout"],
  [99, 10_000, "down: missed"],
])("a primary that opens %i pools, and is silent for %i ms, is %s", (length, silentMs, verdict) => {
  const world = new World().atWork();
  world.heard(A, { ...primary(A, 1), opening: Array.from({ length }, (_, at) => `new-${at}`) });
  for (let passedMs = 0; passedMs < silentMs; passedMs += 250) world.after(250).failed(A, "timeout");
  expect(world.verdict(A)).toBe(verdict);
});

it.each([
  [["new"], 2000, "suspect: timeout"],
  [["new"], 5000, "down: missed"],
  [[], 2000, "down: missed"],
])("a primary that opens %j, was late once, and is silent for %i ms, is %s", (opening, silentMs, verdict) => {
  const world = new World().atWork().after(250).failed(A, "timeout").after(50);
  world.heard(A, { ...primary(A, 1), opening });
  for (let passedMs = 0; passedMs < silentMs; passedMs += 250) world.after(250).failed(A, "timeout");
  expect(world.verdict(A)).toBe(verdict);
});

it.each([
  [{ entriesMs: 39_000 }, 2000, "suspect: timeout"],
  [{ role: "taking-over", entriesMs: 39_000 }, 2000, "suspect: timeout"],
  [{ role: "taking-over", entriesMs: 39_000 }, 10_000, "down: missed"],
  [{ role: "taking-over", work: { what: "runs schema entry first", forMs: 900 } }, 2000, "suspect: timeout"],
  [{ role: "taking-over", work: { what: "runs schema entry first", forMs: 900 } }, 10_000, "down: missed"],
  [{ untried: "it still tries schema entry long" }, 2000, "suspect: timeout"],
  [{ untried: "it still tries schema entry long" }, 10_000, "down: missed"],
  [{ entriesMs: 50 }, 2000, "down: missed"],
  [{ entriesMs: 39_000, role: "primary", serving: true }, 2000, "down: missed"],
] as const)("a host with the schema entries %j that is silent for %i ms is %s", (entry, silentMs, verdict) => {
  const world = new World().atWork();
  world.heard(B, report(B, { fence: fence(A, 1), ...entry }));
  for (let passedMs = 0; passedMs < silentMs; passedMs += 250) world.after(250).failed(B, "timeout");
  expect(world.verdict(B)).toBe(verdict);
});

it.each([
  [2000, "suspect: timeout"],
  [6000, "down: missed"],
])("a host that has just finished a long schema entry, and is silent for %i ms, is %s", (silentMs, verdict) => {
  const world = new World().atWork();
  const work = { what: "runs schema entry long", forMs: 50_000 };
  world.after(1).heard(B, report(B, { fence: fence(B, 2), role: "taking-over", work }));
  world.after(250).heard(B, primary(B, 2));
  for (let passedMs = 0; passedMs < silentMs; passedMs += 250) world.after(250).failed(B, "timeout");
  expect(world.verdict(B)).toBe(verdict);
});

it.each([
  { serving: true, forMs: 17_000, silentMs: 2000, verdict: "suspect: timeout" },
  { serving: true, forMs: 17_000, silentMs: 6000, verdict: "down: missed" },
  { serving: true, forMs: 1000, silentMs: 2000, verdict: "down: missed" },
  { serving: false, forMs: 17_000, silentMs: 2000, verdict: "down: missed" },
])(
  "a host whose program has started for $forMs ms (serving: $serving), and which is silent for $silentMs ms, is $verdict",
  ({ serving, forMs, silentMs, verdict }) => {
    const world = new World().atWork();
    const { pools, ...rest } = serving ? primary(B, 2) : report(B);
    world.after(1).heard(B, { ...rest, pools: [{ ...pools[0]!, program: { state: "starts", forMs } }] });
    for (let passedMs = 0; passedMs < silentMs; passedMs += 250) world.after(250).failed(B, "timeout");
    expect(world.verdict(B)).toBe(verdict);
  },
);

it.each([
  [16, "down: missed"],
  [99, "suspect: timeout"],
])("a host with %i pools that was wrongly down once, and is silent for 2 s again, is %s", (length, verdict) => {
  const world = new World().atWork();
  const report = primary(A, 1);
  const others = Array.from({ length: length - 1 }, (_, at) => ({ ...report.pools[0]!, pool: `other-${at}` }));
  const silence = (): string => {
    for (let passedMs = 0; passedMs < 2000; passedMs += 250) world.after(250).failed(A, "timeout");
    return world.verdict(A);
  };
  expect(silence()).toBe("down: missed");
  for (let count = 0; count < 3; count += 1)
    world.after(50).heard(A, { ...report, pools: [...report.pools, ...others] });
  expect(silence()).toBe(verdict);
});
