/**
 * Keeps the backups of a host's pools up to date while it is this host's turn. One thread copies to each place, one pool
 * after the other.
 */
import type { Clock } from "../../shared/clock.ts";
import type { BackupConfig, Config } from "../../shared/config/settings/config.ts";
import { reasonOf } from "../../shared/errors.ts";
import { sha256 } from "../../shared/hash.ts";
import type { NodeId, PoolId, Sha256 } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import { slot, type Slot } from "../../shared/position.ts";
import { RepeatingTask } from "../../shared/runtime/repeating-task.ts";
import { oldestBackupMs, SOURCE_AWAY, type BackupReport } from "../../shared/wire/backup-report.ts";
import type { PoolReport } from "../../shared/wire/reports.ts";
import { backupHost, type Copier } from "../core/policy/backup-turn.ts";
import type { StatusFileReader } from "../vault/host-status-files.ts";
import { placeText } from "../../shared/vault/place-text.ts";
import type { BackupPlace } from "./open-place.ts";
import type { ProofOptions } from "./prove-backup.ts";
import type { BackupWorker } from "./backup-worker.ts";
import { CURE } from "../../shared/vault/access-problem.ts";
import { UNLESS_OF_HOSTS } from "../../shared/vault/vault-errors.ts";

export interface BackupKeeperOptions {
  readonly self: NodeId;
  readonly backups: readonly BackupConfig[];
  readonly config: () => Config;
  /** The hosts that take part, without this one. */
  readonly others: () => readonly NodeId[];
  readonly reports: () => readonly PoolReport[];
  readonly readStatusFile: StatusFileReader;
  /** Reads anything from the vault, and rejects if that fails. */
  readonly tryVault: () => Promise<unknown>;
  readonly open: (place: BackupPlace) => Pick<BackupWorker, "copy" | "stop">;
  /** Receives the state of all backups of this host, after each change. */
  readonly tell: (backups: readonly BackupReport[]) => void;
  readonly prove: (options: Omit<ProofOptions, "folder">) => Promise<string | null>;
  readonly clock: Clock;
  readonly log: Log;
}

interface Kept {
  readonly pool: PoolId;
  readonly to: string;
  /** When the last attempt began. */
  triedMs: number;
  completeMs: number | null;
  problem: string | null;
  /** From when on a first copy that has not ended counts as failed. Proxies judge later ones by their age. */
  readonly lateMs: number;
  /** When the next restore on trial is due. */
  proofDueMs: number;
  proof: { readonly endedMs: number; readonly tookMs: number; readonly problem: string | null } | null;
}

const TELL_MS = 5000;
/** A host is silent if its tick has not moved for so long. Backups may be more frequent than its status. */
const SILENT_MS = 10_000;
/** A backup is restored on trial soon after this host has begun to make it, and then each day. */
const FIRST_PROOF_MS = 10 * 60_000;
const PROOF_MS = 24 * 60 * 60_000;
const MAX_TEXT = 1024;
/** Hosts look so often whose turn it is. Otherwise hosts that restart each day would never make a daily backup. */
const LOOK_MS = 10_000;
const RETRY_MS = 60_000;
const ENDLESS = "it has not ended yet. Unless the pool is very large, check whether the place of the backup hangs";

/** Tells other hosts that this one has the entry. If two name the same place differently, both copy, which does no harm. */
export const backupName = ({ to, pools }: BackupConfig): string => sha256(`${to} ${pools?.join()}`).slice(0, 16);

/** Returns a divisor of `every`, so that the host looks whenever a copy is due. */
const lookMsOf = ({ everyMs }: BackupConfig): number => Math.floor(everyMs / Math.ceil(everyMs / LOOK_MS));

/** The alarm must end soon after a repair, but a large pool must not be restored all the time. */
const gapAfterFailure = (tookMs: number): number => Math.min(PROOF_MS, Math.max(FIRST_PROOF_MS, 10 * tookMs));

