/**
 * Keeps a host alive after a typo in what the top of a module has started, such as a timer. Each host runs that code, so all of
 * them would end with it. Other errors from there still end the process: a program may rely on that if it cannot connect.
 */
import { isTypoOfApplication } from "../../../shared/runtime/callback-slips.ts";
import { OWN_CODE, PoolCalls, type Slip } from "../calls/pool-calls.ts";

export class TopLevel {
  #tell: (slip: Slip) => void = () => undefined;
  readonly #calls = new PoolCalls({ tell: (slip) => this.#hear(slip), isOver: () => true });

  constructor() {
    this.#calls.forgives = false;
  }

  /** Code that `load` starts belongs to the top level, also later. */
  enter<Result>(load: () => Result): Result {
    return this.#calls.ownFailuresOf(load);
  }

  /** Call it when the application has registered. An earlier failure must stop the start. */
  forgive(tell: (slip: Slip) => void): void {
    this.#tell = tell;
    this.#calls.forgives = true;
  }

  #hear(slip: Slip): void {
    const error = slip.failure?.error;
    if (slip.call === OWN_CODE && !isTypoOfApplication(error)) throw error;
    this.#tell(slip);
  }
}
