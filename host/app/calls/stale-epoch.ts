/** Compares the epoch that a proxy names in a request with the host's own. */
import type { FastifyRequest } from "fastify";
import { HotspareError } from "../../../shared/errors.ts";
import { EPOCH_HEADER, readEpoch } from "../../../shared/wire/headers.ts";
import type { PoolAccess } from "../../commit/pool-access.ts";
import { wasSentBefore } from "../proxied-request.ts";
import { runsOnce } from "../route-rules.ts";

/** Returns an error if the request must not begin here. The proxy then looks for the primary again. */
export function staleEpochError(request: FastifyRequest, access: PoolAccess): HotspareError | null {
  const [seen, own] = [readEpoch(request.headers[EPOCH_HEADER]), access.fence?.epoch ?? 0];
  if (seen === null) return null;
  const isDeposed = seen > own || (runsOnce(request) && !access.serving);
  // A proxy counts no execution when a request returns to the same term. So it must learn that this is another one (I11).
  const isTermOver = seen < own && access.serving && wasSentBefore(request);
  return isDeposed || isTermOver ? new HotspareError("HS_NOT_PRIMARY", { pool: access.id }) : null;
}
