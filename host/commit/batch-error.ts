/** Returns the error for the writes of a batch that is void, or whose outcome is unknown. */
import { HotspareError } from "../../shared/errors.ts";
import type { BatchFailure } from "../core/replica/state.ts";

export function batchError(outcome: BatchFailure): HotspareError {
  switch (outcome.type) {
    case "deposed":
      return new HotspareError("HS_NOT_APPLIED");
    case "unknown":
      return new HotspareError("HS_OUTCOME_UNKNOWN");
    case "refused":
      return asTemporary(outcome.error);
  }
}

/**
 * Makes a missing share or a revoked key a temporary error. A vault in which a host has served usually comes back, or
 * another host can still write there, so clients may try again.
 */
export function asTemporary(error: HotspareError): HotspareError {
  if (error.code !== "HS_VAULT_MISSING" && error.code !== "HS_VAULT_UNSUITABLE") return error;
  const reason = error.code === "HS_VAULT_MISSING" ? "it is not mounted" : String(error.details["reason"]);
  const details = { ...error.details, action: "write to", reason };
  return new HotspareError("HS_VAULT_UNWRITABLE", details, { cause: error });
}
