/**
 * Collects the versions of the nodes: from hosts with signed heartbeats, which change nothing there, from proxies with
 * their status, like `hotspare status`. Names each silent node with the reason.
 */
import type { Config, HostConfig } from "../../../shared/config/settings/config.ts";
import type { NodeSockets } from "../../../shared/net/sockets.ts";
import { FIRST_FORMATS, type FormatRange } from "../../../shared/formats/journal/record-versions.ts";
import type { MessageClient, SendFailure } from "../../../shared/wire/transport/message-client.ts";
import { releaseOf } from "../../../shared/wire/release-name.ts";
import type { PoolReport } from "../../../shared/wire/reports.ts";
import type { ProtocolRange } from "../../../shared/wire/transport/protocol-range.ts";
import { clusterStatus } from "../cluster/cluster-status.ts";
import { openCommandClient } from "../cluster/command-client.ts";
import type { CommandContext } from "../terminal/command.ts";

export interface NodeVersions {
  readonly id: string;
  readonly kind: "host" | "proxy";
  /** Version of Hotspare. In this and all other fields `null` means unknown. */
  readonly program: string | null;
  /** The same for people. */
  readonly release: string | null;
  readonly node: string | null;
  readonly protocol: ProtocolRange | null;
  /** Record versions that it reads; `null` for a proxy. */
  readonly records: FormatRange | null;
  readonly configHash: string | null;
  readonly pools: readonly PoolReport[];
  /** Why it did not answer. */
  readonly problem: string | null;
  /** The machine of this proxy still runs the address helper of version 0.1.0. */
  readonly hasOldHelper?: true;
}

const TIMEOUT_MS = 2000;

/** Returns hosts, then proxies, in the order of the configuration. */
export async function nodeVersions(
  config: Config,
  sockets: Pick<NodeSockets, "admin" | "control">,
  context: CommandContext,
): Promise<readonly NodeVersions[]> {
  const client = openCommandClient(config, sockets.control, context);
  try {
    const hosts = Promise.all(config.hosts.map((host) => askHost(host, client, context)));
    const proxies = config.proxies.length === 0 ? [] : proxyVersions(config, sockets, context);
    return [...(await hosts), ...(await proxies)];
  } finally {
    client.close();
  }
}

/** Without a boot id the heartbeat changes nothing at the host. */
async function askHost(
  { id: to, control: address }: HostConfig,
  client: MessageClient,
  { clock }: CommandContext,
): Promise<NodeVersions> {
  const body = { bootId: null, originMs: clock.wallMs() };
  const result = await client.send("heartbeat", { to, address, body, timeoutMs: TIMEOUT_MS });
  if (result.type === "failed") return silentHost(to, result);
  const { report } = result.answer;
  const { version: program, node = null, formats, configHash, pools } = report;
  const { protocol } = result;
  const records = formats?.records ?? FIRST_FORMATS;
  const release = releaseOf(report);
  return { id: to, kind: "host", program, release, node, protocol, records, configHash, pools, problem: null };
}

/** A node without a common protocol version reports its versions in the error. */
function silentHost(id: string, failure: SendFailure): NodeVersions {
  const { min, max } = failure.kind === "rejected" ? failure.details : {};
  const protocol = typeof min === "number" && typeof max === "number" ? { min, max } : null;
  const problem = `${failure.kind}: ${failure.reason}`;
  const unknown = { program: null, release: null, node: null, records: null, configHash: null, pools: [] };
  return { id, kind: "host", ...unknown, protocol, problem };
}

async function proxyVersions(
  config: Config,
  sockets: Pick<NodeSockets, "admin" | "control">,
  { clock }: CommandContext,
): Promise<readonly NodeVersions[]> {
  const { proxies } = await clusterStatus(config, { sockets, clock });
  return proxies.map(({ id, health, version, release, node, speaks, configHash, reason, hasOldHelper }) => ({
    id,
    kind: "proxy",
    program: version,
    release,
    node,
    protocol: speaks,
    records: null,
    configHash,
    pools: [],
    problem: version === null ? `${health}${reason === null ? "" : `: ${reason}`}` : null,
    ...(hasOldHelper && { hasOldHelper }),
  }));
}