function isDue({ triedMs, problem }: Kept, backup: BackupConfig, nowMs: number): boolean {
  const gapMs = problem === null ? backup.everyMs : Math.min(backup.everyMs, RETRY_MS);
  return nowMs - triedMs >= gapMs - lookMsOf(backup) / 2;
}

export class BackupKeeper {
  readonly #options: BackupKeeperOptions;
  readonly #tasks: readonly RepeatingTask[];
  readonly #workers: readonly Pick<BackupWorker, "stop">[];
  readonly #kept = new Map<string, Kept>();
  /** Their newest ticks, and since when these are known. */
  readonly #ticks = new Map<NodeId, { readonly tick: number; readonly sinceMs: number }>();

  constructor(options: BackupKeeperOptions) {
    const { clock, backups, open } = options;
    this.#options = options;
    const workers = backups.map((backup) => ({ backup, worker: open(backup) }));
    this.#workers = workers.map(({ worker }) => worker);
    this.#tasks = [
      ...workers.map(
        ({ backup, worker }) =>
          new RepeatingTask({
            clock,
            gapMs: lookMsOf(backup),
            work: (signal) => this.#copyAll(backup, worker, signal),
          }),
      ),
      new RepeatingTask({ clock, gapMs: TELL_MS, work: async () => this.#tell() }),
    ];
  }

  stop(): void {
    for (const task of this.#tasks) task.stop();
    for (const worker of this.#workers) worker.stop();
  }

  async #copyAll(backup: BackupConfig, worker: Pick<BackupWorker, "copy">, signal: AbortSignal): Promise<void> {
    const { to, key, keepMs, everyMs, pools } = backup;
    const others = await this.#look(backupName(backup));
    for (const report of this.#options.reports()) {
      const pool = report.pool as PoolId;
      const isWanted = pools === null || pools.includes(pool);
      if (!isWanted || this.#hostFor(report, others) !== this.#options.self) {
        this.#kept.delete(`${to} ${pool}`);
        continue;
      }
      const kept = this.#kept.get(`${to} ${pool}`);
      const begins = kept === undefined;
      if (report.slot > 0 && (begins || isDue(kept, backup, this.#options.clock.monotonicMs())))
        await this.#copy({ pool, upTo: slot(report.slot), keepMs, begins }, { to, key, everyMs, worker, signal });
      signal.throwIfAborted();
    }
    this.#tell();
  }

  async #copy(
    request: Omit<Parameters<BackupWorker["copy"]>[0], "configHash">,
    {
      to,
      key,
      everyMs,
      worker,
      signal,
    }: BackupPlace & { everyMs: number; worker: Pick<BackupWorker, "copy">; signal: AbortSignal },
  ): Promise<void> {
    const { clock, log } = this.#options;
    const { pool } = request;
    const name = `${to} ${pool}`;
    const beganMs = clock.monotonicMs();
    const fresh = { pool, to: placeText(to), triedMs: beganMs, completeMs: null, problem: null, proof: null };
    const kept: Kept = this.#kept.get(name) ?? {
      ...fresh,
      lateMs: beganMs + oldestBackupMs(everyMs),
      proofDueMs: beganMs + FIRST_PROOF_MS,
    };
    kept.triedMs = beganMs;
    this.#kept.set(name, kept);
    try {
      const copied = await worker.copy({ ...request, configHash: this.#options.config().hash }, signal);
      // A large restore takes long, and copying goes on meanwhile.
      if (beganMs >= kept.proofDueMs) void this.#prove(kept, { to, key, copied, signal });
      if (kept.problem !== null) log.info({ pool, to: kept.to }, "the backup works again");
      Object.assign(kept, { completeMs: beganMs, problem: null } satisfies Partial<Kept>);
    } catch (error) {
      if (signal.aborted) return;
      // Both places are vaults, so their errors look alike.
      const reason = await this.#options.tryVault().then(
        () =>
          reasonOf(error)
            .replaceAll(/\bthe vault\b/gi, "the place of the backup")
            .replace(UNLESS_OF_HOSTS, CURE),
        () => SOURCE_AWAY,
      );
      if (kept.problem !== reason) log.error({ pool, to: kept.to, reason }, "the backup failed");
      kept.problem = reason;
    }
  }

  /** Another host's hash is the better witness, but a host alone has only its own. Never rejects. */
  async #prove(
    kept: Kept,
    { to, key, copied, signal }: BackupPlace & { copied: Slot; signal: AbortSignal },
  ): Promise<void> {
    const { clock, log, self, others, readStatusFile, prove } = this.#options;
    const { pool } = kept;
    // Until it has ended, no other one begins.
    kept.proofDueMs = Number.POSITIVE_INFINITY;
    for (const host of [...others(), self]) {
      const status = (await readStatusFile(host, [pool]).catch(() => null))?.status;
      const claim = status?.pools[0]?.stateHashes.findLast(({ slot: at }) => at <= copied);
      if (claim === undefined) continue;
      const beganMs = clock.monotonicMs();
      const stateHash = claim.hash as Sha256;
      const problem = await prove({ to, key, pool, upTo: slot(claim.slot), stateHash, signal }).catch(reasonOf);
      if (signal.aborted) return;
      const endedMs = clock.monotonicMs();
      const tookMs = endedMs - beganMs;
      kept.proof = { endedMs, tookMs, problem };
      kept.proofDueMs = endedMs + (problem === null ? PROOF_MS : gapAfterFailure(tookMs));
      if (problem === null)
        log.info({ pool, to: kept.to, slot: claim.slot, tookMs }, "the backup was restored on trial");
      else log.error({ pool, to: kept.to, reason: problem }, "the backup cannot be restored");
      return;
    }
    // No host has computed a hash yet.
    kept.proofDueMs = clock.monotonicMs();
  }

  /** Reads what the other hosts say of themselves. One whose file lacks the entry would let its turn pass for ever. */
  async #look(entry: string): Promise<ReadonlyMap<NodeId, ReadonlyMap<string, string>>> {
    const { others, readStatusFile, config } = this.#options;
    const pools = config().pools.map(({ id }) => id);
    const alive = new Map<NodeId, ReadonlyMap<string, string>>();
    for (const host of others()) {
      const found = await readStatusFile(host, pools).catch(() => null);
      if (found === null || !(found.status.backups ?? []).includes(entry)) continue;
      const { status, isHeard } = found;
      const last = this.#ticks.get(host);
      const nowMs = this.#options.clock.monotonicMs();
      const sinceMs = last?.tick === status.tick ? last.sinceMs : nowMs;
      this.#ticks.set(host, { tick: status.tick, sinceMs });
      if (isHeard || nowMs - sinceMs < SILENT_MS)
        alive.set(host, new Map(status.pools.map(({ pool, role }) => [pool, role])));
    }
    return alive;
  }

  #hostFor(
    { pool, role }: Pick<PoolReport, "pool" | "role">,
    others: ReadonlyMap<NodeId, ReadonlyMap<string, string>>,
  ): NodeId | null {
    const { self, config } = this.#options;
    const hosts = config().hosts.map(({ id }): Copier => {
      if (id === self) return { host: id, role, isAlive: true };
      return { host: id, role: others.get(id)?.get(pool) ?? "", isAlive: others.has(id) };
    });
    return backupHost(hosts);
  }

  #tell(): void {
    const nowMs = this.#options.clock.monotonicMs();
    const reports = [...this.#kept.values()].map(({ pool, to, completeMs, problem, proof, lateMs }): BackupReport => ({
      pool,
      to: to.slice(0, MAX_TEXT),
      ageMs: completeMs === null ? null : nowMs - completeMs,
      problem: problem?.slice(0, MAX_TEXT) ?? (completeMs === null && nowMs > lateMs ? ENDLESS : null),
      ...(proof !== null && {
        proof: {
          ageMs: nowMs - proof.endedMs,
          tookMs: proof.tookMs,
          problem: proof.problem && proof.problem.slice(0, MAX_TEXT),
        },
      }),
    }));
    this.#options.tell(reports);
  }
}
