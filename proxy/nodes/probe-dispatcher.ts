/**
 * Sends the periodic probes of a proxy to hosts: heartbeats, connections to the data address, and requests for
 * standbys' votes. Repeats them if a host does not answer, with a limit for concurrent probes.
 */
import type { ProxyEffect } from "../core/proxy-event.ts";
import { DataProbes, type DataProbesOptions } from "./data-probe.ts";
import { Heartbeats, type HeartbeatOptions } from "./heartbeats.ts";
import type { HostAddresses } from "./host-addresses.ts";
import { requestVote, type TakeoverOrderOptions } from "./takeover-orders.ts";

export interface ProbeDispatcherOptions extends DataProbesOptions, HeartbeatOptions {
  readonly addresses: Pick<HostAddresses, "of" | "next" | "moved">;
  /** Returns the present options. */
  readonly voting: () => TakeoverOrderOptions;
}

export type ProbeRequest = Extract<ProxyEffect, { readonly type: "probe" | "probeData" | "askVote" }>;

/** Largest number of concurrent probes of each kind for one host; only a slow host reaches it. */
const MAX_CONCURRENT = 16;

export class ProbeDispatcher {
  readonly #options: ProbeDispatcherOptions;
  readonly #heartbeats: Heartbeats;
  readonly #dataProbes: DataProbes;
  readonly #limit = new ConcurrencyLimit(MAX_CONCURRENT);

  constructor(options: ProbeDispatcherOptions) {
    this.#options = options;
    this.#heartbeats = new Heartbeats(options);
    this.#dataProbes = new DataProbes(options);
  }

  send(inquiry: ProbeRequest): Promise<void> {
    const about = inquiry.type === "askVote" ? inquiry.pool : "";
    return this.#limit.run(`${inquiry.type} ${inquiry.host} ${about}`, () => this.#send(inquiry));
  }

  #send(inquiry: ProbeRequest): Promise<void> {
    const to = this.#options.addresses.of(inquiry.host);
    switch (inquiry.type) {
      case "probe":
        return this.#heartbeats.send(to, inquiry.bootId, inquiry.isUnreached, inquiry.stretch);
      case "probeData":
        return this.#dataProbes.send(inquiry.host, inquiry.stretch);
      case "askVote":
        return requestVote(inquiry, to, this.#options.voting());
    }
  }
}

/**
 * Limits concurrent probes of each kind and skips further ones. Without a limit a busy machine would send probes faster
 * than it can read the responses.
 */
export class ConcurrencyLimit {
  readonly #max: number;
  readonly #counts = new Map<string, number>();

  constructor(max: number) {
    this.#max = max;
  }

  /** Resolves when the work has ended, or at once if it was skipped. */
  async run(kind: string, work: () => Promise<void>): Promise<void> {
    const count = this.#counts.get(kind) ?? 0;
    if (count >= this.#max) return;
    this.#counts.set(kind, count + 1);
    try {
      await work();
    } finally {
      this.#end(kind);
    }
  }

  #end(kind: string): void {
    const left = (this.#counts.get(kind) ?? 0) - 1;
    if (left > 0) this.#counts.set(kind, left);
    else this.#counts.delete(kind);
  }
}
