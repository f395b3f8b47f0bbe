/**
 * Pools of several hosts in one process, on one vault in a temporary folder: the production code without listeners.
 * Dropping one is like `kill -9`: none of its work continues.
 */
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { HostStatusFile } from "../../../shared/wire/host-status.ts";
import type { Clock } from "../../../shared/clock.ts";
import { parseNodeId, parsePoolId, randomId, type BootId } from "../../../shared/ids.ts";
import { silentLog, type Log } from "../../../shared/log.ts";
import { systemRandom } from "../../../shared/random.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { DirectoryVault } from "../../../shared/vault/directory/directory-vault.ts";
import type { Vault } from "../../../shared/vault/vault.ts";
import { HostStatusFiles } from "../../../host/vault/host-status-files.ts";
import { SyncFailureGuard } from "../../../host/replica/sync-failure-guard.ts";
import { ImageWorker } from "../../../host/checkpoint/image-worker.ts";
import { StatusFileWriter } from "../../../host/node/status-file-writer.ts";
import { restoreInThread } from "../../../host/checkpoint/restore-worker.ts";
import { ImageThreadLimit } from "../../../host/checkpoint/image-thread-limit.ts";
import { PoolCheckpoints } from "../../../host/replica/pool-checkpoints.ts";
import { DiskState } from "../../../host/replica/disk-state.ts";
import { PoolDataFolder } from "../../../host/replica/pool-data-folder.ts";
import { Replica, type ReplicaOptions } from "../../../host/replica/replica.ts";
import type { Write } from "../../../host/store/store.ts";
import { replicaStatusOf } from "../../../host/runtime/replica-status.ts";
import { StateHashMonitor } from "../../../host/housekeeping/state-hash-monitor.ts";
import { StuckReplicaMonitor } from "../../../host/housekeeping/stuck-replica-monitor.ts";
import type { SchemaEntry } from "../../../host/store/schema/schema-entries.ts";

export const POOL = parsePoolId("main");

export const SCHEMA: readonly SchemaEntry[] = [
  { id: "entry", sql: "create table entry (id text primary key not null, n integer not null) strict" },
];

/** Adds `n` to an entry and returns the sum. */
export const add = (id: string, n = 1): Write => ({
  key: null,
  run: (db) => {
    const sql = "insert into entry values (?, ?) on conflict do update set n = n + excluded.n returning n";
    return db.prepare(sql).get(id, BigInt(n))?.["n"];
  },
});

/** Hosts that are started with checkpoints and status files, so that they can help each other. */
const HOSTS = ["host-a", "host-b", "host-c"].map(parseNodeId);

/** A fast clock for periodic work. */
const hurried: Clock = { ...systemClock, after: (delayMs, run) => systemClock.after(delayMs / 20, run) };

export interface EquippedHost {
  readonly pool: Replica;
  readonly checkpoints: PoolCheckpoints;
  readonly localState: DiskState;
  /** Folder with the host's local copies. */
  readonly data: string;
  stop(): Promise<void>;
  /**
   * Stops the remaining work of a pool whose machine has died, without any messages. Its data folder can then be used
   * again.
   */
  bury(): Promise<void>;
}

export class Cluster {
  readonly folder = mkdtempSync(join(tmpdir(), "hotspare-pool-"));
  readonly vaultFolder = join(this.folder, "vault");
  readonly #stops = new Set<() => Promise<void>>();
  readonly died: unknown[] = [];

  constructor() {
    mkdirSync(this.vaultFolder);
  }

  vault(): Vault {
    return new DirectoryVault({ directory: this.vaultFolder, random: systemRandom, clock: systemClock });
  }

  async start(host: string, changes: Partial<ReplicaOptions> & { first?: boolean; log?: Log } = {}): Promise<Replica> {
    const pool = new Replica({
      ...this.#options(host, changes),
      localState: this.#copy(host, changes.log),
      ...changes,
    });
    this.#stops.add(() => pool.stop());
    await pool.checkFormat();
    await pool.start();
    return pool;
  }

