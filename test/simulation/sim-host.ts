/**
 * A host of the simulation: the production host, `host/host.ts`, on simulated parts, with functions to kill and restart
 * it.
 */
import type { Config } from "../../shared/config/settings/config.ts";
import { isHotspareError, reasonOf } from "../../shared/errors.ts";
import type { NodeId } from "../../shared/ids.ts";
import type { FenceRef } from "../../shared/formats/journal/record.ts";
import type { HostPlatform } from "../../host/platform/platform.ts";
import type { Alarm, ReplicaState } from "../../host/core/replica/state.ts";
import { startHost } from "../../host/host.ts";
import type { RunningHost } from "../../host/running-host.ts";
import type { LocalState } from "../../host/replica/local-state.ts";
import { DiskState } from "../../host/replica/disk-state.ts";
import type { Replica } from "../../host/replica/replica.ts";
import { restoreCheckpoint } from "../../host/checkpoint/restore-checkpoint.ts";
import { check } from "./history.ts";
import { HostJudge } from "./host-judge.ts";
import type { Machine } from "./machine.ts";
import { simApp } from "./sim-app.ts";
import { SimControl } from "./sim-control.ts";
import { SimImages } from "./sim-images.ts";
import { simLog } from "./sim-log.ts";
import type { Lifeline } from "./sim-process.ts";
import { SimWorker } from "./sim-worker.ts";
import { SimTransport, type Receiver } from "./sim-transport.ts";
import { SimVault } from "./sim-vault.ts";
import { syncZstd } from "./sync-zstd.ts";
import type { World } from "./world.ts";

const SECRET = Buffer.alloc(32, 7);

export class SimHost implements Receiver {
  readonly id: NodeId;
  readonly machine: Machine;
  readonly #world: World;
  readonly #config: Config;
  readonly #receivers: ReadonlyMap<NodeId, Receiver>;
  #running: RunningHost | null = null;
  #copies: LocalState[] = [];
  #seen: ReplicaState | null = null;
  #served: FenceRef | null = null;
  control: SimControl | null = null;
  /** The application's edition from the next start on. */
  edition = 0;
  /** The edition of this life. */
  runs = 0;

  constructor(world: World, machine: Machine, config: Config, receivers: ReadonlyMap<NodeId, Receiver>) {
    this.id = machine.id;
    this.machine = machine;
    this.#world = world;
    this.#config = config;
    this.#receivers = receivers;
  }

  get alive(): boolean {
    return this.machine.process.alive;
  }

