/** Answers connections without a readable request: not HTTP, too slow, or with too large a head. */
import type { Duplex } from "node:stream";
import { makeProblem, PROBLEM_TYPE, type Problem } from "../../../shared/wire/problem.ts";

export const TOO_SLOW = "ERR_HTTP_REQUEST_TIMEOUT";
export const TOO_LARGE = "HPE_HEADER_OVERFLOW";
/** An uncaught error that the host has survived has stopped the parser of this connection for good. */
const PARSER_STOPPED = /^HPE_(?:JS_EXCEPTION$|CB_)/;

/** Sends the answer for `error`, a code of Node.js, and closes the connection. */
export function rejectClient({ code }: { readonly code?: string }, socket: Duplex): void {
  // The request may be valid, and of another client. Without an answer a proxy sends it again.
  if (!socket.writable || socket.destroyed || PARSER_STOPPED.test(code ?? "")) return void socket.destroy();
  socket.end(closingResponse(clientProblem(code), ""));
}

/**
 * Returns a complete answer as bytes, after which the connection ends. `lines`: further header lines, each with its
 * CRLF.
 */
export function closingResponse(problem: Problem, lines: string): string {
  const body = JSON.stringify(problem);
  return (
    `HTTP/1.1 ${problem.status} ${problem.title}\r\nconnection: close\r\ncontent-type: ${PROBLEM_TYPE}\r\n${lines}` +
    `content-length: ${Buffer.byteLength(body)}\r\n\r\n${body}`
  );
}

function clientProblem(code: string | undefined): Problem {
  const status = code === TOO_SLOW ? 408 : code === TOO_LARGE ? 431 : 400;
  return makeProblem({
    status,
    code: "HS_REQUEST_INVALID",
    detail: "The request was refused: it is not valid HTTP",
  });
}
