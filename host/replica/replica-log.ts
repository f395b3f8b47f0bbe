/** Logs what happens to a pool: changes of role, fence and alarm, and the duration of each phase of a takeover. */
import type { Log } from "../../shared/log.ts";
import { roleOf } from "../core/replica/step.ts";
import { phasesOf } from "../core/replica/takeover-phases.ts";
import type { ReplicaState, ReplicaStep } from "../core/replica/state.ts";
import type { CopyFault } from "./copy-watch.ts";

export class ReplicaLog {
  readonly #log: Log;
  #wasUnfit = false;

  constructor(log: Log) {
    this.#log = log;
  }

  /** @param isUntried whether schema entries wait for their trial, which may show the same problem again */
  logChange(before: ReplicaState, step: ReplicaStep, isUntried: boolean): void {
    const after = step.state;
    this.#logRole(before, step);
    if (before.newestFence?.id !== after.newestFence?.id && after.newestFence) {
      const { epoch, owner, slot } = after.newestFence;
      this.#log.info({ epoch, owner, slot }, "newest fence");
    }
    if (before.alarm?.reason !== after.alarm?.reason) this.#logAlarm(after);
    if (before.failedOpening !== after.failedOpening && after.failedOpening)
      this.#log.warn({ reason: after.failedOpening.reason }, "could not open the pool");
    if (before.unfit !== after.unfit && after.unfit) this.#log.warn({ reason: after.unfit }, "not fit to take over");
    const isFit = after.unfit === null && !isUntried && roleOf(after) !== "taking-over";
    if (this.#wasUnfit && isFit) this.#log.info({}, "fit to take over again");
    this.#wasUnfit = after.unfit !== null || (this.#wasUnfit && !isFit);
  }

  /** Logs that the host has lost its local copy, or (`null`) can use it again. */
  logCopy(fault: CopyFault | null, slot: number): void {
    if (fault === null) this.#log.info({}, "alarm over");
    else this.#log.error({ code: fault.error.code, slot, reason: fault.error.message }, "alarm");
  }

  #logRole(before: ReplicaState, { state: after, effects }: ReplicaStep): void {
    const [from, to] = [roleOf(before), roleOf(after)];
    if (from === to) return;
    const { phase } = after;
    if (phase.type === "primary" && phase.primary.stage === "serving") {
      const { epoch } = phase.primary.fence;
      const fields = { from, to, epoch, reason: after.lastTerm?.reason, phasesMs: phasesOf(phase.primary.timings) };
      return this.#log.info(fields, "serving");
    }
    // The sender of an order waits only for a moment, and does not hear of a later refusal.
    const refusal = effects.find((effect) => effect.type === "answer-order")?.answer.reason ?? "";
    const reason =
      phase.type === "fenced" ? phase.reason : phase.type === "taking-over" ? phase.takeover.order.cause : refusal;
    this.#log.info({ from, to, reason, slot: after.applied?.slot ?? 0 }, "role changed");
  }

  #logAlarm({ alarm }: ReplicaState): void {
    if (alarm) this.#log.error({ code: alarm.code, slot: alarm.slot, reason: alarm.reason }, "alarm");
    else this.#log.info({}, "alarm over");
  }
}
