/**
 * Prepares the folder of a local cluster: uses an existing one with its data, or creates it. Before it creates or
 * starts anything, it checks the configuration, the ports, and whether the vault is the right one and writable.
 */
import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { isAbsolute, join, resolve } from "node:path";
import { sleep } from "../../../shared/clock.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { loadConfig, toConfig } from "../../../shared/config/load-config.ts";
import { parseConfig } from "../../../shared/config/parse-config.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { replaceFile } from "../../../shared/live-config/durable-file.ts";
import { checkServerFolder } from "../../../shared/vault/data-folder.ts";
import { requireOwnVault } from "../../../shared/formats/vault-home.ts";
import { clusterFileName } from "../../../shared/vault/layout.ts";
import { probeVault } from "../../../shared/vault/probe-vault.ts";
import type { CommandContext } from "../terminal/command.ts";
import {
  missingModules,
  requireApart,
  requireApp,
  requireServer,
  withApp,
  withServer,
  type ServerOptions,
} from "../init/chosen-app.ts";
import { patternRoutes } from "../pool/new-pool.ts";
import { correctedServer, serverForApp, writeCorrection } from "../init/corrected-server.ts";
import { initCluster, type Initialised, type InitOptions } from "../init/init-cluster.ts";
import { DEFAULT_PORTS, localClusterText, portBlock } from "../init/local-cluster.ts";
import { withVault } from "../vault-reader/open-vault.ts";
import { checkPorts } from "../init/check-ports.ts";
import { requireOwnProject } from "./copied-project.ts";
import {
  hasFiles,
  refuseEarlierData,
  refuseOtherData,
  refuseServerData,
  withoutVault,
  withRest,
} from "./damaged-folder.ts";
import { requireSpaces } from "./load.ts";
import { nodesToStart } from "./nodes-to-start.ts";
import { lockServerData } from "./server-data-lock.ts";
import { watchedFolders } from "./watch/watched-files.ts";

const MEMBER_TRIES = 100;
const MEMBER_TRY_MS = 200;

export interface FolderOptions {
  readonly folder: string;
  /** First port of the block for a new cluster. */
  readonly port?: number;
  /** In place of spaces, for a cluster that is made now: a path from the working folder, or a package. */
  readonly app?: string;
  /** Whether the cluster gets the load of the demonstration. */
  readonly load?: true;
  /** Whether the application starts anew after each change. */
  readonly watch?: true;
}

type NewCluster = FolderOptions & ServerOptions;

/** Where `hotspare up` makes a cluster. */
const USUAL = "./hotspare-data";

/**
 * Returns the folder of the cluster that a person means who names none: one that `up` has made here, or the one of the working folder, which
 * the other commands use. A new cluster would lack its data.
 */
export function usualFolder({ port, app, run }: Omit<NewCluster, "folder">, env: NodeJS.ProcessEnv): string {
  const here = resolve("hotspare.yaml");
  if (!existsSync(here) || port !== undefined || run !== undefined) return USUAL;
  if (app === undefined) return existsSync(join(USUAL, "hotspare.yaml")) ? USUAL : ".";
  const apps = loadConfig(here, env).pools.map((pool) => pool.app);
  // The application may have a new name. `up` then says to correct the configuration.
  const isGone = (path: string): boolean => isAbsolute(path) && !existsSync(path);
  const isRenamed = apps.some(isGone) && !existsSync(join(USUAL, "hotspare.yaml"));
  return isRenamed || apps.includes(resolve(app)) || apps.includes(app) ? "." : USUAL;
}

export interface PreparedFolder {
  readonly config: Config;
  /** The nodes to start. */
  readonly chosen: Pick<Config, "hosts" | "proxies">;
  /** Messages for the user about the preparation, one line each. */
  readonly notes: readonly string[];
}

