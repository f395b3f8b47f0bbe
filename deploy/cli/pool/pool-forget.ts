/** `hotspare pool forget`: removes an exported pool from the cluster. Its folder stays in the vault. */
import { HotspareError } from "../../../shared/errors.ts";
import { poolDecisions } from "../../../shared/formats/revisions/decisions.ts";
import { exportEntry } from "../../../shared/formats/revisions/pool-decisions.ts";
import type { CommandOperation, Order } from "../cluster/operation.ts";
import { lostInVault } from "./lost-in-vault.ts";
import { decideOnPool, NAMED_POOL, onKnownPool, onPool, poolOutcome, type PoolOrder } from "./pool-operation.ts";
import { stillIn } from "./pool-still-running.ts";

/** Hosts report a pool only after each of them has closed it. */
const SOON =
  ". If you have just taken it out of hotspare.yaml, try again as soon as hotspare status warns of it. While a host that had the pool is down, that takes ten minutes. A pool without data gets no warning, and needs nothing";

export const poolForget: CommandOperation = {
  title: "Forget a pool",
  about:
    "Removes an exported pool from the configuration of this cluster, whatever a copy of the file says, or ends the warning about a pool that no configuration has. Its folder stays in the vault.",
  examples: ["hotspare pool forget orders --yes"],
  fields: [NAMED_POOL],
  asks: true,
  plan: async (given) => {
    const { order } = await forgettable(given);
    const { pool, snapshot } = order;
    return {
      question: `Forget pool ${pool} in this cluster?`,
      effects: [
        `The cluster removes pool ${pool} from its configuration.`,
        `Its folder stays in the vault. To bring it back, write its entry into hotspare.yaml again, and run \`hotspare pool add ${pool}\`.`,
      ],
      button: `Forget ${pool}`,
      isDone: poolDecisions(snapshot.decisions).forgotten.includes(pool),
    };
  },
  run: async (given) => {
    const { order, isLost } = await forgettable(given);
    const { pool } = order;
    const decided = await decideOnPool(isLost ? await exported(order) : order, { type: "pool-forget", pool });
    const text = `pool ${pool} is forgotten. Its folder pools/${pool} stays in the vault. Running nodes delete the pool from their copies of the configuration where they may write them, and ignore it elsewhere`;
    return poolOutcome(pool, decided, "forgotten", text);
  },
};

/** Hosts let only an exported pool be forgotten. Returns the order for the decision after that one. */
async function exported(order: PoolOrder): Promise<PoolOrder> {
  await decideOnPool(order, { type: "pool-export", pool: order.pool });
  return { ...order, snapshot: await order.client.snapshot() };
}

/** `isLost`: the vault has the pool, and no configuration. @throws {HotspareError} HS_USAGE, and as `requireForgettable` */
async function forgettable(given: Order): Promise<{ readonly order: PoolOrder; readonly isLost: boolean }> {
  const isFound = isUnknown(given) && (await isInVault(given));
  // `pool attach --from` may have finished its copy meanwhile, and this command must not export a pool that serves.
  const present = isFound ? { ...given, snapshot: await given.client.requireSnapshot() } : given;
  if (isFound && isUnknown(present)) return { order: onPool(present), isLost: true };
  const order = onKnownPool(present, SOON);
  requireForgettable(order);
  return { order, isLost: false };
}

const isUnknown = ({ subject, snapshot, client }: Order): boolean =>
  snapshot.hosts.every(({ report }) => report?.pools.every(({ pool }) => pool !== subject) !== false) &&
  client.config.pools.every(({ id }) => id !== subject) &&
  poolDecisions(snapshot.decisions).added.every(({ id }) => id !== subject) &&
  !poolDecisions(snapshot.decisions).forgotten.includes(subject);

/** Hosts look only every ten minutes. `status` looks itself, and this command must accept what that one names. */
async function isInVault({ subject, snapshot, client: { config }, context }: Order): Promise<boolean> {
  if (snapshot.hosts.some(({ report }) => report?.lostPools?.includes(subject))) return true;
  return (await lostInVault(config, snapshot, context.clock)).some(({ pool, hasData }) => pool === subject && hasData);
}

/** @throws {HotspareError} HS_DECISION_REFUSED, HS_OPERATION_BUSY if a host still runs it. */
function requireForgettable(order: PoolOrder): void {
  const { client, pool, snapshot } = order;
  const decided = poolDecisions(snapshot.decisions);
  if (decided.forgotten.includes(pool)) return;
  if (exportEntry(decided, pool) === null)
    throw new HotspareError("HS_DECISION_REFUSED", { reason: `pool ${pool} is not exported. Export it first` });
  if (client.config.pools.length === 1)
    throw new HotspareError("HS_DECISION_REFUSED", {
      reason: `pool ${pool} is the only one, and a cluster needs at least one`,
    });
  const first = stillIn(snapshot, pool, null);
  if (first !== null) throw new HotspareError("HS_OPERATION_BUSY", { what: `pool ${pool}`, first });
}
