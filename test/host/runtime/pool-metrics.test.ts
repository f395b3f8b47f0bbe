import { expect, it } from "vitest";
import { HostMetrics } from "../../../host/runtime/pool-metrics.ts";
import type { Space } from "../../../shared/vault/vault.ts";
import { systemClock } from "../../../shared/system-clock.ts";

it("a host that cannot measure the room of its vault shows no figure, because 0 would raise an alert", async () => {
  const metrics = new HostMetrics(systemClock);
  let space: Space | null = { freeBytes: 7, freeInodes: 8 };
  metrics.watchSpace(() => space);
  const shown = async (): Promise<unknown> =>
    (await metrics.register.getMetricsAsJSON()).find(({ name }) => name === "hotspare_vault_free_bytes")?.values;
  expect(await shown()).toMatchObject([{ value: 7 }]);
  space = null;
  expect(await shown()).toEqual([]);
});
