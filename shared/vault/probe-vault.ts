/**
 * Checks before a host uses a vault that a name can be created exactly once, because every safety rule depends on it.
 * Rejects a share that has no hard links or cannot sync folders.
 */
import { HotspareError } from "../errors.ts";
import type { Random } from "../random.ts";
import { temporaryName } from "./layout.ts";
import type { PutResult } from "./vault.ts";
import type { VaultLocation } from "./vault-identity.ts";
import { placeLabel } from "./vault-place.ts";

const RACERS = 8;
const TOKEN_BYTES = 16;

/**
 * Runs several puts for one new name at once, then one more. Leaves no file. Call it after the identity was checked,
 * because it writes.
 * @throws {HotspareError} HS_VAULT_UNSUITABLE unless exactly one put succeeds; the put's own error if the vault is
 * full, read-only or failing.
 */
export async function probeVault({ vault, directory }: VaultLocation, random: Random): Promise<void> {
  const name = temporaryName(random.bytes(TOKEN_BYTES).toString("hex"));
  const tokens = Array.from({ length: RACERS + 1 }, () => random.bytes(TOKEN_BYTES));
  const [late = Buffer.alloc(0), ...racing] = tokens;
  try {
    const results = await Promise.all(racing.map((token) => vault.put(name, token)));
    const winners = results.flatMap(({ type }, index) => (type === "created" ? [racing[index]] : []));
    if (winners.length !== 1) throw failureOf(results, directory, winners.length);
    const again = await vault.put(name, late);
    // Such as a full vault, which says nothing about its file system.
    if (again.type === "refused" || again.type === "unknown") throw again.error;
    if (again.type !== "exists")
      throw unsuitable(directory, `creating an existing name ended with "${again.type}" instead of "exists"`);
    const found = await vault.get(name, { offset: 0, maxBytes: TOKEN_BYTES * 2 });
    if (!winners[0]?.equals(found ?? late)) throw unsuitable(directory, "a file changed after it was created");
  } finally {
    await vault.remove(name);
  }
}

function failureOf(results: readonly PutResult[], directory: string, winners: number): HotspareError {
  for (const result of results) {
    if ("error" in result) return result.error;
  }
  // The answer to the winner may have got lost, and its repetition has found the file.
  if (winners === 0) {
    const reason = `none of ${results.length} attempts to create the same name was confirmed`;
    return new HotspareError("HS_VAULT_IO", { action: "write", name: "a probe", reason });
  }
  return unsuitable(
    directory,
    `${winners} of ${results.length} attempts to create the same name succeeded, instead of one`,
  );
}

const unsuitable = (directory: string, reason: string): HotspareError =>
  new HotspareError("HS_VAULT_UNSUITABLE", { directory: placeLabel(directory), reason });
