/**
 * Looks for pools in the vault that no configuration has, because their data is served by nobody and looks lost. Logs
 * them, and lets the host report those with data.
 */
import { sleep, type Clock } from "../../shared/clock.ts";
import { reasonOf } from "../../shared/errors.ts";
import type { PoolId } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import type { Vault } from "../../shared/vault/vault.ts";
import type { HostStatusFile } from "../../shared/wire/host-status.ts";
import { lookForPools } from "../vault/unconfigured-pools.ts";

export interface UnconfiguredPoolWatchOptions {
  readonly vault: Vault;
  /** Returns `knownPools`. */
  readonly known: () => readonly PoolId[];
  /** Receives the pools with data, at each look. */
  readonly onLook: (lost: readonly PoolId[]) => void;
  /** How long a running host may leave its status file as it is, to save requests to a bucket. */
  readonly statusRestMs: number;
  readonly clock: Clock;
  readonly log: Log;
}

const GAP_MS = 10 * 60_000;
/**
 * While other hosts still have a pool that this one does not know, as after a change of the configuration, and at first while it
 * reports one: somebody may be moving it away, and waits for the report to end.
 */
const UNSETTLED_GAP_MS = 10_000;
/** In a bucket each look costs money. */
const EAGER_LOOKS = 90;
/** How often the host compares the pools of its configuration with those of its last look. */
const COMPARE_MS = 2000;
/** A host is silent if its status file has not changed for so much longer than it may rest. */
const SILENT_MS = 15_000;

/** Each heartbeat carries these names. */
const MAX_REPORTED = 32;

export class UnconfiguredPoolWatch {
  readonly #options: UnconfiguredPoolWatchOptions;
  readonly #abort = new AbortController();
  #told: readonly string[] = [];
  /** Looks in a row that have found a pool with data. */
  #findings = 0;
  /** Looks in a row that have failed. */
  #failures = 0;
  #lost: readonly PoolId[] = [];
  /** The time in the status file of each host, and when this host first read it there. */
  readonly #seen = new Map<string, { readonly wallMs: number; readonly sinceMs: number }>();

  constructor(options: UnconfiguredPoolWatchOptions) {
    this.#options = options;
    void this.#run();
  }

  stop(): void {
    this.#abort.abort(new Error("the host stops"));
  }

  async #run(): Promise<void> {
    const { clock, log, known } = this.#options;
    const { signal } = this.#abort;
    let names = "";
    // Other hosts usually get a new configuration within seconds, so the first looks after a change come sooner.
    let gapMs = UNSETTLED_GAP_MS;
    while (!signal.aborted) {
      const before = names;
      names = String(known());
      gapMs = names === before ? Math.min(UNSETTLED_GAP_MS, gapMs + COMPARE_MS / 2) : COMPARE_MS;
      // The look may take long or fail, and the warning about a forgotten pool must end all the same.
      if (this.#lost.length > 0) this.#report(this.#lost);
      const isSettled = await this.#look().catch((error: unknown) => {
        this.#failures += 1;
        if (!signal.aborted && this.#failures === 1)
          log.warn({ reason: reasonOf(error) }, "cannot look for pools that no configuration has");
        return this.#failures > EAGER_LOOKS;
      });
      const untilMs = clock.monotonicMs() + (isSettled ? GAP_MS : gapMs);
      while (!signal.aborted && clock.monotonicMs() < untilMs && String(known()) === names)
        await sleep(clock, COMPARE_MS, signal).catch(() => undefined);
    }
  }

  #report(pools: readonly PoolId[]): void {
    const known = this.#options.known();
    this.#lost = pools.filter((pool) => !known.includes(pool));
    this.#options.onLook(this.#lost.slice(0, MAX_REPORTED));
  }

  #isSilent({ host, wallMs }: HostStatusFile): boolean {
    const { clock, statusRestMs } = this.#options;
    const seen = this.#seen.get(host);
    if (seen?.wallMs === wallMs) return clock.monotonicMs() - seen.sinceMs >= statusRestMs + SILENT_MS;
    this.#seen.set(host, { wallMs, sinceMs: clock.monotonicMs() });
    return false;
  }

  /** Returns whether the next look can wait. */
  async #look(): Promise<boolean> {
    const { vault, known, log } = this.#options;
    const { found, opened } = await lookForPools(vault, known(), (status) => this.#isSilent(status));
    for (const { pool, records, stateBytes, writtenMs, hasData } of found) {
      if (this.#told.includes(pool) || !hasData) continue;
      const written = writtenMs === null ? null : new Date(writtenMs).toISOString();
      log.warn(
        { pool, records, stateBytes, written },
        "the vault has a pool that no configuration has: if its id was changed, change it back",
      );
    }
    this.#told = found.map(({ pool }) => pool);
    this.#failures = 0;
    this.#report(found.flatMap(({ pool, hasData }) => (hasData ? [pool] : [])));
    this.#findings = found.some(({ hasData }) => hasData) ? this.#findings + 1 : 0;
    return opened.length === 0 && (this.#findings === 0 || this.#findings > EAGER_LOOKS);
  }
}
