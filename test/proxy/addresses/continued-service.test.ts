import { expect, it } from "vitest";
import { ContinuedService } from "../../../proxy/addresses/continued-service.ts";
import type { Service, WaitingPools } from "../../../proxy/addresses/service-of.ts";
import { HandClock } from "../../host/replica/hand-clock.ts";

it("a proxy counts a pool as waiting since it lost its route, also when one successor after the other fails", async () => {
  const clock = new HandClock();
  let incidentMs: number | null = clock.monotonicMs();
  const service = (earlier?: WaitingPools): Service =>
    ({ waiting: new Map(incidentMs === null ? [] : [["main", earlier?.get("main") ?? incidentMs]]) }) as never;
  const continued = new ContinuedService({ clock, service });
  continued.now();
  await clock.pass(16_000);
  // Only the proxy that has an order under way keeps its first incident.
  incidentMs = clock.monotonicMs();
  expect(continued.waitedMs).toEqual([["main", 16_000]]);
  incidentMs = null;
  expect(continued.waitedMs).toEqual([]);
  incidentMs = clock.monotonicMs();
  expect(continued.waitedMs).toEqual([["main", 0]]);
});
