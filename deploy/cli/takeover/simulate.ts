/**
 * `hotspare simulate --kill`: predicts which hosts would take over now, how long clients would wait, and what would
 * fail. Changes nothing.
 */
import type { Command } from "commander";
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { clusterStatus } from "../cluster/cluster-status.ts";
import { openCommandNetworks } from "../cluster/command-networks.ts";
import {
  addressForecast,
  addressForecastText,
  loneProxyTexts,
  shutOutProxies,
  withoutOffline,
  type AddressForecast,
} from "./address-forecast.ts";
import { oldVaultText } from "../cluster/no-successor.ts";
import { choosePool } from "../cluster/choose-pool.ts";
import {
  configuredCommand,
  more,
  withPool,
  type CommandContext,
  type CommandOptions,
  type PoolOption,
} from "../terminal/command.ts";
import { currentConfig } from "../cluster/current-config.ts";
import { findHost } from "../cluster/find-host.ts";
import { proxyAddressTexts, forecastText, neighbourTexts } from "./forecast-text.ts";
import { forecastLoss, readCluster, type LossForecast } from "./forecast-loss.ts";
import { forecastDoubts } from "./forecast-doubts.ts";
import { safeText } from "../terminal/safe-text.ts";
import { Spinner } from "../terminal/spinner.ts";
import { refuseOtherCluster } from "../cluster/machine/other-cluster.ts";
import { withClient } from "../cluster/with-client.ts";

interface SimulateOptions extends CommandOptions, PoolOption {
  readonly kill: string;
  readonly host?: string;
}

export function simulateCommand(command: Command, context: CommandContext): void {
  command
    .description(
      "Predicts which host would take over each pool if these nodes died now, whether enough proxies would be left to agree, and how long writes would wait. Exit code 0 if every pool would be served, otherwise 69; also if too few members of the vault would be left without the machines.",
    )
    .requiredOption("--kill <nodes>", "hosts and proxies that die together, such as host-a,proxy-1", more)
    .option("--host <host>", "use this host's mount point of the vault");
  configuredCommand(withPool(command), context, run, "hotspare simulate --kill host-a,proxy-1");
}

async function run(file: Config, options: SimulateOptions, context: CommandContext): Promise<void> {
  refuseOtherCluster(file, context.env);
  const config = await currentConfig(file, context);
  const killed = readNodes(config, options.kill);
  if (options.host !== undefined) findHost(config, options.host);
  const only = options.pool === undefined ? null : choosePool(config, options.pool);
  const spinner = new Spinner(context, "asking the nodes");
  const {
    pools: all,
    addresses,
    members,
    doubts,
    obstacle,
    loneTexts,
    entries,
  } = await ask(config, { killed, host: options.host }, context).finally(() => spinner.end());
  const pools = all.filter(({ pool }) => only === null || pool === only);
  const texts = [
    ...(members.text === null ? [] : [members.text]),
    ...neighbourTexts(config, killed),
    ...entries,
    ...addresses.map(addressForecastText),
    ...loneTexts,
    ...doubts.map(safeText),
  ];
  const answer = { killed: [...killed], pools, entries, addresses, members, doubts };
  context.print(options.json ? JSON.stringify(answer) : forecastText(pools, texts));
  const unserved = pools.find(({ failsOver, successor }) => failsOver && successor === null);
  if (unserved) throw unservedThen(unserved.pool, "no host would take it over");
  const moved = pools.find(({ failsOver }) => failsOver);
  if (moved && obstacle !== null) throw unservedThen(moved.pool, obstacle);
  const stopped = pools.find(({ primary, failsOver }) => failsOver || primary !== null);
  if (stopped && members.stops.length > 0) throw unservedThen(stopped.pool, members.text ?? "");
}

const unservedThen = (pool: string, reason: string): HotspareError =>
  new HotspareError("HS_POOL_UNSERVED", { pool, reason }, { message: `Pool ${pool} would not be served: ${reason}` });

interface Forecasts extends LossForecast {
  readonly addresses: readonly AddressForecast[];
  readonly loneTexts: readonly string[];
  readonly entries: readonly string[];
  readonly doubts: readonly string[];
  /** Why proxies would order no host, however fit it is. */
  readonly obstacle: string | null;
}

async function ask(
  config: Config,
  { killed, host }: { readonly killed: ReadonlySet<string>; readonly host: string | undefined },
  context: CommandContext,
): Promise<Forecasts> {
  return await withClient(config, context, async (client) => {
    const { sockets } = await openCommandNetworks(config, ["admin", "control"], context, {
      onUnusable: () => undefined,
    });
    const [cluster, status] = await Promise.all([
      client.snapshot().then((snapshot) => readCluster(client, snapshot, { host, context })),
      clusterStatus(config, { sockets, clock: context.clock }),
    ]);
    const left = [...cluster.livingProxies].filter((id) => !killed.has(id));
    const kept = withoutOffline(left, cluster.snapshot.decisions);
    const addresses = addressForecast(status.addresses, kept, shutOutProxies(status, config.tls));
    return {
      ...forecastLoss(cluster, killed),
      addresses,
      loneTexts: loneProxyTexts(addresses, left, config.proxies.length),
      entries: proxyAddressTexts(config, killed, kept),
      doubts: forecastDoubts(status, killed),
      obstacle: status.pools.some(({ able }) => able?.length === 0) ? oldVaultText(status) : null,
    };
  });
}

/** @throws {HotspareError} HS_USAGE for a node that is not in the configuration. */
function readNodes({ hosts, proxies, file }: Config, text: string): ReadonlySet<string> {
  const known = [...hosts, ...proxies].map(({ id }) => id as string);
  const named = text.split(",").map((name) => name.trim());
  const strange = named.find((name) => !known.includes(name));
  if (strange === undefined) return new Set(named);
  throw new HotspareError("HS_USAGE", { reason: `${file} has no node ${strange}; it has ${known.join(", ")}` });
}
