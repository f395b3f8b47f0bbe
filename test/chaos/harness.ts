/**
 * What every chaos run does, whichever clients it has: it starts a cluster, inflicts faults, waits for the recovery,
 * compares the hosts, and collects broken promises. Removes every process and its environment in any case, but keeps the
 * folder if a promise was broken.
 */
import { Nodes } from "../cluster/nodes.ts";
import { Dice } from "../simulation/dice.ts";
import { until } from "../until.ts";
import { readClusterState, type ClusterState } from "./cluster-state.ts";
import { nameOfFault, type Fault, type FaultKind } from "./fault.ts";
import type { Incident } from "./incident.ts";
import { Nemesis } from "./nemesis.ts";
import type { Progress } from "./progress.ts";
import { stoppableWait } from "./stoppable-wait.ts";
import { Surroundings } from "./surroundings.ts";

export interface HarnessOptions {
  readonly seed: number;
  readonly keep: boolean;
  readonly hosts: number;
  readonly proxies: number;
  /** The kinds of faults for which the surroundings are prepared; signals need none. */
  readonly kinds: readonly FaultKind[];
  /** Whether the disks of three machines keep the vault, instead of a folder. */
  readonly onMembers: boolean;
  readonly app: string;
  /** Further lines of the configuration. */
  readonly extra: string;
}

/** What the report of every run has. */
export interface RunReport {
  readonly seed: number;
  readonly folder: string;
  readonly seconds: number;
  readonly failovers: number;
  readonly violations: readonly string[];
  /** Why the run proves nothing: somebody stopped it too early. */
  readonly tooShort: string | null;
}

/** A kind of clients, with the faults that it must survive and its judgement of their answers. */
export interface Scenario<Report extends RunReport> {
  /** When the newest call began that has succeeded. */
  readonly lastOkBeganMs: number;
  /** What the clients have done so far, for people. */
  readonly countsText: string;
  /** Runs after the nodes were started. */
  play(): Promise<Report>;
  /** Ends the clients, also after an error. */
  end(): void;
}

const HEAL_MS = 60_000;
/** Fewer successful calls each second than this are not a load. */
export const MIN_CALLS_PER_S = 5;

export class Harness<Report extends RunReport> {
  readonly nodes: Nodes;
  readonly surroundings: Surroundings;
  readonly dice: Dice;
  readonly nemesis: Nemesis;
  readonly incidents: Incident[] = [];
  readonly #options: HarnessOptions;
  readonly #progress: Progress;
  readonly #violations: string[] = [];
  readonly #beganMs = performance.now();
  readonly #scenario: Scenario<Report>;

  static async run<Report extends RunReport>(
    options: HarnessOptions,
    progress: Progress,
    scenarioOf: (harness: Harness<Report>) => Scenario<Report>,
  ): Promise<Report> {
    const { hosts, proxies, kinds, onMembers, app, extra } = options;
    const ids = [...names("host-", "abcdef", hosts), ...names("proxy-", "123456", proxies)];
    const surroundings = new Surroundings(ids, kinds, onMembers);
    try {
      for (const line of surroundings.skipped) progress.says(line);
      const nodes = await Nodes.make({ hosts, proxies, app, extra, onMembers, placement: surroundings, apart: true });
      return await new Harness(options, { progress, surroundings, nodes }, scenarioOf).#play();
    } finally {
      surroundings.remove();
    }
  }

  private constructor(
    options: HarnessOptions,
    { progress, surroundings, nodes }: { progress: Progress; surroundings: Surroundings; nodes: Nodes },
    scenarioOf: (harness: Harness<Report>) => Scenario<Report>,
  ) {
    this.#options = options;
    this.#progress = progress;
    this.surroundings = surroundings;
    this.nodes = nodes;
    this.dice = new Dice(options.seed);
    const { network, clocks } = surroundings;
    this.nemesis = new Nemesis({ nodes, dice: this.dice, network, clocks, wait: (ms) => this.wait(ms) });
    this.#scenario = scenarioOf(this);
  }

