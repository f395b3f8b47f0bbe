/** Tells a balancer whether to send requests to this proxy. */
import type { PoolRelay } from "./pool-relay.ts";
import type { LocalResponse } from "./problem-response.ts";

/** The only path of the public listener that the proxy answers itself. */
export const HEALTH_PATH = "/.well-known/hotspare/health";

/** Requests wait while a host takes over, so that alone is no reason to send them elsewhere. */
export function balancerHealth(relays: readonly PoolRelay[], isStopping: boolean): LocalResponse {
  const isReady = !isStopping && (relays.length === 0 || relays.some(({ hasChance }) => hasChance));
  const reason = isStopping ? "this proxy is stopping" : "no host has served for longer than requests wait";
  const body = `${JSON.stringify(isReady ? { ready: true } : { ready: false, reason })}\n`;
  return {
    status: isReady ? 200 : 503,
    fields: {
      "content-type": "application/json",
      "content-length": String(Buffer.byteLength(body)),
      "cache-control": "no-store",
    },
    body,
  };
}
