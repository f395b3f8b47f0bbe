/** The service of a proxy over time, also across a reload. It must not look worse than the other proxies because it knows less. */
import type { Clock } from "../../shared/clock.ts";
import type { HolderReport } from "../core/addresses/holder-state.ts";
import { OVERLAP_MS, type KeeperSnapshot } from "./keeper-snapshot.ts";
import type { Service, WaitingPools } from "./service-of.ts";

export interface ContinuedServiceOptions {
  readonly clock: Clock;
  readonly service: (earlier?: WaitingPools) => Service;
}

export class ContinuedService {
  /** Set for the first moments of a process that replaces another one. */
  inherited: KeeperSnapshot | null = null;
  readonly #options: ContinuedServiceOptions;
  readonly #earlier = new Map<string, number>();

  constructor(options: ContinuedServiceOptions) {
    this.#options = options;
  }

  inherit(snapshot: KeeperSnapshot): void {
    const { clock } = this.#options;
    this.inherited = snapshot;
    for (const [pool, waitedMs] of snapshot.waitedMs) this.#earlier.set(pool, clock.monotonicMs() - waitedMs);
    clock.after(OVERLAP_MS, () => (this.inherited = null));
  }

  now(): Service {
    const own = this.#options.service(this.#earlier);
    for (const pool of this.#earlier.keys()) if (!own.waiting.has(pool)) this.#earlier.delete(pool);
    // When a successor fails, some proxies begin a new incident. All must still give the pool up at the same time.
    for (const pool of own.waiting.keys())
      if (!this.#earlier.has(pool)) this.#earlier.set(pool, this.#options.clock.monotonicMs());
    return this.inherited === null ? own : presumedService(own, this.inherited.holders.report);
  }

  get waitedMs(): KeeperSnapshot["waitedMs"] {
    const nowMs = this.#options.clock.monotonicMs();
    return [...this.now().waiting].map(([pool, sinceMs]) => [pool, nowMs - sinceMs]);
  }
}

/** A new process knows neither hosts nor decisions yet. It counts as fit as the old one was in its last report. */
const presumedService = (own: Service, { ready, routed, serving = routed, leaving }: HolderReport): Service => ({
  ...own,
  accepts: true,
  offline: own.offline || leaving,
  someRouted: own.someRouted || ready,
  someServed: own.someServed || serving,
  usedRouted: own.usedRouted || routed,
  writer: own.writer ?? (routed ? { writes: true, wroteMs: Number.NEGATIVE_INFINITY } : null),
});
