/**
 * Which proxies cannot connect to the data address of this host, as they say in their heartbeats. Other hosts and
 * commands use only its control listener, and would hand a pool to a host at which no request arrives.
 */
import type { NodeId } from "../../shared/ids.ts";

interface Word {
  readonly heardMs: number;
  /** `null`: the proxy reaches it. */
  readonly missedSinceMs: number | null;
}

/** A proxy needs a moment to notice that a host has begun to listen. */
const LASTS_MS = 2000;
/** Several heartbeats of a cluster at rest. */
const FORGET_MS = 5000;

export class ProxyReach {
  readonly #words = new Map<NodeId, Word>();

  record(proxy: NodeId, reaches: boolean, nowMs: number): void {
    const missedSinceMs = reaches ? null : (this.#words.get(proxy)?.missedSinceMs ?? nowMs);
    this.#words.set(proxy, { heardMs: nowMs, missedSinceMs });
  }

  /** Returns none unless they are most: a single proxy may be the one at fault. */
  missing(nowMs: number): NodeId[] {
    const missing: NodeId[] = [];
    for (const [proxy, { heardMs, missedSinceMs }] of this.#words) {
      if (nowMs - heardMs > FORGET_MS) this.#words.delete(proxy);
      else if (missedSinceMs !== null && heardMs - missedSinceMs >= LASTS_MS) missing.push(proxy);
    }
    return 2 * missing.length > this.#words.size ? missing.toSorted() : [];
  }
}
