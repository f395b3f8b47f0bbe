/** Keeps a terminal readable: leaves out what it shows already, because several nodes report the same event. */
import type { Cancel, Clock } from "../../../shared/clock.ts";
import type { LogSummary } from "../events/summary.ts";

/** Several nodes report the same event within this time; only the first report is shown. */
const SAME_MS = 5000;
/** Each failure of the application is an event of its own. This many with the same cause are shown in that time. */
const MOST_SINGLE = 5;
/** So many lines that the application prints are shown in that time. The logs have all. */
const MOST_PRINTS = 200;
/** An error may have another text at each start. */
const MOST_LOAD_ERRORS = 100;

/** A handover takes less time. */
const PASSES_MS = 2000;

/** A worker prints the stack of a failed job for the log. The terminal has a line of its own for that failure. */
const JOB_STACK = /^job .+ failed (?:in|after) the attempt with token \d+: /;

/** A host starts a worker that has ended again within this time. */
const NEXT_WORKER_MS = 15_000;

const WORKER_END = ": a worker of the application ended unexpectedly";

interface Shown {
  readonly sinceMs: number;
  readonly count: number;
  /** How many were left out. */
  readonly hidden: number;
}

/** What the workers of one host have printed since the last one ended. */
interface WorkerPrints {
  readonly end: string;
  readonly endMs: number;
  readonly since: Set<string>;
  /** What a worker has printed that ended like the one before it. The next one prints the same. */
  readonly known: ReadonlySet<string>;
}

