/**
 * Decides when a primary hands its pool back to a host that is preferred over it (`failback: auto`). Pure. The
 * preferred host must have been eligible without interruption for long enough. Nothing moves during maintenance or soon
 * after this host's own takeover. So a host that keeps failing gets nothing back, and two hosts cannot pass a pool back
 * and forth quickly.
 */
import type { NodeId } from "../../../shared/ids.ts";
import { recordEligible, stableHosts, type EligibleSince, type HostInstance } from "./eligibility-history.ts";

export interface FailbackView {
  /** Hosts that are eligible now and preferred over this one, most preferred first. */
  readonly eligible: readonly HostInstance[];
  readonly servingSinceMs: number;
  readonly inMaintenance: boolean;
}

/** Returns the next state. `to`: hand the pool over to that host now. */
export function stepFailback(
  before: EligibleSince,
  { eligible, servingSinceMs, inMaintenance }: FailbackView,
  nowMs: number,
  stableMs: number,
): { readonly eligibleSince: EligibleSince; readonly to: NodeId | null } {
  const eligibleSince = recordEligible(before, eligible, nowMs);
  const [stable] = stableHosts(eligibleSince, nowMs, stableMs);
  const rests = inMaintenance || nowMs - servingSinceMs < stableMs;
  return { eligibleSince, to: rests ? null : (stable ?? null) };
}
