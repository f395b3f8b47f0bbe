/** Remembers where the application declares each route, for errors that name no line of it. */
import type { FastifyInstance, FastifyRequest, RouteOptions } from "fastify";
import { nearestPlace, withLongStacks } from "../../../shared/runtime/application-place.ts";

const DECLARED = Symbol("where the application declares the route");

/** Call it while the application declares the route. Errors of `fetch`, of files and of serialisers name no line of the application. */
export function noteRoutePlace(route: Pick<RouteOptions, "config">): void {
  const config = { ...route.config, [DECLARED]: withLongStacks(() => nearestPlace(new Error("route"))) };
  route.config = config;
}

export const placeOfRoute = ({ routeOptions }: FastifyRequest): string | null => placeIn(routeOptions.config);

const placeIn = (config: object = {}): string | null => (config as { [DECLARED]?: string | null })[DECLARED] ?? null;

const INVALID_SCHEMA = /^FST_ERR_SCH_(?:VALIDATION|SERIALIZATION)_BUILD$/;

/** Call it before the application registers. Returns `fastify.ready`, whose error for an invalid schema names the place of that route. */
export function readyWithPlaces(fastify: FastifyInstance): () => Promise<void> {
  const places = new Map<string, string>();
  fastify.addHook("onRoute", ({ method, url, config }) => {
    const place = placeIn(config);
    if (place !== null) places.set(`${String(method)}: ${url}`, place);
  });
  return async () => {
    try {
      await fastify.ready();
    } catch (error) {
      if (!(error instanceof Error) || !INVALID_SCHEMA.test(String((error as NodeJS.ErrnoException).code))) throw error;
      const place = places.get(/ schema for (.+?), due to /.exec(error.message)?.[1] ?? "");
      if (place !== undefined) error.message += `. The route is at ${place}`;
      throw error;
    }
  };
}
