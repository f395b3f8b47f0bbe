/** Sends nodes a harmless signed message, and says why some of them do not take it. */
import { Type } from "typebox";
import type { Config, HostConfig } from "../../../shared/config/settings/config.ts";
import { isHotspareError, reasonOf } from "../../../shared/errors.ts";
import type { NodeId } from "../../../shared/ids.ts";
import type { Sockets } from "../../../shared/net/sockets.ts";
import type { MessageClient, SendResult } from "../../../shared/wire/transport/message-client.ts";
import { askJson } from "../cluster/ask-json.ts";
import { openCommandClient } from "../cluster/command-client.ts";
import { openCommandNetworks } from "../cluster/command-networks.ts";
import type { CommandContext } from "../terminal/command.ts";
import type { Refusal } from "./findings/evidence/facts.ts";
import { refusalCause } from "./findings/evidence/refusal-cause.ts";

const TIMEOUT_MS = 2000;
const Probe = Type.Object({ host: Type.String() });

export type Refusals = ReadonlyMap<NodeId, Refusal>;

/** Returns the refusals of `hosts` and of all proxies. Never throws. */
export async function askRefusals(
  config: Config,
  hosts: readonly HostConfig[],
  context: CommandContext,
): Promise<Refusals> {
  try {
    const { control } = (await openCommandNetworks(config, ["control"], context)).sockets;
    const client = openCommandClient(config, control, context);
    const asked = await Promise.all([
      ...hosts.map(async (host) => [host.id, await refusalOfHost(host, client, { control, context })] as const),
      ...config.proxies.map(async (proxy) => [proxy.id, await refusalOfProxy(proxy, client, config)] as const),
    ]).finally(() => client.close());
    return new Map(asked.flatMap(([id, refusal]) => (refusal === null ? [] : [[id, refusal]])));
  } catch (error) {
    const cause = isHotspareError(error) && error.code === "HS_TLS_UNUSABLE" ? "certificate" : "secret";
    const refusal: Refusal = { cause, reason: reasonOf(error) };
    return new Map([...hosts, ...config.proxies].map(({ id }) => [id, refusal]));
  }
}

async function refusalOfHost(
  host: HostConfig,
  client: MessageClient,
  { control, context }: { readonly control: Sockets; readonly context: CommandContext },
): Promise<Refusal | null> {
  const { id: to, control: address } = host;
  // Without name and boot id, so that the message does not affect the host's clock estimates.
  const body = { bootId: null, originMs: 0, revision: 0 };
  const refusal = refusalIn(await client.send("heartbeat", { to, address, body, timeoutMs: TIMEOUT_MS }));
  // Another cluster's node also has another secret. Its name tells the two apart.
  if (refusal?.cause !== "secret" && refusal?.cause !== "stranger") return refusal;
  const { clock } = context;
  const answer = await askJson({ address, path: "/live", sockets: control, clock, timeoutMs: TIMEOUT_MS }, Probe);
  if (answer.body?.host === to) return refusal;
  const who = answer.body?.host ?? "a process that is not a host";
  return { cause: "stranger", reason: `${who} answers: ${refusal.reason}` };
}

async function refusalOfProxy(
  { id: to, gossip: address }: Config["proxies"][number],
  client: MessageClient,
  { hosts: [named] }: Config,
): Promise<Refusal | null> {
  if (named === undefined) return null;
  return refusalIn(await client.send("look", { to, address, body: { host: named.id }, timeoutMs: TIMEOUT_MS }));
}

const refusalIn = (result: SendResult<"heartbeat" | "look">): Refusal | null =>
  result.type === "answer" ? null : { cause: refusalCause(result), reason: result.reason };
