/**
 * Calls the hooks of one pool on this host. Before a handover they run one after the other and may refuse it. After a
 * change of role they run in the background, so that serving never waits for them. Short intermediate roles, such as
 * taking over, are not reported.
 */
import type { Config } from "../../shared/config/settings/config.ts";
import type { HookMoment } from "../../shared/config/settings/hook-settings.ts";
import type { NodeId } from "../../shared/ids.ts";
import { failureText } from "../../shared/runtime/commands/run-command.ts";
import { RepeatingTask } from "../../shared/runtime/repeating-task.ts";
import { isServing, roleOf } from "../core/replica/step.ts";
import type { Replica } from "../replica/replica.ts";
import { HookCalls, type HookCallsOptions } from "./hook-calls.ts";
import type { HookEvent } from "./hook-event.ts";

export interface RoleHooksOptions extends HookCallsOptions {
  readonly self: NodeId;
  readonly pool: Pick<Replica, "id" | "on" | "state" | "receiptDraft" | "read">;
  /** Whether this host has been without the vault for so long that another one may serve. It would not learn that. */
  readonly isCutOff: () => boolean;
  /** Returns after how long without a look another host may serve. */
  readonly stallMs: () => number;
}

/** The planned handover, and how long hooks may delay it. */
export interface HandoverIntent {
  readonly successor: NodeId | null;
  readonly cause: string;
  readonly by: string;
  readonly timeoutMs: number;
}

type NotifiedRole = Exclude<HookMoment, "before-handover">;

export const LOOK_MS = 1000;
export const STOOD_STILL = "the thread of the pool has stood still, so another host may serve";

export const stallMsOf = ({ hosts, health }: Pick<Config, "hosts" | "health">): number =>
  hosts.length > 1 ? health.hangMs + LOOK_MS : Number.POSITIVE_INFINITY;

export class RoleHooks {
  readonly #options: RoleHooksOptions;
  readonly #calls: HookCalls;
  #lastNotified: NotifiedRole | null = null;
  #order: { readonly cause: string; readonly by: string } | null = null;
  #unlisten: (() => void) | null = null;
  #watch: RepeatingTask | null = null;
  /** Hooks were told that it is fenced, although it is primary as far as it knows. */
  #isInDoubt = false;
  #lookedMs = 0;

  constructor(options: RoleHooksOptions) {
    this.#options = options;
    this.#calls = new HookCalls(options.pool.id, options);
  }

