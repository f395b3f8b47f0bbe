/**
 * One open pool of this host with its local copy, checkpoints, hooks, application, operations and background jobs. It
 * shares the parts in `PoolDependencies` with the host's other pools.
 */
import { dirname } from "node:path";
import { folderVariable } from "../../shared/config/server-folder.ts";
import type { HostConfig, PoolConfig } from "../../shared/config/settings/config.ts";
import type { PoolId } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import { AppPool } from "../app/app-pool.ts";
import { AppServer } from "../app/app-server.ts";
import { appSettingsOf } from "../app/app-settings.ts";
import { beatForWorkers, JobKeeper } from "../app/jobs/job-keeper.ts";
import { countJobs } from "../app/jobs/job-counts.ts";
import { jobTables } from "../app/jobs/tables/job-tables.ts";
import { refusalText } from "../replica/replica-report.ts";
import { ONLY_FILES, type PoolReport } from "../../shared/wire/reports.ts";
import { loadInTime } from "./load-app.ts";
import type { PoolFiles } from "../app/files/pool-files.ts";
import { programApp } from "../program/program-app.ts";
import { ProgramRunner } from "../program/program-runner.ts";
import { mayBeThisMachine } from "../../shared/net/this-machine.ts";
import { secretVariables } from "../hooks/secret-variables.ts";
import { RoleHooks, stallMsOf } from "../hooks/role-hooks.ts";
import type { PoolCheckpoints } from "../replica/pool-checkpoints.ts";
import { programFolderOf, type PoolDataFolder } from "../replica/pool-data-folder.ts";
import { PoolOperations } from "../operations/pool-operations.ts";
import {
  poolConfigOf,
  buildPool,
  reloadableSettingsOf,
  type PoolComponents,
  type PoolDependencies,
} from "./build-pool.ts";
import { poolSchedules, type PoolSchedules } from "./pool-schedules.ts";
import { poolWorkers } from "./pool-workers.ts";
import type { Replica } from "../replica/replica.ts";
import { AppendNotifier } from "../replica/append-notifier.ts";
import { startBackgroundJobs } from "../housekeeping/background-jobs.ts";
import { HotspareError, isHotspareError, reasonOf } from "../../shared/errors.ts";
import type { Answer } from "../../shared/wire/messages.ts";
import type { AppWorkers } from "../app/workers/app-workers.ts";
import { handleWorkerCall } from "../app/workers/handle-worker-call.ts";
import { WorkerTexts } from "../app/workers/worker-texts.ts";
import { MAX_RELAYED_LETTERS, readCall, writeText } from "../app/workers/worker-call-text.ts";

/** What proxies give as the cause of their order if the main thread of the primary hangs, or the thread of the pool. */
const HUNG = /^(?:pool )?hung\b/;

export class OpenedPool {
  readonly id: PoolId;
  readonly replica: Replica;
  readonly checkpoints: PoolCheckpoints;
  readonly firstData: PoolComponents["firstData"];
  readonly operations: PoolOperations;
  readonly server: AppServer;
  readonly #dependencies: PoolDependencies;
  readonly #hooks: RoleHooks;
  /** Why this host has last begun to take the pool over. */
  #orderCause = "";
  readonly #workers: AppWorkers | null;
  readonly #schedules: PoolSchedules | null;
  readonly #runner: ProgramRunner | null;
  readonly #hasJobs: boolean;
  /** For statements from other hosts. */
  readonly #relayed: AppPool;
  readonly #textColumns: WorkerTexts;
  readonly #folder: PoolDataFolder;
  readonly #files: PoolFiles | null;
  readonly #log: Log;
  #opened: PoolConfig;
  /** Whether it follows the journal, and has not left. */
  #hasBegun = false;
  /** Whether workers and schedules may run. */
  #works = false;
  #stopBackground: () => void = () => undefined;

  /** Opens a pool. On an error nothing stays open. @throws {HotspareError} HS_APP_INVALID, HS_DATA_UNSUITABLE */
  static async open(dependencies: PoolDependencies, config: PoolConfig, time: "first" | "again"): Promise<OpenedPool> {
    let runner: ProgramRunner | null = null;
    const { idempotency } = config;
    const program = programApp({ runner: () => runner, keepMs: idempotency, clock: dependencies.clock });
    const app =
      config.run === null
        ? (dependencies.app ?? (await loadInTime(config.app, dirname(dependencies.config().file), dependencies.clock)))
        : program;
    const components = buildPool(dependencies, config, { app, isReopened: time === "again" });
    try {
      const log = dependencies.log.child({ pool: config.id });
      const settings = () => appSettingsOf(poolConfigOf(dependencies, config), dependencies.config());
      const { clock } = dependencies;
      const { replica: access, files } = components;
      const server = await AppServer.create({ access, files, app, clock, log, settings });
      const workers = poolWorkers(dependencies, config, {
        app,
        access,
        owner: () => access.fence?.owner ?? null,
      });
      const schedules = poolSchedules(dependencies, config, { access, send: program.send });
      runner = runnerOf(dependencies, config, { ...components, env: schedules?.env ?? {} });
      // A server has the tables also without schedules.
      const hasJobs =
        config.run === null ? app.schema.some(({ id }) => id === jobTables.id) : config.schedules.length > 0;
      return new OpenedPool(dependencies, config, { ...components, server, workers, runner, schedules, hasJobs });
    } catch (error) {
      components.files?.stop();
      await components.localState.close();
      dependencies.metrics.unwatchPool(config.id);
      throw error;
    }
  }

