/**
 * Hands a pool over to another host. The primary ranks the eligible hosts, publishes its last batch and a release that
 * names the successor, orders that host to take over, and tells the proxies. Safety does not depend on these steps: the
 * successor creates a fence as after any failure, and if this host dies in between, the release and the proxies
 * complete the handover.
 */
import { sleep, type Clock } from "../../shared/clock.ts";
import type { HostConfig, ProxyConfig } from "../../shared/config/settings/config.ts";
import { MAX_PAUSES, predictPauseMs } from "../core/policy/predicted-pause.ts";
import { HotspareError, reasonOf } from "../../shared/errors.ts";
import type { NodeId } from "../../shared/ids.ts";
import type { FenceRef } from "../../shared/formats/journal/record.ts";
import type { Log } from "../../shared/log.ts";
import { FENCE_OUTDATED } from "../../shared/wire/eligibility.ts";
import type { Answer, Request } from "../../shared/wire/messages.ts";
import { entryOf } from "../../shared/wire/pool-entry.ts";
import type { FenceMessage, PoolReport } from "../../shared/wire/reports.ts";
import { workText } from "../../shared/wire/work.ts";
import { BEFORE_ENTRIES, hasFailedOn, lacksRoom, type Candidate } from "../core/policy/rank-successors.ts";
import type { NextHosts } from "../program/process/program-failures.ts";
import type { SuccessorFinder } from "./successor-finder.ts";
import type { RoleHooks } from "../hooks/role-hooks.ts";
import type { PeerClient } from "../../shared/wire/transport/peer-client.ts";
import type { Replica } from "../replica/replica.ts";

export interface HandoverOptions {
  readonly self: NodeId;
  readonly pool: Replica;
  readonly hosts: () => readonly Pick<HostConfig, "id" | "control">[];
  readonly proxies: () => readonly Pick<ProxyConfig, "id" | "gossip">[];
  readonly successors: SuccessorFinder;
  /** Time within which the successor must serve. */
  readonly takeoverMs: number;
  /** Hooks that are called before the pool is released. */
  readonly hooks: Pick<RoleHooks, "hasHandoverHooks" | "askBeforeHandover">;
  /** Resolves when the requests that no proxy can send again have ended, or after a limit. @returns whether there were any. */
  readonly unrepeatableEnd: () => Promise<boolean>;
  /** Lets no handler that runs once begin during a handover. */
  readonly onceHandlers?: { pause(): void; resume(): void };
  readonly client: PeerClient;
  readonly clock: Clock;
  readonly log: Log;
}

export interface HandoverOrder {
  /** Host that is to follow; `null`: the best eligible one. */
  readonly to: NodeId | null;
  readonly by: string;
  readonly cause: string;
  /** Whether to continue if a hook refuses, because the host stops in any case. */
  readonly force: boolean;
  /** The pool's program does not run, so no request can end here. */
  readonly isStuck?: boolean;
}

interface StepDownRules extends Pick<HandoverOrder, "force" | "isStuck"> {
  readonly writtenMs?: number;
  readonly to?: NextHosts;
  readonly needsRoom?: boolean;
}

type Handed = Omit<Answer<"handover">, "hosts">;

export const NONE_ELIGIBLE = "no host is eligible";
/** Maximum delay by all hooks together: an operator or a supervisor waits for the end. */
export const HOOKS_MS = 30_000;
const HOOKS_AT_STOP_MS = 10_000;
/** A host that has lost its data folder ends itself after a handover, but not before the answer has left it. */
const ANSWER_MS = 1000;
/** Just after schema entries, standbys have so long to apply them. The pool is served meanwhile. */
const ENTRIES_MS = 3000;
/** The proxies find the successor by themselves a little later. */
const NOTIFY_TIMEOUT_MS = 500;

