/** Runs pools of a host in the thread that creates it: the main thread, or one whose entry is `executor-thread.ts`. */
import type { Config } from "../../shared/config/settings/config.ts";
import { HotspareError } from "../../shared/errors.ts";
import type { PoolId } from "../../shared/ids.ts";
import { NO_DECISIONS, type Decisions } from "../../shared/formats/revisions/decisions.ts";
import type { ProbeReport } from "../../shared/vault/write-probe.ts";
import type { AppListener } from "../app/http/app-listener.ts";
import { freshLagMs } from "../replica/fresh-lag.ts";
import { SyncFailureGuard } from "../replica/sync-failure-guard.ts";
import { FormatUpgrade } from "../operations/format-upgrade.ts";
import type { PoolExecutor } from "./pool-executor.ts";
import { LazyVault } from "../vault/lazy-vault.ts";
import { OpenedPool } from "./open-pool.ts";
import type { PoolDependencies } from "./build-pool.ts";
import { replicaStatusOf, type ReplicaStatus } from "./replica-status.ts";
import { StandbyVoter } from "../voting/standby-vote.ts";
import type { ExecutorPlatform } from "./executor-platform.ts";
import type { PoolHandlers } from "../control/control-handlers.ts";

export interface InlineExecutorOptions extends Omit<
  PoolDependencies,
  "config" | "decisions" | "syncFailureGuard" | "probe" | "fileVault"
> {
  /** Initial configuration. */
  readonly config: Config;
  readonly platform: Omit<ExecutorPlatform, "openExecutor" | "cores">;
  /** Passes requests to the applications of these pools. */
  readonly listener: Pick<AppListener, "add" | "remove">;
}

/** Probe report before the host's first write to the vault. */
const NOTHING_WRITTEN: ProbeReport = {
  ok: false,
  ageMs: 0,
  latencyMs: 0,
  reason: "nothing was written yet",
  distrusted: false,
};

export class InlineExecutor implements PoolExecutor {
  readonly #options: InlineExecutorOptions;
  readonly #dependencies: PoolDependencies;
  readonly #pools = new Map<PoolId, OpenedPool>();
  readonly #listeners = new Set<() => void>();
  readonly #voter: StandbyVoter;
  readonly #formatUpgrade: FormatUpgrade;
  readonly #syncFailureGuard: SyncFailureGuard;
  /**
   * Vault for the contents of files. It is separate from the journal's, so that no commit waits for the bytes of a
   * file.
   */
  readonly #fileVault: LazyVault;
  #config: Config;
  #decisions = NO_DECISIONS;
  #probe: { readonly report: ProbeReport; readonly atMs: number };
  #refusal: HotspareError | null = null;

