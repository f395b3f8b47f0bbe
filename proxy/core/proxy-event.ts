/** The events and effects of a proxy's core: everything that passes between `step.ts` and its shell. */
import type { NodeId, PoolId } from "../../shared/ids.ts";
import type { Answer, Digest, Observation } from "../../shared/wire/messages.ts";
import type { HostReport } from "../../shared/wire/reports.ts";
import type { Decisions } from "../../shared/formats/revisions/decisions.ts";
import type { GossipEffect } from "./gossip/gossip-fanout.ts";
import type { ChangeEvent } from "./change-events.ts";
import type { SelfReport } from "./failover/own-observation.ts";
import type { PendingOrder } from "./failover/pool-view.ts";
import type { FailureKind } from "./health/probe-estimator.ts";

/** The destination of a pool's requests. `null`: they wait. */
export type PoolRoute = { readonly host: NodeId; readonly epoch: number } | null;

export type ProxyEvent =
  | { readonly type: "tick" }
  | {
      readonly type: "probeAnswered";
      readonly host: NodeId;
      readonly sentMs: number;
      readonly report: HostReport;
      readonly decisions?: Decisions | null;
    }
  | { readonly type: "probeFailed"; readonly host: NodeId; readonly sentMs: number; readonly kind: FailureKind }
  | { readonly type: "dataAnswered"; readonly host: NodeId; readonly sentMs: number }
  | { readonly type: "dataFailed"; readonly host: NodeId; readonly sentMs: number; readonly kind: FailureKind }
  /** A client's request arrived. The shell tells that at most once a second. */
  | { readonly type: "used" }
  /** A client's request failed, or its response shows that it reached the wrong host. */
  | { readonly type: "trafficFailed"; readonly host: NodeId }
  | {
      readonly type: "orderAnswered";
      readonly pool: PoolId;
      readonly host: NodeId;
      readonly sentMs: number;
      readonly answer: Answer<"promote">;
    }
  | {
      readonly type: "orderFailed";
      readonly pool: PoolId;
      readonly host: NodeId;
      readonly sentMs: number;
      readonly kind: FailureKind;
      /** What the host, or the connection to it, said against the order. */
      readonly reason?: string;
      /** Whether one of the two does not trust the other's certificate. Older connections may go on, so heartbeats do not show it. */
      readonly isMistrusted?: boolean;
    }
  /** Another proxy sent news. */
  | {
      readonly type: "gossipHeard";
      readonly from: NodeId;
      readonly observations: readonly Observation[];
      readonly digest: Digest;
    }
  | {
      readonly type: "gossipAnswered";
      readonly peer: NodeId;
      readonly observations: readonly Observation[];
      readonly wanted: readonly string[];
    }
  | { readonly type: "gossipFailed"; readonly peer: NodeId; readonly kind: FailureKind }
  | {
      readonly type: "voteAnswered";
      readonly pool: PoolId;
      readonly host: NodeId;
      readonly fence: string | null;
      readonly answer: Answer<"vote">;
    }
  /** The rules changed: hosts, pools or proxies were added or removed, or settings changed. */
  | { readonly type: "configured" }
  /** The shell's facts about this proxy itself changed. */
  | { readonly type: "own"; readonly own: SelfReport };

export type ProxyEffect =
  /** `isUnreached`: its data address does not answer. The host passes that on to a primary that looks for a successor. */
  | (Probe & { readonly type: "probe"; readonly bootId: string | null; readonly isUnreached?: true })
  | (Probe & { readonly type: "probeData" })
  | { readonly type: "promote"; readonly pool: PoolId; readonly order: PendingOrder }
  | {
      readonly type: "askVote";
      readonly pool: PoolId;
      readonly host: NodeId;
      readonly bootId: string;
      readonly fence: string | null;
    }
  | { readonly type: "gossip"; readonly exchange: GossipEffect }
  /** Sets the route of a pool. */
  | { readonly type: "route"; readonly pool: PoolId; readonly route: PoolRoute }
  /** The host is down or was replaced: send its unanswered requests, up to this epoch, again. Comes after the new route. */
  | { readonly type: "abandon"; readonly pool: PoolId; readonly host: NodeId; readonly epoch: number }
  | { readonly type: "event"; readonly event: ChangeEvent };

export const asEffects = (events: readonly ChangeEvent[]): ProxyEffect[] =>
  events.map((event) => ({ type: "event", event }));

interface Probe {
  readonly host: NodeId;
  /** The factor for its time limit, if that is more than 1. */
  readonly stretch?: number;
}
