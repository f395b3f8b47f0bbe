/** What a host's main thread and the thread of an executor say to one another. Both are always of one version. */
import type { Config, HostConfig } from "../../shared/config/settings/config.ts";
import type { BootId, NodeId, PoolId } from "../../shared/ids.ts";
import type { Decisions } from "../../shared/formats/revisions/decisions.ts";
import type { ThreadError } from "../../shared/runtime/threads/thread-error.ts";
import type { ThreadCancel, ThreadRequest, ThreadResponse } from "../../shared/runtime/threads/thread-requests.ts";
import type { ProbeReport } from "../../shared/vault/write-probe.ts";
import type { Request } from "../../shared/wire/messages.ts";
import type { Sending } from "../../shared/wire/transport/message-client.ts";
import type { PeerMessage } from "../../shared/wire/transport/peer-client.ts";
import type { VaultCapabilities } from "../vault/vault-capabilities.ts";
import type { ReplicaStatus } from "./replica-status.ts";
import type { MetricsSnapshot } from "../../shared/runtime/metrics/metrics-snapshot.ts";
import type { PoolMessage } from "../control/control-messages.ts";
import type { RoomClaim } from "../among-pools/room-claims.ts";
import type { TurnKind } from "../among-pools/among-pools.ts";

/** What the thread is started with. */
export interface ExecutorThreadData {
  readonly own: HostConfig;
  readonly bootId: BootId;
  readonly vaultPlace: string;
  readonly capabilities: VaultCapabilities;
  readonly config: Config;
  /** Where its applications listen, on this machine. */
  readonly path: string;
  /** Microseconds of its last tick, written by it. */
  readonly tick: BigInt64Array;
  /** Whether its log is for people. */
  readonly isTerminal: boolean;
}

/** Calls of the main thread that the executor answers when they are done. */
export type ExecutorCall =
  | { readonly call: "open"; readonly pool: PoolId; readonly time: "first" | "again" }
  | { readonly call: "begin" | "close"; readonly pool: PoolId }
  | { readonly call: "leave"; readonly pool: PoolId; readonly cause: string }
  | { readonly call: "enrol" | "stop" }
  | PoolRequest;

/** A message of another node to one of its pools. */
export interface PoolRequest {
  readonly call: "ask";
  readonly name: PoolMessage;
  readonly request: Request<PoolMessage>;
  readonly from: NodeId;
}

/** What an executor leaves to the main thread. */
export type MainThreadRequest =
  | { readonly call: "read-decisions" }
  | { readonly call: "read-status-file"; readonly host: NodeId; readonly pools: readonly PoolId[] }
  /** The main thread says "begun" when it is the pool's turn. The executor cancels the request after its work. */
  | { readonly call: "turn"; readonly kind: TurnKind; readonly rank: number }
  | { readonly call: "claim-room"; readonly claim: RoomClaim }
  | { readonly call: "send"; readonly name: PeerMessage; readonly sending: Sending<PeerMessage> };

export type ToExecutor =
  | ThreadRequest<ExecutorCall>
  | { readonly type: "retire"; readonly pool: PoolId }
  | { readonly type: "configured"; readonly config: Config }
  | { readonly type: "decided"; readonly decisions: Decisions }
  | { readonly type: "probed"; readonly probe: ProbeReport }
  | { readonly type: "refuse"; readonly error: ThreadError | null }
  | ThreadCancel
  | ThreadResponse;

export type FromExecutor =
  | ThreadResponse
  | ThreadRequest<MainThreadRequest>
  | ThreadCancel
  /** What its pools say of themselves; `hasNewRole`: at once, since one has changed. */
  | {
      readonly type: "status";
      readonly pools: readonly ReplicaStatus[];
      readonly atMs: number;
      readonly hasNewRole: boolean;
      /** `troubledMs` of its vault. */
      readonly vaultTroubledMs: number;
    }
  | { readonly type: "measured"; readonly metrics: MetricsSnapshot }
  /** It must not go on: this is the last that it says. */
  | { readonly type: "dies"; readonly error: ThreadError };
