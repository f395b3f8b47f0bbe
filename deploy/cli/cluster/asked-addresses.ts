/**
 * Asks each proxy whether its machine has the floating addresses, or could have them. Admin addresses are on loopback, so
 * a command sees the status of its own machine's proxy alone. Gossip addresses tell the same figures to all machines, but
 * no reasons.
 */
import type { Clock } from "../../../shared/clock.ts";
import { floatingAddresses } from "../../../shared/config/floating-addresses.ts";
import type { Config, ProxyConfig } from "../../../shared/config/settings/config.ts";
import type { Sockets } from "../../../shared/net/sockets.ts";
import { withAnswers, type AddressAnswer, type ClusterAddress } from "../../../proxy/status/address-view.ts";
import { askNode } from "./ask-json.ts";

export interface AddressQuery {
  /** Of `control`. */
  readonly sockets: Sockets;
  readonly clock: Clock;
}

const TIMEOUT_MS = 2000;
const FIGURE = /^hotspare_address_(held|unusable)\{address="([^"]+)"\} (\d)$/gm;

/** Returns `known` with the answers of the proxies that are not in it. Never throws. */
export async function askedAddresses(
  config: Config,
  known: readonly ClusterAddress[],
  query: AddressQuery,
): Promise<readonly ClusterAddress[]> {
  const configured = floatingAddresses(config);
  if (configured.length === 0) return known;
  const answers = await Promise.all(
    config.proxies.map(async (proxy) => answersIn((await metricsOf(proxy, query)) ?? "", proxy.id)),
  );
  return withAnswers(known, configured, answers.flat());
}

/** Returns the metrics at the gossip address of a proxy; `null`: that proxy does not answer there. */
export async function metricsOf(
  { id, gossip }: Pick<ProxyConfig, "id" | "gossip">,
  query: AddressQuery,
): Promise<string | null> {
  const answer = await askNode({ ...query, address: gossip, path: "/metrics", timeoutMs: TIMEOUT_MS });
  const metrics = answer.type === "answered" ? answer.body.toString("utf8") : "";
  return metrics.includes(`\nhotspare_proxy_info{proxy="${id}"} 1\n`) ? metrics : null;
}

function answersIn(metrics: string, proxy: string): readonly AddressAnswer[] {
  const figures = [...metrics.matchAll(FIGURE)].map(([, name, address = "", value]) => ({ name, address, value }));
  const isSo = (name: string, address: string): boolean =>
    figures.some((figure) => figure.name === name && figure.address === address && figure.value === "1");
  return [...new Set(figures.map(({ address }) => address))].map((address) => {
    const [isHeld, isImpaired] = [isSo("held", address), isSo("unusable", address)];
    // Only a machine that can have the address holds it, so what impairs a holder is another machine that uses it.
    return { proxy, address, isHeld, isUsable: isHeld || !isImpaired, hasRival: isHeld && isImpaired };
  });
}
