/** `hotspare vault check`: checks whether this machine can use the vault, and shows the consequences of the type of share. */
import type { Command } from "commander";
import { refusalAt } from "../../../host/node/vault-space-monitor.ts";
import type { Config, PoolConfig } from "../../../shared/config/settings/config.ts";
import { isFolder, placeLabel } from "../../../shared/vault/vault-place.ts";
import { isLinearizable, isNetwork, type FileSystem } from "../../../shared/vault/mount.ts";
import { probeVault } from "../../../shared/vault/probe-vault.ts";
import type { Space } from "../../../shared/vault/vault.ts";
import { configuredCommand, type CommandContext, type CommandOptions } from "../terminal/command.ts";
import { plainTable } from "../terminal/plain-table.ts";
import { formatBytes } from "../terminal/format-bytes.ts";
import { withVault, type OpenVault, type VaultChoice } from "../vault-reader/open-vault.ts";
import { timeVault, type VaultTimes } from "../vault-reader/time-vault.ts";

type CheckOptions = CommandOptions & VaultChoice;

interface Checked {
  readonly directory: string;
  readonly cluster: string;
  readonly vaultId: string;
  readonly mount: FileSystem;
  /** For each pool, how linearizable reads are confirmed. */
  readonly reads: Readonly<Record<string, "check" | "barrier">>;
  readonly space: Space;
  readonly times: VaultTimes;
  readonly remarks: readonly string[];
}

/** Well above the cache time of a network file system. */
const NETWORK_CLEAN_DELAY_MS = 3_600_000;
const LITTLE_SPACE_BYTES = 1024 ** 3;

export function registerVaultCheck(group: Command, context: CommandContext): void {
  const command = group
    .command("check")
    .description(
      "Checks that the vault belongs to this cluster, is writable and creates a name exactly once, and measures its speed. Exit code 0, or that of the error.",
    )
    .option("--host <host>", "use this host's mount point");
  configuredCommand(command, context, run, "hotspare vault check --config hotspare.yaml");
}

async function run(config: Config, options: CheckOptions, context: CommandContext): Promise<void> {
  const checked = await withVault(config, { ...options, clock: context.clock }, (open) => check(config, open, context));
  context.print(options.json ? JSON.stringify(checked) : textOf(checked));
  const refusal = refusalAt(checked.space);
  if (refusal !== null) throw refusal;
}

async function check(config: Config, open: OpenVault, context: CommandContext): Promise<Checked> {
  const { vault, directory, identity } = open;
  await probeVault(open, context.random);
  const times = await timeVault(directory, context);
  const mount = await vault.fileSystem();
  const space = await vault.space();
  return {
    directory,
    ...identity,
    mount,
    reads: Object.fromEntries(config.pools.map((pool) => [pool.id, readsOf(pool, mount)])),
    space,
    times,
    remarks: remarksOn(config, mount, space),
  };
}

const readsOf = ({ reads }: PoolConfig, mount: FileSystem): "check" | "barrier" =>
  reads !== "auto" ? reads : isLinearizable(mount) ? "check" : "barrier";

function remarksOn({ pools, cleanDelayMs }: Config, mount: FileSystem, { freeBytes }: Space): readonly string[] {
  const unsafe = pools.filter(({ reads }) => reads === "check" && !isLinearizable(mount));
  return [
    ...unsafe.map(({ id }) => `pool ${id}: reads: check may be wrong on ${mount.type}. Use auto or barrier`),
    ...(isNetwork(mount) && isFolder(mount.mountPoint) && cleanDelayMs < NETWORK_CLEAN_DELAY_MS
      ? [`cleanDelay is ${cleanDelayMs / 1000} s. On a network file system set it to 1h or more`]
      : []),
    ...(freeBytes < LITTLE_SPACE_BYTES ? [`only ${formatBytes(freeBytes)} are free`] : []),
  ];
}

/** Only a file system has options, and the label of members says already what they are. */
export function mountText({ type, mountPoint, options }: FileSystem): string {
  const label = placeLabel(mountPoint);
  const place = label === mountPoint ? `${type} at ${label}` : label;
  return options.length === 0 ? place : `${place} (${options.join(",")})`;
}

function textOf({ directory, cluster, vaultId, mount, reads, space, times, remarks }: Checked): string {
  const { publishMs, steps, tries } = times;
  const each = steps && `: contents ${steps.contentsMs}, link ${steps.linkMs}, folder ${steps.folderMs}`;
  const inodes = Number.isFinite(space.freeInodes) ? `, ${space.freeInodes} inodes` : "";
  const writable = refusalAt(space) === null ? "yes" : "not for clients, because it is full";
  return plainTable(
    ["vault", placeLabel(directory)],
    [
      ["identity", `cluster ${cluster}, id ${vaultId}: as configured`],
      ["writable", `${writable}; of several attempts to create one name, exactly one succeeded`],
      ["mount", mountText(mount)],
      ...Object.entries(reads).map(([pool, mode]) => ["reads", `${mode} for pool ${pool}`]),
      ["free", `${formatBytes(space.freeBytes)}${inodes}`],
      ["publish", `${publishMs} ms${each ?? ""} (medians of ${tries})`],
      ...remarks.map((remark) => ["remark", remark]),
    ],
  );
}
