/**
 * One proxy: the core's state, and the shell that performs its effects. Everything from outside is an argument. Core
 * and world meet only here: `#dispatch` passes events in, `#perform` executes effects.
 */
import { Registry } from "prom-client";
import type { Config, ProxyConfig } from "../shared/config/settings/config.ts";
import { initialStatus, type ConfigStatus } from "../shared/live-config/config-status.ts";
import { reasonOf, unreachable } from "../shared/errors.ts";
import { randomId, type BootId, type NodeId, type PoolId } from "../shared/ids.ts";
import { poolDecisions } from "../shared/formats/revisions/decisions.ts";
import type { AddressKeeper } from "./addresses/address-keeper.ts";
import type { SendSnapshot } from "./addresses/keeper-snapshot.ts";
import { isReady, serviceOf, type Service, type WaitingPools } from "./addresses/service-of.ts";
import type { CertificateKeeper } from "./certificates/certificate-keeper.ts";
import { openAddresses, openCertificates } from "./open-keepers.ts";
import { requireGuard } from "../shared/live-config/start-obstacles.ts";
import { awaitsDecisions, newProxyState, stepProxy, type ProxyState, type Rules } from "./core/step.ts";
import type { ProxyEffect, ProxyEvent } from "./core/proxy-event.ts";
import { otherProxies, type PeerProxy } from "./core/failover/peer-opinions.ts";
import type { ChangeEvent } from "./core/change-events.ts";
import { areEqual } from "./core/gossip/are-equal.ts";
import { Gossiper } from "./nodes/gossip-exchange.ts";
import { messageHandlers } from "./nodes/message-handlers.ts";
import { ProbeDispatcher } from "./nodes/probe-dispatcher.ts";
import { OrderSender } from "./nodes/order-sender.ts";
import { HeartbeatsOnly } from "./nodes/heartbeats-only.ts";
import { HostAddresses } from "./nodes/host-addresses.ts";
import { logEvent, logProtocol } from "./admin/log-event.ts";
import { attentionOf } from "./status/findings/attention-of.ts";
import { otherPages } from "./admin/other-pages.ts";
import { DayHistory } from "./status/day-history.ts";
import { EventFile } from "./status/event-file.ts";
import { EventLog } from "./status/event-log.ts";
import { measureDay } from "./status/measure-day.ts";
import { ProtocolMismatches } from "./nodes/protocol-mismatches.ts";
import { tlsRefusals, type Refusals } from "./nodes/refusals.ts";
import { lastSeen } from "./admin/last-seen.ts";
import type { ProbeOptions } from "./admin/health-endpoints.ts";
import { proxyMetrics, type ProxyMetrics } from "./admin/proxy-metrics.ts";
import { proxyStatus, type ProxyStatus } from "./status/proxy-status.ts";
import { stopTimes, type Traffic, type TrafficSettings } from "./relay/traffic.ts";
import { NodeListeners } from "./node-listeners.ts";
import type { ProxyOptions } from "./proxy-options.ts";
import type { RunningProxy } from "./running-proxy.ts";
import { openNotifier, type Notifier } from "./notify/notifier.ts";
import { SelfMonitor } from "./self/self-monitor.ts";
import type { TakeoverOrderOptions } from "./nodes/takeover-orders.ts";
import { openTraffic, trafficSettings } from "./open-traffic.ts";
import { ownEntry, proxyRules, voteWaitMs } from "./proxy-rules.ts";
import { WakeTimer } from "./wake-timer.ts";
import { ErrorThrottle } from "../shared/runtime/error-throttle.ts";

/** @throws {HotspareError} HS_PORT_TAKEN, HS_CONFIG_INVALID, HS_USAGE (the configuration has no such proxy). */
export async function startProxy(options: ProxyOptions): Promise<RunningProxy> {
  const own = ownEntry(options.config, options.id);
  requireGuard(options.config, own);
  return new ProxyNode(options).start(own);
}

