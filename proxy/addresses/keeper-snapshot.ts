/** With this a new process of a proxy goes on where the old one was, so that its floating addresses stay on the machine. */
import type { HolderSnapshot } from "../core/addresses/holder-snapshot.ts";
import type { BeatsSnapshot } from "./beats.ts";

/** JSON between processes of different versions: fields may only be added. */
export interface KeeperSnapshot {
  readonly holders: HolderSnapshot;
  /** For how long each pool without a primary has waited. */
  readonly waitedMs: readonly (readonly [string, number])[];
  readonly beats: BeatsSnapshot;
  /** The last answer of the address helper; `null`: it does not answer. */
  readonly helper: readonly (readonly [string, string])[] | null;
}

/** `null`: the proxy has no floating addresses. */
export type SendSnapshot = (snapshot: KeeperSnapshot | null) => void;

/** So long the old process repeats its last beat, and the new one has for its first heartbeats. */
export const OVERLAP_MS = 2000;