  /** Begins to report roles. Call it after the pool has started: its first role is reported like a change. */
  start(): void {
    this.#unlisten = this.#options.pool.on("role", () => this.#onRole());
    this.#onRole("the host starts");
    const { clock } = this.#options;
    if (!this.#calls.isEmpty)
      this.#watch = new RepeatingTask({ clock, gapMs: LOOK_MS, work: (signal) => this.#look(signal) });
  }

  /** Stops reporting, after the pool has ended. Running hooks get a short time to finish. */
  async stop(): Promise<void> {
    this.#unlisten?.();
    this.#watch?.stop();
    // The share hung, so the host left without the release that ends its role.
    if (this.#lastNotified === "primary") this.#notify("fenced", "the host stops");
    await this.#calls.stop();
  }

  /** Whether hooks run before a handover, which then takes longer. */
  get hasHandoverHooks(): boolean {
    return this.#calls.of("before-handover").length > 0;
  }

  /**
   * Asks the hooks before a handover. Returns why one refuses, or `null`. With `force` all hooks run, whatever they
   * answer.
   */
  async askBeforeHandover({ timeoutMs, ...intent }: HandoverIntent, force: boolean): Promise<string | null> {
    const { clock, log } = this.#options;
    const untilMs = clock.monotonicMs() + timeoutMs;
    const event = this.#event("before-handover", intent);
    let refusal: string | null = null;
    for (const hook of this.#calls.of("before-handover")) {
      const leftMs = Math.max(1, untilMs - clock.monotonicMs());
      const outcome = await this.#calls.call(hook, event, Math.min(hook.timeoutMs, leftMs));
      const { output } = outcome;
      if (outcome.type === "done") {
        log.info({ hook: hook.name, event: event.event, output }, "a hook was called");
        continue;
      }
      refusal ??= `${hook.name} refuses it: ${failureText(outcome)}`;
      log.warn({ hook: hook.name, event: event.event, reason: failureText(outcome) }, "a hook failed");
      if (!force) break;
    }
    return refusal;
  }

  // --- Changes of role

  #onRole(cause = ""): void {
    const { state } = this.#options.pool;
    const role = roleOf(state);
    if (state.phase.type === "taking-over") {
      const { order } = state.phase.takeover;
      this.#order = { cause: order.cause, by: order.orderedBy ?? this.#options.self };
    }
    // A host that cannot open the pool is its primary only to release it.
    if (role === "primary" && (this.#isInDoubt || !isServing(state))) return;
    if (role === "fenced" && state.failedOpening !== null) return;
    this.#isInDoubt = false;
    if (role === "taking-over" || role === "restoring" || role === this.#lastNotified) return;
    this.#notify(role, this.#causeOf(role) || cause);
  }

  /** What a hook has begun must not go on beside the next primary. */
  async #look(signal: AbortSignal): Promise<void> {
    const { pool, isCutOff, stallMs, clock } = this.#options;
    const hasStoodStill = clock.monotonicMs() - this.#lookedMs >= stallMs();
    this.#lookedMs = clock.monotonicMs();
    if ((isCutOff() || hasStoodStill) && this.#lastNotified === "primary") {
      this.#isInDoubt = true;
      // Hooks do not wait for each other, so `primary` follows at the next look at the earliest.
      return this.#notify("fenced", isCutOff() ? "it cannot reach the vault, so another host may serve" : STOOD_STILL);
    }
    if (!this.#isInDoubt || isCutOff()) return;
    const isPrimary = await pool.read({ type: "linearizable" }, () => true).catch(() => false);
    if (!isPrimary || signal.aborted) return;
    this.#isInDoubt = false;
    this.#onRole();
  }

  #notify(role: NotifiedRole, cause: string): void {
    // A primary that is taken offline goes there in one step. A hook for `fenced` must hear of each end of a term.
    if (this.#lastNotified === "primary" && role !== "fenced") this.#queue("fenced", cause);
    this.#queue(role, cause);
    this.#lastNotified = role;
    // A stall before this role, as in a long schema entry, casts no doubt on it.
    this.#lookedMs = this.#options.clock.monotonicMs();
  }

  #queue(role: NotifiedRole, cause: string): void {
    const by = role === "primary" ? (this.#order?.by ?? "") : "";
    this.#calls.queue(this.#event(role, { cause, by, successor: role === "primary" ? null : this.#successor() }));
  }

  #causeOf(role: NotifiedRole): string {
    const { phase, offline } = this.#options.pool.state;
    if (role === "primary") return this.#order?.cause ?? "";
    if (phase.type === "fenced") return phase.reason;
    return role === "offline" ? (offline ?? "") : "";
  }

  /** Returns the successor that the last release names, or else the owner of the newest fence. */
  #successor(): NodeId | null {
    const { newestFence, namedSuccessor } = this.#options.pool.state;
    if (namedSuccessor !== null && namedSuccessor.fence === newestFence?.id) return namedSuccessor.host;
    return newestFence === null || newestFence.owner === this.#options.self ? null : newestFence.owner;
  }

  #event(event: HookMoment, parts: Pick<HookEvent, "successor" | "cause" | "by">): HookEvent {
    const { self, pool } = this.#options;
    const served = event === "before-handover" || this.#lastNotified === "primary";
    return this.#calls.event({
      event,
      host: self,
      epoch: pool.state.newestFence?.epoch ?? null,
      previous: event === "primary" ? (pool.receiptDraft.previous?.owner ?? null) : served ? self : null,
      ...parts,
    });
  }
}
