import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { standardAppSettings } from "../../../host/app/app-settings.ts";
import { loadApp } from "../../../host/runtime/load-app.ts";
import { clientAddress, RateLimiter } from "../../../host/spaces/http/authorization.ts";
import { HandClock } from "../replica/hand-clock.ts";
import { startStandaloneApp } from "../app/http/standalone-app.ts";

const RATE = { requests: 10, burst: 5, waitMs: 30_000 };

describe("the rate limit", () => {
  it("never refuses a client that kept to it when sending, however long and in whatever order requests arrive", async () => {
    const gapsMs = fc.array(fc.record({ gapMs: fc.nat(400), waitedMs: fc.nat(RATE.waitMs) }), { maxLength: 400 });
    await fc.assert(
      fc.property(gapsMs, (gaps) => {
        const client = new RateLimiter();
        let nowMs = 0;
        const arrivals = gaps.flatMap(({ gapMs, waitedMs }) => {
          nowMs += gapMs;
          return client.take("a", { ...RATE, waitMs: 0 }, nowMs) === 0 ? [nowMs + waitedMs] : [];
        });
        const host = new RateLimiter();
        return arrivals.sort((a, b) => a - b).every((atMs) => host.take("a", RATE, atMs) === 0);
      }),
    );
  });

  it("holds in the long run, and tells after how long there is room", () => {
    const limiter = new RateLimiter();
    const takeAll = (nowMs: number): number => {
      for (let count = 0; ; count++) if (limiter.take("a", RATE, nowMs) > 0) return count;
    };
    expect([takeAll(0), takeAll(0), takeAll(1000)]).toEqual([305, 0, 10]);
    const waitMs = limiter.take("a", RATE, 1000);
    expect(Math.round(waitMs)).toBe(100);
    expect([limiter.take("a", RATE, 1000 + waitMs), limiter.take("b", RATE, 1000)]).toEqual([0, 0]);
  });

  it("remembers a limited number of a million callers", () => {
    const limiter = new RateLimiter();
    let most = 0;
    for (let caller = 0; caller < 1_000_000; caller++) {
      limiter.take(`address ${caller}`, RATE, 0);
      most = Math.max(most, limiter.size);
    }
    expect(most).toBeLessThanOrEqual(100_000);
  });

  it("refuses with status 429 and a time to wait, and does not count what a proxy sends again", async () => {
    const clock = new HandClock();
    const rate = { requests: 1, burst: 2, waitMs: 0 };
    const app = await startStandaloneApp(await loadApp("spaces", "/"), {
      clock,
      settings: () => ({ ...standardAppSettings(), rate }),
    });
    const get = async (address: string, headers = {}) =>
      await app.fastify.inject({ url: "/openapi.json", headers: { "x-forwarded-for": address, ...headers } });
    const statuses = async (...addresses: string[]) => {
      const found: number[] = [];
      for (const address of addresses) found.push((await get(address)).statusCode);
      return found;
    };
    expect(await statuses("10.0.0.1", "10.0.0.1", "10.0.0.1", "10.0.0.2")).toEqual([200, 200, 429, 200]);
    const refused = await get("10.0.0.1");
    expect([refused.json<{ code: string }>().code, refused.headers["retry-after"]]).toEqual(["HS_RATE_LIMIT", "1"]);
    expect((await get("10.0.0.1", { "hotspare-attempt": "2" })).statusCode).toBe(200);
    await clock.pass(1000);
    expect(await statuses("10.0.0.1", "10.0.0.1")).toEqual([200, 429]);
    await app.close();
  });
});

describe("the address that the rate limit counts", () => {
  it.each([
    ["10.0.0.1", "10.0.0.1"],
    ["2001:db8:1:2:3:4:5:6", "2001:db8:1:2"],
    ["2001:db8::6", "2001:db8:0:0"],
    ["::ffff:10.0.0.1", "10.0.0.1"],
    ["::1", "0:0:0:0"],
  ])("for %s is %s", (ip, counted) => {
    expect(clientAddress({ ip })).toBe(counted);
  });
});
