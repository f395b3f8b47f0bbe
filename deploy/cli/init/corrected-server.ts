/** A command of `--run` in the place of one with a typo, or of `--app`. Another command for a server that has run may be a mistake itself. */
import { existsSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import type { Env } from "../../../shared/config/env-substitution.ts";
import { placedCommand, runText } from "../../../shared/config/server-folder.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { editText, lockAndEditConfig, setKey } from "../../../shared/live-config/write-config.ts";
import { clusterFileName, poolsFolder } from "../../../shared/vault/layout.ts";
import { literally, withServer, type ServerOptions } from "./chosen-app.ts";
import { logOf } from "../cluster/machine/up-logs.ts";

export interface CorrectedServer {
  readonly before: string;
  readonly run: string;
}

/** Returns `null` unless only the command is another one, and the logs of `up` show that the first has never answered. */
export function correctedServer(config: Config, { run, data }: ServerOptions): CorrectedServer | null {
  const [pool, ...others] = config.pools;
  if (run === undefined || pool === undefined || pool.run === null || others.length > 0) return null;
  const found = placedCommand(pool.run, config.file);
  const isSamePlace = found?.folder === process.cwd() && (data === undefined || pool.data === resolve(data));
  return isSamePlace && found.command !== run && hasNeverAnswered(config) ? { before: found.command, run } : null;
}

/** Returns a note for the user. @throws {HotspareError} HS_CONFIG_… */
export async function writeCorrection(file: string, { before, run }: CorrectedServer, env: Env): Promise<string> {
  const text = literally(runText({ command: run, folder: process.cwd() }, file));
  await lockAndEditConfig(file, env, (document) => setKey(document, ["pools", 0, "run"], text));
  return `wrote ${run} into ${file}, because ${before} has never answered`;
}

/** Returns the configuration with the server in the place of the application; `null` unless the vault shows that it has never served. */
export function serverForApp({ file, pools, vault }: Config, options: ServerOptions): string | null {
  const [pool, ...others] = pools;
  if (options.run === undefined || pool?.run !== null || others.length > 0) return null;
  const has = (name: string): boolean => existsSync(join(vault.directory, name));
  if (!has(clusterFileName) || has(poolsFolder)) return null;
  const rest = editText(readFileSync(file, "utf8"), (document) => document.delete("pools"));
  return withServer(rest, options, file);
}

/** Logs that were deleted, cut or have only warnings prove nothing. */
function hasNeverAnswered({ file, hosts }: Config): boolean {
  const logs = hosts.map(({ id }) => logOf({ file }, id));
  if (logs.some((log) => existsSync(`${log}.old`))) return false;
  const texts = logs.filter((log) => existsSync(log)).map((log) => readFileSync(log, "utf8"));
  const has = (message: string): boolean => texts.some((text) => text.includes(`"msg":"${message}"`));
  return has("role changed") && !has("the program answers");
}
