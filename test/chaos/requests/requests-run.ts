/**
 * Proves that no request fails: a chaos run with clients that never repeat a request, and a primary that is killed,
 * paused or stopped every few seconds. At the end it looks for every acknowledged write.
 */
import { join } from "node:path";
import { Dice } from "../../simulation/dice.ts";
import { until } from "../../until.ts";
import { nameOfFault, type Fault } from "../fault.ts";
import { Harness, MIN_CALLS_PER_S, type RunReport, type Scenario } from "../harness.ts";
import type { Progress } from "../progress.ts";
import { judgeEffects, type EffectsVerdict } from "./effects.ts";
import { pauseRows, type PauseRow } from "./pauses.ts";
import { readEffects } from "./read-effects.ts";
import { RequestClient } from "./request-client.ts";
import type { RequestsOptions } from "./requests-options.ts";
import type { Method } from "./sender.ts";
import { Tally } from "./tally.ts";
import { violationsOf } from "./verdict.ts";

export interface RequestsReport extends RunReport {
  readonly clients: number;
  readonly connections: number;
  readonly requests: number;
  readonly methods: Readonly<Record<Method, number>>;
  readonly sentBytes: number;
  readonly receivedBytes: number;
  readonly acknowledgedWrites: number;
  readonly faults: number;
  readonly pauses: readonly PauseRow[];
  readonly failed: number;
  /** By the error that they met. */
  readonly failures: Readonly<Record<string, number>>;
  readonly lost: number;
  readonly doubled: number;
  readonly wrongAnswers: number;
}

const HOSTS = 3;
/**
 * Allows bodies and responses of 5 MB to be sent again. Checkpoints and cleaning keep the folder small. Damping is off,
 * so that paused primaries are always replaced at once.
 */
const EXTRA = [
  "replay: { body: 6MiB, answer: 6MiB }",
  "park: { bytes: 512MiB }",
  "checkpoint: { bytes: 64MiB, interval: 10s, keep: 2 }",
  "cleanDelay: 10s",
  "health: { damp: 0 }",
].join("\n");
const APP = join(import.meta.dirname, "app.ts");
const KINDS = 3;

export class RequestsRun implements Scenario<RequestsReport> {
  readonly #options: RequestsOptions;
  readonly #harness: Harness<RequestsReport>;
  readonly #tally = new Tally();
  readonly #clients: readonly RequestClient[];
  /** Aborted when clients must not begin further requests. */
  readonly #ended = new AbortController();

  static run(options: RequestsOptions, progress: Progress): Promise<RequestsReport> {
    const cluster = { hosts: HOSTS, proxies: 2, kinds: [], onMembers: false, app: APP, extra: EXTRA };
    return Harness.run<RequestsReport>(
      { ...options, ...cluster },
      progress,
      (harness) => new RequestsRun(options, harness),
    );
  }

  private constructor(options: RequestsOptions, harness: Harness<RequestsReport>) {
    this.#options = options;
    this.#harness = harness;
    const urls = harness.proxyUrls;
    this.#clients = Array.from({ length: options.clients }, (_, n) => {
      const dice = new Dice(options.seed * 10_000 + n);
      return new RequestClient(`c${n}`, { url: urls[n % urls.length]!, dice, tally: this.#tally });
    });
  }

  get lastOkBeganMs(): number {
    return this.#tally.lastOkBeganMs;
  }

  get countsText(): string {
    const { requests, failed, wrongAnswers } = this.#tally;
    return `${requests} requests, ${failed} failed, ${wrongAnswers} wrong`;
  }

