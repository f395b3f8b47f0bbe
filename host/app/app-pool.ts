/**
 * The `Pool` that an application receives. It connects each call of the host's pool with its request: the write gets
 * the request's key, the read its consistency, and the answer the outcome of both.
 */
import { AsyncResource } from "node:async_hooks";
import type { IncomingMessage } from "node:http";
import type { FastifyBaseLogger, FastifyRequest } from "fastify";
import type { Clock } from "../../shared/clock.ts";
import { withTimeout } from "../../shared/deadline.ts";
import { HotspareError, isHotspareError } from "../../shared/errors.ts";
import type { Sha256 } from "../../shared/ids.ts";
import { nearestPlace, placeOfCall, traceCall, type CallTrace } from "../../shared/runtime/application-place.ts";
import { PoolCalls, type CallOptions } from "./calls/pool-calls.ts";
import type { Files } from "./files.ts";
import type { Consistency, PoolAccess, PoolEvent, Written } from "../commit/pool-access.ts";
import type { IdempotencyKey } from "../store/store.ts";
import type { Pool, ReadRun, Seen, WriteResult, WriteRun } from "./pool.ts";
import type { Db } from "../store/sqlite/db.ts";
import { scopedKey } from "./request-identity.ts";
import type { RequestScope } from "./request-scope.ts";
import { watchedFiles } from "./watched-files.ts";
import { CheckedDbs, type DbUse } from "./calls/checked-dbs.ts";
import { missedInRead, missedInWrite, type MissedValue } from "./calls/source/missed-value.ts";
import { LISTENER_FAILED, WRITE_REFUSED, type SlipLog } from "./calls/slip-log.ts";
import type { TraceBudget } from "./calls/trace-budget.ts";
import { originOf } from "../commit/write-origin.ts";

/** Request hash of a key that is given as text: such a key has only one request. */
const NO_REQUEST_HASH = "0".repeat(64) as Sha256;

const EVENTS: readonly PoolEvent[] = ["primary", "standby", "change"];
/** So long a write waits for the rest of its request's body. */
const REST_MS = 2000;

export class AppPool implements Pool {
  readonly #access: PoolAccess;
  readonly #log: FastifyBaseLogger;
  readonly #files: Files | null;
  readonly #scopes = new WeakMap<IncomingMessage, RequestScope>();
  /** `null`: Hotspare itself uses this pool, and no application. */
  readonly #watch: ApplicationWatch | null;
  #open = false;

  constructor(access: PoolAccess, log: FastifyBaseLogger, files: Files | null, watch: ApplicationWatch | null = null) {
    this.#access = access;
    this.#watch = watch;
    this.#log = log;
    this.#files = files === null || watch === null ? files : watchedFiles(files, watch.background, watch.slips.files);
    // For `const { write } = pool`.
    this.write = this.write.bind(this);
    this.read = this.read.bind(this);
    this.on = this.on.bind(this);
  }

  get id(): string {
    return this.#access.id;
  }

