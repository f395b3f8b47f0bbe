/** Derives the rules of a proxy's core from the configuration. */
import type { Config, ProxyConfig } from "../shared/config/settings/config.ts";
import type { NodeId } from "../shared/ids.ts";
import { ownNode } from "../shared/live-config/own-node.ts";
import type { PoolRules } from "./core/failover/decide-takeover.ts";
import { gossipRules } from "./core/gossip/gossip-state.ts";
import type { Rules } from "./core/step.ts";
import { failoverSettings } from "./core/health/timing.ts";

export function proxyRules(config: Config, self: NodeId): Rules {
  const candidates = config.hosts.filter((host) => host.candidate).map(({ id }) => id);
  const pools = config.pools.map(({ id, preferred, writtenPreferred }): PoolRules => ({
    pool: id,
    preferred,
    writtenPreferred,
    candidates,
    vaultId: config.vault.id,
  }));
  const proxies = config.proxies.map(({ id }) => id);
  return {
    self,
    proxies,
    settings: failoverSettings(config),
    gossip: gossipRules(config),
    hosts: config.hosts.map(({ id }) => id),
    pools,
  };
}

/** Added to the time for two probes of the primary, which a standby's vote may take. */
const VOTE_MARGIN_MS = 200;

export const voteWaitMs = ({ health }: Pick<Config, "health">): number => 2 * health.timeoutMs + VOTE_MARGIN_MS;

/** @throws {HotspareError} HS_USAGE if the configuration has no such proxy. */
export function ownEntry({ proxies, file }: Config, self: NodeId): ProxyConfig {
  return ownNode(proxies, { kind: "proxy", id: self, file });
}