  private constructor(
    dependencies: PoolDependencies,
    config: PoolConfig,
    components: Omit<PoolComponents, "localState"> & Served,
  ) {
    const { clock, log, client, own, config: now, decisions } = dependencies;
    const { replica, checkpoints, folder, server, workers, runner, schedules, hasJobs } = components;
    this.id = config.id;
    this.#dependencies = dependencies;
    this.#opened = config;
    this.#folder = folder;
    this.#files = components.files;
    this.#log = log.child({ pool: config.id });
    this.replica = replica;
    this.checkpoints = checkpoints;
    this.firstData = components.firstData;
    this.server = server;
    this.#workers = workers;
    this.#schedules = schedules;
    this.#runner = runner;
    this.#hasJobs = hasJobs;
    this.#textColumns = new WorkerTexts(log.child({ pool: config.id }));
    this.#relayed = new AppPool(replica, log.child({ pool: config.id }), null);
    this.#relayed.open();
    replica.appWrites = server.failedWrites;
    replica.on("role", () => {
      const { phase } = replica.state;
      if (phase.type === "taking-over") this.#orderCause = phase.takeover.order.cause;
    });
    replica.filesReport = () => filesReport(components.files);
    const task = runner ?? workers;
    if (task !== null) replica.attachPrimaryTask(task);
    const { callHook: call } = dependencies.platform;
    const { random } = dependencies;
    const rests = (): boolean => now().copyOf !== null;
    const isCutOff = (): boolean => {
      const { ok, ageMs, readable = false } = dependencies.probe();
      return !ok && !readable && ageMs >= now().health.storageMs && now().hosts.length > 1;
    };
    const heard = { self: own.id, config: now(), rests, isCutOff, stallMs: () => stallMsOf(now()), pool: replica };
    this.#hooks = new RoleHooks({ ...heard, call, clock, random, log: this.#log });
    this.operations = new PoolOperations({
      self: own.id,
      replica,
      checkpoints,
      hooks: this.#hooks,
      unrepeatable: server.unrepeatable,
      config: now,
      configured: () => this.#config,
      decisions,
      probe: dependencies.probe,
      turns: dependencies.amongPools.handovers,
      client,
      clock,
      log: this.#log,
    });
    if (runner !== null) runner.giveUp = (cause, to) => this.operations.giveUp(cause, to).catch(() => false);
  }

