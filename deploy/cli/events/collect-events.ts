/** Collects the events of a cluster from all sources that answer: operators' decisions, the vault, and the proxies. */
import type { Config } from "../../../shared/config/settings/config.ts";
import { reasonOf } from "../../../shared/errors.ts";
import type { Sockets } from "../../../shared/net/sockets.ts";
import { withClient } from "../cluster/with-client.ts";
import type { CommandContext } from "../terminal/command.ts";
import type { ReadEvents } from "./cluster-event.ts";
import { operatorEvents } from "./operator-events.ts";
import { readProxyEvents, type ProxyEvents } from "./proxy-events.ts";
import { vaultEvents } from "./vault-events.ts";

/** The proxies are those that can be asked again. */
export type CollectedEvents = ReadEvents & Pick<ProxyEvents, "proxies">;

interface Wanted {
  /** The host with the mount point of the vault to use. */
  readonly host?: string | undefined;
  /** How many of each source; the newest. */
  readonly limit: number;
  readonly admin: Sockets;
}

/** Collects what happened, in the order of time. */
export async function collectEvents(
  config: Config,
  { host, limit, admin }: Wanted,
  context: CommandContext,
): Promise<CollectedEvents> {
  const { clock } = context;
  const [operators, takeovers, notes] = await Promise.all([
    askOperators(config, { limit }, context),
    vaultEvents(config, { host, limit, clock }),
    readProxyEvents(config, admin, context),
  ]);
  const all = [operators, takeovers, notes];
  return {
    events: all.flatMap(({ events }) => events).toSorted((a, b) => a.atMs - b.atMs),
    silent: all.flatMap(({ silent }) => silent),
    proxies: notes.proxies,
  };
}

/** The other sources work without the secret. */
export async function askOperators(
  config: Config,
  wanted: { readonly limit: number; readonly from?: number },
  context: CommandContext,
): Promise<ReadEvents> {
  try {
    return await withClient(config, context, (client) => operatorEvents(client, wanted));
  } catch (error) {
    return { events: [], silent: [{ source: "operators", what: "revisions", reason: reasonOf(error) }] };
  }
}
