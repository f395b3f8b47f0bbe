/**
 * Starts the hosts anew after a change of the application's files. The standbys go first; a serving host then hands its
 * pools to one of them, so no request fails. If the code cannot run, or has an error in its schema, only standbys have
 * it, and the old one serves on.
 */
import { relative } from "node:path";
import { sleep, type Clock } from "../../../../shared/clock.ts";
import type { Successors } from "./find-successors.ts";

/** The process of a host. */
export interface WatchedHost {
  /** `null` while it does not run. */
  readonly pid: number | null;
  /** Starts it anew `afterMs` after it has ended by `signal`. Returns `false` if it was never started, or must stop. */
  renew(signal: NodeJS.Signals, afterMs?: number): boolean;
  /** Makes its next start shorter. */
  prepare?(): void;
  readonly isPrepared?: boolean;
  /** Looks at once whether it has become ready. */
  readLog?(): void;
}

export interface AppRenewalOptions {
  readonly clock: Clock;
  readonly hosts: readonly WatchedHost[];
  /** Returns whether the host serves a pool. */
  readonly serves: (host: WatchedHost) => boolean;
  /** Returns the hosts that serve only pools whose servers do not answer. */
  readonly unanswered: () => Promise<readonly WatchedHost[]>;
  /** Returns whether one of these hosts could take over each pool with its present code. */
  readonly successors: (among: readonly WatchedHost[]) => Promise<Successors>;
  /** Returns whether a takeover is enough to start the new code. Default: it is not. */
  readonly haveStandbysNoCode?: () => Promise<boolean>;
  readonly note: (text: string) => void;
}

/** Editors write several files, or one in several steps. */
const CALM_MS = 50;
const LOOK_MS = 20;
/** One standby is enough for the new code, and is ready sooner if no other one starts beside it. */
const OTHERS_AFTER_MS = 2500;
/** The server starts sooner if the host that it has left starts after it. */
const SERVER_FIRST_MS = 700;
/** A host that stops hands its pools over within this time, or not at all. */
const HANDOVER_MS = 15_000;

/** A standby that operators have taken offline never becomes ready. */
const SLOW_MS = 10_000;

const WAITS =
  "the code before goes on until a standby is ready with the new one. hotspare status shows why none is yet";
const OVERTAKEN =
  "the code before still serves, because files change faster than a standby starts. The new code follows after the last change";
const NOTICED_MS = 2000;
const STILL_ENDS = `a host with earlier code has not ended yet, perhaps because of an open response. The new code waits for it, for ${HANDOVER_MS / 1000} s at most`;
const STILL_SERVES =
  "the new code waits until the serving host has handed over, perhaps because a job still runs, a request has no answer yet, or the machine is busy";
const KEPT =
  "no standby could serve with this code and configuration, so the serving host goes on with the code before it";

export class AppRenewal {
  readonly #options: AppRenewalOptions;
  readonly #ready = new Set<WatchedHost>();
  readonly #offline = new Set<WatchedHost>();
  /** Processes that end so that others with the new code can start. */
  readonly #leaving = new Map<WatchedHost, number>();
  /** The processes that ran when the code changed. Such a process may be a standby of another pool, but it has not tried the new code. */
  #withOldCode = new Map<WatchedHost, number | null>();
  #changed: string | null = null;
  #isBusy = false;
  /** Whether a serving host still has the code before, because no standby could serve with the new one. */
  #isUnfinished = false;

  constructor(options: AppRenewalOptions) {
    this.#options = options;
  }