export class Handover {
  readonly #options: HandoverOptions;
  readonly #abort = new AbortController();
  #inProgress: (HandoverOrder & { readonly sinceMs: number; readonly ended: Promise<unknown> }) | null = null;
  /** For how long clients waited when this host handed the pool over, newest last. */
  #lastPausesMs: readonly number[] = [];

  constructor(options: HandoverOptions) {
    this.#options = options;
  }

  stop(): void {
    this.#abort.abort(new Error("the host stops"));
    this.#options.successors.stop();
  }

  /** Description of the handover in progress, for other requests; `null`: none. */
  get inProgress(): string | null {
    if (this.#inProgress === null) return null;
    const { by, cause, to, sinceMs } = this.#inProgress;
    const ageMs = Math.round(this.#options.clock.monotonicMs() - sinceMs);
    return `${by} hands pool ${this.#options.pool.id} over${to === null ? "" : ` to ${to}`} for ${ageMs} ms (${cause})`;
  }

  /**
   * Hands the pool over, and resolves when the successor serves. After HS_HANDOVER_REFUSED either nothing has changed, or
   * the pool was released; the reason then says who serves instead, or that the proxies choose a host.
   * @throws {HotspareError} HS_NOT_PRIMARY, HS_OPERATION_BUSY, HS_HANDOVER_REFUSED
   */
  async run(request: Omit<Request<"handover">, "bootId">): Promise<Answer<"handover">> {
    const handover: HandoverOrder = {
      to: request.to as NodeId | null,
      by: request.by,
      cause: request.cause,
      force: false,
    };
    this.#refuseBusy();
    const { pool } = this.#options;
    if (!pool.serving) throw new HotspareError("HS_NOT_PRIMARY", { pool: pool.id });
    const ranked = await this.#rank(false, handover.to);
    const successors = this.#choose(handover, ranked);
    const hosts = ranked.map(({ host, unfit, slot, lagMs }) => ({ host, unfit, slot, lagMs }));
    if (request.dryRun) return { ...this.#predict(successors), hosts };
    this.#refuseBusy();
    return { ...(await this.#runAlone(handover, () => this.#handOver(successors, handover))), hosts };
  }

  /**
   * Waits for a handover in progress, and then hands over to any eligible host. Returns `false` if none is eligible, or
   * if it failed with `force`. @throws {HotspareError} as `run`, without `force`
   *
   * @param writtenMs only a host follows that has written to the vault within this time
   * @param needsRoom only a host follows whose disks are not nearly full
   * @param to `unfailed`: only a host follows on which the pool's program has not failed again and again
   */
  async stepDown(
    cause: string,
    { force, isStuck = false, writtenMs = Number.POSITIVE_INFINITY, to = "all", needsRoom = false }: StepDownRules,
  ): Promise<boolean> {
    await this.#inProgress?.ended.catch(() => undefined);
    const { pool, self } = this.#options;
    if (!pool.serving) return true;
    const handover: HandoverOrder = { to: null, by: self, cause, force, isStuck };
    const hasWritten = ({ report }: Candidate): boolean =>
      report !== null && report.probe.ageMs + (report.probe.assumedMs ?? 0) <= writtenMs;
    const mayFollow = (one: Candidate): boolean =>
      hasWritten(one) && !(needsRoom && lacksRoom(one, pool.id)) && (to === "all" || !hasFailedOn(one, pool.id));
    const ranked = await this.#rank(Number.isFinite(writtenMs));
    const successors = ranked.filter((one) => one.unfit === null && mayFollow(one));
    // Somebody may have made room on all machines while the other hosts answered.
    if (successors.length === 0 || (needsRoom && pool.shortage === null)) return false;
    await this.#runAlone(handover, () => this.#handOver(successors, handover)).catch((error: unknown) => {
      if (!force) throw error;
      this.#options.log.warn({ reason: reasonOf(error) }, "the pool was not handed over");
    });
    return !pool.serving;
  }

  /** Asks the hooks before a pool stops without a successor. @throws {HotspareError} HS_HANDOVER_REFUSED */
  askHooksBeforeStop(cause: string): Promise<void> {
    return this.#askHooks(null, { to: null, by: this.#options.self, cause, force: false });
  }

  #refuseBusy(): void {
    const { inProgress } = this;
    if (inProgress === null) return;
    throw new HotspareError("HS_OPERATION_BUSY", { what: `pool ${this.#options.pool.id}`, first: inProgress });
  }

  async #runAlone<T>(handover: HandoverOrder, run: () => Promise<T>): Promise<T> {
    const { pool, clock, onceHandlers } = this.#options;
    const heard = pool.awaitHandover();
    onceHandlers?.pause();
    const ended = run();
    this.#inProgress = { ...handover, sinceMs: this.#options.clock.monotonicMs(), ended };
    try {
      return await ended;
    } finally {
      this.#inProgress = null;
      onceHandlers?.resume();
      clock.after(ANSWER_MS, heard);
    }
  }

  // --- Candidates

  async #rank(doubtsVault: boolean, named: string | null = null): Promise<readonly Candidate[]> {
    const { successors, pool, clock } = this.#options;
    const { signal } = this.#abort;
    for (const untilMs = clock.monotonicMs() + ENTRIES_MS; ;) {
      const replies = await successors.ask(doubtsVault);
      const known = { named, headSlot: pool.state.applied?.slot, entriesSlot: pool.entriesSlot };
      const ranked = successors.rank(replies, pool.id, known);
      const asked = ranked.filter(({ host }) => named === null || host === named);
      const isOpen = asked.some(({ unfit }) => unfit === BEFORE_ENTRIES) && asked.every(({ unfit }) => unfit !== null);
      if (!isOpen || signal.aborted || clock.monotonicMs() >= untilMs) return ranked;
      await sleep(clock, LOOK_MS, signal).catch(() => undefined);
    }
  }

