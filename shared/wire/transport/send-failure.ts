/**
 * Classifies failed connections to other nodes. A refused or reset connection shows at once that the process is gone;
 * silence shows it only after the time limit. Fast failure detection depends on the difference.
 */

/**
 * - `refused`: no process listens there. `reset`: the connection broke before the response was complete.
 * - `timeout`: no complete response in time. `unreachable`: no way there.
 * - `local`: this machine could not even try, without the address of a name or a free descriptor. That says nothing of the other side.
 * - `invalid`: the response is not acceptable. `aborted`: the caller's signal.
 */
export type ConnectionFailureKind = "refused" | "reset" | "timeout" | "unreachable" | "local" | "invalid" | "aborted";

const KINDS: Readonly<Record<string, ConnectionFailureKind>> = {
  ECONNREFUSED: "refused",
  ECONNRESET: "reset",
  ECONNABORTED: "reset",
  EPIPE: "reset",
  ETIMEDOUT: "timeout",
  // No descriptor, port or memory is left for another connection.
  EMFILE: "local",
  ENFILE: "local",
  EADDRNOTAVAIL: "local",
  ENOBUFS: "local",
  ENOMEM: "local",
};

/** Returns the kind of a socket's or HTTP client's error. */
export function connectionFailure(
  error: Error & { readonly code?: unknown; readonly syscall?: unknown },
): ConnectionFailureKind {
  if (error.syscall === "getaddrinfo") return "local";
  const code = typeof error.code === "string" ? error.code : "";
  if (code.startsWith("HPE_")) return "invalid";
  return KINDS[code] ?? "unreachable";
}

/** The reason of a `timeout` on an open connection: the machine runs, and its node is busy or hangs. */
export const LATE = /^no complete response within /;
