/** Names in the log the requests that a server fails, with the errors that it has printed meanwhile. */
import type { FastifyBaseLogger } from "fastify";
import type { Clock } from "../../../shared/clock.ts";

export interface ServerAnswer {
  readonly status: number;
  /** Method and path of its request. */
  readonly line: string;
  /** When the server got the request. */
  readonly sentMs: number;
  /** The status is the host's, because the response of the server was missing or incomplete. */
  readonly isBrokenOff?: boolean;
}

/** Many programs print the error after their answer. */
const PRINTED_MS = 100;
/** The log names so many failed requests in this time. */
const MAX_FAILED = 10;
const GAP_MS = 1000;
/** A server prints an error just before it responds with it. */
const EARLY_MS = 300;
const MAX_NAMED_ERRORS = 3;
const BROKEN_OFF = "The server gave no complete response: it closed the connection, or its content-length was wrong";

export class FailedRequests {
  readonly #clock: Clock;
  readonly #log: Pick<FastifyBaseLogger, "warn">;
  readonly #failed: (ServerAnswer & { readonly untilMs: number })[] = [];
  /** The newest ones, oldest first. */
  readonly #errors: { readonly atMs: number; text: string }[] = [];
  /** Of the last request that the log has named. */
  #lastUntilMs = Number.NEGATIVE_INFINITY;
  #toldMs = Number.NEGATIVE_INFINITY;

  constructor(clock: Clock, log: Pick<FastifyBaseLogger, "warn">) {
    this.#clock = clock;
    this.#log = log;
  }

  /** `begins`: the server has printed a new error; otherwise `text` is more of the last one. */
  printed(text: string, begins: boolean): void {
    const last = this.#errors.at(-1);
    if (!begins && last !== undefined) last.text = text;
    else if (this.#errors.push({ atMs: this.#clock.monotonicMs(), text }) > MAX_FAILED) this.#errors.shift();
  }

  heard(answer: ServerAnswer): void {
    if (answer.status < 500 || this.#failed.length >= MAX_FAILED) return;
    const nowMs = this.#clock.monotonicMs();
    if (this.#failed.push({ ...answer, untilMs: nowMs + PRINTED_MS }) > 1) return;
    this.#clock.after(Math.max(PRINTED_MS, this.#toldMs + GAP_MS - nowMs), () => this.#tell());
  }

  #tell(): void {
    const failed = this.#failed.splice(0);
    this.#toldMs = this.#clock.monotonicMs();
    for (const [line, { status, sentMs, untilMs, isBrokenOff }] of new Map(failed.map((one) => [one.line, one]))) {
      const errors = this.#errors.filter(({ atMs }) => atMs >= sentMs && atMs <= untilMs).map(({ text }) => text);
      const isAlone =
        this.#lastUntilMs < sentMs &&
        failed.every((one) => one.line === line || one.untilMs < sentMs || one.sentMs > untilMs);
      const isEarly =
        errors.length > 0 && !this.#errors.some(({ atMs }) => atMs > untilMs - EARLY_MS && atMs <= untilMs);
      // A host gives 502 only after it has waited whether the server ends.
      const doubt =
        isAlone && isEarly && status !== 502
          ? ". It came a while before the response, perhaps from another request"
          : "";
      const [method, path] = line.split(" ");
      this.#log.warn(
        {
          method,
          path,
          reason: `status ${status}. ${isBrokenOff && errors.length === 0 ? BROKEN_OFF : errorsText(errors, isAlone)}${doubt}`,
        },
        "a request failed",
      );
    }
    this.#lastUntilMs = failed.at(-1)?.untilMs ?? this.#lastUntilMs;
  }
}

/** The output does not say to which request an error belongs. */
function errorsText(errors: readonly string[], isAlone: boolean): string {
  if (errors.length === 0) return "The log of the host has what the server printed";
  if (isAlone) return `The last error of the server: ${errors.at(-1)}`;
  return `Other requests failed with it. Errors of any of them: ${[...new Set(errors)].slice(0, MAX_NAMED_ERRORS).join("; ")}`;
}
