/**
 * Runs a host in its own process or in the user's, with the real clock and random numbers. Applies changes of the
 * configuration, the secret, the certificates and the operators' decisions.
 */
import { hostname } from "node:os";
import type { Config } from "../shared/config/settings/config.ts";
import { ConfigReloader } from "../shared/live-config/config-reloader.ts";
import { DecisionApplier } from "../shared/live-config/decision-applier.ts";
import { readSecret } from "../shared/config/read-secret.ts";
import { watchSecret } from "../shared/live-config/secret-reloader.ts";
import { isHotspareError, reasonOf } from "../shared/errors.ts";
import type { NodeId } from "../shared/ids.ts";
import { formatAddress } from "../shared/net/address.ts";
import { fatalDataFailure } from "../shared/vault/data-failure.ts";
import { killSelf } from "../shared/runtime/kill-self.ts";
import type { processLog } from "../shared/runtime/process-log.ts";
import { systemRandom } from "../shared/random.ts";
import { waitForFiles, type FileWait } from "../shared/config/wait-for-files.ts";
import { KeyRing } from "../shared/signature/key-ring.ts";
import { watchNetworks } from "../shared/tls/tls-watch.ts";
import { systemClock } from "../shared/system-clock.ts";
import type { LoadedApp } from "./app/app.ts";
import { startHost, type HostOptions } from "./host.ts";
import type { RunningHost } from "./running-host.ts";
import { openHostNetworks } from "./platform/system-networks.ts";
import { systemPlatform } from "./platform/system-platform.ts";

export interface HostProcessOptions extends Pick<HostOptions, "onWait">, Pick<FileWait, "onFileWait"> {
  readonly config: Config;
  readonly id: NodeId;
  readonly log: Awaited<ReturnType<typeof processLog>>;
  /** Replaces the configured application. */
  readonly app?: LoadedApp;
}

export interface HostProcess {
  readonly host: RunningHost;
  /** Hands the pools over to other hosts, as far as any are eligible, and closes everything. Idempotent. */
  readonly stop: () => Promise<void>;
  /** Reads the configuration again now, rather than within seconds. */
  readonly reload: () => void;
}

/** @throws {HotspareError} what `startHost` throws; HS_SECRET_UNREADABLE, HS_TLS_UNUSABLE */
export async function startHostProcess(options: HostProcessOptions): Promise<HostProcess> {
  const { config, id, log, app, onWait, onFileWait } = options;
  const env = process.env;
  const clock = systemClock;
  const secret = new KeyRing(
    await waitForFiles(() => readSecret(config.secret, env), { clock, log, onFileWait }),
    clock,
  );
  const networks = await openHostNetworks(config, id, log, onFileWait);
  const decided = new DecisionApplier({ file: config.file, env, clock, log });
  // Before the first thread starts, which would otherwise read these files itself.
  let onSecret: ((problem: string | null) => void) | null = null;
  const unwatchSecret = watchSecret({
    source: config.secret,
    keys: secret,
    clock,
    log,
    onLook: (problem) => onSecret?.(problem),
  });
  const unwatchTls = watchNetworks(networks, reachedAt(config, id));
  const host = await startHost({
    onDecided: decided.onDecisions,
    config,
    id,
    secret,
    clock,
    random: systemRandom,
    log,
    die: dieWith(log, config.hosts.find((host) => host.id === id)?.data ?? ""),
    platform: systemPlatform(networks),
    waitsForVault: true,
    onWait,
    place: placeOf(config, id),
    ...(app && { app }),
  }).catch(async (error: unknown) => {
    await Promise.all([unwatchSecret(), unwatchTls()]);
    throw error;
  });
  const keeper = new ConfigReloader({
    config,
    owner: { kind: "host", id },
    env,
    clock,
    log,
    effective: decided.effective,
    apply: (status) => host.configure(status),
  });
  decided.attach(keeper);
  keeper.start();
  onSecret = (problem) => keeper.secretRead(problem);
  const stop = async (): Promise<void> => {
    await Promise.all([keeper.stop(), decided.stop(), unwatchSecret(), unwatchTls()]);
    await host.stop();
  };
  return { host, stop, reload: () => keeper.reload() };
}

/** Returns the addresses that the certificates of this host must name. */
function reachedAt({ hosts }: Config, id: NodeId): Parameters<typeof watchNetworks>[1] {
  const own = hosts.find((host) => host.id === id);
  return own === undefined ? {} : { control: own.control, data: own.advertise };
}

/** A cloned machine may have the same name, and one machine several hosts. */
function placeOf({ hosts }: Config, id: NodeId): string {
  const own = hosts.find((host) => host.id === id);
  return `${hostname()} (process ${process.pid}${own === undefined ? "" : `, ${formatAddress(own.control)}`})`;
}

/** Kills the process. It must not answer any more requests, and `exit` would wait for a share that hangs. */
const dieWith =
  (log: HostProcessOptions["log"], data: string) =>
  (thrown: unknown): void => {
    const error = fatalDataFailure(thrown, data);
    const code = isHotspareError(error) ? error.code : "HS_INTERNAL";
    const stack = error instanceof Error ? error.stack : undefined;
    log.fatal({ code, reason: reasonOf(error), stack }, "the host kills itself");
    killSelf();
  };
