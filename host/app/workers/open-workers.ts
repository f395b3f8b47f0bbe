/** Creates the workers of an application, from its module and the configuration. */
import { resolve } from "node:path";
import type { FastifyBaseLogger } from "fastify";
import type { WorkersConfig } from "../../../shared/config/settings/config.ts";
import type { Log } from "../../../shared/log.ts";
import { AppPool } from "../app-pool.ts";
import type { LoadedApp } from "../app.ts";
import type { PoolAccess } from "../../commit/pool-access.ts";
import { jobTables } from "../jobs/tables/job-tables.ts";
import { AppWorkers, type AppWorkersOptions } from "./app-workers.ts";

type Given = "pool" | "module" | "count" | "on" | "access" | "log";

export interface OpenWorkersOptions extends Omit<AppWorkersOptions, Given> {
  readonly access: PoolAccess;
  readonly app: Partial<Pick<LoadedApp, "worker" | "name" | "schema">>;
  readonly config: WorkersConfig;
  /** Folder at which a relative path of a module starts. */
  readonly folder: string;
  readonly log: FastifyBaseLogger & Log;
}

/** Creates the workers without starting them. Returns `null` if there are none. */
export function openWorkers({ app, config, folder, ...options }: OpenWorkersOptions): AppWorkers | null {
  const module = config.module === null ? app.worker : resolve(folder, config.module);
  if (module === undefined && lacksWorker(app)) options.log.warn({ reason: NO_WORKER }, "no job will run on this host");
  if (module === undefined || config.count === 0) return null;
  const pool = new AppPool(options.access, options.log, null);
  pool.open();
  return new AppWorkers({ ...options, ...config, pool, module });
}

const NO_WORKER =
  'the application has jobTables, but no worker. Add: export const worker = new URL("./jobs.ts", import.meta.url), or in CommonJS, below module.exports = app: module.exports.worker = require.resolve("./jobs.js")';

/** Clients run the jobs of spaces, and the host itself the schedules of a server. */
const lacksWorker = ({ name, schema = [] }: OpenWorkersOptions["app"]): boolean =>
  name !== "run" && schema.some(({ id }) => id === jobTables.id) && !schema.some(({ id }) => id.startsWith("spaces-"));
