/** Writes the configuration of the measured Hotspare proxy, with defaults for all settings. */
import { SETTINGS } from "../../shared/config/settings/settings.ts";
import type { TlsFiles } from "../../shared/config/settings/config.ts";
import type { Address } from "../../shared/net/address.ts";
import { formatAddress } from "../../shared/net/address.ts";

/** Whether this version supports several workers. */
export const HAS_WORKERS = "proxies[].workers" in SETTINGS;

export interface HotsparePorts {
  readonly listen: number;
  readonly admin: number;
  /** Of the host. No process listens there, because the benchmark answers for it. */
  readonly control: number;
}

export function hotspareText(
  ports: HotsparePorts,
  upstream: Address,
  { workers, tls }: { readonly workers: number; readonly tls: TlsFiles | null },
): string {
  const own = HAS_WORKERS ? `, workers: ${workers}` : "";
  return `cluster: bench
secret: { env: NO_SECRET }
vault: { directory: ./vault }
proxies:
  - { id: proxy-1, listen: "127.0.0.1:${ports.listen}", admin: "127.0.0.1:${ports.admin}"${own} }
hosts:
  - { id: host-a, listen: "${formatAddress(upstream)}", control: "127.0.0.1:${ports.control}", data: ./data }
${tls === null ? "" : `tls: { public: { cert: ${tls.cert}, key: ${tls.key} } }\n`}`;
}
