/** Says in words who speaks in the place of a member, or refuses to speak. */

import { reasonOf } from "../../errors.ts";

/** How a record of TLS begins: an alert or a handshake, then the version. */
const TLS_RECORDS = [Buffer.from([0x15, 3]), Buffer.from([0x16, 3])];
/** A member answers each greeting, and TLS says more when both sides use it. */
export const NO_ANSWER =
  "it closed the connection without an answer. Check that tls.control is the same on both machines, and that the member has restarted since it changed";
/** Begins the reason if this machine lacks the secret or the files for TLS, and so says nothing about the member. */
export const UNASKED = "it was not asked: ";
const BEFORE_TLS = /before secure TLS connection/;

const HTTP = /^HTTP\/\d/;
const REASON = /"reason":("(?:[^"\\]|\\.)*")/;

/** Returns why a connection failed. */
export const failureText = (error: Error): string => (BEFORE_TLS.test(error.message) ? NO_ANSWER : reasonOf(error));

/** @param first the first bytes of the other side. @returns `null` if they may be a message */
export function strangeAnswer(first: Buffer): string | null {
  if (TLS_RECORDS.some((record) => first.subarray(0, 2).equals(record)))
    return "one side uses TLS, and the other does not. Check that tls.control is the same on both machines, and that the member has restarted since it changed";
  const text = first.toString();
  if (!HTTP.test(text)) return null;
  // A node with TLS refuses connections of all kinds in this way (`tls-refusal.ts`).
  const [, reason] = REASON.exec(text) ?? [];
  return reason === undefined
    ? "a web server answers there, and no member of the vault. Check the address of the member"
    : `it refuses the TLS connection: ${JSON.parse(reason) as string}`;
}
