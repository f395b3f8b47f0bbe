/** Tells how well a proxy serves its clients, by which balancers and proxies choose who gets them. */
import type { Config } from "../../shared/config/settings/config.ts";
import type { NodeId } from "../../shared/ids.ts";
import { exclusionReason } from "../../shared/formats/revisions/decisions.ts";
import { READY_MS, type Writer } from "../core/addresses/holder-state.ts";
import type { HostHealth } from "../core/health/host-health.ts";
import { allPoolsRouted, type ProxyState } from "../core/step.ts";
import { isShutOut, type ProxyStatus } from "../status/proxy-status.ts";
import type { Service } from "./address-keeper.ts";

export function serviceOf(
  state: ProxyState,
  self: NodeId,
  accepts: boolean,
  tls: Pick<Config["tls"], "data">,
): Service {
  const routed = new Set([...state.routes.values()].flatMap((route) => route?.host ?? []));
  const writers = [...routed].flatMap((host) => writerOf(state.hosts.get(host)) ?? []);
  const writer = writers.toSorted(compareWriters)[0] ?? null;
  // Where only short messages get through, a proxy hears the others, but not that another host has taken over.
  const isStranded = writer !== null && !writer.writes && state.seenMs - writer.wroteMs >= READY_MS;
  const isRefused = isShutOut(state.own, tls);
  const trusted = [...routed].filter((host) => (state.hosts.get(host)?.rejectedMs ?? null) === null).length;
  return {
    accepts,
    offline: exclusionReason(state.decisions, self) !== null,
    someRouted: trusted > 0 && !isRefused,
    allRouted: allPoolsRouted(state) && !isStranded && !isRefused && trusted === routed.size,
    writer,
    epochs: [...state.pools.values()].reduce((sum, { epoch }) => sum + epoch, 0),
  };
}

function writerOf(health: HostHealth | undefined): Writer | null {
  if (health === undefined) return null;
  // It has just taken over, which it has written to the vault.
  if (health.report === null) return { writes: true, wroteMs: Number.NEGATIVE_INFINITY };
  const { body, sentMs } = health.report;
  const { ok, ageMs, readable = false } = body.probe;
  return { writes: ok || readable, wroteMs: readable ? sentMs : sentMs - ageMs };
}

const compareWriters = (one: Writer, other: Writer): number =>
  Number(other.writes) - Number(one.writes) || other.wroteMs - one.wroteMs;

/** Returns whether a balancer may send clients here. */
export const isReady = ({ accepts, offline, allRouted }: Service, status: () => Pick<ProxyStatus, "pools">): boolean =>
  accepts && !offline && allRouted && status().pools.every(({ state }) => state !== "vault-unavailable");
