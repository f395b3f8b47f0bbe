/**
 * `hotspare pool attach`: brings an exported pool back into service, makes a host take over a pool without a primary,
 * or copies a pool from another vault into this cluster.
 */
import { HotspareError } from "../../../shared/errors.ts";
import { parsePoolId, type NodeId } from "../../../shared/ids.ts";
import { poolDecisions } from "../../../shared/formats/revisions/decisions.ts";
import { exportEntry } from "../../../shared/formats/revisions/pool-decisions.ts";
import { findServing, type ClusterSnapshot } from "../cluster/cluster-client.ts";
import { findHost } from "../cluster/find-host.ts";
import {
  causeOf,
  TO,
  UNCHANGED,
  withFields,
  type CommandOperation,
  type Order,
  type Outcome,
  type Plan,
} from "../cluster/operation.ts";
import { missingModule } from "../init/chosen-app.ts";
import {
  runTransfer,
  skippedText,
  transferJson,
  transferText,
  type TransferReport,
  type TransferRequest,
} from "../transfer/transfer-progress.ts";
import { attachDecisionOf } from "./attach-decision.ts";
import { attachPool } from "./attach-pool.ts";
import { attachWith } from "./new-addresses.ts";
import { ADDED_FIELDS, ADDRESS, addressEffects, type AddedOptions } from "./new-pool.ts";
import { failedOpenings, failedText } from "./pool-opening.ts";
import {
  decideOnPool,
  inactiveOutcome,
  NAMED_POOL,
  onKnownPool,
  onPool,
  servedOutcome,
  underWay,
  type PoolDecision,
  type PoolOrder,
  type WaitOption,
} from "./pool-operation.ts";
import { requirePoolFormat } from "./require-pool-decisions.ts";
import { warnOfUnheld } from "./unheld-addresses.ts";

interface AttachOptions extends AddedOptions, WaitOption {
  readonly to?: string;
  readonly from?: string;
  /** Its name in the other vault. */
  readonly pool?: string;
  readonly host?: string;
  readonly dryRun?: true;
}

/** Time until hosts have read the decision and one has taken the pool over. */
const WAIT_MS = 2 * 60_000;

export const poolAttach: CommandOperation<AttachOptions> = {
  title: "Attach a pool",
  about:
    "Brings an exported pool back into service. If a pool is not exported but has no primary, a host takes it over at once. With --from: copies an exported pool from another vault into this cluster, verifies it, and adds it. Ends when a host serves the pool, or with the reason why none does.",
  examples: [
    "hotspare pool attach orders",
    "hotspare pool attach orders --to host-b",
    "hotspare pool attach orders --address 10.0.0.101/24@eth0",
    "hotspare pool attach orders --from /mnt/berlin/vault --app ./orders.ts --route orders.example.org",
  ],
  fields: [NAMED_POOL, TO, { ...ADDRESS, label: "Other floating addresses; default: those that it had" }],
  withOptions: (command) =>
    withFields(
      command,
      ADDED_FIELDS.filter((field) => field !== ADDRESS),
    )
      .option("--from <folder>", "another vault, or the pool's folder there (…/pools/<pool>); only read")
      .option("--pool <pool>", "with --from: its name there; default: the same")
      .option("--host <host>", "with --from: write through this host's mount point of the vault")
      .option("--no-wait", "do not wait until it is served"),
  plan: async (order) => {
    const { from } = order.options;
    return from === undefined ? planAttach(order) : await planTransfer(onPool(order), from);
  },
  run: async (order) => {
    const { from } = order.options;
    return from === undefined ? await attach(order) : await attachFrom(onPool(order), from);
  },
};

function planAttach(given: Order<AttachOptions>): Plan {
  refuseWithoutFrom(given.options);
  const { client, pool, snapshot, options } = onKnownPool(given);
  attachWith(client.config, snapshot.decisions, pool, options);
  return {
    question: `Attach pool ${pool}?`,
    effects: [
      ...failedOpenings(snapshot, pool).map((failed) => failedText(failed, pool)),
      "A host takes it over, and its requests are served again. Its state is as it was at the export.",
      ...addressEffects(options.address),
    ],
    button: `Attach ${pool}`,
  };
}

async function attach(given: Order<AttachOptions>): Promise<Outcome> {
  refuseWithoutFrom(given.options);
  const order = onKnownPool(given);
  const { client, pool, snapshot, options } = order;
  const to = targetOf(order);
  const change = attachWith(client.config, snapshot.decisions, pool, options);
  const decisions = poolDecisions(snapshot.decisions);
  const asks = exportEntry(decisions, pool) !== null || decisions.forgotten.includes(pool);
  const unchanged = { changed: false, revision: snapshot.decisions.revision };
  if (!asks && findServing(snapshot, pool) !== null) {
    refuseMove(order, to);
    return servedOutcome(pool, unchanged, snapshot);
  }
  warnOfFailed(order, snapshot);
  const decided = asks ? await decideOnPool(order, change) : unchanged;
  if (asks && !options.wait) return underWay(pool, decided, `pool ${pool} is attached`);
  return await untilServed(order, decided, { waitMs: asks ? WAIT_MS : 0, isNew: false });
}

