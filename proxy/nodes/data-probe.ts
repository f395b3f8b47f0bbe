/**
 * Checks whether a host's data address accepts a connection, and sends nothing. It detects an address that clients'
 * requests cannot reach; heartbeats check the application. It makes no TLS handshake, because the kernel accepts a
 * connection even while the host's main thread is busy, but a handshake would wait for that thread.
 */
import type { Clock } from "../../shared/clock.ts";
import { deadline } from "../../shared/deadline.ts";
import { awaitsLookup, progressOf, type Sockets } from "../../shared/net/sockets.ts";
import { connectionFailure } from "../../shared/wire/transport/send-failure.ts";
import type { NodeId } from "../../shared/ids.ts";
import type { HostAddresses } from "./host-addresses.ts";
import type { ProxyEvent } from "../core/proxy-event.ts";
import type { FailureKind } from "../core/health/probe-estimator.ts";
import type { Address } from "../../shared/net/address.ts";

interface DataProbeOptions {
  readonly clock: Clock;
  /** Always without TLS. */
  readonly sockets: Sockets;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

export interface DataProbesOptions extends Omit<DataProbeOptions, "timeoutMs"> {
  readonly addresses: Pick<HostAddresses, "of" | "next" | "moved">;
  readonly timeoutMs: () => number;
  readonly onEvent: (event: ProxyEvent) => void;
}

/** Probes hosts, also at a newly configured address. */
export class DataProbes {
  readonly #options: DataProbesOptions;

  constructor(options: DataProbesOptions) {
    this.#options = options;
  }

  /** @param stretch the factor for the time limit. */
  async send(host: NodeId, stretch = 1): Promise<void> {
    const { clock, addresses, onEvent } = this.#options;
    const sentMs = clock.monotonicMs();
    const now = addresses.of(host).advertise;
    const next = addresses.next(host, "advertise");
    const hasMoved = next !== null && (await this.#probe(next, 1)) === null;
    if (hasMoved) addresses.moved(host, "advertise", next);
    const kind = hasMoved ? null : await this.#probe(now, stretch);
    onEvent(kind === null ? { type: "dataAnswered", host, sentMs } : { type: "dataFailed", host, sentMs, kind });
  }

  #probe(address: Address, stretch: number): Promise<FailureKind | null> {
    const { clock, sockets, signal, timeoutMs } = this.#options;
    return dataProbe(address, { clock, sockets, signal, timeoutMs: timeoutMs() * stretch });
  }
}

/** Resolves to `null` if the address accepted the connection, otherwise to the reason. */
export function dataProbe(
  address: Address,
  { clock, sockets, timeoutMs, signal }: DataProbeOptions,
): Promise<FailureKind | null> {
  return new Promise((resolve) => {
    const socket = sockets.dial(address);
    const end = (result: FailureKind | null): void => {
      cancel();
      signal.removeEventListener("abort", onAbort);
      socket.destroy();
      resolve(result);
    };
    const onAbort = (): void => end("timeout");
    const expired = (): void => end(awaitsLookup(socket) ? "local" : "timeout");
    const cancel = deadline(clock, timeoutMs, expired, () => progressOf(socket));
    signal.addEventListener("abort", onAbort, { once: true });
    socket.once("connect", () => end(null));
    socket.on("error", (error) => {
      const kind = connectionFailure(error);
      end(kind === "aborted" ? "unreachable" : kind);
    });
  });
}
