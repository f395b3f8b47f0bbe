/**
 * Builds the proxy's own error responses: `application/problem+json` with the request's number, so that people can
 * search the log for it.
 */
import { HotspareError, type ErrorCode, type ErrorDetails } from "../../../shared/errors.ts";
import type { RequestTarget } from "../../http1/request-target.ts";
import { makeProblem, problemOf, PROBLEM_TYPE, type Problem } from "../../../shared/wire/problem.ts";

const RETRY_AFTER_S = 1;

/** The parts of a response: status, headers, body. */
export interface LocalResponse {
  readonly status: number;
  readonly fields: Readonly<Record<string, string>>;
  readonly body: string;
}

/** Returns the response for an error code. Omits `Retry-After` for an exported pool, because people decide when it returns. */
export function errorResponse(code: ErrorCode, details: ErrorDetails, requestId: string): LocalResponse {
  const { target, host } = details;
  // A route may have the path, and be for another name.
  const message = code === "HS_NO_ROUTE" && host ? `No pool has a route for ${target} at the host name ${host}` : null;
  const response = responseOf(problemOf(new HotspareError(code, details, message ? { message } : {})), requestId);
  if (code !== "HS_POOL_EXPORTED") return response;
  const { "retry-after": _, ...fields } = response.fields;
  return { ...response, fields };
}

export const noRouteDetails = ({ path, authority }: RequestTarget): ErrorDetails => ({
  target: path,
  ...(authority !== null && { host: authority }),
});

/** Returns the response for a request that was rejected before it reached a pool. */
export const rejectionResponse = (status: number, reason: string, requestId: string): LocalResponse =>
  responseOf(
    makeProblem({
      status,
      code: "HS_REQUEST_INVALID",
      detail: `Invalid request: ${reason}`,
      details: { reason },
    }),
    requestId,
  );

/** Returns its header lines, each with its CRLF. */
export const localHeaderLines = ({ fields }: LocalResponse): string =>
  Object.entries(fields)
    .map(([name, value]) => `${name}: ${value}\r\n`)
    .join("");

/** Returns the response as text, for an upgraded connection that does not continue as HTTP. */
export const formatLocalResponse = (response: LocalResponse, lines: string): string =>
  `HTTP/1.1 ${response.status} \r\n${localHeaderLines(response)}${lines}connection: close\r\n\r\n${response.body}`;

function responseOf(problem: Problem, requestId: string): LocalResponse {
  const body = JSON.stringify({ ...problem, requestId });
  const fields: Record<string, string> = {
    "content-type": PROBLEM_TYPE,
    "content-length": String(Buffer.byteLength(body)),
    "cache-control": "no-store",
  };
  if (problem.status === 503) fields["retry-after"] = String(RETRY_AFTER_S);
  return { status: problem.status, fields, body };
}
