/**
 * Publishes a prepared import: takes the pool over by the normal protocol as the host that will serve it, and writes
 * schema and rows to the journal as that host's commits. From the fence on the state has a mark
 * (`host/store/import-mark.ts`) that prevents hosts from serving it; the last record removes the mark. The next run
 * continues an interrupted one, and the LSN shows where. If the rows contain LSNs, as a restored file may, empty
 * records come before the last one, so that none of those LSNs is used again.
 */
import { DatabaseSync } from "node:sqlite";
import { FIRST_WRITE_VERSION } from "../../../shared/formats/journal/record-versions.ts";
import { sleep, type Clock } from "../../../shared/clock.ts";
import type { HostConfig, PoolConfig } from "../../../shared/config/settings/config.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { parseNodeId, randomId, type BootId } from "../../../shared/ids.ts";
import { silentLog } from "../../../shared/log.ts";
import type { Random } from "../../../shared/random.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { ImageThreadLimit } from "../../../host/checkpoint/image-thread-limit.ts";
import { ImageWorker } from "../../../host/checkpoint/image-worker.ts";
import { restoreInThread } from "../../../host/checkpoint/restore-worker.ts";
import { PoolCheckpoints } from "../../../host/replica/pool-checkpoints.ts";
import { DiskState } from "../../../host/replica/disk-state.ts";
import { PoolDataFolder } from "../../../host/replica/pool-data-folder.ts";
import { SyncFailureGuard } from "../../../host/replica/sync-failure-guard.ts";
import { Replica } from "../../../host/replica/replica.ts";
import { FINISH_IMPORT, importMark } from "../../../host/store/import-mark.ts";
import { isImportMark } from "../../../shared/formats/journal/record.ts";
import { digestRows } from "../../../host/store/state-hash.ts";
import type { PreparedImport } from "./prepare-import.ts";
import type { SchemaEntry } from "../../../host/store/schema/schema-entries.ts";

export interface PublishOptions {
  readonly pool: PoolConfig;
  readonly host: HostConfig;
  /** Schema entries of the application. */
  readonly schema: readonly SchemaEntry[];
  readonly prepared: PreparedImport;
  readonly vault: Vault;
  readonly vaultPlace: string;
  /** Returns the record format with which new pools of this cluster begin. */
  readonly firstFormat: () => Promise<number>;
  readonly clock: Clock;
  readonly random: Random;
  readonly takeoverTimeoutMs: number;
  readonly progress: (text: string, done: number, total: number) => void;
}

export interface PublishedImport {
  readonly slot: number;
  readonly lsn: number;
  readonly epoch: number;
  /** Records that an earlier run has published. */
  readonly continued: number;
}

const SELF = parseNodeId("cli");
const CAUSE = "hotspare import";
const LIST_INTERVAL_MS = 100;
const POLL_MS = 20;
/** The commit with the schema comes before the rows. */
const SCHEMA_COMMITS = 1;
/** Largest number of commits in a record. */
const MAX_COMMITS = 2 ** 32 - 1;

/** @throws {HotspareError} HS_IMPORT_OCCUPIED; errors of the vault or the local disk. The next run continues from there. */
export async function publishImport(options: PublishOptions): Promise<PublishedImport> {
  const died = Promise.withResolvers<never>();
  died.promise.catch(() => undefined);
  const opened = openPool(options, died.reject);
  try {
    return await Promise.race([journal(options, opened), died.promise]);
  } finally {
    await opened.hosted.stop();
    await opened.checkpoints.stop();
  }
}

interface OpenedPool {
  readonly hosted: Replica;
  readonly copy: DiskState;
  readonly checkpoints: PoolCheckpoints;
}

function openPool(options: PublishOptions, die: (error: unknown) => void): OpenedPool {
  const { pool, host, schema, prepared, vault, vaultPlace, clock, random } = options;
  const folder = new PoolDataFolder(host.data, pool.id);
  const shared = { pool: pool.id, vaultPlace, clock, log: silentLog };
  const copy = new DiskState({ ...shared, folder, keyTtls: pool.idempotency, restore: restoreInThread });
  const checkpoints = new PoolCheckpoints({
    ...shared,
    host: host.id,
    localState: copy,
    vault,
    temporary: folder.imagesFolder,
    limits: () => pool.checkpoint,
    die,
    imageThreadLimit: new ImageThreadLimit(1),
    openImages: (of) => new ImageWorker(of),
  });
  const entries = [importMark(prepared.content), ...schema];
  const hosted = new Replica({
    id: pool.id,
    settings: {
      pool: pool.id,
      self: host.id,
      bootId: randomId<BootId>(random),
      isReopened: false,
      firstPreferred: false,
      orderable: false,
      takeoverTimeoutMs: options.takeoverTimeoutMs,
      listIntervalMs: LIST_INTERVAL_MS,
      rejoin: "auto",
      schema: entries.map(({ id }) => id),
    },
    vault,
    localState: copy,
    schema: entries,
    reads: "barrier",
    clock,
    random,
    log: silentLog,
    die,
    firstFormat: options.firstFormat,
    syncFailureGuard: new SyncFailureGuard({ hasWrittenSince: () => true, die, clock }),
    hooks: checkpoints,
  });
  checkpoints.attach(hosted);
  return { hosted, copy, checkpoints };
}