  get files(): Files {
    if (this.#files === null) throw misuse("to use files, add `fileTables` to the application's schema");
    return this.#files;
  }

  /** Allows the application to use the pool, after it has registered. */
  open(): void {
    this.#open = true;
  }

  /** Connects `scope` with the request's calls. */
  enter(request: FastifyRequest, scope: RequestScope): void {
    this.#scopes.set(request.raw, scope);
  }

  scopeOf(request: FastifyRequest): RequestScope | null {
    return this.#scopes.get(request.raw) ?? null;
  }

  write<T>(from: FastifyRequest | string | null, run: WriteRun<T>): Promise<WriteResult<T>>;
  write<T>(from: FastifyRequest | string, name: string, run: WriteRun<T>): Promise<WriteResult<T>>;
  write<T>(
    from: FastifyRequest | string | null,
    nameOrRun: string | WriteRun<T>,
    namedRun?: WriteRun<T>,
  ): Promise<WriteResult<T>> {
    if (this.#watch === null) return this.#write(from, nameOrRun, namedRun);
    const { slips } = this.#watch;
    const trace = traceCall(WRITE);
    const run = (): Promise<WriteResult<T>> => this.#write(from, nameOrRun, namedRun, trace);
    const outer = CheckedDbs.present;
    if (outer?.isWrite === true) {
      const nestedAt = placeOfCall(trace, null);
      slips.nested(nestedAt, outer.request);
      return this.#track("pool.write", from, () => afterOuter(outer).then(run), { nestedAt });
    }
    if (typeof nameOrRun === "function" && namedRun !== undefined && typeof namedRun !== "function")
      slips.surplus(placeOfCall(trace, null), PoolCalls.present?.request ?? null);
    if (from === null && PoolCalls.present?.mayRepeat === true)
      slips.keyless(placeOfCall(trace, null), PoolCalls.present.request);
    if (typeof nameOrRun === "string" && PoolCalls.present?.mayRepeat === true)
      slips.keyed("name", nameOrRun, () => placeOfCall(trace, null), PoolCalls.present.request);
    if (typeof from !== "string") return this.#track("pool.write", from, run, { trace });
    const [request, content] = [PoolCalls.present?.request ?? null, PoolCalls.present?.content ?? null];
    if (PoolCalls.present?.mayRepeat === true) slips.keyed("key", from, () => placeOfCall(trace, null), request);
    const handling = PoolCalls.present && new WeakRef(PoolCalls.present);
    const runWithKey = async (): Promise<WriteResult<T>> => {
      const written = await run();
      const use = { work: String(nameOrRun), request, content, handling };
      slips.keys.written(from, written.replayed, () => placeOfCall(trace, null), use);
      return written;
    };
    return this.#track("pool.write", from, runWithKey, { trace });
  }

  read<T>(from: FastifyRequest | "linearizable" | "local", run: ReadRun<T>): Promise<T> {
    const outer = CheckedDbs.present;
    if (this.#watch !== null && outer?.isWrite === true) {
      const nestedAt = placeOfCall(traceCall(READ), null);
      this.#watch.slips.nestedRead(nestedAt, outer.request);
      return this.#track("pool.read", from, () => this.#read(from, run, null), { nestedAt });
    }
    const trace = this.#watch?.reads.take() === true ? traceCall(READ) : null;
    return this.#track("pool.read", from, () => this.#read(from, run, trace), { trace });
  }

  on(event: PoolEvent, listener: () => void): () => void {
    if (!EVENTS.includes(event)) throw misuse(`pool.on knows ${EVENTS.join(", ")}, and no ${JSON.stringify(event)}`);
    // Otherwise the listener would see the async context of the request that commits.
    return this.#access.on(
      event,
      AsyncResource.bind(() => this.#call(event, listener)),
    );
  }

  checkpoint(reason: string): void {
    this.#checkOpen();
    this.#access.checkpoint(reason);
  }

  /** A call without a request belongs to the one whose handler makes it. */
  #track<T>(call: string, from: unknown, run: () => Promise<T>, options: CallOptions): Promise<T> {
    if (this.#watch === null) return run();
    const request = typeof from === "object" && from !== null ? (from as Partial<FastifyRequest>).raw : undefined;
    const own = request && this.#scopes.get(request)?.calls;
    return (own ?? PoolCalls.present ?? this.#watch.background).track(call, run, {
      ...options,
      isOwn: own !== undefined,
    });
  }

  async #write<T>(
    from: FastifyRequest | string | null,
    nameOrRun: string | WriteRun<T>,
    namedRun?: WriteRun<T>,
    trace: CallTrace | null = null,
  ): Promise<WriteResult<T>> {
    const name = typeof nameOrRun === "string" ? nameOrRun : null;
    const given = typeof nameOrRun === "function" ? nameOrRun : namedRun;
    if (typeof given !== "function") throw misuse(needsFunction("write"));
    if (typeof nameOrRun === "function" && typeof namedRun === "function")
      throw misuse("pool.write takes one function. Put all statements into it, so that they commit together");
    // With the two swapped, the name would be a key, and each later request would get the result of the first.
    if (typeof nameOrRun === "object" && nameOrRun !== null) throw misuse(REQUEST_FIRST);
    // Without its name, each write of a loop would count as a repetition of the first.
    if (typeof nameOrRun === "number" || typeof nameOrRun === "bigint")
      throw misuse("the name of a write is a text: pass String(id)");
    const scope = typeof from === "object" && from !== null ? this.scopeOf(from) : null;
    const run = this.#checked(given, {
      isWrite: true,
      trace,
      request: scope?.line ?? null,
      status: () => scope?.status,
      isOfHandler: scope?.isHandling ?? false,
    });
    this.#checkOpen();
    const { value, lsn, replayed } = await (from === null || typeof from === "string"
      ? this.#commit(PoolCalls.present, {
          key: from === null ? null : textKey(from, name),
          run,
          origin: originOf(given),
        })
      : this.#writeFor(this.#requireScope(from), name, run));
    const result = { value: JSON.parse(value) as T, lsn, replayed };
    this.#returned((place) => missedInWrite(place, result.value, String(given)), trace, from);
    return result;
  }

  async #read<T>(
    from: FastifyRequest | "linearizable" | "local",
    given: ReadRun<T>,
    trace: CallTrace | null,
  ): Promise<T> {
    if (typeof given !== "function") throw misuse(needsFunction("read"));
    const run = this.#checked(given, { isWrite: false, request: this.#lineOf(from) });
    this.#checkOpen();
    const result = await (typeof from === "string"
      ? this.#access.read(namedConsistency(from), (db) => run(db, this.#seen))
      : this.#readFor(this.#requireScope(from), run));
    this.#returned((place) => missedInRead(place, result, String(given)), trace, from);
    return result;
  }

  async #writeFor(scope: RequestScope, name: string | null, run: WriteRun<unknown>): Promise<Written> {
    const rest = scope.restOfBody;
    if (rest !== null && this.#watch !== null)
      await withTimeout(rest, undefined, { clock: this.#watch.clock, timeoutMs: REST_MS });
    const key = this.#claim(scope, name);
    let seen: number | null = null;
    try {
      const written = await this.#commit(scope.calls, {
        key,
        waitingBytes: scope.bodyBytes,
        origin: { request: scope.line },
        run: (db, commit) => {
          seen = commit.lsn - 1;
          return run(db, commit);
        },
      });
      scope.observeLsn(written.lsn);
      if (!written.replayed) this.#watch?.slips.files.written(scope.calls);
      return written;
    } catch (error) {
      scope.writeFailed(error);
      // A refusal is an answer from the state before it, and a session must not fall behind that state. LSNs of a batch
      // that was never committed do not count.
      if (seen !== null) scope.observeLsn(Math.min(seen, this.#access.lsn));
      throw error;
    }
  }

  /** The client of a request that fails its check must not find its write. */
  #commit(calls: PoolCalls | null, write: Parameters<PoolAccess["write"]>[0]): Promise<Written> {
    if (this.#watch === null || calls?.forgives !== true || calls.route === null) return this.#access.write(write);
    return calls.checksOver().then((hasOverlapped) => {
      if (hasOverlapped) this.#watch?.slips.overlapped(calls);
      return this.#access.write(write);
    });
  }

  /** Fastify drops an error of a hook that runs after the answer, so nobody would learn that the write is missing. */
  #claim(scope: RequestScope, name: string | null): IdempotencyKey | null {
    try {
      return scope.claimWrite(name);
    } catch (error) {
      if (scope.isAnswered && isHotspareError(error) && error.code === "HS_WRITE_MISUSE") {
        const reason = `${scope.line}: ${String(error.details["reason"])}, at ${nearestPlace(error)}`;
        this.#log.error({ reason }, WRITE_REFUSED);
      }
      throw error;
    }
  }

  async #readFor<T>(scope: RequestScope, run: ReadRun<T>): Promise<T> {
    try {
      return await this.#access.read(scope.consistency, (db) => {
        const seen = this.#seen;
        scope.observeLsn(seen.lsn);
        return run(db, seen);
      });
    } catch (error) {
      scope.recordError(error);
      throw error;
    }
  }

  #checked<Second, T>(given: (db: Db, second: Second) => T, use: DbUse): (db: Db, second: Second) => T {
    if (this.#watch === null) return given;
    const { databases, background } = this.#watch;
    // A batch runs in the async context of whoever began it. The function needs that of its caller, for its values and its failures.
    const caller = (PoolCalls.present ?? background).enter(() => new AsyncResource("hotspare"));
    return (db, second) => caller.runInAsyncScope(() => databases.run(given, db, second, use));
  }

  #returned(
    find: (place: string) => MissedValue | null,
    trace: CallTrace | null,
    from: FastifyRequest | string | null,
  ): void {
    if (this.#watch?.background.forgives === true) this.#watch.slips.returned(find, trace, this.#lineOf(from));
  }

  #lineOf(from: FastifyRequest | string | null | undefined): string | null {
    return (typeof from === "object" && from !== null ? this.scopeOf(from)?.line : null) ?? null;
  }

  get #seen(): Seen {
    const { lsn, logTimeMs, serving } = this.#access;
    return serving ? { lsn, logTimeMs } : { lsn };
  }

  #requireScope(request: FastifyRequest | null | undefined): RequestScope {
    if (request === null) throw misuse(`${OUTSIDE}: only a write takes null`);
    if (typeof request !== "object") {
      const found = request === undefined ? "undefined" : `a ${typeof request}`;
      throw misuse(
        `the first argument of a write or read must be a request of this server, or a string such as a key. It is ${found}`,
      );
    }
    const scope = this.scopeOf(request);
    if (scope === null)
      throw misuse("the first argument of a write or read must be a request of this server or a string");
    return scope;
  }

  #checkOpen(): void {
    if (!this.#open) throw misuse(REGISTERS);
  }

  /** Calls a listener of the application. Its failure must not end the commit that it reports. */
  #call(event: PoolEvent, listener: () => unknown): void {
    const failed = (err: unknown): void => this.#log.error({ err, event, place: nearestPlace(err) }, LISTENER_FAILED);
    try {
      const result = this.#watch === null ? PoolCalls.apart(listener) : this.#watch.background.enter(listener);
      // Otherwise each host that takes over would end with the same error.
      if (result instanceof Promise) result.catch(failed);
    } catch (error) {
      failed(error);
    }
  }
}

