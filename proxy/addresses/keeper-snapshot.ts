/** With this a new process of a proxy goes on where the old one was, so that its floating addresses stay on the machine. */
import type { HolderSnapshot } from "../core/addresses/holder-snapshot.ts";
import type { HolderReport } from "../core/addresses/holder-state.ts";
import type { BeatsSnapshot } from "./beats.ts";
import type { Service } from "./service-of.ts";

/** JSON between processes of different versions: fields may only be added. */
export interface KeeperSnapshot {
  readonly holders: HolderSnapshot;
  readonly beats: BeatsSnapshot;
  /** The last answer of the address helper; `null`: it does not answer. */
  readonly helper: readonly (readonly [string, string])[] | null;
}

/** `null`: the proxy has no floating addresses. */
export type SendSnapshot = (snapshot: KeeperSnapshot | null) => void;

/** So long the old process repeats its last beat, and the new one has for its first heartbeats. */
export const OVERLAP_MS = 2000;

/** A new process knows neither hosts nor decisions yet. It counts as fit as the old one was in its last report. */
export const presumedService = (own: Service, { ready, routed, leaving }: HolderReport): Service => ({
  ...own,
  accepts: true,
  offline: own.offline || leaving,
  someRouted: own.someRouted || ready,
  usedRouted: own.usedRouted || routed,
  writer: own.writer ?? (routed ? { writes: true, wroteMs: Number.NEGATIVE_INFINITY } : null),
});
