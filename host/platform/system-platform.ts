/** The real parts of a host: threads and processes for everything that may hang or take long, and its network. */
import { availableParallelism } from "node:os";
import { proveBackup } from "../backup/prove-backup.ts";
import { BackupWorker } from "../backup/backup-worker.ts";
import { systemClock } from "../../shared/system-clock.ts";
import { checkDataFolder } from "../../shared/vault/data-folder.ts";
import { ThreadedVault } from "../../shared/vault/open/threaded-vault.ts";
import { MessageClient } from "../../shared/wire/transport/message-client.ts";
import { attestInProcess } from "../checkpoint/attest-process.ts";
import { ImageWorker } from "../checkpoint/image-worker.ts";
import { restoreInThread } from "../checkpoint/restore-worker.ts";
import { startControl } from "../control/control.ts";
import { lockDataFolder } from "./data-lock.ts";
import { callHook } from "../hooks/call-hook.ts";
import { reportedConcerns } from "../../shared/tls/reported-concerns.ts";
import { tlsMetrics } from "../../shared/tls/tls-metrics.ts";
import type { HostNetworks } from "./system-networks.ts";
import type { HostPlatform } from "./platform.ts";
import { DiskState } from "../replica/disk-state.ts";
import { ThreadExecutor } from "../runtime/thread-executor.ts";
import { warmUp } from "./warm-up.ts";
import { startSchemaProcess } from "../store/schema-process.ts";
import { startWorker } from "../app/workers/worker-process.ts";

export const systemPlatform = (networks: HostNetworks): HostPlatform => ({
  sockets: networks.sockets.data,
  checkData: checkDataFolder,
  lockData: lockDataFolder,
  openVault: (options) => new ThreadedVault(options),
  startControl: ({ registers = [], ...options }) =>
    startControl(
      {
        ...options,
        registers: [...registers, tlsMetrics(networks.identities)],
        certificates: () => reportedConcerns(networks.identities),
      },
      networks.identity("control"),
    ),
  proveBackup,
  openBackups: (data) => new BackupWorker(data),
  openImages: (options) => new ImageWorker(options),
  openLocalState: (options) => new DiskState({ ...options, restore: restoreInThread }),
  attest: attestInProcess,
  callHook: (call) => callHook(call, { clock: systemClock, env: process.env }),
  startSchemaProcess,
  startWorker,
  cores: availableParallelism(),
  openExecutor: (options) => new ThreadExecutor(options),
  connect: (options) => new MessageClient({ ...options, sockets: networks.sockets.control }),
  warmUp: (options) => warmUp({ ...options, sockets: networks.own("data") }),
});
