/**
 * The decisions of operators on top of the configuration file: nodes that are offline, added or removed, decisions
 * about pools, and maintenance. Each revision contains all decisions so far, so the newest one is enough.
 *
 * Pure. Wall time is only for people, and for the end of a maintenance, on which no safety rule depends.
 */
import { Type, type Static } from "typebox";
import { registeredNode } from "../../config/registered-node.ts";
import { HotspareError } from "../../errors.ts";
import type { NodeId } from "../../ids.ts";
import { NodeRegistration } from "../../config/node-registration.ts";
import {
  applyPoolDecision,
  exportedText,
  exportEntry,
  soleHostOf,
  soleHostText,
  NO_POOL_DECISIONS,
  PoolChange,
  PoolDecisions,
} from "./pool-decisions.ts";
import { Count, Id, Millis, Text } from "../journal/stored-fields.ts";

/** The author of the decision, the time by its wall clock, and the reason. */
const Decided = { by: Text, atMs: Millis, reason: Text };

const OfflineNode = Type.Object({
  node: Id,
  ...Decided,
  /** Whether the node may go offline even if no other node can take its place. */
  last: Type.Boolean(),
});

const Maintenance = Type.Object({
  ...Decided,
  /** End of the maintenance; `null`: until an operator ends it. */
  untilMs: Type.Union([Millis, Type.Null()]),
});

/** Largest number of nodes that are offline, added or removed; far more than a cluster has. */
const MAX_NODES = 512;

export const Decisions = Type.Object({
  /** Number of the revision; 0: there is none yet. */
  revision: Count,
  offline: Type.Array(OfflineNode, { maxItems: MAX_NODES }),
  /** Nodes that left the cluster, even if a copy of the file still contains them. The newest ones. */
  removed: Type.Array(Id, { maxItems: MAX_NODES }),
  /** Nodes that belong to the cluster, even if a copy of the file does not contain them yet. */
  added: Type.Array(NodeRegistration, { maxItems: MAX_NODES }),
  maintenance: Type.Union([Maintenance, Type.Null()]),
  /** Absent before the first decision about a pool. */
  pools: Type.Optional(PoolDecisions),
});

/** One change that an operation requests. */
export const DecisionChange = Type.Union([
  Type.Object({ type: Type.Literal("offline"), node: Id, last: Type.Boolean() }),
  Type.Object({ type: Type.Literal("online"), node: Id }),
  Type.Object({ type: Type.Literal("remove"), node: Id }),
  Type.Object({ type: Type.Literal("add"), node: NodeRegistration }),
  Type.Object({ type: Type.Literal("maintenance-on"), untilMs: Type.Union([Millis, Type.Null()]) }),
  Type.Object({ type: Type.Literal("maintenance-off") }),
  PoolChange,
]);

export type Decisions = Static<typeof Decisions>;
export type DecisionChange = Static<typeof DecisionChange>;
export type OfflineNode = Static<typeof OfflineNode>;
export type Maintenance = Static<typeof Maintenance>;
export interface DecisionSource {
  readonly by: string;
  readonly atMs: number;
  readonly reason: string;
}

export const NO_DECISIONS: Decisions = { revision: 0, offline: [], removed: [], added: [], maintenance: null };

/**
 * Returns the decisions after `change`; `null` if nothing changes, so that every operation can be repeated.
 * @throws {HotspareError} HS_DECISION_REFUSED if the change is not allowed.
 */
export function applyDecision(before: Decisions, change: DecisionChange, decided: DecisionSource): Decisions | null {
  const after = changed(before, change, decided);
  return after === null ? null : { ...after, revision: before.revision + 1 };
}

function changed(
  before: Decisions,
  change: DecisionChange,
  decided: DecisionSource,
): Omit<Decisions, "revision"> | null {
  switch (change.type) {
    case "offline":
      refuseRemoved(before, change.node);
      return takeOut(before, change, decided);
    case "online":
      refuseRemoved(before, change.node);
      return offlineEntry(before, change.node) ? { ...before, offline: without(before.offline, change.node) } : null;
    case "remove":
      return remove(before, change.node);
    case "add":
      return add(before, change.node);
    case "maintenance-on":
      return { ...before, maintenance: { ...decided, untilMs: change.untilMs } };
    case "maintenance-off":
      return before.maintenance === null ? null : { ...before, maintenance: null };
    default:
      return aboutPool(before, change, decided);
  }
}

function aboutPool(before: Decisions, change: PoolChange, decided: DecisionSource): Decisions | null {
  const excluded = change.type === "pool-alone" ? exclusionReason(before, change.host) : null;
  if (excluded !== null && change.type === "pool-alone") throw refused(`${change.host} is out: ${excluded}`);
  const pools = applyPoolDecision(poolDecisions(before), change, decided);
  return pools && { ...before, pools };
}

function refuseRemoved({ removed }: Decisions, node: string): void {
  if (removed.includes(node)) throw refused(`${node} was removed from the cluster`);
}

type TakeOut = Extract<DecisionChange, { type: "offline" }>;