class ProxyNode {
  readonly #options: ProxyOptions;
  readonly #bootId: BootId;
  readonly #addresses: HostAddresses;
  readonly #register = new Registry();
  readonly #stopping = new AbortController();
  readonly #eventLog: EventLog;
  readonly #day = new DayHistory();
  readonly #transport: HeartbeatsOnly;
  readonly #selfMonitor: SelfMonitor;
  readonly #protocolMismatches: ProtocolMismatches;
  readonly #tlsRefusals: Refusals;
  readonly #probeDispatcher: ProbeDispatcher;
  readonly #orders: OrderSender;
  readonly #gossiper: Gossiper;
  readonly #traffic: Traffic;
  readonly #listeners: NodeListeners;
  readonly #metrics: ProxyMetrics;
  readonly #troubles: ErrorThrottle;
  readonly #keeper: AddressKeeper | null;
  readonly #certificates: CertificateKeeper | null;
  readonly #notifier: Notifier | null;
  readonly #wake: WakeTimer;
  #configStatus: ConfigStatus;
  #rules: Rules;
  readonly #probes: ProbeOptions = {
    ready: () => isReady(this.#service(), () => this.status()),
    metrics: async () =>
      Registry.merge([this.#register, ...(this.#options.registers ?? []), await this.#traffic.metrics()]),
  };
  #state: ProxyState;
  #stopped: Promise<void> | null = null;

  readonly #peers = (): readonly PeerProxy[] =>
    otherProxies(this.#state.gossip, this.#options.clock.monotonicMs(), this.#rules.gossip);
  readonly #parked = (pool: PoolId): number => this.#traffic.parked(pool).requests;
  /** Tells the other proxies what is new about this one. */
  readonly #report = (): void => {
    const own = this.#selfMonitor.state();
    if (!areEqual(own, this.#state.own)) this.#dispatch({ type: "own", own });
  };

  constructor(options: ProxyOptions) {
    const { config, clock, random, sockets, connect, id } = options;
    this.#options = options;
    this.#configStatus = initialStatus(config);
    this.#rules = proxyRules(config, id);
    this.#bootId = randomId<BootId>(random);
    this.#tlsRefusals = tlsRefusals(clock);
    const onChange = (): void => this.#traffic.configure(this.#trafficSettings());
    this.#addresses = new HostAddresses(config.hosts, onChange);
    this.#wake = new WakeTimer(clock, () => this.#dispatch({ type: "tick" }));
    this.#selfMonitor = new SelfMonitor({
      self: id,
      configStatus: () => this.#configStatus,
      clock,
      keyIds: options.keyIds,
      certificates: options.certificates,
      notices: () => this.#notifier?.report() ?? null,
      issued: () => this.#certificates?.report() ?? null,
      requestsPerSecond: () => this.#day.requestsPerSecond,
      hasOldHelper: () => this.#keeper?.hasOldHelper ?? false,
      onQuarantine: (reason) => this.#publish({ type: "quarantine", node: id, reason }),
    });
    const init = { bootId: this.#bootId, seed: random.bytes(4).readInt32LE(), own: this.#selfMonitor.state() };
    this.#state = newProxyState(this.#rules, init, clock.monotonicMs());
    this.#eventLog = new EventLog(clock);
    this.#troubles = new ErrorThrottle(clock, (host) => this.#dispatch({ type: "trafficFailed", host }));
    const onLost = (host: NodeId): void => this.#dispatch({ type: "trafficFailed", host });
    this.#transport = new HeartbeatsOnly(connect({ bootId: this.#bootId, onLost }));
    this.#protocolMismatches = new ProtocolMismatches((node, problem) => logProtocol(options.log, node, problem));
    const shared = {
      ...this.#orderOptions(),
      clocks: this.#selfMonitor.clocks,
      protocols: this.#protocolMismatches,
      addresses: this.#addresses,
      timeoutMs: () => this.#config.health.timeoutMs,
    };
    this.#probeDispatcher = new ProbeDispatcher({
      ...shared,
      tlsRefusals: this.#tlsRefusals,
      sockets: sockets.bare,
      revision: () => this.#state.decisions.revision,
      voting: () => this.#orderOptions(),
    });
    this.#orders = new OrderSender({ ...shared, pools: () => this.#state.pools, parked: this.#parked });
    this.#gossiper = new Gossiper({
      ...shared,
      proxies: () => this.#config.proxies,
      bootId: this.#bootId,
      state: () => this.#state.gossip,
    });
    this.#traffic = openTraffic(options, {
      settings: this.#trafficSettings(),
      bootId: this.#bootId,
      logTimeMs: (pool) => this.#state.pools.get(pool)?.logTimeMs ?? 0,
      onHostError: (host) => this.#troubles.add(host),
      onUse: () => this.#dispatch({ type: "used" }),
    });
    const common = {
      config: () => this.#config,
      peers: this.#peers,
      takesPart: () => this.#transport.isOpen,
      onReport: this.#report,
      signal: this.#stopping.signal,
    };
    this.#keeper = openAddresses(options, {
      bootId: this.#bootId,
      config: common.config,
      service: this.#service,
      onEvent: (event) => this.#publish(event),
      onRelease: onChange,
    });
    this.#certificates = openCertificates(options, {
      ...common,
      clocks: this.#selfMonitor.clocks,
      transport: this.#transport,
      hosts: () => this.#state.hosts,
      onShown: onChange,
    });
    this.#notifier = openNotifier(options, { ...common, status: () => this.status(), state: () => this.#state });
    this.#metrics = proxyMetrics({
      register: this.#register,
      status: () => this.status(),
      state: () => ({ own: this.#state.own, seen: lastSeen(this.#state, clock.monotonicMs()) }),
    });
    const handlers = messageHandlers({
      gossiper: this.#gossiper,
      configStatus: () => this.#configStatus,
      // Probes the host as after a failed request.
      probe: (host) => void (this.#state.hosts.has(host) && this.#dispatch({ type: "trafficFailed", host })),
      revision: () => this.#state.decisions.revision,
      metrics: () => this.#traffic.metrics(),
      events: new EventFile(options.eventFile ?? null, this.#eventLog),
      certificate: (request) => this.#certificates?.answer(request) ?? { sealed: null },
    });
    this.#listeners = new NodeListeners({
      admin: {
        actions: options.actions ?? null,
        self: id,
        status: () => this.status(),
        ...this.#probes,
        eventLog: this.#eventLog,
        day: this.#day,
        pages: () => otherPages(this.#config, id),
        clock,
        sockets: sockets.admin,
      },
      gossip: {
        open: options.openMessages,
        parts: { bootId: this.#bootId, handlers },
        probes: this.#probes,
        sockets,
        countRefused: (code) => this.#metrics.refused(code),
        clock,
        log: options.log,
      },
    });
  }

  async start(own: ProxyConfig): Promise<RunningProxy> {
    const { predecessor } = this.#options;
    try {
      await this.#certificates?.open();
      const listen = await this.#traffic.listen(own.listen, own.http);
      await predecessor?.withdraw();
      const { gossip, admin } = await this.#listeners.listen(own);
      this.#dispatch({ type: "tick" });
      this.#selfMonitor.start(this.#peers, this.#report);
      if (this.#options.actions) this.#measure();
      for (const part of [this.#notifier, this.#certificates]) if (part !== null) this.#run(part.run());
      if (predecessor === undefined) this.#keeper?.start();
      else void predecessor.addresses.then((snapshot) => this.#keeper?.start(snapshot));
      return {
        addresses: { listen, admin, gossip },
        status: () => this.status(),
        configure: (status) => this.configure(status),
        publish: (event) => this.#publish(event),
        setReloading: (isReloading) => this.#keeper?.setReloading(isReloading),
        expectPause: () => this.#keeper?.expectPause(),
        lend: () => this.#traffic.lend(),
        withdraw: () => this.#withdraw(),
        resume: () => this.#resume(own),
        stop: this.stop,
      };
    } catch (error) {
      await this.stop();
      throw error;
    }
  }

  /** For the graphs of the page, so only where there is one. */
  #measure(): void {
    const attention = attentionOf((event) => this.#publish(event));
    const parts = { status: () => this.status(), metrics: () => this.#traffic.metrics(), attention };
    this.#run(measureDay(this.#day, { clock: this.#options.clock, signal: this.#stopping.signal, ...parts }));
  }

  status(): ProxyStatus {
    return proxyStatus({
      config: this.#config,
      self: this.#options.id,
      state: this.#state,
      clocks: this.#selfMonitor.clocks,
      quarantined: this.#selfMonitor.quarantined,
      refusal: (proxy) => this.#gossiper.refusal(proxy),
      nowMs: this.#options.clock.monotonicMs(),
      rules: this.#rules,
      protocolProblem: (node) => this.#protocolMismatches.of(node),
      tlsRefusal: (host) => this.#tlsRefusals.of(host),
      parked: this.#parked,
      workers: this.#traffic.workers(),
      addresses: this.#keeper?.status() ?? [],
      members: this.#options.members?.() ?? [],
      untold: this.#notifier?.problems() ?? [],
    });
  }

  /** Configures the core first, so that no request goes to a removed host. */
  configure(status: ConfigStatus): void {
    this.#configStatus = status;
    this.#rules = proxyRules(status.config, this.#options.id);
    this.#addresses.configure(status.config.hosts);
    this.#dispatch({ type: "configured" });
    this.#traffic.configure(this.#trafficSettings());
    this.#dispatch({ type: "own", own: this.#selfMonitor.state() });
    this.#keeper?.configure();
  }

  /** Another process takes its place in the cluster, and this one goes on with its clients. */
  async #withdraw(): Promise<void> {
    this.#transport.isOpen = false;
    await this.#listeners.stop();
  }

  async #resume(own: ProxyConfig): Promise<void> {
    if (this.#stopped !== null) return;
    await this.#listeners.listen(own);
    this.#transport.isOpen = true;
  }

  readonly stop: RunningProxy["stop"] = (toSuccessor) => (this.#stopped ??= this.#stop(toSuccessor));

  async #stop(toSuccessor?: SendSnapshot): Promise<void> {
    const passed = toSuccessor && this.#keeper?.passOn(toSuccessor);
    if (toSuccessor === undefined) await this.#keeper?.leave();
    const [graceMs, leaveMs] = stopTimes(this.#config, toSuccessor !== undefined);
    // Heartbeats continue until the last request has ended, because it may need a new primary.
    await Promise.all([this.#traffic.stop(graceMs, leaveMs), this.#options.predecessor?.ended(graceMs), passed]);
    this.#stopping.abort(new Error("the proxy stops"));
    this.#wake.stop();
    this.#selfMonitor.stop();
    this.#keeper?.close();
    await this.#listeners.stop();
    this.#transport.close();
  }

  /** Steps the core and performs the effects. The result of an effect is a separate event, never part of the same step. */
  #dispatch(event: ProxyEvent): void {
    if (this.#stopping.signal.aborted) return;
    const nowMs = this.#options.clock.monotonicMs();
    const [before, step] = [this.#state, stepProxy(this.#state, event, nowMs, this.#rules)];
    this.#state = step.state;
    this.#wake.set(step.wakeMs, nowMs);
    for (const effect of step.effects)
      if (!awaitsDecisions(effect, before, step.state)) this.#perform(effect);
      else queueMicrotask(() => this.#traffic.setRoute(effect.pool, this.#state.routes.get(effect.pool) ?? null));
    if (event.type === "probeAnswered") this.#orders.hear(event.report.pools);
    if (event.type === "probeAnswered") this.#traffic.onHostAlive(event.host, event.sentMs);
    if (event.type === "probeAnswered" || event.type === "probeFailed") this.#selfMonitor.onExchange();
  }

  #perform(effect: ProxyEffect): void {
    switch (effect.type) {
      case "probe":
      case "probeData":
      case "askVote":
        return this.#run(this.#probeDispatcher.send(effect));
      case "promote":
        return this.#run(this.#orders.send(effect.pool, effect.order));
      case "gossip":
        return this.#run(this.#gossiper.exchange(effect.exchange));
      case "route":
        return this.#traffic.setRoute(effect.pool, effect.route);
      case "abandon":
        return this.#traffic.abandon(effect.pool, effect.host, effect.epoch);
      case "event":
        return this.#publish(effect.event);
      default:
        return unreachable(effect);
    }
  }

  #publish(note: ChangeEvent): void {
    if (note.type === "large-commit" && this.#eventLog.has(note)) return;
    // What it sees without the other proxies would mislead people.
    if (this.#transport.isOpen || note.type === "large-commit") {
      logEvent(this.#options.log, note);
      this.#metrics.count(note);
      this.#eventLog.add(note);
      this.#notifier?.hear(note);
    }
    if (note.type !== "decided") return;
    this.#traffic.configure(this.#trafficSettings());
    this.#options.onDecided?.(this.#state.decisions);
  }

  /** A failure here is a bug of this program. The proxy logs it and continues. */
  #run(work: Promise<void>): void {
    work.catch((error: unknown) =>
      this.#options.log.error({ event: "internal", reason: reasonOf(error) }, "unexpected error"),
    );
  }

  #orderOptions(): TakeoverOrderOptions {
    return {
      transport: this.#transport,
      clock: this.#options.clock,
      voteTimeoutMs: voteWaitMs(this.#config),
      signal: this.#stopping.signal,
      onEvent: (event) => this.#dispatch(event),
    };
  }

  get #config(): Config {
    return this.#configStatus.config;
  }

  #trafficSettings(): TrafficSettings {
    return trafficSettings(this.#config, this.#options.id, {
      addresses: this.#addresses.data,
      exported: poolDecisions(this.#state.decisions).exported,
      ...this.#keeper?.givenUp(),
      issued: this.#certificates?.traffic(),
    });
  }

  readonly #service = (earlier?: WaitingPools): Service =>
    serviceOf(this.#state, this.#options.id, { ...this.#traffic.workers(), earlier }, this.#config.tls, this.#peers());
}
