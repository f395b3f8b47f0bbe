/**
 * The requests in progress of one pool. Each has a place in a list, which the next request takes over when it has ended. A `Map` would
 * grow and shrink with each request. V8 then copies it again and again, and each old copy keeps the requests alive that were in it.
 */
import type { OpenRoute } from "./park-requests.ts";

/** A request that can be withdrawn from a host. */
export interface InFlightRequest {
  readonly route: OpenRoute | null;
  /** Called when its host is down or was replaced. */
  onAbandoned(): void;
  /** Lets it wait for the pool that it has by the routes of now, unless a host may have got it. */
  chooseAgain(): void;
}

export class InFlightRequests {
  readonly #places: (InFlightRequest | null)[] = [];
  /** For each place the number of its last request, in the order of their acceptance. */
  readonly #numbers: number[] = [];
  readonly #free: number[] = [];
  #accepted = 0;

  get count(): number {
    return this.#places.length - this.#free.length;
  }

  /** Returns the place for `remove`. */
  add(request: InFlightRequest): number {
    const place = this.#free.pop() ?? this.#places.length;
    this.#accepted += 1;
    this.#places[place] = request;
    this.#numbers[place] = this.#accepted;
    return place;
  }

  /** Does nothing if `request` has left its place before. */
  remove(place: number, request: InFlightRequest): void {
    if (this.#places[place] !== request) return;
    this.#places[place] = null;
    this.#free.push(place);
  }

  /** Yields them in the order in which they were accepted, without those that end meanwhile. */
  *inOrder(): Generator<InFlightRequest> {
    const inOrder = this.#places
      .flatMap((request, place) => (request === null ? [] : [{ request, place, number: this.#numbers[place] ?? 0 }]))
      .toSorted((one, other) => one.number - other.number);
    for (const { request, place } of inOrder) if (this.#places[place] === request) yield request;
  }

  /** Withdraws the requests that `concerns` selects. */
  abandon(concerns: (request: InFlightRequest) => boolean): void {
    for (const request of this.inOrder()) if (concerns(request)) request.onAbandoned();
  }
}
