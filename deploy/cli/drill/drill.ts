/** `hotspare drill`: makes a failover on purpose if that is safe, and keeps the result. Proxies do the same by a schedule. */
import type { DueDrill } from "../../../proxy/drills/drill-timer.ts";
import { drillText } from "../../../proxy/status/drill-text.ts";
import { spanText } from "../../../shared/runtime/output/time-text.ts";
import { sleep } from "../../../shared/clock.ts";
import { HotspareError, reasonOf } from "../../../shared/errors.ts";
import {
  MAX_DRILL_TEXT,
  type Drill,
  type DrillBegin,
  type DrillEnd,
  type EndedDrill,
} from "../../../shared/formats/drills/drill.ts";
import { randomId, type RecordId } from "../../../shared/ids.ts";
import { requireAnswer, type ClusterSnapshot } from "../cluster/cluster-client.ts";
import { findHost } from "../cluster/find-host.ts";
import { causeOf, operationCommand, type CommandOperation, type Order } from "../cluster/operation.ts";
import { readCluster } from "../takeover/forecast-loss.ts";
import { Spinner } from "../terminal/spinner.ts";
import { AGAIN_MS, chooseDrill, PATIENCE_MS, STILL_MS, type DrillChoice, type SafeDrill } from "./choose-drill.ts";
import { makeDrill } from "./make-drill.ts";

interface DrillOptions {
  readonly unplanned?: true | string;
  readonly host?: string;
}

/** A drill without a result that began longer ago has lost its process. */
const RUNS_MS = 300_000;
/** A schedule has whole minutes. */
const CLOCK_MS = 30_000;
/** The forecast does not know the dampers of the proxies. */
const IF_DAMPED = ", or longer if a pool has had three failovers in the last minute";

export const drill: CommandOperation<DrillOptions> = {
  title: "Make a drill",
  about:
    "Takes the pools from one host on purpose, if the forecast of simulate says that it is safe, and reports how long clients waited. The result is kept for hotspare drills.",
  examples: ["hotspare drill --dry-run", "hotspare drill --unplanned --yes"],
  fields: [
    {
      name: "unplanned",
      label: "Let the host stand still without a word, so that the proxies must replace it",
      choices: ["false", "true"],
    },
    { name: "host", label: "Host that loses its pools; default: the one with the most", example: "host-a" },
  ],
  asks: true,
  asksFirst: true,
  plan: async (order) => {
    const { kind, host, pools, pauseMs } = await requireSafe(order);
    const { drills } = await order.client.sendToAny("drills", {}, order.snapshot);
    const running = drills.find((one) => mayRun(one, order.context.clock.wallMs()));
    if (running !== undefined) throw new HotspareError("HS_DRILL_UNSAFE", { reason: runningText(running) });
    const moves = pools.map(({ pool, successor }) => `${successor} probably takes pool ${pool} over`).join(", ");
    const how =
      kind === "planned"
        ? `${host.id} hands its pools over`
        : `${host.id} stands still for ${spanText(STILL_MS)}, and the proxies replace it`;
    return {
      question: `Make a drill with ${host.id}?`,
      effects: [
        `${how}: ${moves}.`,
        `Requests wait for about ${spanText(pauseMs)}${kind === "planned" ? "" : IF_DAMPED}. ${host.id} becomes a standby.`,
      ],
      button: "Make the drill",
      agreed: { host: host.id },
    };
  },
  run: async (order) => {
    // The cluster may have changed while the person read the plan.
    const safe = await requireSafe({ ...order, snapshot: await order.client.snapshot() });
    const begun = await begin(order, { kind: safe.kind, due: null });
    if (begun === null) throw new HotspareError("HS_INTERNAL", { what: "the vault has no note of the drill" });
    const made = await finish(order, begun, safe);
    const { outcome, text: reason } = made.end;
    const code = outcome === "failed" ? "HS_DRILL_FAILED" : "HS_DRILL_UNSAFE";
    const trouble = outcome === "passed" ? {} : { trouble: new HotspareError(code, { reason }) };
    return { text: Object.values(drillText(made)).join(" "), result: made, ...trouble };
  },
};

export const drillCommand = operationCommand(drill);

/**
 * Makes the drill for a run of the schedule, or notes why it was left out. Returns `null` if another proxy has done so, or
 * there is nothing to note. @throws {HotspareError} if the vault has no note of it: nothing has happened then.
 */
