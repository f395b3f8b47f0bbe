/**
 * Collects the keys that each node accepts, from the proxies or, if none answers, from the hosts' own probes. The keys
 * of a silent node are unknown, because its file may have been replaced since its last report.
 */
import type { Config } from "../../../shared/config/settings/config.ts";
import { isOfSecret } from "../../../shared/live-config/config-status.ts";
import { clusterStatus, type StatusQuery, type ProxyAnswer } from "../cluster/cluster-status.ts";
import type { HostStatus } from "../../../proxy/status/status-view.ts";
import type { NodeKeys } from "./rotation-step.ts";

const SILENT = "does not report its keys: upgrade it first";

/** Returns all configured nodes except the excluded ones. */
export async function nodeKeys(
  config: Config,
  without: readonly string[],
  asking: StatusQuery,
): Promise<readonly NodeKeys[]> {
  const { hosts, proxies } = await clusterStatus(config, asking);
  return [...hosts.map(hostKeys), ...proxies.map(proxyKeys)].filter(({ node }) => !without.includes(node));
}

function hostKeys({ id: node, health, keys, reason, configProblem }: HostStatus): NodeKeys {
  if (health !== "up" && health !== "suspect") return absent(node, health, reason);
  return keys ? reported(node, keys, configProblem) : { node, keys: null, reason: reason ?? SILENT, answers: true };
}

function proxyKeys({ id: node, health, keys, reason, configProblem }: ProxyAnswer): NodeKeys {
  if (keys !== null) return reported(node, keys, configProblem);
  return health === "up" ? { node, keys: null, reason: SILENT, answers: true } : absent(node, health, reason);
}

const reported = (node: string, keys: readonly string[], problem: string | null = null): NodeKeys => ({
  node,
  keys,
  ...(isOfSecret(problem) && { problem }),
});

const absent = (node: string, health: string, why: string | null): NodeKeys => ({
  node,
  keys: null,
  reason: `is ${health}${why === null ? "" : ` (${why})`}: start it, or leave it out with --without ${node}`,
  answers: false,
});
