/** `hotspare events`: shows what happened in the cluster and why, from all available sources, in the order of time. */
import { InvalidArgumentError, type Command } from "commander";
import { parseDuration } from "../../../shared/config/settings/duration.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { HotspareError } from "../../../shared/errors.ts";
import type { Sockets } from "../../../shared/net/sockets.ts";
import { configuredCommand, type CommandContext, type CommandOptions } from "../terminal/command.ts";
import { openCommandNetworks } from "../cluster/command-networks.ts";
import {
  eventLine,
  isSince,
  EventDedup,
  ToldOutages,
  unavailableLine,
  type ClusterEvent,
  type ReadEvents,
} from "./cluster-event.ts";
import { askOperators, collectEvents, type CollectedEvents } from "./collect-events.ts";
import { followProxyEvents, type ProxyEvents } from "./proxy-events.ts";
import { currentConfigIfKnown } from "../cluster/current-config.ts";
import { findHost } from "../cluster/find-host.ts";
import { Spinner } from "../terminal/spinner.ts";
import { onStopSignals } from "../terminal/stop-signals.ts";
import { readCount } from "../terminal/option-values.ts";
import { refuseOtherCluster } from "../cluster/machine/other-cluster.ts";
import { readPastTime } from "../terminal/past-time.ts";

interface EventsOptions extends CommandOptions {
  readonly follow?: true;
  /** By the clock of this machine. */
  readonly since?: number;
  readonly limit: number;
  readonly host?: string;
}

const LIMIT = 100;
const MAX_LIMIT = 10_000;

export function eventsCommand(command: Command, context: CommandContext): void {
  command
    .description(
      "Shows what happened and why, oldest first: decisions of operators, takeovers and large commits from the vault, and events from the proxies of this machine.",
    )
    .option("--follow", "continue with new events, until Ctrl-C")
    .option("--since <time>", "only events of the last 1h, 30m, …, or from a time such as 10:42 on", (text) =>
      readSince(text, context.clock.wallMs()),
    )
    .option(
      "--limit <number>",
      `only the newest ones, up to this number; default: ${LIMIT}`,
      (text) => readCount(text, MAX_LIMIT),
      LIMIT,
    )
    .option("--host <host>", "use this host's mount point of the vault");
  const example = ["hotspare events --since 1h", "hotspare events --follow --json"];
  configuredCommand(command, context, run, ...example);
}

async function run(file: Config, options: EventsOptions, context: CommandContext): Promise<void> {
  refuseOtherCluster(file, context.env);
  const config = await currentConfigIfKnown(file, context);
  // Reports a wrong host name as such, not as an unreachable vault.
  if (options.host !== undefined) findHost(config, options.host);
  const { sockets } = await openCommandNetworks(config, ["admin"], context);
  const spinner = new Spinner(context, "collecting events");
  const asked = await collectEvents(config, { ...options, admin: sockets.admin }, context).finally(() => spinner.end());
  const printer = new EventPrinter(options, context);
  printer.printAll(asked, isSince(options.since ?? 0), options.limit);
  requireSomeSource(asked, config, options);
  if (options.follow) await follow(config, { proxies: asked.proxies, admin: sockets.admin, printer }, context);
}

/** Prints each event: a line for people, an object for programs. */
class EventPrinter {
  readonly #options: EventsOptions;
  readonly #context: CommandContext;
  readonly #once = new EventDedup();
  readonly #outages = new ToldOutages();

  constructor(options: EventsOptions, context: CommandContext) {
    this.#options = options;
    this.#context = context;
  }

  printAll({ events, silent }: ReadEvents, wanted: (event: ClusterEvent) => boolean, limit: number): void {
    const { json } = this.#options;
    const told = json ? events : events.map((event) => this.#outages.withEnd(event));
    for (const event of told.filter((one) => wanted(one) && this.#isShown(one)).slice(-limit)) this.#print(event);
    for (const one of silent) this.#context.print(json ? JSON.stringify({ silent: one }) : unavailableLine(one));
  }

  print(heard: ClusterEvent): void {
    const event = this.#options.json ? heard : this.#outages.withEnd(heard);
    if (this.#isShown(event)) this.#print(event);
  }

  #isShown(event: ClusterEvent): boolean {
    return this.#options.json === true || (event.text !== null && this.#once.isNew(event));
  }

  #print(event: ClusterEvent): void {
    const { print, colours } = this.#context;
    print(this.#options.json ? JSON.stringify(event) : (eventLine(event, colours) ?? ""));
  }
}

/** @throws {HotspareError} HS_UNREACHABLE if no source answers, or no proxy can be followed. */
function requireSomeSource(
  { events, silent, proxies }: CollectedEvents,
  { file }: Config,
  { follow: follows }: EventsOptions,
): void {
  const sources = new Set(silent.map(({ source }) => source));
  const isSilent = proxies.length + events.length === 0 && sources.has("operators") && sources.has("vault");
  const reason = silent.map(({ what, reason: why }) => `${what}: ${why}`).join("; ");
  if (isSilent) throw new HotspareError("HS_UNREACHABLE", { what: "any source of events", address: file, reason });
  if (follows && proxies.length === 0) {
    const address = "its admin address";
    throw new HotspareError("HS_UNREACHABLE", { what: "a proxy of this machine to follow", address, reason });
  }
}

interface Following extends Pick<ProxyEvents, "proxies"> {
  readonly admin: Sockets;
  readonly printer: EventPrinter;
}

async function follow(config: Config, { proxies, admin, printer }: Following, context: CommandContext): Promise<void> {
  const { clock } = context;
  const stopping = new AbortController();
  const stop = (): void => stopping.abort(new Error("stopped"));
  const signals = onStopSignals(clock, { stop, abort: stop });
  let revision = 0;
  const onEvent = (event: ClusterEvent): void => {
    printer.print(event);
    const newest = event.type === "decided" ? Number(event.details["revision"]) : 0;
    if (newest <= revision) return;
    revision = newest;
    const none = { events: [], silent: [] };
    // Only hosts know the author and reason of a decision.
    void askOperators(config, { limit: 1, from: newest }, context)
      .catch(() => none)
      .then(({ events }) => events.forEach((one) => printer.print(one)));
  };
  const { signal } = stopping;
  await Promise.all(proxies.map((proxy) => followProxyEvents(proxy, { admin, clock, signal }, onEvent)));
  signals.end();
}

function readSince(text: string, nowMs: number): number {
  const ms = parseDuration(text);
  if (ms !== null && ms > 0) return nowMs - ms;
  // A day alone means its beginning.
  const time = text.replace(/^(?:today|yesterday|\d{4}-\d\d-\d\d)$/i, "$& 0:00");
  const found = readPastTime(time, { nowMs, zone: new Intl.DateTimeFormat().resolvedOptions().timeZone });
  if ("problem" in found) throw new InvalidArgumentError(`${found.problem}. A duration such as 1h works, too`);
  return found.atMs;
}
