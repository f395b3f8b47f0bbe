/** Finds hooks whose program this machine lacks. A host would notice that only at a takeover, and tell only its log. */
import { statSync } from "node:fs";
import { join } from "node:path";
import type { Config } from "../../../shared/config/settings/config.ts";
import { isDenied } from "../../../shared/errors.ts";
import { PROGRAM_FOLDERS } from "../takeover/address-program.ts";
import type { MissingHook } from "./findings/facts.ts";

const EXECUTABLE = 0o111;

/** @param path the variable PATH of this user. A host may have it, or that of systemd. */
export function missingHooks({ hooks }: Pick<Config, "hooks">, path = ""): readonly MissingHook[] {
  const folders = [...path.split(":").filter(Boolean), ...PROGRAM_FOLDERS];
  return hooks.flatMap(({ name, action }) => {
    if (action.type !== "command") return [];
    const [program] = action.command;
    const files = program.includes("/") ? [program] : folders.map((folder) => join(folder, program));
    return files.some(mayRun) ? [] : [{ name, program }];
  });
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
