/** The parsers of JSON and text that an application gets unless it has its own. They refuse a body that they cannot decode. */
import type { FastifyInstance, FastifyRequest } from "fastify";
import { decodeBody } from "./decode-body.ts";
import { jsonRefusal } from "./json-refusal.ts";

type Parse = (request: FastifyRequest, text: string, done: (error: Error | null, body?: unknown) => void) => void;

/**
 * Replaces Fastify's own parsers of JSON and text, which read every body as UTF-8 and put U+FFFD in the place of what
 * is none. A parser that the application registered or removed stays as it is. Call it after the plugin of that context
 * has registered, because Fastify lets an application replace only its own parsers.
 */
export function replaceDefaultParsers(app: FastifyInstance): void {
  const parseJson = app.getDefaultJsonParser("error", "error");
  replace(app, "application/json", (request, text, done) => {
    void parseJson(request, text, (error, body) => {
      // Keeps the error, because an application may know its code.
      if (error) error.message = jsonRefusal(text);
      done(error, body);
    });
  });
  replace(app, "text/plain", (_request, text, done) => done(null, text));
}

function replace(app: FastifyInstance, type: string, parse: Parse): void {
  if (!app.hasContentTypeParser(type)) return;
  try {
    app.addContentTypeParser(type, { parseAs: "buffer" }, (request, bytes: Buffer, done) => {
      parse(request, decodeBody(request, bytes), done);
    });
  } catch (error) {
    if ((error as { code?: unknown }).code !== "FST_ERR_CTP_ALREADY_PRESENT") throw error;
  }
}
