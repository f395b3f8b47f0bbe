/**
 * Finds another cluster at the addresses of this one. Two projects of `hotspare up` have the same ports and the same name, so a command
 * would take the nodes of the one that runs for those of the other.
 */
import { resolve } from "node:path";
import type { Env } from "../../../../shared/config/env-substitution.ts";
import { loadConfig } from "../../../../shared/config/load-config.ts";
import { readSecretText } from "../../../../shared/config/read-secret.ts";
import type { Config } from "../../../../shared/config/settings/config.ts";
import { HotspareError } from "../../../../shared/errors.ts";
import { linkOf } from "../../../../shared/local-files.ts";
import { formatAddress, isLoopback, type Address } from "../../../../shared/net/address.ts";
import { processAt, type ListeningProcess } from "./listening-processes.ts";

/** @throws {HotspareError} HS_UNREACHABLE if the nodes at the addresses of this cluster are those of another one. */
export function refuseOtherCluster(config: Config, env: Env): void {
  const addresses = config.hosts.map(({ control }) => control);
  if (!addresses.every(({ host }) => isLoopback(host))) return;
  const found = nodeAt(addresses);
  if (found === null) return;
  const { pid, port, file } = found;
  if (file === config.file || !isOfOtherCluster(file, config, env)) return;
  const reason = `another cluster listens there, that of ${file} (process ${pid}). Stop it and start this one, or give one of them other ports`;
  const address = addresses
    .filter((one) => one.port === port)
    .map(formatAddress)
    .join(", ");
  throw new HotspareError("HS_UNREACHABLE", { what: `the cluster of ${config.file}`, address, reason });
}

/** Returns the node that listens at one of the addresses, with the `file` of its configuration; `null`: none is to be seen. */
export function nodeAt(addresses: readonly Address[]): (ListeningProcess & { readonly file: string }) | null {
  const found = processAt(addresses);
  if (found === null || !found.words.includes("--config")) return null;
  const { pid, words } = found;
  return { ...found, file: resolve(linkOf(`/proc/${pid}/cwd`) ?? "/", words[words.indexOf("--config") + 1] ?? "") };
}

/** A copy of the file may differ in its vault during a move, or in its secret during a rotation, but not in both. */
function isOfOtherCluster(file: string, { vault, secret }: Config, env: Env): boolean {
  try {
    const other = loadConfig(file, env);
    return other.vault.id !== vault.id && readSecretText(other.secret, env) !== readSecretText(secret, env);
  } catch {
    return false;
  }
}
