/** Interface of an application: a Fastify plugin that receives a pool, and the schema of its tables. */
import type { FastifyInstance } from "fastify";
import type { Clock } from "../../shared/clock.ts";
import type { AppSettings } from "./app-settings.ts";
import type { TopLevel } from "./modules/top-level.ts";
import type { Pool } from "./pool.ts";
import type { SchemaEntry } from "../store/schema/schema-entries.ts";

/**
 * Registers an application's routes. Every host loads it, even standbys, so it must not use the pool while it registers
 * (except `pool.on`).
 *
 * @example
 * export default (async (app, { pool }) => {
 *   app.get("/greeting", (request) => pool.read(request, (db) => db.prepare("select text from greeting").get()));
 * }) satisfies App;
 */
export type App = (app: FastifyInstance, options: AppOptions) => void | Promise<void>;

export interface AppOptions {
  readonly pool: Pool;
  /** Returns the current settings. Call it each time, because they may change. */
  readonly settings: () => AppSettings;
  /** Clock for timers, so that tests and simulations control the time. Stored times come from the commit. */
  readonly clock: Clock;
}

/** A module with an application, as `import * as app from "./app.ts"` returns it. */
export interface AppModule {
  readonly default: App;
  /** The primary runs each entry once, in order. Add new entries only at the end. */
  readonly schema?: readonly SchemaEntry[];
  /** Query for the highest LSN in the tables, if the application stores LSNs. An import continues after it. */
  readonly newestLsn?: string;
  /**
   * Module of the worker (`AppWorker`) that runs in its own processes beside the host: a path, or `new
   * URL("./worker.ts", import.meta.url)`. The configuration may name another one.
   */
  readonly worker?: string | URL;
}

/** An application whose module was checked. */
export interface LoadedApp {
  /** Name of the application in the configuration. */
  readonly name: string;
  readonly register: App;
  readonly schema: readonly SchemaEntry[];
  readonly newestLsn?: string;
  /** Absolute path of the worker's module, if there is one. */
  readonly worker?: string;
  /** Its own files, if it was loaded from a path. */
  readonly code?: { readonly hash: string; isOutdated(nowMs: number): boolean };
  /** The code at the top of its modules, if the host has imported them. */
  readonly topLevel?: Pick<TopLevel, "forgive">;
}
