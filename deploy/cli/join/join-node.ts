/**
 * Turns this machine into a node: requests configuration and secret, checks everything, writes both files, and
 * registers the node. It writes nothing before all checks have passed. It keeps an existing file with the same contents
 * and rejects a different one. So an interrupted join can be repeated with another token.
 */
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import type { Config } from "../../../shared/config/settings/config.ts";
import { createFile, createFolder } from "../../../shared/live-config/durable-file.ts";
import { loadConfig, toConfig } from "../../../shared/config/load-config.ts";
import { lockConfig, type ConfigLock } from "../../../shared/live-config/lock-config.ts";
import { parseConfig } from "../../../shared/config/parse-config.ts";
import { readSecretEntries } from "../../../shared/config/read-secret.ts";
import { parseSecretText, type SecretEntries } from "../../../shared/config/secret-text.ts";
import { editConfig, editText } from "../../../shared/live-config/write-config.ts";
import { editMembership } from "../../../shared/live-config/write-membership.ts";
import { HotspareError, isHotspareError, failingAs } from "../../../shared/errors.ts";
import type { Decisions } from "../../../shared/formats/revisions/decisions.ts";
import { checkVaultIdentity } from "../../../shared/vault/vault-identity.ts";
import { ThreadedVault } from "../../../shared/vault/open/threaded-vault.ts";
import { formatMembersPlace, isOnMembers, parseMembersPlace } from "../../../shared/vault/members-place.ts";
import { probeVault } from "../../../shared/vault/probe-vault.ts";
import type { JoinBundle } from "../../../shared/wire/join-messages.ts";
import { unreachableError, type ClusterClient, type ClusterSnapshot } from "../cluster/cluster-client.ts";
import type { CommandContext } from "../terminal/command.ts";
import { withVault } from "../vault-reader/open-vault.ts";
import { requestJoinBundle, type JoinBundleRequest } from "./request-join-bundle.ts";
import type { NewNode } from "./new-node.ts";
import { withClient } from "../cluster/with-client.ts";

export interface JoinOptions extends Omit<JoinBundleRequest, "newcomer"> {
  readonly newcomer: NewNode;
  /** Absolute path of the new configuration. */
  readonly file: string;
  /** Called at the beginning of each step. */
  readonly onStep: (step: string) => void;
}

export interface JoinResult {
  readonly config: Config;
  /** What was created, one line each. */
  readonly made: readonly string[];
  /** Number of the revision that added the node. */
  readonly revision: number;
}

const PRIVATE_FILE = 0o600;
const PRIVATE_FOLDER = 0o700;
const SHARED_FILE = 0o644;
const SHARED_FOLDER = 0o755;
/** Number of attempts to register the node, because several machines may join at once. */
const DECISIONS = 10;

/** Checks everything possible before the token is used. @throws {HotspareError} HS_CONFIG_…, HS_VAULT_…. */
export async function preflight(options: Omit<JoinOptions, "onStep">, { env, clock }: CommandContext): Promise<void> {
  const { file, newcomer, token } = options;
  const present = existsSync(file) ? loadConfig(file, env) : null;
  if (present !== null && present.cluster !== token.cluster)
    throw occupied(file, `it belongs to the cluster ${present.cluster}`);
  if (present !== null && ![...present.hosts, ...present.proxies].some(({ id }) => id === newcomer.id))
    requireOwn(file);
  const directory = newcomer.host?.vault ?? null;
  if (directory === null) return;
  const vault = new ThreadedVault({ directory, clock });
  try {
    const found = await checkVaultIdentity({ vault, directory }, null).catch(unlessEncrypted);
    if (found === null || found.cluster === token.cluster) return;
    const reason = `it belongs to the cluster ${found.cluster}, but the token is for ${token.cluster}`;
    throw new HotspareError("HS_VAULT_UNSUITABLE", { directory, reason });
  } finally {
    await vault.close();
  }
}

/** A new version of the file keeps its owner, and only root can give a file away. */
function requireOwn(file: string): void {
  const user = process.geteuid?.() ?? 0;
  if (user === 0 || statSync(file).uid === user) return;
  throw occupied(
    file,
    "it belongs to another user. Delete it, because join fetches the file, or give it to this user with chown",
  );
}

