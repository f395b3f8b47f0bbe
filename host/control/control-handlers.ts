/**
 * Connects a host with its control listener: passes messages to pools and operations, and logs what the listener
 * reports.
 */
import { placeText } from "../../shared/vault/place-text.ts";
import { configurationAnswer } from "../../shared/live-config/configuration-answer.ts";
import type { ConfigStatus } from "../../shared/live-config/config-status.ts";
import type { Config, HostConfig } from "../../shared/config/settings/config.ts";
import type { Log } from "../../shared/log.ts";
import { programVersion } from "../../shared/runtime/program-version.ts";
import type { Control, ControlHandlers, ControlOptions } from "./control.ts";
import { vaultMarkOf } from "../../shared/vault/vault-place.ts";
import { callHandler, forwarding, type Handlers } from "./call-handler.ts";
import { OPERATION_MESSAGES, POOL_MESSAGES, type PoolMessage } from "./control-messages.ts";

/** Targets are looked up for each message, because a starting host has no pool yet. */
export interface MessageTargets {
  /** All but `configStatus` throw HS_OPERATION_BUSY while the host starts. @throws {HotspareError} HS_OPERATION_BUSY */
  readonly pools: () => PoolHandlers;
  readonly operations: () => OperationHandlers;
  readonly statusFile: ControlHandlers["status-file"];
  readonly configStatus: () => ConfigStatus;
}

export interface ControlHost extends Pick<ControlOptions, "secret" | "clock"> {
  readonly config: Config;
  readonly log: Log;
  /** Ends the process at once, without answering clients. */
  readonly die: (error: unknown) => void;
  readonly platform: { startControl(options: ControlOptions): Promise<Control> };
}

export interface HostControlOptions extends Pick<
  ControlOptions,
  "bootId" | "settings" | "registers" | "measureMs" | "measured" | "onRevision"
> {
  readonly own: HostConfig;
  readonly targets: MessageTargets;
}

/**
 * Starts the control listener. The promise may reject before the caller awaits it. @throws {HotspareError} what
 * `startControl` throws
 */
export function startHostControl(
  { config, secret, clock, log, die, platform }: ControlHost,
  { own, targets, ...options }: HostControlOptions,
): Promise<Control> {
  const starting = platform.startControl({
    ...options,
    host: own,
    cluster: config.cluster,
    secret,
    vaultId: config.vault.id,
    ...vaultMarkOf(config.vault),
    version: programVersion(),
    backupPlaces: config.backup.map(({ to }) => placeText(to)),
    files: { configuration: config.file, secret: config.secret, vaultKey: config.vault.key },
    clock,
    handlers: handlersOf(targets),
    onJoined: (newcomer) => log.info({ newcomer }, "an invited machine received the configuration and the secret"),
    onFailed: die,
    onRefused: (refusal, count) => log.warn({ ...refusal, count }, "a message was rejected"),
    onQuarantine: (reason) =>
      reason === null
        ? log.info({}, "the clock of this host is trusted again")
        : log.warn({ reason }, "this host distrusts its clock"),
  });
  // Prevents an unhandled rejection: another part may fail before the caller awaits this promise.
  starting.catch(() => undefined);
  return starting;
}

const handlersOf = ({ pools, operations, statusFile, configStatus }: MessageTargets): ControlHandlers => ({
  ...forwarding(POOL_MESSAGES, (name, request, from) => callHandler(pools(), name, request, from)),
  ...forwarding(OPERATION_MESSAGES, (name, request, from) => callHandler(operations(), name, request, from)),
  "status-file": statusFile,
  configuration: () => Promise.resolve(configurationAnswer(configStatus())),
});

/** Handlers of a pool's executor. A rejection with a HotspareError becomes a refusal. */
export type PoolHandlers = Handlers<PoolMessage>;

export type OperationHandlers = Handlers<(typeof OPERATION_MESSAGES)[number]>;
