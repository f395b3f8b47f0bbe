/**
 * Machines that can be stopped after any step, with pools on them. They run the production code on a vault in memory,
 * with a clock that does not wait. A stopped machine never continues, and never receives an answer.
 */
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { parseNodeId, randomId, type BootId, type Sha256 } from "../../../shared/ids.ts";
import { afterReading } from "../../../shared/after-reading.ts";
import type { Cancel, Clock } from "../../../shared/clock.ts";
import { nextHead, type Head } from "../../../shared/formats/journal/head.ts";
import { silentLog } from "../../../shared/log.ts";
import { slot } from "../../../shared/position.ts";
import type { Random } from "../../../shared/random.ts";
import type { VaultFolder, VaultName } from "../../../shared/vault/layout.ts";
import type { MemoryDisk } from "../../shared/vault/memory/memory-disk.ts";
import type { MemoryStep } from "../../shared/vault/memory/memory-io.ts";
import { SimulatedCrash, MemoryVault } from "../../shared/vault/memory/memory-vault.ts";
import type { Content, PutResult, Range, Space, Vault } from "../../../shared/vault/vault.ts";
import { SyncFailureGuard } from "../../../host/replica/sync-failure-guard.ts";
import type { RestoreOutcome } from "../../../host/core/replica/state.ts";
import { JournalReader } from "../../../host/vault/journal-reader.ts";
import type { LocalState, RestoreRequest } from "../../../host/replica/local-state.ts";
import { Replica, type ReplicaOptions } from "../../../host/replica/replica.ts";
import { stateHash } from "../../../host/store/state-hash.ts";
import { openStore } from "../../../host/store/sqlite-store.ts";
import type { Store } from "../../../host/store/store.ts";
import { POOL, SCHEMA } from "./cluster.ts";

/** Time passes as soon as there is no other work, so waiting takes no real time. */
export class FastClock implements Clock {
  #nowMs = 0;
  #timers: { readonly atMs: number; readonly run: () => void }[] = [];
  #turning = false;

  monotonicMs(): number {
    return this.#nowMs;
  }

  wallMs(): number {
    return this.#nowMs;
  }

  after(delayMs: number, run: () => void): Cancel {
    const timer = { atMs: this.#nowMs + delayMs, run };
    this.#timers.push(timer);
    this.#turn();
    return () => {
      this.#timers = this.#timers.filter((other) => other !== timer);
    };
  }

  #turn(): void {
    if (this.#turning || this.#timers.length === 0) return;
    this.#turning = true;
    setImmediate(() => {
      this.#turning = false;
      const next = this.#timers.toSorted((one, other) => one.atMs - other.atMs)[0];
      if (!next) return;
      this.#timers = this.#timers.filter((timer) => timer !== next);
      this.#nowMs = Math.max(this.#nowMs, next.atMs);
      next.run();
      this.#turn();
    });
  }
}

/** Waits until the condition holds, one turn of the event loop at a time. */
export async function turnsUntil(condition: () => boolean, turns = 20_000): Promise<void> {
  for (let turn = 0; !condition(); turn += 1) {
    if (turn >= turns) throw new Error(`did not hold within ${turns} turns: ${condition.toString()}`);
    await new Promise((resolve) => setImmediate(resolve));
  }
}

/** Clock and vault of a process; both stop when it dies. */
export class Machine implements Vault, Clock {
  readonly #vault: Vault;
  readonly #clock: Clock;
  #dead = false;

  constructor(vault: Vault, clock: Clock = new FastClock()) {
    this.#vault = vault;
    this.#clock = clock;
  }

  /** Creates a machine on `disk` that dies after its `stopAfter`th step there. `steps` records its steps. */
  static onDisk(
    random: Random,
    { disk, stopAfter = Infinity }: { readonly disk?: MemoryDisk; readonly stopAfter?: number } = {},
  ): { readonly machine: Machine; readonly disk: MemoryDisk; readonly steps: readonly MemoryStep[] } {
    const steps: MemoryStep[] = [];
    const step = (done: MemoryStep): void => {
      steps.push(done);
      if (steps.length < stopAfter) return;
      machine.die();
      throw new SimulatedCrash(`after ${done.call} ${done.path}`);
    };
    const vault = new MemoryVault({ random, step, ...(disk ? { disk } : {}) });
    const machine: Machine = new Machine(vault);
    return { machine, disk: vault.disk, steps };
  }

  get dead(): boolean {
    return this.#dead;
  }

  die(): void {
    this.#dead = true;
  }

  monotonicMs = (): number => this.#clock.monotonicMs();
  wallMs = (): number => this.#clock.wallMs();
  after = (delayMs: number, run: () => void): Cancel =>
    this.#clock.after(delayMs, () => {
      if (!this.#dead) run();
    });
  afterReading = (run: () => void): Cancel => afterReading(() => this.#dead || run());

  put = (name: VaultName, content: Content): Promise<PutResult> => this.#alive(() => this.#vault.put(name, content));
  get = (name: VaultName, range: Range): Promise<Buffer | null> => this.#alive(() => this.#vault.get(name, range));
  list = (folder: VaultFolder): Promise<readonly string[]> => this.#alive(() => this.#vault.list(folder));
  sync = (folder: VaultFolder): Promise<void> => this.#alive(() => this.#vault.sync(folder));
  remove = (name: VaultName): Promise<boolean> => this.#alive(() => this.#vault.remove(name));
  hint = (name: VaultName, bytes: Uint8Array): Promise<void> => this.#alive(() => this.#vault.hint(name, bytes));
  space = (): Promise<Space> => this.#alive(() => this.#vault.space());
  watch = (folder: VaultFolder, changed: () => void): (() => void) =>
    this.#vault.watch(folder, () => {
      if (!this.#dead) changed();
    });

