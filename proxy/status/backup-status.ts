/** What the hosts report of the backups: for each place and pool how much would be lost with the vault. Pure. */
import type { BackupConfig } from "../../shared/config/settings/config.ts";
import type { PoolId } from "../../shared/ids.ts";
import { CURE, UNIT_FOLDERS } from "../../shared/vault/access-problem.ts";
import { placeText } from "../../shared/vault/place-text.ts";
import { oldestBackupMs, SOURCE_AWAY } from "../../shared/wire/backup-report.ts";
import type { HostReport } from "../../shared/wire/reports.ts";
import type { BackupStatus } from "./status-view.ts";
import { spanText } from "../../shared/runtime/output/time-text.ts";

export function backupStatus(
  configured: readonly BackupConfig[],
  pools: readonly PoolId[],
  reports: readonly Partial<Pick<HostReport, "backups" | "backupPlaces" | "host">>[],
): BackupStatus[] {
  const reported = reports.flatMap(({ host = "a host", backups = [] }) =>
    backups.map((one) => (one.problem === null ? one : { ...one, problem: `${host}: ${one.problem}` })),
  );
  return configured.flatMap(({ to: place, everyMs, pools: wanted }) => {
    const to = placeText(place);
    const unknown = (wanted ?? []).filter((pool) => !pools.includes(pool));
    const none = { to, ageMs: null, problem: "the cluster has no such pool, or it is exported", isLate: true };
    const isForgotten = reports.length > 0 && !reports.some(({ backupPlaces }) => backupPlaces?.includes(to));
    return pools
      .filter((pool) => wanted === null || wanted.includes(pool))
      .map((pool): BackupStatus => {
        // For a moment two hosts may copy a pool. The newest copy counts.
        const [newest = { pool, to, ageMs: null, problem: isForgotten ? NO_HOST : null }] = reported
          .filter((one) => one.pool === pool && one.to === to)
          .toSorted((one, other) => (one.ageMs ?? Infinity) - (other.ageMs ?? Infinity));
        const isOld = newest.ageMs !== null && newest.ageMs > oldestBackupMs(everyMs);
        return { ...newest, isLate: isOld || newest.problem !== null || (newest.proof?.problem ?? null) !== null };
      })
      .concat(unknown.map((pool) => ({ pool, ...none })));
  });
}

const NOT_YET = "no host that answers here reports a copy; after a start that takes some 20 s";
const NO_HOST = "none of the hosts that answer has started with this entry, so nothing is copied";

export function backupText({ pool, to, ageMs, problem, proof }: BackupStatus): string {
  if (problem === NO_HOST) return `backup of pool ${pool} in ${to}: ${problem}`;
  const age =
    ageMs === null
      ? problem === null
        ? NOT_YET
        : "its host has made no copy since it began"
      : `complete until ${spanText(ageMs)} ago`;
  const failed = problem === null ? "" : `. The last attempt failed: ${problem}`;
  return `backup of pool ${pool} in ${to}: ${age}${proof === undefined ? "" : proofText(proof)}${failed}`;
}

const proofText = ({ ageMs, tookMs, problem }: NonNullable<BackupStatus["proof"]>): string =>
  problem === null
    ? `, restored on trial ${spanText(ageMs)} ago in ${spanText(tookMs)}`
    : `. It CANNOT BE RESTORED: ${problem}`;

/** What to do if a vault has lost the record of a takeover. */
export const lostFenceCure = (pool: string): string =>
  `the pool is served, but neither cleaned nor backed up. Copy its state now with hotspare restore --pool ${pool} --to <file>, and soon give it a new id; see docs/troubleshooting.md, When the vault is older than the hosts`;

const CURES: readonly (readonly [problem: string, cure: (pool: string) => string])[] = [
  [
    NO_HOST,
    () =>
      "write the entry into hotspare.yaml on all machines, and restart the hosts one after the other. hotspare config diff shows who lacks it; a host of 0.1.0 makes no backups",
  ],
  [
    "cannot be decrypted with the keys",
    () =>
      "copy the file of backup[].key from the machine that began the backup to all others, keep their old files, and restart their hosts. If all have the same file, add the line of a former key to it. If it never had another key, the backup is damaged; see docs/backup.md",
  ],
  [
    "the backups that were there are gone",
    () =>
      "mount its disk on each host's machine; copying then goes on by itself. If the backups were deleted, write another empty folder or prefix into backup[].to, and restart the hosts one after the other",
  ],
  [CURE, () => "do what this says on the machine of each host; copying then goes on by itself"],
  ["EROFS", () => `let the hosts write there. ${UNIT_FOLDERS}. Otherwise mount the disk for writing`],
  [SOURCE_AWAY, () => "bring the vault back; copying then goes on by itself"],
  [
    "is missing in the pool's journal",
    (pool) => `run hotspare checkpoint --pool ${pool}: the backup goes on from there`,
  ],
  ["but a later fence refers to it", lostFenceCure],
];

const UNRESTORABLE_CURE =
  "if the host lacked room or did not reach the backup, repair that; it tries again by itself. Otherwise run hotspare vault verify, and repair what it names. Then write another empty folder or prefix into backup[].to, and restart the hosts one after the other. Keep the old backup for its past";

/** Returns what to do about a backup that failed or is old. */
export const lateBackupCure = ({ pool, problem, proof }: BackupStatus): string =>
  CURES.find(([words]) => problem?.includes(words))?.[1](pool) ??
  (problem === null && proof?.problem ? UNRESTORABLE_CURE : null) ??
  "check whether the disk is mounted and has room, or whether hosts reach the bucket. Copying goes on by itself then; see docs/backup.md";
