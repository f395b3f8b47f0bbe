/** Builds one pool of the configuration. Threads that read only decisions need this, and no YAML parser. */
import { dirname, resolve } from "node:path";
import type { ConfigValues } from "./config-values.ts";
import { addressesOf } from "./floating-addresses.ts";
import type { HostConfig, PoolConfig, ScheduledRequest } from "./settings/config.ts";
import type { Section } from "./settings/section.ts";

/** The path of a module starts at the configuration file. Any other name of an application stays as written. */
export const appPath = (app: string, file: string): string => (/^[./]/.test(app) ? resolve(dirname(file), app) : app);

/** What a pool with `run` has as its application. */
const SERVER = "run";

/** Returns a pool with all defaults if the file has none at this index. */
export function poolAt(values: ConfigValues, at: number, hosts: readonly HostConfig[]): PoolConfig {
  const pool = values.section("pools[].", at);
  checkServer(values, at, pool);
  const writtenApp = pool.run === null ? pool.app : SERVER;
  const writtenPreferred = pool.preferred ?? [];
  const routes = values.entries("pools[].routes", at);
  return {
    ...pool,
    app: appPath(writtenApp, values.file),
    writtenApp,
    schedules: schedulesOf(values, at),
    routes: routes.length > 0 ? routes : [{ host: null, path: "/" }],
    addresses: addressesOf(values, "pools[].addresses", at),
    preferred: writtenPreferred.length > 0 ? writtenPreferred : preferredByMode(hosts, at),
    writtenPreferred,
  };
}

function checkServer(values: ConfigValues, at: number, { app, run, data, start }: Section<"pools[].">): void {
  if (run !== null && values.isWritten("pools[].app", at))
    throw values.conflict("pools[].app", [at], `${app} beside run`, "one of the two");
  if (run === null && start !== "takeover")
    throw values.conflict("pools[].start", [at], start, "no value: only a pool with run has a server to start");
  if ((run === null) === (data === null)) return;
  const missing = run === null ? "pools[].run" : "pools[].data";
  throw values.conflict(missing, [at], "nothing", "a value: run and data belong together");
}

/**
 * Returns the default order of hosts for the pool at this index of the file. Each pool starts with another host, and
 * pools that start with the same host continue with different ones. So all hosts serve, and the pools of a failed host
 * spread over the others.
 */
export function preferredByMode(hosts: readonly HostConfig[], at: number): PoolConfig["preferred"] {
  const candidates = hosts.filter((host) => host.candidate).map(({ id, mode }) => ({ id, mode }));
  const first = spread(
    candidates.filter(({ mode }) => mode === "primary"),
    at,
  );
  const then = spread(
    candidates.filter(({ mode }) => mode !== "primary"),
    at,
  );
  return [...first, ...then].map(({ id }) => id);
}

function spread<T>(group: readonly T[], at: number): readonly T[] {
  const [head, ...rest] = rotated(group, at);
  return head === undefined ? [] : [head, ...rotated(rest, Math.floor(at / group.length))];
}

const rotated = <T>(group: readonly T[], by: number): readonly T[] =>
  group.map((_, at) => group[(at + by) % group.length] as T);

/**
 * Reads the `schedules` of a pool: requests that the serving host sends to the server that it runs. @throws
 * {HotspareError} HS_CONFIG_INVALID for a pool without a server, and for a path that has a schedule already.
 */
function schedulesOf(values: ConfigValues, at: number): readonly ScheduledRequest[] {
  const schedules = values.entries("pools[].schedules", at);
  if (schedules.length > 0 && values.get("pools[].run", at) === null) {
    const accepted = "schedules beside run, the command of a server; an application has jobs in their place";
    throw values.conflict("pools[].schedules[].every", [at, 0], "schedules without run", accepted);
  }
  const paths = schedules.map(({ post }) => post);
  const again = paths.findIndex((post, index) => paths.indexOf(post) !== index);
  if (again === -1) return schedules;
  const post = paths[again] ?? "";
  const other = `${post}${post.includes("?") ? "&" : "?"}second`;
  const accepted = `a path that no other schedule of the pool has; with another query it is another one, such as ${other}`;
  throw values.conflict("pools[].schedules[].post", [at, again], `${post} twice`, accepted);
}
