/** `hotspare node remove`: removes an offline node for good, with its files in the vault. */
import { HotspareError } from "../../../shared/errors.ts";
import type { CommandOperation } from "../cluster/operation.ts";
import { decideNode, NODE, onNode, type NodeOrder } from "./node-operation.ts";

export const nodeRemove: CommandOperation = {
  title: "Remove a node",
  about:
    "Removes an offline node from the cluster for good, with its files in the vault. It takes no part any more, whatever a copy of the configuration says. A node that keeps a part of the vault must first give it to another machine (docs/vault.md).",
  examples: ["hotspare node remove host-b --yes"],
  fields: [NODE],
  asks: true,
  plan: async (given) => {
    const order = await onNode(given);
    const { id } = order.node;
    await requireOffline(order);
    return {
      question: `Remove ${id} for good?`,
      effects: [
        "It takes no part any more, whatever a copy of the configuration says.",
        "Stop its process afterwards.",
      ],
      button: `Remove ${id}`,
      isDone: order.look.state.state === "removed",
    };
  },
  run: async (given) => {
    const order = await onNode(given);
    const { id } = order.node;
    await requireOffline(order);
    const outcome = await decideNode(order, { type: "remove", node: id });
    const text = `${id} is removed. Stop its process. Running nodes delete it from their copies of the configuration where they may write them. Under systemd they may not: delete its entry on each machine`;
    return outcome("removed", text);
  },
};

/** @throws {HotspareError} HS_OPERATION_BUSY, HS_DECISION_REFUSED. */
async function requireOffline({ node, look, client }: NodeOrder): Promise<void> {
  const { state, by } = look.state;
  if (state === "removed") return;
  if (client.config.vault.members.some(({ id }) => id === node.id)) throw keepsVault(node.id);
  if (state === "in transition") await node.refuseBusy(look);
  if (by !== null) return;
  const reason = `${node.id} is part of the cluster. Take it offline first`;
  throw new HotspareError("HS_DECISION_REFUSED", { reason });
}

const keepsVault = (id: string): HotspareError =>
  new HotspareError("HS_DECISION_REFUSED", {
    reason: `${id} keeps a part of the vault. First put another machine in its place in vault.members on all machines, restart all nodes one after the other, and run \`hotspare vault replace\` with the name of the new one. Then remove ${id}`,
  });
