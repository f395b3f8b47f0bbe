/**
 * The executors of one host: one on the main thread, and one or more with their own threads if the host has several
 * pools.
 */
import type { Config } from "../../shared/config/settings/config.ts";
import type { AppListener } from "../app/http/app-listener.ts";
import type { LoadedApp } from "../app/app.ts";
import type { ConnectionRouter } from "../app/http/connection-router.ts";
import { ImageThreadLimit } from "../checkpoint/image-thread-limit.ts";
import { threadLimitOf } from "../core/policy/thread-limit.ts";
import { PoolScheduler } from "./pool-scheduler.ts";
import { InlineExecutor } from "./inline-executor.ts";
import type { VaultCapabilities } from "../vault/vault-capabilities.ts";
import { ThreadExecutors } from "./thread-executors.ts";
import type { MetricsSnapshot } from "../../shared/runtime/metrics/metrics-snapshot.ts";
import type { ExecutorPlatform } from "./executor-platform.ts";
import type { PoolDependencies } from "./build-pool.ts";
import { amongPoolsOf, type AmongPools } from "../among-pools/among-pools.ts";

type Shared = "own" | "bootId" | "vault" | "vaultPlace" | "client" | "metrics" | "readDecisions" | "readStatusFile";

export interface HostExecutorsOptions extends Pick<PoolDependencies, Shared | "clock" | "random" | "log" | "die"> {
  /** Initial configuration. */
  readonly config: Config;
  readonly capabilities: VaultCapabilities;
  readonly listener: AppListener;
  readonly router: ConnectionRouter;
  /** Replaces the configured application. It is already loaded in this thread and cannot move to another one. */
  readonly app?: LoadedApp;
  readonly platform: ExecutorPlatform;
}

export class HostExecutors {
  readonly main: InlineExecutor;
  readonly scheduler: PoolScheduler;
  readonly #threads: ThreadExecutors | null;

  constructor(options: HostExecutorsOptions) {
    const { config, own, clock, log } = options;
    const amongPools = amongPoolsOf(clock);
    const main = createInlineExecutor(options, amongPools);
    const threads = createThreadExecutors(options, amongPools);
    const openThread = threads && threads.open.bind(threads);
    this.main = main;
    this.#threads = threads;
    this.scheduler = new PoolScheduler({
      self: own.id,
      config,
      main,
      threadsFor: (pools) => threadLimitOf(own, pools, options.platform.cores),
      openThread,
      turns: amongPools.handovers,
      clock,
      log,
    });
  }

  /** Metrics of the other threads. */
  measured(): readonly MetricsSnapshot[] {
    return this.#threads?.measured() ?? [];
  }

  /** Removes the sockets' folder. Call it after all executors are closed. */
  removeFolder(): void {
    this.#threads?.close();
  }
}

/** For all pools of the main thread. */
const MAX_IMAGE_THREADS = 4;

function createInlineExecutor(
  { capabilities, ...options }: HostExecutorsOptions,
  amongPools: AmongPools,
): InlineExecutor {
  const app = options.app ?? null;
  return new InlineExecutor({
    ...options,
    ...capabilities,
    app,
    amongPools,
    imageThreadLimit: new ImageThreadLimit(MAX_IMAGE_THREADS),
  });
}

function createThreadExecutors(options: HostExecutorsOptions, amongPools: AmongPools): ThreadExecutors | null {
  const {
    own,
    bootId,
    vaultPlace,
    capabilities,
    router,
    client,
    readDecisions,
    readStatusFile,
    clock,
    log,
    platform,
    app,
    die,
  } = options;
  const { openExecutor: open } = platform;
  if (open === null || app !== undefined || own.threads === 0) return null;
  const place = { own, bootId, vaultPlace, capabilities };
  return new ThreadExecutors({
    ...place,
    router,
    client,
    readDecisions,
    readStatusFile,
    amongPools,
    clock,
    log,
    open,
    die,
  });
}
