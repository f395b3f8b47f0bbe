/**
 * Copies the revisions of one vault to another: all decisions of operators, equal to the byte and with the same
 * numbers. So the audit stays complete, and a node that remembers a number does not mistake the new vault for an older
 * one.
 *
 * **It creates the newest one first.** That revision contains all decisions, so from the first file on both vaults have
 * the same ones. It must also stop every pool, so that no host serves a pool from an incomplete copy.
 */
import { HotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { exportReason, type Decisions } from "../../../shared/formats/revisions/decisions.ts";
import { RevisionLog } from "../../../shared/formats/revisions/revision-log.ts";
import { decodeRevision, REVISION_BYTES, type Revision } from "../../../shared/formats/revisions/revision.ts";
import { parseNumber, revisionName, revisionsFolder, type VaultName } from "../../../shared/vault/layout.ts";
import type { Vault } from "../../../shared/vault/vault.ts";

export interface CopiedRevisions {
  /** The decisions of the old vault, which also apply to the new one from now on. */
  readonly decisions: Decisions;
  /** For each pool, the revision that exported it last. */
  readonly exports: ReadonlyMap<string, Revision>;
}

/** @throws {HotspareError} HS_USAGE if `to` has a revision that is not in `from` and does not follow all of them. */
export async function requireSameRevisions(from: Vault, to: Vault): Promise<void> {
  const theirs = await numbersIn(from);
  const last = theirs.at(-1);
  for (const number of await numbersIn(to)) {
    if (last !== undefined && number > last && (await read(to, last)) !== null) continue;
    const [expected, found] = [await read(from, number), await read(to, number)];
    if (expected === null || found?.equals(expected) !== true) throw othersIn(revisionName(number));
  }
}

/**
 * Compares existing files and skips equal ones.
 * @throws {HotspareError} HS_USAGE if one of `pools` may be served, or `to` has other revisions; HS_VAULT_FORMAT if one
 * cannot be read; errors of the vaults.
 */
export async function copyRevisions(from: Vault, to: Vault, pools: readonly PoolId[]): Promise<CopiedRevisions> {
  const newest = await new RevisionLog(from).newest();
  const served = pools.find((pool) => newest === null || exportReason(newest.decisions, pool) === null);
  if (newest === null || served !== undefined) throw attached(served);
  await requireSameRevisions(from, to);
  const { decisions } = newest;
  const present = new Set(await numbersIn(to));
  const exports = new Map<string, Revision>();
  for (const number of (await numbersIn(from)).toReversed()) {
    const name = revisionName(number);
    const bytes = number > decisions.revision ? null : await read(from, number);
    if (bytes === null) continue;
    const revision = decodeRevision(name, bytes);
    const { change } = revision;
    if (change.type === "pool-export" && !exports.has(change.pool)) exports.set(change.pool, revision);
    if (!present.has(number)) await create(to, name, bytes);
  }
  // An earlier run may have created these files and ended before it synced them.
  await to.sync(revisionsFolder);
  return { decisions, exports };
}

async function create(to: Vault, name: VaultName, bytes: Buffer): Promise<void> {
  const result = await to.put(name, bytes);
  if (result.type === "created") return;
  if (result.type === "refused" || result.type === "undurable") throw result.error;
  const found = await to.get(name, { offset: 0, maxBytes: REVISION_BYTES });
  if (found?.equals(bytes) === true) return;
  throw result.type === "unknown" && found === null ? result.error : othersIn(name);
}

const numbersIn = async (vault: Vault): Promise<readonly number[]> =>
  (await vault.list(revisionsFolder)).flatMap((name) => parseNumber(name) ?? []).toSorted((a, b) => a - b);

const read = (vault: Vault, number: number): Promise<Buffer | null> =>
  vault.get(revisionName(number), { offset: 0, maxBytes: REVISION_BYTES });

const attached = (pool: PoolId | undefined): HotspareError =>
  new HotspareError("HS_USAGE", {
    reason: `pool ${pool} was attached in the old vault during the copy. Check whether its cluster is running`,
  });

const othersIn = (name: VaultName): HotspareError =>
  new HotspareError("HS_USAGE", {
    reason: `the new vault has its own decisions (${name}). Copy to a vault that \`hotspare init\` has just created: empty it, take vault.id out of the file, and run that again`,
  });
