/** Returns the present configuration of the cluster: this copy of the file with the operators' decisions, if a host answers. */
import type { Config } from "../../../shared/config/settings/config.ts";
import { isHotspareError } from "../../../shared/errors.ts";
import type { CommandContext } from "../terminal/command.ts";
import { withClient } from "./with-client.ts";

/** Returns the file alone if no host answers. @throws {HotspareError} HS_SECRET_UNREADABLE, HS_TLS_UNUSABLE. */
export async function currentConfig(file: Config, context: CommandContext): Promise<Config> {
  return await withClient(file, context, async (client) => {
    await client.snapshot();
    return client.config;
  });
}

/** The same for a command that also works on a machine without the secret or certificates. */
export async function currentConfigIfKnown(file: Config, context: CommandContext): Promise<Config> {
  try {
    return await currentConfig(file, context);
  } catch (error) {
    if (!isHotspareError(error)) throw error;
    return file;
  }
}
