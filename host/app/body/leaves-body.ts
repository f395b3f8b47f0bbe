/** Decides whether a connection ends after an answer that has not needed the whole body of its request. */
import type { IncomingMessage } from "node:http";
import { requestHasBody } from "./request-hash.ts";

/** Maximum size of an unread body that is read to its end, so that its connection can be used again. */
const MAX_UNREAD_BYTES = 64 * 1024;

/** Returns whether the unread rest of the body is larger than a new connection is worth. */
export function leavesBody(raw: IncomingMessage): boolean {
  if (raw.complete || !requestHasBody(raw)) return false;
  return raw.readableDidRead || !(Number(raw.headers["content-length"]) <= MAX_UNREAD_BYTES);
}
