/** Recognises connection errors of TLS: the other side is reachable, but the two do not accept each other. */

/** Error codes of OpenSSL, of Node's checks, and of certificate verification. */
const CODES =
  /^(?:ERR_SSL_|ERR_TLS_|CERT_|CRL_|UNABLE_TO_|ERROR_IN_C|SELF_SIGNED_)|^(?:EPROTO|DEPTH_ZERO_SELF_SIGNED_CERT|INVALID_CA|INVALID_PURPOSE|PATH_LENGTH_EXCEEDED|HOSTNAME_MISMATCH|UNSPECIFIED)$/;

export const isTlsFailure = ({ code }: Error & { readonly code?: unknown }): boolean =>
  typeof code === "string" && CODES.test(code);

/** OpenSSL puts its reason between the name of a function and a place in its source. */
const OF_OPENSSL = /:error:[\dA-F]+:[^:]*:[^:]*:([^:]+):/;
const NO_TLS = /^(?:wrong version number|packet length too long)$/;

/** Returns why a connection to another node has failed, for people. */
export function tlsReasonOf({ message }: Error): string {
  const reason = OF_OPENSSL.exec(message)?.[1] ?? message.trim();
  return NO_TLS.test(reason) ? `it answers without TLS, perhaps with an earlier configuration (${reason})` : reason;
}
