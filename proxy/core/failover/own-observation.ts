/** Builds the observation that this proxy reports to the others. Pure. */
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import type { Decisions } from "../../../shared/formats/revisions/decisions.ts";
import type { HostObservation, PoolObservation } from "../../../shared/wire/messages.ts";
import type { HostHealth } from "../health/host-health.ts";
import type { ObservationContent } from "../gossip/observation.ts";
import type { PoolView } from "./pool-view.ts";

/** Facts about this proxy itself, from the shell. */
export interface SelfReport {
  /** Wall clock minus monotonic clock. */
  readonly wallAheadMs: number;
  readonly clocks: ObservationContent["clocks"];
  /** Why this proxy distrusts its own clock; `null`: it trusts it. */
  readonly quarantined: string | null;
  readonly program: string;
  readonly configHash: string;
  /** Why this proxy's configuration file cannot be used, and which of its changes need a restart. */
  readonly configProblem: string | null;
  readonly pendingRestart: string[];
  readonly keys: ObservationContent["keys"];
  readonly certificates: NonNullable<ObservationContent["certificates"]>;
  /** Absent: it tells nobody. */
  readonly notices?: NonNullable<ObservationContent["notices"]>;
  /** Absent: it gets no certificates from an authority. */
  readonly issued?: NonNullable<ObservationContent["issued"]>;
  /** Absent: it has not counted yet. */
  readonly requestsPerSecond?: number;
  readonly hasOldHelper?: true;
}

export function ownObservation(
  own: SelfReport,
  hosts: ReadonlyMap<NodeId, HostHealth>,
  pools: ReadonlyMap<PoolId, PoolView>,
  decisions: Decisions,
): ObservationContent {
  const { clocks, quarantined, program, configHash, configProblem, pendingRestart, keys, certificates, notices } = own;
  return {
    hosts: [...hosts.values()].map(hostObservation),
    pools: [...pools.values()].map(poolObservation),
    clocks,
    quarantined,
    program,
    configHash,
    configProblem,
    pendingRestart,
    keys,
    ...(certificates.length > 0 && { certificates }),
    ...(notices && { notices }),
    ...(own.issued && { issued: own.issued }),
    ...(own.requestsPerSecond !== undefined && { requestsPerSecond: own.requestsPerSecond }),
    ...(own.hasOldHelper && { hasOldHelper: true }),
    decisions,
  };
}

export function hostObservation({ host, verdict }: HostHealth): HostObservation {
  return { host, verdict: verdict.type, reason: "reason" in verdict ? verdict.reason : null };
}

function poolObservation({ pool, fence, epoch, claim, opinion, incident, order }: PoolView): PoolObservation {
  return {
    pool,
    fence,
    epoch,
    primary: claim?.host ?? null,
    opinion,
    cause: incident?.cause ?? null,
    seenAtMs: incident?.seenAtMs ?? null,
    ordered: order !== null && order.fence === (fence?.id ?? null) ? order.host : null,
  };
}
