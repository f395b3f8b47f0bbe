import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { parseNodeId, type NodeId } from "../../../../shared/ids.ts";
import { peerStateOf } from "../../../../proxy/core/gossip/gossip.ts";
import { gossipRules } from "../../../../proxy/core/gossip/gossip-state.ts";
import { compareVersions, type ObservationContent } from "../../../../proxy/core/gossip/observation.ts";
import { TUNING } from "../../../tuning.ts";
import { account, accounts, content, ORIGINS } from "../accounts.ts";
import { GossipWorld } from "../gossip-world.ts";
import { hex } from "../../fake-host.ts";
import { A } from "../world.ts";

const [P1, P2, P3] = ORIGINS as [NodeId, NodeId, NodeId];
const rules = gossipRules({ ...TUNING, proxies: ORIGINS });
const down: ObservationContent = content({ hosts: [{ host: A, verdict: "down", reason: "refused" }] });
const up: ObservationContent = content({ hosts: [{ host: A, verdict: "up", reason: null }] });

function meeting(): GossipWorld {
  const world = new GossipWorld(ORIGINS, rules);
  for (const proxy of ORIGINS) world.saw(proxy, up);
  for (let round = 0; round < 3; round++) world.round();
  return world;
}

const knownBy = (world: GossipWorld, proxy: NodeId, origin: NodeId): ObservationContent | null | undefined =>
  world.state(proxy).known.get(origin)?.content;

describe("the observations of a proxy", () => {
  it("reach the others at once when they change", () => {
    const world = meeting();
    world.saw(P1, down);
    expect(world.sent.map(({ from, peer }) => `${from} ${peer}`)).toEqual(["proxy-1 proxy-2", "proxy-1 proxy-3"]);
    world.settle();
    expect(knownBy(world, P3, P1)).toEqual(down);
  });

  it("wait for the next round when they are not urgent, and are sent once", () => {
    const world = meeting();
    const clocks = [{ node: "host-a", offsetMs: 1, errorMs: 1 }];
    world.saw(P1, { ...up, clocks });
    expect(world.sent).toEqual([]);
    world.round();
    world.round();
    expect(knownBy(world, P2, P1)?.clocks).toEqual(clocks);
    world.nowMs += rules.intervalMs;
    for (const proxy of ORIGINS) world.tell(proxy, { type: "tick" });
    expect(world.sent.flatMap(({ observations }) => observations)).toEqual([]);
  });

  it("reach a proxy that only a third one can reach", () => {
    const world = meeting();
    const isCut = ({ from, peer }: { from: NodeId; peer: NodeId }): boolean =>
      [P1, P2].includes(from) && [P1, P2].includes(peer);
    world.saw(P1, down);
    world.settle(isCut);
    for (let round = 0; round < 3; round++) world.round(isCut);
    expect(knownBy(world, P2, P1)).toEqual(down);
    expect(peerStateOf(world.state(P2), P1, world.nowMs, rules)).toBe("alive");
  });

  it("are ignored when the proxy is not in the configuration", () => {
    const world = meeting();
    const stranger = parseNodeId("proxy-9");
    world.tell(P1, {
      type: "heard",
      from: P2,
      observations: [account(stranger, 1, 1)],
      digest: [account(stranger, 1, 1)],
    });
    expect([...world.state(P1).known.keys()]).toEqual([P1, P2, P3]);
  });

  it("lead to the same result in any order, repeated or with losses (I12)", async () => {
    const told = fc.array(fc.oneof(...ORIGINS.slice(1).map(accounts)), { maxLength: 12 });
    await fc.assert(
      fc.property(told, fc.iterator(fc.nat(), { minLength: Infinity }), (observations, numbers) => {
        const [straight, mixed] = [new GossipWorld(ORIGINS, rules), new GossipWorld(ORIGINS, rules)];
        const hear = (world: GossipWorld, observation: (typeof observations)[number]): void => {
          const before = world.state(P1).known.get(observation.origin as NodeId);
          world.tell(P1, { type: "heard", from: P2, observations: [observation], digest: [] });
          const after = world.state(P1).known.get(observation.origin as NodeId)!;
          if (before) expect(compareVersions(after, before)).toBeGreaterThanOrEqual(0);
        };
        for (const observation of observations) hear(straight, observation);
        const shuffled = [...observations, ...observations]
          .map((observation) => ({ observation, at: numbers.next().value ?? 0 }))
          .sort((a, b) => a.at - b.at);
        for (const { observation } of shuffled) hear(mixed, observation);
        const others = (world: GossipWorld) => ORIGINS.slice(1).map((origin) => world.state(P1).known.get(origin));
        expect(others(mixed)).toEqual(others(straight));
      }),
    );
  });
});

describe("a proxy", () => {
  it.each([
    ["greater", hex(9), 1],
    ["lower", hex(0), 2],
  ])("is believed at once after a restart, though its versions begin again, with a %s boot id", (_, bootId, life) => {
    const world = meeting();
    for (let change = 0; change < 5; change++) {
      world.saw(P1, change % 2 === 0 ? down : up);
      world.settle();
    }
    world.restart(P1, bootId);
    world.saw(P1, up);
    world.round();
    world.round();
    expect(world.state(P1).known.get(P1)?.incarnation).toBe(life);
    expect(knownBy(world, P2, P1)).toEqual(up);
    expect(knownBy(world, P3, P1)).toEqual(up);
  });

  it("is suspect when it falls silent, then dead, and alive again with its next beat", () => {
    const world = meeting();
    const isCut = ({ from, peer }: { from: NodeId; peer: NodeId }): boolean => from === P1 || peer === P1;
    const seen = [3, 6].map((rounds) => {
      for (let round = 0; round < rounds; round++) world.round(isCut);
      return peerStateOf(world.state(P2), P1, world.nowMs, rules);
    });
    world.round();
    world.round();
    expect([...seen, peerStateOf(world.state(P2), P1, world.nowMs, rules)]).toEqual(["suspect", "dead", "alive"]);
  });

  it("is forgotten after it was dead for the configured time, and sends its observations again if it returns", () => {
    const world = meeting();
    const isCut = ({ from, peer }: { from: NodeId; peer: NodeId }): boolean => from === P1 || peer === P1;
    world.nowMs += rules.forgetMs;
    world.round(isCut);
    expect([P2, P3].map((proxy) => knownBy(world, proxy, P1))).toEqual([null, null]);
    for (let round = 0; round < 3; round++) world.round();
    expect([P2, P3].map((proxy) => knownBy(world, proxy, P1))).toEqual([up, up]);
  });

  it("sends a limited number of messages per round, however many proxies there are", () => {
    const many = Array.from({ length: 100 }, (_, index) => parseNodeId(`proxy-${index + 1}`));
    const world = new GossipWorld(many, gossipRules({ ...TUNING, proxies: many }));
    for (const proxy of many) world.saw(proxy, up);
    world.sent = [];
    world.nowMs += rules.intervalMs;
    world.tell(many[0]!, { type: "tick" });
    expect(world.sent.length).toBeLessThanOrEqual(rules.fanout + 5);
    expect(Math.max(...world.sent.map(({ digest }) => digest.length))).toBeLessThanOrEqual(64);
  });
});
