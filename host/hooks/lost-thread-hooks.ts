/**
 * Calls `fenced` from the main thread for a pool whose own thread has crashed or hangs. That thread calls no hook any more, and
 * what a `primary` hook has begun must not go on beside the next primary.
 */
import type { NodeId, PoolId } from "../../shared/ids.ts";
import { RepeatingTask } from "../../shared/runtime/repeating-task.ts";
import type { PoolReport } from "../../shared/wire/reports.ts";
import { HookCalls, type HookCallsOptions } from "./hook-calls.ts";
import { LOOK_MS, STOOD_STILL } from "./role-hooks.ts";

export interface LostThreadHooksOptions extends HookCallsOptions {
  readonly self: NodeId;
  readonly pools: {
    reports(nowMs: number): readonly PoolReport[];
    onRole(listener: () => void): () => void;
  };
  /** As in `RoleHooksOptions`. */
  readonly stallMs: () => number;
}

interface Term {
  readonly epoch: number | null;
  /** When the thread was first seen in another role; `null`: it is primary. */
  readonly endedMs: number | null;
}

/** A thread that steps down just before it ends may not have called its own hooks yet. */
const OWED_MS = 3000;

export class LostThreadHooks {
  readonly #options: LostThreadHooksOptions;
  readonly #terms = new Map<string, Term>();
  readonly #calls = new Map<PoolId, HookCalls>();
  readonly #watch: RepeatingTask;
  readonly #unlisten: () => void;

  constructor(options: LostThreadHooksOptions) {
    const { clock, pools } = options;
    this.#options = options;
    this.#watch = new RepeatingTask({ clock, gapMs: LOOK_MS, work: async () => this.#look() });
    this.#unlisten = pools.onRole(() => this.#look());
  }

  async stop(): Promise<void> {
    this.#watch.stop();
    this.#unlisten();
    await Promise.all([...this.#calls.values()].map((calls) => calls.stop()));
  }

  #look(): void {
    const nowMs = this.#options.clock.monotonicMs();
    const reports = this.#options.pools.reports(nowMs);
    for (const report of reports) this.#judge(report, nowMs);
    const open = new Set(reports.map(({ pool }) => pool));
    for (const pool of this.#terms.keys()) if (!open.has(pool)) this.#terms.delete(pool);
  }

  #judge({ pool, role, fence, unfit, tickAgeMs }: PoolReport, nowMs: number): void {
    const term = this.#terms.get(pool);
    if (tickAgeMs === undefined) return term && this.#fence(pool as PoolId, term, unfit ?? "");
    // Later than the thread's own limit, so that a thread that runs again surely repeats `primary`.
    if (tickAgeMs >= this.#options.stallMs() + LOOK_MS) return term && this.#fence(pool as PoolId, term, STOOD_STILL);
    if (role === "primary") this.#terms.set(pool, { epoch: fence?.epoch ?? null, endedMs: null });
    else if (term?.endedMs === null) this.#terms.set(pool, { ...term, endedMs: nowMs });
    else if (term !== undefined && nowMs - term.endedMs >= OWED_MS) this.#terms.delete(pool);
  }

  #fence(pool: PoolId, { epoch }: Term, cause: string): void {
    const { self, log } = this.#options;
    this.#terms.delete(pool);
    const calls = this.#calls.getOrInsertComputed(
      pool,
      () => new HookCalls(pool, { ...this.#options, log: log.child({ pool }) }),
    );
    calls.queue(calls.event({ event: "fenced", host: self, epoch, previous: self, successor: null, cause, by: "" }));
  }
}
