/**
 * Runs an application from the user's own `main`, as the command line does: as one host of a cluster, or standalone in
 * one process without vault and failover. Application, pool and answers are the same in both cases.
 */
import { once } from "node:events";
import { resolve } from "node:path";
import { appPath } from "../../shared/config/pool-of.ts";
import { HotspareError } from "../../shared/errors.ts";
import type { AppModule, LoadedApp } from "../app/app.ts";
import { commonJsExports } from "../app/modules/common-js-exports.ts";
import { checkApp, loadApp } from "../runtime/load-app.ts";
import { requireSqlite } from "../../shared/runtime/system-sqlite.ts";
import { serveHost, type HostServeOptions } from "./serve-host.ts";
import { serveStandalone, type StandaloneOptions } from "./serve-standalone.ts";
import type { Service } from "./service.ts";

export type ServeOptions = StandaloneOptions | HostServeOptions;

/**
 * Starts serving. `app` is `spaces`, a path, a package's name, or the module itself: `import * as app from
 * "./app.ts"`, or `require("./app.js")`. A relative path starts at the working folder. On an error nothing stays open.
 *
 * @throws {HotspareError} HS_APP_INVALID, HS_DATA_LOCKED, HS_DATA_UNSUITABLE, HS_NODE_VERSION, HS_PORT_TAKEN, HS_USAGE; standalone also
 * HS_SCHEMA_REFUSED and HS_SCHEMA_UNKNOWN; as a host also the errors of its configuration and vault
 */
export async function serve(app: string | AppModule, options: ServeOptions): Promise<Service> {
  requireSqlite();
  const loaded = typeof app === "string" ? await loadUnlessStuck(appPath(app, resolve("package.json"))) : givenApp(app);
  return "standalone" in options ? await serveStandalone(loaded, options) : await serveHost(loaded, options);
}

/** Node.js ends silently, and with success, when a module waits and nothing is left that could wake it. */
async function loadUnlessStuck(app: string): Promise<LoadedApp> {
  const over = new AbortController();
  const stuck = once(process, "beforeExit", { signal: over.signal }).then(() => {
    throw new HotspareError("HS_APP_INVALID", {
      app,
      reason: "an `await` at the top of one of its modules never ends",
    });
  });
  return await Promise.race([loadApp(app, process.cwd()), stuck]).finally(() => over.abort());
}

/** Rejects a function without a schema: it is probably the default export of a module that has one. */
function givenApp(app: AppModule): LoadedApp {
  const name = "given to serve()";
  if (typeof app === "function" && !("schema" in app)) {
    const reason =
      "it is a function without a schema. Pass the whole module, or { default: app } if there is no schema";
    throw new HotspareError("HS_APP_INVALID", { app: name, reason });
  }
  return checkApp(name, commonJsExports(app));
}
