/**
 * Tries now and then whether this proxy and each host still accept each other's certificates. Heartbeats use connections
 * that stay open, so without this a missing CA would show only when an order to take over needs a new one.
 */
import type { Clock } from "../../shared/clock.ts";
import type { HostConfig } from "../../shared/config/settings/config.ts";
import { deadline } from "../../shared/deadline.ts";
import type { Address } from "../../shared/net/address.ts";
import type { Sockets } from "../../shared/net/sockets.ts";
import { isTlsFailure } from "../../shared/net/tls-failure.ts";
import { RepeatingTask } from "../../shared/runtime/repeating-task.ts";
import { rejectedHandshake } from "../../shared/tls/reported-concerns.ts";
import type { CertificateConcern } from "../../shared/wire/message-fields.ts";

export interface HandshakeTrialsOptions {
  readonly hosts: () => readonly Pick<HostConfig, "id" | "control">[];
  /** Of `tls.control`. */
  readonly sockets: Pick<Sockets, "dial">;
  readonly clock: Clock;
}

const TRIAL_MS = 10_000;
const ANSWER_MS = 5000;
const MAX_LETTERS = 4096;
const MAX_CONCERNS = 16;
/** With TLS 1.3 a client learns only from an answer that its certificate was rejected. */
const REQUEST = "GET /live HTTP/1.1\r\nhost: trial\r\nconnection: close\r\n\r\n";
const REFUSAL = /"code":"HS_TLS_REFUSED".*?"reason":"([^"\\]{1,300})/;

export class HandshakeTrials {
  readonly #task: RepeatingTask;
  #concerns: readonly CertificateConcern[] = [];

  constructor(options: HandshakeTrialsOptions) {
    const work = async (signal: AbortSignal): Promise<void> => {
      const found = await Promise.all(
        options.hosts().map(async ({ id, control }) => {
          const reason = await refusalAt(control, options, signal);
          return reason === null ? [] : [rejectedHandshake(id, reason)];
        }),
      );
      this.#concerns = found.flat().slice(0, MAX_CONCERNS);
    };
    this.#task = new RepeatingTask({ clock: options.clock, gapMs: TRIAL_MS, work });
  }

  /** As of the last trial. */
  get concerns(): readonly CertificateConcern[] {
    return this.#concerns;
  }

  stop(): void {
    this.#task.stop();
  }
}

/** Returns why one side rejects the certificate of the other; `null`: neither does, or the host does not answer. */
function refusalAt(
  address: Address,
  { sockets, clock }: HandshakeTrialsOptions,
  signal: AbortSignal,
): Promise<string | null> {
  return new Promise((resolve) => {
    const socket = sockets.dial(address);
    const end = (): void => void socket.destroy();
    const cancel = deadline(clock, ANSWER_MS, end);
    let answer = "";
    signal.addEventListener("abort", end, { once: true });
    socket.on("error", (error) => resolve(isTlsFailure(error) ? error.message.trim() : null));
    socket.on("data", (piece: Buffer) => (answer += piece.toString()).length > MAX_LETTERS && end());
    socket.on("close", () => {
      cancel();
      signal.removeEventListener("abort", end);
      resolve(REFUSAL.exec(answer)?.[1] ?? null);
    });
    socket.write(REQUEST);
  });
}
