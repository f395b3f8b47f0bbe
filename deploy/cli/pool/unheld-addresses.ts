/** After a pool got floating addresses: waits for their holders, and warns of an address that no proxy takes. */
import { sleep } from "../../../shared/clock.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import type { ClusterAddress } from "../../../proxy/status/address-view.ts";
import { clusterStatus } from "../cluster/cluster-status.ts";
import { openCommandNetworks } from "../cluster/command-networks.ts";
import type { CommandContext } from "../terminal/command.ts";
import { Spinner } from "../terminal/spinner.ts";
import type { AddedOptions } from "./new-pool.ts";

/** Proxies listen for three seconds before they take an address that is new to them, unless all machines can have it. */
const LIMIT_MS = 6000;
const POLL_MS = 500;

/** Does nothing without `address`. */
export async function warnOfUnheld(
  config: Config,
  { address: given = [] }: Pick<AddedOptions, "address">,
  context: CommandContext,
): Promise<void> {
  if (given.length === 0) return;
  const spinner = new Spinner(context, "a proxy takes the address");
  const ips = given.map(({ ip }) => ip);
  const unheld = await untilHeld(config, ips, context).finally(() => spinner.end());
  for (const one of unheld) context.warn(unheldText(one));
}

interface Unheld {
  readonly ip: string;
  /** `undefined`: no proxy mentions it. */
  readonly found: ClusterAddress | undefined;
}

/** Returns the addresses that no proxy has in the end. */
async function untilHeld(config: Config, ips: readonly string[], context: CommandContext): Promise<readonly Unheld[]> {
  const { clock } = context;
  const { sockets } = await openCommandNetworks(config, ["admin", "control"], context);
  const untilMs = clock.monotonicMs() + LIMIT_MS;
  let wasRefused = false;
  for (;;) {
    const { addresses } = await clusterStatus(config, { sockets, clock });
    const unheld = ips
      .map((ip) => ({ ip, found: addresses.find((one) => one.ip === ip) }))
      .filter(({ found }) => (found?.holder ?? null) === null);
    // A proxy that has just heard of an address does not know yet whether its machine can have it.
    const isRefused = unheld.every(({ found }) => found?.problems.length === config.proxies.length);
    if (unheld.length === 0 || (isRefused && wasRefused) || clock.monotonicMs() >= untilMs) return unheld;
    wasRefused = isRefused;
    await sleep(clock, POLL_MS);
  }
}

function unheldText({ ip, found }: Unheld): string {
  const reasons = (found?.problems ?? []).map(({ proxy, reason }) => `${proxy}: ${reason}`);
  const why = reasons.length === 0 ? "hotspare doctor says more" : reasons.join("; ");
  return `no proxy has the address ${ip}, so clients do not reach the pool there: ${why}`;
}
