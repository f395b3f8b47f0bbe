/**
 * Finds other processes that use this host's id while it runs: one that was refused leaves a trace in the vault, and one
 * that runs replaces this host's status file. Both come from a copy of the machine or of its configuration.
 */
import type { Clock } from "../../shared/clock.ts";
import { readHostStatusFile } from "../../shared/formats/host-status-file.ts";
import { readRefusedHost } from "../../shared/formats/refused-host-file.ts";
import type { BootId, NodeId } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import { RepeatingTask } from "../../shared/runtime/repeating-task.ts";
import { refusedHostName } from "../../shared/vault/layout.ts";
import type { Vault } from "../../shared/vault/vault.ts";

export interface DuplicateWatchOptions {
  readonly vault: Pick<Vault, "get" | "remove">;
  readonly host: NodeId;
  readonly bootId: BootId;
  /** Where this host runs, for people. */
  readonly place: string;
  /** Resolves when this host has first tried to write its status file. */
  readonly begun: Promise<void>;
  /** Time between two looks; default: 3 s. */
  readonly gapMs?: number;
  readonly clock: Clock;
  readonly log: Log;
  /** Called with a sentence that names the places of both; `null`: the other one has been gone for a while. */
  readonly onChange: (duplicate: string | null) => void;
}

const GAP_MS = 3000;
/** A supervisor starts a refused host again and again, with pauses of up to half a minute. */
const GONE_MS = 60_000;

export class DuplicateWatch {
  readonly #options: DuplicateWatchOptions;
  #task: RepeatingTask | null = null;
  #isStopped = false;
  /** When another process was last noticed; `null`: there is none. */
  #noticedMs: number | null = null;
  /** Whether this process has written the status file. Until then it may be that of an earlier one. */
  #hasWritten = false;
  /** Whether it has looked for traces since this process started. */
  #hasLooked = false;

  constructor(options: DuplicateWatchOptions) {
    this.#options = options;
    void this.#watch();
  }

  stop(): void {
    this.#isStopped = true;
    this.#task?.stop();
  }

  /** The first look takes all that it finds for the past. So it comes at once, before a copy of this host can start. */
  async #watch(): Promise<void> {
    const { begun, clock, gapMs = GAP_MS } = this.#options;
    // The files are only informative, and the next look may succeed.
    const work = (): Promise<void> => this.#look().catch(() => undefined);
    await begun;
    if (!this.#isStopped) await work();
    if (!this.#isStopped) this.#task = new RepeatingTask({ clock, gapMs, work });
  }

  async #look(): Promise<void> {
    this.#forget();
    const { vault, host, bootId, place } = this.#options;
    const status = await readHostStatusFile(vault, host);
    if (status?.bootId === bootId) this.#hasWritten = true;
    else if (status !== null && this.#hasWritten)
      this.#notice(`${host} runs twice: at ${place}, and at ${status.place ?? "another machine"}`);
    const refused = await readRefusedHost(vault, host);
    const isNew = this.#hasLooked;
    this.#hasLooked = true;
    if (refused === null) return;
    // An older trace can be that of this host, which another process kept from starting.
    if (isNew) this.#notice(`${host} runs at ${place}, and was started a second time at ${refused.place}`);
    await vault.remove(refusedHostName(host));
  }

  #notice(duplicate: string): void {
    const { clock, log, onChange } = this.#options;
    if (this.#noticedMs === null) log.warn({ reason: duplicate }, "another process uses the id of this host");
    this.#noticedMs = clock.monotonicMs();
    onChange(duplicate);
  }

  #forget(): void {
    const { clock, log, onChange } = this.#options;
    if (this.#noticedMs === null || clock.monotonicMs() - this.#noticedMs < GONE_MS) return;
    this.#noticedMs = null;
    log.info({}, "no other process uses the id of this host any more");
    onChange(null);
  }
}