  constructor(options: InlineExecutorOptions) {
    const { own, readStatusFile, client, clock, log, die } = options;
    this.#options = options;
    this.#config = options.config;
    this.#probe = { report: NOTHING_WRITTEN, atMs: clock.monotonicMs() };
    this.#syncFailureGuard = new SyncFailureGuard({
      hasWrittenSince: (sinceMs) => this.#hasWrittenSince(sinceMs),
      die,
      clock,
    });
    const { vaultPlace: directory, platform } = options;
    this.#fileVault = new LazyVault(() => platform.openVault({ directory, clock, onFailure: die }));
    this.#dependencies = {
      ...options,
      fileVault: this.#fileVault.get,
      config: () => this.#config,
      decisions: () => this.#decisions,
      syncFailureGuard: this.#syncFailureGuard,
      probe: () => this.#probed(),
    };
    const configured = { self: own.id, hosts: () => this.#config.hosts };
    const pools = (): readonly OpenedPool["replica"][] => this.replicas;
    const probe = { report: () => this.#probed() };
    const health = (): Config["health"] => this.#config.health;
    this.#voter = new StandbyVoter({ ...configured, health, pools, readStatusFile, probe, client, clock });
    this.#formatUpgrade = new FormatUpgrade({ ...configured, client, clock, log });
  }

  /** The pools' replicas. */
  get replicas(): readonly OpenedPool["replica"][] {
    return [...this.#pools.values()].map(({ replica }) => replica);
  }

  readonly handlers: PoolHandlers = {
    promote: async (request, from) => await this.#find(request.pool).replica.promote(request, from),
    vote: async ({ pool, fence }) => await this.#voter.vote(this.#find(pool).replica, fence),
    appended: async ({ pool, asksLag }) => {
      const { replica } = this.#find(pool);
      const answer = replica.onAppended();
      return asksLag === true ? { ...answer, lagMs: await freshLagMs(replica, this.#options.clock) } : answer;
    },
    checkpoint: async ({ pool, reason }) => await this.#find(pool).checkpoints.take(reason),
    handover: async (request) => await this.#find(request.pool).operations.handover.run(request),
    work: async ({ pool, call }) => await this.#find(pool).work(call),
    "finish-upgrade": async (request) => await this.#formatUpgrade.finish(this.#find(request.pool).replica, request),
  };

  async open(id: PoolId, time: "first" | "again"): Promise<void> {
    const config = this.#config.pools.find((pool) => pool.id === id);
    if (config === undefined) throw this.#unknown(id);
    const pool = await OpenedPool.open(this.#dependencies, config, time);
    this.#pools.set(id, pool);
    for (const event of ["primary", "standby", "role"] as const) pool.replica.on(event, () => this.#roleChanged());
    pool.replica.blockWrites(this.#refusal);
    this.#options.listener.add(pool.server);
    if (this.#decisions.revision > 0) pool.operations.applyDecisions(this.#decisions);
  }

  async begin(id: PoolId): Promise<void> {
    await this.#find(id).begin();
  }

  retire(id: PoolId): void {
    // The pool may be leaving already.
    this.#pools.get(id)?.replica.stopAcceptingOrders();
  }

  async leave(id: PoolId, cause: string): Promise<void> {
    await this.#find(id).leave(cause);
  }

  async close(id: PoolId): Promise<void> {
    const pool = this.#pools.get(id);
    if (pool === undefined) return;
    this.#pools.delete(id);
    await this.#options.listener.remove(id, this.#config.takeover.finishMs);
    await pool.close();
  }

  enrol(): Promise<void> {
    for (const { replica } of this.#pools.values()) replica.enrol();
    return Promise.resolve();
  }

  configure(config: Config): void {
    this.#config = config;
    for (const pool of this.#pools.values()) pool.configure();
  }

  decided(decisions: Decisions): void {
    this.#decisions = decisions;
    for (const { operations } of this.#pools.values()) operations.applyDecisions(decisions);
  }

  probed(report: ProbeReport): void {
    this.#probe = { report, atMs: this.#options.clock.monotonicMs() };
  }

  /** Records that a folder of the shared vault could not be synced. All pools of this executor must restart. */
  recordSyncFailure(error: unknown): void {
    this.#syncFailureGuard.record(error);
  }

  refuseWrites(error: HotspareError | null): void {
    this.#refusal = error;
    for (const { replica } of this.#pools.values()) replica.blockWrites(error);
  }

  status(nowMs: number): readonly ReplicaStatus[] {
    return [...this.#pools.values()].map((pool) => replicaStatusOf(pool, nowMs));
  }

  vaultTroubledMs(): number {
    return this.#options.vault.troubledMs();
  }

  onRole(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  async stop(): Promise<void> {
    this.#voter.stop();
    this.#formatUpgrade.stop();
    this.#syncFailureGuard.stop();
    await this.#fileVault.close();
  }

  #roleChanged(): void {
    for (const listener of this.#listeners) listener();
  }

  #probed(): ProbeReport {
    const { report, atMs } = this.#probe;
    return { ...report, ageMs: report.ageMs + this.#options.clock.monotonicMs() - atMs };
  }

  /** Returns whether this host has written to the vault since then, or could have as a new process. */
  #hasWrittenSince(sinceMs: number): boolean {
    const { distrusted, ok, ageMs } = this.#probed();
    return distrusted || (ok && this.#options.clock.monotonicMs() - ageMs > sinceMs);
  }

  #find(id: string): OpenedPool {
    const pool = this.#pools.get(id as PoolId);
    if (pool) return pool;
    throw this.#unknown(id);
  }

  #unknown(id: string): HotspareError {
    const accepted = [...this.#pools.keys()].join(", ");
    return new HotspareError("HS_MESSAGE_INVALID", { field: "pool", found: id, accepted });
  }
}
