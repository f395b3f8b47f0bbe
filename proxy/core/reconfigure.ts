/**
 * Adapts a proxy's state to new rules. Pure. Keeps everything about remaining hosts, pools and proxies, and removes
 * everything about the others: they are no candidates, do not vote, and do not count in any majority.
 */
import type { NodeId, PoolId } from "../../shared/ids.ts";
import type { GossipState } from "./gossip/gossip-state.ts";
import { newHostHealth, type HostHealth } from "./health/host-health.ts";
import { newPeer } from "./gossip/peers.ts";
import { newPoolView, type PoolView } from "./failover/pool-view.ts";
import type { ProxyState, Rules } from "./step.ts";

export function applyRules(before: ProxyState, nowMs: number, rules: Rules): ProxyState {
  const { hosts, pools, settings, gossip } = rules;
  const ids = pools.map(({ pool }) => pool);
  return {
    ...before,
    hosts: adjusted(before.hosts, hosts, {
      keep: (health) => sooner(health, nowMs + settings.intervalMs),
      create: (host) => newHostHealth(host, nowMs),
    }),
    pools: adjusted(before.pools, ids, {
      keep: (view) => withoutUnknownHosts(view, hosts),
      create: (pool) => ({ ...newPoolView(pool, nowMs), isAdded: true }),
    }),
    routes: adjusted(before.routes, ids, { keep: (route) => route, create: () => null }),
    gossip: adjustedGossip(before.gossip, rules.proxies, { nowMs, roundDueMs: nowMs + gossip.intervalMs }),
    // If nothing was due under the old rules, silence does not show that this process was paused.
    seenMs: Math.max(before.seenMs, Math.min(before.dueMs, nowMs)),
  };
}

interface Adjustment<Id, Value> {
  readonly keep: (value: Value) => Value;
  readonly create: (id: Id) => Value;
}

function adjusted<Id extends NodeId | PoolId, Value>(
  before: ReadonlyMap<Id, Value>,
  ids: readonly Id[],
  { keep, create }: Adjustment<Id, Value>,
): ReadonlyMap<Id, Value> {
  return new Map(ids.map((id) => [id, before.has(id) ? keep(before.get(id) as Value) : create(id)]));
}

/** Moves the next probe forward if the old interval was longer. */
const sooner = (health: HostHealth, atMs: number): HostHealth => ({
  ...health,
  probeDueMs: Math.min(health.probeDueMs, atMs),
  dataDueMs: Math.min(health.dataDueMs, atMs),
});

/** Drops orders to removed hosts, and their reports. */
function withoutUnknownHosts(view: PoolView, hosts: readonly NodeId[]): PoolView {
  const knows = ({ host }: { readonly host: NodeId }): boolean => hosts.includes(host);
  return {
    ...view,
    order: view.order !== null && knows(view.order) ? view.order : null,
    failedCandidates: view.failedCandidates.filter(knows),
    standbyVotes: view.standbyVotes.filter(knows),
    standbysAsked: view.standbysAsked.filter((host) => hosts.includes(host)),
  };
}

function adjustedGossip(
  before: GossipState,
  proxies: readonly NodeId[],
  { nowMs, roundDueMs }: { readonly nowMs: number; readonly roundDueMs: number },
): GossipState {
  const peers = proxies.filter((id) => id !== before.self);
  const stays = (id: NodeId): boolean => id === before.self || peers.includes(id);
  const owed = [...before.queued].filter(([peer]) => stays(peer));
  return {
    ...before,
    known: new Map([...before.known].filter(([origin]) => stays(origin))),
    peers: adjusted(before.peers, peers, { keep: (peer) => peer, create: (id) => newPeer(id, nowMs) }),
    // Draws the peers again, including the new ones.
    ring: [],
    busy: new Set([...before.busy].filter(stays)),
    queued: new Map(owed.map(([peer, origins]) => [peer, new Set([...origins].filter(stays))])),
    roundDueMs: Math.min(before.roundDueMs, roundDueMs),
  };
}
