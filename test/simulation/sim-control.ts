/**
 * The control listener of a simulated host: the production code, reached over the simulated network instead of signed
 * HTTP. Its thread answers what it knows, and passes the rest to the main thread.
 */
import { HotspareError, isHotspareError } from "../../shared/errors.ts";
import type { NodeId } from "../../shared/ids.ts";
import type { Answer, MessageName, Request } from "../../shared/wire/messages.ts";
import type { PoolReport } from "../../shared/wire/reports.ts";
import { MainThreadClient } from "../../host/control/main-thread-client.ts";
import type {
  MainThreadCall,
  MainThreadMessage,
  ControlSettings,
  VaultProbe,
} from "../../host/control/control-messages.ts";
import { ControlState } from "../../host/control/control-state.ts";
import type { Decisions } from "../../shared/formats/revisions/decisions.ts";
import {
  ThreadResponder,
  type ThreadCancel,
  type ThreadRequest,
} from "../../shared/runtime/threads/thread-requests.ts";
import { callHandler } from "../../host/control/call-handler.ts";
import { type Control, type ControlOptions } from "../../host/control/control.ts";
import { writeTick } from "../../shared/runtime/write-tick.ts";
import type { Address } from "../../shared/net/address.ts";

const TICK_MS = 50;
const PROMOTE_WAIT_MS = 1000;
const OTHER_WAIT_MS = 1000;

export class SimControl implements Control {
  readonly address: Address;
  readonly #options: ControlOptions;
  readonly #state: ControlState;
  readonly #tick = new BigInt64Array(1);
  readonly #carrier: MainThreadClient;
  #stopped = false;

  constructor(options: ControlOptions) {
    const { host, bootId, vaultId, version, settings, clock } = options;
    this.address = host.control;
    this.#options = options;
    const identity = { host: host.id, bootId, vaultId, version };
    this.#state = new ControlState({
      identity,
      tick: this.#tick,
      startedMs: clock.monotonicMs(),
      settings,
      onQuarantine: (reason) => options.onQuarantine?.(reason),
    });
    const responder = new ThreadResponder<MainThreadCall>({
      perform: (call) => this.#perform(call),
      post: (response) => this.#carrier.onResponse(response),
      otherwise: ({ name }) => ({ code: "HS_INTERNAL", details: { what: name } }),
    });
    const post = (message: ThreadRequest<MainThreadCall> | ThreadCancel): void => {
      if (message.type === "cancel") return responder.onCancel(message);
      this.#carrier.onResponse({ type: "begun", id: message.id });
      void responder.onRequest(message);
    };
    this.#carrier = new MainThreadClient({ post, clock, host: host.id });
    this.#keepTicking();
  }

  /** Why the host distrusts its own clock. */
  get quarantined(): string | null {
    return this.#state.report(this.#options.clock.monotonicMs()).quarantined ?? null;
  }

  publish(pools: readonly PoolReport[]): void {
    this.#state.setPools(pools, this.#options.clock.monotonicMs());
  }

  probe(probe: VaultProbe): void {
    this.#state.setProbe(probe, this.#options.clock.monotonicMs());
  }

  decisions(decisions: Decisions): void {
    this.#state.setDecisions(decisions);
  }

  duplicate(): void {}

  stopping(): void {}

  backups(): void {}

  lostPools(): void {}

  configure(settings: ControlSettings): void {
    this.#state.configure(settings);
  }

  stop(): Promise<void> {
    this.#stopped = true;
    return Promise.resolve();
  }

  /** @throws {HotspareError} the host's own error. */
  async hear<Name extends MessageName>(name: Name, body: Request<Name>, from: NodeId): Promise<Answer<Name>> {
    if (this.#stopped) throw new HotspareError("HS_MAIN_STALLED", { host: this.#options.host.id, waitMs: 0 });
    const bootId = "bootId" in body ? body.bootId : null;
    if (bootId !== null && bootId !== this.#options.bootId) {
      throw new HotspareError("HS_MESSAGE_BOOT", { found: bootId, accepted: this.#options.bootId });
    }
    switch (name) {
      case "heartbeat":
        return this.#heartbeat(body as Request<"heartbeat">, from) as Answer<Name>;
      case "promote":
        return (await this.#promote(body as Request<"promote">, from)) as Answer<Name>;
      case "vote":
        return (await this.#carry(name, body, from, this.#state.settings.voteWaitMs)) as Answer<Name>;
      case "appended":
      case "status-file":
      case "checkpoint":
      case "handover":
      case "decide":
      case "revisions":
      case "enrol":
      case "finish-upgrade":
      case "work":
        return (await this.#carry(name, body, from, OTHER_WAIT_MS)) as Answer<Name>;
      case "configuration":
        return (await this.#carry(name, body, from, OTHER_WAIT_MS)) as Answer<Name>;
      default:
        throw new HotspareError("HS_INTERNAL", { what: `a host has no handler for ${name}` });
    }
  }

  #heartbeat(
    { bootId, originMs, clock: deviation = null, revision, poolsVersion }: Request<"heartbeat">,
    from: NodeId,
  ): Answer<"heartbeat"> {
    const { clock } = this.#options;
    const now = clock.wallMs();
    if (bootId !== null) this.#state.recordClockOffset(from, deviation, clock.monotonicMs());
    if (this.#state.isBehind(revision)) this.#options.onRevision?.();
    const decisions = this.#state.decisionsFor(revision);
    const reported = this.#state.reportSince(poolsVersion, clock.monotonicMs());
    return { ...reported, decisions, originMs, receivedMs: now, sentMs: now };
  }

  async #promote(body: Request<"promote">, from: NodeId): Promise<Answer<"promote">> {
    const asked = await this.#carrier.ask("promote", { body, from, waitMs: PROMOTE_WAIT_MS });
    if (asked.type === "answered") return asked.answer;
    const fence = this.#state.pool(body.pool)?.fence ?? null;
    const outcome = asked.state === "taken" ? "accepted" : "refused";
    return { outcome, reason: "it takes long", fence, phases: {} };
  }

  async #carry(
    name: MainThreadMessage,
    body: Request<MainThreadMessage>,
    from: NodeId,
    waitMs: number,
  ): Promise<Answer<MainThreadMessage>> {
    return await this.#carrier.forward(name, { body, from, waitMs });
  }

  /** Runs the main thread's part. */
  async #perform({ name, body, from }: MainThreadCall): Promise<unknown> {
    try {
      return await callHandler(this.#options.handlers, name, body, from);
    } catch (error) {
      if (!isHotspareError(error)) this.#options.onFailed(error);
      throw error;
    }
  }

  #keepTicking(): void {
    if (this.#stopped) return;
    writeTick(this.#tick, this.#options.clock.monotonicMs());
    this.#options.clock.after(TICK_MS, () => this.#keepTicking());
  }
}
