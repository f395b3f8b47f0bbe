/**
 * Tells people when something needs them, and calls the heartbeat of the configuration while all is well. `notice-board.ts`
 * decides what to tell, and which proxy does it.
 */
import { rest, type Clock } from "../../shared/clock.ts";
import type { Config, NotifyConfig } from "../../shared/config/settings/config.ts";
import type { HiddenText } from "../../shared/config/settings/hidden-text.ts";
import { reasonOf } from "../../shared/errors.ts";
import { maintenanceAt, type Decisions } from "../../shared/formats/revisions/decisions.ts";
import { sha256 } from "../../shared/hash.ts";
import type { NodeId, PoolId } from "../../shared/ids.ts";
import type { Log } from "../../shared/log.ts";
import type { NoticeReport } from "../../shared/wire/notice-report.ts";
import { logNoHeartbeat, logNotice } from "../admin/log-event.ts";
import type { ChangeEvent } from "../core/change-events.ts";
import { claimTimeMs } from "../core/gossip/claim.ts";
import type { PeerProxy } from "../core/failover/peer-opinions.ts";
import {
  happened,
  hasFailed,
  look,
  newNoticeBoard,
  REMEMBER_MS,
  reportOf,
  wasTold,
  type NoticeBoard,
  type NoticeMessage,
} from "../core/notices/notice-board.ts";
import type { Notice } from "../core/notices/matter.ts";
import { mayStillWait } from "../status/findings/job-findings.ts";
import { isOfSilentHost } from "../status/findings/node-findings.ts";
import type { ProxyStatus } from "../status/proxy-status.ts";
import type { CallHeartbeat } from "./call-heartbeat.ts";
import { noticeText } from "./notice-text.ts";
import type { Around } from "../status/findings/judged-view.ts";
import { drillNotice, noticesOf, takeoverNotice } from "./notices-of.ts";
import { nameOf, placeOf, type SendNotice } from "./send-notice.ts";

/** How it reaches people. */
export interface NotifierNetwork {
  /** Whether it is certain that the cluster is no copy. Otherwise a host has to answer first, which those of a copy do not. */
  readonly isOriginal: boolean;
  readonly send: SendNotice;
  readonly callHeartbeat: CallHeartbeat;
  /** The same as on the page. */
  readonly startCommand?: Around["startCommand"];
}

export interface NotifierOptions extends NotifierNetwork {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly log: Log;
  readonly config: () => Config;
  readonly status: () => ProxyStatus;
  readonly state: () => { readonly decisions: Decisions };
  readonly peers: () => readonly PeerProxy[];
  /** Whether this process takes part in the cluster: another one may have taken its place. */
  readonly takesPart: () => boolean;
  /** Called when `report` has changed. */
  readonly onReport: () => void;
  readonly signal: AbortSignal;
}

const LOOK_MS = 1000;
const HEARTBEAT_MS = 60_000;
/** A maintenance that lasts longer was forgotten. */
const MAINTENANCE_MS = 4 * 3_600_000;
/** After so many failures the heartbeat ends, so that the outside service tells people. */
const MAX_FAILURES = 3;

export class Notifier {
  readonly #options: NotifierOptions;
  #board: NoticeBoard;
  /** Why places could not be told, by place. */
  readonly #problems = new Map<string, string>();
  /** The host that served each pool last. */
  readonly #served = new Map<PoolId, { readonly host: NodeId; readonly epoch: number }>();
  #isOriginal: boolean;
  #heartbeatDueMs = 0;
  /** Why the heartbeat could not be called; `null`: it was. */
  #silence: string | null = null;
  #maintenanceSinceMs: number | null = null;

  constructor(options: NotifierOptions) {
    this.#options = options;
    this.#isOriginal = options.isOriginal;
    this.#board = this.#newBoard();
  }

  /** Ends with the signal. */
  async run(): Promise<void> {
    const { clock, signal } = this.#options;
    while (!signal.aborted) {
      this.#look();
      await rest(clock, LOOK_MS, signal).catch(() => undefined);
    }
  }

  hear(event: ChangeEvent): void {
    if (event.type === "drill") return this.#tell(drillNotice(event.drill));
    if (event.type !== "served") return;
    const last = this.#served.get(event.pool);
    const notice = takeoverNotice(event, last?.host, last?.epoch);
    this.#served.set(event.pool, event);
    if (notice !== null) this.#tell(notice);
  }

  #tell(notice: Notice): void {
    const { state, clock } = this.#options;
    // Not by the status: with many pools it takes milliseconds, and a takeover brings a notice for each pool.
    if (!this.#isOn || maintenanceAt(state().decisions, clock.wallMs()) !== null) return;
    this.#board = happened(this.#board, notice, [...this.#places().keys()], this.#nowMs);
  }

  /** `null`: it tells nobody. */
  report(): NoticeReport | null {
    return this.#isOn && this.#options.config().notify.length > 0 ? reportOf(this.#board, this.#nowMs) : null;
  }

