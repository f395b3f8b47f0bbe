/**
 * Checks the token and the rate limit before every request to spaces, by method and route, so that every route is
 * protected without code of its own. A token's rights are looked up each time, so a change of the configuration takes
 * effect at once. Long answers check again with `isStillAllowed`.
 */
import type { FastifyInstance, FastifyRequest } from "fastify";
import { HotspareError } from "../../../shared/errors.ts";
import { wasSentBefore } from "../../app/proxied-request.ts";
import type { AppOptions } from "../../app/app.ts";
import { callerOf, isAllowed, readableSpaces, type Caller, type Right } from "./caller.ts";
import type { AppSettings } from "../../app/app-settings.ts";
import { isIPv6 } from "node:net";

declare module "fastify" {
  interface FastifyContextConfig {
    /** Right that the route needs, if it does not follow from the method; `none`: no token needed. */
    readonly right?: Right | "none";
  }
}

const READING: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS"]);
const REALM = 'Bearer realm="spaces"';

/** Returns the caller of each request, by the current configuration. */
const callers = new WeakMap<FastifyRequest, () => Caller>();

/** Protects every route of this context. */
export function guardSpaces(app: FastifyInstance, { settings, clock }: Pick<AppOptions, "settings" | "clock">): void {
  const limiter = new RateLimiter();
  app.addHook("onRequest", async (request, reply) => {
    const current = (): Caller => callerOf(settings().tokens, request.headers.authorization);
    callers.set(request, current);
    const caller = current();
    const { rate } = settings();
    // A proxy repeats a request after a failover, and its client sent it once.
    const waitMs = wasSentBefore(request) ? 0 : limiter.take(nameOf(request, caller), rate, clock.monotonicMs());
    if (waitMs > 0) {
      reply.header("retry-after", String(Math.ceil(waitMs / 1000)));
      throw new HotspareError("HS_RATE_LIMIT", { accepted: rate.requests });
    }
    const refusal = refusalOf(request, caller);
    if (refusal === null) return;
    reply.header("www-authenticate", `${REALM}${refusal.reason === null ? "" : `, error="${refusal.reason}"`}`);
    throw refusal.error;
  });
}

const nameOf = (request: FastifyRequest, { token }: Caller): string =>
  token === null ? `address ${clientAddress(request)}` : `token ${token}`;

/**
 * Returns whether the request is still allowed. Long answers, such as streams, call it from time to time and end when
 * it returns `false`.
 */
export const isStillAllowed = (request: FastifyRequest): boolean => refusalOf(request, currentCaller(request)) === null;

/** Returns names and prefixes of the spaces that the caller may read. */
export const readableFor = (request: FastifyRequest): readonly string[] => readableSpaces(currentCaller(request));

const currentCaller = (request: FastifyRequest): Caller => callers.get(request)?.() ?? { token: null, grants: [] };

interface Refusal {
  readonly error: HotspareError;
  /** Error code of RFC 6750, section 3.1; `null`: the request had no token. */
  readonly reason: "invalid_token" | "insufficient_scope" | null;
}

function refusalOf(request: FastifyRequest, caller: Caller): Refusal | null {
  const { right = READING.has(request.method) ? "read" : "write" } = request.routeOptions.config;
  const { space = null } = request.params as { readonly space?: string };
  if (right === "none" || isAllowed(caller, right, space)) return null;
  if (caller.token === null) {
    const brought = request.headers.authorization !== undefined;
    return { error: new HotspareError("HS_TOKEN_NEEDED"), reason: brought ? "invalid_token" : null };
  }
  const details = { token: caller.token, right, space: space ?? "any space" };
  return { error: new HotspareError("HS_TOKEN_RIGHTS", details), reason: "insufficient_scope" };
}

/** Minimum number of most recent callers that are remembered; at most twice as many are. */
const GENERATION = 50_000;

/**
 * Limits the requests per second of each caller, with a burst. It has no clock of its own.
 *
 * A failover must not cause refusals. Requests that waited for a primary arrive together, up to `waitMs` late. So the
 * limiter allows as many requests as fit into that time, in addition to the burst. A caller that keeps to the rate when
 * it sends is then never refused, and the rate still holds in the long run.
 */
export class RateLimiter {
  /** Time at which each caller's past requests no longer count. */
  #recent = new Map<string, number>();
  /** The same for callers that have sent nothing since the last switch. */
  #old = new Map<string, number>();

  /**
   * Counts a request and returns 0. If the caller has exceeded its rate, returns the waiting time in milliseconds
   * without counting it.
   */
  take(caller: string, { requests, burst, waitMs }: AppSettings["rate"], nowMs: number): number {
    if (requests === 0) return 0;
    const eachMs = 1000 / requests;
    const before = this.#recent.get(caller) ?? this.#old.get(caller) ?? nowMs;
    const usedUntilMs = Math.max(before, nowMs) + eachMs;
    const overMs = usedUntilMs - nowMs - (burst * eachMs + waitMs);
    // Tolerates rounding errors of the sums.
    if (overMs > eachMs / 1000) return overMs;
    this.#recent.set(caller, usedUntilMs);
    if (this.#recent.size >= GENERATION) [this.#old, this.#recent] = [this.#recent, new Map()];
    return 0;
  }

  /** Number of remembered callers. */
  get size(): number {
    return this.#recent.size + this.#old.size;
  }
}

/**
 * Names the client of a request for its rate limit. Counts an IPv6 network of 64 bits as one address, because its owner
 * has all of them. `ip` is `undefined` if the request came to another thread and no proxy named its client.
 */
export const clientAddress = ({ ip }: { readonly ip: string | undefined }): string => networkOf(ip ?? "unknown");

function networkOf(address: string): string {
  const plain = address.replace(/^::ffff:(?=\d+\.)/i, "");
  // The first call of `isIPv6` takes some 10 ms, for which the first write after a takeover would wait.
  if (!plain.includes(":") || !isIPv6(plain)) return plain;
  const [left = [], right = []] = plain.split("::").map((half) => half.split(":").filter((part) => part !== ""));
  const zeros = Array.from({ length: 8 - left.length - right.length }, () => "0");
  return [...left, ...zeros, ...right].slice(0, 4).join(":");
}
