/** Runs an application as one host of a cluster, inside the user's own process. */
import { resolve } from "node:path";
import { loadConfig } from "../../shared/config/load-config.ts";
import { parseNodeId } from "../../shared/ids.ts";
import { processLog } from "../../shared/runtime/process-log.ts";
import { startHostProcess } from "../host-process.ts";
import type { LoadedApp } from "../app/app.ts";
import type { Service } from "./service.ts";
import { formatAddress } from "../../shared/net/address.ts";

export interface HostServeOptions {
  /** Id of the host in the configuration. */
  readonly host: string;
  /** Path of `hotspare.yaml`. The application that it names for the pool is ignored. */
  readonly config: string;
}

export async function serveHost(app: LoadedApp, options: HostServeOptions): Promise<Service> {
  const id = parseNodeId(options.host);
  const config = loadConfig(resolve(options.config), process.env);
  const { host, stop } = await startHostProcess({ config, id, log: await processLog(id), app });
  host.announce();
  return { address: formatAddress(host.addresses.listen), close: stop };
}
