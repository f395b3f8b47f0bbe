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
  const answers = await Promise.all(config.proxies.map((proxy) => ask(proxy, query)));
  return withAnswers(known, configured, answers.flat());
}

async function ask({ id, gossip }: ProxyConfig, { sockets, clock }: AddressQuery): Promise<readonly AddressAnswer[]> {
  const answer = await askNode({ address: gossip, path: "/metrics", sockets, clock, timeoutMs: TIMEOUT_MS });
  return answer.type === "answered" ? answersIn(answer.body.toString("utf8"), id) : [];
}

/** Returns nothing if another proxy answered. */
function answersIn(metrics: string, proxy: string): readonly AddressAnswer[] {
  if (!metrics.includes(`\nhotspare_proxy_info{proxy="${proxy}"} 1\n`)) return [];
  const figures = [...metrics.matchAll(FIGURE)].map(([, name, address = "", value]) => ({ name, address, value }));
  const isSo = (name: string, address: string): boolean =>
    figures.some((figure) => figure.name === name && figure.address === address && figure.value === "1");
  return [...new Set(figures.map(({ address }) => address))].map((address) => {
    const [isHeld, isImpaired] = [isSo("held", address), isSo("unusable", address)];
    // Only a machine that can have the address holds it, so what impairs a holder is another machine that uses it.
    return { proxy, address, isHeld, isUsable: isHeld || !isImpaired, hasRival: isHeld && isImpaired };
  });
}