  /** Returns the requested host, or all eligible ones, best first. */
  #choose({ to }: HandoverOrder, ranked: readonly Candidate[]): readonly Candidate[] {
    const { pool, self } = this.#options;
    const refuse = (reason: string): never => {
      throw new HotspareError("HS_HANDOVER_REFUSED", { pool: pool.id, reason });
    };
    if (to === self) return refuse(`${self} serves it already`);
    const fit = ranked.filter(({ unfit }) => unfit === null);
    if (to !== null) {
      const named = ranked.find(({ host }) => host === to) ?? refuse(`there is no host ${to}`);
      if (named.unfit !== null) return refuse(`${to}: ${named.unfit}`);
      const shortage = named.report && entryOf(named.report.pools, pool.id)?.shortage;
      // Unless this host lacks room, too, that one would give the pool back at once.
      return shortage && pool.shortage === null ? refuse(`${to}: ${shortage}. Make room there`) : [named];
    }
    const reasons = ranked.map(({ host, unfit }) => `${host}: ${unfit}`).join("; ");
    return fit.length > 0 ? fit : refuse(`${NONE_ELIGIBLE}: ${reasons || "there is no other host"}`);
  }

  #predict([best]: readonly Candidate[]): Handed {
    const { phase } = this.#options.pool.state;
    if (best === undefined || phase.type !== "primary")
      throw new HotspareError("HS_NOT_PRIMARY", { pool: this.#options.pool.id });
    const entriesMs = (best.report && entryOf(best.report.pools, this.#options.pool.id)?.entriesMs) ?? 0;
    const pauseMs = entriesMs + predictPauseMs(this.#lastPausesMs, best.report?.probe.latencyMs ?? 0);
    return { successor: best.host, fence: null, pauseMs, phases: {} };
  }

  // --- Handing over

  async #handOver(candidates: readonly Candidate[], handover: HandoverOrder): Promise<Handed> {
    const { pool, clock, log, hooks, unrepeatableEnd } = this.#options;
    const asksHooks = hooks.hasHandoverHooks;
    const [waited] = await Promise.all([
      handover.isStuck === true ? false : unrepeatableEnd(),
      asksHooks && this.#askHooks(candidates[0]?.host ?? null, handover),
    ]);
    if (!pool.serving) throw new HotspareError("HS_NOT_PRIMARY", { pool: pool.id });
    // Hooks and requests take time, so the candidates are ranked again afterwards.
    const successors = asksHooks || waited ? this.#choose(handover, await this.#rank(false, handover.to)) : candidates;
    const [best] = successors;
    const { fence } = pool;
    if (best === undefined || fence === null) throw new HotspareError("HS_NOT_PRIMARY", { pool: pool.id });
    await pool.prepareRelease();
    const beganMs = clock.monotonicMs();
    if (!(await pool.handOver(best.host, handover.cause))) {
      const reason = "the vault refused the release; this host continues to serve";
      throw new HotspareError("HS_HANDOVER_REFUSED", { pool: pool.id, reason });
    }
    const releasedMs = clock.monotonicMs();
    const taken = await this.#order(successors, { fence, handover, untilMs: releasedMs + this.#options.takeoverMs });
    const servingMs = clock.monotonicMs();
    await this.#notifyProxies(taken.owner as NodeId);
    this.#lastPausesMs = [...this.#lastPausesMs, servingMs - beganMs].slice(-MAX_PAUSES);
    const phases = { released: releasedMs - beganMs, serving: servingMs - releasedMs };
    log.info({ successor: taken.owner, by: handover.by, cause: handover.cause, ...phases }, "the pool was handed over");
    return { successor: taken.owner, fence: taken, pauseMs: servingMs - beganMs, phases };
  }

  async #askHooks(successor: NodeId | null, { by, cause, force }: HandoverOrder): Promise<void> {
    const { hooks, pool } = this.#options;
    const timeoutMs = force ? HOOKS_AT_STOP_MS : HOOKS_MS;
    const reason = await hooks.askBeforeHandover({ successor, cause, by, timeoutMs }, force);
    if (reason !== null && !force) throw new HotspareError("HS_HANDOVER_REFUSED", { pool: pool.id, reason });
  }

  /** Orders the successors one after the other to take over. Resolves when one of them, or another host, serves. */
  async #order(successors: readonly Candidate[], order: OrderToFollow): Promise<FenceMessage> {
    const { pool, clock } = this.#options;
    const failures: string[] = [];
    let hasMoved = false;
    for (let turn = 0; clock.monotonicMs() < order.untilMs && !this.#abort.signal.aborted; turn += 1) {
      const candidate = successors[turn % successors.length];
      const result = candidate?.report ? await this.#promote(candidate, order) : failed("it is gone");
      if (result.type === "serves") return result.fence;
      failures.push(`${candidate?.host}: ${result.reason}`);
      hasMoved = result.hasMoved;
      if (hasMoved || failures.length >= MAX_TRIES) break;
    }
    const serving = hasMoved ? await this.#awaitServing(order) : null;
    const { to } = order.handover;
    if (serving !== null && serving.owner !== this.#options.self && (to === null || serving.owner === to))
      return serving;
    const now =
      serving === null
        ? "No host has said in time that it serves. Except during a maintenance, the proxies wait for this one, or choose another"
        : `${serving.owner} serves it now`;
    // Each attempt has a temporary file with another name.
    const distinct = new Map(failures.map((text) => [text.replaceAll(/[0-9a-f]{32}/g, ""), text]));
    const reason = `it was released, but not taken over as planned: ${[...distinct.values()].join("; ")}. ${now}`;
    throw new HotspareError("HS_HANDOVER_REFUSED", { pool: pool.id, reason });
  }

  /** Waits until any host serves under a newer fence; `null`: none does in time. A fence alone does not mean that. */
  async #awaitServing({ fence, untilMs }: OrderToFollow): Promise<FenceMessage | null> {
    const { pool, clock, successors } = this.#options;
    const { signal } = this.#abort;
    while (!signal.aborted) {
      if (pool.serving) return pool.fence;
      for (const { report } of await successors.ask()) {
        const entry = report && entryOf(report.pools, pool.id);
        if (entry?.serving && entry.fence !== null && entry.fence.epoch > fence.epoch) return entry.fence;
      }
      if (clock.monotonicMs() >= untilMs) break;
      await sleep(clock, LOOK_MS, signal).catch(() => undefined);
    }
    return null;
  }

  async #promote({ host, report }: Candidate, order: OrderToFollow): Promise<OrderResult> {
    const { client, pool, clock, hosts } = this.#options;
    const address = hosts().find(({ id }) => id === host)?.control;
    if (address === undefined || report === null) return failed("it is not configured any more");
    const { fence, handover, untilMs } = order;
    const body = {
      pool: pool.id,
      bootId: report.bootId,
      fence: fence.id,
      cause: handover.cause,
      votes: [],
      planned: true,
    };
    for (;;) {
      const timeoutMs = Math.max(1, untilMs - clock.monotonicMs());
      const sent = await client.send("promote", { to: host, address, body, timeoutMs, signal: this.#abort.signal });
      const isLate = clock.monotonicMs() >= untilMs;
      if (sent.type === "failed") return failed(isLate ? await this.#whyLate(host) : sent.reason);
      const { outcome, fence: newest, reason } = sent.answer;
      if (outcome === "serving" && newest !== null) return { type: "serves", fence: newest };
      // That host, or another one, has created a fence since then, but may have failed before it served.
      const hasMoved = newest !== null && newest.epoch > fence.epoch;
      if (outcome !== "accepted")
        return failed(reason === FENCE_OUTDATED ? await this.#whyOutdated(host) : reason, hasMoved);
      if (clock.monotonicMs() >= untilMs) return failed(await this.#whyLate(host));
    }
  }

  async #whyLate(successor: NodeId): Promise<string> {
    const work = (await this.#entryAt(successor))?.work;
    return work ? `it ${workText(work)}, and serves after that` : "it did not serve in time";
  }

  /** The takeover may have failed between two orders, so that only the report has the reason. */
  async #whyOutdated(successor: NodeId): Promise<string> {
    const entry = await this.#entryAt(successor);
    return entry?.schemaProblem ?? entry?.unfit ?? "another takeover has begun since the release";
  }

  async #entryAt(successor: NodeId): Promise<PoolReport | null> {
    const { successors, pool } = this.#options;
    const report = (await successors.ask()).find(({ host }) => host === successor)?.report;
    return report ? entryOf(report.pools, pool.id) : null;
  }

  /** Tells the proxies about the successor, so that they need not wait for their next heartbeat. */
  async #notifyProxies(host: NodeId): Promise<void> {
    const { proxies, client } = this.#options;
    const { signal } = this.#abort;
    const looks = proxies().map(({ id: to, gossip: address }) =>
      client.send("look", { to, address, body: { host }, timeoutMs: NOTIFY_TIMEOUT_MS, signal }),
    );
    await Promise.all(looks);
  }
}

/** Maximum number of orders. With few candidates, each gets a second attempt. */
const MAX_TRIES = 8;

/** Pause between two looks for the host that serves. */
const LOOK_MS = 100;

type OrderResult =
  | { readonly type: "serves"; readonly fence: FenceMessage }
  /** `hasMoved`: there is a newer fence, so further orders for this one are refused. */
  | { readonly type: "failed"; readonly reason: string; readonly hasMoved: boolean };

const failed = (reason: string, hasMoved = false): OrderResult & { readonly type: "failed" } => ({
  type: "failed",
  reason,
  hasMoved,
});

interface OrderToFollow {
  readonly fence: FenceRef;
  readonly handover: HandoverOrder;
  readonly untilMs: number;
}