  /** Returns whom it could not tell, and why. */
  problems(): readonly string[] {
    const untold = [...this.#places()].flatMap(([place, way]) => {
      const reason = this.#problems.get(place);
      return reason === undefined ? [] : [`${nameOf(way)}: ${reason}`];
    });
    return [...untold, ...(this.#silence === null ? [] : [`heartbeat: ${this.#silence}`])];
  }

  /** A copy of a cluster must not speak for the original. */
  get #isOn(): boolean {
    const { config, takesPart } = this.#options;
    return config().copyOf === null && takesPart();
  }

  get #nowMs(): number {
    return this.#options.clock.monotonicMs();
  }

  #newBoard(): NoticeBoard {
    return newNoticeBoard(this.#options.self, this.#nowMs);
  }

  #places(): ReadonlyMap<string, NotifyConfig> {
    return new Map(this.#options.config().notify.map((way) => [placeOf(way), way]));
  }

  #look(): void {
    const { config, status, peers, onReport } = this.#options;
    const { notify, heartbeat, gossip } = config();
    if (!this.#isOn || (notify.length === 0 && heartbeat === null)) {
      this.#board = this.#newBoard();
      return;
    }
    const now = status();
    this.#isOriginal ||= now.hosts.some(({ version }) => version !== null);
    if (!this.#isOriginal) return;
    const { found, isMoving } = this.#isPlanned(now)
      ? { found: null, isMoving: false }
      : noticesOf(now, this.#options.startCommand);
    const places = this.#places();
    const step = look(
      this.#board,
      {
        found,
        isMoving,
        isHidden: (about) => mayStillWait(about, now.pools) || isOfSilentHost(about, now.hosts),
        places: [...places.keys()],
        peers: peers().map(({ proxy, isSilent, content }) => ({ proxy, isSilent, report: content?.notices ?? null })),
        claimMs: claimTimeMs(gossip.intervalMs),
      },
      this.#nowMs,
    );
    this.#board = step.board;
    for (const message of step.messages) void this.#send(message, places.get(message.to));
    for (const [place, { failures }] of step.board.lines) if (failures === 0) this.#problems.delete(place);
    onReport();
    const isWell = found === null || (!isMoving && !found.some(({ isBad }) => isBad) && !this.#awaitsServer(now));
    if (isWell && ![...step.board.lines.values()].some(({ failures }) => failures >= MAX_FAILURES)) this.#beat();
  }

  /** A server that fails on every host looks well for a moment after each handover, while it starts. */
  #awaitsServer({ pools }: ProxyStatus): boolean {
    const runs = (id: string): boolean => this.#options.config().pools.some((one) => one.id === id && one.run !== null);
    return pools.some(({ id, state, program }) => state === "serving" && runs(id) && program?.state !== "answers");
  }

  #isPlanned({ maintenance }: ProxyStatus): boolean {
    this.#maintenanceSinceMs = maintenance === null ? null : (this.#maintenanceSinceMs ?? this.#nowMs);
    return this.#maintenanceSinceMs !== null && this.#nowMs - this.#maintenanceSinceMs < MAINTENANCE_MS;
  }

  async #send(message: NoticeMessage, way: NotifyConfig | undefined): Promise<void> {
    if (way === undefined) return;
    const { config, self, log, send, signal } = this.#options;
    const { to, entries } = message;
    // Counts begin anew when a matter is forgotten, and receivers drop an alarm whose id they know.
    const period = Math.floor(this.#options.clock.wallMs() / REMEMBER_MS);
    const parts = entries.map(({ about, count, notice }) => [about, count, notice?.lastsMs === 0 ? null : period]);
    const id = `msg_${sha256(JSON.stringify([to, ...parts])).slice(0, 32)}`;
    const text = noticeText(entries, { id, cluster: config().cluster, self });
    const reason = await send(way, text, signal).catch(reasonOf);
    if (reason === null) {
      this.#board = wasTold(this.#board, message, this.#nowMs);
      this.#problems.delete(to);
    } else {
      this.#board = hasFailed(this.#board, message, this.#nowMs);
      this.#problems.set(to, reason);
    }
    logNotice(log, { to: nameOf(way), subject: text.subject }, reason);
    this.#options.onReport();
  }

  #beat(): void {
    const { heartbeat } = this.#options.config();
    if (heartbeat === null || this.#nowMs < this.#heartbeatDueMs) return;
    this.#heartbeatDueMs = this.#nowMs + HEARTBEAT_MS;
    void this.#callHeartbeat(heartbeat);
  }

  async #callHeartbeat(url: HiddenText): Promise<void> {
    const { callHeartbeat, log, signal } = this.#options;
    const reason = await callHeartbeat(url, signal);
    if (reason !== null && this.#silence === null && !signal.aborted) logNoHeartbeat(log, reason);
    this.#silence = reason;
  }
}

/** `null`: it has no way to reach people. */
export const openNotifier = (
  { id: self, clock, log, people }: Pick<NotifierOptions, "clock" | "log"> & { id: NodeId; people?: NotifierNetwork },
  parts: Omit<NotifierOptions, keyof NotifierNetwork | "self" | "clock" | "log">,
): Notifier | null => (people === undefined ? null : new Notifier({ ...people, self, clock, log, ...parts }));
