/** What a handler can know of the proxy in front of it, and say to it. Public API. */
import type { FastifyReply, FastifyRequest } from "fastify";
import { ATTEMPT_HEADER, readCount, REQUEST_HEADER } from "../../shared/wire/headers.ts";

/**
 * Returns whether a proxy sends the request again, so that an earlier attempt may have run. Such a request must not wait
 * again, because a proxy gives up after two hosts that end meanwhile.
 */
export const wasSentBefore = ({ headers }: Pick<FastifyRequest, "headers">): boolean =>
  (readCount(headers[ATTEMPT_HEADER]) ?? 1) > 1;

/** Sends 102 (Processing), so that the proxy does not hold back other requests until this one is answered. */
export function announceWait(reply: FastifyReply): void {
  if (reply.request.headers[REQUEST_HEADER] !== undefined) reply.raw.writeProcessing();
}
