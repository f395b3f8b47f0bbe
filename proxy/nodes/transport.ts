/**
 * The interface through which the proxy sends messages to hosts. `MessageClient` implements it; tests and the
 * simulation have their own.
 */
import type { BootId, NodeId } from "../../shared/ids.ts";
import type { Answer, MessageName } from "../../shared/wire/messages.ts";
import type { ErrorCode, ErrorDetails } from "../../shared/errors.ts";
import type { ConnectionFailureKind } from "../../shared/wire/transport/send-failure.ts";
import type { Sending } from "../../shared/wire/transport/message-client.ts";

export interface Transport {
  /** Returns failures as results and never rejects. */
  send<Name extends MessageName>(name: Name, sending: TransportSending<Name>): Promise<TransportResult<Name>>;
  close(): void;
}

export type TransportSending<Name extends MessageName> = Required<Sending<Name>>;

export type TransportResult<Name extends MessageName> =
  | { readonly type: "answer"; readonly answer: Answer<Name>; readonly roundTripMs: number }
  | { readonly type: "failed"; readonly kind: ConnectionFailureKind; readonly reason: string }
  | {
      readonly type: "failed";
      readonly kind: "rejected";
      readonly reason: string;
      readonly code: ErrorCode;
      readonly details?: ErrorDetails;
    };

export interface TransportParts {
  /** Boot id of this process. */
  readonly bootId: BootId;
  /** Called if this host closed an idle connection, which is often the first sign of its death. */
  readonly onLost: (host: NodeId) => void;
}
