/** Reads the operators' decisions from the revisions, through a host. */
import { reasonOf, unreachable } from "../../../shared/errors.ts";
import type { DecisionChange } from "../../../shared/formats/revisions/decisions.ts";
import type { PoolChange } from "../../../shared/formats/revisions/pool-decisions.ts";
import type { Revision } from "../../../shared/formats/revisions/revision.ts";
import type { ClusterClient } from "../cluster/cluster-client.ts";
import { formatTime } from "../../../shared/runtime/output/time-text.ts";
import type { ClusterEvent, ReadEvents } from "./cluster-event.ts";

const PAGE = 64;
const TIMEOUT_MS = 5000;

/** Returns at most the newest `limit` events, from revision `from` on. An unavailable source is part of the result. */
export async function operatorEvents(
  client: ClusterClient,
  { limit, from = 1 }: { readonly limit: number; readonly from?: number },
): Promise<ReadEvents> {
  const { hosts, decisions } = await client.snapshot();
  const first = Math.max(from, decisions.revision - limit + 1);
  const reasons = hosts.flatMap(({ host, reason }) => (reason === null ? [] : [`${host.id}: ${reason}`]));
  for (const { host } of hosts.filter(({ report }) => report !== null)) {
    try {
      const revisions = await pages(client, { id: host.id, address: host.control }, first, decisions.revision);
      return { events: revisions.map(eventOf), silent: [] };
    } catch (error) {
      reasons.push(`${host.id}: ${reasonOf(error)}`);
    }
  }
  return { events: [], silent: [{ source: "operators", what: "revisions", reason: reasons.join("; ") }] };
}

async function pages(
  client: ClusterClient,
  node: Parameters<ClusterClient["send"]>[1],
  first: number,
  last: number,
): Promise<readonly Revision[]> {
  const found: Revision[] = [];
  for (let from = first; from <= last; from = (found.at(-1)?.decisions.revision ?? last) + 1) {
    const { revisions } = await client.send("revisions", node, { from, limit: PAGE }, TIMEOUT_MS);
    if (revisions.length === 0) break;
    found.push(...revisions);
  }
  return found;
}

function eventOf({ by, atMs, reason, change, writtenBy, decisions: { revision } }: Revision): ClusterEvent {
  const why = reason === "" ? "" : `: ${reason}`;
  return {
    atMs,
    source: "operators",
    by,
    type: change.type,
    text: `${changeText(change)}${why} (revision ${revision})`,
    trouble: false,
    details: { revision, change, reason, writtenBy },
  };
}

function changeText(change: DecisionChange): string {
  switch (change.type) {
    case "offline":
      return `takes ${change.node} offline${change.last ? ", even if no other host could serve then" : ""}`;
    case "online":
      return `brings ${change.node} back`;
    case "remove":
      return `removes ${change.node} from the cluster`;
    case "add":
      return `adds ${change.node.id}`;
    case "maintenance-on":
      return `begins maintenance${change.untilMs === null ? "" : ` until ${formatTime(change.untilMs)}`}`;
    case "maintenance-off":
      return "ends maintenance";
    default:
      return poolText(change);
  }
}

function poolText(change: PoolChange): string {
  switch (change.type) {
    case "pool-add":
      return `adds pool ${change.pool.id}`;
    case "pool-alone":
      return `takes pool ${change.pool} out of failover: only ${change.host} serves it`;
    case "pool-join":
      return `gives pool ${change.pool} its failover back`;
    case "pool-export":
      return `exports pool ${change.pool}`;
    case "pool-attach":
      return `attaches pool ${change.pool}`;
    case "pool-forget":
      return `forgets pool ${change.pool}`;
    default:
      return unreachable(change);
  }
}
