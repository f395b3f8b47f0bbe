/**
 * Tries now and then whether this proxy and each host still accept each other's certificates. Heartbeats use connections
 * that stay open, and probes of the data address make no handshake. So without this a wrong certificate would show only
 * when an order to take over needs a new connection, or when requests go to a new primary.
 */
import type { Clock } from "../../shared/clock.ts";
import type { HostConfig } from "../../shared/config/settings/config.ts";
import { deadline } from "../../shared/deadline.ts";
import type { Sockets } from "../../shared/net/sockets.ts";
import { isTlsFailure, tlsReasonOf } from "../../shared/net/tls-failure.ts";
import { RepeatingTask } from "../../shared/runtime/repeating-task.ts";
import { rejectedHandshake, type HostSection } from "../../shared/tls/reported-concerns.ts";
import type { CertificateConcern } from "../../shared/wire/message-fields.ts";

type TriedHost = Pick<HostConfig, "id" | "control" | "advertise">;

export interface HandshakeTrialsOptions {
  readonly section: HostSection;
  readonly hosts: () => readonly TriedHost[];
  /** They have the certificate of that section. */
  readonly sockets: Pick<Sockets, "dial">;
  readonly clock: Clock;
}

type Outcome = { readonly type: "accepted" | "silent" } | { readonly type: "rejected"; readonly reason: string };

/** A host that was silent may just start with other files, and one that was rejected may get better ones. */
const ROUND_MS = 2000;
/** For a host that has passed. */
const TRIAL_MS = 10_000;
const ANSWER_MS = 5000;
const MAX_LETTERS = 4096;
const MAX_CONCERNS = 16;
const REQUEST = "GET /live HTTP/1.1\r\nhost: trial\r\nconnection: close\r\n\r\n";
/** With TLS 1.3 a client learns only from an answer that its certificate was rejected. */
const REFUSAL = /"code":"HS_TLS_REFUSED".*?"reason":"([^"\\]{1,300})/;

export class HandshakeTrials {
  readonly #options: HandshakeTrialsOptions;
  readonly #task: RepeatingTask;
  #concerns: readonly CertificateConcern[] = [];
  /** When each host last passed. */
  readonly #passedMs = new Map<string, number>();

  constructor(options: HandshakeTrialsOptions) {
    this.#options = options;
    this.#task = new RepeatingTask({ clock: options.clock, gapMs: ROUND_MS, work: (signal) => this.#round(signal) });
  }

  /** As of the last round. */
  get concerns(): readonly CertificateConcern[] {
    return this.#concerns;
  }

  stop(): void {
    this.#task.stop();
  }

  async #round(signal: AbortSignal): Promise<void> {
    const { section, hosts, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    for (const [id, atMs] of this.#passedMs) if (nowMs - atMs > TRIAL_MS - ROUND_MS / 2) this.#passedMs.delete(id);
    const concernsOf = async (tried: readonly TriedHost[]): Promise<readonly CertificateConcern[]> => {
      const found = tried.map(async (host) => {
        const outcome = await tryHandshake(host, this.#options, signal);
        if (outcome.type === "accepted") this.#passedMs.set(host.id, nowMs);
        return outcome.type === "rejected" ? [rejectedHandshake(section, host.id, outcome.reason)] : [];
      });
      return (await Promise.all(found)).flat();
    };
    const resting = hosts().filter(({ id }) => this.#passedMs.has(id));
    const found = await concernsOf(hosts().filter((host) => !resting.includes(host)));
    // The cause may be at this proxy. Hosts that passed before it arose must not look better than the others.
    const more = found.length > this.#concerns.length ? await concernsOf(resting) : [];
    if (more.length > 0) this.#passedMs.clear();
    this.#concerns = [...found, ...more].slice(0, MAX_CONCERNS);
  }
}

function tryHandshake(
  host: TriedHost,
  { section, sockets, clock }: HandshakeTrialsOptions,
  signal: AbortSignal,
): Promise<Outcome> {
  return new Promise((resolve) => {
    const socket = sockets.dial(section === "data" ? host.advertise : host.control);
    const end = (): void => void socket.destroy();
    const cancel = deadline(clock, ANSWER_MS, end);
    let answer = "";
    signal.addEventListener("abort", end, { once: true });
    socket.on("error", (error) => isTlsFailure(error) && resolve({ type: "rejected", reason: tlsReasonOf(error) }));
    socket.on("data", (piece: Buffer) => (answer += piece.toString()).length > MAX_LETTERS && end());
    socket.on("close", () => {
      cancel();
      signal.removeEventListener("abort", end);
      const reason = REFUSAL.exec(answer)?.[1];
      if (reason === undefined) resolve({ type: socket.readableEnded ? "accepted" : "silent" });
      else resolve({ type: "rejected", reason });
    });
    // A request to the data address would reach the application. A refusal comes without one.
    if (section === "data") socket.once("secureConnect", () => socket.end());
    else socket.write(REQUEST);
  });
}
