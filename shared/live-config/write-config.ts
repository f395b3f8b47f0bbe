/**
 * Edits `hotspare.yaml` from a program. Keeps comments and order, checks the result, and replaces the file atomically,
 * so that a crash leaves either the old file or the new one.
 */
import { readFileSync, realpathSync } from "node:fs";
import { isAlias, parseDocument, type Document } from "yaml";
import { HotspareError, isHotspareError } from "../errors.ts";
import { replaceFile } from "./durable-file.ts";
import { parseConfigText, reasonWithUser } from "../config/load-config.ts";
import { lockConfig, type ConfigLock } from "./lock-config.ts";
import type { Env } from "../config/env-substitution.ts";

/**
 * Applies `edit` to the document of the file, and replaces the file if anything changed. The caller holds the lock.
 * @throws {HotspareError} HS_CONFIG_INVALID if the result is not valid, HS_CONFIG_LOCKED if another program changed the
 * file meanwhile, HS_CONFIG_UNWRITABLE; the file is then untouched.
 */
export function editConfig(file: string, env: Env, held: ConfigLock, edit: (document: Document) => void): void {
  try {
    const target = realpathSync(file);
    const before = readFileSync(target, "utf8");
    const after = editText(before, edit);
    if (after === before) return;
    parseConfigText(after, target, env);
    replaceFile(target, after, () => {
      held.assertHeld();
      refuseChanged(target, before);
    });
  } catch (error) {
    if (isHotspareError(error)) throw error;
    throw new HotspareError("HS_CONFIG_UNWRITABLE", { file, reason: reasonWithUser(error) }, { cause: error });
  }
}

/** Takes the lock for one edit. @throws {HotspareError} as `editConfig` */
export async function lockAndEditConfig(file: string, env: Env, edit: (document: Document) => void): Promise<void> {
  const lock = await lockConfig(file);
  try {
    editConfig(file, env, lock, edit);
  } finally {
    await lock.release();
  }
}

/**
 * Sets a key, and creates the mappings around it. Rejects an alias, because the change would also apply to other
 * places.
 * @throws {HotspareError} HS_USAGE.
 */
export function setKey(document: Document, path: readonly (string | number)[], value: unknown): void {
  for (let length = 1; length <= path.length; length += 1) {
    if (!isAlias(document.getIn(path.slice(0, length), true))) continue;
    throw new HotspareError("HS_USAGE", {
      reason: `${path.join(".")} is a YAML alias (*). Replace the alias by its value first`,
    });
  }
  document.setIn(path, value);
}

/** Returns the text of a configuration after `edit`. Does not fold lines. */
export function editText(before: string, edit: (document: Document) => void): string {
  const document = parseDocument(before);
  edit(document);
  return document.toString({ lineWidth: 0 });
}

function refuseChanged(file: string, before: string): void {
  if (readFileSync(file, "utf8") === before) return;
  throw new HotspareError("HS_CONFIG_LOCKED", { file, reason: "another program changed it meanwhile; try again" });
}
