/**
 * Refuses writes while the vault is nearly full, so that fences, releases, cleaning and a checkpoint still fit. With a
 * completely full vault, even a failover would fail.
 */
import type { Cancel, Clock } from "../../shared/clock.ts";
import { atNextMoment } from "../../shared/runtime/repeating-task.ts";
import { HotspareError } from "../../shared/errors.ts";
import type { Log } from "../../shared/log.ts";
import { MIN_FREE, type Space, type Vault } from "../../shared/vault/vault.ts";

export interface VaultSpaceMonitorOptions {
  readonly vault: Pick<Vault, "space">;
  /** Refuses writes with that error; `null` allows them again. */
  readonly refuseWrites: (error: HotspareError | null) => void;
  readonly clock: Clock;
  readonly log: Log;
}

const INTERVAL_MS = 2000;

export class VaultSpaceMonitor {
  readonly #options: VaultSpaceMonitorOptions;
  #timer: Cancel | null = null;
  #stopped = false;
  #isLow = false;
  #space: Space | null = null;

  constructor(options: VaultSpaceMonitorOptions) {
    this.#options = options;
    void this.#check();
  }

  /** Free space at the last check; `null` if it could not be read. */
  get space(): Space | null {
    return this.#space;
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.();
  }

  async #check(): Promise<void> {
    // An unknown amount of space is no reason to refuse writes: a put fails by itself if it does not fit.
    const space = await this.#options.vault.space().catch(() => null);
    if (this.#stopped) return;
    this.#space = space;
    if (space) this.#apply(space);
    this.#timer = atNextMoment(this.#options.clock, INTERVAL_MS, () => void this.#check());
  }

  #apply({ freeBytes, freeInodes }: Space): void {
    const refusal = refusalAt({ freeBytes, freeInodes });
    const isLow = refusal !== null;
    if (isLow === this.#isLow) return;
    this.#isLow = isLow;
    this.#options.refuseWrites(refusal);
    if (isLow) this.#options.log.error({ freeBytes, freeInodes }, "the vault is nearly full: writes are refused");
    else this.#options.log.info({ freeBytes, freeInodes }, "the vault has room again");
  }
}

/** Returns why hosts refuse writes with so little space; `null`: they accept them. */
export function refusalAt({ freeBytes, freeInodes }: Space): HotspareError | null {
  if (freeBytes >= MIN_FREE.freeBytes && freeInodes >= MIN_FREE.freeInodes) return null;
  // The reason stands until there is room, so it names no present amount.
  const reason = `fewer than ${MIN_FREE.freeBytes / 2 ** 20} MiB or ${MIN_FREE.freeInodes} files are free, and these stay reserved`;
  return new HotspareError("HS_VAULT_FULL", { reason });
}
