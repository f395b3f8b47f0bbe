/** Builds the parts of one pool on a host, and connects them with what the pools share. */
import { join } from "node:path";
import type { FastifyBaseLogger } from "fastify";
import type { Clock } from "../../shared/clock.ts";
import type { Config, HostConfig, PoolConfig } from "../../shared/config/settings/config.ts";
import type { BootId, NodeId, PoolId } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import type { Random } from "../../shared/random.ts";
import { exportReason, otherHosts, type Decisions } from "../../shared/formats/revisions/decisions.ts";
import { isBucket } from "../../shared/vault/bucket-url.ts";
import { isOnMembers } from "../../shared/vault/members-place.ts";
import type { Vault } from "../../shared/vault/vault.ts";
import type { ProbeReport } from "../../shared/vault/write-probe.ts";
import type { LoadedApp } from "../app/app.ts";
import type { ImageThreadLimit } from "../checkpoint/image-thread-limit.ts";
import { spreadLimits } from "../core/policy/checkpoint-policy.ts";
import { pollIntervalsOf } from "../core/policy/poll-intervals.ts";
import type { ReloadableSettings } from "../core/replica/state.ts";
import type { SyncFailureGuard } from "../replica/sync-failure-guard.ts";
import { openFiles } from "../app/files/open-files.ts";
import type { PoolFiles } from "../app/files/pool-files.ts";
import { hearAll, type StatusFileReader } from "../vault/host-status-files.ts";
import type { AskForNews } from "../vault/journal-reader.ts";
import type { HostMetrics } from "./pool-metrics.ts";
import type { FirstDataReport } from "../../shared/wire/host-status.ts";
import type { PeerClient } from "../../shared/wire/transport/peer-client.ts";
import { FirstData } from "../program/data/first-data.ts";
import { PoolCheckpoints } from "../replica/pool-checkpoints.ts";
import { PoolDataFolder } from "../replica/pool-data-folder.ts";
import { Replica } from "../replica/replica.ts";
import { readFirstFormat } from "../vault/first-format.ts";
import type { HostVault } from "../vault/host-vault.ts";
import type { PoolPlatform } from "./executor-platform.ts";
import type { AmongPools } from "../among-pools/among-pools.ts";

export interface PoolDependencies {
  readonly own: HostConfig;
  readonly bootId: BootId;
  readonly vault: HostVault;
  readonly vaultPlace: string;
  /** Returns the vault that holds the contents of files. */
  readonly fileVault: () => Vault;
  /** How the pool proves leadership for reads if the configuration says `auto`. */
  readonly autoReads: "check" | "barrier";
  /** Whether standbys need notifications of new records, because the share's watches do not see them. */
  readonly needsNotifications: boolean;
  /** Minimum time between two looks at the vault; see `vault-capabilities.ts`. */
  readonly pollMs: number;
  /** Returns the current configuration. */
  readonly config: () => Config;
  readonly decisions: () => Decisions;
  readonly syncFailureGuard: Pick<SyncFailureGuard, "record">;
  /** Returns the result of this host's write probe of the vault. */
  readonly probe: () => ProbeReport;
  /** Reads the newest operator decisions. Returns why they cannot be read, or `null`. */
  readonly readDecisions: () => Promise<string | null>;
  readonly readStatusFile: StatusFileReader;
  readonly amongPools: AmongPools;
  readonly client: PeerClient;
  readonly platform: PoolPlatform;
  /** Replaces the configured application; `null`: use the configured one. */
  readonly app: LoadedApp | null;
  /** Limits how many image threads run at a time. */
  readonly imageThreadLimit: ImageThreadLimit;
  readonly metrics: HostMetrics;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: FastifyBaseLogger & Log;
  /** Ends the process or thread that runs this pool at once, without answering clients. */
  readonly die: (error: unknown) => void;
}

export interface PoolOpenOptions {
  readonly app: LoadedApp;
  readonly isReopened: boolean;
}

export interface PoolComponents {
  readonly replica: Replica;
  readonly checkpoints: PoolCheckpoints;
  readonly folder: PoolDataFolder;
  readonly localState: ReturnType<PoolPlatform["openLocalState"]>;
  /** `null`: the application uses no files. */
  readonly files: PoolFiles | null;
  readonly firstData: () => FirstDataReport | undefined;
}

export function buildPool(
  dependencies: PoolDependencies,
  config: PoolConfig,
  opening: PoolOpenOptions,
): PoolComponents {
  const { own, vaultPlace, clock, platform } = dependencies;
  const { id: pool, idempotency: keyTtls } = config;
  const folder = new PoolDataFolder(own.data, pool);
  const log = dependencies.log.child({ pool });
  const localState = platform.openLocalState({ pool, folder, vaultPlace, clock, log, keyTtls });
  const checkpoints = openCheckpoints(dependencies, config, { localState, folder, log });
  const first = firstDataOf(dependencies, config);
  const replica = buildReplica(dependencies, config, { ...opening, localState, checkpoints, first, log });
  checkpoints.attach(replica);
  dependencies.metrics.watchPool(replica, checkpoints, dependencies.vault);
  const files = openFiles({
    access: replica,
    schema: opening.app.schema,
    vault: dependencies.fileVault,
    listing: dependencies.vault,
    folder: folder.spoolFolder,
    graceMs: () => poolConfigOf(dependencies, config).files.graceMs,
    onSyncFailure: (error) => dependencies.syncFailureGuard.record(error),
    clock,
    random: dependencies.random,
    log,
  });
  return { replica, checkpoints, folder, localState, files, firstData: () => first?.report(localState.store) };
}

