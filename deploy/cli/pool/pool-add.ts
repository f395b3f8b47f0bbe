/** `hotspare pool add`: adds a new pool to the cluster, or gives a pool its failover back. */
import { HotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { exclusionReason, poolDecisions } from "../../../shared/formats/revisions/decisions.ts";
import { exportedText, exportEntry, soleHostOf } from "../../../shared/formats/revisions/pool-decisions.ts";
import type { PoolRegistration } from "../../../shared/config/pool-registration.ts";
import { findServing, poolEntryIn, type ClusterSnapshot } from "../cluster/cluster-client.ts";
import type { CommandOperation, Outcome } from "../cluster/operation.ts";
import { missingModule } from "../init/chosen-app.ts";
import {
  addedPool,
  addressEffects,
  ADDED_FIELDS,
  patternRoutes,
  requireAddable,
  requireSaid,
  requireSame,
  unansweredRoutes,
  type AddedOptions,
} from "./new-pool.ts";
import { failedOpenings, failedText, isFailedEverywhere, openingText, unopened } from "./pool-opening.ts";
import {
  decideOnPool,
  inactiveOutcome,
  NAMED_POOL,
  onPool,
  servedOutcome,
  underWay,
  unservedReason,
  waitForPool,
  type PoolDecision,
  type PoolOrder,
  type WaitOption,
} from "./pool-operation.ts";
import { warnOfUnheld } from "./unheld-addresses.ts";

type AddOptions = AddedOptions & WaitOption;

/** Time for a host to open the pool and take it over; a longer start continues without this command. */
const WAIT_MS = 2 * 60_000;

export const poolAdd: CommandOperation<AddOptions> = {
  title: "Add a pool",
  about:
    "Adds a new pool to the cluster: hosts open it and one serves it, proxies send it its requests, and nodes add it to their copies of the configuration. Without options, gives a removed pool its failover back.",
  examples: ["hotspare pool add orders --app ./orders.ts --route shop.example.org/orders", "hotspare pool add orders"],
  fields: [NAMED_POOL, ...ADDED_FIELDS],
  withOptions: (command) => command.option("--no-wait", "do not wait until it is served"),
  plan: async (given) => {
    const order = onPool(given);
    const { pool, client, snapshot } = order;
    const button = `Add ${pool}`;
    const wanted = newPool(order);
    if (wanted === null) {
      const isDone = soleHostOf(poolDecisions(snapshot.decisions), pool) === null;
      const effects = isDone
        ? ["It is part of the cluster, and fails over already."]
        : ["All hosts follow it again, and one of them takes it over if its primary fails."];
      return { question: `Let pool ${pool} fail over again?`, effects, button, isDone };
    }
    const effects = [
      ...doubtsOf(wanted, client.config.file),
      "All hosts open it, and one of them serves it.",
      "The proxies send it its requests at once, also those that another pool answers now.",
      ...addressEffects(wanted.addresses),
      "Each node adds it to its copy of the configuration.",
    ];
    return { question: `Add pool ${pool}?`, effects, button };
  },
  run: async (given) => {
    const order = onPool(given);
    const { pool, client, options, context } = order;
    const wanted = newPool(order);
    if (wanted === null) return await join(order);
    for (const line of doubtsOf(wanted, client.config.file)) context.warn(line);
    const decided = await decideOnPool(order, { type: "pool-add", pool: wanted });
    const what = `pool ${pool} is added`;
    if (!options.wait) return underWay(pool, decided, what);
    const lacking = (now: ClusterSnapshot): string | null => unopened(now, pool) ?? unservedAnywhere(now, pool);
    const there = await waitForPool(order, lacking, { what, waitMs: WAIT_MS });
    await warnOfUnheld(client.config, options, context);
    return outcomeOf(order, decided, there);
  },
};

/** `null`: the cluster has it already. @throws {HotspareError} if it cannot be added, or was added otherwise. */
function newPool({ client, pool, snapshot, options }: PoolOrder<AddOptions>): PoolRegistration | null {
  const { config, writtenPools } = client;
  const decided = poolDecisions(snapshot.decisions);
  const exported = exportEntry(decided, pool);
  if (exported !== null) {
    const reason = `pool ${pool} was ${exportedText(exported)}. Run hotspare pool attach ${pool} to bring it back`;
    throw new HotspareError("HS_DECISION_REFUSED", { reason });
  }
  const written = writtenPools.find(({ id }) => id === pool);
  const known = config.pools.find(({ id }) => id === pool);
  // The entry of the file counts again as soon as the pool is no longer forgotten.
  if (written !== undefined && decided.forgotten.includes(pool)) {
    const said = addedPool(pool, options);
    if (said === null) return { id: pool, app: written.writtenApp, routes: [...written.routes], preferred: [] };
    if (known !== undefined) return said;
  }
  if (known !== undefined) {
    const said = addedPool(pool, options);
    if (said !== null) requireSame(config, known, said);
    return null;
  }
  if (decided.forgotten.includes(pool) && addedPool(pool, options) === null) {
    const reason = `pool ${pool} was forgotten, and ${config.file} no longer has it. Write its entry there again on each machine, for a server with run and data, and repeat this. For an application, --route and --app do the same`;
    throw new HotspareError("HS_USAGE", { reason });
  }
  const wanted = requireSaid(pool, options);
  requireAddable(config, wanted);
  return wanted;
}

/** Returns what is accepted, and yet does not work in most cases. */
const doubtsOf = (wanted: PoolRegistration, file: string): readonly string[] =>
  [missingModule(wanted.app, file), unansweredRoutes(wanted), ...patternRoutes([wanted])].filter(
    (doubt) => doubt !== null,
  );

/** Does not wait for a pool that no host can serve. */
const unservedAnywhere = (now: ClusterSnapshot, pool: PoolId): string | null =>
  isFailedEverywhere(now, pool) ? null : unservedReason(now, pool);

/** Also reports hosts that could not take over. */
function outcomeOf({ pool, context }: PoolOrder, decided: PoolDecision, there: ClusterSnapshot): Outcome {
  const failed = failedOpenings(there, pool);
  if (findServing(there, pool) === null) return inactiveOutcome(pool, decided, failed.map(openingText).join("; "));
  for (const one of failed) context.warn(failedText(one, pool));
  return servedOutcome(pool, decided, there);
}

/** Makes no decision for a pool that already fails over. */
async function join(order: PoolOrder<AddOptions>): Promise<Outcome> {
  const { pool, options } = order;
  const decided = await decideOnPool(order, { type: "pool-join", pool });
  const what = `pool ${pool} gets its failover back`;
  if (!options.wait) return underWay(pool, decided, what);
  const lacking = (now: ClusterSnapshot): string | null => unservedAnywhere(now, pool) ?? resting(now, pool);
  return outcomeOf(order, decided, await waitForPool(order, lacking, { what, waitMs: WAIT_MS }));
}

/** Returns the hosts that have not read the decision yet. */
function resting({ hosts, decisions }: ClusterSnapshot, pool: PoolId): string | null {
  const out = hosts.filter(({ host, report }) => {
    const entry = report && poolEntryIn(report, pool);
    const rests = entry?.role === "offline" && entry.alarm === null;
    return host.candidate && rests && exclusionReason(decisions, host.id) === null;
  });
  return out.length === 0 ? null : `${out.map(({ host }) => host.id).join(", ")} does not follow yet`;
}
