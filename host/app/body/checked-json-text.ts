/** The text of a JSON body, for an application with a parser of its own. Public API. */
import type { FastifyRequest } from "fastify";
import { HotspareError } from "../../../shared/errors.ts";
import { decodeBody } from "./decode-body.ts";
import { jsonRefusal } from "./json-refusal.ts";

/**
 * Decodes and checks a body as the host's own parser does.
 * @throws {HotspareError} HS_BODY_INVALID if it is no text, no JSON, or has a member that would reach an object's
 * prototype; HS_MEDIA_TYPE for an unknown charset
 */
export function checkedJsonText(request: FastifyRequest, bytes: Uint8Array): string {
  const text = decodeBody(request, bytes);
  void request.server.getDefaultJsonParser("error", "error")(request, text, (error) => {
    if (error) throw new HotspareError("HS_BODY_INVALID", { reason: jsonRefusal(text) });
  });
  return text;
}
