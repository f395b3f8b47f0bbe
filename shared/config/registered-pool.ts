/** Turns a pool that was added at run time into a configured pool, with the rows of the configuration file. */
import type { PoolRegistration } from "./pool-registration.ts";
import { valuesFrom } from "./config-values.ts";
import { poolAt } from "./pool-of.ts";
import type { PoolConfig } from "./settings/config.ts";

/** Everything else is as in `poolDefaults`. */
export type RegisteredPool = Pick<
  PoolConfig,
  "id" | "app" | "writtenApp" | "routes" | "addresses" | "writtenPreferred"
>;

/** Returns `null` if the configuration file could not contain the pool. Relative paths start at `file`. */
export function registeredPool(registration: PoolRegistration, file: string): RegisteredPool | null {
  const { id, app, routes, addresses, preferred } = registration;
  const values = valuesFrom({ pools: [{ id, app, routes, addresses, preferred }] }, file);
  return values && pick(poolAt(values, 0, []));
}

const pick = ({ id, app, writtenApp, routes, addresses, writtenPreferred }: PoolConfig): RegisteredPool => ({
  id,
  app,
  writtenApp,
  routes,
  addresses,
  writtenPreferred,
});

export const isRegisteredPool = (registration: PoolRegistration): boolean => registeredPool(registration, "/") !== null;
