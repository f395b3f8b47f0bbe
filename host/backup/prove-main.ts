/**
 * A separate process that restores a backup like people would, and prints the hash of the state: `state <hash>`, or an
 * error. It reads nothing but the backup.
 */
import { reasonOf } from "../../shared/errors.ts";
import { systemRandom } from "../../shared/random.ts";
import { systemClock } from "../../shared/system-clock.ts";
import { hashImage } from "../checkpoint/inspect-image.ts";
import { isBegun, listLines, readLine } from "./backup-line.ts";
import { followHistory } from "./follow-history.ts";
import { openPlace } from "./open-place.ts";
import { LineVault } from "./line-vault.ts";
import { missingContents, missingInState } from "./missing-contents.ts";
import type { ProofArgument } from "./prove-backup.ts";

const { to, key, pool, upTo, folder } = JSON.parse(process.argv[2] ?? "") as ProofArgument;
const backup = await openPlace({ to, key }, { random: systemRandom, clock: systemClock, temporary: folder });
try {
  process.stdout.write(`${await prove()}\n`);
} catch (error) {
  process.stdout.write(`${reasonOf(error)}\n`);
} finally {
  backup.close();
}

async function prove(): Promise<string> {
  const [id] = await listLines(backup, pool);
  if (id === undefined || !isBegun(await readLine(backup, id))) return "there is no complete backup";
  const vault = await LineVault.open(backup, id, upTo);
  const source = { pool, vault, clock: systemClock, progress: (): void => undefined, temporary: folder };
  const { file, head } = await followHistory({ ...source, folder, goal: null });
  if (head.slot !== upTo) return `the backup ends at slot ${head.slot}, before ${upTo}`;
  const stateHash = hashImage(file);
  if ((await missingInState(file, source)).size === 0) return `state ${stateHash}`;
  // A client may have deleted the file before it was copied, so the newest state decides.
  const [first] = await missingContents({ ...source, vault: await LineVault.open(backup, id) });
  return first === undefined ? `state ${stateHash}` : `it lacks contents of files. ${reasonOf(first)}`;
}
