/**
 * What a process of a proxy knows of the holders, for the process that replaces it. The two may be of different versions, so
 * fields may only be added. Times are durations, because each process has its own clock. Pure.
 */
import type { NodeId } from "../../../shared/ids.ts";
import {
  FIRST_GAP_MS,
  newHolderState,
  READY_MS,
  type HolderPeer,
  type HolderReport,
  type HolderState,
  type Passing,
} from "./holder-state.ts";
import { reportOf } from "./step-holders.ts";

type PeerSnapshot = Pick<HolderPeer, "report" | "isRefused" | "slackMs"> & {
  readonly silentMs: number;
  readonly stalledAgoMs?: number;
};

export interface HolderSnapshot {
  readonly report: HolderReport;
  readonly idleMs: number;
  readonly aloneForMs: number | null;
  readonly terms: readonly (readonly [string, number])[];
  readonly passing: readonly (readonly [string, Passing])[];
  readonly peers: readonly (readonly [NodeId, PeerSnapshot])[];
}

export const snapshotOf = (state: HolderState): HolderSnapshot => ({
  report: reportOf(state),
  // JSON has no infinity, and no rule asks for more.
  idleMs: Math.min(state.idleMs, READY_MS),
  aloneForMs: state.aloneMs === null ? null : state.seenMs - state.aloneMs,
  terms: [...state.terms],
  passing: [...state.passing],
  peers: [...state.peers].map(([id, { report, isRefused, slackMs, heardMs, stalledMs }]) => [
    id,
    {
      report,
      isRefused,
      slackMs,
      silentMs: state.seenMs - heardMs,
      ...(stalledMs !== undefined && { stalledAgoMs: state.seenMs - stalledMs }),
    },
  ]),
});

export function restoredState(snapshot: HolderSnapshot, nowMs: number): HolderState {
  const { report, idleMs, aloneForMs, terms, passing, peers } = snapshot;
  const peerOf = ({ silentMs, stalledAgoMs, ...known }: PeerSnapshot): HolderPeer => ({
    ...known,
    heardMs: nowMs - silentMs,
    stalledMs: stalledAgoMs === undefined ? undefined : nowMs - stalledAgoMs,
    gapMs: FIRST_GAP_MS,
    routedMs: nowMs,
    servingMs: nowMs,
  });
  return {
    ...newHolderState(nowMs),
    own: report,
    idleMs,
    writerMs: nowMs - idleMs,
    aloneMs: aloneForMs === null ? null : nowMs - aloneForMs,
    claims: new Map(report.claims.map(({ address, term }) => [address, term])),
    announced: new Set(report.claims.map(({ address }) => address)),
    terms: new Map(terms),
    passing: new Map(passing),
    peers: new Map(peers.map(([id, peer]) => [id, peerOf(peer)])),
  };
}
