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

/**
 * `null`: the certificates of `tls.control` cannot be used. The doctor reports that, as it does for those of `tls.admin`, without
 * which the hosts still tell whether they serve.
 */
export async function socketsIfUsable(
  config: Config,
  context: CommandContext,
): Promise<Pick<NodeSockets, "admin" | "control"> | null> {
  try {
    const [{ sockets: control }, { sockets: admin }] = await Promise.all([
      openCommandNetworks(config, ["control"], context),
      openCommandNetworks(config, ["admin"], context, { onUnusable: () => undefined }),
    ]);
    return { admin: admin.admin, control: control.control };
  } catch {
    return null;
  }
}
