/** `hotspare upgrade finish`: lets pools use the newest record version that all their hosts read. */
import type { Command } from "commander";
import { unreadableReason } from "../../../host/operations/format-upgrade.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { RECORD_FORMATS } from "../../../shared/formats/journal/record-versions.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { programVersion } from "../../../shared/runtime/program-version.ts";
import type { Answer } from "../../../shared/wire/messages.ts";
import { releaseOf } from "../../../shared/wire/release-name.ts";
import { askPrimary } from "../cluster/ask-primary.ts";
import { choosePool } from "../cluster/choose-pool.ts";
import type { ClusterClient, ClusterSnapshot } from "../cluster/cluster-client.ts";
import { clusterCommand } from "../cluster/with-client.ts";
import type { CommandContext, ConfigOption, JsonOption, PoolOption } from "../terminal/command.ts";
import { wantedPools } from "./wanted-pools.ts";

interface FinishOptions extends ConfigOption, JsonOption, PoolOption {
  readonly dryRun?: true;
}

interface Finished extends Answer<"finish-upgrade"> {
  readonly pool: PoolId;
  readonly host: string;
}

/** Slightly longer than a host gives its primary. */
const TIMEOUT_MS = 35_000;

export function registerUpgradeFinish(group: Command, context: CommandContext): void {
  const command = group
    .command("finish")
    .description(
      "Tells the primary of each pool that every host has the new program. The primary asks all hosts, and then writes records in the newest version. Hosts with an older program cannot come back after that. You can run it again at any time.",
    )
    .option("--pool <pool>", "only this pool; default: all, one after the other")
    .option("--dry-run", "ask all hosts, show what would be done, and write nothing");
  clusterCommand(command, context, run, "hotspare upgrade finish --dry-run");
}

async function run(client: ClusterClient, options: FinishOptions, { print }: CommandContext): Promise<void> {
  const wanted = await wantedPools(client);
  const finished: Finished[] = [];
  for (const pool of options.pool === undefined ? wanted : [choosePool(client.config, options.pool)]) {
    const snapshot = await client.snapshot();
    const one = await askPrimary(client, { pool, snapshot }, async ({ host, report }) => {
      // An old primary knows no newer version than its own, and would call the upgrade finished.
      const reason = unreadableReason(report, RECORD_FORMATS.max);
      if (reason !== null) {
        const reasons = new Set([reason, ...unreadableReasons(snapshot)]);
        throw new HotspareError("HS_UPGRADE_WAITS", { reason: [...reasons].join("; ") });
      }
      const body = { pool, dryRun: options.dryRun ?? false };
      const answer = await client.send("finish-upgrade", { id: host.id, address: host.control }, body, TIMEOUT_MS);
      return { pool, host: host.id, ...answer };
    });
    finished.push(one);
    if (!options.json) print(textOf(one));
  }
  if (options.json) print(JSON.stringify({ pools: finished }));
  const older = olderPrograms(await client.snapshot());
  // Scripts take the exit code for the end of the upgrade.
  if (older.length > 0 && finished.every(({ from, to }) => from === to))
    throw new HotspareError("HS_UPGRADE_WAITS", { reason: older.join("; ") });
  if (!options.json) for (const line of older) print(line);
}

const unreadableReasons = ({ hosts }: ClusterSnapshot): readonly string[] =>
  hosts.flatMap(({ report }) => (report && unreadableReason(report, RECORD_FORMATS.max)) ?? []);

/** Two releases may share a record version. Nothing then shuts the older one out, and nothing above names it. */
const olderPrograms = ({ hosts }: ClusterSnapshot): readonly string[] =>
  hosts.flatMap(({ host, report }) => {
    if (report === null) return [`${host.id} does not answer, so its version is not known: start it, or remove it`];
    const isOlder = report.version.localeCompare(programVersion(), "en", { numeric: true }) < 0;
    return isOlder
      ? [`${report.host} runs Hotspare ${releaseOf(report)}, not ${programVersion()}: see hotspare upgrade check`]
      : [];
  });

function textOf({ pool, host, from, to, raised, slot }: Finished): string {
  if (raised) return `pool ${pool} is written in version ${to} from slot ${slot} on, instead of ${from} (by ${host})`;
  if (from === to) return `pool ${pool} is already written in version ${to}, so there is nothing to raise`;
  return `pool ${pool} would be written in version ${to} instead of ${from}: all hosts read it`;
}
