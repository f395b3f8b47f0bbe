/** How long a request wants to wait until something happens. */
import { parseDuration } from "../../../shared/config/settings/duration.ts";
import { HotspareError } from "../../../shared/errors.ts";

const MAX_WAIT_MS = 60_000;

/** @throws {HotspareError} HS_REQUEST_INVALID */
export function readWait(wait = "0"): number {
  const waitMs = parseDuration(wait);
  if (waitMs !== null) return Math.min(waitMs, MAX_WAIT_MS);
  const reason = `wait must be a duration such as 30s, not ${JSON.stringify(wait)}`;
  throw new HotspareError("HS_REQUEST_INVALID", { reason });
}
