/** Floating addresses that this proxy hands over. Its machine keeps each one until its connections there have ended. */
import type { Clock } from "../../shared/clock.ts";
import type { SharedAddress } from "../core/addresses/holder-state.ts";

export interface SharedAddressesOptions {
  readonly clock: Clock;
  /** Returns whether this machine has connections to that address of its own. */
  readonly hasConnections: (address: string) => Promise<boolean>;
  /** Called when the addresses have changed whose connections must end. */
  readonly onRelease: () => void;
}

/** Between two looks at the connections. */
const LOOK_MS = 1000;

export class SharedAddresses {
  /** Addresses that the helper can keep for the connections that there are. */
  all: readonly SharedAddress[] = [];
  readonly #options: SharedAddressesOptions;
  readonly #finishingSince = new Map<string, number>();
  #lookedMs = 0;

  constructor(options: SharedAddressesOptions) {
    this.#options = options;
  }

  /** Addresses that another proxy has by now. */
  get finishing(): readonly string[] {
    return [...this.#finishingSince.keys()];
  }

  /** Replaces those that this proxy still has. */
  offer(shares: readonly SharedAddress[]): void {
    this.all = [...this.all.filter(({ address }) => this.#finishingSince.has(address)), ...shares];
  }

  /** Another proxy has taken the address. */
  finish(address: string): void {
    if (!this.all.some((one) => one.address === address)) return;
    this.#finishingSince.set(address, this.#options.clock.monotonicMs());
    this.#options.onRelease();
  }

  end(address: string): void {
    if (!this.#finishingSince.delete(address)) return;
    this.all = this.all.filter((one) => one.address !== address);
    this.#options.onRelease();
  }

  /** Ends each address without connections, and all others after `finishMs`. */
  endFinished(finishMs: number): void {
    const nowMs = this.#options.clock.monotonicMs();
    for (const [address, sinceMs] of this.#finishingSince) if (nowMs - sinceMs >= finishMs) this.end(address);
    if (nowMs - this.#lookedMs < LOOK_MS) return;
    this.#lookedMs = nowMs;
    for (const [address, sinceMs] of this.#finishingSince)
      if (nowMs - sinceMs >= LOOK_MS) void this.#endUnused(address, sinceMs);
  }

  async #endUnused(address: string, sinceMs: number): Promise<void> {
    const isUsed = await this.#options.hasConnections(address);
    if (!isUsed && this.#finishingSince.get(address) === sinceMs) this.end(address);
  }
}
