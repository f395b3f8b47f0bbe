/** Finds hooks whose program or key this machine lacks. A host would notice that only at a takeover, and tell only its log. */
import { statSync } from "node:fs";
import { dirname, join } from "node:path";
import type { Config, SecretSource } from "../../../shared/config/settings/config.ts";
import { isDenied, reasonOf } from "../../../shared/errors.ts";
import { readWebhookKeys } from "../../../host/hooks/call-hook.ts";
import { PROGRAM_FOLDERS } from "../takeover/address-program.ts";
import type { MissingHook } from "./findings/evidence/facts.ts";

const EXECUTABLE = 0o111;
const READ_BY_OTHERS = 0o044;
const ROOT = 0;

/**
 * @param path the variable PATH of this user. A host may have it, or that of systemd.
 * @param uid of the nodes that run on this machine; absent: none runs.
 */
export async function missingHooks(
  { hooks }: Pick<Config, "hooks">,
  path = "",
  uid?: number,
): Promise<readonly MissingHook[]> {
  const folders = [...path.split(":").filter(Boolean), ...PROGRAM_FOLDERS];
  const found = hooks.map(async ({ name, action }): Promise<readonly MissingHook[]> => {
    if (action.type === "webhook") {
      const keyProblem = await keyProblemOf(action.secret, uid);
      return keyProblem === null ? [] : [{ name, keyProblem }];
    }
    const [program] = action.command;
    const files = program.includes("/") ? [program] : folders.map((folder) => join(folder, program));
    return files.some(mayRun) ? [] : [{ name, program }];
  });
  return (await Promise.all(found)).flat();
}

/** The hosts may have other variables than this user, and other rights. */
async function keyProblemOf(secret: SecretSource, uid: number | undefined): Promise<string | null> {
  if (!("file" in secret)) return null;
  try {
    const [folder, key] = [dirname(secret.file), secret.file].map((path) => statSync(path, { throwIfNoEntry: false }));
    const user = uid ?? folder?.uid;
    // A mounted secret belongs to root, and others may read it.
    if (key?.uid === ROOT && user !== ROOT && (key.mode & READ_BY_OTHERS) === 0)
      return `has its key in ${secret.file}, which belongs to root and not to user ${user}, ${uid === undefined ? "who owns that folder" : "who runs the nodes"}`;
    await readWebhookKeys(secret, {});
    return null;
  } catch (error) {
    return isDenied(error) || (error instanceof Error && isDenied(error.cause)) ? null : reasonOf(error);
  }
}

function mayRun(file: string): boolean {
  try {
    const found = statSync(file);
    return found.isFile() && (found.mode & EXECUTABLE) !== 0;
  } catch (error) {
    // The user of the hosts may see more.
    return isDenied(error);
  }
}
