/** Passes errors between two threads as code, details and text, because the objects cannot be transferred. */
import { HotspareError, isHotspareError, reasonOf, type ErrorCode, type ErrorDetails } from "../../errors.ts";

export interface ThreadError {
  readonly code: ErrorCode;
  readonly details: ErrorDetails;
}

/** Turns an error that is not a HotspareError into `otherwise`, with its text as `reason`. */
export function serializeError(error: unknown, otherwise: ThreadError): ThreadError {
  if (isHotspareError(error)) return { code: error.code, details: error.details };
  const { code, details } = otherwise;
  const reason = reasonOf(error);
  // Its message has no place for a reason.
  const what = code === "HS_INTERNAL" ? { what: `${details["what"]}: ${reason}` } : {};
  return { code, details: { ...details, ...what, reason } };
}

export const deserializeError = ({ code, details }: ThreadError): HotspareError => new HotspareError(code, details);