  async #play(): Promise<Report> {
    let report: Report | null = null;
    try {
      this.nodes.startAll();
      report = await this.#scenario.play();
      return report;
    } finally {
      this.#scenario.end();
      await this.nodes.end({ keep: this.#options.keep || report === null || report.violations.length > 0 });
    }
  }

  get proxyUrls(): readonly string[] {
    return [...this.nodes.proxies.keys()].map((id) => this.nodes.url(id));
  }

  get ranMs(): number {
    return performance.now() - this.#beganMs;
  }

  get failovers(): number {
    return this.incidents.reduce((sum, { failovers }) => sum + failovers, 0);
  }

  /** Whether no further fault may begin: somebody has stopped the run, or a promise is broken. */
  get isOver(): boolean {
    return this.#progress.stop.aborted || this.#violations.length > 0;
  }

  wait(ms: number): Promise<void> {
    return stoppableWait(ms, this.#progress.stop);
  }

  state(): Promise<ClusterState> {
    return readClusterState(this.nemesis, this.#options.hosts);
  }

  /** Inflicts a fault, heals it, and waits for a call that succeeds. @param nameOf returns its name in the report. */
  async inflict(fault: Fault, nameOf: (fault: Fault, failovers: number) => string = nameOfFault): Promise<Incident> {
    const name = nameOfFault(fault);
    const { epoch } = await this.state();
    const beganMs = performance.now();
    this.says(`${name} …`);
    await this.nemesis.inflict(fault).catch((error: unknown) => this.violate(`${name}: ${String(error)}`));
    await this.nemesis.heal();
    const healedMs = performance.now();
    await this.eventually(`a call succeeds after ${name}`, () => this.#scenario.lastOkBeganMs > healedMs);
    const failovers = Math.max(0, (await this.state()).epoch - epoch);
    const incident = { name: nameOf(fault, failovers), beganMs, overMs: performance.now(), failovers };
    this.incidents.push(incident);
    return incident;
  }

  /** Checks that all hosts have the same state, that the vault is sound, and that no node has ended by itself. */
  async checkCluster(): Promise<void> {
    await this.#compareHosts();
    await this.nodes.command("vault", "verify").catch((error: unknown) => this.violate(`the vault: ${String(error)}`));
    for (const { id, code, signal } of this.nodes.unexpectedEnds)
      this.violate(`${id} ended by itself: ${code ?? signal}`);
  }

  async #compareHosts(): Promise<void> {
    try {
      let hashes: readonly string[] = [];
      await until(async () => (hashes = await this.#hashesIfTimeIsRight()).length > 0);
      if (new Set(hashes).size !== 1) this.violate(`hosts differ: ${hashes.join(", ")}`);
    } catch (error) {
      this.violate(`hosts cannot be compared: ${String(error)}`);
    }
  }

  /** Returns no hashes if a node has not noticed yet that its clock was corrected, and therefore rejects new signatures. */
  async #hashesIfTimeIsRight(): Promise<readonly string[]> {
    try {
      return await this.nodes.freshHashes();
    } catch (error) {
      const isWrongClock = /the clock of \S+ is .* (?:ahead of|behind) that of this machine/.test(String(error));
      if (isWrongClock && this.surroundings.clocks !== null) return [];
      throw error;
    }
  }

  /** @param empty reasons why the run proves nothing. They break a promise, unless somebody has stopped the run. */
  report(empty: readonly string[]): RunReport {
    const isCutShort = this.#progress.stop.aborted;
    if (!isCutShort) for (const why of empty) this.violate(`an empty run: ${why}`);
    return {
      seed: this.#options.seed,
      folder: this.nodes.folder,
      seconds: Math.round(this.ranMs / 1000),
      failovers: this.failovers,
      violations: this.#violations,
      tooShort: (isCutShort ? empty[0] : null) ?? null,
    };
  }

  async eventually(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    try {
      await until(holds, { everyMs: 20 });
    } catch {
      const { text } = await this.state();
      this.violate(`within ${HEAL_MS / 1000} s after everything was healed it does not hold that ${what}: ${text}`);
    }
  }

  violate(what: string): void {
    this.#violations.push(what);
  }

  says(what: string): void {
    this.#progress.says(`${this.incidents.length} faults, ${this.#scenario.countsText}: ${what}`);
  }
}

const names = (prefix: string, letters: string, count: number): readonly string[] =>
  letters
    .slice(0, count)
    .split("")
    .map((letter) => `${prefix}${letter}`);
