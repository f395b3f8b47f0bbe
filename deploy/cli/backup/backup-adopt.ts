/**
 * `hotspare backup adopt`: makes a cluster on this machine from a backup, after the site of the old one was lost. It has a
 * name and a secret of its own, so what is left of the old cluster and the new one never mix.
 */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import type { Command } from "commander";
import { loadConfig, parseConfigText } from "../../../shared/config/load-config.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { readConfigCopy } from "../../../host/backup/config-copy.ts";
import type { BackupPlace } from "../../../host/backup/open-place.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { namesIn } from "../../../shared/local-files.ts";
import { isInside } from "../../../shared/vault/mount.ts";
import { placeText } from "../../../shared/vault/place-text.ts";
import { poolFolder } from "../../../shared/vault/layout.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { listPools } from "../../../host/vault/unconfigured-pools.ts";
import { refuseClaimedData } from "../run/server-data-lock.ts";
import { readPort } from "../init/read-port.ts";
import { initCluster } from "../init/init-cluster.ts";
import { DEFAULT_PORTS, localClusterText, portBlock } from "../init/local-cluster.ts";
import {
  INSTALLED,
  NEW_CONFIG,
  withConfig,
  withExample,
  type CommandContext,
  type ConfigOption,
} from "../terminal/command.ts";
import { confirm, type YesOption } from "../terminal/confirm.ts";
import { formatTime } from "../../../shared/runtime/output/time-text.ts";
import { onStopSignals } from "../terminal/stop-signals.ts";
import { Spinner } from "../terminal/spinner.ts";
import { transferFrom } from "../transfer/transfer-pool.ts";
import { withVault } from "../vault-reader/open-vault.ts";
import { copyText } from "../../../proxy/status/copy-text.ts";
import { editText, setKey } from "../../../shared/live-config/write-config.ts";
import { commandLine } from "../terminal/command-line.ts";
import { spanOf, type BackupSpan } from "./backup-span.ts";
import { hadVaultKey, withPoolsOf } from "./kept-config.ts";
import { backupPlaceOf, isEncrypted, withBackup } from "../vault-reader/open-backup.ts";

interface AdoptOptions extends ConfigOption, YesOption {
  readonly start: boolean;
  readonly key?: string;
  readonly port?: number;
}

export function registerBackupAdopt(group: Command, context: CommandContext): void {
  const command = group
    .command("adopt <place>")
    .description("Says what is lost, makes a cluster on this machine from the newest backup of each pool, and runs it.")
    .option("--key <file>", "the key of an encrypted backup")
    .option("--port <port>", "first port of the new cluster (default: 8080 and others)", readPort)
    .option("--yes", "do not ask")
    .option("--no-start", "only make the cluster");
  withExample(withConfig(command, context, NEW_CONFIG), "hotspare backup adopt s3://backups/shop").action(
    async (place: string, options: AdoptOptions) => run(place, options, context),
  );
}

async function run(written: string, options: AdoptOptions, context: CommandContext): Promise<void> {
  const { print } = context;
  const found = backupPlaceOf({ backup: [] }, written);
  const place = { ...found, key: await keyOf(found, options, context) };
  const config = await withBackup(place, context, async (backup, original) => {
    const old = await readConfigCopy(backup);
    const file = placeOf(options.config, old);
    const spans = await spansOf(backup, place.to, context);
    if (options.config === NEW_CONFIG && existsSync(INSTALLED))
      context.warn(`this makes a cluster beside the one in ${INSTALLED}. To fill that one, add --config ${INSTALLED}`);
    const kept = existsSync(file) ? loadConfig(file, context.env) : null;
    if (kept !== null) refuseServed(kept, spans);
    for (const { pool, untilMs } of spans) {
      const last = untilMs === null ? "has no write" : `ends with a write of ${formatTime(untilMs)}`;
      print(`pool ${pool}: the backup ${last}. Later writes are lost, if there were any.`);
    }
    const ports = options.port === undefined ? DEFAULT_PORTS : portBlock(options.port);
    const pools = asCopyOf(original, withPoolsOf(old, localClusterText(ports)));
    const template = hadVaultKey(old) ? withVaultKey(pools, place.key) : pools;
    const saved = parseConfigText(template, file, context.env);
    const adopted = kept ?? saved;
    if (old !== null) for (const line of otherPrograms(adopted, saved)) print(line);
    // A pool keeps the path of its `data`, so writes to the copy would reach the original.
    refuseClaimedData(adopted, "adopt the backup on another machine");
    if (kept === null) refuseFilledData(adopted);
    for (const { pool } of spans.filter((span) => adopted.pools.every(({ id }) => id !== span.pool)))
      print(
        `pool ${pool} is copied, but ${kept === null ? "the saved configuration" : file} lacks it. To serve it, run hotspare pool add ${pool} with its --app and --route`,
      );
    for (const { id, run: server } of adopted.pools)
      if (server !== null)
        print(`pool ${id} runs: ${server}\nIts files have to be there. HOTSPARE_FOLDER is ${dirname(file)}`);
    if (!(await confirm(`Make a cluster from it in ${dirname(file)}?`, options, context))) return null;
    const { made, config: created } = await initCluster({ ...context, file, template });
    for (const part of made) print(`created ${part}`);
    await copyAll(spans, { place: place.to, config: created }, context);
    return created;
  });
  if (config === null) return print("Nothing was created.");
  const { file, copyOf } = config;
  if (copyOf !== null) print(`${copyText(copyOf)} until: ${commandLine("hotspare", "resume", "--config", file)}`);
  if (file === INSTALLED) return print("Ready. Next: start the hosts and the proxies on all machines");
  const command = ["up", "--folder", dirname(file)];
  if (!options.start) return print(`Ready. Next: hotspare ${command.join(" ")}`);
  const [launcher = ""] = process.argv.slice(1);
  const up = spawn(process.execPath, [...process.execArgv, launcher, ...command], { stdio: "inherit" });
  // The terminal sends a signal to both, and `up` counts two at once as one.
  const stop = (): void => void up.kill("SIGTERM");
  const signals = onStopSignals(context.clock, { stop, abort: stop });
  const [code] = await once(up, "exit").finally(signals.end);
  if (code === 0) return;
  const message = `The cluster is made, but hotspare up ended with ${code}. When the error above is repaired, run: ${commandLine("hotspare", ...command)}`;
  throw new HotspareError("HS_NODE_ENDED", { node: "hotspare up", reason: `it ended with ${code}`, file }, { message });
}

