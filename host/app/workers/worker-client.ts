/** A worker's side of its channel to the host: the pool for its calls, and the changes that the host reports. */
import { inspect } from "node:util";
import { HotspareError } from "../../../shared/errors.ts";
import { sha256 } from "../../../shared/hash.ts";
import type { PoolId } from "../../../shared/ids.ts";
import { Semaphore } from "../../../shared/runtime/queues/semaphore.ts";
import { ThreadRequests } from "../../../shared/runtime/threads/thread-requests.ts";
import type { AppWorkerOptions, Query, WorkerPool, WorkerWritten } from "../app-worker.ts";
import type { Change } from "../change.ts";
import {
  MAX_QUERIES,
  type FromAppWorker,
  type ToAppWorker,
  type WorkerCall,
  type WorkerRequest,
} from "./worker-messages.ts";
import { DoubtfulKeys } from "../calls/doubtful-keys.ts";
import { missedInLists, missedInWrittenLists } from "../calls/source/missed-value.ts";
import { nearestPlace, placeOfCall, traceCall, withLongStacks } from "../../../shared/runtime/application-place.ts";
import { findObjectText, strayObject } from "../../store/sqlite/checked-parameters.ts";
import { MissingValues } from "../../store/sqlite/missing-values.ts";
import type { Row } from "../../store/sqlite/db.ts";
import { currentJob } from "./current-job.ts";
import type { WorkerNotice } from "./worker-notices.ts";

/** Maximum number of calls that the host has at a time; further ones wait here. */
const MAX_CALLS = 64;
/** So often the line of a statement that lacks values is looked for, which takes some time. */
const MAX_LOOKS = 1000;
/** The worker examines the calling code for this many calls of each statement. */
const LOOKS_PER_READ = 50;
const MAX_LETTERS = 200;
/** Taken for a key, such a statement would never run. */
const CHANGES_ROWS =
  /^\s*(?:(?:insert(?:\s+or\s+\w+)?|replace)\s+into\s.*\b(?:values|select)\b|update\s+\S+\s+set\s.*=|delete\s+from\s+\S+\s*(?:;|where\b|$))/is;
const STATEMENT = /^\s*(?:--|\/\*|(?:select|insert|replace|update|delete|with|values|pragma|explain)\b)/i;

type Callee = Parameters<typeof traceCall>[0];

export class WorkerClient implements WorkerPool {
  readonly id: PoolId;
  readonly #send: (message: FromAppWorker) => void;
  readonly #stopping = new AbortController();
  readonly #requests: ThreadRequests<WorkerRequest>;
  readonly #missing = new MissingValues();
  readonly #told = new Set<string>();
  /** Statements that lack values, and were checked before they were sent. */
  readonly #early = new Set<string>();
  /** How often the code around a read or write was examined, by its first statement. Several places may have the same one. */
  readonly #reads = new Map<string, number>();
  /** Places that a warning has named. */
  readonly #misread = new Set<string>();
  #emptyLooks = 0;
  #looks = 0;
  readonly #warn: (notice: WorkerNotice) => void;
  readonly #keys = new DoubtfulKeys((found) => this.#warn({ type: "key", ...found }));
  readonly #turns = new Semaphore(MAX_CALLS);
  /** The loop that waits for the next change. */
  #asking: PromiseWithResolvers<IteratorResult<Change, undefined>> | null = null;

