/**
 * One pool on one host: the shell around `core/replica/step.ts`. It passes events to the core one at a time and
 * performs the returned effects. Results of asynchronous work come back as events.
 *
 * Pools share only the vault. The application uses this object, and proxies use its report.
 */
import { sleep, type Clock } from "../../shared/clock.ts";
import { watchClockStep } from "../../shared/clocks/clock-step.ts";
import { HotspareError, isHotspareError } from "../../shared/errors.ts";
import { randomId, type NodeId, type OriginId, type PoolId, type RecordId } from "../../shared/ids.ts";
import type { Head } from "../../shared/formats/journal/head.ts";
import {
  operationsOf,
  type FenceRef,
  type Operation,
  type EncodedRecord,
} from "../../shared/formats/journal/record.ts";
import type { Log } from "../../shared/log.ts";
import { lsn, type Lsn, type Slot } from "../../shared/position.ts";
import type { Random } from "../../shared/random.ts";
import type { Vault } from "../../shared/vault/vault.ts";
import type { Answer, Request } from "../../shared/wire/messages.ts";
import type { PoolReport } from "../../shared/wire/reports.ts";
import type { JobReport } from "../../shared/wire/job-report.ts";
import type { LargeCommit } from "../../shared/wire/large-commit.ts";
import type { Stranded } from "../../shared/wire/stranded.ts";
import { Committer } from "../commit/committer.ts";
import type { SettledListener } from "../commit/execute-group.ts";
import { NO_PRIMARY_TASK, type PrimaryTask } from "./primary-task.ts";
import type {
  ReplicaEvent,
  ReplicaState,
  StepInputs,
  ReplicaSettings,
  ReloadableSettings,
} from "../core/replica/state.ts";
import { initialReplica, isServing, isUnrecoverable, roleOf, stepReplica } from "../core/replica/step.ts";
import { releaseRecord } from "../core/replica/primary.ts";
import { EMPTY_DRAFT, recordStep, type ReceiptDraft } from "../core/replica/receipt-draft.ts";
import { nextTickAtMs } from "../core/replica/next-tick.ts";
import { checkJournalFormat } from "../vault/journal-format.ts";
import type { SyncFailureGuard } from "./sync-failure-guard.ts";
import { JournalReader, type AskForNews } from "../vault/journal-reader.ts";
import { JournalWatcher } from "../vault/journal-watcher.ts";
import { withObstacle, type CopyFault } from "./copy-watch.ts";
import { KeyPurge } from "./key-purge.ts";
import { previousTerm } from "./previous-term.ts";
import type { LocalState } from "./local-state.ts";
import { persistOwnRelease } from "./persist-own-release.ts";
import { ReplicaEffects } from "./replica-effects.ts";
import type { ReplicaHooks } from "./replica-hooks.ts";
import { PoolListeners, type ListenedEvent } from "../commit/pool-listeners.ts";
import { ReplicaLog } from "./replica-log.ts";
import { orderOf, TakeoverOrders } from "./takeover-orders.ts";
import { refusalText, reportOf, retryingText, workOf } from "./replica-report.ts";
import { ReplicaTicks } from "./replica-ticks.ts";
import type { AppliedListener, Consistency, PoolAccess, Written } from "../commit/pool-access.ts";
import { LeadershipCheck } from "./fence-check.ts";
import type { Write, Store } from "../store/store.ts";
import type { StartSchemaProcess } from "../store/schema-process.ts";
import { mayBeSettled, QUEUE_BOUNDS, WriteQueue } from "../commit/write-queue.ts";
import type { Db } from "../store/sqlite/db.ts";
import type { SchemaEntry } from "../store/schema/schema-entries.ts";
import type { ClaimRoom } from "../among-pools/room-claims.ts";
import type { Turns } from "../../shared/runtime/queues/pool-turns.ts";

