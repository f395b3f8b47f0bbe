/** `hotspare pool list`: shows each pool, its primary, the hosts that could take it over, or why no host serves it. */
import type { Command } from "commander";
import type { Route } from "../../../shared/config/settings/config.ts";
import type { CommandContext, ConfigOption, JsonOption } from "../terminal/command.ts";
import { plainTable } from "../terminal/plain-table.ts";
import { poolRows, type PoolRow } from "../cluster/pool-row.ts";
import { safeText } from "../terminal/safe-text.ts";
import type { ClusterClient } from "../cluster/cluster-client.ts";
import { clusterCommand } from "../cluster/with-client.ts";
import { lostInVault } from "./lost-in-vault.ts";
import { unconfiguredAdvice, unconfiguredText } from "../vault-reader/unconfigured-text.ts";

type ListOptions = ConfigOption & JsonOption;

export function registerPoolList(group: Command, context: CommandContext): void {
  const command = group
    .command("list")
    .description("Shows each pool, its primary, and the hosts that could take it over.");
  clusterCommand(command, context, run, "hotspare pool list");
}

async function run(client: ClusterClient, { json }: ListOptions, context: CommandContext): Promise<void> {
  const snapshot = await client.requireSnapshot();
  const pools = poolRows(client.config, snapshot);
  const unconfigured = await lostInVault(client.config, snapshot, context.clock);
  context.print(json ? JSON.stringify({ pools, unconfigured }) : tableOf(pools));
  if (json) return;
  for (const pool of unconfigured) {
    // Only the doctor reads when each pool began, and so whether another one has taken its place.
    const advice = pool.hasData
      ? "run hotspare doctor, which says how to get its data"
      : unconfiguredAdvice(pool, null, client.config.vault.directory);
    context.warn(`${unconfiguredText(pool)}. To do: ${advice}`);
  }
}

const tableOf = (pools: readonly PoolRow[]): string =>
  plainTable(
    ["pool", "routes", "app", "state", "primary", "epoch", "slot", "could follow"],
    pools.map((row) => [
      row.pool,
      row.routes.map(routeText).join(" "),
      safeText(row.app),
      row.state,
      row.primary,
      row.epoch,
      row.slot,
      safeText(followText(row)),
    ]),
  );

function followText({ primary, state, fit, unfit, alone, reason }: PoolRow): string {
  if (state === "inactive" || state === "exported") return reason ?? "";
  const notes = reason === null ? [] : [`${primary}: ${reason}`];
  if (alone !== null) return noted(`none: only ${alone} may serve it`, notes);
  const others = unfit.map(({ host, reason: why }) => `${host}: ${why}`);
  return noted(fit.length > 0 ? fit.join(" ") : "nobody", [...notes, ...others]);
}

const noted = (text: string, notes: readonly string[]): string =>
  notes.length === 0 ? text : `${text} (${notes.join("; ")})`;

const routeText = ({ host, path }: Route): string => `${host ?? ""}${path}`;
