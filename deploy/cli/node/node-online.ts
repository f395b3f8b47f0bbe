/** `hotspare node online`: brings an offline node back, and waits until a host has caught up. */
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { ENTRY_FAILED, ENTRY_UNKNOWN, STILL_TRIES } from "../../../shared/wire/eligibility.ts";
import { poolEntryAt, type ClusterSnapshot } from "../cluster/cluster-client.ts";
import type { CommandOperation } from "../cluster/operation.ts";
import { catchUpStatus } from "./catch-up.ts";
import { decideNode, NODE, onNode, PATIENCE_MS, type NodeOrder } from "./node-operation.ts";
import { servedPools, type NodeSnapshot } from "./target-node.ts";

const UNDISTURBED_MS = 60_000;

export const nodeOnline: CommandOperation<{ readonly wait: boolean }> = {
  title: "Bring a node back online",
  about: "Brings an offline node back, and waits until a host is a caught-up standby in each pool.",
  examples: ["hotspare node online host-b"],
  fields: [NODE],
  withOptions: (command) => command.option("--no-wait", "do not wait until it has caught up"),
  plan: async (order) => {
    const { node, look } = await onNode(order);
    return {
      question: `Bring ${node.id} back online?`,
      effects: [
        look.state.kind === "proxy"
          ? "It serves clients and has a vote again."
          : "It follows all pools again, and can take over when it has caught up.",
      ],
      button: `Bring ${node.id} online`,
    };
  },
  run: async (given) => {
    const order = await onNode(given);
    const { client, node, look, options, context } = order;
    const { id } = node;
    if (look.state.by !== null && look.state.state === "in transition" && !mayTakeBack(order))
      return await node.refuseBusy(look);
    const outcome = await decideNode(order, { type: "online", node: id });
    const isSilent = look.snapshot.hosts.some(({ host, report }) => host.id === id && report === null);
    if (isSilent) return outcome("down", `${id} may take part again, but does not answer. Start it`);
    if (look.state.kind === "proxy" && look.state.by === null)
      return outcome(look.state.state, `${id} was not offline`);
    if (!options.wait || look.state.kind === "proxy") return outcome("in transition", `${id} is coming back`);
    const tellAtMs = context.clock.monotonicMs() + PATIENCE_MS;
    let hasTold = false;
    const hasCaughtUp = (now: NodeSnapshot): boolean => {
      const { snapshot } = now;
      const lack = catchUpStatus(client.config, id, snapshot) ?? trialOf(client.config, id, snapshot);
      if (lack === null || context.clock.monotonicMs() < tellAtMs) return lack === null;
      const served = servedPools(now);
      const keep =
        served.length === 0 ? "" : `. It serves ${served.join(", ")}: keep it running until another host can`;
      const message = `${id} is online, but cannot take over yet: ${lack}${keep}`;
      if (trialOf(client.config, id, snapshot) === null && needsPerson(client.config, id, snapshot))
        throw new HotspareError("HS_OPERATION_BUSY", { what: id, first: lack }, { message });
      if (!hasTold) context.warn(message);
      hasTold = true;
      return false;
    };
    const { state } = await node.waitUntil(hasCaughtUp, `${id} is coming back`, context);
    return outcome(state.state, `${id} is back as ${state.role}, and has caught up`);
  },
};

/** A host may be unable to hand its pools over for ever. Only the command of somebody else is left alone, for a while. */
function mayTakeBack({ look, client, context }: NodeOrder): boolean {
  const { by, sinceMs } = look.state;
  const isOld = Math.abs(context.clock.wallMs() - (sinceMs ?? 0)) >= UNDISTURBED_MS;
  return servedPools(look).length > 0 && (by === client.by || isOld);
}

/** A script that upgrades host after host must not go on before it is known that the new entries suit the rows. */
function trialOf({ pools }: Config, host: string, snapshot: ClusterSnapshot): string | null {
  const [first = null] = pools.flatMap(({ id }) => {
    const { untried = "", serving = false } = poolEntryAt(snapshot, host, id) ?? {};
    return !serving && untried.startsWith(STILL_TRIES) ? [`pool ${id}: ${untried}`] : [];
  });
  return first;
}

/** Whether the host has caught up as far as it can: its application does not suit the other pools. */
const needsPerson = (config: Config, host: string, snapshot: ClusterSnapshot): boolean =>
  config.pools.every((pool) => {
    const entry = poolEntryAt(snapshot, host, pool.id);
    const unfit = entry?.unfit ?? "";
    const isStuck =
      ENTRY_FAILED.test(unfit) || ENTRY_UNKNOWN.test(unfit) || entry?.alarm?.startsWith("HS_APP_") === true;
    return isStuck || catchUpStatus({ ...config, pools: [pool] }, host, snapshot) === null;
  });
