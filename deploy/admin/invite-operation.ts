/** Invites another machine from the page: the whole command with which it joins. */
import { dirname } from "node:path";
import { InvalidArgumentError } from "commander";
import type { Config } from "../../shared/config/settings/config.ts";
import { parseNodeId } from "../../shared/ids.ts";
import { formatAddress, isLoopback, isWildcard, parseAddress, type Address } from "../../shared/net/address.ts";
import { createInvitation, joinCommand } from "../cli/join/invite.ts";
import { commandLine } from "../cli/terminal/command-line.ts";
import type { Operation, Order } from "../cli/cluster/operation.ts";
import { misused } from "../../shared/errors.ts";

const INVITATION_MS = 60 * 60_000;
const PORTS = { listen: 7100, control: 7101, clients: 8080, admin: 8090, gossip: 8100 };

/** The new machine joins with the command that this returns. */
export const invite: Operation<InviteOptions> = {
  title: "Join a machine",
  fields: [
    { name: "node", label: "Name of the new node", example: "host-d", needed: true },
    { name: "kind", label: "What it becomes; default: host", choices: ["host", "proxy"], example: "host" },
    {
      name: "address",
      label: "Its address, at which the others reach it",
      example: "10.0.0.14",
      needed: true,
      read: readWanted,
    },
    {
      name: "control",
      label: "Its address in the network of heartbeats and administration, if that is another one",
      example: "10.1.0.14",
      read: readWanted,
    },
  ],
  plan: async (order) => {
    const { client } = order;
    const { id, kind } = newcomerIn(order);
    const known = [...client.config.hosts, ...client.config.proxies].find((node) => node.id === id);
    if (known !== undefined) throw misused(`there is already a node ${id}. Choose another name`);
    return {
      question: `Let another machine join as ${kind} ${id}?`,
      effects: [
        "You get a command for the new machine. It works once, within an hour.",
        "That command gives access to the cluster's secret, so keep it to yourself.",
        kind === "host"
          ? "The new host needs Hotspare, the application, and the vault at the same path."
          : "The new proxy needs Hotspare.",
      ],
      button: "Create the command",
      command: "hotspare invite",
    };
  },
  run: async (order) => {
    const { client, context } = order;
    const { id, kind, words } = newcomerIn(order);
    const { token, host } = await createInvitation(client, { lifeMs: INVITATION_MS, host: undefined }, context);
    const reached = formatAddress(host.control);
    return {
      text: `Run this on the new machine within an hour. Then start ${id} there, as the command says at its end.`,
      result: {},
      command: joinCommand(
        commandLine(reached, "--token", token, "--id", id, ...words),
        kind === "host" ? id : null,
        client.config,
      ),
    };
  },
};

interface Newcomer {
  readonly id: string;
  readonly kind: "host" | "proxy";
  /** The options of `hotspare join` for its addresses. */
  readonly words: readonly string[];
}

function newcomerIn({ client: { config }, subject, options }: Order<InviteOptions>): Newcomer {
  const id = parseNodeId(subject);
  const { kind, address: listen, control: nodes = { host: listen.host, port: null } } = options;
  requireReachable(nodes.host, config);
  const taken = new Set(addressesOf(config).map(formatAddress));
  const free = ({ host, port }: WantedAddress, usual: number): string => {
    if (port !== null) return formatAddress({ host, port });
    let next = usual;
    while (taken.has(formatAddress({ host, port: next }))) next += 1;
    const found = formatAddress({ host, port: next });
    taken.add(found);
    return found;
  };
  if (kind !== "proxy") {
    const words = ["--listen", free(listen, PORTS.listen), "--control", free(nodes, PORTS.control)];
    return { id, kind: "host", words: [...words, ...vaultWords(config)] };
  }
  const clients = ["--proxy", "--listen", free(listen, PORTS.clients)];
  const admin = ["--admin", free({ host: "127.0.0.1", port: null }, PORTS.admin)];
  return { id, kind: "proxy", words: [...clients, ...admin, "--gossip", free(nodes, PORTS.gossip)] };
}

const addressesOf = ({ hosts, proxies }: Config): readonly Address[] => [
  ...hosts.flatMap(({ listen, control, advertise }) => [listen, control, advertise]),
  ...proxies.flatMap(({ listen, admin, gossip, advertise }) => [listen, admin, gossip, advertise]),
];

/** @throws {HotspareError} HS_USAGE if the new machine would ask itself. */
function requireReachable(host: string, { hosts }: Config): void {
  if (isLoopback(host) || hosts.some(({ control }) => !isLoopback(control.host))) return;
  const reason =
    "all hosts listen on loopback, so another machine cannot reach them. Give them addresses of their machine";
  throw misused(`address: found ${host}, but ${reason}`);
}

/** A vault beside the configuration was probably written as a relative path, which means another folder there. */
function vaultWords({ vault: { directory }, file }: Config): readonly string[] {
  return directory.startsWith(`${dirname(file)}/`) ? ["--vault", directory] : [];
}

interface InviteOptions {
  readonly kind?: string;
  readonly address: WantedAddress;
  readonly control?: WantedAddress;
}

interface WantedAddress {
  readonly host: string;
  /** `null`: the usual one, or the next that no node has. */
  readonly port: number | null;
}

function readWanted(text: string): WantedAddress {
  const isBareIpv6 = text.split(":").length > 2 && !text.startsWith("[");
  const whole = parseAddress(text);
  const found = whole ?? parseAddress(`${isBareIpv6 ? `[${text}]` : text}:1`);
  if (found !== null && !isWildcard(found)) return { host: found.host, port: whole?.port ?? null };
  throw new InvalidArgumentError("Expected a name or an IP address, such as 10.0.0.14, with or without a port");
}
