/** Predicts which proxies would have the floating addresses if some nodes died now, by the rule of the proxies. Pure. */
import { SILENT_MS } from "../../../proxy/core/addresses/holder-state.ts";
import { wantedHolders, type Member } from "../../../proxy/core/addresses/choose-holders.ts";
import { exclusionReason, type Decisions } from "../../../shared/formats/revisions/decisions.ts";
import type { NodeId } from "../../../shared/ids.ts";
import type { ClusterAddress } from "../../../proxy/status/address-view.ts";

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

/** @param living the proxies that would be left. One that has said nothing of its machine may take an address over. */
export function addressForecast(
  addresses: readonly ClusterAddress[],
  living: readonly NodeId[],
): readonly AddressForecast[] {
  const members = living.map((id): Member => ({
    id,
    routedForMs: Number.POSITIVE_INFINITY,
    claims: new Map(addresses.filter(({ holder }) => holder === id).map(({ ip }) => [ip, 1])),
    fitness: {
      ready: true,
      routed: true,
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
