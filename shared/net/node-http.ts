/**
 * Node.js's module for HTTP. An `import` of values from `node:http` reads each of its exports, one of which loads a second HTTP client:
 * 13 MiB in each thread, and a tenth of the time that a node takes to start. So import types from there, and values from here.
 */
import type * as Http from "node:http";

export const {
  Agent,
  IncomingMessage,
  METHODS,
  STATUS_CODES,
  createServer,
  get,
  request,
  validateHeaderName,
  validateHeaderValue,
} = process.getBuiltinModule("node:http");

/** A file that needs such a class as a value and as a type imports both from here. */
export type Agent = Http.Agent;
export type IncomingMessage = Http.IncomingMessage;