  /** The host follows or serves. Perhaps only now, because a package that the new code needs was installed later. */
  ready(host: WatchedHost): void {
    // A host that hands its pools over becomes a standby just before it ends, and its last lines may be read afterwards.
    if (host.pid === null || this.#isLeaving(host)) return;
    this.#ready.add(host);
    this.#offline.delete(host);
    // Not while the user waits for the hosts, because it would slow them down.
    const { hosts, serves } = this.#options;
    if (hosts.every((one) => this.#ready.has(one)) || (serves(host) && this.#leaving.has(host))) this.#prepareNext();
    if (this.#isUnfinished && !this.#isBusy && !serves(host) && this.#hasNewCode(host)) void this.#finish(host);
  }

  /** The host takes no part, so nobody should wait for it to start. */
  offline(host: WatchedHost): void {
    if (!this.#isLeaving(host)) this.#offline.add(host);
  }

  /** A file is another now. */
  changed(path: string): void {
    this.#changed = path;
    if (!this.#isBusy) void this.#renewWhileChanged();
  }

  /** The next change may come before all hosts are back. */
  #prepareNext(): void {
    const { hosts, serves } = this.#options;
    const standbys = hosts.filter((host) => !serves(host) && !this.#isLeaving(host) && !this.#offline.has(host));
    if (!standbys.some((host) => host.isPrepared)) (hosts.length === 1 ? hosts : standbys)[0]?.prepare?.();
  }

  async #finish(standby: WatchedHost): Promise<void> {
    this.#isBusy = true;
    if (await this.#canOneServe([standby])) await this.#renewServing();
    this.#isBusy = false;
    if (this.#changed !== null) await this.#renewWhileChanged();
  }

  async #renewWhileChanged(): Promise<void> {
    const { clock, note } = this.#options;
    this.#isBusy = true;
    let sinceMs = clock.monotonicMs();
    while (this.#changed !== null) {
      if (clock.monotonicMs() - sinceMs >= SLOW_MS) {
        note(OVERTAKEN);
        sinceMs = clock.monotonicMs();
      }
      await sleep(clock, CALM_MS);
      note(`${relative(process.cwd(), this.#changed)} has changed: the application starts anew`);
      this.#changed = null;
      // That wait has a note of its own, and quick changes are not its reason.
      sinceMs += await this.#untilHandedOver();
      const beganMs = clock.monotonicMs();
      await this.#renew();
      // Nor is a change quick if the standby has had all this time, as when its code hangs while it loads.
      if (!this.#isUnfinished || clock.monotonicMs() - beganMs >= SLOW_MS) sinceMs = clock.monotonicMs();
    }
    this.#isBusy = false;
  }

  async #renew(): Promise<void> {
    const { hosts, unanswered } = this.#options;
    const hasSpare = this.#hasSpare();
    this.#withOldCode = new Map(hosts.map((host) => [host, host.pid]));
    this.#isUnfinished = true;
    // Their clients wait for the new code, and lose nothing.
    const urgent = (await unanswered()).filter((host) => this.#start(host, "SIGTERM"));
    if (urgent.length > 0) await this.#untilOneIsReady(urgent);
    else if (await this.#isTakeoverEnough()) return await this.#renewServing(undefined, SERVER_FIRST_MS);
    const left = hosts.filter((host) => !urgent.includes(host) && !(hasSpare && this.#isLeaving(host)));
    const serving = [...this.#serving(left)];
    const rankOf = (host: WatchedHost): number => (this.#offline.has(host) ? -1 : Number(host.isPrepared === true));
    const others = left.filter((host) => !serving.includes(host)).toSorted((a, b) => rankOf(b) - rankOf(a));
    const renewed = others.filter((host, at) => this.#start(host, "SIGKILL", at === 0 ? 0 : OTHERS_AFTER_MS));
    // If each host serves a pool, one hands its pools to the others, and tries the new code as their standby.
    if (renewed.length === 0 && urgent.length === 0 && serving.length > 1)
      renewed.push(...serving.splice(0, 1).filter((host) => this.#start(host, "SIGTERM")));
    if (renewed.length > 0 && serving.length > 0) {
      const cancel = this.#options.clock.after(SLOW_MS, () => this.#options.note(WAITS));
      await this.#untilOneIsReady(renewed);
      // A host that has been offline since its start does not say so. A later one has overtaken it.
      const [first] = renewed;
      if (first && !this.#ready.has(first) && renewed.some((host) => this.#ready.has(host))) this.#offline.add(first);
      const canServe = await this.#canOneServe(renewed).finally(cancel);
      if (!canServe) return this.#prepareNext();
    }
    await this.#renewServing(serving);
  }

  async #isTakeoverEnough(): Promise<boolean> {
    const { hosts, haveStandbysNoCode, successors } = this.#options;
    return this.#hasSpare() && (await haveStandbysNoCode?.()) === true && (await successors(hosts)) === "ready";
  }

  async #renewServing(serving = this.#serving(this.#options.hosts), afterMs = 0): Promise<void> {
    this.#isUnfinished = false;
    for (const host of serving) {
      // A later change makes all of them start once more.
      if (this.#changed !== null) return;
      if (!this.#start(host, "SIGTERM", afterMs)) continue;
      const { clock, serves, note } = this.#options;
      const cancel = clock.after(NOTICED_MS, () => void (this.#isLeaving(host) && serves(host) && note(STILL_SERVES)));
      await this.#untilOneIsReady([host]);
      cancel();
    }
  }

  #serving(hosts: readonly WatchedHost[]): readonly WatchedHost[] {
    return hosts.filter((host) => host.pid !== null && this.#options.serves(host));
  }

  #start(host: WatchedHost, signal: NodeJS.Signals, afterMs = 0): boolean {
    const { pid } = host;
    this.#ready.delete(host);
    const isRenewed = host.renew(signal, afterMs);
    if (isRenewed && pid !== null) this.#leaving.set(host, pid);
    return isRenewed;
  }

  #hasNewCode(host: WatchedHost): boolean {
    return host.pid !== this.#withOldCode.get(host);
  }

  #isLeaving(host: WatchedHost): boolean {
    return host.pid !== null && this.#leaving.get(host) === host.pid;
  }

  /**
   * After a change during a renewal a serving host may be handing its pools over, and finishing its responses. Neither it nor
   * the standby that takes the pools must be killed meanwhile. When it only finishes responses, a third host can get the code.
   * Returns how long it has waited.
   */
  async #untilHandedOver(): Promise<number> {
    const { clock, serves, note } = this.#options;
    const isHandingOver = (host: WatchedHost): boolean =>
      this.#isLeaving(host)
        ? serves(host) || !this.#hasSpare()
        : this.#leaving.has(host) && host.pid !== null && serves(host) && !this.#ready.has(host);
    const beganMs = clock.monotonicMs();
    const untilMs = beganMs + HANDOVER_MS;
    const cancel = clock.after(NOTICED_MS, () => note(STILL_ENDS));
    while (this.#options.hosts.some(isHandingOver) && clock.monotonicMs() < untilMs) await sleep(clock, LOOK_MS);
    cancel();
    return clock.monotonicMs() - beganMs;
  }

  /** Whether a standby can start anew now. */
  #hasSpare(): boolean {
    const { hosts, serves } = this.#options;
    return hosts.some((host) => !serves(host) && !this.#isLeaving(host) && !this.#offline.has(host));
  }

  /** Returns also if all of them have ended, or the code has changed again. */
  async #untilOneIsReady(hosts: readonly WatchedHost[]): Promise<void> {
    const isReady = (host: WatchedHost): boolean => this.#ready.has(host);
    while (this.#goesOn(hosts) && !hosts.some(isReady)) {
      await sleep(this.#options.clock, LOOK_MS);
      for (const host of hosts) host.readLog?.();
    }
  }

  /** A host follows also with a schema that it could not apply. Tells the user if none can serve. */
  async #canOneServe(hosts: readonly WatchedHost[]): Promise<boolean> {
    const { clock, note, successors } = this.#options;
    while (this.#goesOn(hosts)) {
      const found = await successors(this.#options.hosts.filter((host) => this.#hasNewCode(host)));
      if (found === "ready") return true;
      if (found === "never") break;
      await sleep(clock, LOOK_MS);
    }
    if (this.#changed === null) note(KEPT);
    return false;
  }

  #goesOn(hosts: readonly WatchedHost[]): boolean {
    return this.#changed === null && hosts.some((host) => host.pid !== null);
  }
}
