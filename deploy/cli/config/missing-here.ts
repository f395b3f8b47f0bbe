/** Finds for `hotspare config check` what a file names and this machine lacks, before a node applies it or restarts. */
import { existsSync } from "node:fs";
import { networkInterfaces } from "node:os";
import { dirname, resolve } from "node:path";
import type { Clock } from "../../../shared/clock.ts";
import { filesIn } from "../../../shared/config/acme-of.ts";
import { floatingAddresses } from "../../../shared/config/floating-addresses.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { TLS_SECTIONS } from "../../../shared/config/settings/tls-settings.ts";
import { reasonOf } from "../../../shared/errors.ts";
import { readTlsMaterial } from "../../../shared/tls/tls-material.ts";
import { nodesOnThisMachine, thisMachine } from "../cluster/machine/nodes-on-this-machine.ts";

/** Returns warnings; none if the file is only for other machines. */
export async function missingHere(config: Config, clock: Clock): Promise<readonly string[]> {
  const own = await nodesOnThisMachine(config, thisMachine(clock));
  if (own.size === 0) return [];
  const hasProxy = config.proxies.some(({ id }) => own.has(id));
  const ofTls = (hasProxy ? TLS_SECTIONS : (["control", "data"] as const)).map(async (section) => {
    const files = filesIn(config.tls[section]);
    return files === null ? null : await readTlsMaterial(section, files).then(() => null, reasonOf);
  });
  return [...(await Promise.all(ofTls)).filter((text) => text !== null), ...(hasProxy ? ofAddresses(config) : [])];
}

const ofAddresses = (config: Config): readonly string[] =>
  floatingAddresses(config).flatMap(({ ip, on, move }) => {
    const lacks = (what: string): string => `this machine cannot have the address ${ip}: it has no ${what}`;
    // Node.js lists only interfaces that have an address.
    if (on !== null)
      return on in networkInterfaces() || existsSync(`/sys/class/net/${on}`) ? [] : lacks(`interface ${on}`);
    const [program = ""] = move ?? [];
    return program.includes("/") && !existsSync(resolve(dirname(config.file), program)) ? lacks(`file ${program}`) : [];
  });
