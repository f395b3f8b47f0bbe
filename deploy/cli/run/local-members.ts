/** The members of the vault on this machine, as processes of `hotspare up`. They run before anything needs the vault. */
import { existsSync, mkdirSync } from "node:fs";
import { resolve } from "node:path";
import { loadConfig } from "../../../shared/config/load-config.ts";
import type { Config } from "../../../shared/config/settings/config.ts";
import { nodesOnThisMachine, thisMachine } from "../cluster/machine/nodes-on-this-machine.ts";
import { initCluster } from "../init/init-cluster.ts";
import type { CommandContext } from "../terminal/command.ts";
import { LocalNode } from "./local-node.ts";
import { logFolderOf, logOf } from "../cluster/machine/up-logs.ts";

const STOP_WAIT_MS = 10_000;

/**
 * @param check may refuse the cluster before a member starts, and before its log is made.
 * @returns a function that stops them.
 */
export async function startLocalMembers(
  folder: string,
  context: CommandContext,
  check?: (config: Config) => Promise<void>,
): Promise<() => Promise<void>> {
  const file = resolve(folder, "hotspare.yaml");
  const config = existsSync(file) ? loadConfig(file, context.env) : null;
  if (config === null || config.vault.members.length === 0) return () => Promise.resolve();
  const { env, clock, random, program, warn } = context;
  await check?.(config);
  // Members need the secret.
  await initCluster({ file, template: "", env, random, clock });
  const here = await nodesOnThisMachine(config, thisMachine(clock));
  mkdirSync(logFolderOf(config), { recursive: true });
  const members = config.vault.members
    .filter(({ id }) => here.size === 0 || here.has(id))
    .map(
      ({ id }) =>
        new LocalNode({
          id,
          kind: "member",
          config: file,
          log: logOf(config, `${id}-member`),
          program,
          env,
          clock,
          line: () => undefined,
          ended: ({ how }) => warn(`hotspare: the vault's member ${id} ${how}. See ${logOf(config, `${id}-member`)}`),
        }),
    );
  for (const member of members) member.start();
  return async () => {
    await Promise.all(members.map((member) => member.stop(STOP_WAIT_MS)));
  };
}
