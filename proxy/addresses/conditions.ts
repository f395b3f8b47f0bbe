/** What the steps of a handover wait for. The keeper of the addresses checks them after each event. */
import type { Clock } from "../../shared/clock.ts";

export class Conditions {
  readonly #clock: Clock;
  readonly #checks = new Set<() => void>();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Resolves when the condition holds at a check, or the time is over. */
  async until(condition: () => boolean, limitMs: number): Promise<void> {
    if (condition()) return;
    await new Promise<void>((resolve) => {
      const end = (): void => {
        cancel();
        this.#checks.delete(check);
        resolve();
      };
      const check = (): void => void (condition() && end());
      const cancel = this.#clock.after(limitMs, end);
      this.#checks.add(check);
    });
  }

  check(): void {
    for (const check of this.#checks) check();
  }
}
