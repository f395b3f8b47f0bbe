/**
 * One host: its data folder, the vault, the control listener, its pools in their executors, and the data listener.
 * Everything external is an argument. Parts stop in the reverse order of their start, so that a primary steps down
 * before it becomes silent.
 */
import type { FastifyBaseLogger } from "fastify";
import type { Clock } from "../shared/clock.ts";
import { initialStatus, type ConfigStatus } from "../shared/live-config/config-status.ts";
import type { Config, HostConfig } from "../shared/config/settings/config.ts";
import { HotspareError } from "../shared/errors.ts";
import { startBackups } from "./node/start-backups.ts";
import { warmUpLater } from "./node/warm-up-later.ts";
import { randomId, type BootId, type NodeId } from "../shared/ids.ts";
import { otherHosts, type Decisions } from "../shared/formats/revisions/decisions.ts";
import { ownNode } from "../shared/live-config/own-node.ts";
import type { Log } from "../shared/log.ts";
import { dataFailure } from "../shared/vault/data-failure.ts";
import { placeLabel, vaultPlaceOf } from "../shared/vault/vault-place.ts";
import type { Random } from "../shared/random.ts";
import type { Secret } from "../shared/signature/key-ring.ts";
import { AppListener } from "./app/http/app-listener.ts";
import { ConnectionRouter } from "./app/http/connection-router.ts";
import type { LoadedApp } from "./app/app.ts";
import type { Control } from "./control/control.ts";
import { controlSettingsOf } from "./control/control-settings.ts";
import { pollIntervalsOf } from "./core/policy/poll-intervals.ts";
import { askOver, HostStatusFiles, isNewestRevision, type StatusFileReader } from "./vault/host-status-files.ts";
import { HostExecutors } from "./runtime/host-executors.ts";
import { startBalancer } from "./node/balancer.ts";
import { startHostControl } from "./control/control-handlers.ts";
import { HostMetrics } from "./runtime/pool-metrics.ts";
import type { HostPlatform } from "./platform/platform.ts";
import type { PeerClient } from "../shared/wire/transport/peer-client.ts";
import { knownPools } from "./vault/unconfigured-pools.ts";
import type { HostVault } from "./vault/host-vault.ts";
import { awaitVault } from "./vault/await-vault.ts";
import type { PoolScheduler } from "./runtime/pool-scheduler.ts";
import { requireSoleHost } from "./node/sole-host.ts";
import { Operations } from "./node/host-operations.ts";
import {
  bucketRestOf,
  probeIntervalMs,
  vaultCapabilitiesOf,
  type VaultCapabilities,
} from "./vault/vault-capabilities.ts";
import { HostStatusPublisher, type HostStatusPublisherOptions } from "./node/status-publisher.ts";
import { VaultSpaceMonitor } from "./node/vault-space-monitor.ts";
import { JournalRelief } from "./housekeeping/journal-relief.ts";
import { TempFileSweeper } from "./node/temp-file-sweeper.ts";
import { UnconfiguredPoolWatch } from "./node/unconfigured-pool-watch.ts";
import { requireOwnVault } from "../shared/formats/vault-home.ts";
import { LostThreadHooks } from "./hooks/lost-thread-hooks.ts";
import { stallMsOf } from "./hooks/role-hooks.ts";
import type { RunningHost } from "./running-host.ts";

export interface HostOptions {
  readonly config: Config;
  readonly id: NodeId;
  readonly secret: Secret;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: FastifyBaseLogger & Log;
  /** Ends the process at once, without answering clients. */
  readonly die: (error: unknown) => void;
  readonly platform: HostPlatform;
  /** Called whenever this host reads new operator decisions. */
  readonly onDecided?: (decisions: Decisions) => void;
  /** Replaces the configured application, for a host inside the user's own `main`. */
  readonly app?: LoadedApp;
  /** A vault that is not there yet is waited for; else the start fails. */
  readonly waitsForVault?: boolean;
  /** Called whenever the host begins to wait for its vault, or waits for another reason. */
  readonly onWait?: ((reason: string) => void) | undefined;
  /** Where it runs, for people. With it, a host refuses to start while another one with its id lives. */
  readonly place?: string;
}

/** Closes one started part. They run in reverse order. */
type Closer = () => Promise<void> | void;

