/** `hotspare switchover` and `hotspare pool move`: the primary hands its pool over to another host, without a failure. */
import { isKnownLag } from "../../../proxy/status/day-history.ts";
import { HotspareError } from "../../../shared/errors.ts";
import type { NodeId, PoolId } from "../../../shared/ids.ts";
import { failureText } from "../../../shared/wire/program-report.ts";
import { findServing, poolEntryAt } from "../cluster/cluster-client.ts";
import { discardedWrites, warnOfDiscardedWrites } from "../cluster/discarded-writes.ts";
import { findHost } from "../cluster/find-host.ts";
import { handOverPool, mayStillRefuseText, refusedWrites, requireTried, stillRefusedText } from "./hand-over-pool.ts";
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
import { spanText } from "../../../shared/runtime/output/time-text.ts";
import { lagText } from "../terminal/lag-text.ts";
import { plainTable } from "../terminal/plain-table.ts";
import { Spinner } from "../terminal/spinner.ts";
import { askWaitLimits } from "./ask-wait-limits.ts";
import { cutEntries, lateAdvice, lateEntries } from "./late-entries.ts";
import { programForecast } from "./forecast.ts";

interface SwitchoverOptions extends PoolOption {
  readonly to?: string;
  readonly from?: string;
}

export const switchover: CommandOperation<SwitchoverOptions> = {
  title: "Switch over",
  about:
    "The primary publishes its last commit, names the next host and steps down; requests wait meanwhile. If no host can take over, the command fails with the reason.",
  examples: ["hotspare switchover --dry-run", 'hotspare switchover --to host-b --reason "new disks in host-a"'],
  fields: [POOL, TO, { name: "from", label: "Only if this host serves it now", example: "host-a" }],
  plan: async (order) => {
    const { pool, from, answer } = await handOver(order, { dryRun: true });
    const { successor, hosts } = answer;
    const { config } = order.client;
    const start = programForecast(pool, successor as NodeId, { config, snapshot: order.snapshot }).start?.ms ?? 0;
    // A primary of 0.1.0 does not know what the new application must do first.
    const entry = poolEntryAt(order.snapshot, successor, pool);
    const { entriesMs = 0, untried } = entry ?? {};
    const late = lateEntries(await askWaitLimits(order.client, order.snapshot), successor, entry);
    const risk = untried && `${successor} may fail at its new schema entries, because ${untried}`;
    const cut = cutEntries(config, order.snapshot, successor, pool);
    const advice = late !== null && order.options.to === undefined ? lateAdvice(pool, successor) : null;
    const shortage = entry?.shortage && `On ${successor} ${entry.shortage}`;
    const [loss = null] = discardedWrites(order.snapshot, [pool]);
    const doubts = [loss, late, advice, cut, risk, shortage, ...doubtsOf(order, { pool, from, successor })].flatMap(
      (text) => (text ? `${text}. ` : []),
    );
    requireTried(order.snapshot, { pool, to: order.options.to ?? null }, successor);
    const pauseMs = (answer.pauseMs < entriesMs ? entriesMs : 0) + answer.pauseMs + start;
    const refused = refusedWrites(order.snapshot, pool);
    const pause = refused === null ? `writes would wait for about ${pauseText(pauseMs)}` : stillRefusedText(refused);
    const hooks = config.hooks.some(
      ({ on, pools }) => on.includes("before-handover") && (pools?.includes(pool) ?? true),
    );
    const unless = hooks ? " unless a before-handover hook refuses, which a dry run does not call" : "";
    const rows = hosts.map(({ host, unfit, slot, lagMs }) => [
      host,
      host === successor ? "would serve" : unfit === null ? "fit" : "cannot take over",
      slot,
      lagMs === null ? null : lagText(lagMs),
      unfit ?? failureAt(order, pool, host) ?? "",
    ]);
    return {
      question: `Move pool ${pool} to ${successor}?`,
      effects: [
        `${from} publishes its last commit and steps down. ${successor} serves.`,
        ...(loss === null ? [] : [`${loss}.`]),
        refused === null
          ? `Writes wait for about ${pauseText(pauseMs)}. ${late ?? "No request fails"}.`
          : `No request waits for long, but ${stillRefusedText(refused)}.`,
      ],
      button: `Switch over to ${successor}`,
      to: successor,
      hosts: hosts.map(({ host, unfit, lagMs }) => ({
        id: host,
        text:
          unfit ??
          failureAt(order, pool, host) ??
          (lagMs === null || !isKnownLag(lagMs) ? "fit" : `${Math.round(lagMs)} ms behind`),
        fit: unfit === null,
      })),
      agreed: { from },
      dryRun: {
        text: `${plainTable(["host", "is", "slot", "lag", "because"], rows)}\n\npool ${pool} would move from ${from} to ${successor}${unless}; ${pause}. ${doubts.join("")}${UNCHANGED}`,
        result: { pool, from, ...answer, pauseMs, ...(refused !== null && { writesRefused: refused }) },
      },
    };
  },
  run: async (order) => {
    const { pool, from, answer } = await handOver(order, { dryRun: false });
    const { successor, fence, pauseMs } = answer;
    if (!order.options.json)
      for (const doubt of doubtsOf(order, { pool, from, successor })) order.context.warn(`warning: ${doubt}`);
    const refused = refusedWrites(order.snapshot, pool);
    const writes = refused === null ? `writes waited for ${Math.round(pauseMs)} ms` : mayStillRefuseText(refused);
    return {
      text: `${successor} serves pool ${pool} in epoch ${fence?.epoch}, after ${from}; ${writes}`,
      result: { pool, from, ...answer, ...(refused !== null && { writesRefused: refused }) },
    };
  },
};

