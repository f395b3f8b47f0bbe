/** What a route tells Hotspare in its Fastify `config`: `{ config: { hotspare: { once: true } } }`. */
import type { FastifyRequest } from "fastify";
import { wasSentBefore } from "./proxied-request.ts";

export interface RouteRules {
  /**
   * Whether the handler runs at most once for each request. If the connection to the host breaks, the proxy sends the
   * request again; the host then answers `502 HS_OUTCOME_UNKNOWN` without running the handler. Default: `false`.
   */
  readonly once?: boolean;
}

declare module "fastify" {
  interface FastifyContextConfig {
    readonly hotspare?: RouteRules;
  }
}

export const runsOnce = ({ routeOptions }: FastifyRequest): boolean => routeOptions.config.hotspare?.once === true;

/** Returns whether the handler must not run, because an earlier attempt at the request may have run it. */
export const hasRunOnce = (request: FastifyRequest): boolean => runsOnce(request) && wasSentBefore(request);
