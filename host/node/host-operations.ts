/**
 * Handles operators' messages about a whole host: decide, list the decisions, enrol again, drills. Reads the decisions before
 * any pool begins, and passes them to all parts of the host.
 */
import { HotspareError } from "../../shared/errors.ts";
import { exclusionReason, type Decisions } from "../../shared/formats/revisions/decisions.ts";
import { DrillLog } from "../../shared/formats/drills/drill-log.ts";
import { RevisionLog } from "../../shared/formats/revisions/revision-log.ts";
import type { Vault } from "../../shared/vault/vault.ts";
import type { Control } from "../control/control.ts";
import { standStillSoon } from "../control/stand-still.ts";
import { DecisionLog, type DecisionLogOptions } from "./decision-log.ts";
import type { PoolScheduler } from "../runtime/pool-scheduler.ts";
import type { OperationHandlers } from "../control/control-handlers.ts";
import { withTimeout } from "../../shared/deadline.ts";

export interface OperationsOptions extends Omit<DecisionLogOptions, "revisions" | "onChange"> {
  readonly scheduler: Pick<PoolScheduler, "decided" | "enrol" | "reports">;
  readonly vault: Vault;
  readonly control: Pick<Control, "decisions">;
  readonly onDecided: (decisions: Decisions) => void;
  /** Called when this host was removed: it must not report itself any more. */
  readonly onRemoved: () => void;
}

/** Maximum wait for the vault, so that a hanging one does not prevent a stop. */
const REFRESH_TIMEOUT_MS = 1000;

export class Operations implements OperationHandlers {
  readonly #options: OperationsOptions;
  readonly #decisionLog: DecisionLog;

  constructor(options: OperationsOptions) {
    this.#options = options;
    const onChange = (decisions: Decisions): void => this.#decided(decisions);
    this.#decisionLog = new DecisionLog({ ...options, revisions: new RevisionLog(options.vault), onChange });
  }

  /** Reads the decisions before any pool begins. @throws {HotspareError} HS_VAULT_IO, HS_VAULT_FORMAT */
  start(): Promise<void> {
    return this.#decisionLog.start();
  }

  stop(): void {
    this.#decisionLog.stop();
  }

  /** Looks for a newer revision, because another node knows of one. */
  poll(): void {
    void this.#decisionLog.poll();
  }

  /** Reads the newest decisions. Returns why it could not, or `null`. */
  readDecisions(): Promise<string | null> {
    return this.#decisionLog.refresh();
  }

  /** Reads the newest decisions, but waits only briefly for the vault. */
  async refreshInTime(): Promise<void> {
    await withTimeout(this.#decisionLog.refresh(), null, { clock: this.#options.clock, timeoutMs: REFRESH_TIMEOUT_MS });
  }

  // --- Messages

  readonly decide: OperationHandlers["decide"] = (request) => this.#decisionLog.decide(request);

  readonly revisions: OperationHandlers["revisions"] = (request) => this.#decisionLog.revisions(request);

  /** Makes deposed pools follow again; the others do not change. */
  readonly enrol: OperationHandlers["enrol"] = async () => {
    const { self, scheduler, clock } = this.#options;
    const reason = exclusionReason(this.#decisionLog.decisions, self);
    if (reason !== null) throw new HotspareError("HS_DECISION_REFUSED", { reason: `${self} was ${reason}` });
    await scheduler.enrol();
    return { pools: [...scheduler.reports(clock.monotonicMs())] };
  };

  readonly drills: OperationHandlers["drills"] = async ({ begin, end }) => {
    const log = new DrillLog(this.#options.vault);
    if (end === undefined) return { drills: [...(await (begin === undefined ? log.newest() : log.begin(begin)))] };
    const { number, ...result } = end;
    return { drills: [...(await log.end(number, result))] };
  };

  readonly "stand-still": OperationHandlers["stand-still"] = async ({ forMs, cause }) => {
    const { clock, log } = this.#options;
    log.info({ forMs, cause }, "this host stands still for a drill");
    standStillSoon(clock, forMs);
    return {};
  };

  /** The decisions that this host has read last. */
  get decisions(): Decisions {
    return this.#decisionLog.decisions;
  }

  /** Whether this host was removed for good. It then leaves no files in the vault. */
  get isRemoved(): boolean {
    return this.#decisionLog.decisions.removed.includes(this.#options.self);
  }

  #decided(decisions: Decisions): void {
    const { control, scheduler, log, onRemoved, onDecided } = this.#options;
    control.decisions(decisions);
    onDecided(decisions);
    if (this.isRemoved) {
      log.warn({ revision: decisions.revision }, "this host was removed from the cluster: stop it");
      onRemoved();
    }
    scheduler.decided(decisions);
  }
}