  async play(): Promise<RequestsReport> {
    await until(async () => (await this.#isReady()) && (await this.#harness.state()).settled, { everyMs: 50 });
    await this.#loadAndFaults();
    await this.#recover(HOSTS - 1);
    const seconds = Math.round(this.#harness.ranMs / 1000);
    return this.#report(seconds, await this.#check());
  }

  end(): void {
    for (const { sender } of this.#clients) sender.end();
  }

  async #loadAndFaults(): Promise<void> {
    const clients = this.#clients.map((client) => client.run(this.#ended.signal));
    try {
      await this.#inflictAll();
    } finally {
      this.#ended.abort();
    }
    this.#harness.says("the last answers …");
    await Promise.all(clients);
  }

  /** Causes each kind of fault once in every three, in random order, for the requested time and at least three times. */
  async #inflictAll(): Promise<void> {
    const harness = this.#harness;
    const { dice, incidents } = harness;
    const deadlineMs = performance.now() + this.#options.seconds * 1000;
    const isTime = (): boolean => performance.now() < deadlineMs || incidents.length < KINDS;
    let faults: Fault[] = [];
    while (isTime() && !this.#tally.full && !harness.isOver) {
      await harness.wait(dice.between(500, 3000));
      if (faults.length === 0) faults = oneOfEach(dice);
      const fault = faults.splice(dice.whole(0, faults.length - 1), 1)[0]!;
      const { failovers } = await harness.inflict(fault, nameOf);
      if (fault.type !== "pause" && failovers === 0) harness.violate(`nobody took over after ${nameOfFault(fault)}`);
      await this.#recover();
    }
  }

  /**
   * Waits until another host can take over, and requests from the last fault have their responses. A request that meets
   * a second death is rejected by design (`HS_REQUEST_POISON`), so the run avoids that.
   */
  async #recover(standbys = 1): Promise<void> {
    const sinceMs = performance.now();
    await this.#harness.eventually(
      `${standbys} standbys follow one primary, and older requests have their answers`,
      async () => this.#tally.oldestBeganMs > sinceMs && (await this.#harness.state()).following >= standbys,
    );
  }

  /** Lets clients and all hosts read everything. */
  async #check(): Promise<EffectsVerdict> {
    this.#harness.says("reading everything …");
    for (const client of this.#clients) await client.readAll();
    await this.#harness.checkCluster();
    return judgeEffects(await readEffects(this.#harness.nodes.url()), this.#tally);
  }

  /** @param seconds how long the clients have worked. */
  #report(seconds: number, effects: EffectsVerdict): RequestsReport {
    const tally = this.#tally;
    const { incidents } = this.#harness;
    const empty = [
      ...(tally.requests < MIN_CALLS_PER_S * seconds ? [`${tally.requests} requests`] : []),
      ...(incidents.length === 0 ? ["no fault"] : []),
    ];
    for (const broken of violationsOf(tally, effects, incidents)) this.#harness.violate(broken);
    return {
      ...this.#harness.report(empty),
      seconds,
      clients: this.#clients.length,
      connections: this.#clients.reduce((sum, { sender }) => sum + sender.connections, 0),
      requests: tally.requests,
      methods: tally.methods,
      sentBytes: tally.sentBytes,
      receivedBytes: tally.receivedBytes,
      acknowledgedWrites: tally.acknowledged.size,
      faults: incidents.length,
      pauses: pauseRows(incidents, tally.spans),
      failed: tally.failed,
      failures: Object.fromEntries(tally.kinds),
      lost: effects.lost.length,
      doubled: effects.doubled.length,
      wrongAnswers: tally.wrongAnswers,
    };
  }

  async #isReady(): Promise<boolean> {
    const { nodes } = this.#harness;
    const primaries = await Promise.all([...nodes.proxies.keys()].map((id) => nodes.primary(id)));
    return primaries.every((primary) => primary !== null);
  }
}

function oneOfEach(dice: Dice): Fault[] {
  return [
    { type: "kill", target: "primary", forMs: dice.spread(100, 2000) },
    // Some pauses end before a takeover.
    { type: "pause", target: "primary", forMs: dice.spread(200, 5000) },
    { type: "stop", target: "primary", forMs: dice.spread(10, 1000) },
  ];
}

/** Returns the fault's name in the table, after its end. */
function nameOf(fault: Fault, failovers: number): string {
  if (fault.type === "stop") return "switchover (SIGTERM)";
  return fault.type === "kill" ? "SIGKILL" : `SIGSTOP, ${failovers > 0 ? "" : "not "}replaced`;
}
