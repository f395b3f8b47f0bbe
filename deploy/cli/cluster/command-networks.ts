/** The network of a command: it connects to nodes like another node, with the certificates of this machine. */
import type { Config } from "../../../shared/config/settings/config.ts";
import type { TlsSection } from "../../../shared/config/settings/tls-settings.ts";
import { silentLog } from "../../../shared/log.ts";
import { systemSockets, type NodeSockets } from "../../../shared/net/sockets.ts";
import { Networks, type NetworkOptions } from "../../../shared/tls/networks.ts";
import type { CommandContext } from "../terminal/command.ts";

/** Connection errors reach the caller through the failed request. @throws {HotspareError} HS_TLS_UNUSABLE, without `onUnusable` */
export const openCommandNetworks = <Section extends TlsSection>(
  { tls }: Config,
  sections: readonly Section[],
  { clock }: CommandContext,
  more: Pick<NetworkOptions, "onUnusable"> = {},
): Promise<Networks<Section>> => Networks.open(sections, { tls, under: systemSockets, clock, log: silentLog, ...more });

/** `null`: the certificates cannot be used, which the doctor reports. */
export const socketsIfUsable = (
  config: Config,
  context: CommandContext,
): Promise<Pick<NodeSockets, "admin" | "control"> | null> =>
  openCommandNetworks(config, ["admin", "control"], context).then(
    ({ sockets }) => sockets,
    () => null,
  );