/** A repeated request may still set `last`. */
function takeOut(before: Decisions, { node, last }: TakeOut, decided: DecisionSource): Decisions | null {
  const known = offlineEntry(before, node);
  if (known !== null && (known.last || !last)) return null;
  if (known === null && before.offline.length >= MAX_NODES) throw refused(`${MAX_NODES} nodes are offline already`);
  return { ...before, offline: [...without(before.offline, node), { node, ...decided, last }] };
}

function remove(before: Decisions, node: string): Decisions | null {
  if (before.removed.includes(node)) return null;
  if (!offlineEntry(before, node)) throw refused(`${node} is part of the cluster; take it offline first`);
  const lone = poolDecisions(before).alone.find(({ host }) => host === node);
  if (lone)
    throw refused(`${node} alone serves pool ${lone.pool}; give the pool another host or its failover back first`);
  return {
    ...before,
    offline: without(before.offline, node),
    added: before.added.filter(({ id }) => id !== node),
    removed: [...before.removed, node].slice(-MAX_NODES),
  };
}

function add(before: Decisions, node: NodeRegistration): Decisions | null {
  const known = before.added.find(({ id }) => id === node.id);
  if (known && JSON.stringify(known) === JSON.stringify(node)) return null;
  if (known) throw refused(`${node.id} is already registered with other addresses. Remove it first`);
  if (registeredNode(node, "/") === null)
    throw refused(`the id, an address or a path of ${node.id} is not valid in a configuration file`);
  if (before.added.length >= MAX_NODES) throw refused(`${MAX_NODES} nodes were added already`);
  return {
    ...before,
    added: [...before.added, node],
    removed: before.removed.filter((id) => id !== node.id),
  };
}

/** Returns the decisions about pools. */
export const poolDecisions = ({ pools }: Decisions): PoolDecisions => pools ?? NO_POOL_DECISIONS;

/** Returns the entry of an offline node; `null` if it is online. */
export const offlineEntry = ({ offline }: Decisions, node: string): OfflineNode | null =>
  offline.find((entry) => entry.node === node) ?? null;

/** The reason as people read it in every refusal. */
const offlineText = ({ by, reason }: OfflineNode): string =>
  `taken offline by ${by}${reason === "" ? "" : `: ${reason}`}`;

/** Returns why a node takes no part in the cluster: it is offline or removed. `null`: it takes part. */
export function exclusionReason(decisions: Decisions, node: string): string | null {
  if (decisions.removed.includes(node)) return "removed from the cluster";
  const offline = offlineEntry(decisions, node);
  return offline && offlineText(offline);
}

/** Returns the hosts beside `self` that take part in the cluster. */
export const otherHosts = (
  { hosts }: { readonly hosts: readonly { readonly id: NodeId }[] },
  self: NodeId,
  decisions: Decisions,
): readonly NodeId[] =>
  hosts.map(({ id }) => id).filter((id) => id !== self && exclusionReason(decisions, id) === null);

/** Returns why a host takes no part in a pool: it is excluded from the cluster or from this pool. `null`: it takes part. */
export const poolExclusionReason = (decisions: Decisions, host: string, pool: string): string | null =>
  exclusionReason(decisions, host) ?? notInPoolReason(decisions, host, pool);

/** Returns why a host that is part of the cluster takes no part in this pool: the pool was exported, or another host serves it alone. */
export const notInPoolReason = (decisions: Decisions, host: string, pool: string): string | null =>
  exportReason(decisions, pool) ?? otherSoleHostReason(decisions, host, pool);

/** Returns why no host may serve a pool: it was exported or forgotten. `null`: hosts may serve it. */
export function exportReason(decisions: Decisions, pool: string): string | null {
  const pools = poolDecisions(decisions);
  if (pools.forgotten.includes(pool)) return "the pool was forgotten";
  const exported = exportEntry(pools, pool);
  return exported && `the pool was ${exportedText(exported)}`;
}

function otherSoleHostReason(decisions: Decisions, host: string, pool: string): string | null {
  const lone = soleHostOf(poolDecisions(decisions), pool);
  return lone === null || lone.host === host ? null : `the pool is ${soleHostText(lone)}`;
}

/** Returns the hosts that take no part in a pool. */
export const excludedHosts = (decisions: Decisions, pool: string, hosts: readonly NodeId[]): readonly NodeId[] =>
  hosts.filter((host) => poolExclusionReason(decisions, host, pool) !== null);

/** Returns all nodes that take no part in the cluster. */
export const excludedNodes = ({ offline, removed }: Decisions): readonly string[] => [
  ...removed,
  ...offline.map(({ node }) => node),
];

/** Returns the maintenance at a time of the wall clock; `null`: none. */
export const maintenanceAt = ({ maintenance }: Decisions, wallMs: number): Maintenance | null =>
  maintenance !== null && (maintenance.untilMs === null || wallMs < maintenance.untilMs) ? maintenance : null;

/** Returns the newer of two. Revisions have one order and never go back. */
export const newerDecisions = (one: Decisions, other: Decisions): Decisions =>
  other.revision > one.revision ? other : one;

const without = (offline: readonly OfflineNode[], node: string): OfflineNode[] =>
  offline.filter((entry) => entry.node !== node);

const refused = (reason: string): HotspareError => new HotspareError("HS_DECISION_REFUSED", { reason });
