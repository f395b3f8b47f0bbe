/** `hotspare drills`: shows the last twelve drills, and when the next one is due. */
import type { Command } from "commander";
import { drillCells, DRILL_COLUMNS } from "../../../proxy/status/drill-text.ts";
import { nextRunMs, runName } from "../../../shared/config/settings/schedules/schedule.ts";
import type { Drill } from "../../../shared/formats/drills/drill.ts";
import type { ClusterClient } from "../cluster/cluster-client.ts";
import { clusterCommand } from "../cluster/with-client.ts";
import type { CommandContext, CommandOptions } from "../terminal/command.ts";
import { formatTime } from "../../../shared/runtime/output/time-text.ts";
import { plainTable } from "../terminal/plain-table.ts";
import { safeText } from "../terminal/safe-text.ts";

export interface KnownDrills {
  /** Newest first. */
  readonly drills: readonly Drill[];
  /** `at`: in the time zone of the schedule. `null`: there is no schedule. */
  readonly next: { readonly atMs: number; readonly at: string; readonly kind: Drill["kind"] } | null;
}

export function drillsCommand(command: Command, context: CommandContext): void {
  command.description("Shows the last twelve drills with the pause that clients saw, and when the next one is due.");
  clusterCommand(command, context, show, "hotspare drills");
}

async function show(client: ClusterClient, { json }: CommandOptions, { print }: CommandContext): Promise<void> {
  const known = await readDrills(client);
  if (json) return print(JSON.stringify(known));
  const rows = known.drills.map((one) => [formatTime(one.due?.atMs ?? one.atMs), ...drillCells(one).map(safeText)]);
  const past = rows.length === 0 ? "There was no drill yet." : plainTable(["when", ...DRILL_COLUMNS], rows);
  print(`${past}\n\n${nextDrillText(known)}`);
}

/** @throws {HotspareError} HS_UNREACHABLE; errors of the vault */
export async function readDrills(client: ClusterClient): Promise<KnownDrills> {
  const { drills } = await client.sendToAny("drills", {}, await client.requireSnapshot());
  const { every, zone, kind } = client.config.drills;
  const atMs = every === null ? null : nextRunMs({ every, zone }, client.clock.wallMs());
  const next = every === null || atMs === null ? null : { atMs, at: runName({ every, zone }, atMs), kind };
  return { drills: drills.toReversed(), next };
}

export const nextDrillText = ({ next }: KnownDrills): string =>
  next === null
    ? "The configuration has no schedule for drills (drills.every)."
    : `The next drill is ${next.kind}, and due at ${next.at.replace("T", " ")}.`;
