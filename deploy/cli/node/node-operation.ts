/** The common parts of operations on one node: its state, the decision, the outcome. */
import type { DecisionChange } from "../../../shared/formats/revisions/decisions.ts";
import type { Field, Order, Outcome } from "../cluster/operation.ts";
import { TargetNode, type NodeSnapshot } from "./target-node.ts";

export const NODE: Field = { name: "node", label: "Name of the host or proxy", example: "host-b", needed: true };

/** A change that takes longer waits for something that the operator should know. */
export const PATIENCE_MS = 5000;

export interface NodeOrder<Options = object> extends Order<Options> {
  readonly node: TargetNode;
  /** Its state before the decision. */
  readonly look: NodeSnapshot;
}

/** @throws {HotspareError} HS_USAGE if there is no such node. */
export async function onNode<Options>(order: Order<Options>): Promise<NodeOrder<Options>> {
  const node = new TargetNode(order.client, order.subject);
  return { ...order, node, look: await node.snapshot() };
}

/** Returns a function that makes the outcome. @throws {HotspareError} HS_DECISION_REFUSED, HS_DECISION_CONFLICT, HS_UNREACHABLE. */
export async function decideNode(
  { client, node, look, options }: NodeOrder,
  change: DecisionChange,
): Promise<(state: string, text: string) => Outcome> {
  const { changed, decisions } = await client.decide(change, options.reason, look.snapshot);
  return (state, text) => ({ text, result: { node: node.id, changed, revision: decisions.revision, state } });
}
