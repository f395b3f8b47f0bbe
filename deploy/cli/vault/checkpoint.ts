/** `hotspare checkpoint`: makes a primary take a checkpoint now, and waits until it is in the vault. */
import type { HostConfig } from "../../../shared/config/settings/config.ts";
import { askPrimary } from "../cluster/ask-primary.ts";
import { servingHost } from "../cluster/cluster-client.ts";
import { findHost } from "../cluster/find-host.ts";
import {
  causeOf,
  operationCommand,
  POOL,
  poolOf,
  type CommandOperation,
  type Order,
  type Outcome,
} from "../cluster/operation.ts";
import type { PoolOption } from "../terminal/command.ts";
import { formatBytes } from "../terminal/format-bytes.ts";
import { Spinner } from "../terminal/spinner.ts";

interface CheckpointOptions extends PoolOption {
  readonly host?: string;
}

/** Slightly longer than a host gives its primary. */
const TIMEOUT_MS = 16 * 60_000;

export const checkpoint: CommandOperation<CheckpointOptions> = {
  title: "Take a checkpoint",
  about: "Takes a checkpoint of a pool now, and waits until it is in the vault.",
  examples: ["hotspare checkpoint --config hotspare.yaml"],
  fields: [POOL],
  withOptions: (command) => command.option("--host <host>", "ask this host; default: the primary of the pool"),
  plan: async (order) => {
    const pool = poolOf(order);
    return {
      question: `Take a checkpoint of ${pool} now?`,
      effects: [`${hostOf(order).id} writes the whole state of ${pool} to the vault, and serves meanwhile.`],
      button: "Take a checkpoint",
    };
  },
  run: async (order) => {
    const { client, snapshot, options } = order;
    if (options.host !== undefined) return await takeAt(hostOf(order), order);
    return await askPrimary(client, { pool: poolOf(order), snapshot }, ({ host }) => takeAt(host, order));
  },
};

export const checkpointCommand = operationCommand(checkpoint);

async function takeAt(host: HostConfig, order: Order<CheckpointOptions>): Promise<Outcome> {
  const pool = poolOf(order);
  const spinner = new Spinner(order.context, `${host.id} takes a checkpoint of pool ${pool}`);
  const node = { id: host.id, address: host.control };
  const asked = order.client.send("checkpoint", node, { pool, reason: causeOf(order, "requested") }, TIMEOUT_MS);
  const taken = await asked.finally(() => spinner.end());
  const { slot, stateHash, bytes, durationMs } = taken;
  const seconds = (durationMs / 1000).toFixed(1);
  return {
    text: `The vault has a checkpoint of ${pool} at slot ${slot}, with ${formatBytes(bytes)}`,
    output: `pool ${pool}, slot ${slot}: ${formatBytes(bytes)} in ${seconds} s by ${host.id}, state ${stateHash}`,
    result: { pool, host: host.id, ...taken },
  };
}

/** @throws {HotspareError} HS_POOL_UNSERVED, HS_USAGE. */
const hostOf = (order: Order<CheckpointOptions>) => {
  const { client, snapshot, options } = order;
  return options.host === undefined ? servingHost(snapshot, poolOf(order)).host : findHost(client.config, options.host);
};
