/**
 * Writes the host's status file `hosts/<host>.json` every second, and answers other hosts that ask for it. The main thread does both, so
 * a file that stops changing means that the main thread hangs.
 *
 * In a bucket each write costs money. There the file rests while the other hosts ask this one instead. As soon as one that
 * may watch this host does not, it is written every second again.
 */
import { STATUS_FILE_INTERVAL_MS, writeHostStatusFile } from "../../shared/formats/host-status-file.ts";
import { MAX_BACKUPS, type HostHome, type HostStatusFile } from "../../shared/wire/host-status.ts";
import type { Cancel, Clock } from "../../shared/clock.ts";
import { atNextMoment } from "../../shared/runtime/repeating-task.ts";
import type { BootId, NodeId } from "../../shared/ids.ts";
import type { Vault } from "../../shared/vault/vault.ts";

/** How seldom a host writes to a bucket. */
export interface StatusFileRest {
  /** How long the file of a host that only follows may stay as it is if nobody asks for it. */
  readonly unheardMs: number;
  /** How long any file may stay as it is while the other hosts ask for it. */
  readonly heardMs: number;
  /** Returns the other hosts that may watch this one. */
  readonly watchers: () => readonly NodeId[];
}

export interface StatusFileWriterOptions {
  readonly vault: Pick<Vault, "hint">;
  readonly host: NodeId;
  readonly bootId: BootId;
  readonly version: string;
  readonly place?: string | undefined;
  readonly home?: HostHome | undefined;
  /** See `backupName`. Default: none. */
  readonly backups?: readonly string[];
  readonly pools: (nowMs: number) => HostStatusFile["pools"];
  /** Returns the number of the newest revision that this host has read. */
  readonly revision: () => number;
  /** `null`: a write costs nothing, so the file never rests. */
  readonly rest: StatusFileRest | null;
  readonly clock: Clock;
}

/**
 * A standby asks the primary twice a second. It takes a file for still after 2.5 s, so the first write must follow the last question
 * within less than two: this time, a look, and the write itself.
 */
const ASKED_MS = 1000;
const LOOK_MS = 250;
/** A primary asks its standbys every two seconds. */
const ASKED_BY_PRIMARY_MS = 5000;

export class StatusFileWriter {
  /** Resolves when the first write has ended, or has failed. */
  readonly begun: Promise<void>;
  readonly #options: StatusFileWriterOptions;
  readonly #askedMs = new Map<NodeId, number>();
  #timer: Cancel | null = null;
  #stopped = false;
  #tick = 0;
  #last: { readonly atMs: number; readonly facts: string } | null = null;

  constructor(options: StatusFileWriterOptions) {
    this.#options = options;
    this.begun = this.#write();
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.();
  }

  /** Returns what the file would say now. `from`: the host that asks; `null`: nobody knows whether it asks now. */
  answer(from: NodeId | null): HostStatusFile {
    if (from !== null) this.#askedMs.set(from, this.#options.clock.monotonicMs());
    return this.#status();
  }

  async #write(): Promise<void> {
    const { vault, rest, clock } = this.#options;
    const status = this.#status();
    // A missing status file endangers nothing; the write probe reports a missing vault.
    if (this.#isDue(status)) await writeHostStatusFile(vault, status).catch(() => (this.#last = null));
    const gapMs = rest === null ? STATUS_FILE_INTERVAL_MS : LOOK_MS;
    if (!this.#stopped) this.#timer = atNextMoment(clock, gapMs, () => void this.#write());
  }

  #isDue({ pools }: HostStatusFile): boolean {
    const { clock, rest } = this.#options;
    if (rest === null) return true;
    const atMs = clock.monotonicMs();
    const facts = JSON.stringify(pools.map(({ slot: _slot, lsn: _lsn, tick: _tick, ...others }) => others));
    const restMs = this.#restMs(rest, pools, atMs);
    // Timers run late by different times, and a write that is left out comes a whole interval later.
    const isYoung = this.#last !== null && this.#last.facts === facts && atMs - this.#last.atMs < restMs - LOOK_MS / 2;
    if (isYoung) return false;
    this.#last = { atMs, facts };
    return true;
  }

  /** Standbys watch the file of a primary, and would depose one that looks dead. */
  #restMs({ unheardMs, heardMs, watchers }: StatusFileRest, pools: HostStatusFile["pools"], nowMs: number): number {
    const isAsked = (host: NodeId, withinMs: number): boolean =>
      nowMs - (this.#askedMs.get(host) ?? Number.NEGATIVE_INFINITY) < withinMs;
    const others = watchers();
    if (pools.some(({ role }) => role !== "standby" && role !== "offline"))
      return others.every((host) => isAsked(host, ASKED_MS)) ? heardMs : STATUS_FILE_INTERVAL_MS;
    return others.some((host) => isAsked(host, ASKED_BY_PRIMARY_MS)) ? heardMs : unheardMs;
  }

  #status(): HostStatusFile {
    const { host, bootId, version, place, home, backups = [], pools, revision, rest, clock } = this.#options;
    this.#tick += 1;
    return {
      host,
      bootId,
      version,
      ...(place !== undefined && { place }),
      ...(home !== undefined && { home }),
      ...(rest !== null && { restMs: rest.heardMs }),
      revision: revision(),
      ...(backups.length > 0 && { backups: backups.slice(0, MAX_BACKUPS) }),
      tick: this.#tick,
      wallMs: clock.wallMs(),
      pools: pools(clock.monotonicMs()),
    };
  }
}
