/** Listeners for changes of a pool: of the application, and of code that waits for a change. */
import type { Clock } from "../../shared/clock.ts";
import { deadline } from "../../shared/deadline.ts";
import type { AppliedListener, PoolEvent as AccessEvent } from "./pool-access.ts";

/** `role`: this host's role for the pool has changed. Only the host itself receives it. */
export type ListenedEvent = AccessEvent | "role";

const EVENTS: readonly ListenedEvent[] = ["change", "primary", "standby", "role"];

export class PoolListeners {
  readonly #clock: Clock;
  readonly #listeners: Readonly<Record<ListenedEvent, Set<() => void>>> = {
    primary: new Set(),
    standby: new Set(),
    change: new Set(),
    role: new Set(),
  };

  readonly #applied = new Set<AppliedListener>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  on(event: ListenedEvent, listener: () => void): () => void {
    this.#listeners[event].add(listener);
    return () => void this.#listeners[event].delete(listener);
  }

  emit(event: ListenedEvent): void {
    for (const listener of this.#listeners[event]) listener();
  }

  onApplied(listener: AppliedListener): () => void {
    this.#applied.add(listener);
    return () => void this.#applied.delete(listener);
  }

  readonly applied: AppliedListener = (operations) => {
    for (const listener of this.#applied) listener(operations);
  };

  /**
   * Resolves with `true` when `condition` holds, which is checked after each change, or with `false` after `timeoutMs`.
   */
  until(condition: () => boolean, timeoutMs: number): Promise<boolean> {
    if (condition()) return Promise.resolve(true);
    return new Promise((resolve) => {
      const end = (result: boolean): void => {
        cancel();
        for (const stop of unlisten) stop();
        resolve(result);
      };
      const look = (): void => {
        if (condition()) end(true);
      };
      const unlisten = EVENTS.map((event) => this.on(event, look));
      const cancel = deadline(this.#clock, timeoutMs, () => end(condition()));
    });
  }
}
