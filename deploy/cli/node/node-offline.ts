/** `hotspare node offline`: takes a node offline. The pools of a host move away first. */
import { floatingAddresses } from "../../../shared/config/floating-addresses.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { discardedWrites, warnOfDiscardedWrites } from "../cluster/discarded-writes.ts";
import type { CommandOperation } from "../cluster/operation.ts";
import { askMembers, membersTrouble } from "../vault-reader/ask-members.ts";
import { awaitMoved } from "./await-moved.ts";
import { decideNode, NODE, onNode, PATIENCE_MS } from "./node-operation.ts";
import { askWaitLimits } from "../takeover/ask-wait-limits.ts";
import { lateWithout, neededReason } from "./remaining-capacity.ts";
import { servedPools, type NodeSnapshot } from "./target-node.ts";

interface OfflineOptions {
  readonly last?: boolean;
  readonly wait: boolean;
}

export const nodeOffline: CommandOperation<OfflineOptions> = {
  title: "Take a node offline",
  about:
    "Takes a node offline: it never takes over and has no vote, even after a restart, until it is brought online. A host first hands its pools over to other hosts.",
  examples: ['hotspare node offline host-b --reason "new disks"'],
  fields: [
    NODE,
    {
      name: "last",
      label: "Also if no other node could do its work",
      choices: ["true", "false"],
      example: "false",
      read: (text) => text === "true",
    },
  ],
  withOptions: (command) => command.option("--no-wait", "do not wait until it is offline"),
  plan: async (order) => {
    const { client, node, look } = await onNode(order);
    const { id } = node;
    const isProxy = look.state.kind === "proxy";
    const needed = neededReason(client.config, id, look);
    const stays = "It takes nothing over and has no vote until it is brought online again, also after a restart.";
    const losses = discardedWrites(look.snapshot, servedPools(look)).map((loss) => `${loss}.`);
    if (needed === null) {
      const first = isProxy
        ? "It finishes its requests, and clients use the other proxies."
        : `Its pools move to other hosts first. ${lateWithout(await askWaitLimits(client, look.snapshot), id, look.snapshot) ?? "No request fails"}.`;
      const missing = membersTrouble(await askMembers(client.config, order.context));
      const effects = [
        first,
        ...losses,
        stays,
        ...(missing === null ? [] : [`Before you stop a machine: ${missing}.`]),
      ];
      return { question: `Take ${id} offline?`, effects, button: `Take ${id} offline` };
    }
    return {
      question: `${id} is the last that can do its work. Take it offline all the same?`,
      effects: [
        `${needed}.`,
        isProxy
          ? "Clients reach nothing until a proxy is back online."
          : `Its pools stop after a last checkpoint. Requests fail until a host is back online. ${losses.join(" ") || "No write is lost."}`,
        stays,
      ],
      button: isProxy ? `Take ${id} offline` : `Stop the service, and take ${id} offline`,
      agreed: { last: "true" },
      ...(order.options.last !== true && { remark: "Without --last the command is refused." }),
    };
  },
  run: async (given) => {
    const order = await onNode(given);
    const { client, node, look, options, context } = order;
    const { id } = node;
    if (look.state.by === null && look.state.state === "in transition") return await node.refuseBusy(look);
    const isOut = look.state.by !== null || look.state.state === "removed";
    const needed = isOut || options.last ? null : neededReason(client.config, id, look);
    if (needed !== null)
      throw new HotspareError("HS_DECISION_REFUSED", { reason: `${needed}. With --last it is taken offline anyway` });
    const missing = membersTrouble(await askMembers(client.config, context));
    if (missing !== null) context.warn(`Before you stop a machine: ${missing}`);
    warnOfDiscardedWrites({ ...given, snapshot: look.snapshot }, servedPools(look));
    const outcome = await decideNode(order, { type: "offline", node: id, last: options.last ?? false });
    if (!options.wait) return outcome("in transition", `${id} is going offline`);
    let tellAtMs = context.clock.monotonicMs() + PATIENCE_MS;
    let fewest = servedPools(look).length;
    const isOffline = (now: NodeSnapshot): boolean => {
      // The first later revision is the decision of this command.
      if (now.state.by === null && now.snapshot.decisions.revision > look.snapshot.decisions.revision + 1)
        throw new HotspareError("HS_DECISION_REFUSED", { reason: `somebody has brought ${id} online again` });
      const pools = servedPools(now);
      // Pools take turns, so a host that serves fewer and fewer is not stuck.
      if (pools.length < fewest) tellAtMs = Math.max(tellAtMs, context.clock.monotonicMs() + PATIENCE_MS);
      fewest = Math.min(fewest, pools.length);
      const [pool] = pools;
      if (pool !== undefined && context.clock.monotonicMs() >= tellAtMs) {
        tellAtMs = Number.POSITIVE_INFINITY;
        context.warn(
          `${id} still serves ${pool}, and keeps trying to hand it over. Hosts may be busy, a hook may refuse, or no other host is ready: hotspare switchover --pool ${pool} names the reason. hotspare node online ${id} takes this command back`,
        );
      }
      return now.state.state !== "in transition" && now.state.by !== null;
    };
    const { state } = await node.waitUntil(isOffline, `${id} is going offline`, context);
    const isSilent = state.kind === "host" && state.role === null;
    const rest = isSilent ? "; it does not answer, and will not take part when it starts" : "";
    const mayHold = state.kind === "proxy" && floatingAddresses(client.config).length > 0;
    const hint = mayHold
      ? "; stop it only when hotspare status shows another proxy as the holder of each floating address"
      : "";
    const trouble = options.last ? null : await awaitMoved(client, id, look.snapshot);
    return { ...outcome(state.state, `${id} is offline${rest}${hint}`), ...(trouble !== null && { trouble }) };
  },
};