/** The key of the vault comes with the secret, and `tryVault` uses both. */
function unlessEncrypted(error: unknown): null {
  if (isHotspareError(error) && error.code === "HS_VAULT_KEY") return null;
  throw error;
}

/** @throws {HotspareError} any error of its steps. */
export async function joinCluster(options: JoinOptions, context: CommandContext): Promise<JoinResult> {
  const { file, newcomer, onStep } = options;
  await preflight(options, context);
  onStep(`asking ${options.token.host} for the configuration and the secret`);
  const welcome = await requestJoinBundle({ ...options, newcomer: newcomer.id }, context);
  const config = configIn(welcome.configuration, file, context);
  const secret = secretIn(welcome, config, context);
  const keys = secret.map(({ bytes }) => bytes);
  return await withClient(
    config,
    context,
    async (client) => {
      onStep("asking the hosts for the operators' decisions");
      const snapshot = await answered(client);
      const text = withNewNode(welcome.configuration, config, options, snapshot.decisions, context);
      onStep("testing the vault");
      await tryVault({ draft: newcomer.draft(config, snapshot.decisions), newcomer, welcome }, context);
      const made = await writeFiles({ ...options, config, secret, welcome, text, snapshot }, context);
      onStep(`registering ${newcomer.id}`);
      const { revision } = await register(client, newcomer, snapshot);
      return { config: loadConfig(file, context.env), made, revision };
    },
    keys,
  ).catch((error: unknown) => {
    context.warn("the token is used up: for another attempt, run hotspare invite again");
    throw error;
  });
}

const configIn = (text: string, file: string, { env }: CommandContext): Config =>
  toConfig(parseConfig(text, file, env));

/** If that host has the secret in a variable, this machine needs it in the same variable. */
function secretIn({ secret }: JoinBundle, config: Config, { env }: CommandContext): SecretEntries {
  return secret === null || "env" in config.secret ? readSecretEntries(config.secret, env) : parseSecretText(secret);
}

async function answered(client: ClusterClient): Promise<ClusterSnapshot> {
  const snapshot = await client.snapshot();
  if (snapshot.hosts.every(({ report }) => report === null)) throw unreachableError(snapshot.hosts);
  return snapshot;
}

/** @throws {HotspareError} HS_CONFIG_INVALID, HS_DECISION_REFUSED if the node conflicts with others. */
function withNewNode(
  text: string,
  config: Config,
  { newcomer, file }: JoinOptions,
  decisions: Decisions,
  context: CommandContext,
): string {
  const draft = newcomer.draft(config, decisions);
  const after = editText(text, (document) => editMembership(document, config, draft));
  try {
    configIn(after, file, context);
    return after;
  } catch (error) {
    if (!isHotspareError(error) || error.code !== "HS_CONFIG_INVALID") throw error;
    // The line of that error is in a file that this machine does not have yet.
    const { details } = error;
    const [key, found, accepted] = [String(details["key"]), String(details["found"]), String(details["accepted"])];
    const message = `${newcomer.id} does not fit into the cluster: found ${found}, expected ${accepted}`;
    throw new HotspareError(error.code, { file, line: 0, key, found, accepted }, { message, cause: error });
  }
}

interface Trying {
  readonly draft: Config;
  readonly newcomer: NewNode;
  readonly welcome: JoinBundle;
}

