/** The order in which requests are released, with a clock that stands still. */
import { MessageChannel } from "node:worker_threads";
import { describe, expect, it } from "vitest";
import { afterReading } from "../../../../shared/after-reading.ts";
import type { Clock } from "../../../../shared/clock.ts";
import { parseNodeId } from "../../../../shared/ids.ts";
import { PoolGate, type OpenRoute, type ParkedRequest } from "../../../../proxy/relay/request/park-requests.ts";
import { HandClock } from "../../../host/replica/hand-clock.ts";
import { LateClock } from "../../../late-clock.ts";
import { until } from "../../../until.ts";

const STILL: Clock = { monotonicMs: () => 0, wallMs: () => 0, after: () => () => undefined };
const [A, B] = [parseNodeId("host-a"), parseNodeId("host-b")];
const at = (host: OpenRoute["host"], epoch: number): OpenRoute => ({ host, epoch });

/** Stands for a request that was at `last` when that host seemed to die. It calls `settled` at once, or leaves it to the test. */
class Asker implements ParkedRequest {
  readonly went: OpenRoute[] = [];
  readonly #last: OpenRoute | null;
  readonly #endsAtOnce: boolean;
  settled: () => void = () => undefined;

  constructor(last: OpenRoute | null, { endsAtOnce = false } = {}) {
    this.#last = last;
    this.#endsAtOnce = endsAtOnce;
  }

  isSuspectAt(route: OpenRoute | null): boolean {
    return this.#last !== null && !(route?.host === this.#last.host && route.epoch === this.#last.epoch);
  }

  go(route: OpenRoute, settled: () => void): void {
    this.went.push(route);
    this.settled = settled;
    if (this.#endsAtOnce) settled();
  }

  onRejected(): void {
    throw new Error("there is room");
  }
}

const BOUNDS = { requests: 100_000, bytes: 1 << 30, waitMs: 30_000 };
const gone = (askers: readonly Asker[]): number => askers.filter(({ went }) => went.length > 0).length;

async function turns(count: number): Promise<void> {
  for (let turn = 0; turn < count; turn++) await new Promise<void>((resolve) => void afterReading(resolve));
}

function parked(
  count: number,
  last: OpenRoute | null,
  how = {},
): { readonly gate: PoolGate; readonly askers: Asker[] } {
  const gate = new PoolGate(BOUNDS, STILL, 128);
  const askers = Array.from({ length: count }, () => new Asker(last, how));
  for (const asker of askers) gate.enter(asker, 1, 30_000);
  expect(gate.parked).toBe(count);
  return { gate, askers };
}

describe("the queue of waiting requests, when there is a primary again,", () => {
  it.each([null, at(A, 1)])("releases 50,000 that end at once without running out of stack (%j)", (last) => {
    const { gate, askers } = parked(50_000, last, { endsAtOnce: true });
    gate.setRoute(at(B, 2));
    expect([gone(askers), gate.parked]).toEqual([50_000, 0]);
  });

  it("releases those from a dead host one by one", () => {
    const { gate, askers } = parked(10, at(A, 1));
    gate.setRoute(at(B, 2));
    for (let count = 1; count <= 10; count++) {
      expect(gone(askers)).toBe(count);
      askers[count - 1]!.settled();
    }
  });

  it("releases all without waiting for a response when their host goes on serving", async () => {
    const { gate, askers } = parked(100, at(A, 1));
    gate.setRoute(at(A, 1));
    await turns(100);
    expect(gone(askers)).toBe(100);
  });

  it("releases a limited number at once", async () => {
    const { gate, askers } = parked(300, at(A, 1));
    const others = Array.from({ length: 300 }, () => new Asker(null));
    for (const other of others) gate.enter(other, 1, 30_000);
    gate.setRoute(at(A, 1));
    await turns(600);
    expect(gone([...askers, ...others])).toBe(128);
  });

  it("lets the proxy read and beat between slices, also when many slow requests end their turns together", async () => {
    const timers: (() => void)[] = [];
    const after = (_: number, run: () => void) => (timers.push(run), () => undefined);
    const gate = new PoolGate(BOUNDS, { ...STILL, after }, 128);
    const askers = Array.from({ length: 300 }, () => new Asker(null));
    for (const asker of askers) gate.enter(asker, 1, 30_000);
    gate.setRoute(at(B, 2));
    expect(gone(askers)).toBe(8);
    await turns(1);
    expect(gone(askers)).toBe(16);
    await turns(20);
    for (const run of timers.splice(0)) run();
    expect(gone(askers)).toBe(128 + 8);
  });

  it("does not hold back a request that takes the place of an answered one", async () => {
    const { gate, askers } = parked(300, null);
    gate.setRoute(at(B, 2));
    await turns(20);
    for (const asker of askers.slice(0, 128)) asker.settled();
    expect(gone(askers)).toBe(256);
  });
});

describe("a waiting request whose time ends while the proxy does not run", () => {
  it("goes to the new primary if that is already known", async () => {
    const { port1: news, port2: proxy } = new MessageChannel();
    const clock = new LateClock();
    const gate = new PoolGate(BOUNDS, clock, 128);
    const asker = new Asker(null);
    gate.enter(asker, 1, 30_000);
    proxy.on("message", () => gate.setRoute(at(B, 2)));
    news.postMessage("served");
    clock.wake();
    await until(() => asker.went.length === 1);
    proxy.close();
  });
});

it.each(["answers", "holds them"])(
  "a primary that refuses again and again is tried by two requests, and by the others when it %s",
  async (how) => {
    const [clock, route] = [new HandClock(), at(A, 1)];
    const gate = new PoolGate(BOUNDS, clock, 128);
    gate.setRoute(route);
    for (let refusals = 0; refusals < 5; refusals += 1) {
      gate.backOff(route);
      await clock.pass(250);
    }
    gate.backOff(route);
    const askers = Array.from({ length: 8 }, () => new Asker(null));
    for (const asker of askers) gate.enter(asker, 1, 30_000);
    await clock.pass(250);
    expect(gone(askers)).toBe(2);
    if (how === "answers") gate.resetBackoff();
    else await clock.pass(1000);
    await until(() => gone(askers) === 8);
  },
);
