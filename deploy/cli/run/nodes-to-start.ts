/** Chooses the nodes that `hotspare up` starts: those of this machine that do not run yet. */
import { existsSync } from "node:fs";
import { lockDataFolder } from "../../../host/platform/data-lock.ts";
import type { Clock } from "../../../shared/clock.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError, isHotspareError } from "../../../shared/errors.ts";
import { formatAddress } from "../../../shared/net/address.ts";
import { nodesOnThisMachine, thisMachine } from "../cluster/machine/nodes-on-this-machine.ts";
import { isPortFree } from "../init/check-ports.ts";
import { nodeAt } from "../cluster/machine/other-cluster.ts";

export interface StartingNodes {
  readonly hosts: Config["hosts"];
  readonly proxies: Config["proxies"];
  /** Which nodes are left out, and why. */
  readonly notes: readonly string[];
}

/** @throws {HotspareError} HS_PORT_TAKEN if the cluster runs already */
export async function nodesToStart(config: Config, clock: Clock): Promise<StartingNodes> {
  const found = await nodesOnThisMachine(config, thisMachine(clock));
  // Behind a translated address no node seems to be here.
  const isHere = ({ id }: { readonly id: string }): boolean => found.size === 0 || found.has(id);
  const [hosts, proxies] = [config.hosts.filter(isHere), config.proxies.filter(isHere)];
  const running = hosts.filter(({ data }) => isInUse(data));
  const isServed = (await Promise.all(proxies.map(({ listen }) => isPortFree(listen)))).includes(false);
  // All hosts may be between two starts, as while the application cannot be loaded.
  const hasOwnProxy = isServed && nodeAt(proxies.map(({ listen }) => listen))?.file === config.file;
  if (hasOwnProxy || (running.length > 0 && (isServed || running.length === hosts.length)))
    throw runsAlready(config, { hosts, proxies });
  const away = [...config.hosts, ...config.proxies].filter((node) => !isHere(node));
  const addresses = away.map(({ id, advertise }) => `${id} (${advertise.host})`);
  return {
    hosts: hosts.filter((host) => !running.includes(host)),
    proxies,
    notes: [
      ...(away.length === 0 ? [] : [`left out ${addresses.join(", ")}: not on this machine`]),
      ...(running.length === 0
        ? []
        : [`left out ${running.map(({ id }) => id).join(", ")}: another process runs it already`]),
    ],
  };
}

/** A host locks its folder, so this is no other cluster with the same ports. */
function isInUse(folder: string): boolean {
  if (!existsSync(folder)) return false;
  try {
    lockDataFolder(folder)();
    return false;
  } catch (error) {
    return isHotspareError(error) && error.code === "HS_DATA_LOCKED";
  }
}

function runsAlready({ tls, pools }: Config, { hosts, proxies }: Pick<Config, "hosts" | "proxies">): HotspareError {
  const [front] = [...proxies, ...hosts];
  const [page] = proxies.map(({ admin }) => `${tls.admin === null ? "http" : "https"}://${formatAddress(admin)}`);
  const data = pools.some(({ run }) => run !== null) ? " --data other-data" : "";
  return new HotspareError("HS_PORT_TAKEN", {
    address: front === undefined ? "any port" : formatAddress(front.listen),
    what: front?.id ?? "no node",
    reason: `this cluster runs already. ${page === undefined ? "" : `Open ${page}. `}For another one add --folder other --port 9000${data}`,
  });
}
