/** A data plane with one real host at its listening address. */
import { Registry } from "prom-client";
import type { PoolConfig } from "../../../shared/config/settings/config.ts";
import type { Clock } from "../../../shared/clock.ts";
import { parseNodeId } from "../../../shared/ids.ts";
import { sameSockets, systemSockets } from "../../../shared/net/sockets.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { DataPlane } from "../../../proxy/relay/data-plane.ts";
import { BOOT_ID } from "./plane.ts";
import type { Address } from "../../../shared/net/address.ts";

const HOST = parseNodeId("host-a");

export interface LonePlane {
  readonly plane: DataPlane;
  readonly address: Address;
  /** Returns how often a request to the host failed. */
  readonly troubles: () => number;
}

export async function startLonePlane(
  host: Address,
  pools: readonly PoolConfig[],
  clock: Clock = systemClock,
  epoch = 1,
): Promise<LonePlane> {
  let troubles = 0;
  const plane = new DataPlane({
    settings: {
      pools,
      addresses: new Map([[HOST, host]]),
      exported: [],
      lingerMs: 50,
      finishMs: 50,
      trust: [],
      accessLog: false,
    },
    bootId: BOOT_ID,
    clock,
    sockets: sameSockets(systemSockets),
    register: new Registry(),
    logTimeMs: () => 0,
    // Like a proxy: it probes the host, which answers that it is healthy.
    onUse: () => undefined,
    onHostError: () => {
      troubles += 1;
      systemClock.after(1, () => plane.onHostAlive(HOST, systemClock.monotonicMs()));
    },
    logAccess: () => undefined,
    logInvalidResponse: () => undefined,
    logPoison: () => undefined,
  });
  const address = await plane.listen({ host: "127.0.0.1", port: 0 });
  for (const { id } of pools) plane.setRoute(id, { host: HOST, epoch });
  return { plane, address, troubles: () => troubles };
}