/** @throws {HotspareError} HS_APP_INVALID, HS_CONFIG_…, HS_DATA_…, HS_PORT_TAKEN, HS_SECRET_…, HS_USAGE, HS_VAULT_… */
export async function prepareFolder(options: NewCluster, context: CommandContext): Promise<PreparedFolder> {
  const { env, clock, random } = context;
  const file = resolve(options.folder, "hotspare.yaml");
  const isNew = !existsSync(file);
  const isOwnFolder = !existsSync(options.folder);
  const replaced = isNew ? null : serverForApp(loadConfig(file, env), options);
  const isNewPool = isNew || replaced !== null;
  if (isNewPool) requireApart(options, options.folder);
  const ports = options.port === undefined ? DEFAULT_PORTS : portBlock(options.port);
  const template = withServer(
    withApp(localClusterText(ports), isNew ? options.app : undefined, file),
    isNew ? options : {},
    file,
  );
  const planned = isNewPool ? toConfig(parseConfig(replaced ?? template, file, env)) : loadConfig(file, env);
  requireOwnProject(planned);
  for (const { data } of planned.pools) if (data !== null) checkServerFolder(data);
  requireApp(planned, options.app);
  const corrected = isNewPool ? null : correctedServer(planned, options);
  if (corrected === null) requireServer(planned, options);
  refuseOtherData(planned);
  if (options.load) requireSpaces(planned);
  if (options.watch && watchedFolders(planned).length === 0)
    throw new HotspareError("HS_USAGE", { reason: "--watch needs an application: add --app or --run" });
  const isKnown = existsSync(join(planned.vault.directory, clusterFileName));
  // The rest of a vault has an error of its own.
  if (isNew && !hasFiles(planned.vault.directory)) refuseEarlierData(planned);
  if (isNew && options.run === undefined) refuseServerData(planned);
  const { notes: omitted, ...chosen } = await nodesToStart(planned, clock);
  lockServerData(planned, isNewPool ? "name another folder with --data" : `write another folder into ${file}`);
  await checkPorts(chosen, isNew ? "Choose another block with --port" : portsIn(planned));
  // Only now: the cluster does not run.
  const rewritten = corrected === null ? [] : [await writeCorrection(file, corrected, env)];
  if (replaced !== null) {
    replaceFile(file, replaced, () => undefined);
    rewritten.push(`wrote the server into ${file}, because its application has never served`);
  }
  // First, because a run that is interrupted later leaves a cluster, whose next run makes no data.
  const made = isNewPool ? madeData(options) : [];
  const secret = notesOnSecret(planned);
  const { config } = await initialised({ file, template, env, random, clock }).catch((error: unknown) => {
    throw withoutVault(isNew ? withRest(error, planned) : error, planned);
  });
  // It usually lies in a project, and has the secret and all data.
  if (isOwnFolder) writeFileSync(join(options.folder, ".gitignore"), "*\n");
  await withVault(config, { clock }, async (place) => {
    for (const self of chosen.hosts) await requireOwnVault({ ...place, config, self });
    await probeVault(place, random);
  });
  return {
    config,
    chosen,
    notes: isNew
      ? [
          `${isKnown ? "wrote a new hotspare.yaml for the" : "created a new"} cluster in ${resolve(options.folder)}`,
          ...made,
          ...notesOnOther(file),
        ]
      : [
          ...notesOn(planned, options),
          ...rewritten,
          ...secret,
          ...made,
          ...missingModules(config),
          ...patternRoutes(config.pools),
          ...notesOnOther(file),
          ...omitted,
        ],
  };
}

/** @throws {HotspareError} HS_PORT_TAKEN, usually because the cluster runs already. */
export async function requireStopped(config: Config, { clock }: CommandContext): Promise<void> {
  await checkPorts(await nodesToStart(config, clock), portsIn(config));
}

const portsIn = ({ file }: Config): string => `Its ports are in ${file}`;

/** The members of the vault have just been started. */
async function initialised(options: InitOptions): Promise<Initialised> {
  for (let tries = 1; ; tries += 1) {
    const found = await initCluster(options);
    if (found.vaultId !== null || tries === MEMBER_TRIES) return found;
    await sleep(options.clock, MEMBER_TRY_MS);
  }
}

/** A new server makes its own data. */
function madeData({ data }: ServerOptions): readonly string[] {
  if (data === undefined || existsSync(data)) return [];
  mkdirSync(data, { recursive: true });
  return [`created the folder ${resolve(data)}, because there was none`];
}

/** Call it before `initCluster`, which makes a secret that is missing. */
const notesOnSecret = ({ secret }: Config): readonly string[] =>
  "file" in secret && !existsSync(secret.file)
    ? [`created the secret ${secret.file}, because there was none. Nodes that have another secret reject this one`]
    : [];

/** A person may have wanted the cluster of the working folder, because other commands use that one. */
function notesOnOther(file: string): readonly string[] {
  const here = resolve("hotspare.yaml");
  if (here === file || !existsSync(here)) return [];
  return [`${here} is another cluster, which other commands use here. To start it: hotspare up --folder .`];
}

function notesOn(config: Config, { port, folder }: FolderOptions): readonly string[] {
  const found = `found the cluster in ${resolve(folder)}`;
  if (port === undefined || config.proxies[0]?.listen.port === port) return [found];
  return [found, `--port ${port} is ignored, because ${config.file} contains the ports`];
}