/** Its hosts would find a vault that is older than their data. An interrupted run has started no host, and may go on. */
function refuseServed({ file, hosts }: Config, spans: readonly BackupSpan[]): void {
  const served = spans.find(({ pool }) => hosts.some(({ data }) => existsSync(join(data, "pools", pool))));
  if (served === undefined) return;
  const reason = `${file} is a cluster that has served pool ${served.pool}, and backup adopt makes a new one. Run it in an empty folder. To take this cluster back to an earlier state, see docs/backup.md, Getting an earlier state`;
  throw new HotspareError("HS_USAGE", { reason });
}

/** A stopped original would take what the copy leaves in its folder for a change by hand. */
function refuseFilledData({ pools }: Config): void {
  const filled = pools.find(({ data }) => data !== null && !isInside(data, process.cwd()) && namesIn(data).length > 0);
  if (filled === undefined) return;
  const reason = `the server of pool ${filled.id} would write to ${filled.data}, which may be the data of the original. Adopt the backup on another machine. If the original is gone for good, move that folder aside, and keep it: it may be newer than the backup`;
  throw new HotspareError("HS_USAGE", { reason });
}

/** A configuration that is there stays as it is. */
const otherPrograms = ({ file, pools }: Config, saved: Config): readonly string[] =>
  pools.flatMap(({ id, run: server, app }) => {
    const before = saved.pools.find((one) => one.id === id);
    const [now, then] = [server ?? app, before?.run ?? before?.app];
    return then === undefined || then === now
      ? []
      : [`${file} lets pool ${id} run ${now}, but its data is of ${then}. Correct that, unless it is the same program`];
  });

/** The key burns with the site, so it comes from where the operator has stored it. */
async function keyOf(
  place: BackupPlace,
  { key }: Pick<AdoptOptions, "key">,
  context: CommandContext,
): Promise<string | null> {
  if (key !== undefined) return resolve(key);
  if (context.ask === null || !(await isEncrypted(place, context))) return null;
  const answer = (await context.ask("The backup is encrypted. File with its key: ")).trim();
  return answer === "" ? null : resolve(answer);
}

/** The vault was encrypted, and stays so. The operator has the key of the backup elsewhere already. */
const withVaultKey = (template: string, key: string | null): string =>
  editText(template, (document) => setKey(document, ["vault", "key"], key));

/** The old cluster may live, or come back, so its jobs do not begin a second time by themselves. */
const asCopyOf = (original: string, template: string): string =>
  editText(template, (document) => setKey(document, ["copyOf"], original));

/** `hotspare up` keeps its cluster in a folder of the project, and names servers from there. */
const placeOf = (chosen: string, old: string | null): string =>
  resolve(
    chosen === NEW_CONFIG && old?.includes("$HOTSPARE_FOLDER/..") === true ? join("hotspare-data", chosen) : chosen,
  );

async function spansOf(backup: Vault, place: string, context: CommandContext): Promise<readonly BackupSpan[]> {
  const spans: BackupSpan[] = [];
  for (const pool of await listPools(backup)) {
    const span = await spanOf(backup, pool, context);
    if (span !== null) spans.push(span);
  }
  if (spans.length > 0) return spans;
  throw new HotspareError("HS_BACKUP_UNUSABLE", { place: placeText(place), reason: "no pool in it is complete yet" });
}

async function copyAll(
  spans: readonly BackupSpan[],
  { place, config }: { readonly place: string; readonly config: Config },
  context: CommandContext,
): Promise<void> {
  const spinner = new Spinner(context, "copying");
  const { progress } = spinner;
  try {
    await withVault(config, { clock: context.clock }, async (to) => {
      for (const { pool, line } of spans) {
        const from = { directory: place, pool, folder: `${placeText(place)}/${poolFolder(pool)}` };
        await transferFrom({ pool, to, progress }, { vault: line, place: from, as: pool, isBackup: true }, null);
      }
    });
  } finally {
    spinner.end();
  }
}
