/**
 * Collects the facts about a proxy itself that it reports to others: clock offsets, trust in its clock, program
 * version, state of the configuration, keys. Checks them at intervals, because clocks drift and are set.
 */
import type { Cancel, Clock } from "../../shared/clock.ts";
import { atNextMoment } from "../../shared/runtime/repeating-task.ts";
import { PeerClocks } from "../../shared/clocks/peer-clocks.ts";
import {
  quarantineRules,
  type QuarantineRules,
  NO_QUARANTINE,
  stepQuarantine,
  type Quarantine,
} from "../../shared/clocks/judge-clock.ts";
import { warningsOf, type ConfigStatus } from "../../shared/live-config/config-status.ts";
import type { NodeId } from "../../shared/ids.ts";
import type { CertificateConcern, CertificateReport } from "../../shared/wire/message-fields.ts";
import type { NoticeReport } from "../../shared/wire/notice-report.ts";
import { programVersion } from "../../shared/runtime/program-version.ts";
import type { PeerProxy } from "../core/failover/peer-opinions.ts";
import type { SelfReport } from "../core/failover/own-observation.ts";
import type { ObservationContent } from "../core/gossip/observation.ts";

export interface SelfMonitorOptions {
  readonly self: NodeId;
  /** Returns the present state of its configuration. */
  readonly configStatus: () => ConfigStatus;
  readonly clock: Clock;
  readonly keyIds: () => readonly string[];
  /** Default: nothing is wrong with them. */
  readonly certificates?: (() => CertificateConcern[]) | undefined;
  /** Returns what it tells people; `null`: nothing. Default: nothing. */
  readonly notices?: () => NoticeReport | null;
  /** Returns what it has from an authority; `null`: nothing. Default: nothing. */
  readonly issued?: () => CertificateReport | null;
  /** `null`, and by default: it has not counted yet. */
  readonly requestsPerSecond?: () => number | null;
  readonly hasOldHelper?: () => boolean;
  /** Called when this proxy distrusts its own clock, and with `null` when it trusts it again. */
  readonly onQuarantine: (reason: string | null) => void;
}

const INTERVAL_MS = 1000;

export class SelfMonitor {
  readonly clocks: PeerClocks;
  readonly #options: SelfMonitorOptions;
  readonly #quarantine: ClockQuarantine;
  readonly #published: PublishedClocks;
  readonly #program = programVersion();
  #timer: Cancel = () => undefined;

  constructor(options: SelfMonitorOptions) {
    const { self, configStatus, clock, onQuarantine } = options;
    this.#options = options;
    this.clocks = new PeerClocks({ self, clock, boundMs: () => configStatus().config.clock.offsetMs });
    const rules = (): QuarantineRules => {
      const { clock: tuning, health } = configStatus().config;
      return quarantineRules(tuning.offsetMs, health.intervalMs);
    };
    this.#quarantine = new ClockQuarantine({ self, clock, clocks: this.clocks, rules, onQuarantine });
    this.#published = new PublishedClocks({ self, clocks: this.clocks, clock });
  }

  /** Why this proxy distrusts its own clock; `null`: it trusts it. */
  get quarantined(): string | null {
    return this.#quarantine.quarantined;
  }

  /** Call it after each exchange with a host, and at intervals without one. */
  onExchange(): void {
    this.#quarantine.check();
  }

