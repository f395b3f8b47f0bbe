/** Predicts which proxies would have the floating addresses if some nodes died now, by the rule of the proxies. Pure. */
import { SILENT_MS } from "../../../proxy/core/addresses/holder-state.ts";
import { wantedHolders, type Member } from "../../../proxy/core/addresses/choose-holders.ts";
import { exclusionReason, type Decisions } from "../../../shared/formats/revisions/decisions.ts";
import type { NodeId } from "../../../shared/ids.ts";
import type { ClusterAddress } from "../../../proxy/status/address-view.ts";
import { isShutOut } from "../../../proxy/status/proxy-status.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { isDataRejected } from "../../../shared/tls/reported-concerns.ts";
import type { ClusterStatus } from "../cluster/cluster-status.ts";

export interface AddressForecast {
  readonly ip: string;
  readonly holder: string | null;
  /** The proxy that would have it then; `null`: none. */
  readonly next: string | null;
  /** Whether that proxy has said that its machine can have it. */
  readonly isSure: boolean;
}

/** Returns the proxies that an operator has not taken offline: such a proxy runs, but takes no address. */
export const withoutOffline = (proxies: readonly NodeId[], decisions: Decisions): readonly NodeId[] =>
  proxies.filter((id) => exclusionReason(decisions, id) === null);

/** Returns the proxies whose requests reach no primary, because a certificate is rejected. */
export const shutOutProxies = (
  { proxies, pools }: Pick<ClusterStatus, "proxies" | "pools">,
  tls: Pick<Config["tls"], "data">,
): readonly string[] =>
  proxies
    .filter(
      (proxy) =>
        isShutOut(proxy, tls) ||
        pools.some(({ primary }) => primary !== null && isDataRejected(proxy.certificates, primary)),
    )
    .map(({ id }) => id);

/**
 * @param living the proxies that would be left. One that has said nothing of its machine may take an address over.
 * @param shutOut see `shutOutProxies`.
 */
export function addressForecast(
  addresses: readonly ClusterAddress[],
  living: readonly NodeId[],
  shutOut: readonly string[] = [],
): readonly AddressForecast[] {
  const members = living.map((id): Member => ({
    id,
    routedForMs: Number.POSITIVE_INFINITY,
    servingForMs: Number.POSITIVE_INFINITY,
    claims: new Map(addresses.filter(({ holder }) => holder === id).map(({ ip }) => [ip, 1])),
    fitness: {
      ready: !shutOut.includes(id),
      routed: !shutOut.includes(id),
      leaving: false,
      shares: [],
      able: addresses.filter(({ problems }) => !problems.some(({ proxy }) => proxy === id)).map(({ ip }) => ip),
    },
  }));
  const wanted = wantedHolders(
    members,
    addresses.map(({ ip }) => ip),
  );
  return addresses.map(({ ip, holder, able }) => {
    const next = wanted.get(ip)?.id ?? null;
    return { ip, holder, next, isSure: next === null || able.includes(next) };
  });
}

export function addressForecastText({ ip, holder, next, isSure }: AddressForecast): string {
  if (next === null) return `address ${ip}: no proxy would have it`;
  if (next === holder) return `address ${ip}: ${next} would keep it`;
  const takeover =
    holder === null
      ? `no proxy has it now, and ${next} would take it`
      : `${next} would take it over about ${SILENT_MS} ms after ${holder}`;
  return `address ${ip}: ${takeover}${isSure ? "" : `, unless its machine cannot have it: ${next} has not said`}`;
}

/** A proxy that is left alone takes an address later. @param living the proxies that would be left, of `count` */
export function loneProxyTexts(
  addresses: readonly AddressForecast[],
  living: readonly NodeId[],
  count: number,
): readonly string[] {
  if (living.length !== 1 || count === 1 || addresses.every(({ holder, next }) => next === null || next === holder))
    return [];
  const later = count === 2 ? "up to 2 s later if the machine of the primary is gone" : "2 to 5 s later";
  return [
    `${living[0]} would be the last proxy, and first check that it is not cut off: it would have addresses ${later}`,
  ];
}