export class ShownNews {
  readonly #clock: Clock;
  /** By what recent texts have in common. */
  readonly #texts = new Map<string, Shown>();
  /** The newest epoch shown for each pool. */
  readonly #epochs = new Map<string, number>();
  /** Troubles that were shown and last. */
  readonly #lasting = new Set<string>();
  /** Nodes whose last line belonged to the stack of a failed job. */
  readonly #inJobStack = new Set<string>();
  /** Troubles that may still pass, by the node that reports them. */
  readonly #held = new Map<string, Cancel>();
  /** Errors of the present code that were shown. */
  readonly #loadErrors = new Set<string>();
  /** For each host that could not load the application at its present start: whether the error was news. */
  readonly #unloaded = new Map<string, boolean>();
  /** The last end of a worker, and the one before the last change. A worker that was starting then ends once more in that way. */
  #workerEnds: { readonly last: string | null; readonly earlier: string | null } = { last: null, earlier: null };
  /** What was printed since the last start of a server ended. */
  readonly #printed = new Set<string>();
  /** What failed starts of the present code have printed. Each host prints the same at each attempt. */
  #ofFailedStarts: ReadonlySet<string> = new Set();
  /** What the present process of each host has printed. */
  readonly #printedBy = new Map<string, Set<string>>();
  /** What the last process of a host has printed that could not load the application. The next one prints the same. */
  readonly #ofFailedLoad = new Map<string, ReadonlySet<string>>();
  readonly #workerPrints = new Map<string, WorkerPrints>();
  #prints = { sinceMs: Number.NEGATIVE_INFINITY, count: 0 };

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Why the present code cannot be loaded; `null`: no host has said so. */
  get loadError(): string | null {
    return [...this.#loadErrors].at(-1) ?? null;
  }

  /** Calls `show` at once, later if the trouble may pass and does not, or never. */
  tell(news: LogSummary, node: string, show: (text: string) => void): void {
    if ((news.follows ?? news.serves) !== undefined) this.#noteLoaded(node);
    if (news.start !== undefined) this.#noteStart(news.start);
    if (news.loadError !== undefined && !this.#isNewLoadError(news.loadError, node)) return;
    if (news.text.includes(WORKER_END)) this.#noteWorkerEnd(node, news.text);
    if (news.text.includes(WORKER_END) && !this.#isNewWorkerEnd(news.text)) return;
    const key = `${node} ${news.lasting?.of}`;
    const tellNow = (): void => {
      const text = this.textOf(news);
      if (text !== null) show(text);
    };
    this.#held.get(key)?.();
    this.#held.delete(key);
    if (news.mayPass) this.#held.set(key, this.#clock.after(PASSES_MS, tellNow));
    else tellNow();
  }

  /** Notes news that is not shown on purpose. A host that starts later reports the same epoch, which is no news then. */
  leaveOut({ epoch }: LogSummary): void {
    if (epoch) this.#isNewEpoch(epoch);
  }

  /** After a change of the code the same error is news. */
  forgetTexts(): void {
    this.#texts.clear();
    this.#workerEnds = { last: null, earlier: this.#workerEnds.last };
    this.#forgetPrints();
    this.#loadErrors.clear();
    this.#ofFailedLoad.clear();
    this.#workerPrints.clear();
  }

  /** Call it when a node has ended. Returns `false` if an error that was shown before its start explains that. */
  isEndNews(node: string): boolean {
    const isNews = this.#unloaded.get(node) ?? true;
    if (this.#unloaded.has(node)) this.#ofFailedLoad.set(node, this.#printedBy.get(node) ?? new Set());
    this.#printedBy.delete(node);
    this.#unloaded.delete(node);
    return isNews;
  }

  stop(): void {
    for (const cancel of this.#held.values()) cancel();
  }

  /** Returns what to show; `null`: nothing. */
  textOf({ text, epoch, lasting, isSingle, cause = text }: LogSummary): string | null {
    if (lasting?.over) return this.#lasting.delete(lasting.of) ? text : null;
    if (lasting) this.#lasting.add(lasting.of);
    if (epoch) return this.#isNewEpoch(epoch) ? text : null;
    return this.#textAgain(text, cause, isSingle ? MOST_SINGLE : 1);
  }

  /** The same for a line that the application has printed. */
  printOf(node: string, line: string): string | null {
    const isStack = JOB_STACK.test(line) || (this.#inJobStack.has(node) && /^(?:\s|\}$)/.test(line));
    if (isStack) {
      this.#inJobStack.add(node);
      return null;
    }
    this.#inJobStack.delete(node);
    if (this.#printed.size < MOST_PRINTS) this.#printed.add(line);
    const own = this.#printedBy.get(node) ?? new Set();
    if (own.size < MOST_PRINTS) this.#printedBy.set(node, own.add(line));
    if (this.#ofFailedStarts.has(line) || this.#ofFailedLoad.get(node)?.has(line)) return null;
    const nowMs = this.#clock.monotonicMs();
    if (this.#isOfEndingWorker(node, line, nowMs)) return null;
    if (nowMs - this.#prints.sinceMs > SAME_MS) this.#prints = { sinceMs: nowMs, count: 0 };
    this.#prints.count += 1;
    if (this.#prints.count <= MOST_PRINTS) return `${node} | ${line}`;
    return this.#prints.count === MOST_PRINTS + 1 ? "the application prints more: see the logs of the hosts" : null;
  }

  #isNewEpoch({ of, number }: NonNullable<LogSummary["epoch"]>): boolean {
    const shown = this.#epochs.get(of) ?? 0;
    this.#epochs.set(of, Math.max(shown, number));
    return number > shown;
  }

  #noteStart(end: "failed" | "answers"): void {
    const printed = new Set(this.#printed);
    this.#forgetPrints();
    if (end === "failed") this.#ofFailedStarts = printed;
  }

  #forgetPrints(): void {
    this.#printed.clear();
    this.#ofFailedStarts = new Set();
  }

  /** The code runs again, so the same error would be news. */
  #noteLoaded(node: string): void {
    this.#unloaded.delete(node);
    this.#ofFailedLoad.delete(node);
    this.#loadErrors.clear();
  }

  #noteWorkerEnd(node: string, end: string): void {
    const last = this.#workerPrints.get(node);
    const known = last?.end === end ? last.since : new Set<string>();
    this.#workerPrints.set(node, { end, endMs: this.#clock.monotonicMs(), since: new Set(), known });
  }

  #isOfEndingWorker(node: string, line: string, nowMs: number): boolean {
    const prints = this.#workerPrints.get(node);
    if (prints === undefined || nowMs - prints.endMs > NEXT_WORKER_MS) return false;
    if (prints.since.size < MOST_PRINTS) prints.since.add(line);
    return prints.known.has(line);
  }

  #isNewWorkerEnd(text: string): boolean {
    const isNew = text !== this.#workerEnds.earlier;
    this.#workerEnds = { last: text, earlier: null };
    return isNew;
  }

  #isNewLoadError(error: string, node: string): boolean {
    const isNew = !this.#loadErrors.has(error);
    if (this.#loadErrors.size < MOST_LOAD_ERRORS) this.#loadErrors.add(error);
    this.#unloaded.set(node, isNew || this.#unloaded.get(node) === true);
    return isNew;
  }

  #textAgain(text: string, cause: string, most: number): string | null {
    const nowMs = this.#clock.monotonicMs();
    const last = this.#texts.get(cause);
    for (const [other, { sinceMs }] of this.#texts) if (nowMs - sinceMs > SAME_MS) this.#texts.delete(other);
    if (last === undefined || nowMs - last.sinceMs > SAME_MS) {
      this.#texts.set(cause, { sinceMs: nowMs, count: 1, hidden: 0 });
      return last === undefined || last.hidden === 0 || most === 1 ? text : `${text} (and ${last.hidden} times before)`;
    }
    const isShown = last.count < most;
    this.#texts.set(cause, { ...last, count: last.count + 1, hidden: last.hidden + (isShown ? 0 : 1) });
    return isShown ? text : null;
  }
}
