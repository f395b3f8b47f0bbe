/** What a proxy knows of the host behind it when the proxies choose who has a floating address. */
import { expect, it } from "vitest";
import { serviceOf } from "../../../proxy/addresses/service-of.ts";
import { parsePoolId } from "../../../shared/ids.ts";
import type { HostReport } from "../../../shared/wire/reports.ts";
import { A, B, C, fence, primary, report, RULES, SELF, World } from "../core/world.ts";

type Probe = HostReport["probe"];

const SERVING = { serving: 1 };
const LATE = { ok: false, latencyMs: 1, reason: "a write has not returned for more than 2000 ms" };

/** Returns the service of a proxy whose primary has just reported this. */
function serviceWith(probe: Probe): ReturnType<typeof serviceOf> & { readonly nowMs: number } {
  const world = new World().atWork().after(20_000);
  world.heard(A, primary(A, 1, { probe }));
  return { ...serviceOf(world.state, SELF, SERVING, { data: null }, []), nowMs: world.nowMs };
}

it("a proxy whose primary writes has a writer", () => {
  const { writer, nowMs } = serviceWith({ ok: true, ageMs: 300, latencyMs: 1 });
  expect(writer).toEqual({ writes: true, wroteMs: nowMs - 300 });
});

it("a proxy whose primary cannot write knows since when, although it still sends requests there", () => {
  const { writer, nowMs, someRouted } = serviceWith({ ...LATE, ageMs: 2500 });
  expect([writer, someRouted]).toEqual([{ writes: false, wroteMs: nowMs - 2500 }, true]);
});

it("a proxy whose primary can only read the vault has a writer, because it would learn that it was deposed", () => {
  const { writer, nowMs } = serviceWith({ ok: false, ageMs: 60_000, latencyMs: 1, reason: "EROFS", readable: true });
  expect(writer).toEqual({ writes: true, wroteMs: nowMs });
});

it("a proxy is worse off than others when its primary could not write for long, and not for a moment", () => {
  const allRouted = [2500, 10_000].map((ageMs) => serviceWith({ ...LATE, ageMs }).allRouted);
  expect(allRouted).toEqual([true, false]);
});

it("a proxy without a primary has no writer", () => {
  expect(serviceOf(new World().state, SELF, SERVING, { data: null }, [])).toMatchObject({
    writer: null,
    someRouted: false,
  });
});

it("a proxy whose certificate hosts refuse has no route for addresses, although its heartbeats go on", () => {
  const { state } = new World().atWork();
  const reason = "tls.data.cert: the certificate of CN=m expired on 2026-01-01T00:00:00.000Z";
  const expired = { ...state, own: { ...state.own, certificates: [{ reason, isRejected: true }] } };
  const routedWith = (ca: string | null): readonly boolean[] => {
    const { someRouted, allRouted } = serviceOf(expired, SELF, SERVING, { data: { cert: "c", key: "k", ca } }, []);
    return [someRouted, allRouted];
  };
  // Without a CA hosts ask for no certificate.
  expect([routedWith("ca.crt"), routedWith(null)]).toEqual([
    [false, false],
    [true, true],
  ]);
});

it.each(["expired on", "is not valid before"])(
  "a proxy whose certificate for clients %s a date is worse off only than a living one with a valid certificate",
  (how) => {
    const { state } = new World().atWork();
    const reason = `tls.public.cert: the certificate of CN=m ${how} 2026-01-01T00:00:00.000Z`;
    const own = { ...state.own, certificates: [{ reason, isRejected: true }] };
    const beside = (content: object, isSilent = false): readonly boolean[] => {
      const peers = [{ proxy: SELF, isSilent, content: content as never }];
      const { someRouted, someServed, allRouted } = serviceOf({ ...state, own }, SELF, SERVING, { data: null }, peers);
      expect(someServed).toBe(allRouted);
      return [someRouted, allRouted];
    };
    expect([beside(state.own), beside(state.own, true), beside(own)]).toEqual([
      [true, false],
      [true, true],
      [true, true],
    ]);
  },
);

it("a proxy without a primary counts only on hosts that it reaches, and that write to the vault", () => {
  const world = new World().atWork().dead(A).dead(C);
  const prospect = (): string => serviceOf(world.state, SELF, SERVING, { data: null }, []).prospect;
  const takingOver = { fence: fence(A, 1), takingOver: true };
  expect(prospect()).toBe("standby");
  world.after(1).heard(B, report(B, takingOver));
  expect(prospect()).toBe("takeover");
  world.after(1).heard(B, report(B, takingOver, { probe: { ...LATE, ageMs: 2500 } }));
  expect(prospect()).toBe("none");
});

