/**
 * Checks at intervals whether a host can write to the vault, with a small file. A write that hangs counts as failed as
 * soon as it is late, and the next one waits for it.
 *
 * In a bucket each write costs money. There the last one is enough for a while, as long as no other use of the vault fails.
 */
import { rest, type Clock } from "../clock.ts";
import { isHotspareError, isUndurable, reasonOf } from "../errors.ts";
import type { NodeId } from "../ids.ts";
import { probeName, type VaultName } from "./layout.ts";
import { isStillReadable } from "./vault-errors.ts";
import type { Vault } from "./vault.ts";

export interface WriteProbeOptions {
  readonly vault: Vault;
  readonly host: NodeId;
  readonly clock: Clock;
  /** Returns the present interval. */
  readonly intervalMs: () => number;
  /** A write that takes longer has failed. */
  readonly timeoutMs: number;
  /** Returns whether a successful write that began at that time still proves that this host can write. Default: it does not. */
  readonly isProvenBy?: (beganMs: number) => boolean;
  /** Returns whether it must read, too: the policy of a bucket may allow writes alone. Default: it need not. */
  readonly mustRead?: (sinceMs: number) => boolean;
}

export interface ProbeReport {
  /** Whether the last write succeeded and none is late now. */
  readonly ok: boolean;
  /** Time since this host was last known to be able to write; since the start if it never was. */
  readonly ageMs: number;
  /** How much older than that the last write is, because it has been enough since. */
  readonly assumedMs?: number;
  /** Duration of the last successful write. */
  readonly latencyMs: number;
  /** Why the last write failed; `null` if it succeeded. */
  readonly reason: string | null;
  /** Whether it failed because this process no longer trusts a folder after a failed sync; another process could still write there. */
  readonly distrusted: boolean;
  /** Whether this machine may only read the vault, has not mounted it, or lacks a valid key. Such a write fails at once, and is no sign of a slow share. */
  readonly isRefused?: boolean;
  /** Whether the vault is full or read-only, so that this host can still read it. */
  readonly readable?: boolean;
  /** Whether no write has ended yet, neither well nor badly. */
  readonly untried?: boolean;
}

const REFUSALS: ReadonlySet<string> = new Set(["HS_VAULT_UNWRITABLE", "HS_VAULT_MISSING", "HS_VAULT_UNSUITABLE"]);

export class WriteProbe {
  readonly #options: WriteProbeOptions;
  #goodMs: number;
  /** When the last successful write began. */
  #provenMs = Number.NEGATIVE_INFINITY;
  #isAssumed = false;
  #latencyMs = 0;
  #failure: string | null = "no write has finished yet";
  #distrusted = false;
  #isRefused = false;
  #readable = false;
  #untried = true;
  #sinceMs: number | null = null;

  constructor(options: WriteProbeOptions) {
    this.#options = options;
    this.#goodMs = options.clock.monotonicMs();
  }

  /** Writes every `intervalMs()` until the signal is aborted. Then resolves, even if a write still hangs. */
  async run(signal: AbortSignal): Promise<void> {
    const aborted = new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve(), { once: true }));
    while (!signal.aborted) {
      if (this.#isProven()) [this.#goodMs, this.#isAssumed] = [this.#options.clock.monotonicMs(), true];
      else await Promise.race([this.#writeOnce(), aborted]);
      await rest(this.#options.clock, this.#options.intervalMs(), signal).catch(() => undefined);
    }
  }

  report(): ProbeReport {
    const { clock, timeoutMs } = this.#options;
    const nowMs = clock.monotonicMs();
    const late = this.#sinceMs !== null && nowMs - this.#sinceMs > timeoutMs;
    const reason = late ? `a write has not returned for more than ${timeoutMs} ms` : this.#failure;
    return {
      ok: reason === null,
      ageMs: nowMs - this.#goodMs,
      ...(this.#isAssumed && { assumedMs: this.#goodMs - this.#provenMs }),
      latencyMs: this.#latencyMs,
      reason,
      distrusted: this.#distrusted,
      ...(this.#isRefused && { isRefused: true }),
      ...(this.#readable && !late && { readable: true }),
      ...(this.#untried && { untried: true }),
    };
  }

  #isProven(): boolean {
    return this.#failure === null && (this.#options.isProvenBy?.(this.#provenMs) ?? false);
  }

  async #writeOnce(): Promise<void> {
    const { vault, host, clock, timeoutMs, mustRead } = this.#options;
    const sinceMs = clock.monotonicMs();
    this.#sinceMs = sinceMs;
    try {
      await vault.hint(probeName(host), Buffer.from(JSON.stringify({ host, wallMs: clock.wallMs() })));
      this.#latencyMs = clock.monotonicMs() - sinceMs;
      // A name that never exists, because a store tells its absence only to those who may list.
      if (mustRead?.(this.#provenMs))
        await vault.get(`${probeName(host)}-none` as VaultName, { offset: 0, maxBytes: 1 });
      this.#goodMs = clock.monotonicMs();
      this.#provenMs = sinceMs;
      this.#isAssumed = false;
      this.#failure = this.#latencyMs > timeoutMs ? `a write took ${Math.round(this.#latencyMs)} ms` : null;
      this.#distrusted = false;
      this.#isRefused = false;
      this.#readable = false;
    } catch (error) {
      this.#distrusted = isUndurable(error);
      this.#isRefused = isHotspareError(error) && REFUSALS.has(error.code);
      this.#readable = isStillReadable(error);
      this.#failure = reasonOf(error);
    } finally {
      this.#untried = false;
      this.#sinceMs = null;
    }
  }
}
