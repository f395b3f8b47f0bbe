/** Prometheus metrics of the validity of a node's certificates. Computed on request, so that a replaced certificate counts at once. */
import type { X509Certificate } from "node:crypto";
import { Gauge, Registry } from "prom-client";
import type { TlsSection } from "../config/settings/tls-settings.ts";
import { renewalTimeMs } from "./renewal-time.ts";
import type { TlsIdentity } from "./tls-identity.ts";
import { certificatesIn } from "./tls-material.ts";

/** Of a chain, each metric has the certificate that makes it valid for the shortest time. */
export function tlsMetrics(identities: ReadonlyMap<TlsSection, TlsIdentity>): Registry {
  const register = new Registry();
  const addTime = (
    name: string,
    help: string,
    timeMs: (certificate: X509Certificate) => number,
    choose = Math.min,
  ): void => {
    const times: Gauge<"section"> = new Gauge({
      name,
      help,
      labelNames: ["section"],
      registers: [register],
      collect: () => {
        for (const [section, { certificates }] of identities) {
          const all = certificates.flatMap(certificatesIn);
          if (all.length > 0) times.set({ section }, choose(...all.map(timeMs)) / 1000);
        }
      },
    });
  };
  addTime(
    "hotspare_certificate_expiry_timestamp_seconds",
    "When the certificate that this node shows expires, in seconds since 1970",
    ({ validToDate }) => validToDate.getTime(),
  );
  addTime(
    "hotspare_certificate_renewal_timestamp_seconds",
    "From when this node warns that its certificate has not been renewed, in seconds since 1970",
    renewalTimeMs,
  );
  addTime(
    "hotspare_certificate_start_timestamp_seconds",
    "From when the certificate that this node shows is valid, in seconds since 1970",
    ({ validFromDate }) => validFromDate.getTime(),
    Math.max,
  );
  return register;
}