function openCheckpoints(
  dependencies: PoolDependencies,
  config: PoolConfig,
  { localState, folder, log }: Pick<PoolComponents, "localState" | "folder"> & { readonly log: Log },
): PoolCheckpoints {
  const { own, vault, vaultPlace, clock, die, platform, imageThreadLimit, metrics } = dependencies;
  return new PoolCheckpoints({
    pool: config.id,
    host: own.id,
    localState,
    vault,
    vaultPlace,
    temporary: folder.imagesFolder,
    limits: () => {
      const place = dependencies.config().pools.findIndex(({ id }) => id === config.id);
      return spreadLimits(poolConfigOf(dependencies, config).checkpoint, place);
    },
    clock,
    log,
    die,
    openImages: platform.openImages,
    imageThreadLimit,
    onTaken: (taken) => metrics.taken(config.id, taken),
  });
}

function buildReplica(
  dependencies: PoolDependencies,
  config: PoolConfig,
  given: Pick<PoolComponents, "localState" | "checkpoints"> &
    PoolOpenOptions & { readonly first: FirstData | null; readonly log: Log },
): Replica {
  const {
    own,
    bootId,
    vault,
    vaultPlace,
    autoReads,
    syncFailureGuard,
    readDecisions,
    clock,
    random,
    die,
    metrics,
    platform,
  } = dependencies;
  const { app, isReopened, localState, checkpoints, first, log } = given;
  const intervals = pollIntervalsOf(dependencies.config().pools.length);
  return new Replica({
    id: config.id,
    settings: {
      pool: config.id,
      self: own.id,
      bootId,
      isReopened,
      schema: app.schema.map(({ id }) => id),
      listIntervalMs: Math.max(intervals.listIntervalMs, dependencies.pollMs),
      asksOthers: isBucket(vaultPlace),
      hearsOfRecords: isOnMembers(vaultPlace),
      // A bucket is always slow, and seldom listed.
      yields: intervals.yields && !isBucket(vaultPlace),
      ...reloadableSettingsOf(dependencies, config),
    },
    vault,
    localState,
    schema: app.schema,
    code: app.code,
    reads: config.reads === "auto" ? autoReads : config.reads,
    inBucket: isBucket(vaultPlace),
    onMembers: isOnMembers(vaultPlace),
    claimRoom: dependencies.amongPools.claimRoom,
    trials: dependencies.amongPools.trials,
    entryTurns: dependencies.amongPools.entries,
    ...(isBucket(vaultPlace) && { askForNews: newsOf(dependencies, config.id) }),
    clock,
    random,
    log,
    die,
    tickMs: intervals.tickMs,
    syncFailureGuard,
    readDecisions,
    ...(platform.startSchemaProcess && { startSchemaProcess: platform.startSchemaProcess }),
    firstFormat: async () =>
      await readFirstFormat({ vault, directory: vaultPlace, others: otherPools(dependencies, config.id) }),
    ...(first !== null && { unprepared: (store) => first.problem(store) }),
    hooks: checkpoints,
    onPublished: (durationMs) => metrics.published(config.id, durationMs),
  });
}

/** `null`: the pool runs no server. */
function firstDataOf(
  { own, config, decisions, readStatusFile, clock }: PoolDependencies,
  { id: pool, data, preferred }: PoolConfig,
): FirstData | null {
  if (data === null) return null;
  const isFirst = preferred[0] === own.id;
  const others = (): readonly NodeId[] => otherHosts(config(), own.id, decisions());
  return new FirstData({ data, pool, pools: join(own.data, "pools"), isFirst, others, readStatusFile, clock });
}

/** The other hosts know of each record: the one that wrote it, and those that have applied it. */
const newsOf =
  ({ own, config, decisions, readStatusFile }: PoolDependencies, pool: PoolId): AskForNews =>
  async (after) => {
    const heard = await hearAll(readStatusFile, otherHosts(config(), own.id, decisions()), [pool]);
    if (heard === null) return "unsure";
    return heard.some(({ pools: [entry] }) => entry !== undefined && entry.slot > after) ? "news" : "none";
  };

/** An exported pool stays as it is when an upgrade is finished. */
const otherPools = ({ config, decisions }: PoolDependencies, pool: PoolId): readonly PoolId[] =>
  config()
    .pools.map(({ id }) => id)
    .filter((id) => id !== pool && exportReason(decisions(), id) === null);

export const poolConfigOf = ({ config }: PoolDependencies, opened: PoolConfig): PoolConfig =>
  config().pools.find(({ id }) => id === opened.id) ?? opened;

export function reloadableSettingsOf({ own, config }: PoolDependencies, { preferred }: PoolConfig): ReloadableSettings {
  const { proxies, hosts, takeover, rejoin } = config();
  return {
    firstPreferred: preferred[0] === own.id,
    orderable: proxies.length > 0 && hosts.length > 1,
    takeoverTimeoutMs: takeover.timeoutMs,
    rejoin,
  };
}
