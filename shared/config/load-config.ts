/**
 * Builds the effective configuration from `hotspare.yaml`: reads and checks the file, fills in every default, resolves
 * units and paths. Fails with HS_CONFIG_UNREADABLE or HS_CONFIG_INVALID, and never returns a partly valid
 * configuration.
 */
import { existsSync, readFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { basename, dirname, join, resolve } from "node:path";
import { decodeUtf8 } from "../decode-utf8.ts";
import { HotspareError, reasonOf } from "../errors.ts";
import { parsePoolId } from "../ids.ts";
import { foreignFileProblem } from "../vault/access-problem.ts";
import { acmeOf, issuedIn } from "./acme-of.ts";
import type { Config, PoolConfig, ProxyConfig, SecretSource, TlsConfig, TlsFiles } from "./settings/config.ts";
import type { Section } from "./settings/section.ts";
import { TLS_SECTIONS, type TlsSection } from "./settings/tls-settings.ts";
import { configHash } from "./config-hash.ts";
import { checkRules } from "./config-rules.ts";
import { vaultOf } from "./vault-of.ts";
import type { ConfigValues } from "./config-values.ts";
import { addressesOf } from "./floating-addresses.ts";
import { backupsOf } from "./backups-of.ts";
import { hooksOf } from "./hooks-of.ts";
import { notifyOf } from "./notify-of.ts";
import { parseConfig } from "./parse-config.ts";
import { poolAt } from "./pool-of.ts";
import type { Env } from "./env-substitution.ts";

/** Where `hotspare up` makes its own, below the working folder. */
export const CONFIG_OF_UP = "hotspare-data/hotspare.yaml";

/** More than any real configuration needs, and quick to read. */
const MAX_FILE_BYTES = 4 * 1024 * 1024;
/** Where authorities look for their challenges, and browsers for a site without https. */
const HTTP_PORT = 80;

/**
 * @param file path of `hotspare.yaml`, relative to the working folder.
 * @param env variables for `${NAME}`.
 * @throws {HotspareError} HS_CONFIG_UNREADABLE, HS_CONFIG_INVALID.
 */
export function loadConfig(file: string, env: Env): Config {
  return toConfig(loadValues(file, env));
}

/** Returns the values of the file with their lines, for `config show`. Does not fill in defaults. */
export function loadValues(file: string, env: Env): ConfigValues {
  const path = resolve(file);
  const values = parseConfig(readText(path), path, env);
  toConfig(values);
  return values;
}

/** @throws {HotspareError} HS_CONFIG_INVALID if the values conflict. */
export function toConfig(values: ConfigValues): Config {
  const config = assemble(values);
  checkRules(config, values);
  return { ...config, hash: configHash(config) };
}

/**
 * Reads the file without blocking, so that a running node does not hang with the file's disk. @throws {HotspareError}
 * HS_CONFIG_UNREADABLE.
 */
export async function readConfigAgain(path: string): Promise<string> {
  try {
    return textOf(await readFile(path));
  } catch (error) {
    throw unreadable(path, error);
  }
}

/** @throws {HotspareError} HS_CONFIG_INVALID. */
export const parseConfigText = (text: string, path: string, env: Env): Config => toConfig(parseConfig(text, path, env));

function readText(path: string): string {
  try {
    return textOf(readFileSync(path));
  } catch (error) {
    throw unreadable(path, error);
  }
}

function textOf(bytes: Buffer): string {
  if (bytes.length > MAX_FILE_BYTES) throw new Error(`it has more than ${MAX_FILE_BYTES} bytes`);
  return decodeUtf8(bytes);
}

/** Returns why the file cannot be used. People often type a command as themselves. */
export function reasonWithUser(error: unknown): string {
  const isDenied = (error as NodeJS.ErrnoException).code === "EACCES";
  return `${reasonOf(error)}${isDenied ? ". Run this as the user of the nodes, for example with sudo -u hotspare" : ""}`;
}

function unreadable(file: string, error: unknown): HotspareError {
  const { code } = error as NodeJS.ErrnoException;
  const foreign = code === "EACCES" ? foreignFileProblem(file) : null;
  const reason =
    code === "ENOENT" ? `the file does not exist. ${cureOfAbsent(file)}` : (foreign ?? reasonWithUser(error));
  return new HotspareError("HS_CONFIG_UNREADABLE", { file, reason }, { cause: error });
}

/** In a subfolder of a project, `init` would make a second cluster. */
function cureOfAbsent(file: string): string {
  for (let folder = dirname(file); folder !== dirname(folder); folder = dirname(folder)) {
    const above = [basename(file), CONFIG_OF_UP].map((name) => join(dirname(folder), name)).find(existsSync);
    if (above !== undefined) return `There is ${above}: run this in ${dirname(folder)}, or name a file with --config`;
  }
  return "Name another one with --config, or run `hotspare init` to create it";
}

function assemble(values: ConfigValues): Omit<Config, "hash"> {
  const hosts = values
    .entries("hosts")
    .map((host, at) =>
      values.isWritten("hosts[].threads", at) ? { ...host, areThreadsWritten: true as const } : host,
    );
  const pools = Array.from({ length: values.length("pools") }, (_, at) => poolAt(values, at, hosts));
  const main = { ...poolAt(values, pools.length, hosts), id: parsePoolId("main") };
  const { cluster, secret: writtenSecret, vault, tls: writtenTls, ...rest } = values.section("");
  const served = pools.length > 0 ? pools : [main];
  const [secret, tls] = [secretOf(values, writtenSecret), tlsOf(values, writtenTls, served)];
  return {
    file: values.file,
    cluster,
    secret,
    vault: vaultOf(values, vault, { cluster, secret, tls: tls.control }),
    proxies: values.entries("proxies").map((proxy, at) => proxyOf(values, proxy, { at, tls })),
    addresses: addressesOf(values, "addresses"),
    hosts,
    pools: served,
    poolDefaults: { ...main, preferred: [] },
    ...rest,
    tls,
    backup: backupsOf(values, vault.directory),
    hooks: hooksOf(values),
    notify: notifyOf(values),
    tokens: values.entries("tokens"),
    operators: values.entries("operators"),
  };
}

function secretOf(values: ConfigValues, { env, file }: Section<"secret.">): SecretSource {
  if (env === null) return { file: file ?? resolve(dirname(values.file), "cluster.key") };
  if (file === null) return { env };
  throw values.conflict("secret.env", [], "secret.file and secret.env", "one of the two");
}

/** @throws {HotspareError} HS_CONFIG_INVALID for a listener without TLS beside another one that has none either. */
function proxyOf(
  values: ConfigValues,
  proxy: Section<"proxies[].">,
  { at, tls }: { readonly at: number; readonly tls: TlsConfig },
): ProxyConfig {
  const trust = proxy.trust ?? [];
  if (issuedIn(tls) !== null)
    return { ...proxy, trust, http: proxy.http ?? { host: proxy.listen.host, port: HTTP_PORT } };
  if (proxy.http === null) return { ...proxy, trust };
  throw values.conflict("proxies[].http", [at], "a value without tls.public.acme", "it beside that key only");
}

function tlsOf(values: ConfigValues, tls: Section<"tls.">, pools: readonly PoolConfig[]): TlsConfig {
  const issued = acmeOf(values, tls.public, pools);
  const files = TLS_SECTIONS.map((section) => [section, tlsFilesOf(values, section, tls[section])]);
  return { ...(Object.fromEntries(files) as TlsConfig), ...(issued && { public: issued }) };
}

function tlsFilesOf(
  values: ConfigValues,
  section: TlsSection,
  { cert, key, ca }: Section<"tls.">[TlsSection],
): TlsFiles | null {
  if (cert !== null && key !== null) return { cert, key, ca };
  if (cert === null && key === null && ca === null) return null;
  const missing = cert === null ? "cert" : "key";
  const accepted = `a path: tls.${section} needs both cert and key`;
  throw values.conflict(`tls.${section}.${missing}`, [], "nothing", accepted);
}