/**
 * Starts a host. On an error nothing keeps running. @throws {HotspareError} with exit code 78 if somebody must change the
 * configuration, 74 if the disk of the data folder fails, and 69 if a port or folder is in use
 */
export async function startHost(options: HostOptions): Promise<RunningHost> {
  const closers: Closer[] = [];
  try {
    return await new HostStart(options, closers).run();
  } catch (error) {
    await closeAll(closers);
    throw dataFailure(error, hostConfig(options).data);
  }
}

class HostStart {
  readonly #options: HostOptions;
  readonly #closers: Closer[];
  readonly #own: HostConfig;
  readonly #vaultPlace: string;
  readonly #bootId: BootId;
  readonly #startedMs: number;
  readonly #metrics: HostMetrics;
  readonly #listener: AppListener;
  readonly #router: ConnectionRouter;
  #configStatus: ConfigStatus;
  #opened: HostExecutors | null = null;
  #statusPublisher: HostStatusPublisher | null = null;
  #operations: Operations | null = null;
  #readStatusFile: StatusFileReader | null = null;
  /** Asks the other hosts whether a revision is the newest. `null`: reading the vault costs nothing. */
  #isNewest: ((revision: number) => Promise<boolean>) | null = null;
  /** Why the vault cannot be used yet, as it was logged last. */
  #missing: string | null = null;
  #home: HostStatusPublisherOptions["home"];

