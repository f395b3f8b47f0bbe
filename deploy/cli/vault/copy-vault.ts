/**
 * Copies a whole vault to another one, from a folder to a bucket or back, pool by pool, and verifies it. No host may
 * serve a pool of it meanwhile: each pool's last record must show that it has stopped. **First it seals the old
 * vault**: it exports all pools there, so that a host with the old configuration serves none of them. If that were the
 * last step, an interruption before it would leave two vaults whose pools can both be served.
 *
 * **Then it copies the decisions of operators**, including that seal, and after them the pools. So all pools stay
 * stopped in the new vault, too, until all of them are complete. A last revision there undoes the exports of the seal,
 * but not those of operators.
 *
 * It does not copy `cluster.json`, because the new vault has its own identity; status files and probes of hosts, which
 * concern the old vault and are rewritten every second; and temporary files, which nothing reads.
 *
 * After an interruption the next run continues: it compares existing files and skips equal ones.
 */
import type { Clock } from "../../../shared/clock.ts";
import { HotspareError, misused } from "../../../shared/errors.ts";
import { randomId, type PoolId, type RecordId, type Sha256 } from "../../../shared/ids.ts";
import { copyDrills } from "../../../shared/formats/drills/drill-log.ts";
import type { EncodedRelease } from "../../../shared/formats/journal/record.ts";
import type { Slot } from "../../../shared/position.ts";
import type { Random } from "../../../shared/random.ts";
import {
  applyDecision,
  NO_DECISIONS,
  poolDecisions,
  exportReason,
  type DecisionChange,
  type DecisionSource,
  type Decisions,
} from "../../../shared/formats/revisions/decisions.ts";
import { exportEntry, VAULT_COPIED } from "../../../shared/formats/revisions/pool-decisions.ts";
import { RevisionLog } from "../../../shared/formats/revisions/revision-log.ts";
import { poolFolder } from "../../../shared/vault/layout.ts";
import { placeLabel } from "../../../shared/vault/vault-place.ts";
import { JournalReader } from "../../../host/vault/journal-reader.ts";
import type { FileSource } from "../transfer/transfer-file.ts";
import { transferFrom, type TransferredPool } from "../transfer/transfer-pool.ts";
import { requireRelease } from "../transfer/transfer-source.ts";
import { closePool } from "./close-pool.ts";
import { copyRevisions, requireSameRevisions, type CopiedRevisions } from "./copy-revisions.ts";
import { waitForSuccessors } from "./successor-watch.ts";
import type { OpenVault } from "../vault-reader/open-vault.ts";
import { listPools } from "../../../host/vault/unconfigured-pools.ts";
import { listPoolFiles } from "../vault-reader/pool-files.ts";

export interface CopyVaultOptions {
  readonly from: OpenVault;
  readonly to: OpenVault;
  /** The time after which no host can take a pool over any more: `successorTimeoutMs` of the old cluster. */
  readonly successorTimeoutMs: number;
  /** The operator, for the audit of the old vault. */
  readonly by: string;
  readonly clock: Clock;
  readonly random: Random;
  readonly progress: (text: string, done: number, total: number) => void;
  readonly signal: AbortSignal;
  /** Checks everything, and writes nothing. */
  readonly dryRun: boolean;
}

const WRITER = "vault-copy";
/** Number of attempts, because other operators may make decisions meanwhile. */
const TRIES = 5;

/**
 * @throws {HotspareError} HS_USAGE if both are the same vault, there is no pool, or the new vault has other decisions;
 * HS_IMPORT_REFUSED if a pool has not stopped or is damaged; HS_IMPORT_OCCUPIED if the new vault contains something
 * else; errors of the vaults; the signal's reason.
 */
export async function copyVault(options: CopyVaultOptions): Promise<readonly TransferredPool[]> {
  const { from, to, dryRun, progress, signal } = options;
  if (from.identity.vaultId === to.identity.vaultId) throw misused("both configurations name the same vault");
  const pools = await listPools(from.vault);
  if (pools.length === 0) throw misused(`${placeLabel(from.directory)} has no pool`);
  // The new vault comes first, so that a dry run finds its faults before the hosts are stopped.
  await requireSameRevisions(from.vault, to.vault);
  await requireUnserved(options, pools);
  await requireReleased(options, pools);
  if (!dryRun) for (const pool of pools) await seal(options, pool);
  const revisions = dryRun ? null : await copyRevisions(from.vault, to.vault, pools);
  const copied: TransferredPool[] = [];
  for (const pool of pools) {
    copied.push(
      await transferFrom({ pool, to, progress, signal, dryRun }, sourceOf(from, pool), from.identity.cluster),
    );
  }
  if (!dryRun) await copyDrills(from.vault, to.vault);
  if (revisions !== null) await unseal(options, revisions);
  return copied;
}

const sourceOf = ({ vault, directory }: OpenVault, pool: PoolId): FileSource => ({
  vault,
  place: { directory, pool, folder: `${placeLabel(directory)}/${poolFolder(pool)}` },
  as: pool,
  successorIsGone: true,
});

