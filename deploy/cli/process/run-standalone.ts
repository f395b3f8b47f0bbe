/** The process behind `hotspare host --standalone`: runs one application without vault and failover, until a signal stops it. */
import { resolve } from "node:path";
import { serve } from "../../../host/api/serve.ts";
import { killSelf } from "../../../shared/runtime/kill-self.ts";
import { nextStopSignal } from "../../../shared/runtime/stop-signal.ts";
import { isAppPath } from "../init/chosen-app.ts";

export interface StandaloneChoice {
  /** `spaces`, a path, or a package's name. */
  readonly app: string;
  /** Folder of its state. */
  readonly data: string;
  /** `host:port`. */
  readonly listen: string;
  /** Addresses and networks of proxies in front of it. */
  readonly trust?: readonly string[];
  /** Path of the workers' module, instead of the one that the application names. */
  readonly worker?: string;
  /** Number of processes for the module. */
  readonly workers?: number;
}

/** Exits with 0 after it has stopped; a second signal stops it at once. @throws {HotspareError} any error of `serve`. */
export async function runStandalone(choice: StandaloneChoice): Promise<void> {
  const { app, data, listen, trust = [], worker, workers: count } = choice;
  const workers = { ...(worker !== undefined && { module: worker }), ...(count !== undefined && { count }) };
  // Before its log says that it listens: a script may answer that line with a signal.
  const stopped = nextStopSignal().then(() => void nextStopSignal().then(killSelf));
  const service = await serve(isAppPath(app) ? resolve(app) : app, { standalone: true, data, listen, trust, workers });
  await stopped;
  await service.close();
  process.exit(0);
}
