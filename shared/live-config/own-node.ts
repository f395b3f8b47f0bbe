/** Finds the entry of a node that starts in the file of its machine. */
import { HotspareError } from "../errors.ts";
import type { NodeId } from "../ids.ts";

/** @throws {HotspareError} HS_USAGE */
export function ownNode<Node extends { readonly id: NodeId }>(
  nodes: readonly Node[],
  { kind, id, file }: { readonly kind: "host" | "proxy"; readonly id: NodeId; readonly file: string },
): Node {
  const own = nodes.find((node) => node.id === id);
  if (own !== undefined) return own;
  const known = nodes.map((node) => node.id).join(", ") || "none";
  const reason = `${file} has no ${kind} ${id}; it has ${known}. If it has joined the cluster, hotspare doctor prints the entry to add`;
  throw new HotspareError("HS_USAGE", { reason });
}