  state(): SelfReport {
    const { clock, configStatus, keyIds, certificates } = this.#options;
    const notices = this.#options.notices?.() ?? null;
    const issued = this.#options.issued?.() ?? null;
    const requestsPerSecond = this.#options.requestsPerSecond?.() ?? null;
    const { config, ...others } = configStatus();
    return {
      wallAheadMs: Math.round(clock.wallMs() - clock.monotonicMs()),
      clocks: this.#published.list(),
      quarantined: this.quarantined,
      program: this.#program,
      configHash: config.hash,
      ...warningsOf(others),
      keys: [...keyIds()],
      certificates: certificates?.() ?? [],
      ...(notices && { notices }),
      ...(issued && { issued }),
      ...(requestsPerSecond !== null && { requestsPerSecond }),
      ...(this.#options.hasOldHelper?.() === true && { hasOldHelper: true }),
    };
  }

  /** Reports at once, then after each check, until it is stopped. `members`: the other proxies with their observations. */
  start(members: () => readonly PeerProxy[], onChange: (own: SelfReport) => void): void {
    this.#receiveClocks(members());
    onChange(this.state());
    this.#timer = atNextMoment(this.#options.clock, INTERVAL_MS, () => this.start(members, onChange));
  }

  /** Ignores nodes that are not configured, because they would count in the median. */
  #receiveClocks(members: readonly PeerProxy[]): void {
    const { hosts, proxies } = this.#options.configStatus().config;
    const nodes = new Set<string>([...hosts, ...proxies].map(({ id }) => id));
    const offsets = members.flatMap(({ proxy, isSilent, content }) =>
      isSilent ? [] : [[proxy, (content?.clocks ?? []).filter(({ node }) => nodes.has(node))] as const],
    );
    this.clocks.keep(nodes);
    this.clocks.setReported(new Map(offsets));
  }

  stop(): void {
    this.#timer();
  }
}

interface ClockQuarantineOptions {
  readonly self: NodeId;
  readonly clock: Clock;
  readonly clocks: PeerClocks;
  readonly rules: () => QuarantineRules;
  /** Called when the state changes; `null`: the clock is trusted again. */
  readonly onQuarantine: (reason: string | null) => void;
}

/** Decides whether this proxy distrusts its own clock. The rule is the same as for hosts, but the proxy's own median is the only report. */
class ClockQuarantine {
  readonly #options: ClockQuarantineOptions;
  #state: Quarantine = NO_QUARANTINE;

  constructor(options: ClockQuarantineOptions) {
    this.#options = options;
  }

  /** Why the clock is distrusted; `null`: it is trusted. */
  get quarantined(): string | null {
    return this.#state.reason;
  }

  /** Call it after each exchange, and at intervals without one. */
  check(): void {
    const { self, clock, clocks, rules, onQuarantine } = this.#options;
    const before = this.#state.reason;
    const event = { type: "heard", from: self, deviation: clocks.deviationOf(self) } as const;
    this.#state = stepQuarantine(this.#state, event, clock.monotonicMs(), rules());
    if (this.#state.reason !== before) onQuarantine(this.#state.reason);
  }
}

type PublishedClock = ObservationContent["clocks"][number];

/** Largest number of nodes to report. */
const MAX_NODES = 32;
const AGE_MS = 10_000;

/**
 * Chooses the clock offsets that this proxy publishes. It rounds them and updates them rarely, because each change is a
 * new version for all proxies: if an offset has changed by more than its error, and at long intervals.
 */
class PublishedClocks {
  readonly #self: NodeId;
  readonly #clocks: PeerClocks;
  readonly #clock: Clock;
  #published = new Map<NodeId, { readonly entry: PublishedClock; readonly atMs: number }>();

  constructor({ self, clocks, clock }: { self: NodeId; clocks: PeerClocks; clock: Clock }) {
    this.#self = self;
    this.#clocks = clocks;
    this.#clock = clock;
  }

  list(): PublishedClock[] {
    const nowMs = this.#clock.monotonicMs();
    const before = this.#published;
    this.#published = new Map();
    for (const [node, { offsetMs, errorMs }] of this.#clocks.measuredOffsets()) {
      if (node === this.#self || this.#published.size >= MAX_NODES) continue;
      const old = before.get(node);
      const isFresh = old !== undefined && nowMs - old.atMs < AGE_MS;
      const hasMoved = old !== undefined && Math.abs(old.entry.offsetMs - offsetMs) > old.entry.errorMs;
      const entry = { node, offsetMs: tenths(offsetMs), errorMs: tenths(errorMs) };
      this.#published.set(node, isFresh && !hasMoved ? old : { entry, atMs: nowMs });
    }
    return [...this.#published.values()].map(({ entry }) => entry);
  }
}

const tenths = (ms: number): number => Math.round(ms * 10) / 10;