  constructor(options: HostOptions, closers: Closer[]) {
    const { clock, log, platform } = options;
    this.#options = options;
    this.#closers = closers;
    this.#configStatus = initialStatus(options.config);
    this.#own = hostConfig(options);
    this.#vaultPlace = vaultPlaceOf(options.config.vault, this.#own.vault);
    this.#bootId = randomId<BootId>(options.random);
    this.#startedMs = clock.monotonicMs();
    this.#metrics = new HostMetrics(clock);
    this.#listener = new AppListener({ clock, sockets: platform.sockets, log });
    this.#router = new ConnectionRouter({
      local: this.#listener,
      isKnown: (pool) => this.#opened?.scheduler.knows(pool) ?? false,
      clock,
      log,
    });
  }

  async run(): Promise<RunningHost> {
    const { log, platform } = this.#options;
    const servers = this.#config.pools.flatMap(({ data }) => data ?? []);
    platform.checkData(this.#own.data, this.#vaultPlace, servers);
    // The control thread starts slowly, so it begins first. Until a pool is open, the host is no candidate for it.
    const starting = this.#startControl();
    const onWait = (reason: string): void => this.#waits(starting, reason);
    // Opens the vault before creating anything, so that a missing vault leaves no local traces.
    const vault = await this.#openVault(onWait);
    this.#closers.push(platform.lockData(this.#own.data));
    await this.#requireSole(vault, onWait);
    const capabilities = vaultCapabilitiesOf(await vault.fileSystem());
    const client = this.#connect();
    const { main, scheduler } = this.#openExecutors(vault, capabilities, client);
    const operations = this.#operate(vault, { main, scheduler }, starting);
    await scheduler.open();
    const control = await starting;
    const listen = await this.#router.listen(this.#own.listen);
    await operations.start();
    this.#startReporting(vault, scheduler, { control, removed: operations.isRemoved, capabilities });
    await scheduler.begin();
    const readStatusFile = this.#begun(this.#readStatusFile);
    const look = { config: () => this.#config, others: () => this.#others(), readStatusFile };
    const backups = { own: this.#own, vault, vaultPlace: this.#vaultPlace, scheduler, control, ...look };
    this.#closers.push(startBackups(this.#options, backups));
    this.#startBalancer(scheduler, operations, client);
    this.#closers.push(
      warmUpLater(this.#options, {
        listen,
        data: this.#own.data,
        isNeeded: () => !main.replicas.some(({ serving }) => serving),
      }),
    );
    const where = { listen, control: control.address };
    const told = { ...where, vault: placeLabel(this.#vaultPlace), reads: capabilities.autoReads };
    return {
      id: this.#own.id,
      addresses: where,
      announce: () => log.info(told, "the host listens"),
      get pools() {
        return main.replicas;
      },
      reports: () => scheduler.reports(this.#options.clock.monotonicMs()),
      configure: (status) => this.#configure(status, control),
      stop: () => closeAll(this.#closers),
    };
  }

  #configure(status: ConfigStatus, control: Control): void {
    this.#configStatus = status;
    control.configure(controlSettingsOf(this.#configStatus, this.#own));
    this.#opened?.scheduler.configure(this.#config);
  }

  get #config(): Config {
    return this.#configStatus.config;
  }

  async #openVault(onWait: (reason: string) => void): Promise<HostVault> {
    const { config, clock, random, die, platform, waitsForVault: waits = false } = this.#options;
    const directory = this.#vaultPlace;
    const open = (): HostVault => platform.openVault({ directory, clock, onFailure: die });
    const vault = await awaitVault({ config, directory, open, waits, onWait, clock, random });
    this.#closers.push(() => vault.close());
    return vault;
  }

  async #requireSole(vault: HostVault, onWait: (reason: string) => void): Promise<void> {
    const { config, clock, place } = this.#options;
    const { id: host, data } = this.#own;
    if (place === undefined) return;
    const directory = this.#vaultPlace;
    this.#home = await requireOwnVault({ vault, directory, config, self: this.#own });
    await requireSoleHost({ vault, directory, host, bootId: this.#bootId, place, data, clock, onWait });
  }

  #waits(starting: Promise<Control>, reason: string): void {
    const { clock, log, onWait } = this.#options;
    void starting.then(
      (control) => control.probe({ ok: false, ageMs: clock.monotonicMs() - this.#startedMs, latencyMs: 0, reason }),
      () => undefined,
    );
    // Each attempt names another temporary file.
    const cause = reason.replaceAll(/[0-9a-f]{16,}/g, "");
    if (cause === this.#missing) return;
    this.#missing = cause;
    log.warn({ vault: placeLabel(this.#vaultPlace), reason }, "the host waits for its vault");
    onWait?.(reason);
  }

  #others(): readonly NodeId[] {
    return otherHosts(this.#config, this.#own.id, this.#begun(this.#operations).decisions);
  }

  /** Opens the executors. On a stop, serving pools step down first, then reports end, and requests finish last. */
  #openExecutors(vault: HostVault, capabilities: VaultCapabilities, client: PeerClient): HostExecutors {
    const place = { own: this.#own, bootId: this.#bootId, vaultPlace: this.#vaultPlace };
    const shared = {
      vault,
      capabilities,
      client,
      metrics: this.#metrics,
      listener: this.#listener,
      router: this.#router,
    };
    const readDecisions = (): Promise<string | null> => this.#begun(this.#operations).readDecisions();
    const ask = bucketRestOf(capabilities) && askOver(client, () => this.#config.hosts);
    const { read: readStatusFile } = new HostStatusFiles(vault, this.#options.clock, ask);
    this.#readStatusFile = readStatusFile;
    this.#isNewest = ask && ((revision) => isNewestRevision(revision, readStatusFile, this.#others()));
    const opened = new HostExecutors({ ...this.#options, ...place, ...shared, readDecisions, readStatusFile });
    this.#opened = opened;
    this.#watchThreads(opened.scheduler);
    this.#closers.push(
      () => opened.removeFolder(),
      // Both close at the same time: an idle connection to an executor ends only with the executor.
      () =>
        Promise.all([opened.scheduler.close(), this.#router.close(this.#config.takeover.finishMs)]).then(
          () => undefined,
        ),
    );
    return opened;
  }

  #watchThreads(pools: PoolScheduler): void {
    const { config, platform } = this.#options;
    if (!config.hooks.some(({ on }) => on.includes("fenced"))) return;
    const now = { rests: () => this.#config.copyOf !== null, stallMs: () => stallMsOf(this.#config) };
    const hooks = new LostThreadHooks({ ...this.#options, ...now, self: this.#own.id, pools, call: platform.callHook });
    this.#closers.push(() => hooks.stop());
  }

  #startControl(): Promise<Control> {
    const starting = startHostControl(this.#options, {
      own: this.#own,
      bootId: this.#bootId,
      settings: controlSettingsOf(this.#configStatus, this.#own),
      registers: [this.#metrics.register],
      measureMs: pollIntervalsOf(this.#config.pools.length).measureMs,
      measured: () => this.#opened?.measured() ?? [],
      targets: {
        pools: () => this.#begun(this.#opened).scheduler.handlers,
        operations: () => this.#begun(this.#operations),
        statusFile: async ({ bootId }, from) =>
          this.#begun(this.#statusPublisher).statusFor(bootId === null ? null : from),
        configStatus: () => this.#configStatus,
      },
      onRevision: () => this.#operations?.poll(),
    });
    this.#closers.push(() => starting.catch(() => null).then((control) => control?.stop()));
    return starting;
  }

  #begun<T>(part: T | null): T {
    if (part !== null) return part;
    throw new HotspareError("HS_OPERATION_BUSY", { what: this.#own.id, first: "it is starting" });
  }

  #startReporting(
    vault: HostVault,
    scheduler: PoolScheduler,
    {
      control,
      removed,
      capabilities,
    }: { readonly control: Control; readonly removed: boolean; readonly capabilities: VaultCapabilities },
  ): void {
    const { clock, log } = this.#options;
    const statusPublisher = new HostStatusPublisher({
      rest: bucketRestOf(capabilities),
      others: () => this.#others(),
      revision: () => this.#begun(this.#operations).decisions.revision,
      self: this.#own.id,
      bootId: this.#bootId,
      place: this.#options.place,
      home: this.#home,
      backups: this.#config.backup,
      scheduler,
      control,
      removed,
      reportMs: () => pollIntervalsOf(this.#config.pools.length).reportMs,
      vault,
      probeIntervalMs: () => probeIntervalMs(capabilities, this.#config.health.storageMs),
      clock,
      log,
    });
    const space = new VaultSpaceMonitor({ vault, refuseWrites: (error) => scheduler.refuseWrites(error), clock, log });
    const relief = new JournalRelief({
      space: () => space.space,
      reports: () => scheduler.reports(clock.monotonicMs()),
      takeCheckpoint: async (pool) =>
        await scheduler.handlers.checkpoint({ pool, reason: "the vault has few free files" }, this.#own.id),
      clock,
    });
    const sweeper = new TempFileSweeper({ vault, clock, log });
    const unconfigured = new UnconfiguredPoolWatch({
      vault,
      known: () => knownPools(this.#config, this.#begun(this.#operations).decisions),
      onLook: (pools) => control.lostPools(pools),
      statusRestMs: bucketRestOf(capabilities)?.heardFileMs ?? 0,
      clock,
      log,
    });
    this.#statusPublisher = statusPublisher;
    this.#metrics.watchSpace(() => space.space);
    this.#closers.push(
      () => {
        sweeper.stop();
        unconfigured.stop();
        statusPublisher.stop();
        space.stop();
        relief.stop();
      },
      () => scheduler.leave("the host stops", () => this.#begun(this.#operations).refreshInTime()),
    );
  }

  #startBalancer(scheduler: PoolScheduler, operations: Operations, client: PeerClient): void {
    const { clock, log } = this.#options;
    const now = { config: () => this.#config, decisions: () => operations.decisions };
    const balancer = startBalancer({ ...now, self: this.#own.id, bootId: this.#bootId, scheduler, client, clock, log });
    this.#closers.push(() => balancer.stop());
  }

  /** Reads the decisions before the pools begin, so that an offline host does not take over. */
  #operate(
    vault: HostVault,
    { main, scheduler }: Pick<HostExecutors, "main" | "scheduler">,
    starting: Promise<Control>,
  ): Operations {
    const { clock, random, log, onDecided = (): void => undefined } = this.#options;
    const started = starting.catch(() => null);
    const tell = (decisions: Decisions): void => void started.then((control) => control?.decisions(decisions));
    const operations = new Operations({
      self: this.#own.id,
      scheduler,
      vault,
      control: { decisions: tell },
      clock,
      random,
      log,
      onDecided,
      onSyncFailure: (error) => main.recordSyncFailure(error),
      isNewest: async (revision) => (await this.#isNewest?.(revision)) ?? false,
      onRemoved: () => this.#statusPublisher?.stopPublishing(),
    });
    this.#operations = operations;
    this.#closers.push(() => operations.stop());
    return operations;
  }

  /** Connects to other hosts. */
  #connect(): PeerClient {
    const { config, secret, clock, random, platform } = this.#options;
    const client = platform.connect({ self: this.#own.id, cluster: config.cluster, secret, clock, random });
    this.#closers.push(() => client.close());
    return client;
  }
}

const hostConfig = ({ config: { hosts, file }, id }: HostOptions): HostConfig =>
  ownNode(hosts, { kind: "host", id, file });

async function closeAll(closers: Closer[]): Promise<void> {
  for (let close = closers.pop(); close; close = closers.pop()) await close();
}
