/** `hotspare maintenance on|off`: prevents automatic takeovers. It is a decision in the vault that ends by itself. */
import { InvalidArgumentError, type Command } from "commander";
import { parseDuration } from "../../../shared/config/settings/duration.ts";
import { maintenanceAt, type Decisions } from "../../../shared/formats/revisions/decisions.ts";
import { maintenanceText } from "../../../proxy/status/findings/cluster-findings.ts";
import { operationCommand, type CommandOperation, type Order } from "../cluster/operation.ts";
import type { ClusterClient } from "../cluster/cluster-client.ts";
import { decide } from "../cluster/decide.ts";
import { clusterCommand } from "../cluster/with-client.ts";
import type { CommandContext, CommandOptions } from "../terminal/command.ts";
import { formatTime } from "../../../shared/runtime/output/time-text.ts";
import { safeText } from "../terminal/safe-text.ts";

/** Default duration, so that a forgotten maintenance does not leave the cluster without failover. */
const STANDARD_MS = 60 * 60_000;

export const maintenanceOn: CommandOperation<{ readonly for?: number }> = {
  title: "Begin a maintenance",
  about: "Begins a maintenance, or replaces the present one. It ends by itself.",
  examples: ['hotspare maintenance on --reason "switches are replaced" --for 2h'],
  fields: [{ name: "for", value: "time", label: "How long; default: 1h", example: "30m", read: readSpan }],
  needsReason: true,
  asksFirst: true,
  plan: async (order) => ({
    question: "Begin a maintenance?",
    effects: [
      "No host takes over by itself in that time. Switchovers still work.",
      `It ends by itself at ${formatTime(endOf(order))}.`,
    ],
    button: "Begin maintenance",
  }),
  run: async (order) => {
    const { decisions } = await decide(order, { type: "maintenance-on", untilMs: endOf(order) });
    return { ...stateOf(decisions, order.context), text: "The maintenance has begun" };
  },
};

export const maintenanceOff: CommandOperation = {
  title: "End the maintenance",
  about: "Ends the maintenance.",
  examples: ["hotspare maintenance off"],
  fields: [],
  plan: async () => ({
    question: "End the maintenance?",
    effects: ["Hosts take over by themselves again."],
    button: "End maintenance",
  }),
  run: async (order) => {
    const { decisions } = await decide(order, { type: "maintenance-off" });
    return { ...stateOf(decisions, order.context), text: "The maintenance has ended" };
  },
};

const endOf = ({ context, options }: Order<{ readonly for?: number }>): number =>
  context.clock.wallMs() + (options.for ?? STANDARD_MS);

export function maintenanceCommand(group: Command, context: CommandContext): void {
  group.description("Shows, begins or ends a maintenance. During a maintenance no host takes over by itself.");
  clusterCommand(group, context, show, 'hotspare maintenance on --reason "switches are replaced" --for 2h');
  operationCommand(maintenanceOn)(group.command("on"), context);
  operationCommand(maintenanceOff)(group.command("off"), context);
}

async function show(client: ClusterClient, { json }: CommandOptions, context: CommandContext): Promise<void> {
  const { output, result } = stateOf((await client.requireSnapshot()).decisions, context);
  context.print(json ? JSON.stringify(result) : output);
}

function stateOf(decisions: Decisions, { clock }: CommandContext) {
  const maintenance = maintenanceAt(decisions, clock.wallMs());
  return {
    output: maintenance === null ? "no maintenance" : safeText(maintenanceText(maintenance)),
    result: { maintenance, revision: decisions.revision },
  };
}

function readSpan(text: string): number {
  const spanMs = parseDuration(text);
  if (spanMs !== null && spanMs > 0) return spanMs;
  throw new InvalidArgumentError("Expected a time such as 30m or 2h");
}
