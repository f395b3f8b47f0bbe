/** `hotspare invite`: creates a token with which one machine can join, once and for a limited time. */
import { InvalidArgumentError, type Command } from "commander";
import type { HostConfig, TlsFiles } from "../../../shared/config/settings/config.ts";
import { formatDuration, parseDuration } from "../../../shared/config/settings/duration.ts";
import { readSecret } from "../../../shared/config/read-secret.ts";
import { assert, HotspareError } from "../../../shared/errors.ts";
import { invitationToken } from "../../../shared/signature/invitation-key.ts";
import { messageKey } from "../../../shared/signature/message-key.ts";
import type { ClusterClient } from "../cluster/cluster-client.ts";
import { unreachableError } from "../cluster/cluster-client.ts";
import { INSTALLED, type CommandContext, type CommandOptions } from "../terminal/command.ts";
import { commandLine } from "../terminal/command-line.ts";
import { findHost } from "../cluster/find-host.ts";
import { formatJoinToken } from "./join-token.ts";
import { formatAddress, isLoopback } from "../../../shared/net/address.ts";
import { clusterCommand } from "../cluster/with-client.ts";

interface InviteOptions extends CommandOptions {
  /** Milliseconds. */
  readonly for?: number;
  readonly host?: string;
}

const TIMEOUT_MS = 5000;
const STANDARD_MS = 60 * 60_000;
const MIN_TTL_MS = 1000;
const MAX_TTL_MS = 24 * 60 * 60_000;

export function inviteCommand(command: Command, context: CommandContext): void {
  command
    .description("Creates a token with which one machine can join the cluster, once and for a limited time.")
    .option("--for <time>", "how long the token is valid, at most 24h; default: 1h", readLife)
    .option("--host <host>", "the new machine will contact this host; default: any that answers");
  clusterCommand(command, context, run, "hotspare invite", "hotspare invite --for 10m --json");
}

async function run(client: ClusterClient, options: InviteOptions, context: CommandContext): Promise<void> {
  const lifeMs = options.for ?? STANDARD_MS;
  const { token, host } = await createInvitation(client, { lifeMs, host: options.host }, context);
  const address = formatAddress(host.control);
  if (options.json) return context.print(JSON.stringify({ token, host: host.id, address, lifeMs }));
  context.print(`On the new machine, within ${formatDuration(lifeMs)}:
  ${joinCommand(`${address} --token ${token} --id <name> --listen <address> --control <address>`, "<name>", client.config)}
The token works once, and gives access to the cluster's secret. Keep it to yourself.`);
  if (isLoopback(host.control.host))
    context.print(
      `No other machine reaches ${address}, so the new node must run on this one. docs/install.md makes a cluster of several machines.`,
    );
}

/**
 * Completes the command for the new machine. Its own certificate must lie where the configuration says, and under the shipped
 * units a host can write nowhere else. @param name of the new host; `null`: the new node is a proxy
 */
export function joinCommand(words: string, name: string | null, { file, tls }: Joined): string {
  const { cert = null, key = null, ca = null } = tls.control ?? {};
  const files = Object.entries({ cert, key, ca }).flatMap(([kind, path]) =>
    path === null ? [] : [`--tls-${kind}`, path],
  );
  const command = `hotspare join ${words} ${commandLine(...files)}`.trimEnd();
  if (file !== INSTALLED) return command;
  return `sudo -u hotspare ${command} --config ${file}${name === null ? "" : ` --data /var/lib/hotspare/${name}`}`;
}

interface Joined {
  readonly file: string;
  readonly tls: { readonly control: Pick<TlsFiles, "cert" | "key" | "ca"> | null };
}

export interface Invitation {
  readonly token: string;
  /** The host that the new machine contacts. */
  readonly host: HostConfig;
}

/** @throws {HotspareError} HS_INVITATION_REFUSED, HS_UNREACHABLE. */
export async function createInvitation(
  client: ClusterClient,
  { lifeMs, host: named }: { readonly lifeMs: number; readonly host: string | undefined },
  { env, random }: CommandContext,
): Promise<Invitation> {
  const { config } = client;
  const [secret, ...others] = readSecret(config.secret, env);
  assert(secret !== undefined, "a secret has a key");
  if ("file" in config.secret && others.length > 0) {
    const reason =
      "the secret has several keys, because a rotation is not finished. Finish `hotspare secret rotate` first";
    throw new HotspareError("HS_INVITATION_REFUSED", { reason });
  }
  const host = await hostFor(named, client);
  const invitation = random.bytes(16).toString("hex");
  const body = { invitation, keyId: messageKey(secret).id, lifeMs };
  await client.send("invite", { id: host.id, address: host.control }, body, TIMEOUT_MS);
  const bytes = invitationToken(secret, invitation);
  return { token: formatJoinToken({ cluster: config.cluster, host: host.id, bytes }), host };
}

async function hostFor(named: string | undefined, client: ClusterClient): Promise<HostConfig> {
  const { hosts } = await client.snapshot();
  if (named !== undefined) return findHost(client.config, named);
  const living = hosts.find(({ report }) => report !== null);
  if (living === undefined) throw unreachableError(hosts);
  return living.host;
}

function readLife(text: string): number {
  const ms = parseDuration(text);
  if (ms !== null && ms >= MIN_TTL_MS && ms <= MAX_TTL_MS) return ms;
  throw new InvalidArgumentError("Expected a time from 1s to 24h");
}
