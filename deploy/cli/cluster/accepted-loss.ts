/**
 * Determines what is lost if a host serves although it cannot apply a record of the journal, because every host that
 * could is lost. Never gives up anything that a reachable host still has or may still get.
 */
import { HotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { fenceRef } from "../../../shared/formats/journal/head.ts";
import type { RecordHeader } from "../../../shared/formats/journal/record.ts";
import { slot, type Slot } from "../../../shared/position.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { stuckAtOf } from "../../../shared/wire/stranded.ts";
import type { FenceMessage, HostReport, PoolReport } from "../../../shared/wire/reports.ts";
import { endOfRange } from "../../../host/core/replica/journal-listing.ts";
import { JournalReader } from "../../../host/vault/journal-reader.ts";
import { findServing, poolEntryIn, type ClusterSnapshot } from "./cluster-client.ts";

export interface AcceptedLoss {
  readonly from: Slot;
  readonly to: Slot;
  readonly commits: number;
  /** LSNs of the lost commits, if there are any. */
  readonly firstLsn: number;
  readonly lastLsn: number;
}

/**
 * Returns the cluster as if no host were stuck at that record, to find the best of those that are.
 * @throws {HotspareError} HS_PROMOTE_REFUSED if the loss can be avoided.
 */
export function withoutAlarm(snapshot: ClusterSnapshot, pool: PoolId, from: Slot): ClusterSnapshot {
  const serving = findServing(snapshot, pool)?.host.id;
  if (serving !== undefined)
    throw refused(
      `${serving} serves pool ${pool}, so nothing has to be given up. The other hosts restore from its next checkpoint`,
    );
  const hopes = snapshot.hosts.flatMap(({ host, report }) => {
    const entry = report && poolEntryIn(report, pool);
    const hope = entry && hopeIn(entry, from);
    return hope === null ? [] : [`${host.id} ${hope}`];
  });
  if (hopes.length > 0) throw refused(`the loss can be avoided or reduced: ${hopes.join("; ")}`);
  return {
    ...snapshot,
    hosts: snapshot.hosts.map((one) =>
      one.report === null ? one : { ...one, report: cleared(one.report, pool, from) },
    ),
  };
}

/** Returns why that host may avoid the loss. */
function hopeIn(entry: PoolReport, from: Slot): string | null {
  const { slot: applied, alarm, unfit, role } = entry;
  const stuckAt = stuckAtOf(entry);
  if (applied >= from)
    return `has slot ${applied}${stuckAt === null ? "" : `, and is stuck at ${stuckAt}`}: ${alarm ?? unfit ?? "it can take over"}`;
  return alarm === null && role !== "offline" ? `may still apply it: ${unfit ?? "it can take over"}` : null;
}

function cleared(report: HostReport, pool: PoolId, from: Slot): HostReport {
  const pools = report.pools.map((entry) =>
    entry.pool === pool && stuckAtOf(entry) === from ? { ...entry, alarm: null } : entry,
  );
  return { ...report, pools };
}

/**
 * Reads the journal from that record to its end. `fence`: the newest one in that part, of a host that tried to take over
 * before it knew that it was stuck. Hosts read no further than that record, so they may not report it.
 * @throws {HotspareError} HS_RECORD_MISSING, HS_RECORD_INVALID if such a record must be restored from a backup;
 * HS_VAULT_IO.
 */
export async function readLoss(
  vault: Vault,
  pool: PoolId,
  from: Slot,
): Promise<{ readonly loss: AcceptedLoss; readonly fence: FenceMessage | null }> {
  const reader = new JournalReader(vault, pool);
  const listing = await reader.list(from);
  const beyond = listing.checkpoints.find((at) => at >= from);
  if (beyond !== undefined)
    throw refused(
      `there is a checkpoint at slot ${beyond}, from which hosts can restore. If they cannot, run hotspare vault verify to see why`,
    );
  const headers: RecordHeader[] = [];
  let fence: FenceMessage | null = null;
  let at = from;
  while (listing.slots.some((listed) => listed >= at)) {
    if (!listing.slots.includes(at))
      throw new HotspareError("HS_RECORD_MISSING", { pool, slot: at, reason: "later records exist" });
    const { records, stop } = await reader.read(at, endOfRange(listing, at));
    const last = records.at(-1)?.record.header.slot;
    if (stop !== null || last === undefined) {
      const reason = "it cannot be read. Restore it from a backup of the vault";
      throw new HotspareError("HS_POOL_STUCK", { pool, slot: last === undefined ? at : last + 1, reason });
    }
    headers.push(...records.map(({ record }) => record.header));
    const newest = records.findLast(({ record }) => record.kind === "fence");
    if (newest !== undefined) fence = fenceRef(newest.record, newest.hash);
    at = slot(last + 1);
  }
  const [first] = headers;
  if (first === undefined) throw refused(`the journal of pool ${pool} has no slot ${from}`);
  const commits = headers.reduce((sum, header) => sum + header.commits, 0);
  const loss = { from, to: slot(at - 1), commits, firstLsn: first.firstLsn, lastLsn: first.firstLsn + commits - 1 };
  return { loss, fence };
}

/**
 * Returns whether the owner of the fence is stuck, and so does not serve. Any other owner may have come back with all
 * records since the snapshot, and no order may depose it unseen.
 */
export function isOfStuckHost({ owner }: FenceMessage, pool: PoolId, { hosts }: ClusterSnapshot): boolean {
  const report = hosts.find(({ host }) => host.id === owner)?.report;
  const entry = report ? poolEntryIn(report, pool) : null;
  return entry !== null && stuckAtOf(entry) !== null;
}

export function lossText({ from, to, commits, firstLsn, lastLsn }: AcceptedLoss): string {
  const what = `${commits} commit${commits === 1 ? "" : "s"}`;
  return `${what}${commits === 0 ? "" : `, LSN ${range(firstLsn, lastLsn)}`} (slot ${range(from, to)})`;
}

const range = (first: number, last: number): string => (first === last ? String(first) : `${first} to ${last}`);

/** Returns the consequences for the person who decides. */
export function lossConsequences(loss: AcceptedLoss, { pool, target, snapshot }: LossyTakeover): readonly string[] {
  const silent = snapshot.hosts.filter(({ report }) => report === null).map(({ host }) => host.id);
  return [
    `No reachable host can apply slot ${loss.from} of pool ${pool}. ${target} would serve the state before it.`,
    `LOST would be ${lossText(loss)}. These writes were acknowledged to clients.`,
    ...(silent.length === 0
      ? []
      : [
          `${silent.join(", ")} did not answer. A host that was primary has all of it on its disk. If you can start that host in any way, do so instead.`,
        ]),
    "The records stay in the journal. A host that comes back with their changes keeps its copy aside in its data folder.",
  ];
}

interface LossyTakeover {
  readonly pool: PoolId;
  readonly target: string;
  readonly snapshot: ClusterSnapshot;
}

const refused = (reason: string): HotspareError => new HotspareError("HS_PROMOTE_REFUSED", { reason });
