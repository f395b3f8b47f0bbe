/**
 * The page on which a person creates a cluster, before there is a proxy that could serve a page. Only this machine can
 * reach it, and only with the address that the command prints.
 */
import { existsSync } from "node:fs";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { basename, dirname, resolve } from "node:path";
import { toConfig } from "../../shared/config/load-config.ts";
import { parseConfig } from "../../shared/config/parse-config.ts";
import type { Config } from "../../shared/config/settings/config.ts";
import { isHotspareError, reasonOf, misused } from "../../shared/errors.ts";
import { formatAddress, isLoopback } from "../../shared/net/address.ts";
import { closeNodeServer, nodeServer, type NodeRequest, type Reply } from "../../shared/wire/transport/node-server.ts";
import { answerFile } from "../../proxy/admin/page/answer-page.ts";
import { checkPorts } from "../cli/init/check-ports.ts";
import { withApp } from "../cli/init/chosen-app.ts";
import { initCluster, missingParts } from "../cli/init/init-cluster.ts";
import { QUESTIONS, wantedCluster, type ClusterAnswers } from "../cli/init/init-questions.ts";
import type { CommandContext } from "../cli/terminal/command.ts";
import { createdPage, formPage, planPage, refusalPage } from "./action-page.ts";
import { commandLine } from "../cli/terminal/command-line.ts";
import type { Field } from "../cli/cluster/operation.ts";
import type { Fields } from "./operation.ts";
import { fieldsIn, readFields } from "./request-body.ts";

const FILLED = "filled";
/** Time for the browser to load the style of the last page. */
const LAST_PAGE_MS = 5000;

export interface CreateOptions {
  /** Path of the new configuration. */
  readonly file: string;
  readonly context: CommandContext;
}

export interface CreatePage {
  readonly url: string;
  /** Resolves when a cluster was created and the page is closed. */
  readonly ended: Promise<void>;
  readonly stop: () => Promise<void>;
}

export async function serveCreatePage(options: CreateOptions): Promise<CreatePage> {
  const { clock, random } = options.context;
  const base = `/${random.bytes(16).toString("hex")}/`;
  const { promise: created, resolve: onCreated } = Promise.withResolvers<void>();
  const answer = async (asked: NodeRequest): Promise<Reply | null> =>
    asked.path === base ? await answerCreation(asked, { ...options, base, onCreated }) : await answerFile(asked.path);
  const server = nodeServer({ messages: null, get: answer, post: answer });
  await listen(server);
  const stop = (): Promise<void> => closeNodeServer(server);
  const { port } = server.address() as AddressInfo;
  const later = new Promise<void>((resolve) => void created.then(() => clock.after(LAST_PAGE_MS, resolve)));
  return { url: `http://127.0.0.1:${port}${base}`, ended: later.then(stop), stop };
}

const listen = (server: Server): Promise<void> =>
  new Promise((resolve, reject) => server.once("error", reject).listen(0, "127.0.0.1", resolve));

function nodesText({ hosts, proxies }: Config): readonly string[] {
  const clients = proxies.map(({ listen }) => formatAddress(listen)).join(" and ");
  const nodes = hosts.map(({ id, listen }) => `${id} at ${formatAddress(listen)}`).join(", ");
  return [`Hosts: ${nodes}.`, ...(proxies.length === 0 ? [] : [`Clients connect to ${clients}.`])];
}

async function takenPorts(config: Config): Promise<string | null> {
  try {
    await checkPorts(config, "");
    return null;
  } catch (error) {
    return reasonOf(error);
  }
}

interface Creation extends CreateOptions {
  readonly base: string;
  readonly onCreated: () => void;
}

const page = (status: number, text: string): Reply => ({
  status,
  type: "text/html; charset=utf-8",
  text,
  headers: {
    "content-security-policy": "default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'",
    "referrer-policy": "no-referrer",
  },
});

async function answerCreation({ request, query }: NodeRequest, creation: Creation): Promise<Reply> {
  const { base, context, file, onCreated } = creation;
  const given = new Map(request.method === "POST" ? await readFields(request) : fieldsIn(query));
  const isFilled = given.delete(FILLED);
  const form = (error: Error | null): Reply =>
    page(
      error === null ? 200 : 400,
      formPage({
        operation: { title: "Create a cluster", fields: FIELDS },
        fields: given,
        path: base,
        filled: FILLED,
        home: base,
        error,
      }),
    );
  if (request.method !== "POST" && !isFilled) return form(null);
  if (existsSync(file))
    return page(409, refusalPage(`${file} exists already. Start its cluster: ${startCommand(file)}`));
  try {
    const { template, token } = clusterIn(given, creation);
    const options = { env: context.env, random: context.random, clock: context.clock, file, template };
    if (request.method !== "POST") {
      const draft = toConfig(parseConfig(template, file, context.env));
      const effects = [...nodesText(draft), ...(await missingParts(options)).map((part) => `Creates ${part}.`)];
      const taken = await takenPorts(draft);
      const plan = {
        question: `Create cluster ${given.get("cluster") || QUESTIONS.cluster.usual(true)}?`,
        effects: [...effects, ...(taken === null ? [] : [`Before you start it, free these addresses. ${taken}`])],
        button: "Create the cluster",
        command: "",
        to: null,
        hosts: [],
      };
      return page(
        200,
        planPage({ plan, operation: { withoutReason: true }, fields: given, path: base, home: base, hidden: {} }),
      );
    }
    await initCluster(options);
    onCreated();
    return page(200, createdPage(startCommand(file), token));
  } catch (error) {
    if (!isHotspareError(error)) throw error;
    return form(error);
  }
}

/** `up` starts the cluster of a folder, whose configuration has the usual name. */
const startCommand = (file: string): string =>
  basename(file) === "hotspare.yaml"
    ? commandLine("hotspare", "up", "--folder", dirname(resolve(file)))
    : commandLine("hotspare", "config", "check", "--config", file);

const FIELDS: readonly Field[] = [
  ...Object.entries(QUESTIONS).map(([name, { text, usual }]) => ({ name, label: text, example: usual(true) })),
  {
    name: "app",
    label: "Application: a module or a package; default: spaces of documents and files",
    example: "./app.ts",
  },
];

/** An empty field has its default. @throws {HotspareError} HS_USAGE, HS_APP_INVALID. */
function clusterIn(given: Fields, { file, context }: Creation): ReturnType<typeof wantedCluster> {
  const address = readAnswer("address", given, true);
  const alone = isLoopback(address);
  const answers: ClusterAnswers = {
    cluster: readAnswer("cluster", given, alone),
    vault: readAnswer("vault", given, alone),
    address,
    hosts: readAnswer("hosts", given, alone),
    proxies: readAnswer("proxies", given, alone),
  };
  const { template, token } = wantedCluster(answers, context.random);
  const app = (given.get("app") ?? "").trim();
  return { template: withApp(template, app === "" ? undefined : app, file), token };
}

function readAnswer<Name extends keyof ClusterAnswers>(
  name: Name,
  given: Fields,
  alone: boolean,
): ClusterAnswers[Name] {
  const { text, usual, check } = QUESTIONS[name];
  const typed = (given.get(name) ?? "").trim();
  const value = check.parse(typed === "" ? usual(alone) : typed);
  if (value === undefined) throw misused(`${text}: found ${typed}, expected ${check.accepted}`);
  return value;
}