export interface ReplicaOptions {
  readonly id: PoolId;
  readonly settings: ReplicaSettings;
  readonly vault: Vault;
  readonly localState: LocalState;
  /** The application's schema entries, in order. */
  readonly schema: readonly SchemaEntry[];
  readonly reads: "check" | "barrier";
  /** Default: the vault is a folder. */
  readonly inBucket?: boolean;
  readonly onMembers?: boolean;
  /** Default of these three: the host has no other pool. */
  readonly claimRoom?: ClaimRoom;
  /** Of the application, for the report. */
  readonly code?: { readonly hash: string; isOutdated(nowMs: number): boolean } | undefined;
  readonly trials?: Turns;
  readonly entryTurns?: Turns;
  /** See `JournalReader`. Default: nobody is asked. */
  readonly askForNews?: AskForNews;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Log;
  /** Ends the process at once, without answering clients. */
  readonly die: (error: unknown) => void;
  /** Time between two ticks while the pool is active; default: 20 ms. */
  readonly tickMs?: number;
  /** Guard that all users of this pool's vault share. */
  readonly syncFailureGuard: Pick<SyncFailureGuard, "record">;
  /**
   * Reads the newest operator decisions before a fence is put. Returns why they cannot be read, or `null`. Default:
   * there are none.
   */
  readonly readDecisions?: () => Promise<string | null>;
  /** Starts the process that runs long schema entries. Default: the pool's own thread runs them. */
  readonly startSchemaProcess?: StartSchemaProcess;
  /** Returns the record format with which new pools of this cluster begin. Default: the first. */
  readonly firstFormat?: () => Promise<number>;
  /** Returns why this host must not serve the pool with this state, beside its schema; `null`: it may. */
  readonly unprepared?: (store: Store) => string | null;
  readonly hooks: ReplicaHooks;
  /** Called when a record of this host is durable, with the duration of its publication. */
  readonly onPublished?: (durationMs: number) => void;
}

const USUAL_TICK_MS = 20;
const SESSION_WAIT_MS = 10_000;
/** Maximum duration of the last batch before a release. */
const DRAIN_MS = 5000;
const STOPS = "the host stops";

function syncFailureOf({ phase }: ReplicaState): HotspareError {
  const reason = phase.type === "fenced" ? phase.reason : "";
  return new HotspareError("HS_VAULT_UNDURABLE", { name: "its journal", reason });
}

export class Replica implements PoolAccess {
  readonly id: PoolId;
  /** Called after each batch of writes that this host has made. */
  onSettled: SettledListener = () => undefined;
  readonly #options: ReplicaOptions;
  readonly #reader: JournalReader;
  readonly #watch: JournalWatcher;
  readonly #queue: WriteQueue;
  readonly #committer: Committer;
  readonly #keyPurge: KeyPurge;
  readonly #leadershipCheck: LeadershipCheck;
  readonly #replicaLog: ReplicaLog;
  readonly #effects: ReplicaEffects;
  readonly #listeners: PoolListeners;
  readonly #orders = new TakeoverOrders();
  readonly #ticks: ReplicaTicks;
  readonly #abort = new AbortController();
  #state: ReplicaState;
  #receiptDraft = EMPTY_DRAFT;
  #events: ReplicaEvent[] = [];
  #stepping = false;
  /** Whether this host steps down and refuses orders. */
  #closesBecause: string | null = null;
  #isStopped = false;
  /** Log time at which this host last began to serve. */
  #servesSinceMs = 0;
  #clockStep: ReturnType<typeof watchClockStep> | null = null;
  #writesBlockedBy: HotspareError | null = null;
  #primaryTask = NO_PRIMARY_TASK;
  /** Hosts that need this host's next checkpoint to continue. */
  #stranded: readonly Stranded[] = [];
  #jobs: JobReport | null = null;
  #largeCommits: readonly LargeCommit[] = [];
  /** Handovers of which somebody has not heard the end yet. */
  #handovers = 0;
  /** The release of the last term that this host gave up. */
  #released: EncodedRecord | null = null;

