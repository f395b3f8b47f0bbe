/** Compares the epoch that a proxy names in a request with the host's own. */
import type { IncomingHttpHeaders } from "node:http";
import { HotspareError } from "../../../shared/errors.ts";
import { ATTEMPT_HEADER, EPOCH_HEADER, readCount, readEpoch } from "../../../shared/wire/headers.ts";
import type { PoolAccess } from "../../commit/pool-access.ts";

/**
 * Returns an error if the request must not begin here. The proxy then looks for the primary again.
 * @param runsOnce whether the handler may run only once, and so must not begin at a standby
 */
export function staleEpochError(
  headers: IncomingHttpHeaders,
  access: PoolAccess,
  runsOnce: boolean,
): HotspareError | null {
  const [seen, own] = [readEpoch(headers[EPOCH_HEADER]), access.fence?.epoch ?? 0];
  if (seen === null) return null;
  const isDeposed = seen > own || (runsOnce && !access.serving);
  // A proxy counts no execution when a request returns to the same term. So it must learn that this is another one (I11).
  const isTermOver = seen < own && access.serving && (readCount(headers[ATTEMPT_HEADER]) ?? 1) > 1;
  return isDeposed || isTermOver ? new HotspareError("HS_NOT_PRIMARY", { pool: access.id }) : null;
}
