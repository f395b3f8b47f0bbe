/**
 * Collects the keys that each node accepts, from the proxies or, if none answers, from the hosts' own probes. The keys
 * of a silent node are unknown, because its file may have been replaced since its last report.
 */
import type { Config } from "../../../shared/config/settings/config.ts";
import { isOfSecret } from "../../../shared/live-config/config-status.ts";
import { clusterStatus, NO_GOSSIP, type StatusQuery, type ProxyAnswer } from "../cluster/cluster-status.ts";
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

function proxyKeys({ id: node, health, keys, reason, configProblem, version }: ProxyAnswer): NodeKeys {
  if (keys !== null) return reported(node, keys, configProblem);
  const silent = version === null ? "has not reported its keys yet: try again in some seconds" : SILENT;
  return health === "up" ? { node, keys: null, reason: silent, answers: true } : absent(node, health, reason);
}

const reported = (node: string, keys: readonly string[], problem: string | null = null): NodeKeys => ({
  node,
  keys,
  ...(isOfSecret(problem) && { problem }),
});

const absent = (node: string, health: string, why: string | null): NodeKeys => ({
  node,
  keys: null,
  reason: `${stateOf(health, why)}, or leave it out with --without ${node}`,
  answers: false,
});

/** A node that rejects messages runs, so a start would not help. */
function stateOf(health: string, why: string | null): string {
  const because = why === null ? "" : ` (${why})`;
  return why === "rejected" || why?.startsWith(NO_GOSSIP) === true
    ? `runs, but rejects messages${because}: give it the secret and certificates of the others`
    : `is ${health}${because}: start it`;
}
