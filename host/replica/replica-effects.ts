/**
 * Performs the effects that a pool's core requests, and reports their results. Each branch of the `switch` either
 * answers with an event that has the effect's call number, or cannot fail. Any other exception is a broken invariant
 * and ends the node.
 */
import { APPLIES_JOURNAL } from "../../shared/wire/work.ts";
import { sleep, type Clock } from "../../shared/clock.ts";
import { restAfterListingMs } from "../core/policy/poll-intervals.ts";
import { assert, HotspareError, isHotspareError, isUndurable, reasonOf } from "../../shared/errors.ts";
import type { PoolId } from "../../shared/ids.ts";
import type { Head } from "../../shared/formats/journal/head.ts";
import { operationsOf, type Operation, type EncodedRecord } from "../../shared/formats/journal/record.ts";
import { RECORD_FORMATS } from "../../shared/formats/journal/record-versions.ts";
import type { Log } from "../../shared/log.ts";
import type { Slot } from "../../shared/position.ts";
import { recordName } from "../../shared/vault/layout.ts";
import type { PutResult, Vault } from "../../shared/vault/vault.ts";
import type { Committer } from "../commit/committer.ts";
import type {
  Effect,
  OrderAnswer,
  ReplicaEvent,
  ReplicaState,
  RestoreOutcome,
  StepInputs,
} from "../core/replica/state.ts";
import type { Step } from "../core/replica/journal-listing.ts";
import type { JournalReader } from "../vault/journal-reader.ts";
import type { LocalState } from "./local-state.ts";
import type { AppliedListener } from "../commit/pool-access.ts";
import { CopyWatch } from "./copy-watch.ts";
import type { ReplicaHooks } from "./replica-hooks.ts";
import { EntryRoom } from "./schema/entry-room.ts";
import { SchemaFitness, type Tried } from "./schema/schema-fitness.ts";
import { SchemaWork, STALLED_MS, type Work } from "./schema/schema-work.ts";
import type { StartSchemaProcess } from "../store/schema-process.ts";
import type { SchemaEntry } from "../store/schema/schema-entries.ts";
import type { Store } from "../store/store.ts";
import type { ClaimRoom } from "../among-pools/room-claims.ts";
import type { Turns } from "../../shared/runtime/queues/pool-turns.ts";

interface ReplicaEffectsOptions {
  readonly id: PoolId;
  readonly vault: Vault;
  readonly onMembers?: boolean;
  readonly claimRoom?: ClaimRoom;
  readonly trials?: Turns;
  readonly entryTurns?: Turns;
  readonly localState: LocalState;
  readonly schema: readonly SchemaEntry[];
  readonly clock: Clock;
  readonly onPublished?: ((durationMs: number) => void) | undefined;
  readonly hooks: ReplicaHooks;
  readonly log: Log;
  readonly reader: JournalReader;
  readonly committer: Committer;
  readonly signal: AbortSignal;
  readonly die: (error: unknown) => void;
  readonly state: () => ReplicaState;
  readonly dispatch: (event: ReplicaEvent) => void;
  readonly answer: (ticket: number, answer: OrderAnswer) => void;
  readonly changed: () => void;
  readonly applied: AppliedListener;
  readonly seed: () => StepInputs;
  /** Reports that a folder of the vault could not be synced: this process can trust no listing any more. */
  readonly recordSyncFailure: (error: unknown) => void;
  /** See `ReplicaOptions`. */
  readonly startSchemaProcess?: StartSchemaProcess | undefined;
  /** See `ReplicaOptions`. */
  readonly readDecisions?: (() => Promise<string | null>) | undefined;
  /** See `ReplicaOptions`. */
  readonly firstFormat?: (() => Promise<number>) | undefined;
  readonly unprepared?: ((store: Store) => string | null) | undefined;
}

/** Time between two attempts to apply a record to a copy that cannot be written. */
const UNWRITABLE_MS = 500;
/** So long the thread applies records before everything else has its turn. */
const TURN_MS = 50;

