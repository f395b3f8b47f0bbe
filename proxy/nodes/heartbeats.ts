/**
 * Sends heartbeats to hosts when the core requests them, and passes the results to the core. The time stamps of each
 * exchange serve to estimate clock offsets; the next heartbeat tells the host its own. Never throws: a failed heartbeat
 * is an event, too.
 */
import type { Clock } from "../../shared/clock.ts";
import type { PeerClocks } from "../../shared/clocks/peer-clocks.ts";
import type { HostConfig } from "../../shared/config/settings/config.ts";
import type { NodeId } from "../../shared/ids.ts";
import type { Request } from "../../shared/wire/messages.ts";
import { applyPoolChanges } from "../../shared/wire/pool-changes.ts";
import type { HostReport } from "../../shared/wire/reports.ts";
import type { HostAddresses } from "./host-addresses.ts";
import type { ProxyEvent } from "../core/proxy-event.ts";
import type { ProtocolMismatches } from "./protocol-mismatches.ts";
import type { Refusals } from "./refusals.ts";
import type { Transport, TransportResult } from "./transport.ts";
import type { Address } from "../../shared/net/address.ts";

export interface HeartbeatOptions {
  readonly transport: Transport;
  readonly clock: Clock;
  readonly clocks: PeerClocks;
  readonly addresses: Pick<HostAddresses, "next" | "moved">;
  readonly timeoutMs: () => number;
  readonly signal: AbortSignal;
  readonly onEvent: (event: ProxyEvent) => void;
  /** Number of the newest revision that this proxy knows. */
  readonly revision: () => number;
  readonly protocols: ProtocolMismatches;
  readonly tlsRefusals?: Pick<Refusals, "record">;
}

export class Heartbeats {
  readonly #options: HeartbeatOptions;
  /** The last whole report of each host, so that it needs to send only what has changed since. */
  readonly #reports = new Map<NodeId, HostReport>();
  /** What the core has last said about each host. */
  readonly #asked = new Map<NodeId, { readonly isUnreached: boolean; readonly stretch: number }>();

  constructor(options: HeartbeatOptions) {
    this.#options = options;
  }

  /**
   * @param bootId the process that sent the last report. @param isUnreached its data address does not answer.
   * @param stretch the factor for the time limit.
   */
  async send(
    { id: host, control: address }: HostConfig,
    bootId: string | null,
    isUnreached = false,
    stretch = 1,
  ): Promise<void> {
    const { clock, signal, onEvent, protocols, tlsRefusals } = this.#options;
    this.#asked.set(host, { isUnreached, stretch });
    const sentMs = clock.monotonicMs();
    const result = (await this.#findMoved(host, bootId)) ?? (await this.#askKnown(host, address, bootId));
    if (signal.aborted) return;
    protocols.record(host, result);
    tlsRefusals?.record(host, result);
    if (result.type === "answer") {
      const { report, decisions = null } = result.answer;
      onEvent({ type: "probeAnswered", host, sentMs, report, decisions });
    } else if (result.kind !== "aborted") onEvent({ type: "probeFailed", host, sentMs, kind: result.kind });
  }

  /** Tries the newly configured address of a host; returns `null` if the host is not there. */
  async #findMoved(host: NodeId, bootId: string | null): Promise<TransportResult<"heartbeat"> | null> {
    const { addresses } = this.#options;
    const next = addresses.next(host, "control");
    const result = next === null ? null : await this.#askKnown(host, next, bootId);
    if (next === null || result?.type !== "answer") return null;
    addresses.moved(host, "control", next);
    return result;
  }

  async #askKnown(host: NodeId, address: Address, bootId: string | null): Promise<TransportResult<"heartbeat">> {
    const result = await this.#ask(host, address, bootId);
    // Another process runs at this host now. A request without boot id returns the new one.
    const isAnother = result.type === "failed" && result.kind === "rejected" && result.code === "HS_MESSAGE_BOOT";
    return isAnother ? this.#ask(host, address, null) : result;
  }

  /**
   * Returns an answer with the whole report. Its changes are applied to the report whose version this request named,
   * whatever other answers came meanwhile, so no answer that is lost, late or repeated makes the report wrong.
   */
  async #ask(to: NodeId, address: Address, bootId: string | null): Promise<TransportResult<"heartbeat">> {
    const known = this.#reports.get(to) ?? null;
    const result = await this.#send(to, address, { bootId, ...versionIn(known) });
    if (result.type !== "answer") return result;
    const { report, changes } = result.answer;
    const whole = changes === undefined ? report : applyPoolChanges(known, report, changes);
    if (whole === null) {
      this.#reports.delete(to);
      return { type: "failed", kind: "invalid", reason: "the answer has changes of an unknown report" };
    }
    this.#reports.set(to, whole);
    return { ...result, answer: { ...result.answer, report: whole } };
  }

  async #send(
    to: NodeId,
    address: Address,
    asked: Pick<Request<"heartbeat">, "bootId" | "poolsVersion">,
  ): Promise<TransportResult<"heartbeat">> {
    const { transport, clock, clocks, timeoutMs, signal, revision } = this.#options;
    const askedMs = clock.monotonicMs();
    // Without the boot id the host ignores the value.
    const deviation = asked.bootId === null ? null : clocks.deviationOf(to);
    const { isUnreached = false, stretch = 1 } = this.#asked.get(to) ?? {};
    const unreached = isUnreached && ({ isUnreached } as const);
    const body = { ...asked, ...unreached, originMs: clock.wallMs(), clock: deviation, revision: revision() };
    const result = await transport.send("heartbeat", { to, address, body, timeoutMs: timeoutMs() * stretch, signal });
    if (result.type === "answer") {
      const { receivedMs, sentMs } = result.answer;
      clocks.record(to, { askedMs, receivedMs, sentMs });
    }
    return result;
  }
}

const versionIn = (report: HostReport | null): Pick<Request<"heartbeat">, "poolsVersion"> =>
  report?.poolsVersion === undefined ? {} : { poolsVersion: report.poolsVersion };
