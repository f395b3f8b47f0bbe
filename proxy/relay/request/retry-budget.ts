/**
 * Counts how often a request may have been executed, and decides whether it may go to a host again. There are at most
 * two executions, over all epochs. It has no clock and no effects.
 */
import type { PoolConfig } from "../../../shared/config/settings/config.ts";
import type { ErrorCode } from "../../../shared/errors.ts";
import type { OpenRoute } from "./park-requests.ts";

/**
 * Whether an attempt without a response may have been executed. `doubted`: it was withdrawn from its host although the
 * connection was intact. `held`: the host still waited for the start of its server, as far as it has said.
 */
export type AttemptOutcome = "yes" | "no" | "doubted" | "held";

/** The withdrawn attempts at one route, which are one execution at most. Their host may still say what has become of each. */
export interface Doubt {
  readonly route: OpenRoute;
  /** How many of them the host has not cleared. */
  open: number;
  /** Whether it counts as an execution, because the request has gone to another host. */
  isCounted: boolean;
}

const MAX_EXECUTIONS = 2;
const SAFE_METHODS: ReadonlySet<string> = new Set(["GET", "HEAD", "OPTIONS"]);

export class RetryBudget {
  readonly #method: string;
  readonly #config: PoolConfig["replay"];
  #executions = 0;
  /** Attempts that reached a host, whatever their outcome. */
  #attempts = 0;
  #doubt: Doubt | null = null;
  /** The route of the last of them. */
  #last: OpenRoute | null = null;

  constructor(method: string, config: PoolConfig["replay"]) {
    this.#method = method;
    this.#config = config;
  }

  /** Number of the next attempt; the host drops an earlier one that arrives after it. */
  get nextAttempt(): number {
    return this.#attempts + 1;
  }

  /** Returns whether the request may have killed the host of its last attempt. If that host still serves in the same epoch, it did not. */
  isSuspectAt(route: OpenRoute | null): boolean {
    return this.#attempts > 0 && !(route !== null && isSame(this.#last, route));
  }

  /** Whether another execution would be the last one, so that the client gets an error after it. */
  get isAtLimit(): boolean {
    return this.#executions + 1 >= MAX_EXECUTIONS;
  }

  /** The withdrawn attempts that are not counted yet. */
  get doubt(): Doubt | null {
    return this.#doubt;
  }

  /** Whether it may have changed something. */
  get mayHaveHappened(): boolean {
    return this.#attempts > 0 && !SAFE_METHODS.has(this.#method);
  }

  /**
   * Ends an attempt at `route` without a response. `replayable`: the whole body so far is kept. Returns `null` if the
   * request may be sent again, otherwise the error for its client.
   */
  endAttempt(outcome: AttemptOutcome, route: OpenRoute | null, replayable: boolean): ErrorCode | null {
    // A refusal leaves the doubt: it may come from a new process, after an earlier attempt has killed the old one.
    if (outcome === "yes") this.#doubt = null;
    if (outcome === "doubted" && route !== null) (this.#doubt ??= { route, open: 0, isCounted: false }).open += 1;
    if (outcome === "no") return replayable ? null : this.mayHaveHappened ? "HS_OUTCOME_UNKNOWN" : "HS_NOT_APPLIED";
    this.#attempts += 1;
    this.#last = route;
    if (outcome === "yes") return this.#countExecution(replayable);
    // It cannot have ended a server that did not run. The next host checks all the same whether it was executed.
    if (outcome === "held") return this.#judge(this.#executions, replayable);
    const code = this.#judge(this.#executions + 1, replayable);
    // The request may return to the same host, and then this was not a second execution.
    return code === "HS_REQUEST_POISON" ? null : code;
  }

  /**
   * Begins an attempt at `route`. If the request returns to the host from which it was withdrawn, in the same epoch,
   * that host was believed dead by mistake. It has had the request all the time and settles it once. At any other host,
   * the withdrawn attempt counts as an execution.
   */
  beginAttempt(route: OpenRoute, replayable: boolean): ErrorCode | null {
    const doubt = this.#doubt;
    if (doubt === null || isSame(doubt.route, route)) return null;
    this.#doubt = null;
    doubt.isCounted = true;
    return this.#countExecution(replayable);
  }

  /** The host of a withdrawn attempt has said that nothing happened there. */
  clear(doubt: Doubt): void {
    doubt.open -= 1;
    if (doubt.open > 0) return;
    if (this.#doubt === doubt) this.#doubt = null;
    if (doubt.isCounted) this.#executions -= 1;
    doubt.isCounted = false;
  }

  #countExecution(replayable: boolean): ErrorCode | null {
    this.#executions += 1;
    return this.#judge(this.#executions, replayable);
  }

  #judge(executions: number, replayable: boolean): ErrorCode | null {
    if (executions >= MAX_EXECUTIONS) return "HS_REQUEST_POISON";
    const { attempts, policy } = this.#config;
    const allowed = policy === "keyed" || (policy === "safe" && SAFE_METHODS.has(this.#method));
    return allowed && executions < attempts && replayable ? null : "HS_OUTCOME_UNKNOWN";
  }
}

const isSame = (one: OpenRoute | null, other: OpenRoute): boolean =>
  one?.host === other.host && one.epoch === other.epoch;
