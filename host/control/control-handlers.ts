/**
 * Connects a host with its control listener: passes messages to pools and operations, and logs what the listener
 * reports.
 */
import { configurationAnswer } from "../../shared/live-config/configuration-answer.ts";
import type { ConfigStatus } from "../../shared/live-config/config-status.ts";
import type { Config, HostConfig } from "../../shared/config/settings/config.ts";
import type { Log } from "../../shared/log.ts";
import { programVersion } from "../../shared/runtime/program-version.ts";
import type { Control, ControlHandlers, ControlOptions } from "./control.ts";
import type { NodeId } from "../../shared/ids.ts";
import type { Answer, Request } from "../../shared/wire/messages.ts";
import { vaultMarkOf } from "../../shared/vault/vault-place.ts";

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
  promote: async (request, from) => await pools().promote(request, from),
  vote: async (request, from) => await pools().vote(request, from),
  appended: async (request, from) => await pools().appended(request, from),
  "status-file": statusFile,
  checkpoint: async (request, from) => await pools().checkpoint(request, from),
  handover: async (request, from) => await pools().handover(request, from),
  "finish-upgrade": async (request, from) => await pools()["finish-upgrade"](request, from),
  work: async (request, from) => await pools().work(request, from),
  decide: async (request, from) => await operations().decide(request, from),
  revisions: async (request, from) => await operations().revisions(request, from),
  enrol: async (request, from) => await operations().enrol(request, from),
  drills: async (request, from) => await operations().drills(request, from),
  "stand-still": async (request, from) => await operations()["stand-still"](request, from),
  configuration: () => Promise.resolve(configurationAnswer(configStatus())),
});

/** Messages about one pool. */
export const POOL_MESSAGES = [
  "promote",
  "vote",
  "appended",
  "checkpoint",
  "handover",
  "finish-upgrade",
  "work",
] as const;

export type PoolMessage = (typeof POOL_MESSAGES)[number];

/** Handlers of a pool's executor. A rejection with a HotspareError becomes a refusal. */
export type PoolHandlers = {
  readonly [Name in PoolMessage]: (request: Request<Name>, from: NodeId) => Promise<Answer<Name>>;
};

export type OperationHandlers = Pick<ControlHandlers, "decide" | "revisions" | "enrol" | "drills" | "stand-still">;