  /** Begins to follow the journal. @throws {HotspareError} HS_VAULT_FORMAT; the call may be repeated later */
  async begin(): Promise<void> {
    await this.replica.checkFormat();
    await this.replica.start();
    this.#hooks.start();
    this.#hasBegun = true;
    this.#workOrRest();
    const stopBackgroundJobs = this.#startBackgroundJobs();
    const notifier = this.#startAppendNotifier();
    const { clock } = this.#dependencies;
    const stopCounting = this.#hasJobs ? countJobs(this.replica, clock, () => this.#rests) : () => undefined;
    const isShared = this.#hasJobs && this.#config.workers.on === "all";
    const deposed = (): string | null => this.#deposed;
    const hangs = { host: () => (HUNG.test(this.#orderCause) ? this.#deposed : null), log: this.#log };
    const keeper = this.#hasJobs ? new JobKeeper({ access: this.replica, isShared, deposed, hangs, clock }) : null;
    const stopBeats = isShared && this.#workers !== null ? beatForWorkers(this.#workers, clock) : () => undefined;
    this.#stopBackground = () => {
      notifier?.stop();
      stopCounting();
      keeper?.stop();
      stopBeats();
      stopBackgroundJobs();
    };
  }

  /** Runs the statements of a worker beside another host. @throws {HotspareError} HS_NOT_PRIMARY and as `Pool.write` */
  async work(call: string): Promise<Answer<"work">> {
    try {
      const rows = await handleWorkerCall(this.#relayed, readCall(call), MAX_RELAYED_LETTERS, this.#textColumns);
      return { result: writeText(rows) };
    } catch (error) {
      // A wrong statement is a fault of the worker that sent it, and must not end this host.
      if (isHotspareError(error)) throw error;
      throw new HotspareError("HS_WRITE_DENIED", { reason: reasonOf(error) }, { cause: error });
    }
  }

  configure(): void {
    this.replica.configure(reloadableSettingsOf(this.#dependencies, this.#config));
    this.#workOrRest();
  }

  get #rests(): boolean {
    return this.#dependencies.config().copyOf !== null;
  }

  /** In a copy they rest until somebody resumes them, so that no test writes to customers. */
  #workOrRest(): void {
    const works = this.#hasBegun && !this.#rests;
    if (works === this.#works) return;
    this.#works = works;
    if (!works) return void this.#stopWork();
    this.#workers?.start();
    this.#schedules?.jobs.start();
  }

  async #stopWork(): Promise<void> {
    await Promise.all([this.#workers?.stop(), this.#schedules?.jobs.stop()]);
  }

  /**
   * Hands the pool over if this host serves it and another one is eligible, then stops it. Requests still get answers
   * until `close`.
   */
  async leave(cause: string): Promise<void> {
    this.#hasBegun = false;
    this.#stopBackground();
    this.#files?.stop();
    this.replica.stopAcceptingOrders(cause);
    await this.#stopWork();
    await this.operations.leave(cause);
    await this.replica.stop();
    await this.#runner?.stop();
    await this.checkpoints.stop();
    this.operations.stop();
    this.#dependencies.metrics.unwatchPool(this.id);
  }

  /** Waits briefly for hooks that still run. Call it after `leave`, and after the application was closed. */
  close(): Promise<void> {
    return this.#hooks.stop();
  }

  /** Current configuration of the pool; after its removal from the configuration, the last one. */
  get #config(): PoolConfig {
    this.#opened = poolConfigOf(this.#dependencies, this.#opened);
    return this.#opened;
  }

  /** The host that this one has replaced because it was gone. After a switchover the workers of the previous primary continue. */
  get #deposed(): string | null {
    const { state, receiptDraft } = this.replica;
    return state.lastTerm?.reason === "order" ? (receiptDraft.previous?.owner ?? null) : null;
  }

  #startBackgroundJobs(): () => void {
    const { own, vault, vaultPlace, readStatusFile, config, platform, clock } = this.#dependencies;
    return startBackgroundJobs({
      self: own.id,
      pool: this.replica,
      checkpoints: this.checkpoints,
      folder: this.#folder,
      vault,
      vaultPlace,
      readStatusFile,
      hosts: () => config().hosts.map(({ id }) => id),
      keep: () => this.#config.checkpoint.keep,
      cleanDelayMs: () => config().cleanDelayMs,
      attest: platform.attest,
      clock,
      log: this.#log,
    });
  }

  /** Starts notifications of new records if the share's watches do not see changes by other machines. */
  #startAppendNotifier(): AppendNotifier | null {
    const { needsNotifications, config, own, client, clock } = this.#dependencies;
    if (!needsNotifications) return null;
    const hosts = (): readonly HostConfig[] => config().hosts.filter(({ id }) => id !== own.id);
    return new AppendNotifier({ pool: this.replica, hosts, client, clock });
  }
}

/** By this a server knows that it runs in a copy, and writes to no customer. */
const COPY_VARIABLE = "HOTSPARE_COPY_OF";

interface Served {
  readonly server: AppServer;
  readonly workers: AppWorkers | null;
  readonly runner: ProgramRunner | null;
  readonly schedules: PoolSchedules | null;
  readonly hasJobs: boolean;
}

/** `null`: the pool runs no server. */
function runnerOf(
  { own, bootId, config, clock, log }: PoolDependencies,
  { id, run: command, data, start, park }: PoolConfig,
  { replica: access, files, folder, env }: PoolComponents & Pick<PoolSchedules, "env">,
): ProgramRunner | null {
  if (command === null || data === null || files === null) return null;
  const { file, hooks, secret, copyOf } = config();
  return new ProgramRunner({
    access,
    files,
    host: own.id,
    command,
    data,
    file,
    folder: folder.programFolder,
    name: `${own.id}-${bootId}`,
    env: { ...env, ...folderVariable(file), ...(copyOf !== null && { [COPY_VARIABLE]: copyOf }) },
    unsetEnv: secretVariables({ hooks, secret }),
    start,
    parkMs: park.waitMs,
    isAlone: async () => {
      const others = config().hosts.filter((host) => host.id !== own.id);
      return !(await Promise.all(others.map(({ control }) => mayBeThisMachine(control)))).includes(true);
    },
    // Hosts on different machines may have the same path.
    otherFolders: () =>
      config()
        .hosts.filter((host) => host.data !== own.data)
        .map((host) => programFolderOf(host.data, id)),
    clock,
    log: log.child({ pool: id }),
  });
}

function filesReport(files: PoolComponents["files"]): Pick<PoolReport, "lostFiles" | "writesRefused"> {
  const [lostFiles, refusal] = [files?.watch.lost, files?.refused.reason];
  return {
    ...(lostFiles && { lostFiles }),
    ...(refusal && { writesRefused: refusalText(refusal, `${ONLY_FILES}: `) }),
  };
}