  get pool(): Replica | null {
    return this.alive ? (this.#running?.pools[0] ?? null) : null;
  }

  get serving(): boolean {
    return this.pool?.serving ?? false;
  }

  /** Deposed or stepped down for good: only a restart helps. */
  get sick(): boolean {
    const phase = this.pool?.state.phase;
    return phase?.type === "fenced" && phase.unrecoverable;
  }

  lifeline(): Lifeline {
    return this.machine.process.lifeline();
  }

  start(): void {
    const { log, promised, schema, jobs } = this.#world;
    this.runs = this.edition;
    this.machine.start();
    log.add(this.id, "starts");
    const life = this.lifeline();
    const judge = new HostJudge(this.#world, this);
    const config = this.#ownConfig();
    promised();
    startHost({
      config,
      id: this.id,
      secret: SECRET,
      clock: this.machine.clock(life),
      random: this.machine.random,
      log: simLog(log, this.id),
      die: (error) => this.#die(life, error),
      platform: this.#parts(life),
      app: simApp((leaving) => judge.judge(leaving), schema && { schema, number: this.edition }, jobs),
    }).then(
      (running) => {
        if (!life.ended()) this.#running = running;
      },
      (error: unknown) => this.#die(life, error),
    );
  }

  crash(loses: "nothing" | "tail" | "disk" = "nothing"): void {
    if (!this.alive) return;
    this.#world.log.add(this.id, "crashes", { loses });
    this.machine.crash(loses);
    const copies = this.#copies.splice(0);
    this.#running = null;
    this.control = null;
    this.#seen = null;
    for (const copy of copies) void copy.close();
    this.machine.removeOldDisk();
  }

  /** SIGTERM: it hands over and ends; a hanging process is killed. */
  stop(): void {
    const running = this.#running;
    if (!running || !this.alive) return;
    const life = this.lifeline();
    this.#world.log.add(this.id, "is told to stop");
    this.#world.promised();
    running.stop().then(
      () => void (life.ended() || this.crash()),
      (error: unknown) => this.#world.failed(error),
    );
    life.later(8_000, () => this.crash());
  }

  /** Judges its state after every step. */
  observe(): void {
    const pool = this.pool;
    if (!pool) return;
    const { state } = pool;
    if (state === this.#seen) return;
    this.#judgeFencing(state);
    this.#seen = state;
    this.#world.ledger.moved(this.id, { head: state.applied, digest: 0 });
    const { phase } = state;
    const fence = phase.type === "primary" && phase.primary.stage === "serving" ? phase.primary.fence : null;
    if (fence && fence.id !== this.#served?.id) {
      this.#world.log.note("serves");
      this.#world.ledger.serves(this.id, fence, { head: state.applied });
    }
    this.#served = fence ?? this.#served;
    if (state.alarm) this.#judgeAlarm(state.alarm);
    this.#world.log.note(`phase ${phase.type}`);
  }

  /** I12: a host that knows that it is offline puts no fence. An earlier one may still complete. */
  #judgeFencing({ phase, offline }: ReplicaState): void {
    const before = this.#seen;
    if (phase.type !== "taking-over" || phase.stage.type !== "fencing" || before === null || before.offline === null)
      return;
    const { sealed } = phase.stage.publication;
    const old = before.phase.type === "taking-over" && before.phase.stage.type === "fencing" && before.phase.stage;
    const isOld = old && old.publication.sealed.hash === sealed.hash;
    check(isOld || offline === null, "I12", () => `${this.id} puts a fence after it has read that it is offline`);
  }

  /** Only the run itself may have caused missing or damaged data. */
  #judgeAlarm({ code, slot, reason }: Alarm): void {
    this.#world.log.note(code);
    const isFalse = code === "HS_RECORD_MISSING" && !this.#world.damaged();
    check(!isFalse, "I15", () => `${this.id} has a false alarm at slot ${slot}: ${reason}`);
  }

  /** The file of the whole state, for comparisons. */
  get file(): string | null {
    return this.alive ? (this.#copies.at(-1)?.store.file ?? null) : null;
  }

  // --- Parts ----------------------------------------------------------------------------------------------------------

  #parts(life: Lifeline): HostPlatform {
    const vault = new SimVault(this.#world, this.machine);
    return {
      sockets: this.machine.sockets(),
      checkData: () => undefined,
      lockData: () => () => undefined,
      proveBackup: async () => null,
      openBackups: () => {
        throw new Error("the simulation makes no backups");
      },
      openVault: () => vault,
      startControl: (options) => {
        const onQuarantine = (reason: string | null): void => {
          this.#world.log.note(reason === null ? "quarantine ends" : "quarantine");
          options.onQuarantine?.(reason);
        };
        const control = new SimControl({ ...options, onQuarantine });
        if (!life.ended()) this.control = control;
        return Promise.resolve(control);
      },
      openImages: (options) => new SimImages(this.#world, this.machine, vault, options),
      openLocalState: (options) => {
        const copy = new DiskState({
          ...options,
          walCheckpointer: "caller",
          // Uses a thread with its own vault, which does not know of failed syncs of another one.
          restore: (wish) =>
            restoreCheckpoint({ ...wish, vault: new SimVault(this.#world, this.machine), zstd: syncZstd }),
        });
        this.#copies.push(copy);
        return copy;
      },
      // There are no hooks in its configuration.
      callHook: () => Promise.resolve({ type: "done", output: "" }),
      startWorker: (options) => {
        const { jobs } = this.#world;
        if (jobs === null) throw new Error("the application has no worker");
        return new SimWorker(jobs.kinds, options, { world: this.#world, life, clock: this.machine.clock(life) });
      },
      attest: () => Promise.resolve({ type: "failed", reason: "simulated" }),
      cores: 1,
      openExecutor: null,
      connect: () => new SimTransport(this.#world, this.id, { life, clock: this.machine.clock(life) }, this.#receivers),
      warmUp: () => Promise.resolve(),
    };
  }

  #ownConfig(): Config {
    const { data } = this.machine;
    return {
      ...this.#config,
      hosts: this.#config.hosts.map((host) => (host.id === this.id ? { ...host, data } : host)),
    };
  }

  /** Like SIGKILL by itself: nothing more leaves this process. A violated rule of the program ends the run. */
  #die(life: Lifeline, error: unknown): void {
    if (life.ended()) return;
    this.#world.log.add(this.id, "kills itself", reasonOf(error));
    this.#world.log.note("kills itself");
    if (!isHotspareError(error) || error.code === "HS_INTERNAL") this.#world.failed(error);
    this.crash();
    this.#restartLater();
  }

  #restartLater(): void {
    const { scheduler, dice, healed } = this.#world;
    scheduler.after(dice.spread(50, 2_000), () => {
      if (!this.alive && !healed()) this.start();
    });
  }

  /** Compares its state with the correct one for its slot. */
  compare(hash: string, expected: string): void {
    check(hash === expected, "I2", () => `${this.id} holds another state than history at its slot`);
  }
}