async function journal(options: PublishOptions, { hosted, copy, checkpoints }: OpenedPool): Promise<PublishedImport> {
  const { prepared, progress, pool } = options;
  await reachHead(options, hosted);
  requireVacant(options, copy);
  if (copy.store.head === null) await requireFormat(options);
  await takeOver(options, hosted);
  const continued = Math.min(prepared.records, Math.max(0, hosted.lsn - SCHEMA_COMMITS));
  for (let index = continued; index < prepared.records; index += 1) {
    await hosted.journal([prepared.operation(index)]);
    progress(`writing to the journal of pool ${pool.id}`, index + 1, prepared.records);
  }
  verify(options, copy);
  while (hosted.lsn < prepared.newestLsn) {
    await hosted.journal([], Math.min(prepared.newestLsn - hosted.lsn, MAX_COMMITS));
  }
  await hosted.journal([{ type: "sql", sql: FINISH_IMPORT, parameters: [] }]);
  const { slot } = await checkpoints.take("an import");
  return { slot, lsn: hosted.lsn, epoch: hosted.fence?.epoch ?? 0, continued };
}

async function reachHead({ clock, pool }: PublishOptions, hosted: Replica): Promise<void> {
  await hosted.start();
  while (hosted.state.atHeadMs === null) {
    const { alarm } = hosted.state;
    if (alarm) throw occupied(pool, `it cannot be followed: ${alarm.reason} (${alarm.code})`);
    await sleep(clock, POLL_MS);
  }
}

/** Requires a pool without history, or with an unfinished import of the same data. */
function requireVacant({ pool, prepared }: PublishOptions, { store }: DiskState): void {
  const { head, schema } = store;
  const [first] = schema;
  if (head === null || first === importMark(prepared.content).id) return;
  if (first !== undefined && isImportMark(first)) {
    throw occupied(
      pool,
      "another import, with other rows or another schema, is not finished. Finish it with the same file and application",
    );
  }
  throw occupied(
    pool,
    `it already has a history: slot ${head.slot}, epoch ${head.fence.epoch} of ${head.fence.owner}. Give the pool another id in hotspare.yaml on each machine, and import before a host starts`,
  );
}

/** Checks the format before anything is published, because publishing gives the pool a history. */
async function requireFormat({ prepared: { tooNew }, schema, firstFormat }: PublishOptions): Promise<void> {
  if (tooNew === null || (await firstFormat()) > FIRST_WRITE_VERSION) return;
  throw new HotspareError("HS_SCHEMA_REFUSED", { id: schema.map(({ id }) => id).join(", "), reason: tooNew });
}

async function takeOver({ pool, random }: PublishOptions, hosted: Replica): Promise<void> {
  const bootId = randomId<BootId>(random);
  const request = { pool: pool.id, bootId, fence: hosted.fence?.id ?? null, cause: CAUSE, votes: [] };
  const { outcome, reason } = await hosted.promote(request, SELF);
  if (outcome !== "serving") throw occupied(pool, `this host cannot take it over: ${reason}`);
}

/** Compares the published rows with the rehearsed ones, table by table. */
function verify({ prepared, pool }: PublishOptions, { store }: DiskState): void {
  const db = new DatabaseSync(store.file, { readOnly: true });
  try {
    for (const { name, rows, hash, stateSql } of prepared.tables) {
      const found = digestRows(db, stateSql);
      if (found.hash === hash) continue;
      throw occupied(pool, `table ${name} has ${found.rows} rows, but ${rows} were written, or their contents differ`);
    }
  } finally {
    db.close();
  }
}

const occupied = ({ id }: PoolConfig, reason: string): HotspareError =>
  new HotspareError("HS_IMPORT_OCCUPIED", { pool: id, reason });
