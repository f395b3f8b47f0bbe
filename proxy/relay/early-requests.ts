/**
 * Requests that came before this process had a route to any pool. Until a host has answered, the proxy knows only its file,
 * which may lack pools that commands have added. So the pool of each such request is chosen again before the first one leaves.
 */
import type { InFlightRequest } from "./request/in-flight-requests.ts";
import type { PoolRelay } from "./request/pool-relay.ts";

/** Returns the relay of a request by the present configuration; `undefined`: no pool has a route for it. */
export type FindRelay = () => PoolRelay | undefined;

export class EarlyRequests {
  readonly #finders = new WeakMap<InFlightRequest, FindRelay>();

  add(request: InFlightRequest, find: FindRelay): void {
    this.#finders.set(request, find);
  }

  /** Moves them from these relays to their own. `isLast`: the configuration is whole, so those without a pool get 404. */
  sort(relays: Iterable<PoolRelay>, isLast: boolean): void {
    for (const relay of relays)
      for (const request of relay.requests) {
        const found = this.#finders.get(request)?.();
        if (found === undefined && isLast) request.moveTo(null);
        else if (found !== undefined && found !== relay) request.moveTo(found);
      }
  }
}
