/** Computes the present state of each node: in, out, or between, and who decided it. Pure. */
import type { Config } from "../../../shared/config/settings/config.ts";
import { offlineEntry, notInPoolReason, type Decisions } from "../../../shared/formats/revisions/decisions.ts";
import type { HostReport } from "../../../shared/wire/reports.ts";
import type { ClusterSnapshot } from "../cluster/cluster-client.ts";

export type State = "up" | "down" | "offline" | "in transition" | "removed";

export interface NodeState {
  readonly node: string;
  readonly kind: "host" | "proxy";
  readonly state: State;
  /** For a host, its roles in its pools. */
  readonly role: string | null;
  /** The operator who took it offline, and since when by that operator's wall clock. */
  readonly by: string | null;
  readonly sinceMs: number | null;
  /** Reason of that decision, or why the node does not answer. */
  readonly reason: string | null;
}

/** @param reached for each proxy: `null` if it answers, otherwise the reason. */
export function nodeStates(
  { hosts, proxies }: Pick<Config, "hosts" | "proxies">,
  word: ClusterSnapshot,
  reached: ReadonlyMap<string, string | null>,
): readonly NodeState[] {
  const { decisions } = word;
  return [
    ...hosts.map(({ id }) => {
      const found = word.hosts.find(({ host }) => host.id === id);
      return stateOf(
        { node: id, kind: "host", report: found?.report ?? null, trouble: found?.reason ?? null },
        decisions,
      );
    }),
    ...proxies.map(({ id }) =>
      stateOf({ node: id, kind: "proxy", report: null, trouble: reached.get(id) ?? null }, decisions),
    ),
  ];
}

interface Seen {
  readonly node: string;
  readonly kind: NodeState["kind"];
  readonly report: HostReport | null;
  /** Why it does not answer; `null`: it does. */
  readonly trouble: string | null;
}

function stateOf(seen: Seen, decisions: Decisions): NodeState {
  const { node, kind, report, trouble } = seen;
  const out = offlineEntry(decisions, node);
  const isRemoved = decisions.removed.includes(node);
  const roles = [...new Set(report?.pools.map(({ role }) => role))];
  const state = isRemoved ? "removed" : trouble !== null ? (out ? "offline" : "down") : livingState(seen, decisions);
  return {
    node,
    kind,
    state,
    role: roles.length > 0 ? roles.join(", ") : null,
    by: out?.by ?? null,
    sinceMs: out?.atMs ?? null,
    reason: out?.reason ?? trouble,
  };
}

/** A host is out when it is out in all its pools; until then it hands them over. It is back when it takes part in all its pools. */
function livingState({ node, kind, report }: Seen, decisions: Decisions): State {
  const isOut = offlineEntry(decisions, node) !== null;
  if (kind === "proxy") return isOut ? "offline" : "up";
  const pools = report?.pools ?? [];
  const resting = pools.filter(({ role }) => role === "offline");
  if (isOut) return resting.length === pools.length ? "offline" : "in transition";
  // A pool with an alarm did not open, as with a missing application. To wait would not change that.
  const isBack = resting.every(({ pool, alarm }) => alarm !== null || notInPoolReason(decisions, node, pool) !== null);
  return isBack && pools.length > 0 ? "up" : "in transition";
}
