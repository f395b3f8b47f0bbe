/** An executor that opens every pool and records its calls. */
import type { PoolExecutor } from "../../../host/runtime/pool-executor.ts";
import type { ReplicaStatus } from "../../../host/runtime/replica-status.ts";
import { HotspareError } from "../../../shared/errors.ts";
import type { PoolId } from "../../../shared/ids.ts";
import type { Decisions } from "../../../shared/formats/revisions/decisions.ts";
import type { Role } from "../../../shared/wire/message-fields.ts";
import type { PoolHandlers } from "../../../host/control/control-handlers.ts";

export class TestExecutor implements PoolExecutor {
  readonly calls: { readonly name: string; readonly pool?: string }[] = [];
  readonly roles = new Map<PoolId, Role>();
  /** Why pools have left. */
  readonly causes: string[] = [];
  decisions: Decisions | null = null;
  isHandingOver = false;
  /** Error with which the next call of that name fails. */
  readonly fails = new Map<string, HotspareError>();
  #listener: () => void = () => undefined;

  readonly handlers: PoolHandlers = {
    promote: () => this.#refuse(),
    vote: () => this.#refuse(),
    appended: () => this.#refuse(),
    checkpoint: () => this.#refuse(),
    handover: () => this.#refuse(),
    "finish-upgrade": () => this.#refuse(),
    work: () => this.#refuse(),
  };

  async open(pool: PoolId): Promise<void> {
    await this.#called("open", pool);
    this.roles.set(pool, "standby");
  }

  begin(pool: PoolId): Promise<void> {
    return this.#called("begin", pool);
  }

  retire(pool: PoolId): void {
    void this.#called("retire", pool);
  }

  leave(pool: PoolId, cause: string): Promise<void> {
    this.causes.push(cause);
    return this.#called("leave", pool);
  }

  async close(pool: PoolId): Promise<void> {
    await this.#called("close", pool);
    this.roles.delete(pool);
  }

  enrol(): Promise<void> {
    return this.#called("enrol");
  }

  vaultTroubledMs(): number {
    return Number.NEGATIVE_INFINITY;
  }

  configure(): void {
    void this.#called("configure");
  }

  decided(decisions: Decisions): void {
    this.decisions = decisions;
    void this.#called("decided");
  }

  probed(): void {
    void this.#called("probed");
  }

  refuseWrites(): void {
    void this.#called("refuseWrites");
  }

  status(): readonly ReplicaStatus[] {
    return [...this.roles].map(([pool, role]) => {
      const serving = role === "primary";
      const place = { slot: 1, lsn: 1, logTimeMs: 0, lagMs: 0 };
      const report = { pool, role, serving, fence: null, ...place, unfit: null, alarm: null, takingOver: false };
      return {
        report,
        ...(serving && { idleMs: 0 }),
        ...(this.isHandingOver && { isHandingOver: true }),
        statusFileEntry: { pool, role, slot: 1, lsn: 1, stuckAt: null, stateHashes: [], restored: [] },
      };
    });
  }

  onRole(listener: () => void): () => void {
    this.#listener = listener;
    return () => undefined;
  }

  /** Changes the role of its pool. */
  becomes(pool: PoolId, role: Role): void {
    this.roles.set(pool, role);
    this.#listener();
  }

  stop(): Promise<void> {
    return this.#called("stop");
  }

  #called(name: string, pool?: string): Promise<void> {
    this.calls.push(pool === undefined ? { name } : { name, pool });
    const error = this.fails.get(name);
    this.fails.delete(name);
    return error === undefined ? Promise.resolve() : Promise.reject(error);
  }

  #refuse(): Promise<never> {
    return Promise.reject(new HotspareError("HS_INTERNAL", { what: "nobody asks a test executor" }));
  }
}
