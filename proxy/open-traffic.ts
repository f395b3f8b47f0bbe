/** Creates the part of a proxy that carries requests, from its configuration: in the proxy's own process, or in workers. */
import { Registry } from "prom-client";
import type { Config } from "../shared/config/settings/config.ts";
import type { NodeId } from "../shared/ids.ts";
import { logAccess, logInvalidResponse, logPoison } from "./admin/log-event.ts";
import type { ProxyOptions } from "./proxy-options.ts";
import { DataPlane, type DataPlaneOptions } from "./relay/data-plane.ts";
import type { IssuedTraffic } from "./relay/client/plain-context.ts";
import type { Traffic, TrafficSettings } from "./relay/traffic.ts";

type Own = Pick<DataPlaneOptions, "settings" | "bootId" | "logTimeMs" | "onHostError" | "onUse">;

export function openTraffic(
  { clock, sockets, log, traffic, openFiles, openSpoolFile }: ProxyOptions,
  own: Own,
): Traffic {
  const logged: Pick<DataPlaneOptions, "logAccess" | "logInvalidResponse" | "logPoison"> = {
    logAccess: (entry) => logAccess(log, entry),
    logInvalidResponse: (response) => logInvalidResponse(log, response),
    logPoison: (request) => logPoison(log, request),
  };
  const parts: DataPlaneOptions = {
    ...own,
    ...logged,
    clock,
    sockets,
    openFiles,
    register: new Registry(),
    ...(openSpoolFile && { openSpoolFile }),
  };
  return traffic === undefined ? new DataPlane(parts) : traffic(parts);
}

/** `addresses`: of the hosts' data listeners. */
export function trafficSettings(
  config: Config,
  self: NodeId,
  known: Pick<TrafficSettings, "addresses" | "exported" | "released" | "abandoned"> & {
    issued: IssuedTraffic | undefined;
  },
): TrafficSettings {
  const { pools, takeover, proxies } = config;
  const { trust = [], accessLog = false } = proxies.find(({ id }) => id === self) ?? {};
  const { issued, ...others } = known;
  return {
    ...others,
    ...(issued && { issued }),
    pools,
    lingerMs: takeover.timeoutMs,
    finishMs: takeover.finishMs,
    trust,
    accessLog,
  };
}