/** A write that another one's function begins is a commit of its own. It must not outlive the failure of that function. */
async function afterOuter(outer: DbUse): Promise<void> {
  await Promise.resolve();
  if (outer.isDone !== true)
    throw misuse("pool.write was called inside another write, which has failed. Pass `db` to the helper");
}

function textKey(text: string, name: string | null): IdempotencyKey {
  if (text === "") throw misuse("a key must not be empty");
  const key = scopedKey("text", [text], name);
  return { key, source: "client", requestHash: NO_REQUEST_HASH, firstSentLogTimeMs: null };
}

function namedConsistency(name: "linearizable" | "local"): Consistency {
  if (name !== "linearizable" && name !== "local") throw misuse(OUTSIDE);
  return { type: name };
}

const OUTSIDE = "a read outside a request must be linearizable or local";

const needsFunction = (call: string): string =>
  `the call needs a function after its first argument, as in pool.${call}(request, (db) => …)`;

const REQUEST_FIRST = 'the request comes first and a name is a text, as in pool.write(request, "name", (db) => …)';

const REGISTERS =
  'an application must not use the pool while it registers, nor in onReady. Let an entry of its schema write the rows with which it begins, and fill a cache in pool.on("primary", …)';

const misuse = (reason: string): HotspareError => new HotspareError("HS_WRITE_MISUSE", { reason });

/** The functions that the application calls, as the beginning of a trace. */
// oxlint-disable-next-line typescript/unbound-method -- nobody calls them
const { write: WRITE, read: READ } = AppPool.prototype;

/** What finds the mistakes of an application that uses the pool. Hotspare's own use needs none of it. */
interface ApplicationWatch {
  readonly clock: Clock;
  /** Calls outside of requests. */
  readonly background: PoolCalls;
  readonly reads: TraceBudget;
  readonly databases: CheckedDbs;
  readonly slips: SlipLog;
}
