/** Why a node takes no signed message from this machine, by the code of its refusal: each cause has another cure. Pure. */
import type { SendFailure } from "../../../../../shared/wire/transport/message-client.ts";

export type RefusalCause =
  /** Nothing answers. */
  | "silent"
  /** One side does not trust the other's certificate, or only one uses TLS. */
  | "certificate"
  /** It has another secret, or another cluster has the address. */
  | "secret"
  /** The clocks are too far apart. */
  | "clock"
  /** It speaks no common version of the protocol. */
  | "version"
  /** It is the right node, and answers with an error of its own. */
  | "failing"
  /** It has this secret, but another name of the cluster. */
  | "name"
  /** Another program or another node has the address. */
  | "stranger";

export function refusalCause(failure: SendFailure): RefusalCause {
  if (failure.kind === "invalid") return "stranger";
  if (failure.kind !== "rejected") return "silent";
  switch (failure.code) {
    case "HS_TLS_REFUSED":
      return "certificate";
    case "HS_SIGNATURE_INVALID":
      // A node signs its answer if it knows the key. Then only the time of the message was wrong.
      return failure.proof === "signed" ? "clock" : "secret";
    case "HS_MESSAGE_VERSION":
      return "version";
    case "HS_MESSAGE_INVALID":
      return failure.reason.includes("/cluster") ? "name" : "stranger";
    default:
      return "failing";
  }
}