  constructor(
    id: PoolId,
    send: (message: FromAppWorker) => void,
    warn: (notice: WorkerNotice) => void = () => undefined,
  ) {
    this.id = id;
    this.#warn = warn;
    this.#send = send;
    this.#requests = new ThreadRequests((message) => {
      if (message.type === "request") send(message);
    });
  }

  get signal(): AbortSignal {
    return this.#stopping.signal;
  }

  readonly changes: AppWorkerOptions["changes"] = {
    [Symbol.asyncIterator]: () => ({ next: () => this.#next() }),
  };

  async read(consistency: "linearizable" | "local", ...queries: readonly Query[]): Promise<readonly Row[][]> {
    if (consistency !== "linearizable" && consistency !== "local")
      throw misuse('the first argument must be "local" or "linearizable", as in pool.read("local", sql)');
    const sql = this.#unexamined(queries);
    const trace = sql === null ? null : withLongStacks(() => new Error("read"));
    const lists = await this.#call<Row[][]>({ type: "read", consistency, queries });
    if (sql !== null) this.#lookForMisreading(sql, nearestPlace(trace), lists, missedInLists);
    return lists;
  }

  async write(key: string | null, ...queries: readonly Query[]): Promise<WorkerWritten> {
    if (Array.isArray(key) || (typeof key === "string" && (queries.length === 0 ? /\s/ : CHANGES_ROWS).test(key)))
      throw misuse("the first argument must be a key or null, as in pool.write(null, sql)");
    const sql = this.#unexamined(queries);
    // The line of the application is on the stack only now.
    const trace = typeof key === "string" || sql !== null ? withLongStacks(() => new Error("write")) : null;
    const written = await this.#call<WorkerWritten>({ type: "write", key, queries });
    if (sql !== null) this.#lookForMisreading(sql, nearestPlace(trace), written.value, missedInWrittenLists);
    if (typeof key !== "string") return written;
    // Values may differ in a retry, such as the time.
    const work = queries
      .map((query) => (typeof query === "string" ? query : query[0]))
      .join(";")
      .slice(0, MAX_LETTERS);
    const attempt = currentJob();
    const job = attempt && { id: attempt.id, values: sha256(inspect(queries)) };
    this.#keys.written(key, written.replayed, () => nearestPlace(trace), { work, attempt, job });
    return written;
  }

  async reach(lsn: number): Promise<void> {
    await this.#requests.send<null>({ type: "reach", lsn });
  }

  /**
   * Call it while the application's code is on the stack, so that the log can name its line. `callee`: the function that it has
   * called; default: it is the nearest code outside Hotspare.
   * @throws {HotspareError} HS_WRITE_MISUSE for what is no statement, HS_WRITE_DENIED for a value that SQLite must not get
   */
  check(queries: readonly Query[], callee?: Callee): void {
    for (const [at, query] of queries.entries()) {
      const before = queries[at - 1];
      const followsGap = typeof before === "string" && this.#missing.find(before, []) !== null;
      const first: unknown = Array.isArray(query) ? query[0] : query;
      if (typeof first === "string" && followsGap && !STATEMENT.test(first))
        throw misuse(`statement ${at + 1} is no SQL. ${WITH_VALUES}`);
      if (typeof query === "string") continue;
      if (typeof query === "function")
        throw misuse(
          "workers and jobs pass statements, and no function: complete([sql, value, …]), or pool.write(key, [sql, value, …]). To add a job, pass newJob(name, data)",
        );
      if (Array.isArray(query) && Array.isArray(query[0]))
        throw misuse(`statement ${at + 1} is a list of statements. Pass each as an argument: ...statements`);
      if (!Array.isArray(query) || typeof query[0] !== "string")
        throw misuse(`statement ${at + 1} is neither a text nor a list that begins with one. ${WITH_VALUES}`);
      const [sql, ...parameters] = query;
      if (isSecondStatement(sql, parameters[0]))
        throw misuse(`statement ${at + 1} has another statement as its value. Pass each as an argument: ...statements`);
      const reason = strayObject(sql, parameters);
      if (reason !== null) throw new HotspareError("HS_WRITE_DENIED", { reason });
    }
    for (const query of queries) this.#lookForValues(query, callee);
  }

  hear(message: Exclude<ToAppWorker, { type: "start" }>): void {
    switch (message.type) {
      case "changed":
        return this.#tell({ done: false, value: message.change });
      case "stop":
        this.#stopping.abort(new HotspareError("HS_NOT_PRIMARY", { pool: this.id }));
        return this.#tell({ done: true, value: undefined });
      default:
        return this.#requests.onResponse(message);
    }
  }

  async #next(): Promise<IteratorResult<Change, undefined>> {
    if (this.signal.aborted) return { done: true, value: undefined };
    if (this.#asking !== null)
      throw misuse("two loops read changes at the same time, and each would miss some: use one loop");
    this.#asking = Promise.withResolvers();
    this.#send({ type: "next" });
    return await this.#asking.promise;
  }

  #tell(result: IteratorResult<Change, undefined>): void {
    this.#asking?.resolve(result);
    this.#asking = null;
  }

  async #call<Value>(call: WorkerCall): Promise<Value> {
    const found = call.queries.length;
    if (found === 0 || found > MAX_QUERIES)
      throw misuse(`the call has ${found} statements; accepted are 1 to ${MAX_QUERIES}`);
    this.check(call.queries);
    // This process rebuilds the host's errors from messages, so their stacks lack the application's line.
    const trace = new Error("call");
    try {
      return await this.#turns.run(() => this.#requests.send<Value>(call));
    } catch (error) {
      if (error instanceof Error) error.stack = trace.stack?.replace(/^.*/, () => String(error)) ?? String(error);
      throw error;
    }
  }

  /** Returns the first statement; `null`: the code around it was examined often enough. */
  #unexamined([query]: readonly Query[]): string | null {
    const sql = typeof query === "string" ? query : query?.[0];
    const isNew = sql !== undefined && this.#reads.size < MAX_LOOKS && (this.#reads.get(sql) ?? 0) < LOOKS_PER_READ;
    return isNew ? sql : null;
  }

  #lookForMisreading(sql: string, place: string | null, lists: readonly Row[][], find: typeof missedInLists): void {
    const missed = place === null ? null : find(place, lists);
    // Only a row tells the names of the columns, so an empty result is examined again.
    const isOpen = place !== null && missed === null && lists[0]?.length === 0 && this.#emptyLooks < MAX_LOOKS;
    if (isOpen) this.#emptyLooks += 1;
    else this.#reads.set(sql, (this.#reads.get(sql) ?? 0) + 1);
    if (missed === null || this.#misread.has(missed.place)) return;
    this.#misread.add(missed.place);
    this.#warn({ type: "misread", ...missed });
  }

  /** Finds values that are missing, or were objects. It only warns, because programs may rely on both. */
  #lookForValues(query: Query, callee: Callee | undefined): void {
    const [sql, ...parameters] = typeof query === "string" ? [query] : query;
    const missing = this.#missing.find(sql, parameters);
    const reason = missing ?? findObjectText(sql, parameters);
    if (reason === null || this.#looks >= MAX_LOOKS) return;
    // The end of a job comes here a second time, when its line is no longer known.
    if (callee !== undefined) this.#early.add(sql);
    else if (this.#early.has(sql)) return;
    this.#looks += 1;
    const place = withLongStacks(() => placeOfCall(callee ? traceCall(callee) : null, new Error(reason)));
    const key = `${place} ${sql}`;
    // Hotspare's own statements store the errors of jobs, which may have such texts.
    if (this.#told.has(key) || (missing === null && place === null)) return;
    this.#told.add(key);
    this.#warn({ type: missing === null ? "object" : "missing", place, statement: sql.slice(0, MAX_LETTERS), reason });
  }
}

const WITH_VALUES = "A statement with values is a list: [sql, value, …]";

const misuse = (reason: string): HotspareError => new HotspareError("HS_WRITE_MISUSE", { reason });

/** A statement without any placeholder takes no value, so SQLite would refuse this anyway. */
const isSecondStatement = (sql: string, value: unknown): boolean =>
  typeof value === "string" && STATEMENT.test(value) && !/[?:@$]/.test(sql);