export const switchoverCommand = operationCommand(switchover);

/** Returns why other hosts come before this one, although it can take over; `null`: its program has not failed there. */
const failureAt = (order: Order, pool: PoolId, id: string): string | null =>
  failureText(poolEntryAt(order.snapshot, id, pool), "there");

interface Move {
  readonly pool: PoolId;
  readonly from: string;
  readonly successor: string;
}

const doubtsOf = (order: Order<SwitchoverOptions>, move: Move): readonly string[] =>
  [workerDoubt(order, move.pool, move.successor), codeDoubt(order, move) ?? outdatedDoubt(order, move)].filter(
    (text) => text !== null,
  );

/** Somebody who has deployed to only one standby expects that the switchover goes there. */
function codeDoubt({ snapshot, options }: Order<SwitchoverOptions>, { pool, from, successor }: Move): string | null {
  const codeAt = (id: string): string | undefined => poolEntryAt(snapshot, id, pool)?.code;
  const code = codeAt(from);
  if (options.to !== undefined || code === undefined || codeAt(successor) !== code) return null;
  const other = snapshot.hosts.find(({ host }) => (codeAt(host.id) ?? code) !== code)?.host.id;
  if (other === undefined) return null;
  return `${successor} runs the same code as ${from}, and ${other} runs other code. If that is the version that should serve, run hotspare switchover --pool ${pool} --to ${other}`;
}

/** Somebody who has copied a version to that machine, and has forgotten the restart, expects that it serves now. */
function outdatedDoubt({ snapshot }: Order, { pool, successor }: Move): string | null {
  if (poolEntryAt(snapshot, successor, pool)?.isCodeOutdated !== true) return null;
  return `${successor} runs the code that it loaded at its start, and its disk has other code now. To deploy that, see docs/upgrade.md, Your application`;
}

/** Such a host serves requests, so the move goes on, but its jobs may stop. */
function workerDoubt(order: Order, pool: PoolId, id: string): string | null {
  const problem = poolEntryAt(order.snapshot, id, pool)?.workerProblem;
  return problem === undefined ? null : `${id} reports: ${problem}`;
}

async function handOver(order: Order<SwitchoverOptions>, { dryRun }: { readonly dryRun: boolean }) {
  const { client, snapshot, options, context } = order;
  const pool = poolOf(order);
  const to = options.to === undefined ? null : findHost(client.config, options.to).id;
  const serving = findServing(snapshot, pool)?.host.id;
  if (options.from !== undefined && serving !== undefined && serving !== options.from) {
    const reason = `${serving} serves pool ${pool} now, not ${options.from}. Look again`;
    throw new HotspareError("HS_USAGE", { reason });
  }
  const late =
    dryRun || to === null
      ? null
      : lateEntries(await askWaitLimits(client, snapshot), to, poolEntryAt(snapshot, to, pool));
  if (late !== null && !options.json) context.warn(`warning: ${late}`);
  if (!dryRun) warnOfDiscardedWrites(order, [pool]);
  const spinner = new Spinner(context, `${serving} ${dryRun ? "asking the hosts" : `moving pool ${pool}`}`);
  const handover = handOverPool(client, snapshot, {
    pool,
    to,
    cause: causeOf(order, "switchover"),
    dryRun,
    acceptsFailures: late !== null,
  });
  return { pool, ...(await handover.finally(() => spinner.end())) };
}

/** A second more or less matters for short pauses. */
const pauseText = (ms: number): string => (ms < 10_000 ? `${Math.round(ms)} ms` : spanText(ms));