  constructor(options: ReplicaOptions) {
    this.id = options.id;
    this.#options = options;
    this.#state = initialReplica(options.settings);
    this.#listeners = new PoolListeners(options.clock);
    this.#reader = new JournalReader(options.vault, options.id, options);
    this.#watch = new JournalWatcher(options.vault, this.#reader, () => this.notify());
    this.#queue = new WriteQueue(QUEUE_BOUNDS, () => this.#committer.startNextBatch());
    this.#leadershipCheck = new LeadershipCheck(options.id, options.reads, {
      position: () => this.#publishedPosition(),
      find: (at) => this.#reader.find(at),
      barrier: () => this.barrier(),
      inBucket: options.inBucket ?? false,
    });
    this.#committer = new Committer({
      pool: options.id,
      queue: this.#queue,
      clock: options.clock,
      random: options.random,
      publisher: {
        publish: (sealed) => {
          this.#dispatch({ type: "publish", sealed });
          this.#purge();
        },
        committed: (sealed) => {
          this.#dispatch({ type: "committed" });
          this.#listeners.applied(operationsOf(sealed.record));
          if (sealed.record.header.commits > 0) options.hooks.committed(sealed.bytes.byteLength);
          this.#listeners.emit("change");
        },
        settled: (...batch) => this.onSettled(...batch),
        confirmLeadership: () => this.#leadershipCheck.confirm(),
        // A stop ends work that would otherwise be a broken invariant.
        die: (error) => {
          if (!this.#isStopped) options.die(error);
        },
      },
    });
    this.#keyPurge = new KeyPurge({ clock: options.clock, localState: options.localState, committer: this.#committer });
    this.#replicaLog = new ReplicaLog(options.log);
    this.#ticks = new ReplicaTicks({
      clock: options.clock,
      minGapMs: options.tickMs ?? USUAL_TICK_MS,
      nextTickAtMs: () => nextTickAtMs(this.#state),
      tick: () => this.#tick(),
    });
    this.#effects = new ReplicaEffects({
      ...options,
      reader: this.#reader,
      committer: this.#committer,
      signal: this.#abort.signal,
      state: () => this.#state,
      dispatch: (event) => this.#dispatch(event),
      answer: (ticket, answer) => this.#orders.answer(ticket, answer),
      changed: () => this.#listeners.emit("change"),
      applied: this.#listeners.applied,
      seed: () => this.#stepInputs(),
      recordSyncFailure: (error) => this.recordSyncFailure(error),
    });
  }

  /** @throws {HotspareError} HS_VAULT_FORMAT if the pool is written in a version that this program cannot read */
  async checkFormat(): Promise<void> {
    await checkJournalFormat(this.id, this.#reader, this.#options.localState.store.head);
  }

  /** Begins to follow the journal; the host then takes over by itself if it should. */
  async start(): Promise<void> {
    const { localState, settings } = this.#options;
    const term = await previousTerm(localState.store, this.#reader, settings.self);
    this.#dispatch({ type: "fitness", unfit: this.#effects.checkSchema() });
    const { head: applied, namedSuccessor } = localState.store;
    this.#dispatch({ type: "started", applied, namedSuccessor, lastTerm: term, seed: this.#stepInputs() });
    this.#ticks.start();
  }

  /**
   * Refuses orders from now on, because the pool is about to close here. It has the newest state, and would otherwise be the
   * first to get its own pool back. Operators see the cause.
   */
  stopAcceptingOrders(cause = STOPS): void {
    if (this.#closesBecause !== null) return;
    this.#closesBecause = cause;
    this.#orders.end(this.fence, cause);
  }

  /** Stops. If the host serves, it first publishes a `release`, so that another host follows at once. */
  async stop(): Promise<void> {
    this.stopAcceptingOrders();
    // A term that an operator ends is no crash, however short it was.
    const { lastTerm } = this.#state;
    if (this.serving && lastTerm !== null && this.copyFault === null)
      this.#options.localState.store.markStable(lastTerm.fence);
    await this.#stepDown(STOPS, null);
    this.#isStopped = true;
    this.#ticks.stop();
    this.#watch.stop();
    this.#abort.abort(new HotspareError("HS_NOT_PRIMARY", { pool: this.id }));
    this.#committer.end(new HotspareError("HS_NOT_PRIMARY", { pool: this.id }));
    this.#effects.stop();
    await this.#keepRelease();
    await this.#options.localState.close();
  }

  async #keepRelease(): Promise<void> {
    const { localState, clock } = this.#options;
    if (this.#released === null || this.#state.phase.type === "primary") return;
    localState.store.closeForWriting();
    await persistOwnRelease(this.#released, { localState, reader: this.#reader, clock });
  }

  // --- For the application ------------------------------------------------------------------------------------------

  get fence(): FenceRef | null {
    return this.#state.newestFence;
  }

  get logTimeMs(): number {
    return this.#committer.logTimeMs;
  }

  get lsn(): Lsn {
    return this.#options.localState.store.head?.lsn ?? lsn(0);
  }

  get serving(): boolean {
    return !this.#isStopped && isServing(this.#state);
  }

  async write(write: Write): Promise<Written> {
    if (!this.serving) throw this.#notPrimary();
    const dated = this.#withFirstSentTime(write);
    if (this.#writesBlockedBy) return this.#refuse(dated, this.#writesBlockedBy);
    return this.#queue.add(dated);
  }

  /**
   * Corrects a log time that lies ahead of this host's. Hosts of version 0.1.0 tell proxies log times that no record
   * has. The host that told this one has settled nothing since, so only the current term can have settled the request.
   * It counts as first sent when this term began.
   */
  #withFirstSentTime(write: Write): Write {
    const { key } = write;
    if (key === null || key.firstSentLogTimeMs === null) return write;
    if (key.firstSentLogTimeMs <= this.#committer.logTimeMs) return write;
    return { ...write, key: { ...key, firstSentLogTimeMs: this.#servesSinceMs } };
  }

  /** Refuses a write. If it was sent before, it may have happened, and its key then gives the answer instead. */
  #refuse(write: Write, error: HotspareError): Promise<Written> {
    if (!mayBeSettled(write)) throw error;
    const run = (): never => {
      throw error;
    };
    return this.#queue.add({ ...write, run });
  }

  async read<T>(consistency: Consistency, run: (db: Db) => T): Promise<T> {
    if (consistency.type === "linearizable") await this.#leadershipCheck.confirm();
    if (consistency.type === "session") await this.#waitForLsn(consistency.lsn);
    // The application may still answer requests after the pool has stopped.
    if (this.#isStopped) throw this.#notPrimary();
    return this.#options.localState.store.read(run);
  }

  /**
   * Resolves if this host was primary at a moment after the call. @throws {HotspareError} HS_NOT_PRIMARY; HS_VAULT_IO
   * if the vault does not allow a proof
   */
  confirmLeadership(): Promise<void> {
    return this.#leadershipCheck.confirm();
  }

  checkpoint(reason: string): void {
    this.#options.hooks.request(reason);
  }

  on(event: ListenedEvent, listener: () => void): () => void {
    return this.#listeners.on(event, listener);
  }

  onApplied(listener: AppliedListener): () => void {
    return this.#listeners.onApplied(listener);
  }

  // --- For the host -------------------------------------------------------------------------------------------------

  report(now: number): PoolReport {
    const { work, trial } = this.#effects;
    const { untried, trialMs: entriesMs } = trial;
    const { otherHistory } = this.#options.localState;
    const { code } = this.#options;
    const state = {
      ...(code !== undefined && { code: code.hash }),
      ...(code?.isOutdated(now) === true && { isCodeOutdated: true as const }),
      ...reportOf(this.#state, now, this.copyFault),
      ...workOf(work, now),
      ...(untried !== null && { untried }),
      ...(entriesMs !== null && { entriesMs }),
      ...(this.shortage !== null && { shortage: this.shortage }),
      ...(otherHistory !== null && { otherHistory }),
    };
    const { program = null, obstacle = null } = this.#primaryTask;
    const problem = this.appWrites.problem ?? this.#primaryTask.problem;
    const unusable = this.serving || state.unfit !== null ? null : this.#effects.copy.obstacle;
    const unfit = trial.isRetrying && state.unfit === state.schemaProblem ? retryingText(state.unfit) : state.unfit;
    const known = {
      ...state,
      unfit: unfit ?? unusable ?? (this.serving ? null : obstacle),
      ...(unusable !== null && { schemaProblem: unusable }),
      ...(problem !== null && { workerProblem: problem }),
      ...(this.appWrites.haveFailed && !this.serving && { failedWrites: true as const }),
      ...(program !== null && { program: this.serving ? withObstacle(program, this.#effects.copy.obstacle) : program }),
    };
    const report = this.serving ? { ...known, ...this.#servingReport() } : known;
    if (this.#closesBecause === null) return report;
    return { ...report, unfit: this.#closesBecause, serving: report.serving && !this.#isStopped };
  }

  #servingReport(): Partial<PoolReport> {
    const { refusal } = this;
    return {
      ...this.filesReport(),
      ...(refusal !== null && { writesRefused: refusalText(refusal) }),
      ...(this.#stranded.length > 0 && { stranded: [...this.#stranded] }),
      ...this.#clockStep?.(),
      ...(this.#jobs !== null && { jobs: this.#jobs }),
      ...(this.#largeCommits.length > 0 && { largeCommits: [...this.#largeCommits] }),
    };
  }

  /** Head of the current term; `null` if this host does not serve. */
  get servedHead(): Head | null {
    const { phase } = this.#state;
    return this.serving && phase.type === "primary" ? phase.primary.head : null;
  }

  get state(): ReplicaState {
    return this.#state;
  }

  /** Draft of the receipt for the newest term. */
  get receiptDraft(): ReceiptDraft {
    return this.#receiptDraft;
  }

  /** Uses these settings from now on. A takeover in progress continues. */
  configure(settings: ReloadableSettings): void {
    this.#dispatch({ type: "configured", settings });
  }

  /** Tells the pool that the journal may have new records. */
  notify(): void {
    this.#dispatch({ type: "journal-changed" });
  }

  /** Handles the primary's notification of new records; answers with the last applied slot. */
  onAppended(): Answer<"appended"> {
    this.notify();
    return { slot: this.#state.applied?.slot ?? 0 };
  }

  /**
   * Sets the hosts that cannot apply one of this host's records and have no checkpoint beyond it. The report names them
   * while this host serves.
   */
  setStranded(stranded: readonly Stranded[]): void {
    this.#stranded = stranded;
  }

  /** The report has them while this host serves; `null`: the application has none. */
  setJobs(jobs: JobReport | null): void {
    this.#jobs = jobs;
  }

  /** The report has them while this host serves. */
  setLargeCommits(newest: readonly LargeCommit[]): void {
    this.#largeCommits = newest;
  }

  /** For the report: why the application fails its clients, and whether it did when this host last served. */
  appWrites: { readonly problem: string | null; readonly haveFailed: boolean } = { problem: null, haveFailed: false };
  filesReport: () => Partial<PoolReport> = () => ({});

  attachPrimaryTask(primaryTask: PrimaryTask): void {
    this.#primaryTask = primaryTask;
    this.#effects.copy.beside = () => primaryTask.folder ?? null;
  }

  /**
   * Stops the work that must end before a release, while requests are still served. Call `handOver` or `stop`
   * afterwards.
   */
  async prepareRelease(): Promise<void> {
    await this.#primaryTask.pause();
  }

  /**
   * Steps down with a release that names the successor. Returns `false` if the host still serves, because the vault
   * refused the release.
   */
  async handOver(successor: NodeId | null, cause: string): Promise<boolean> {
    await this.#stepDown(cause, successor);
    return !this.serving;
  }

  /** Why this host cannot use its local copy any more; `null`: it can. */
  get copyFault(): CopyFault | null {
    return this.#effects.copy.fault;
  }

  /** A host that has not applied this record cannot know yet whether its application suits the pool. */
  get entriesSlot(): number {
    return this.#effects.entriesSlot;
  }

  /** Why another host should serve before a disk of this one is full; `null`: there is room. */
  get shortage(): string | null {
    return this.#effects.copy.shortage;
  }

  get isDiskFull(): boolean {
    return this.#effects.copy.isFull;
  }

  /** Keeps a host without its copy alive during a handover. Returns a function that ends this. */
  awaitHandover(): () => void {
    this.#handovers += 1;
    return () => (this.#handovers -= 1);
  }

  /** Sets why an operator took this host offline, or `null`. The host leaves as soon as it does not serve. */
  setOffline(offline: string | null): void {
    if (this.#state.offline !== offline) this.#dispatch({ type: "decided", offline });
  }

  /** Makes a deposed host that waits for its enrolment a standby again. */
  enrol(): void {
    this.#dispatch({ type: "enrol" });
  }

  /** Reports that the local state is wrong at that slot. The host hands over if it serves, and restores. */
  async diverged(at: Slot, reason: string): Promise<void> {
    await this.#stepDown(reason, null);
    this.#dispatch({ type: "diverged", slot: at, reason });
  }

  get refusal(): HotspareError | null {
    return this.#writesBlockedBy ?? this.#committer.refusal;
  }

  /** Refuses writes with `error`, until `null` allows them again. Used while the vault is nearly full. */
  blockWrites(error: HotspareError | null): void {
    this.#writesBlockedBy = error;
  }

  /** Records that a folder of the vault could not be synced. */
  recordSyncFailure(error: unknown): void {
    this.#options.syncFailureGuard.record(error);
  }

  /** Journals a record that ends with a mark; `hooks.marked` runs before the next batch. */
  async mark(): Promise<void> {
    await this.#committer.run([{ type: "mark" }], { commits: 0, after: () => this.#effects.marked() });
  }

  /**
   * Journals the change to a newer record format, which every host must be able to read, and runs the schema entries
   * that waited for it. If this host is deposed in between, the next primary runs them when it begins.
   */
  async raiseFormat(version: number): Promise<Head> {
    const head = await this.#committer.run([], { commits: 0, format: { writeVersion: version } });
    await this.#effects.migrate();
    return head;
  }

  /** Journals operations of the host, such as an import, as `commits` commits. Resolves when they are in the store. */
  async journal(operations: readonly Operation[], commits = 1): Promise<void> {
    await this.#committer.run(operations, { commits });
  }

  /** Handles an order to take over; resolves when it is decided. */
  promote(request: Request<"promote">, orderedBy: NodeId): Promise<Answer<"promote">> {
    const { ticket, answered } = this.#orders.take();
    if (this.#closesBecause === null)
      this.#dispatch({ type: "ordered", ticket, order: orderOf(request, orderedBy, this.#stepInputs()) });
    // No other host can get the state after a loss before there is a checkpoint.
    if (request.loss)
      void answered.then(({ outcome }) => outcome === "serving" && this.checkpoint("a loss was accepted"));
    return answered;
  }

  // --- Events -------------------------------------------------------------------------------------------------------

  /** Passes an event to the core. Ignores results that arrive after the pool has stopped. */
  #dispatch(event: ReplicaEvent): void {
    if (this.#isStopped) return;
    this.#events.push(event);
    if (this.#stepping) return;
    this.#stepping = true;
    try {
      for (let next = this.#events.shift(); next; next = this.#events.shift()) this.#step(next);
    } catch (error) {
      this.#options.die(error);
      throw error;
    } finally {
      this.#stepping = false;
    }
    this.#ticks.wakeEarlier();
  }

  #step(event: ReplicaEvent): void {
    const before = this.#state;
    const step = stepReplica(before, event, this.#options.clock.monotonicMs());
    const { state, effects } = step;
    this.#state = state;
    this.#receiptDraft = recordStep(this.#receiptDraft, before, step);
    this.#replicaLog.logChange(before, step, this.#effects.trial.untried !== null);
    this.#onTransition(before, state);
    for (const effect of effects) this.#effects.perform(effect);
    if (isUnrecoverable(state) && !isUnrecoverable(before)) this.recordSyncFailure(syncFailureOf(state));
  }

  #onTransition(before: ReplicaState, after: ReplicaState): void {
    if (after.lastTerm?.stable && !before.lastTerm?.stable)
      this.#options.localState.store.markStable(after.lastTerm.fence);
    // Notifies code that waits for the end of a term. The host ceased to serve earlier, when it put its release.
    if (before.phase.type === "primary" && after.phase.type !== "primary") this.#listeners.emit("change");
    if (roleOf(before) !== roleOf(after)) this.#listeners.emit("role");
    // The trial of new schema entries has waited for this, and a handover may wait for the trial.
    if (before.completeUntilMs === null && this.#effects.isTrialDue)
      this.#dispatch({ type: "fitness", unfit: this.#effects.checkSchema() });
    const was = isServing(before);
    if (was === isServing(after)) return;
    if (!was) {
      this.#servesSinceMs = this.#committer.head?.logTimeMs ?? 0;
      this.#clockStep = watchClockStep(this.#options.clock);
      this.#committer.open();
    }
    this.#listeners.emit(was ? "standby" : "primary");
    this.#options.hooks.serving(was ? "ended" : "began");
  }

  #tick(): void {
    const hasChanged = this.#effects.copy.lookSometimes();
    if (hasChanged) this.#replicaLog.logCopy(this.copyFault, this.#state.applied?.slot ?? 0);
    if (this.#endIfLost()) return;
    // Somebody may have put the missing data there.
    const mayHaveData = this.#state.unfit !== null && this.#options.unprepared !== undefined;
    if (hasChanged || mayHaveData || this.#effects.isTrialDue)
      this.#dispatch({ type: "fitness", unfit: this.#effects.checkSchema() });
    this.#dispatch({ type: "tick", seed: this.#stepInputs() });
    this.#watch.follow(this.#options.localState.store.head);
    this.#purge();
    this.#options.localState.store.cutLeftovers();
    this.#effects.leaveTerm();
  }

  /**
   * Ends the process or thread of a standby that has lost its copy, if the next one can restore it. A primary goes on: it
   * still has its open file, and hands over as soon as another host can serve.
   */
  #endIfLost(): boolean {
    const fault = this.copyFault;
    if (this.#state.phase.type !== "standby" || this.#handovers > 0 || !fault?.endsWithRestart) return false;
    this.#options.die(fault.error);
    return true;
  }

  // --- Term -------------------------------------------------------------------------------------------------------

  async #stepDown(reason: string, successor: NodeId | null): Promise<void> {
    if (!this.serving) return;
    await this.prepareRelease();
    await this.#release(reason, successor);
    if (this.serving) this.#primaryTask.resume();
  }

  /** Publishes the release. If the share hangs, the host steps down without it, so that its stop is not delayed. */
  async #release(reason: string, successor: NodeId | null): Promise<void> {
    if (!this.serving) return;
    await this.#drained();
    const { head } = this.#committer;
    if (!this.serving || head === null) return;
    if (!this.#committer.hasNoBatchInFlight) return this.#committer.open();
    const sealed = releaseRecord(head, randomId<RecordId>(this.#options.random), { successor, cause: reason });
    this.#released = sealed;
    this.#dispatch({ type: "resign", sealed, reason });
    await this.#listeners.until(() => this.#state.phase.type !== "primary", this.#state.settings.takeoverTimeoutMs);
  }

  async #drained(): Promise<void> {
    const abort = new AbortController();
    const late = sleep(this.#options.clock, DRAIN_MS, abort.signal).catch(() => undefined);
    await Promise.race([this.#committer.drain(), late]);
    abort.abort();
  }

  #purge(): void {
    if (this.serving) this.#keyPurge.look();
  }

  /**
   * Publishes an empty batch. If that record is void, the host reports that it is not primary; the record's own error
   * would speak of a write.
   */
  async barrier(): Promise<void> {
    // While a term opens, only the schema is journaled, and a read would miss tables.
    if (!this.serving) throw this.#notPrimary();
    try {
      await this.#committer.run([], { commits: 0 });
    } catch (error) {
      throw isHotspareError(error) && error.code === "HS_NOT_APPLIED" ? this.#notPrimary() : error;
    }
  }

  #publishedPosition(): ReturnType<ConstructorParameters<typeof LeadershipCheck>[2]["position"]> {
    const { phase } = this.#state;
    if (!this.serving || phase.type !== "primary") return null;
    const { fence, head, publication } = phase.primary;
    return { fence, head: head.slot, inFlight: publication?.sealed ?? null };
  }

  // --- Helpers ------------------------------------------------------------------------------------------------------

  async #waitForLsn(wanted: Lsn): Promise<void> {
    if (this.lsn >= wanted) return;
    const there = await this.#listeners.until(() => this.lsn >= wanted, SESSION_WAIT_MS);
    if (!there) throw this.#notPrimary();
  }

  #notPrimary(): HotspareError {
    return new HotspareError("HS_NOT_PRIMARY", { pool: this.id });
  }

  #stepInputs(): StepInputs {
    const { random, clock } = this.#options;
    return { id: randomId<RecordId>(random), origin: randomId<OriginId>(random), wallMs: clock.wallMs() };
  }
}
