/**
 * Requests that no proxy can send to another host, so that a handover waits for them. These are uploads that exceed what proxies keep,
 * requests that proxies have sent twice, which is the limit, and those whose handlers run once. A resumable upload continues at the next host.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import { sleep, type Clock } from "../../shared/clock.ts";
import type { PoolConfig } from "../../shared/config/settings/config.ts";
import type { Log } from "../../shared/log.ts";
import { ATTEMPT_HEADER, readCount, RESUMABLE_HEADERS } from "../../shared/wire/headers.ts";

/** What proxies keep of a pool's bodies. */
export type KeptBodies = Pick<PoolConfig["replay"], "bodyBytes" | "diskBytes" | "stream">;

const LOOK_MS = 10;
/** After this time somebody wonders why the pool has not moved. */
const NOTICED_MS = 1500;

export class UnrepeatableRequests {
  readonly #clock: Clock;
  readonly #log: Pick<Log, "warn">;
  /** Requests without a complete response. */
  readonly #requests = new Map<IncomingMessage, ServerResponse>();

  /** Requests whose handlers must not run again. */
  readonly #runOnce = new WeakSet<IncomingMessage>();
  #pause: PromiseWithResolvers<void> | null = null;

  constructor(clock: Clock, log: Pick<Log, "warn">) {
    this.#clock = clock;
    this.#log = log;
  }

  add(request: IncomingMessage, response: ServerResponse): void {
    const { headers } = request;
    const mayCount = lengthOf(request) > 0 || isLastAttempt(request);
    if (!mayCount || RESUMABLE_HEADERS.some((name) => headers[name] !== undefined)) return;
    this.#watch(request, response);
  }

  addOnce(request: IncomingMessage, response: ServerResponse): void {
    this.#runOnce.add(request);
    if (!this.#requests.has(request)) this.#watch(request, response);
  }

  /** A handler that runs once waits for this before it begins; `null`: it need not wait. */
  get paused(): Promise<void> | null {
    return this.#pause?.promise ?? null;
  }

  /** A handover begins, which would cut off each handler that began from now on. */
  pause(): void {
    this.#pause ??= Promise.withResolvers();
  }

  resume(): void {
    this.#pause?.resolve();
    this.#pause = null;
  }

  /** Resolves when those of this moment have ended, after `limitMs` at the latest. @returns whether there were any. */
  async ended(limitMs: number, kept: KeptBodies): Promise<boolean> {
    const untilMs = this.#clock.monotonicMs() + limitMs;
    let open = [...this.#requests.keys()].filter((request) => this.#holdsUp(request, kept));
    if (open.length === 0 || limitMs === 0) return false;
    const cancel = this.#clock.after(NOTICED_MS, () => this.#tell(open, limitMs));
    while (open.length > 0 && this.#clock.monotonicMs() < untilMs) {
      await sleep(this.#clock, LOOK_MS);
      open = open.filter((request) => this.#holdsUp(request, kept));
    }
    cancel();
    return true;
  }

  #tell([first]: readonly IncomingMessage[], limitMs: number): void {
    if (first === undefined) return;
    // The query may have secrets.
    const [path] = (first.url ?? "").split("?", 1);
    const reason = `no proxy can send ${first.method} ${path} again, so it may run for up to ${limitMs / 1000} s (takeover.finish)`;
    this.#log.warn({ reason }, "the handover waits for a request");
  }

  #watch(request: IncomingMessage, response: ServerResponse): void {
    this.#requests.set(request, response);
    response.once("close", () => this.#requests.delete(request));
  }

  #holdsUp(request: IncomingMessage, kept: KeptBodies): boolean {
    const response = this.#requests.get(request);
    if (response === undefined) return false;
    // The application writes after the last byte, and before it answers.
    if (isLastAttempt(request) || this.#runOnce.has(request) || exceeds(request, kept)) return !response.headersSent;
    // Proxies send a body that they keep in one piece. One that arrives slowly found no room there.
    return !request.complete && lengthOf(request) < Infinity;
  }
}

const isLastAttempt = ({ headers }: IncomingMessage): boolean => (readCount(headers[ATTEMPT_HEADER]) ?? 1) > 1;

const exceeds = (request: IncomingMessage, { bodyBytes, diskBytes, stream }: KeptBodies): boolean =>
  lengthOf(request) > bodyBytes && (diskBytes === 0 || stream.some((path) => request.url?.startsWith(path)));

/** Returns the length of the body; infinite if it is not declared. */
const lengthOf = ({ headers }: IncomingMessage): number =>
  headers["transfer-encoding"] === undefined ? Number(headers["content-length"] ?? 0) : Infinity;
