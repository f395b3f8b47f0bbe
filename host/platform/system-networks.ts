/** The real network of a host: data listener, control listener, and messages to other nodes. */
import type { Config } from "../../shared/config/settings/config.ts";
import type { FileWait } from "../../shared/config/wait-for-files.ts";
import type { NodeId } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import { systemSockets } from "../../shared/net/sockets.ts";
import { systemClock } from "../../shared/system-clock.ts";
import { Networks } from "../../shared/tls/networks.ts";
import { warnOfOpenListeners } from "../../shared/tls/open-listeners.ts";

const SECTIONS = ["control", "data"] as const;

export type HostNetworks = Networks<(typeof SECTIONS)[number]>;

/** Opens the network, and warns of unprotected listeners. @throws {HotspareError} HS_TLS_UNUSABLE */
export async function openHostNetworks(
  config: Config,
  id: NodeId,
  log: Log,
  onFileWait?: FileWait["onFileWait"],
): Promise<HostNetworks> {
  const { tls } = config;
  const networks = await Networks.open(SECTIONS, {
    tls,
    under: systemSockets,
    clock: systemClock,
    log,
    waits: true,
    onFileWait,
  });
  warnOfOpenListeners(config, id, log);
  return networks;
}
