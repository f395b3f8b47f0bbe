/** Remembers where the application declares each route, for errors that name no line of it. */
import type { FastifyRequest, RouteOptions } from "fastify";
import { nearestPlace, withLongStacks } from "../../../shared/runtime/application-place.ts";

const DECLARED = Symbol("where the application declares the route");

/** Call it while the application declares the route. Errors of `fetch`, of files and of serialisers name no line of the application. */
export function noteRoutePlace(route: Pick<RouteOptions, "config">): void {
  const config = { ...route.config, [DECLARED]: withLongStacks(() => nearestPlace(new Error("route"))) };
  route.config = config;
}

export const placeOfRoute = ({ routeOptions }: FastifyRequest): string | null =>
  (routeOptions.config as { [DECLARED]?: string | null })[DECLARED] ?? null;
