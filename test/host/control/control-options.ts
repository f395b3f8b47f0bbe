/** A host's control listener on its own port. Tests give only the options that differ. */
import { expect } from "vitest";
import type { ControlHandlers, ControlOptions } from "../../../host/control/control.ts";
import type { ControlSettings } from "../../../host/control/control-messages.ts";
import { quarantineRules } from "../../../shared/clocks/judge-clock.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { HOST, HOST_BOOT, SECRET } from "../../shared/wire/nodes.ts";

/** Returns handlers that all fail with `reason`. */
export function refusing(reason: string): ControlHandlers {
  const never = (): Promise<never> => Promise.reject(new Error(reason));
  return {
    promote: never,
    appended: never,
    "status-file": never,
    vote: never,
    checkpoint: never,
    handover: never,
    decide: never,
    revisions: never,
    enrol: never,
    configuration: never,
    "finish-upgrade": never,
    work: never,
    drills: never,
    "stand-still": never,
  };
}

export const CONTROL_TUNING: ControlSettings = {
  hangMs: 10_000,
  voteWaitMs: 5000,
  quarantine: quarantineRules(500, 250),
  pools: [],
  configReport: { configHash: "c", candidate: true, configProblem: null, pendingRestart: [] },
};

export const controlOptions = (handlers: ControlHandlers, more: Partial<ControlOptions> = {}): ControlOptions => ({
  host: { id: HOST, control: { host: "127.0.0.1", port: 0 } },
  cluster: "demo",
  secret: SECRET,
  bootId: HOST_BOOT,
  vaultId: null,
  version: "0.1.0",
  files: { configuration: "/absent/hotspare.yaml", secret: { file: "/absent/cluster.key" }, vaultKey: null },
  settings: CONTROL_TUNING,
  clock: systemClock,
  onFailed: (error) => expect.unreachable(String(error)),
  handlers,
  ...more,
});