it("a proxy knows that it is outvoted when a host takes over that it has long lost", () => {
  const world = new World().atWork().dead(A).dead(C).after(3000);
  world.heard(B, report(B, { fence: fence(C, 2) }));
  expect(serviceOf(world.state, SELF, SERVING, { data: null }, []).prospect).toBe("outvoted");
});

it("a proxy that learns of a new pool first is not ready, but as fit for addresses as before", () => {
  const added = RULES.pools.map((rules) => ({ ...rules, pool: parsePoolId("added") }));
  const { state } = new World().atWork().configure({ pools: [...RULES.pools, ...added] });
  expect(serviceOf(state, SELF, SERVING, { data: null }, [])).toMatchObject({ allRouted: false, usedRouted: true });
});

it.each([
  [1, true],
  [2, false],
])("a proxy that first hears of a pool during its takeover %i is fit for addresses: %s", (epoch, usedRouted) => {
  const pool = parsePoolId("other");
  const world = new World().atWork().configure({ pools: [...RULES.pools, { ...RULES.pools[0]!, pool }] });
  world.after(1).heard(B, report(B, { pool, role: "taking-over", takingOver: true, fence: fence(B, epoch) }));
  expect(serviceOf(world.state, SELF, SERVING, { data: null }, [])).toMatchObject({ usedRouted });
});

/** Host B serves a second pool. */
function withOtherPool(): World {
  const pool = parsePoolId("other");
  const world = new World().atWork().configure({ pools: [...RULES.pools, { ...RULES.pools[0]!, pool }] });
  return world.after(1).heard(B, report(B, { pool, role: "primary", serving: true, fence: fence(B, 2) }));
}

it.each([
  [20_000, "lost", false, true],
  [3000, "lost", false, false],
  [20_000, "well", false, false],
  [20_000, "lost", true, false],
])(
  "a proxy that has lacked one of two pools for %i ms, beside one that finds it %s (silent: %s), is fit for addresses: %s",
  (ms, opinion, isSilent, usedRouted) => {
    const { state } = withOtherPool().dead(C).dead(A);
    const peers = [{ proxy: SELF, isSilent, content: { pools: [{ pool: RULES.pools[0]?.pool, opinion }] } as never }];
    const service = serviceOf({ ...state, seenMs: state.seenMs + ms }, SELF, SERVING, { data: null }, peers);
    expect(service).toMatchObject({ allRouted: false, usedRouted });
  },
);

it.each([
  [1, true],
  [null, false],
])(
  "a proxy that rejects one of two primaries, which has expired at %s, is fit for addresses: %s",
  (expiredMs, usedRouted) => {
    const { state } = withOtherPool();
    const hosts = new Map(state.hosts).set(A, { ...state.hosts.get(A)!, rejectedMs: 1, expiredMs });
    expect(serviceOf({ ...state, hosts }, SELF, SERVING, { data: null }, [])).toMatchObject({
      allRouted: false,
      usedRouted,
    });
  },
);

it("a reloaded proxy counts the time for which its old process has lacked a pool", () => {
  const { state } = withOtherPool().dead(C).dead(A);
  const { pool } = RULES.pools[0]!;
  const peers = [{ proxy: SELF, isSilent: false, content: { pools: [{ pool, opinion: "lost" }] } as never }];
  const earlier = new Map([[pool, state.seenMs - 20_000]]);
  const { usedRouted, waiting } = serviceOf(state, SELF, { ...SERVING, earlier }, { data: null }, peers);
  expect([usedRouted, waiting]).toEqual([true, earlier]);
});

it("a proxy whose CA has expired is unfit for addresses before a handshake has failed", () => {
  const { state } = new World().atWork();
  const reason = "tls.control.ca, tls.data.ca: the certificate of CN=ca expired on 2026-01-01T00:00:00.000Z";
  const expired = { ...state, own: { ...state.own, certificates: [{ reason, isRejected: true }] } };
  expect(serviceOf(expired, SELF, SERVING, { data: { cert: "c", key: "k", ca: "a" } }, []).usedRouted).toBe(false);
});

it.each([
  ["lost", true],
  ["well", false],
])(
  "a proxy that gets a former pool back, which another one finds %s, is fit for addresses: %s",
  (opinion, usedRouted) => {
    const pool = parsePoolId("former");
    const world = new World().atWork().configure({ pools: [...RULES.pools, { ...RULES.pools[0]!, pool }] });
    world.after(1).heard(B, report(B, { pool, fence: fence(B, 7) }));
    const peers = [{ proxy: SELF, isSilent: false, content: { pools: [{ pool, opinion }] } as never }];
    expect(serviceOf(world.state, SELF, SERVING, { data: null }, peers)).toMatchObject({ usedRouted });
  },
);
