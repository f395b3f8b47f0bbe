/**
 * `hotspare dashboard`: prints a link that opens the page of a proxy on this machine, signed in. Where no cluster exists,
 * it serves the page that creates one.
 */
import { existsSync } from "node:fs";
import type { Command } from "commander";
import { Type } from "typebox";
import { loadConfig } from "../../../shared/config/load-config.ts";
import { readSecret } from "../../../shared/config/read-secret.ts";
import type { Config, ProxyConfig } from "../../../shared/config/settings/config.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { formatAddress } from "../../../shared/net/address.ts";
import { KeyRing } from "../../../shared/signature/key-ring.ts";
import { ACTIONS_PATH } from "../../admin/person.ts";
import { LINK_MS, SESSION_MS, writePass } from "../../admin/session.ts";
import { askJson } from "../cluster/ask-json.ts";
import { dialledProxies } from "../cluster/dialled-proxies.ts";
import { openCommandNetworks } from "../cluster/command-networks.ts";
import { currentOperator } from "../cluster/current-operator.ts";
import { withConfig, withExample, type CommandContext, type ConfigOption } from "../terminal/command.ts";
import { onStopSignals } from "../terminal/stop-signals.ts";

interface DashboardOptions extends ConfigOption {
  readonly proxy?: string;
  readonly token?: true;
}

const ANSWER_MS = 2000;

export function dashboardCommand(command: Command, context: CommandContext): void {
  command
    .description(
      "Prints a link to the page of a proxy on this machine. A person who opens it within two minutes may operate the cluster from there for twelve hours. Without a configuration it serves a page on which you create a cluster.",
    )
    .option("--proxy <proxy>", "the page of this proxy; default: the first that answers here")
    .option("--token", "print a token for the admin API instead, which works for twelve hours");
  withExample(withConfig(command, context), "hotspare dashboard").action(async (options: DashboardOptions) => {
    const { config: file, token } = options;
    if (!existsSync(file) && token === undefined) return await createCluster(file, context);
    const config = loadConfig(file, context.env);
    const { clock, env, print } = context;
    const keys = new KeyRing(readSecret(config.secret, env), clock);
    const by = currentOperator(env);
    const nowMs = clock.wallMs();
    if (token) return print(writePass(keys.signing, { use: "session", by, token: null, untilMs: nowMs + SESSION_MS }));
    const { admin } = await answeringProxy(config, options, context);
    const scheme = config.tls.admin === null ? "http" : "https";
    const pass = writePass(keys.signing, { use: "link", by, token: null, untilMs: nowMs + LINK_MS });
    print(`${scheme}://${formatAddress(admin)}${ACTIONS_PATH}sign-in?key=${pass}`);
  });
}

/** Ends when the person has created a cluster, or with Ctrl-C. */
async function createCluster(file: string, context: CommandContext): Promise<void> {
  const { serveCreatePage } = await import("../../admin/create-cluster.ts");
  const { url, ended, stop } = await serveCreatePage({ file, context });
  const { promise: stopped, resolve } = Promise.withResolvers<void>();
  const end = (): void => void stop().then(resolve);
  const signals = onStopSignals(context.clock, { stop: end, abort: end });
  context.warn(`There is no ${file} yet. Open this page to create a cluster; Ctrl-C ends it:`);
  context.print(url);
  await Promise.race([ended, stopped]);
  signals.end();
}

/** @throws {HotspareError} HS_USAGE for an unknown proxy, HS_UNREACHABLE if none answers on this machine. */
async function answeringProxy(
  config: Config,
  { proxy }: DashboardOptions,
  context: CommandContext,
): Promise<ProxyConfig> {
  const wanted = dialledProxies(config).filter(({ id }) => proxy === undefined || id === proxy);
  if (wanted.length === 0) {
    const known = config.proxies.map(({ id }) => id).join(", ");
    throw new HotspareError("HS_USAGE", { reason: `${config.file} has no proxy ${proxy ?? ""}; it has ${known}` });
  }
  const { sockets } = await openCommandNetworks(config, ["admin"], context);
  const asking = { path: "/live", sockets: sockets.admin, clock: context.clock, timeoutMs: ANSWER_MS };
  const answers = await Promise.all(wanted.map(({ admin: address }) => askJson({ ...asking, address }, Live)));
  const found = wanted.find((_, at) => answers[at]?.body !== null);
  if (found !== undefined) return found;
  const address = wanted.map(({ admin }) => formatAddress(admin)).join(", ");
  const reason = "start a proxy on this machine first";
  throw new HotspareError("HS_UNREACHABLE", { what: wanted.map(({ id }) => id).join(", "), address, reason });
}

const Live = Type.Object({ live: Type.Boolean() });