async function planTransfer(order: PoolOrder<AttachOptions>, from: string): Promise<Plan> {
  const { pool, context } = order;
  const { text, carried } = await transfer(order, { from, dryRun: true });
  context.warn(UNCHANGED);
  return {
    question: `Attach pool ${pool}?`,
    effects: [text],
    button: `Attach ${pool}`,
    dryRun: { text, result: { pool, changed: false, carried } },
  };
}

/** Checks everything before copying and again before the decision, because a large pool takes long. */
async function attachFrom(order: PoolOrder<AttachOptions>, from: string): Promise<Outcome> {
  const { client, pool, options, context } = order;
  const { text, carried, isNew } = await transfer(order, { from, dryRun: false });
  context.warn(text);
  const later = { ...order, snapshot: await client.requireSnapshot() };
  const decided = await decideOnPool(later, attachDecisionOf(later));
  const outcome = options.wait
    ? await untilServed(later, decided, { waitMs: WAIT_MS, isNew })
    : underWay(pool, decided, `pool ${pool} is attached`);
  // No host had a pool before that is new here.
  if (isNew && options.wait && outcome.trouble === undefined) warnOfFailed(order, await client.snapshot());
  return { ...outcome, result: { ...outcome.result, carried } };
}

interface Transferred {
  readonly text: string;
  readonly carried: TransferReport;
  /** Whether this cluster has never had the pool. */
  readonly isNew: boolean;
}

/** Copies the pool, or only verifies it there. */
async function transfer(
  order: PoolOrder<AttachOptions>,
  { from, dryRun }: Pick<TransferRequest, "from" | "dryRun">,
): Promise<Transferred> {
  const { client, snapshot, options, context } = order;
  const { pool, host } = options;
  targetOf(order);
  const planned = attachDecisionOf(order);
  await requirePoolFormat(client, snapshot, planned);
  const missing = planned.type === "pool-add" ? missingModule(planned.pool.app, client.config.file) : null;
  if (missing !== null) context.warn(missing);
  warnOfFailed(order, snapshot);
  const fromPool = pool === undefined ? undefined : parsePoolId(pool);
  const transferred = await runTransfer(order, { from, fromPool, host, dryRun });
  for (const line of skippedText(transferred)) context.warn(line);
  const text = transferText(transferred, { dryRun });
  return { text, carried: transferJson(transferred), isNew: planned.type === "pool-add" };
}

/** Names the hosts that cannot serve the pool, for example because they lack its application. */
function warnOfFailed({ pool, context }: PoolOrder, snapshot: ClusterSnapshot): void {
  for (const failed of failedOpenings(snapshot, pool)) context.warn(failedText(failed, pool));
}

async function untilServed(
  order: PoolOrder<AttachOptions>,
  decided: PoolDecision,
  patience: { readonly waitMs: number; readonly isNew: boolean },
): Promise<Outcome> {
  const { client, pool, options, context } = order;
  const attachment = { to: targetOf(order), cause: causeOf(order, "attach"), ...patience };
  const { snapshot, reason } = await attachPool(order, attachment);
  if (reason !== null) return inactiveOutcome(pool, decided, reason);
  await warnOfUnheld(client.config, options, context);
  return servedOutcome(pool, decided, snapshot);
}

const targetOf = ({ client, options: { to } }: PoolOrder<AttachOptions>): NodeId | null =>
  to === undefined ? null : findHost(client.config, to).id;

/** @throws {HotspareError} HS_USAGE if options describe a pool that already exists here. */
function refuseWithoutFrom({ pool, app, route, preferred, host, dryRun }: AttachOptions): void {
  const given = Object.entries({ pool, app, route, preferred, host, "dry-run": dryRun });
  const first = given.find(([, value]) => value !== undefined);
  if (first === undefined) return;
  throw new HotspareError("HS_USAGE", { reason: `--${first[0]} describes a pool of another vault and needs --from` });
}

/** @throws {HotspareError} HS_DECISION_REFUSED if a host serves the pool, because this command deposes no host. */
function refuseMove({ pool, snapshot }: PoolOrder, to: NodeId | null): void {
  const serving = findServing(snapshot, pool)?.host.id ?? null;
  if (serving === null || to === null || serving === to) return;
  const reason = `${serving} serves pool ${pool}. Run hotspare pool move ${pool} --to ${to} to move it`;
  throw new HotspareError("HS_DECISION_REFUSED", { reason });
}