/**
 * If all hosts were stopped at once, a pool's release names a host that has stopped, too. Waits for the time that such
 * a host has for its takeover.
 */
async function requireReleased(options: CopyVaultOptions, pools: readonly PoolId[]): Promise<void> {
  const { from, successorTimeoutMs: boundMs, clock, progress, signal } = options;
  const look = async (among: readonly PoolId[]): Promise<readonly PoolId[]> => {
    const named: PoolId[] = [];
    for (const pool of among) if ((await lastOf(options, pool)).record.release.successor !== null) named.push(pool);
    return named;
  };
  const named = await look(pools);
  if (named.length > 0)
    await waitForSuccessors({ vault: from.vault, boundMs, look: () => look(named), clock, progress, signal });
}

const lastOf = ({ from, progress, signal }: CopyVaultOptions, pool: PoolId): Promise<EncodedRelease> =>
  requireRelease({ ...sourceOf(from, pool), progress, signal });

/**
 * Checks that each pool of the new vault ends with a record that the old one has, too, as after an earlier run.
 * Otherwise a host serves it, and the decisions that are copied next would stop that host's cluster.
 */
async function requireUnserved({ from, to }: CopyVaultOptions, pools: readonly PoolId[]): Promise<void> {
  for (const pool of await listPools(to.vault)) {
    const last = (await listPoolFiles(to.vault, pool)).slots.at(-1);
    if (last === undefined) continue;
    const hash = pools.includes(pool) ? await hashAt(from, pool, last) : null;
    if (hash !== null && hash === (await hashAt(to, pool, last))) continue;
    const reason = `record ${last} is in the new vault, but not in the pool to copy. If nobody needs it, move ${poolFolder(pool)} out of the vault`;
    throw new HotspareError("HS_IMPORT_OCCUPIED", { pool, reason });
  }
}

async function hashAt({ vault }: OpenVault, pool: PoolId, at: Slot): Promise<Sha256 | null> {
  const found = await new JournalReader(vault, pool).find(at);
  return found.type === "record" ? found.sealed.hash : null;
}

/** A pool that an operator exported or forgot has already stopped, and stays stopped in the new vault. */
async function seal(options: CopyVaultOptions, pool: PoolId): Promise<void> {
  const { from, to, random } = options;
  const change = { type: "pool-export", pool } as const;
  await publish(options, from, `${VAULT_COPIED} ${placeLabel(to.directory)}`, (before, decided) =>
    exportReason(before, pool) === null ? { change, decisions: applyDecision(before, change, decided) } : null,
  );
  for (let tries = 0; tries < TRIES; tries += 1) {
    const last = await lastOf(options, pool);
    const { successor } = last.record.release;
    if (successor === null) return;
    const cause = `the vault is copied, and ${successor} did not take over`;
    if (await closePool({ vault: from.vault, pool, last, cause, random })) return;
  }
  throw busy(from);
}

/**
 * Attaches all pools in one revision, so that the next run never meets a mixture of served and incomplete pools. Pools
 * that were exported in the new vault since then have another date, and stay exported.
 */
async function unseal(options: CopyVaultOptions, { decisions, exports }: CopiedRevisions): Promise<void> {
  const { from, to } = options;
  const newest = await new RevisionLog(from.vault).newest();
  if (newest?.decisions.revision !== decisions.revision) throw busy(from);
  const sealed = poolDecisions(decisions).exported.filter(({ pool }) => exports.get(pool)?.writtenBy === WRITER);
  await publish(
    options,
    to,
    `the vault was copied from ${placeLabel(from.directory)}, with all its pools`,
    (before, decided) => {
      const changes = sealed
        .filter(({ pool, atMs }) => exportEntry(poolDecisions(before), pool)?.atMs === atMs)
        .map(({ pool }) => ({ type: "pool-attach", pool }) as const);
      const [change] = changes;
      if (change === undefined) return null;
      const after = changes.reduce<Decisions>((known, next) => applyDecision(known, next, decided) ?? known, before);
      return { change, decisions: { ...after, revision: before.revision + 1 } };
    },
  );
}

type Decide = (
  before: Decisions,
  decided: DecisionSource,
) => { readonly change: DecisionChange; readonly decisions: Decisions | null } | null;

/** `make` returns the decisions after the present ones; `null`: nothing to change. */
async function publish(
  { by, clock, random }: CopyVaultOptions,
  place: OpenVault,
  reason: string,
  make: Decide,
): Promise<void> {
  const log = new RevisionLog(place.vault);
  for (let tries = 0; tries < TRIES; tries += 1) {
    const decided = { by, atMs: clock.wallMs(), reason: reason.slice(0, 256) };
    const made = make((await log.newest())?.decisions ?? NO_DECISIONS, decided);
    if (made === null || made.decisions === null) return;
    const { change, decisions } = made;
    const id = randomId<RecordId>(random);
    const published = await log.publish({ id, writtenBy: WRITER, ...decided, change, decisions });
    if (published.type === "published") return;
  }
  throw busy(place);
}

const busy = ({ directory }: OpenVault): HotspareError =>
  misused(`another operator changes pools in ${placeLabel(directory)}. Check whether its cluster is running`);
