/** `hotspare failover`: orders a host to take a pool over at once, whatever proxies and primary report. */
import { InvalidArgumentError } from "commander";
import { readHostStatusFile } from "../../../shared/formats/host-status-file.ts";
import type { NodeId } from "../../../shared/ids.ts";
import { slot, type Slot } from "../../../shared/position.ts";
import {
  isOfStuckHost,
  lossConsequences,
  lossText,
  readLoss,
  withoutAlarm,
  type AcceptedLoss,
} from "../cluster/accepted-loss.ts";
import { findHost } from "../cluster/find-host.ts";
import { consequences, planTakeover, type ForcedTakeover } from "../cluster/forced-takeover.ts";
import {
  causeOf,
  operationCommand,
  POOL,
  poolOf,
  TO,
  UNCHANGED,
  type CommandOperation,
  type Order,
} from "../cluster/operation.ts";
import type { PoolOption } from "../terminal/command.ts";
import { Spinner } from "../terminal/spinner.ts";
import { nextStatusFile } from "../vault-reader/next-status-file.ts";
import { withVault } from "../vault-reader/open-vault.ts";
import { forceAndAwait } from "./await-serving.ts";
import { mayStillRefuseText, refusedWrites, stillRefusedText } from "./hand-over-pool.ts";

interface FailoverOptions extends PoolOption {
  readonly to?: string;
  readonly acceptLoss?: Slot;
}

export const failover: CommandOperation<FailoverOptions> = {
  title: "Force a takeover",
  about:
    "Orders a host to take a pool over at once, even if the primary is alive, during a maintenance, and without proxies. First shows the consequences. If the primary is healthy, use switchover.",
  examples: ["hotspare failover --dry-run", 'hotspare failover --to host-b --reason "host-a burns" --yes'],
  fields: [POOL, TO],
  asks: true,
  withOptions: (command) =>
    command.option(
      "--accept-loss <slot>",
      "give up acknowledged writes from this record on, which no host can apply any more",
      readSlot,
    ),
  plan: async (order) => {
    const { takeover, effects: ofTakeover, loss } = await planFor(order);
    const { pool, target, serving } = takeover;
    const refused = refusedWrites(order.snapshot, pool);
    const effects = refused === null ? ofTakeover : [...ofTakeover, `Note that ${stillRefusedText(refused)}.`];
    return {
      question: `Order ${target} to take pool ${pool} over${loss ? `, and lose ${lossText(loss)}` : ""}?`,
      effects,
      button: `Let ${target} take over`,
      agreed: { to: target },
      dryRun: {
        text: [...effects, UNCHANGED].join("\n"),
        result: { pool, from: serving, to: target, ...(loss && { loss }), fence: null, ...refusal(refused) },
      },
    };
  },
  run: async (order) => {
    const { client, context } = order;
    const { takeover, loss } = await planFor(order);
    const { pool, target, serving } = takeover;
    const cause = `${causeOf(order, "failover")}${loss ? `; gives up ${lossText(loss)}` : ""}`;
    const spinner = new Spinner(context, `${target} takes pool ${pool} over`);
    try {
      const fence = await forceAndAwait(client, takeover, { cause, loss });
      const refused = refusedWrites(order.snapshot, pool);
      const doubt = refused === null ? "" : `; ${mayStillRefuseText(refused)}`;
      return {
        text: `${target} serves pool ${pool} in epoch ${fence.epoch}${doubt}`,
        result: { pool, from: serving, to: target, ...(loss && { loss }), fence, ...refusal(refused) },
      };
    } finally {
      spinner.end();
    }
  },
};

export const failoverCommand = operationCommand(failover);

const refusal = (writesRefused: string | null) => writesRefused !== null && { writesRefused };

interface Planned {
  readonly takeover: ForcedTakeover;
  /** The consequences for the person who decides. */
  readonly effects: readonly string[];
  readonly loss?: AcceptedLoss;
}

async function planFor(order: Order<FailoverOptions>): Promise<Planned> {
  const { client, snapshot, options, context } = order;
  const { config } = client;
  const pool = poolOf(order);
  const to = options.to === undefined ? null : findHost(config, options.to).id;
  const from = options.acceptLoss;
  if (from === undefined) {
    const takeover = planTakeover(config, pool, to, snapshot);
    const living = await silentPrimary(takeover, order);
    if (living === null) return { takeover, effects: consequences(takeover) };
    const unheard = `${living} does not answer this machine, but writes to the vault at this moment`;
    const better = `${living} may only be busy, as with a long schema entry. If other machines reach it and this one does not, repair the network of this one instead: a takeover would stop their clients.`;
    return { takeover, effects: [better, ...consequences({ ...takeover, unheard })] };
  }
  const planned = planTakeover(config, pool, to, withoutAlarm(snapshot, pool, from));
  const { loss, fence } = await withVault(config, context, ({ vault }) => readLoss(vault, pool, from));
  const takeover = fence !== null && isOfStuckHost(fence, pool, snapshot) ? { ...planned, fence } : planned;
  return { takeover, effects: lossConsequences(loss, { pool, target: takeover.target, snapshot }), loss };
}

/** Returns the host that served last if the vault shows that it lives. This machine may be cut off from a healthy cluster. */
async function silentPrimary(
  { serving, unheard, fence, target }: ForcedTakeover,
  { client, snapshot, context }: Order<FailoverOptions>,
): Promise<NodeId | null> {
  if (serving !== null || unheard !== null || fence === null || fence.owner === target) return null;
  const owner = snapshot.hosts.find(({ host, report }) => host.id === fence.owner && report === null)?.host.id;
  if (owner === undefined) return null;
  const { clock } = context;
  const look = withVault(client.config, context, async ({ vault }) => {
    const first = await readHostStatusFile(vault, owner);
    return first !== null && (await nextStatusFile(vault, owner, { first, clock })) !== null;
  });
  // Without the vault nobody knows, and the host that takes over needs it anyway.
  return (await look.catch(() => false)) ? owner : null;
}

function readSlot(text: string): Slot {
  const number = /^\d{1,15}$/.test(text) ? Number(text) : 0;
  if (number >= 2) return slot(number);
  throw new InvalidArgumentError("Expected the slot in the alarm of the hosts");
}
