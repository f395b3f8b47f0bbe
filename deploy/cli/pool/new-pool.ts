/** Builds a new pool from the command line. Pure. */
import { InvalidArgumentError } from "commander";
import type { Config, PoolConfig, Route } from "../../../shared/config/settings/config.ts";
import {
  application,
  floatingIp,
  interfaceName,
  routeHost,
  routePath,
} from "../../../shared/config/settings/checks.ts";
import { additionProblem } from "../../../shared/live-config/effective-config.ts";
import { registeredPool, type RegisteredPool } from "../../../shared/config/registered-pool.ts";
import { HotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import type { PoolRegistration } from "../../../shared/config/pool-registration.ts";
import { readNames, type Field } from "../cluster/operation.ts";
import { isAppPath } from "../init/chosen-app.ts";

type PoolAddress = NonNullable<PoolRegistration["addresses"]>[number];

export interface AddedOptions {
  readonly app?: string;
  readonly route?: readonly Route[];
  readonly preferred?: readonly string[];
  readonly address?: readonly PoolAddress[];
}

export const ADDRESS: Field = {
  name: "address",
  label: "Floating addresses of its own, with netmask and interface; separate several by commas",
  example: "10.0.0.101/24@eth0",
  isList: true,
  read: readAddresses,
};

/** Describe a new pool. */
export const ADDED_FIELDS: readonly Field[] = [
  {
    name: "route",
    label: "Its requests: a host name, a path, or both; separate several by commas",
    example: "shop.example.org/orders",
    isList: true,
    read: readRoutes,
  },
  {
    name: "app",
    label: "Application: spaces, a package, or the path of a module from hotspare.yaml; default: spaces",
    example: "./orders.ts",
    read: readApp,
  },
  ADDRESS,
  {
    name: "preferred",
    value: "hosts",
    label: "Preferred hosts, the first one first",
    example: "host-b,host-a",
    read: readNames,
  },
];

export const addressEffects = (addresses: readonly PoolAddress[] = []): readonly string[] =>
  addresses.map(({ ip, on }) => `A proxy takes the address ${ip} on ${on}.`);

/** Takes `orders.ts` for a path, as `hotspare up` does. */
function readApp(text: string): string {
  const app = [text, ...(isAppPath(text) ? [`./${text}`] : [])].find((one) => application.parse(one) !== undefined);
  if (app !== undefined) return app;
  throw new InvalidArgumentError(`Expected ${application.accepted}`);
}

function readRoutes(text: string, before: readonly Route[] = []): readonly Route[] {
  const route = parseRoute(text);
  if (route !== null) return [...before, route];
  throw new InvalidArgumentError("Expected a host name, a path that begins with /, or both");
}

/** @throws {InvalidArgumentError} for anything but an address with its netmask and an interface. */
function readAddresses(text: string, before: readonly PoolAddress[] = []): readonly PoolAddress[] {
  const [, written = "", device = ""] = /^([^@]+)@([^@]+)$/.exec(text) ?? [];
  const [ip, on] = [floatingIp.parse(written), interfaceName.parse(device)];
  if (ip !== undefined && on !== undefined) return [...before, { ip, on }];
  throw new InvalidArgumentError("Expected an address with netmask and interface, such as 10.0.0.101/24@eth0");
}

/** Returns `null` if there are no such options. */
export function addedPool(id: PoolId, { app, route, address, preferred }: AddedOptions): PoolRegistration | null {
  if ([app, route, address, preferred].every((said) => said === undefined)) return null;
  return {
    id,
    app: app ?? "spaces",
    routes: [...(route ?? [])],
    // Absent, so that nodes of earlier versions read a pool without addresses as before.
    ...(address === undefined ? {} : { addresses: [...address] }),
    preferred: [...(preferred ?? [])],
  };
}

/** Parses `shop.example.org/orders`, `/orders` or `shop.example.org`; returns `null` if it is none of them. */
function parseRoute(text: string): Route | null {
  const at = text.indexOf("/");
  const [name, rest] = at === -1 ? [text, "/"] : [text.slice(0, at), text.slice(at)];
  const host = name === "" ? null : routeHost.parse(name);
  const path = routePath.parse(rest);
  return host === undefined || path === undefined ? null : { host, path };
}

/** @throws {HotspareError} HS_USAGE if there are no such options. */
export function requireSaid(pool: PoolId, options: AddedOptions): PoolRegistration {
  const wanted = addedPool(pool, options);
  if (wanted !== null) return wanted;
  throw new HotspareError("HS_USAGE", {
    reason: `there is no pool ${pool} yet. Use --route and --app to describe a new one`,
  });
}

/** Returns why no request gets an answer on some routes; `null`: each may get one. An application's own paths are unknown. */
export function unansweredRoutes({ app, routes }: PoolRegistration): string | null {
  const lost = app === "spaces" ? routes.filter(({ path }) => !SPACES_PATH.test(path)) : [];
  if (lost.length === 0) return null;
  const paths = lost.map(({ path }) => path).join(", ");
  return `the application spaces answers nothing below ${paths}, because all its paths begin with /spaces. Routes that work: a host name such as docs.example.org, /spaces, or one space such as /spaces/docs`;
}

/** Returns a warning for each path that is written as in Express or Fastify. It is valid, and no request has it. */
export const patternRoutes = (
  pools: readonly { readonly id: string; readonly routes: readonly Route[] }[],
): readonly string[] =>
  pools.flatMap(({ id, routes }) =>
    routes.flatMap(({ path }) => {
      const [, prefix] = /^(.*?)(?:\/?\*|\/:)/.exec(path) ?? [];
      if (prefix === undefined) return [];
      return [
        `pool ${id}: the route ${path} is no pattern, and matches only these very characters. ${prefix || "/"} includes every path below it`,
      ];
    }),
  );

/** All paths of `spaces`, and `/` for all of them. */
const SPACES_PATH = /^\/(?:$|spaces(?:\/|$)|openapi\.json$)/;

/** @throws {HotspareError} HS_DECISION_REFUSED if the configuration would not be valid with it. */
export function requireAddable(config: Config, registration: PoolRegistration): void {
  const trouble = strangerIn(config, registration) ?? additionProblem(config, registration);
  if (trouble !== null)
    throw new HotspareError("HS_DECISION_REFUSED", { reason: `pool ${registration.id} cannot be added: ${trouble}` });
}

/** Rejects an unknown host in the order. Later, removed hosts are simply skipped. */
function strangerIn({ hosts }: Config, { preferred }: PoolRegistration): string | null {
  const stranger = preferred.find((id) => !hosts.some((host) => host.id === id && host.candidate));
  return stranger === undefined ? null : `${stranger} is not a host that may be primary`;
}

/** @throws {HotspareError} HS_DECISION_REFUSED if another pool has this name already. */
export function requireSame(config: Config, known: PoolConfig, registration: PoolRegistration): void {
  const wanted = registeredPool(registration, config.file);
  if (wanted !== null && essence(wanted) === essence(known)) return;
  const reason = `pool ${known.id} is already part of the cluster, with another application, other routes or addresses, or another order of hosts. Change them in the configuration`;
  throw new HotspareError("HS_DECISION_REFUSED", { reason });
}

const essence = ({ writtenApp, routes, addresses, writtenPreferred }: RegisteredPool): string =>
  JSON.stringify([writtenApp, routes, addresses.map(({ ip, on }) => [ip, on]), writtenPreferred]);
