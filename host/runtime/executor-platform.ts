/** Everything that pools and their executors use outside their thread. The host's platform extends it. */
import type { ThreadedVaultOptions } from "../../shared/vault/open/threaded-vault.ts";
import type { StartWorker } from "../app/workers/worker-process.ts";
import type { Attest } from "../checkpoint/attest-process.ts";
import type { OpenImages } from "../checkpoint/image-worker.ts";
import type { CallHook } from "../hooks/hook-call.ts";
import type { StartSchemaProcess } from "../store/schema-process.ts";
import type { OpenLocalState } from "../replica/disk-state.ts";
import type { HostVault } from "../vault/host-vault.ts";
import type { MeteredExecutor } from "./pool-executor.ts";
import type { ThreadExecutorOptions } from "./thread-executor.ts";

export interface PoolPlatform {
  openImages: OpenImages;
  openLocalState: OpenLocalState;
  attest: Attest;
  callHook: CallHook;
  startSchemaProcess?: StartSchemaProcess;
  /** Starts a process of an application's worker. */
  startWorker: StartWorker;
}

export interface ExecutorPlatform extends PoolPlatform {
  openVault(options: ThreadedVaultOptions): HostVault;
  /** Number of cores that the host may use. */
  readonly cores: number;
  /** Creates an executor with its own thread; `null`: all pools run on the main thread. */
  readonly openExecutor: ((options: ThreadExecutorOptions) => MeteredExecutor) | null;
}
