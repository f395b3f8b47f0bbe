/** What a route tells Hotspare in its Fastify `config`: `{ config: { hotspare: { once: true } } }`. */
import type { IncomingMessage } from "node:http";
import type { FastifyRequest, RouteOptions } from "fastify";
import { POOL_HEADER } from "../../shared/wire/headers.ts";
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

/** Returns what is wrong with the rules of a route; `null`: nothing. No error, because plugins have options of their own. */
export function misplacedRule(route: RouteOptions): string | null {
  const { config = {}, method, url } = route;
  const rules: unknown = route.config?.hotspare ?? {};
  const isWrong =
    typeof rules !== "object" ||
    Object.entries(rules ?? {}).some(([name, value]) => name !== "once" || typeof (value ?? false) !== "boolean");
  const isMisspelt = Object.keys(config).some((name) => name !== "hotspare" && /^hot[-_]?spare$/i.test(name));
  return isWrong || isMisspelt || "once" in config || "once" in route || "hotspare" in route
    ? `${String(method)} ${url} may run twice. Write { config: { hotspare: { once: true } } }`
    : null;
}

/** Begins the path of the requests that a host sends to itself at its start. No code of a user sees them. */
export const WARM_UP = "/.warm-up/";

/** A proxy names the pool in each request of a client. */
export const isWarmUp = ({ url = "", headers }: IncomingMessage): boolean =>
  url.startsWith(WARM_UP) && headers[POOL_HEADER] === undefined;