export async function scheduledDrill(order: Order, { kind, due, missed }: DueDrill): Promise<EndedDrill | null> {
  requireSameTime(order.snapshot);
  if (missed?.isCertain === false) {
    // A schedule that is new has missed nothing.
    const { drills } = await order.client.sendToAny("drills", {}, order.snapshot);
    if (!drills.some((one) => one.due?.every === due.every && one.due.atMs < due.atMs)) return null;
  }
  const choice = missed === null ? await choose(order, kind) : { obstacle: missed.reason };
  const begun = await begin(order, { kind, due });
  return begun && (await finish(order, begun, choice));
}

/** A proxy whose own clock is wrong would make the drill in the night. */
function requireSameTime(snapshot: ClusterSnapshot): void {
  requireAnswer(snapshot);
  const offsets = snapshot.hosts.flatMap((reply) => (reply.report === null ? [] : [Math.abs(reply.clock.offsetMs)]));
  if (2 * offsets.filter((offsetMs) => offsetMs <= CLOCK_MS).length < offsets.length)
    throw new HotspareError("HS_DRILL_UNSAFE", { reason: "the clock of this proxy differs from those of the hosts" });
}

async function choose(order: Order<DrillOptions>, kind: Drill["kind"]): Promise<DrillChoice> {
  const { client, options, context } = order;
  const host = options.host === undefined ? null : findHost(client.config, options.host).id;
  const untilMs = context.clock.monotonicMs() + PATIENCE_MS;
  for (let { snapshot } = order; ; snapshot = await client.snapshot()) {
    const choice = chooseDrill(await readCluster(client, snapshot, { context }), { kind, host });
    if ("host" in choice || context.clock.monotonicMs() >= untilMs) return choice;
    await sleep(context.clock, AGAIN_MS);
  }
}

async function requireSafe(order: Order<DrillOptions>): Promise<SafeDrill> {
  requireAnswer(order.snapshot);
  const choice = await choose(order, String(order.options.unplanned) === "true" ? "unplanned" : "planned");
  if ("obstacle" in choice) throw new HotspareError("HS_DRILL_UNSAFE", { reason: choice.obstacle });
  return choice;
}

interface Begun {
  readonly own: Drill;
  /** An earlier one that may still run. */
  readonly running: Drill | undefined;
}

/** Returns `null` if the vault has another drill for the same run of the schedule. */
async function begin(order: Order, wanted: Pick<DrillBegin, "kind" | "due">): Promise<Begun | null> {
  const { client, snapshot, options, context } = order;
  const [id, atMs] = [randomId<RecordId>(context.random), context.clock.wallMs()];
  const note = { id, atMs, by: client.by, reason: options.reason, ...wanted };
  const { drills } = await client.sendToAny("drills", { begin: note }, snapshot);
  const own = drills.find((one) => one.id === id);
  if (own === undefined) return null;
  return { own, running: drills.find((one) => one.number < own.number && mayRun(one, atMs)) };
}

const mayRun = ({ end, atMs }: Drill, nowMs: number): boolean => end === null && Math.abs(nowMs - atMs) < RUNS_MS;

const runningText = ({ number, by }: Drill): string =>
  `drill ${number} by ${by} has not ended. Others wait for it until ${spanText(RUNS_MS)} after it began`;

async function finish(order: Order, { own, running }: Begun, chosen: DrillChoice): Promise<EndedDrill> {
  const { client, context } = order;
  const choice = running === undefined ? chosen : { obstacle: runningText(running) };
  const found: DrillEnd =
    "obstacle" in choice
      ? { outcome: "left-out", text: choice.obstacle, pauseMs: null, requests: null }
      : await withSteps(order, choice);
  const end = { ...found, text: found.text.slice(0, MAX_DRILL_TEXT) };
  await client
    .sendToAny("drills", { end: { number: own.number, ...end } }, await client.snapshot())
    .catch((error: unknown) => context.warn(`The vault does not have the result of the drill: ${reasonOf(error)}`));
  return { ...own, end };
}

async function withSteps(order: Order, safe: SafeDrill): Promise<DrillEnd> {
  const spinner = new Spinner(order.context, "the drill begins");
  const onStep = (text: string): void => spinner.setText(text);
  return await makeDrill(safe, { client: order.client, cause: causeOf(order, "drill"), onStep }).finally(() =>
    spinner.end(),
  );
}