export class ReplicaEffects {
  /** Whether this host still has its local copy. */
  readonly copy: CopyWatch;
  readonly #options: ReplicaEffectsOptions;
  readonly #fitness: SchemaFitness;
  readonly #schemaWork: SchemaWork;
  /** When records were last applied. */
  #appliedMs = 0;
  #vaultProblem: string | null = null;
  /** Id of the fence that may be put, however often. */
  #allowed: string | null = null;
  /** The last record in which this host has run schema entries. */
  entriesSlot = 0;

  constructor(options: ReplicaEffectsOptions) {
    this.#options = options;
    const { id, schema, clock, startSchemaProcess: start = null } = options;
    const store = (): Store => options.localState.store;
    this.copy = new CopyWatch(() => store().file, clock);
    const room = new EntryRoom({ ...options, onChange: () => this.#judgeSchema() });
    const onTried = (tried: Tried): void => {
      options.log.info({ ...tried }, "new schema entries were tried on a copy of the state");
      this.#judgeSchema();
    };
    const hasCaughtUp = (): boolean => options.state().completeUntilMs !== null;
    this.#fitness = new SchemaFitness({ ...options, start, room, hasCaughtUp, onTried });
    this.#schemaWork = new SchemaWork({ id, schema, store, start, room, clock, entryTurns: options.entryTurns });
  }

  /** What this host does that may take long; `null`: nothing. */
  get work(): Work | null {
    const { phase } = this.#options.state();
    const sinceMs = phase.type === "taking-over" ? phase.takeover.timings.confirmedMs : undefined;
    if (sinceMs === undefined) return this.#schemaWork.current;
    const goesOn = this.#options.clock.monotonicMs() - Math.max(sinceMs, this.#appliedMs) < STALLED_MS;
    return this.#schemaWork.current ?? { what: APPLIES_JOURNAL, sinceMs, goesOn };
  }

  /** What the trials of the new schema entries have shown so far. */
  get trial(): Pick<SchemaFitness, "untried" | "trialMs" | "isRetrying"> {
    return this.#fitness;
  }

  /** Whether `checkSchema` would begin a trial of the new schema entries. */
  get isTrialDue(): boolean {
    const { committer, localState } = this.#options;
    return committer.head === null && this.#fitness.isDue(localState.store);
  }

  stop(): void {
    this.#fitness.stop();
    this.#schemaWork.end();
  }

  perform(effect: Effect): void {
    switch (effect.type) {
      case "list":
        return this.#list(effect);
      case "read":
        return this.#run(async () => {
          this.#options.dispatch({
            type: "read",
            call: effect.call,
            range: await this.#options.reader.read(effect.from, effect.to),
          });
        });
      case "sync":
        return this.#sync(effect.call, effect.slot);
      case "put":
        return this.#put(effect);
      case "apply":
        return this.#run(() => this.#apply(effect.call, effect.steps));
      case "restore":
        return this.#run(() => this.#restore(effect));
      case "open":
        return this.#run(() => this.#open(effect.call));
      case "commit":
        return this.#options.committer.onPublished(effect.head);
      case "discard":
        this.#options.committer.onDiscarded(effect.outcome);
        return this.leaveTerm();
      case "answer-order":
        return this.#options.answer(effect.ticket, effect.answer);
    }
  }

  /** Runs an effect. An unexpected exception is a broken invariant and ends the node. */
  #run(work: () => Promise<void>): void {
    work().catch((error: unknown) => {
      if (!this.#options.signal.aborted) this.#options.die(error);
    });
  }

  #list({ call, from, isQuiet = false }: Effect & { type: "list" }): void {
    const { reader, state, clock } = this.#options;
    const beganMs = clock.monotonicMs();
    (isQuiet ? reader.listQuiet(from) : reader.list(from, state().applied?.slot ?? null)).then(
      (listing) => {
        this.#logVaultProblem(null);
        const restMs = state().settings.yields === true ? restAfterListingMs(clock.monotonicMs() - beganMs) : 0;
        this.#options.dispatch({ type: "listed", call, listing, reason: "", restMs });
      },
      (error: unknown) => {
        if (isUndurable(error)) this.#options.recordSyncFailure(error);
        this.#logVaultProblem(reasonOf(error));
        this.#options.dispatch({ type: "listed", call, listing: null, reason: reasonOf(error) });
      },
    );
  }

  /** Logs only changes: a missing share is listed again and again. */
  #logVaultProblem(problem: string | null): void {
    // A host that stops closes the vault under its last listing.
    if (problem === this.#vaultProblem || this.#options.signal.aborted) return;
    this.#vaultProblem = problem;
    if (problem === null) this.#options.log.info({}, "the vault can be listed again");
    else this.#options.log.warn({ reason: problem }, "the vault cannot be listed");
  }

  #sync(call: number, at: Slot): void {
    this.#options.reader.sync(at).then(
      () => this.#options.dispatch({ type: "synced", call, error: null }),
      (error: unknown) => this.#options.dispatch({ type: "synced", call, error: asVaultError(error) }),
    );
  }

  #put({ call, sealed }: Effect & { type: "put" }): void {
    this.#putAllowed(sealed).then(
      (result) => this.#options.dispatch({ type: "put", call, result }),
      (error: unknown) => {
        const result: PutResult = { type: "unknown", error: asVaultError(error) };
        this.#options.dispatch({ type: "put", call, result });
      },
    );
  }

  async #putAllowed(sealed: EncodedRecord): Promise<PutResult> {
    const { clock, onPublished, id, vault } = this.#options;
    const error = sealed.record.kind === "fence" ? await this.#refusalOf(sealed) : null;
    if (error !== null) return { type: "refused", error };
    const beganMs = clock.monotonicMs();
    // After its fence no other process may write to this slot, except another fence.
    const isSole = sealed.record.kind !== "fence";
    const result = await vault.put(recordName(id, sealed.record.header.slot), sealed.bytes, { isSole });
    if (result.type === "created") onPublished?.(clock.monotonicMs() - beganMs);
    return result;
  }

  /**
   * Refuses a fence if an operator has taken this host offline, or the pool away. The host may have been paused
   * meanwhile, and must not start an epoch after the release that followed the decision. Each decision is written to
   * the vault before its release, and this fence was made for the slot after the last record read. So reading the
   * decisions now shows every one that was carried out before that slot. One check suffices, because the record never
   * moves to another slot.
   *
   * Also refuses it if the local copy is lost: this host could not open the pool afterwards.
   */
  async #refusalOf({ record }: EncodedRecord): Promise<HotspareError | null> {
    const { readDecisions, state } = this.#options;
    const { id } = record.header;
    if (this.#allowed === id) return null;
    const problem = readDecisions === undefined ? null : await readDecisions();
    const reason = problem === null ? state().offline : `cannot read the operators' decisions: ${problem}`;
    if (reason !== null) return new HotspareError("HS_DECISION_REFUSED", { reason });
    const fault = this.copy.look();
    if (fault !== null) return fault.error;
    this.#allowed = id;
    return null;
  }

  async #apply(call: number, steps: readonly Step[]): Promise<void> {
    const { clock, signal, localState } = this.#options;
    const { store } = localState;
    let failure: string | null = null;
    let turnMs = clock.monotonicMs();
    for (const step of steps) {
      const { sealed } = step;
      // Large records would otherwise block the thread together for as long as one that hangs.
      if (clock.monotonicMs() - turnMs >= TURN_MS) {
        await sleep(clock, 0, signal);
        turnMs = clock.monotonicMs();
      }
      try {
        await this.#applyOne(store, step);
      } catch (error) {
        if (!isHotspareError(error) || error.code !== "HS_STORE_DIVERGED") throw error;
        failure = error.message;
        break;
      }
      this.#appliedMs = clock.monotonicMs();
      this.#options.applied(operationsOf(sealed.record));
      if (endsWithMark(sealed.record)) await this.marked();
    }
    store.trimWal();
    this.#options.changed();
    this.#options.dispatch({ type: "applied", call, head: store.head, failure });
    // If the host opens the pool now, it runs the entries themselves. A trial beside them would only delay them.
    if (this.#options.committer.head === null) this.#judgeSchema();
  }

  /** Waits while the copy is read-only or its disk is full: a new process could not write there either, and nobody would learn the reason. */
  async #applyOne(store: Store, { sealed, head }: Step): Promise<void> {
    for (;;) {
      try {
        if (this.#schemaWork.mayTakeLong(sealed)) await this.#schemaWork.apply(sealed, head);
        else store.apply(sealed, head);
        return;
      } catch (error) {
        if (!isHotspareError(error) || error.code !== "HS_DATA_UNSUITABLE" || this.copy.lookAfterFailure() === null)
          throw error;
        await sleep(this.#options.clock, UNWRITABLE_MS, this.#options.signal);
      }
    }
  }

  async #restore({ call, atLeast, corruptReason }: Effect & { type: "restore" }): Promise<void> {
    const origin = this.#options.state().applied?.origin ?? null;
    let result: RestoreOutcome;
    try {
      result = await this.#options.localState.restore({
        atLeast,
        origin,
        aside: corruptReason,
        signal: this.#options.signal,
      });
    } catch (error) {
      result = { type: "failed", code: "HS_VAULT_IO", reason: reasonOf(error) };
    }
    this.#judgeSchema();
    if (result.type !== "failed") this.#options.applied(null);
    this.#options.dispatch({ type: "restored", call, result });
    this.#options.changed();
  }

  async #open(call: number): Promise<void> {
    const { store } = this.#options.localState;
    let error: string | null = null;
    this.#fitness.begins();
    try {
      store.openForWriting();
      assert(store.head !== null, "a term has a fence");
      this.#options.committer.begin(store, store.head);
      await this.#beginFormat(store.head);
      await this.migrate();
    } catch (caught) {
      error = this.#fitness.reasonOf(caught);
      this.#fitness.failed(store, caught);
      this.#judgeSchema();
    }
    this.#options.dispatch({ type: "opened", call, error, seed: this.#options.seed() });
  }

  /** Raises a new pool to the record format with which its cluster began: all hosts can read that version. */
  async #beginFormat({ lsn, writeVersion }: Head): Promise<void> {
    const { firstFormat, committer } = this.#options;
    if (lsn > 0 || firstFormat === undefined) return;
    const version = Math.min(await firstFormat(), RECORD_FORMATS.max);
    if (version > writeVersion) await committer.run([], { commits: 0, format: { writeVersion: version } });
  }

  /** Runs the missing schema entries. One record holds as many as fit. */
  async migrate(): Promise<void> {
    const after = async (published: readonly Operation[]): Promise<void> => {
      if (published.at(-1)?.type === "mark") await this.marked();
    };
    try {
      for (let commits = 1; ; commits = 0) {
        const step = this.#schemaWork.next();
        if (step === null) return;
        await this.#options.committer.run(step.operations, { commits, after, begin: step.begin ?? null });
        this.entriesSlot = this.#options.committer.head?.slot ?? 0;
      }
    } finally {
      this.#schemaWork.end();
    }
  }

  /** Ends the committer's term after the core has left it. */
  leaveTerm(): void {
    const { committer, localState, id, state } = this.#options;
    if (state().phase.type === "primary" || committer.head === null) return;
    committer.end(new HotspareError("HS_NOT_PRIMARY", { pool: id }));
    localState.store.closeForWriting();
  }

  /** Called when a record that ends with a mark is in the store. */
  async marked(): Promise<void> {
    const { head } = this.#options.localState.store;
    if (head) await this.#options.hooks.marked(head.slot);
  }

  #judgeSchema(): void {
    this.#options.dispatch({ type: "fitness", unfit: this.checkSchema() });
  }

  /** Returns why this host is no candidate, such as schema entries of the state that its application lacks; `null`: it is one. */
  checkSchema(): string | null {
    const { localState, unprepared } = this.#options;
    const { fault } = this.copy;
    if (fault !== null) return fault.error.message;
    return this.#fitness.judge(localState.store) ?? unprepared?.(localState.store) ?? null;
  }
}

function endsWithMark(record: Step["sealed"]["record"]): boolean {
  return operationsOf(record).at(-1)?.type === "mark";
}

function asVaultError(error: unknown): HotspareError {
  if (isHotspareError(error)) return error;
  const details = { action: "write", name: "a record", reason: reasonOf(error) };
  return new HotspareError("HS_VAULT_IO", details, { cause: error });
}
