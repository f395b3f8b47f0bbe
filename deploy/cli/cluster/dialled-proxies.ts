import type { Config, ProxyConfig } from "../../../shared/config/settings/config.ts";
import { isWildcard } from "../../../shared/net/address.ts";

/** Returns the proxies with the admin addresses at which a command asks them. No certificate has the name 0.0.0.0. */
export const dialledProxies = ({ proxies, tls }: Pick<Config, "proxies" | "tls">): readonly ProxyConfig[] =>
  proxies.map((proxy) =>
    tls.admin !== null && isWildcard(proxy.admin)
      ? { ...proxy, admin: { ...proxy.admin, host: proxy.gossip.host } }
      : proxy,
  );
