/** The hooks that are configured for one pool, each with its queue of changes. */
import { dirname } from "node:path";
import type { Clock } from "../../shared/clock.ts";
import type { Config, HookConfig } from "../../shared/config/settings/config.ts";
import type { HookMoment } from "../../shared/config/settings/hook-settings.ts";
import { deadline } from "../../shared/deadline.ts";
import type { PoolId } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import type { Random } from "../../shared/random.ts";
import type { CallHook, HookOutcome } from "./hook-call.ts";
import type { HookEvent } from "./hook-event.ts";
import { HookQueue } from "./hook-queue.ts";
import { secretVariables } from "./secret-variables.ts";

export interface HookCallsOptions {
  readonly config: Pick<Config, "file" | "cluster" | "secret" | "hooks">;
  /** Whether no hook is called now, because the cluster is a copy: they would act on what belongs to the original. */
  readonly rests: () => boolean;
  readonly call: CallHook;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
}

/** Maximum time that a stopping host waits for running hooks; then it kills them. */
const STOP_MS = 5000;

export class HookCalls {
  readonly #pool: PoolId;
  readonly #options: HookCallsOptions;
  readonly #queues: ReadonlyMap<HookConfig, HookQueue>;
  readonly #abort = new AbortController();

  constructor(pool: PoolId, options: HookCallsOptions) {
    this.#pool = pool;
    this.#options = options;
    const hooks = options.config.hooks.filter(({ pools }) => pools === null || pools.includes(pool));
    this.#queues = new Map(hooks.map((hook) => [hook, this.#newQueue(hook)]));
  }

  get isEmpty(): boolean {
    return this.#queues.size === 0;
  }

  of(moment: HookMoment): readonly HookConfig[] {
    return this.#options.rests() ? [] : [...this.#queues.keys()].filter(({ on }) => on.includes(moment));
  }

  /** Completes an event that happens now. */
  event({ event, host, ...parts }: Omit<HookEvent, "cluster" | "pool" | "atMs">): HookEvent {
    const { config, clock } = this.#options;
    return { event, cluster: config.cluster, host, pool: this.#pool, ...parts, atMs: clock.wallMs() };
  }

  /** Tells the hooks of the event in the background. */
  queue(event: HookEvent): void {
    for (const hook of this.of(event.event)) this.#queues.get(hook)?.add(event);
  }

  /** Calls one hook at once. */
  call({ action }: HookConfig, event: HookEvent, timeoutMs: number, id = this.#newId()): Promise<HookOutcome> {
    const { config, call } = this.#options;
    const place = { folder: dirname(config.file), unsetEnv: secretVariables(config) };
    return call({ action, event, id, timeoutMs, ...place, signal: this.#abort.signal });
  }

  /** Running hooks get a short time to finish. */
  async stop(): Promise<void> {
    const abort = (): void => this.#abort.abort(new Error("the host stops"));
    const cancel = deadline(this.#options.clock, STOP_MS, abort);
    await Promise.all([...this.#queues.values()].map((queue) => queue.drained()));
    cancel();
    abort();
  }

  #newQueue(hook: HookConfig): HookQueue {
    const { clock, log } = this.#options;
    const call = (event: HookEvent, id: string): Promise<HookOutcome> => this.call(hook, event, hook.timeoutMs, id);
    return new HookQueue({ hook, call, newId: () => this.#newId(), clock, log, signal: this.#abort.signal });
  }

  #newId(): string {
    return `msg_${this.#options.random.bytes(16).toString("hex")}`;
  }
}
