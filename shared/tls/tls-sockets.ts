/**
 * Adds TLS to plain sockets: listeners terminate it, and outgoing connections verify the certificate before they send a
 * request. Reports each TLS failure to `onRefused`, and to the caller as the socket's error.
 */
import { isIP, type OnReadOpts, type Socket } from "node:net";
import { connect } from "node:tls";
import type { Clock } from "../clock.ts";
import { lookupName, trackLookup, type BoundServer, type Sockets } from "../net/sockets.ts";
import type { MessageRefused } from "../wire/transport/message-server.ts";
import { isTlsFailure, tlsReasonOf } from "../net/tls-failure.ts";
import type { TlsIdentity } from "./tls-identity.ts";
import { terminateTls } from "./tls-termination.ts";
import type { Address } from "../net/address.ts";
import { formatAddress } from "../net/address.ts";

export interface TlsSocketsOptions {
  readonly identity: TlsIdentity;
  /** Binds the listeners. */
  readonly under: Pick<Sockets, "listen">;
  readonly clock: Clock;
  readonly onRefused: (refusal: MessageRefused) => void;
  /** `any`: for connections to a listener of this process, whose certificate may not name the address. */
  readonly names: "checked" | "any";
}

export class TlsSockets implements Sockets {
  readonly #options: TlsSocketsOptions;

  constructor(options: TlsSocketsOptions) {
    this.#options = options;
  }

  listen(server: BoundServer, address: Address, what: string): Promise<Address> {
    terminateTls(server, this.#options);
    return this.#options.under.listen(server, address, what);
  }

  dial(address: Address, onread?: OnReadOpts): Socket {
    const { identity, names, onRefused } = this.#options;
    const { host, port } = address;
    const socket = connect({
      host,
      port,
      lookup: lookupName,
      secureContext: identity.client,
      // TLS does not allow an IP address as server name; the certificate is still checked for it.
      servername: isIP(host) === 0 ? host : "",
      ALPNProtocols: ["http/1.1"],
      ...(onread && { onread }),
      ...(names === "any" ? { checkServerIdentity: () => undefined } : {}),
    });
    trackLookup(socket, host);
    socket.setNoDelay(true);
    socket.on("error", (error) => {
      if (!isTlsFailure(error)) return;
      const reason = `the certificate or TLS of ${formatAddress(address)}: ${tlsReasonOf(error)}`;
      onRefused({ code: "HS_TLS_REFUSED", reason, from: formatAddress(address) });
    });
    return socket;
  }
}