/** The secret, to which members answer, and the key of the vault are not on this machine yet. */
async function tryVault({ draft, newcomer, welcome }: Trying, { clock, random }: CommandContext): Promise<void> {
  const { host } = newcomer;
  if (host === null) return;
  const folder = mkdtempSync(join(tmpdir(), "hotspare-join-"));
  const fileWith = (name: string, text: string): string => {
    const file = join(folder, name);
    createFile(file, { text, mode: PRIVATE_FILE });
    return file;
  };
  try {
    const { secret, vaultKey } = welcome;
    let { directory, key } = draft.vault;
    if (secret !== null && isOnMembers(directory))
      directory = formatMembersPlace({ ...parseMembersPlace(directory), secret: { file: fileWith("secret", secret) } });
    if (vaultKey !== undefined) key = fileWith("key", vaultKey);
    const config = { ...draft, vault: { ...draft.vault, directory, key } };
    await withVault(config, { host: host.id, clock }, (open) => probeVault(open, random));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

interface FilesToWrite extends JoinOptions {
  readonly config: Config;
  readonly secret: SecretEntries;
  readonly welcome: JoinBundle;
  readonly text: string;
  readonly snapshot: ClusterSnapshot;
}

/** Writes the secret first, so that an existing configuration shows that everything before it exists. */
async function writeFiles(writing: FilesToWrite, context: CommandContext): Promise<readonly string[]> {
  const { file } = writing;
  failingAs("HS_CONFIG_UNWRITABLE", { file }, () => createFolder(dirname(file), SHARED_FOLDER));
  const lock = await lockConfig(file);
  try {
    refuseOther(writing, context);
    return [...writeSecret(writing, context), ...writeVaultKey(writing), ...writeConfig(writing, context, lock)];
  } finally {
    await lock.release();
  }
}

function refuseOther({ file, config }: FilesToWrite, { env }: CommandContext): void {
  if (!existsSync(file)) return;
  const { cluster, vault } = loadConfig(file, env);
  if (cluster !== config.cluster || vault.id !== config.vault.id)
    throw occupied(file, `it belongs to the cluster ${cluster}, with the vault ${vault.id}`);
}

function writeSecret({ config, welcome, secret }: FilesToWrite, { env }: CommandContext): readonly string[] {
  if ("env" in config.secret || welcome.secret === null) return [];
  const { file } = config.secret;
  const { secret: text } = welcome;
  const made = failingAs("HS_SECRET_UNWRITABLE", { file }, () => {
    createFolder(dirname(file), PRIVATE_FOLDER);
    return createFile(file, { text, mode: PRIVATE_FILE });
  });
  if (made) return [`the secret ${file}`];
  const [signing] = secret;
  if (readSecretEntries({ file }, env).some(({ bytes }) => bytes.equals(signing.bytes))) return [];
  throw new HotspareError("HS_SECRET_UNWRITABLE", { file, reason: "it already exists with another key" });
}

/** A proxy needs no key, because it does not read the vault. */
function writeVaultKey({ config, newcomer, welcome: { vaultKey: text } }: FilesToWrite): readonly string[] {
  const { key: file } = config.vault;
  if (file === null || text === undefined || newcomer.host === null) return [];
  const made = failingAs("HS_SECRET_UNWRITABLE", { file }, () => {
    createFolder(dirname(file), PRIVATE_FOLDER);
    return createFile(file, { text, mode: PRIVATE_FILE });
  });
  if (made) return [`the key of the vault ${file}`];
  if (readFileSync(file, "utf8") === text) return [];
  throw new HotspareError("HS_SECRET_UNWRITABLE", { file, reason: "it already exists with another key" });
}

function writeConfig({ file, text, newcomer, snapshot }: FilesToWrite, context: CommandContext, lock: ConfigLock) {
  const { env } = context;
  const made = failingAs("HS_CONFIG_UNWRITABLE", { file }, () => createFile(file, { text, mode: SHARED_FILE }));
  if (made) return [`the configuration ${file}`];
  const own = loadConfig(file, env);
  const draft = newcomer.draft(own, snapshot.decisions);
  if (nodesOf(own) === nodesOf(draft)) return [];
  editConfig(file, env, lock, (document) => editMembership(document, own, draft));
  return [`the entry of ${newcomer.id} in ${file}`];
}

const nodesOf = ({ hosts, proxies }: Config): string => [...hosts, ...proxies].map(({ id }) => id).join(" ");

async function register(client: ClusterClient, newcomer: NewNode, first: ClusterSnapshot): Promise<Decisions> {
  let snapshot = first;
  for (let tries = 1; ; tries += 1) {
    try {
      const change = { type: "add", node: newcomer.registration } as const;
      return (await client.decide(change, "hotspare join", snapshot)).decisions;
    } catch (error) {
      if (!isHotspareError(error) || error.code !== "HS_DECISION_CONFLICT" || tries >= DECISIONS) throw error;
      snapshot = await answered(client);
    }
  }
}

const occupied = (file: string, reason: string): HotspareError =>
  new HotspareError("HS_CONFIG_UNWRITABLE", { file, reason: `${reason}. Nothing was overwritten` });