  /** Starts a host with checkpoints and with the status files through which stuck hosts get help. */
  async equip(
    host: string,
    {
      imageThreadLimit = new ImageThreadLimit(1),
      ...changes
    }: Partial<ReplicaOptions> & { first?: boolean; imageThreadLimit?: ImageThreadLimit } = {},
  ): Promise<EquippedHost> {
    const [localState, vault, self] = [this.#copy(host), this.vault(), parseNodeId(host)];
    const parts = { pool: POOL, host: self, localState, vault, vaultPlace: this.vaultFolder, clock: systemClock };
    const checkpoints = new PoolCheckpoints({
      ...parts,
      clock: hurried,
      temporary: join(this.folder, host, "images"),
      limits: () => ({ bytes: 2 ** 40, intervalMs: 2 ** 40, keep: 2 }),
      log: silentLog,
      die: (error) => this.died.push(error),
      imageThreadLimit,
      openImages: (options) => new ImageWorker(options),
    });
    const pool = new Replica({ ...this.#options(host, changes), vault, localState, hooks: checkpoints, ...changes });
    checkpoints.attach(pool);
    await pool.start();
    const bootId = randomId<BootId>(systemRandom);
    const hinted = (nowMs: number): HostStatusFile["pools"] => [
      replicaStatusOf({ replica: pool, checkpoints, operations: { handover: { inProgress: null } } }, nowMs)
        .statusFileEntry,
    ];
    const statusFiles = new StatusFileWriter({
      vault,
      host: self,
      bootId,
      version: "test",
      pools: hinted,
      revision: () => 0,
      rest: null,
      clock: hurried,
    });
    const others = HOSTS.filter((id) => id !== self);
    const { read: readStatusFile } = new HostStatusFiles(vault, hurried);
    const watched = { pool, checkpoints, vault, readStatusFile, hosts: () => others };
    const watches = { ...watched, clock: hurried, log: changes.log ?? silentLog };
    const stuck = new StuckReplicaMonitor(watches);
    const states = new StateHashMonitor({ ...watches, self });
    const stop = async (how: "alive" | "dead" = "alive"): Promise<void> => {
      this.#stops.delete(stop);
      stuck.stop();
      states.stop();
      statusFiles.stop();
      if (how === "alive") await pool.stop();
      else localState.store.close();
      await checkpoints.stop();
    };
    this.#stops.add(stop);
    const bury = (): Promise<void> => stop("dead");
    return { pool, checkpoints, localState, data: join(this.folder, host, "pools", POOL), stop, bury };
  }

  /** Opens a host's pool on an existing data folder, with another schema. */
  async follow(data: string, host: string, schema: readonly SchemaEntry[]): Promise<Replica> {
    const folder = new PoolDataFolder(data, POOL);
    const vault = { vaultPlace: this.vaultFolder, clock: systemClock, log: silentLog };
    const localState = new DiskState({ ...vault, pool: POOL, folder, restore: restoreInThread });
    const { settings, ...options } = this.#options(host, {});
    const pool = new Replica({
      ...options,
      settings: { ...settings, schema: schema.map(({ id }) => id) },
      schema,
      localState,
    });
    await pool.start();
    return pool;
  }

  /** Orders `pool` to depose the newest fence that it knows. */
  promote(pool: Replica, fence = pool.fence?.id ?? null): ReturnType<Replica["promote"]> {
    const request = { pool: POOL, bootId: "0".repeat(32), fence, cause: "test", votes: [] };
    return pool.promote(request, parseNodeId("proxy-1"));
  }

  /** Orders the same takeover like an operator who gives up those records. */
  giveUp(pool: Replica, from: number, to: number): ReturnType<Replica["promote"]> {
    const fence = pool.fence?.id ?? null;
    const request = { pool: POOL, bootId: "0".repeat(32), fence, cause: "test", votes: [], loss: { from, to } };
    return pool.promote(request, parseNodeId("operator"));
  }

  async end(): Promise<void> {
    for (const stop of this.#stops) await stop();
    rmSync(this.folder, { recursive: true, force: true });
  }

  #copy(host: string, log: Log = silentLog): DiskState {
    const data = join(this.folder, host);
    mkdirSync(data, { recursive: true });
    const folder = new PoolDataFolder(data, POOL);
    const restore = restoreInThread;
    return new DiskState({ pool: POOL, folder, vaultPlace: this.vaultFolder, clock: systemClock, log, restore });
  }

  #options(
    host: string,
    { first = false, log = silentLog }: { first?: boolean; log?: Log },
  ): Omit<ReplicaOptions, "localState"> {
    return {
      id: POOL,
      settings: {
        pool: POOL,
        self: parseNodeId(host),
        bootId: randomId<BootId>(systemRandom),
        isReopened: false,
        firstPreferred: first,
        orderable: false,
        takeoverTimeoutMs: 5000,
        listIntervalMs: 20,
        rejoin: "auto",
        schema: SCHEMA.map(({ id }) => id),
      },
      vault: this.vault(),
      schema: SCHEMA,
      reads: "check",
      clock: systemClock,
      random: systemRandom,
      log,
      die: (error) => this.died.push(error),
      syncFailureGuard: new SyncFailureGuard({
        hasWrittenSince: () => true,
        die: (error) => this.died.push(error),
        clock: systemClock,
      }),
      hooks: {
        committed: () => undefined,
        marked: () => Promise.resolve(),
        serving: () => undefined,
        request: () => undefined,
      },
    };
  }
}
