/**
 * Parses JSON bodies: exact numbers, limited depth, and without members that would reach an object's prototype.
 */
import type { FastifyInstance, FastifyRequest } from "fastify";
import { HotspareError } from "../../../shared/errors.ts";
import { checkedJsonText } from "../../app/body/checked-json-text.ts";
import { parseExact, type Json } from "./exact-json.ts";

const TYPES = ["application/json", "application/merge-patch+json"];

/** Accepts only JSON in this context. */
export function acceptJson(app: FastifyInstance): void {
  app.removeContentTypeParser("text/plain");
  app.addContentTypeParser(TYPES, { parseAs: "buffer" }, (request, bytes: Buffer, done) => {
    if (bytes.length === 0) return done(null, undefined);
    done(null, parseExact(checkedJsonText(request, bytes)));
  });
}

/** @throws {HotspareError} HS_BODY_INVALID if it is empty */
export function requireBody(request: FastifyRequest): Json {
  if (request.body === undefined) throw new HotspareError("HS_BODY_INVALID", { reason: "it is empty" });
  return request.body as Json;
}
