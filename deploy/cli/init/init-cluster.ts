/**
 * Creates what a cluster lacks: the secret, the vault, and the configuration with the vault's id, in this order. Never
 * changes what exists. It checks everything before it creates anything, and the next run completes an interrupted one:
 * the vault's identity is created at most once, and its id is written to the configuration only after that. If the
 * configuration already has an id, it never creates a vault, because the existing one may just not be mounted.
 */
import { existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import type { Config, SecretSource } from "../../../shared/config/settings/config.ts";
import { createFile, createFolder } from "../../../shared/live-config/durable-file.ts";
import { loadConfig, toConfig } from "../../../shared/config/load-config.ts";
import { lockConfig, type ConfigLock } from "../../../shared/live-config/lock-config.ts";
import { parseConfig } from "../../../shared/config/parse-config.ts";
import { readSecret } from "../../../shared/config/read-secret.ts";
import type { Env } from "../../../shared/config/env-substitution.ts";
import { editConfig, editText, setKey } from "../../../shared/live-config/write-config.ts";
import { failingAs } from "../../../shared/errors.ts";
import type { VaultId } from "../../../shared/ids.ts";
import { placeLabel } from "../../../shared/vault/vault-place.ts";
import { inspectVault, makeVault, type FoundVault, type VaultTools } from "./init-vault.ts";

export interface InitOptions extends VaultTools {
  /** Path of `hotspare.yaml`. */
  readonly file: string;
  /** Text of a new configuration, without `vault.id`. */
  readonly template: string;
  readonly env: Env;
  /** Waits some seconds for members that have all they need to start. */
  readonly awaitsMembers?: boolean;
}

export interface Initialised {
  /** The present configuration. */
  readonly config: Config;
  /** `null`: the members of the vault must be started first. */
  readonly vaultId: VaultId | null;
  /** What was created, one line each; empty if nothing was missing. */
  readonly made: readonly string[];
}

const SECRET_BYTES = 32;
/** What a new secret means for a cluster that may exist. */
export const ANOTHER_SECRET =
  "a new one: copy this file to every machine of the cluster. If one of them has a secret, copy that one here instead, because machines with different secrets reject each other";
const PRIVATE_FILE = 0o600;
const PRIVATE_FOLDER = 0o700;
const SHARED_FILE = 0o644;
const SHARED_FOLDER = 0o755;

/** Returns what `initCluster` would create, one line each. Changes nothing. @throws {HotspareError} as `initCluster`. */
export async function missingParts(options: InitOptions): Promise<readonly string[]> {
  const found = await inspect(options);
  return [
    ...(found.secretMissing === null ? [] : [describeSecret(found.secretMissing, found)]),
    ...(found.vault === "none" ? [`the vault ${placeLabel(found.config.vault.directory)}`] : []),
    ...(found.isNew ? [`the configuration ${found.config.file}`] : []),
    ...(!found.isNew && found.config.vault.id === null ? [`the vault's id in ${found.config.file}`] : []),
  ];
}

/**
 * Holds the configuration's lock meanwhile.
 * @throws {HotspareError} HS_CONFIG_…, HS_SECRET_…, HS_VAULT_…. Everything created before stays, and the next run uses
 * it.
 */
export async function initCluster(options: InitOptions): Promise<Initialised> {
  const file = resolve(options.file);
  failingAs("HS_CONFIG_UNWRITABLE", { file }, () => createFolder(dirname(file), SHARED_FOLDER));
  const lock = await lockConfig(file);
  try {
    const made = await missingParts(options);
    const found = await inspect(options);
    const vaultId = made.length > 0 ? await make(options, found, lock) : idOf(found);
    return { config: loadConfig(file, options.env), vaultId, made };
  } finally {
    await lock.release();
  }
}

interface Found {
  readonly config: Config;
  readonly isNew: boolean;
  /** The file to create; `null` if it exists, or a variable is used. */
  readonly secretMissing: string | null;
  readonly vault: FoundVault;
}

async function inspect(options: InitOptions): Promise<Found> {
  const file = resolve(options.file);
  const isNew = !existsSync(file);
  const config = isNew ? toConfig(parseConfig(options.template, file, options.env)) : loadConfig(file, options.env);
  const secretMissing = missingSecret(config.secret, options.env);
  const mayStart = options.awaitsMembers === true && !isNew && secretMissing === null;
  return { config, isNew, secretMissing, vault: await inspectVault(config, options, mayStart) };
}

const idOf = ({ vault }: Found): VaultId | null => (typeof vault === "object" ? vault.id : null);

async function make(options: InitOptions, found: Found, lock: ConfigLock): Promise<VaultId | null> {
  const { config, isNew, secretMissing, vault } = found;
  if (secretMissing !== null) makeSecret(secretMissing, options);
  const id = vault === "none" ? await makeVault(config, options) : idOf(found);
  // The members of a vault know its id.
  const writtenId = config.vault.members.length > 0 ? null : id;
  if (isNew) makeConfig(config.file, options.template, writtenId);
  else if (config.vault.id === null && writtenId !== null) {
    editConfig(config.file, options.env, lock, (document) => setKey(document, ["vault", "id"], writtenId));
  }
  return id;
}

/** Checks that an existing secret is valid, because it is never replaced. */
function missingSecret(secret: SecretSource, env: Env): string | null {
  if ("file" in secret && !existsSync(secret.file)) return secret.file;
  readSecret(secret, env);
  return null;
}

/** Does not replace a symbolic link to a missing file. */
function makeSecret(file: string, { random, env }: InitOptions): void {
  const text = `${random.bytes(SECRET_BYTES).toString("hex")}\n`;
  failingAs("HS_SECRET_UNWRITABLE", { file }, () => {
    createFolder(dirname(file), PRIVATE_FOLDER);
    createFile(file, { text, mode: PRIVATE_FILE });
  });
  readSecret({ file }, env);
}

function makeConfig(file: string, template: string, id: VaultId | null): void {
  const text = id === null ? template : editText(template, (document) => setKey(document, ["vault", "id"], id));
  failingAs("HS_CONFIG_UNWRITABLE", { file }, () => createFile(file, { text, mode: SHARED_FILE }));
}

/** If the cluster exists, other machines have the secret already. */
function describeSecret(file: string, { config: { vault }, vault: found }: Found): string {
  const isNew = found === "none" && vault.id === null && vault.members.length === 0;
  return isNew ? `the secret ${file}` : `the secret ${file} (${ANOTHER_SECRET})`;
}