  async #alive<T>(act: () => Promise<T>): Promise<T> {
    const never = (): Promise<never> => new Promise(() => undefined);
    if (this.#dead) return never();
    try {
      const result = await act();
      return this.#dead ? await never() : result;
    } catch (error) {
      if (this.#dead) return never();
      throw error;
    }
  }
}

/** A local copy in one file, without checkpoints. `wishes` records the requested restores. */
export class FileCopy implements LocalState {
  readonly otherHistory = null;
  readonly #file: string;
  readonly wishes: RestoreRequest[] = [];
  readonly restored = null;
  store: Store;

  constructor(file: string) {
    this.#file = file;
    this.store = openStore({ file, pool: POOL });
  }

  restore(wish: RestoreRequest): Promise<RestoreOutcome> {
    this.wishes.push(wish);
    if (wish.aside !== null) {
      this.store.close();
      removeStore(this.#file);
      this.store = openStore({ file: this.#file, pool: POOL });
    }
    return Promise.resolve({ type: "none", head: this.store.head, reason: "there is no checkpoint" });
  }

  close(): Promise<void> {
    this.store.close();
    return Promise.resolve();
  }
}

export function removeStore(file: string): void {
  for (const ending of ["", "-wal", "-shm"]) rmSync(`${file}${ending}`, { force: true });
}

/** A folder for local copies, in memory if possible, because the tests are not about the local disk. */
export class CopyFolder {
  readonly path = mkdtempSync(join(existsSync("/dev/shm") ? "/dev/shm" : tmpdir(), "hotspare-copies-"));
  #files = 0;

  file(): string {
    this.#files += 1;
    return join(this.path, `${this.#files}.db`);
  }

  remove(): void {
    rmSync(this.path, { recursive: true, force: true });
  }
}

export interface Host {
  readonly pool: Replica;
  readonly localState: LocalState;
  readonly machine: Machine;
  readonly died: unknown[];
}

interface Changes extends Partial<ReplicaOptions> {
  readonly host?: string;
  readonly first?: boolean;
  readonly wroteSince?: () => boolean;
}

/** Starts a host's pool on a machine, as its process would. */
export async function startOn(
  machine: Machine,
  localState: LocalState,
  random: Random,
  { host = "host-a", first = true, wroteSince = () => true, ...changes }: Changes = {},
): Promise<Host> {
  const died: unknown[] = [];
  const die = (error: unknown): void => {
    died.push(error);
    machine.die();
  };
  const pool = new Replica({
    id: POOL,
    settings: {
      pool: POOL,
      self: parseNodeId(host),
      bootId: randomId<BootId>(random),
      isReopened: false,
      firstPreferred: first,
      orderable: false,
      takeoverTimeoutMs: 5000,
      listIntervalMs: 20,
      rejoin: "auto",
      schema: SCHEMA.map(({ id }) => id),
    },
    vault: machine,
    localState,
    schema: SCHEMA,
    reads: "check",
    clock: machine,
    random,
    log: silentLog,
    syncFailureGuard: new SyncFailureGuard({ hasWrittenSince: wroteSince, die, clock: machine }),
    die,
    hooks: {
      committed: () => undefined,
      marked: () => Promise.resolve(),
      serving: () => undefined,
      request: () => undefined,
    },
    ...changes,
  });
  // Not awaited: if the machine dies meanwhile, it never answers.
  void pool.start();
  await Promise.resolve();
  return { pool, localState, machine, died };
}

/** Kills the process without any messages: its transactions are rolled back, and its file is closed. */
export function kill({ machine, localState }: Pick<Host, "machine" | "localState">): void {
  machine.die();
  localState.store.close();
}

/** Returns the hash of the store's contents. */
export function hashOf(store: Store): Sha256 {
  const db = new DatabaseSync(store.file, { readOnly: true });
  try {
    return stateHash(db);
  } finally {
    db.close();
  }
}

/** Replays the journal in `vault` from its first record. Returns its end, and the state's hash there. */
export async function replay(
  vault: Vault,
  file: string,
): Promise<{ readonly head: Head | null; readonly hash: Sha256 }> {
  const reader = new JournalReader(vault, POOL);
  const { slots } = await reader.list(slot(1));
  const store = openStore({ file, pool: POOL });
  try {
    for (const at of slots) {
      const found = await reader.find(at);
      if (found.type !== "record") throw new Error(`slot ${at} is ${found.type}`);
      const extension = nextHead(store.head, found.sealed);
      if (!extension.ok) throw new Error(`slot ${at}: ${extension.violation.reason}`);
      store.apply(found.sealed, extension.head);
    }
    return { head: store.head, hash: hashOf(store) };
  } finally {
    store.close();
    removeStore(file);
  }
}
