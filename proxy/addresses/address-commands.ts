/**
 * Floating addresses that a command moves, because the network does not: in clouds, by DNS. The next holder runs the
 * command once. Before that each proxy tries it without an effect, so that a mistake shows before it is needed.
 */
import { dirname, resolve } from "node:path";
import type { Clock } from "../../shared/clock.ts";
import type { Env } from "../../shared/config/env-substitution.ts";
import type { CommandLine } from "../../shared/config/settings/checks.ts";
import { withDeadline } from "../../shared/deadline.ts";
import type { NodeId } from "../../shared/ids.ts";
import { bareIp } from "../../shared/net/floating-ip.ts";
import { failureText, runCommand } from "../../shared/runtime/commands/run-command.ts";
import type { WantedAddress } from "./address-helper.ts";

export interface AddressCommandsOptions {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly env: Env;
  /** The configuration file, at which relative paths start. */
  readonly file: string;
  readonly onAnswer: () => void;
}

/**
 * `try`: whether this proxy could move the address. `move`: take it. `repeat`: move it again, because another proxy may have
 * moved it meanwhile. `check`: whether it still leads here.
 */
type Purpose = "try" | "move" | "repeat" | "check";

interface Run {
  readonly purpose: Purpose;
  readonly round: number;
  /** The command, as text. */
  readonly line: string;
  /** `null`: it still runs. */
  readonly endedMs: number | null;
  /** Why it failed, or the run before it if it still runs; `null`: it did not. */
  readonly failure: string | null;
  /** How many checks in a row have failed. */
  readonly failedChecks: number;
  /** The command knows that the address leads to another proxy. */
  readonly isElsewhere: boolean;
  /** The command has succeeded once since that failure. */
  readonly isMending?: boolean;
}

const LIMIT_MS = 10_000;
/** Until a command that failed runs again, and until one that was only tried is tried again. */
const AGAIN_MS = 10_000;
const TRIED_MS = 600_000;
/** Until a holder asks again where its address leads. */
const CHECKED_MS = 120_000;
/** One failed call to the router must not move the address. A machine that has lost the address fails each check. */
const MAX_FAILED_CHECKS = 3;
/** A router may apply the move of the last holder long after its command was ended. */
const FIRST_CHECK_MS = 15_000;
/** So long the next holder may be moving an address. A proxy that still has it then has found no successor. */
const HANDOVER_MS = 6 * LIMIT_MS;
/** The last line of a command that was tried, if it knows that the address leads to another proxy. */
const ELSEWHERE = /(?:^|\n)elsewhere\s*$/;

export class AddressCommands {
  /** Addresses of other living proxies whose own commands fail. */
  failingElsewhere: readonly string[] = [];
  readonly #options: AddressCommandsOptions;
  readonly #runs = new Map<string, Run>();
  readonly #stopping = new AbortController();
  /** Since when this proxy has offered its addresses; `null`: it does not. */
  #leavingMs: number | null = null;

  constructor(options: AddressCommandsOptions) {
    this.#options = options;
  }

