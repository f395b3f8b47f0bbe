/**
 * `hotspare vault key` and `hotspare backup key`: make the key that encrypts the vault or its backups, and note where another
 * copy of it is. Both make the same kind of file.
 */
import { resolve } from "node:path";
import type { Command } from "commander";
import { generateIdentity } from "age-encryption";
import { HotspareError, reasonOf, failingAs } from "../../../shared/errors.ts";
import { readKeyFile } from "../../../shared/vault/encrypted/key-file.ts";
import { createFile } from "../../../shared/live-config/durable-file.ts";
import { withExample, type CommandContext } from "../terminal/command.ts";
import { addKeyNote } from "./key-note.ts";

const PRIVATE_FILE = 0o600;

/** What the key encrypts. */
export type KeyPurpose = "vault" | "backup";

const ENCRYPTED = { vault: "the vault", backup: "the backups" } as const;

export function registerKey(group: Command, context: CommandContext, purpose: KeyPurpose): void {
  const command = group
    .command("key <file>")
    .description(
      `Makes a key that encrypts ${ENCRYPTED[purpose]}, or notes where another copy of it is. Replaces no file.`,
    )
    .option("--stored <where>", 'confirm that a copy is away from the machines, such as "safe in the office"');
  withExample(command, `hotspare ${purpose} key ${purpose}.key`).action(
    async (name: string, { stored }: { readonly stored?: string }) => {
      const file = resolve(name);
      await (stored === undefined ? make(file, purpose, context) : confirm(file, { stored, purpose }, context));
    },
  );
}

async function make(file: string, purpose: KeyPurpose, { print }: CommandContext): Promise<void> {
  const text = `${await generateIdentity()}\n`;
  const isNew = failingAs("HS_OUTPUT_UNWRITABLE", { file }, () => createFile(file, { text, mode: PRIVATE_FILE }));
  if (!isNew)
    return print(`${file} exists, and was not changed. To exchange its key, see docs/${purpose}.md, Encryption`);
  print(`created ${file}. Keep one copy away from the machines of the cluster: without it nobody can read`);
  print(
    `${ENCRYPTED[purpose]}, and a site that burns down takes its keys with it. Say where it is, and copy the file to every machine:`,
  );
  print(`hotspare ${purpose} key ${file} --stored "safe in the office"`);
}

/** @throws {HotspareError} HS_BACKUP_UNUSABLE or HS_USAGE if it has no key */
async function confirm(
  file: string,
  { stored, purpose }: { readonly stored: string; readonly purpose: KeyPurpose },
  { print }: CommandContext,
): Promise<void> {
  if (stored.trim() === "") throw new HotspareError("HS_USAGE", { reason: "--stored: say where the copy is" });
  try {
    readKeyFile(file);
  } catch (error) {
    const reason = reasonOf(error);
    if (purpose === "backup") throw new HotspareError("HS_BACKUP_UNUSABLE", { place: file, reason }, { cause: error });
    throw new HotspareError("HS_USAGE", { reason: `${file} is no key: ${reason}` }, { cause: error });
  }
  failingAs("HS_OUTPUT_UNWRITABLE", { file }, () => addKeyNote(file, stored));
  print(`noted in ${file}. Copy it to every machine of the cluster.`);
}
