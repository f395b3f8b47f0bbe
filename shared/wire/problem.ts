/**
 * Errors for clients: RFC 9457 `application/problem+json` with a stable `code`. Never contains a stack, or the text of
 * an error that is not Hotspare's own.
 */
import { HotspareError, type ErrorDetails } from "../errors.ts";
import { STATUS_CODES } from "../net/node-http.ts";

export const PROBLEM_TYPE = "application/problem+json";

export interface Problem {
  /** URI of the code. */
  readonly type: string;
  /** The HTTP status in words. */
  readonly title: string;
  readonly status: number;
  /** What happened, for people. */
  readonly detail: string;
  /** Stable, for programs. */
  readonly code: string;
  /** The values in the detail, for programs. */
  readonly details: ErrorDetails;
}

export function problemOf(error: HotspareError): Problem {
  const { status, code } = error;
  // A server is no application, and nobody loads it.
  const isOfServer = code === "HS_APP_INVALID" && error.details["app"] === "run";
  // What went wrong in the server may name its files, which are no business of a client.
  const shown = (): ErrorDetails => withoutPaths(error.details, isOfServer ? withoutFolder : () => "…");
  const { message, details } = status < SERVER_ERROR ? error : new HotspareError(code, shown());
  return makeProblem({
    status,
    code,
    detail: isOfServer ? error.message.replace(ABSOLUTE_PATHS, withoutFolder) : message,
    details,
  });
}

const SERVER_ERROR = 500;
const QUOTED_PATH = /(?<=(['"`]))\/[^'"`]*(?=\1)/;
/** Up to the next space; not the middle of an address or of a relative name. */
const BARE_PATH = /(?<![\w.:/<…-])\/[^\s'"`,;:)]+/;
/** A path goes on after a space if a slash ends one of the next words, as in `/home/my web/shop.db`. */
const AFTER_SPACE = /(?<!\.)(?: [^\s'"`,;:()/$]+){1,3}\/[^\s'"`,;:)]*/;
const ABSOLUTE_PATHS = new RegExp(`${QUOTED_PATH.source}|${BARE_PATH.source}(?:${AFTER_SPACE.source})*`, "g");

/** A developer often sees the answer before the log, and needs the name of the file that is in the wrong place. */
const withoutFolder = (path: string): string => `…${path.slice(path.lastIndexOf("/"))}`;

/** What `accessProblem` adds for operators: users, modes and a command. */
const OWNERS = /(?:\. )?…[^:…]*? belongs to .* with mode \d+, .*/s;

const withoutPaths = (details: ErrorDetails, shorten: (path: string) => string): ErrorDetails =>
  Object.fromEntries(
    Object.entries(details).map(([key, value]) => {
      if (typeof value !== "string") return [key, value];
      return [key, key === "directory" ? "…" : value.replace(ABSOLUTE_PATHS, shorten).replace(OWNERS, "")];
    }),
  );

export function makeProblem(
  parts: Pick<Problem, "status" | "code" | "detail"> & Partial<Pick<Problem, "details">>,
): Problem {
  const { status, code, detail, details = {} } = parts;
  return { type: `urn:hotspare:error:${code}`, title: STATUS_CODES[status] ?? "Error", status, detail, code, details };
}