  /** Returns the states in the words of the address helper. */
  states(): ReadonlyMap<string, string> {
    return new Map([...this.#runs].map(([address, run]) => [address, stateOf(run)]));
  }

  get isMoving(): boolean {
    return [...this.#runs.values()].some(({ purpose, endedMs }) => endedMs === null && actionOf(purpose) === "move");
  }

  /** The addresses that a command takes now. One that has failed before must not hold other proxies up again. */
  get taking(): readonly string[] {
    return [...this.#runs].flatMap(([address, run]) =>
      run.purpose === "move" && stateOf(run) === "checking" ? [address] : [],
    );
  }

  tell(wanted: readonly WantedAddress[]): void {
    if (this.#stopping.signal.aborted) return;
    for (const address of this.#runs.keys())
      if (!wanted.some(({ ip }) => bareIp(ip) === address)) this.#runs.delete(address);
    const nowMs = this.#options.clock.monotonicMs();
    this.#leavingMs = wanted.some(({ mode }) => mode === "share") ? (this.#leavingMs ?? nowMs) : null;
    const isHandingOver = this.#leavingMs !== null && nowMs - this.#leavingMs < HANDOVER_MS;
    for (const { ip, move, mode, round, waits = false } of wanted) {
      const [last, line] = [this.#runs.get(bareIp(ip)), String(move)];
      if (isHandingOver && mode === "share" && last !== undefined) continue;
      if (waits && mode !== "watch" && (last?.purpose === "try" || last?.round === round)) continue;
      const isNew = last !== undefined && last.endedMs !== null && last.line !== line;
      const purpose = isNew && mode === "watch" ? "try" : this.#due(last, mode !== "watch", round);
      if (move !== null && purpose !== null) void this.#run(bareIp(ip), move, { purpose, round, line });
    }
  }

  close(): void {
    this.#stopping.abort(new Error("the proxy stops"));
  }

  /** Returns for what the command should run now; `null`: for nothing. */
  #due(last: Run | undefined, isHolder: boolean, round: number): Purpose | null {
    const first = isHolder ? "move" : "try";
    if (last === undefined) return first;
    if (last.endedMs === null) return null;
    const agoMs = this.#options.clock.monotonicMs() - last.endedMs;
    if (last.failure !== null) return agoMs >= AGAIN_MS ? first : null;
    if (!isHolder) return last.purpose !== "try" || agoMs >= TRIED_MS ? "try" : null;
    if (last.purpose === "try" || last.round !== round) return "move";
    if (last.isElsewhere) return "repeat";
    if (last.failedChecks > 0) return agoMs >= AGAIN_MS ? "check" : null;
    // Another proxy may have run its command at the same time, and ended later. It has ended by now.
    if (last.purpose === "move") return agoMs >= LIMIT_MS ? "repeat" : null;
    return agoMs >= (last.purpose === "repeat" ? FIRST_CHECK_MS : CHECKED_MS) ? "check" : null;
  }

  async #run(
    address: string,
    [program, ...args]: CommandLine,
    run: Pick<Run, "purpose" | "round" | "line">,
  ): Promise<void> {
    const { self, clock, env, file, onAnswer } = this.#options;
    // A command that has failed counts as failing until it succeeds. Otherwise each new attempt would look like a repair.
    const before = this.#runs.get(address) ?? { failure: null, failedChecks: 0, isMending: false };
    this.#runs.set(address, { ...before, ...run, endedMs: null, isElsewhere: false });
    const folder = dirname(file);
    const command: CommandLine = [
      program.startsWith(".") ? resolve(folder, program) : program,
      ...args,
      actionOf(run.purpose),
      address,
      self,
    ];
    const limit = {
      clock,
      limitMs: LIMIT_MS,
      late: `it did not end within ${LIMIT_MS} ms`,
      signal: this.#stopping.signal,
    };
    const outcome = await withDeadline(limit, (signal) =>
      runCommand({ command, folder, env, input: "", clock, limitMs: LIMIT_MS, signal }),
    );
    if (!this.#runs.has(address)) return;
    const failedChecks = outcome.type === "failed" && run.purpose === "check" ? before.failedChecks + 1 : 0;
    const counts = run.purpose !== "check" || failedChecks >= MAX_FAILED_CHECKS;
    const found = outcome.type === "failed" && counts ? failureText(outcome) : null;
    // After an outage of the router the address still leads to its holder, which gets the time for one more attempt.
    const hasRecovered = run.purpose === "try" && found === null && before.failure !== null;
    const isMending = hasRecovered && before.isMending !== true && this.failingElsewhere.includes(address);
    const failure = isMending ? before.failure : found;
    const isElsewhere = run.purpose === "check" && outcome.type === "done" && ELSEWHERE.test(outcome.output);
    this.#runs.set(address, { ...run, endedMs: clock.monotonicMs(), failure, failedChecks, isElsewhere, isMending });
    onAnswer();
  }
}

const actionOf = (purpose: Purpose): string => (purpose === "try" || purpose === "check" ? "try" : "move");

function stateOf({ purpose, endedMs, failure }: Run): string {
  if (failure !== null) return `failed:${failure}`;
  if (purpose === "repeat" || purpose === "check") return "held";
  if (endedMs === null) return "checking";
  return purpose === "move" ? "held" : "free";
}
