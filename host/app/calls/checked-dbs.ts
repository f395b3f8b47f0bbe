/**
 * The database as a function of an application gets it. Reports values that a statement lacks: SQLite takes NULL for them,
 * which overwrites what was there. Makes a function fail whose statements fail or wait in a promise.
 */
import { isGeneratorFunction } from "node:util/types";
import { isThenable } from "../../store/scoped-db.ts";
import { HotspareError, isHotspareError } from "../../../shared/errors.ts";
import { placeOfCall, traceCall, type CallTrace } from "../../../shared/runtime/application-place.ts";
import { findObjectText } from "../../store/sqlite/checked-parameters.ts";
import { MissingValues } from "../../store/sqlite/missing-values.ts";
import { TextColumns } from "../../store/sqlite/text-columns.ts";
import type { Db, Row, Statement, Values } from "../../store/sqlite/db.ts";
import { findingDroppedJobs, isChangeList } from "./dropped-jobs.ts";
import { InnerPromises } from "./inner-promises.ts";
import { findLostPart } from "./responses/lost-parts.ts";
import type { SlipLog } from "./slip-log.ts";
import { dropsStatement } from "./source/source-text.ts";
import { noteError } from "./unhandled-failures.ts";

export interface DbUse {
  /** The call of `pool.write`. */
  readonly trace?: CallTrace | null;
  readonly isWrite: boolean;
  /** Method and path; `null`: the call has no request. */
  readonly request: string | null;
  /** The status that the response to that request has at present. */
  readonly status?: () => number | undefined;
  /** Whether the handler of that request makes the call. Hooks and error handlers record refusals on purpose. */
  readonly isOfHandler?: boolean;
  /** Whether the last run of the function has returned a value. */
  isDone?: boolean;
}

/** One run of an application's function. */
interface Call {
  readonly given: (...values: never[]) => unknown;
  readonly request: string | null;
  readonly isWrite: boolean;
  /** Whether the function, or its handler before it, has given the response the status of an error. */
  readonly hasRefused: () => boolean;
  isOver: boolean;
  hasUsedDb: boolean;
  /** Whether a statement of it may have inserted a row. */
  hasInserted: boolean;
  /** Whether a statement of it has changed a row while the response had no such status. */
  hasChanged: boolean;
  /** Statements that it has prepared and not run; `null`: its text shows none that it drops. */
  readonly unused: Set<Unrun> | null;
  /** Iterators over its changes that nobody has asked for a row. Such a change has not run. */
  unasked: Set<Unrun> | null;
  /** Whether the log has an error of its promises. */
  isTold: boolean;
  /** `null`: there is no reason to watch them. */
  promises: InnerPromises | null;
}

/** A statement that has not run so far. */
interface Unrun {
  readonly sql: string;
  readonly trace: CallTrace;
}

/** So often a statement's calls are traced, which takes some microseconds: the application may mean it. */
const MAX_TRACES = 100;
const MAX_STATEMENTS = 1000;
/** The text of a function that may leave statements to a promise has the first, and later the second. */
const DEFERS = /\basync\b|\.then\(/;
const LAST_ROWID = /last_insert_rowid/i;
const INSERTS = /\b(?:insert|replace)\b/i;
const CHANGES = /^\s*(?:insert|replace|update|delete)\b/i;
/** Applications record such refusals on purpose, as failed logins or for a rate limit. */
const COUNTED: ReadonlySet<number | undefined> = new Set([401, 403, 429]);
const SELECTS = /^\s*select\b/i;
const UPSERTS = /\bdo\s+update\b/i;
const USES_DB = /\bdb\b|\.(?:prepare|exec|run|get|all|iterate)\(/;
const FIRST_PARAMETER = /^(?:[\w\s]*\(\s*)?(\w+)/;

/** Returns whether the text of a function uses the database, or passes it on, behind that position. */
function usesDb(source: string, at: number): boolean {
  const [rest, name = "db"] = [source.slice(at), FIRST_PARAMETER.exec(source)?.[1]];
  // An inner function may have a parameter of the same name, so only calls count.
  return USES_DB.test(rest) || new RegExp(`(?<!async|function)(?<=[\\w)])\\(${name}[,)]`).test(rest);
}

/** People call the methods that they know from `sqlite3`, `better-sqlite3` or `pg`. */
function explainOtherLibrary(error: unknown): void {
  if (!(error instanceof TypeError)) return;
  const [, method] = /^db\.(run|all|get|query|execute|transaction) is not a function$/.exec(error.message) ?? [];
  if (/\.iterate\(\.\.\.\)\.\w+ is not a function$/.test(error.message))
    error.message += ". Call .all() in place of .iterate(), or use a `for` loop";
  else if (method === "transaction") error.message += ". Each pool.write is one transaction already";
  else if (method !== undefined) error.message += ". Write db.prepare(sql).run(values), or .all or .get for rows";
}

export class CheckedDbs {
  /** The function that runs at present; `null`: none. */
  static present: DbUse | null = null;
  readonly #missing = new MissingValues();
  readonly #textColumns = new TextColumns();
  readonly #slips: SlipLog;
  /** By slip, and then by statement or reason, so that a frequent slip hides no other one. */
  readonly #traces = new Map<keyof SlipLog, Map<string, number>>();
  /** The texts of functions whose `db` was used after their end, as by a helper that their text does not show. */
  readonly #late = new Set<string>();
  /** By the text of a write's function: whether it prepares a statement and drops it. */
  readonly #drops = new Map<string, boolean>();
  readonly #isOfUser: boolean;

  constructor(slips: SlipLog, isOfUser: boolean) {
    this.#isOfUser = isOfUser;
    this.#slips = slips;
  }

  /**
   * Calls the function of a write or read.
   * @throws what it throws, also inside an async function; HS_WRITE_ASYNC, HS_WRITE_MISUSE if it leaves statements undone
   */
  run<Second, Value>(given: (db: Db, second: Second) => Value, db: Db, second: Second, use: DbUse): Value {
    const isRefused = (): boolean => (use.status?.() ?? 0) >= 400;
    const status = use.status?.() ?? 0;
    const wasRefused = isRefused() && (use.isOfHandler !== true || status >= 500 || COUNTED.has(status));
    const call: Call = {
      given,
      request: use.request,
      isWrite: use.isWrite,
      hasRefused: () => !wasRefused && isRefused(),
      isOver: false,
      hasUsedDb: false,
      hasInserted: false,
      hasChanged: false,
      unused: use.isWrite && this.#isOfUser && this.#dropsStatement(String(given)) ? new Set() : null,
      unasked: null,
      isTold: false,
      promises: null,
    };
    if (this.#isSuspect(given, use.isWrite)) call.promises = new InnerPromises(true);
    else if (use.isWrite && this.#isOfUser) call.promises = new InnerPromises(false);
    let value: Value;
    let failure: { readonly error: unknown } | null = null;
    const outer = CheckedDbs.present;
    CheckedDbs.present = use;
    use.isDone = false;
    try {
      const run = (): Value => given(this.#wrap(db, call), second);
      value = use.isWrite ? findingDroppedJobs(run) : run();
    } catch (error) {
      explainOtherLibrary(error);
      throw error;
    } finally {
      CheckedDbs.present = outer;
      call.isOver = true;
      failure =
        call.promises?.end((error) => {
          if (error !== failure?.error && !isHotspareError(error)) this.#tell(call, error);
        }) ?? null;
    }
    // The store has a better error for a promise that is returned.
    if (failure !== null && !(value instanceof Promise)) throw failure.error;
    if (isGeneratorFunction(given)) refuseGenerator();
    const { toJSON } = (value ?? {}) as { readonly toJSON?: unknown };
    if (toJSON === refuseStatement) refuseStatement();
    if (toJSON === refuseIterator) refuseIterator();
    if (use.trace && typeof value === "function") this.#slips.uncalled(placeOfCall(use.trace, null), use.request);
    const lost = use.trace && use.isWrite ? findLostPart(value)?.value : undefined;
    if (use.trace && (lost instanceof Map || lost instanceof Set))
      this.#slips.emptied(lost, placeOfCall(use.trace, null), use.request);
    if (use.trace && use.isWrite && value instanceof Error)
      this.#slips.returnedError(placeOfCall(use.trace, null), use.request);
    // The store undoes a write that returns a reply.
    if (use.trace && call.hasChanged && call.hasRefused() && !COUNTED.has(use.status?.()) && !isThenable(value))
      this.#slips.refusedAfterChange(placeOfCall(use.trace, null), use.request);
    if (use.trace && use.isWrite && (call.unused ?? call.unasked) !== null) this.#lookForDropped(call, use.trace);
    if (use.trace && use.isWrite && !call.hasUsedDb && isSql(value))
      this.#slips.returnedSql(placeOfCall(use.trace, null), use.request);
    use.isDone = !(value instanceof Promise);
    return value;
  }

  /** A loop over an empty list leaves its statement unused, too, so the text of the function decides. */
  #dropsStatement(source: string): boolean {
    if (this.#drops.size >= MAX_STATEMENTS) return this.#drops.get(source) ?? false;
    return this.#drops.getOrInsertComputed(source, dropsStatement);
  }

  /** The log names the write if several statements are unused, because one of them may belong to an empty loop. */
  #lookForDropped({ request, unused, unasked }: Call, ofWrite: CallTrace): void {
    const [first, second] = (unasked?.size ? unasked : unused) ?? [];
    if (first === undefined) return;
    const { trace, sql } = second === undefined ? first : { trace: ofWrite, sql: null };
    this.#slips.unrun(placeOfCall(trace, null), request, sql);
  }

  #isSuspect(given: Call["given"], isWrite: boolean): boolean {
    if (!isWrite && this.#late.size === 0) return false;
    const source = String(given);
    const at = isWrite ? source.search(DEFERS) : -1;
    return (at !== -1 && usesDb(source, at)) || (this.#late.size > 0 && this.#late.has(source));
  }

  #wrap(db: Db, call: Call): Db {
    const exec = (sql: string, ...values: readonly unknown[]): void =>
      this.#guard(call, () => {
        requireText(sql, "exec");
        if (values.length > 0 && this.#missing.find(sql, []) !== null)
          throw new TypeError("db.exec takes no values, and would write NULL. Use db.prepare(sql).run(values)");
        call.hasUsedDb = true;
        db.exec(sql);
        call.hasInserted = true;
        if (this.#isOfUser) this.#lookForObjects(sql, [], exec);
        // Scripts are often long, and seldom have a place for a value.
        if (/[?:@$]/.test(sql)) this.#look(sql, [], exec);
        else if (this.#isOfUser) this.#lookForQuery("exec", sql, call, exec);
      });
    const prepare = (sql: string, ...values: readonly unknown[]): Statement =>
      this.#guard(call, () => {
        requireText(sql, "prepare");
        if (areValues(values) && this.#missing.find(sql, []) !== null)
          throw new TypeError("db.prepare takes no values, and runs nothing. Use db.prepare(sql).run(values)");
        return this.#statement(sql, db, call, prepare);
      });
    return { prepare, exec };
  }

  #statement(sql: string, db: Db, call: Call, prepare: Db["prepare"]): Statement {
    const statement = db.prepare(sql);
    call.hasUsedDb = true;
    const unrun = call.unused === null ? null : { sql, trace: traceCall(prepare) };
    if (unrun !== null) call.unused?.add(unrun);
    const checked = <Result>(run: (...parameters: Values) => Result, dropsRows = false) => {
      const callee = (...parameters: Values): Result => {
        if (unrun !== null) call.unused?.delete(unrun);
        const result = this.#guard(call, () => run(...parameters));
        this.#look(sql, parameters, callee);
        if (this.#isOfUser) this.#lookForObjects(sql, parameters, callee);
        if (this.#isOfUser) this.#lookForNoText(this.#textColumns.find(sql, parameters, db), callee);
        if (dropsRows && this.#isOfUser && call.isWrite) this.#lookForQuery("run", sql, call, callee);
        if (this.#isOfUser && call.hasRefused()) this.#lookForChange(sql, call, callee);
        else if (this.#isOfUser && call.isWrite) call.hasChanged ||= CHANGES.test(sql) && showsChange(result);
        if (!call.hasInserted) this.#lookForRowid(sql, call, callee);
        return result;
      };
      return callee;
    };
    const iterate: Statement["iterate"] = checked((...parameters) =>
      this.#rows(statement.iterate(...parameters), sql, call, iterate),
    );
    const made = {
      get: checked((...parameters) => statement.get(...parameters)),
      all: checked((...parameters) => statement.all(...parameters)),
      iterate,
      run: checked((...parameters) => this.#watched(statement.run(...parameters), sql, call), true),
      toJSON: refuseStatement,
    };
    return made;
  }

  /** After an insert that has added no row, SQLite returns the id of an earlier one, perhaps of another table. */
  #watched(result: ReturnType<Statement["run"]>, sql: string, call: Call): ReturnType<Statement["run"]> {
    if (!this.#isOfUser) return result;
    const isUpsert = UPSERTS.test(sql);
    if (!isUpsert && result.changes > 0) return result;
    const source = String(call.given);
    if (!source.includes("lastInsertRowid") || (!isUpsert && source.includes("changes"))) return result;
    const get = (): number | bigint => {
      if (!call.isOver && this.#mayTrace("doubtfulId", sql))
        this.#slips.doubtfulId(sql, placeOfCall(traceCall(get), null), call.request);
      return result.lastInsertRowid;
    };
    const set = (value: unknown): void => void Reflect.set(result, "lastInsertRowid", value);
    return Object.defineProperty({ ...result }, "lastInsertRowid", { get, set });
  }

  #rows(rows: IterableIterator<Row>, sql: string, call: Call, iterate: Statement["iterate"]): IterableIterator<Row> {
    // The statement runs only if somebody asks for a row.
    const unrun = CHANGES.test(sql) ? { sql, trace: traceCall(iterate) } : null;
    if (unrun !== null) (call.unasked ??= new Set()).add(unrun);
    const next = (): IteratorResult<Row> => {
      if (unrun !== null) call.unasked?.delete(unrun);
      return this.#guard(call, () => rows.next());
    };
    const made = {
      return: () => rows.return?.() ?? { done: true as const, value: undefined },
      next,
      [Symbol.iterator]: (): IterableIterator<Row> => made,
      toJSON: refuseIterator,
    };
    return made;
  }

  /** An error may end in a promise at which nobody looks. */
  #guard<Result>(call: Call, action: () => Result): Result {
    try {
      return action();
    } catch (error) {
      if (!call.isOver) (call.promises ??= new InnerPromises(false)).failed(error);
      // If another write or read is running, the application has reused a statement, and no async function is at fault.
      else if (CheckedDbs.present === null && this.#late.size < MAX_STATEMENTS) this.#late.add(String(call.given));
      if (call.isOver) noteError(error, { unhandled: () => this.#tell(call, error), handled: () => undefined });
      throw error;
    }
  }

  #tell(call: Call, error: unknown): void {
    if (!call.isTold) this.#slips.inside(error, call.request);
    call.isTold = true;
  }

  /** All writes share a connection with Hotspare's own statements, so the last id is known only inside one function. */
  #lookForRowid(sql: string, call: Call, callee: (...args: never[]) => unknown): void {
    if (LAST_ROWID.test(sql)) this.#slips.staleRowid(placeOfCall(traceCall(callee), null));
    call.hasInserted = INSERTS.test(sql);
  }

  #lookForObjects(sql: string, parameters: Values, callee: (...args: never[]) => unknown): void {
    const reason = findObjectText(sql, parameters);
    // Clients may send such texts for ever.
    if (reason === null || !this.#mayTrace("objectText", reason)) return;
    this.#slips.objectText(reason, placeOfCall(traceCall(callee), null));
  }

  #lookForQuery(method: "run" | "exec", sql: string, call: Call, callee: (...args: never[]) => unknown): void {
    if (!SELECTS.test(sql) || !this.#mayTrace("unreadRows", sql)) return;
    this.#slips.unreadRows(method, sql, placeOfCall(traceCall(callee), null), call.request);
  }

  #lookForChange(sql: string, call: Call, callee: (...args: never[]) => unknown): void {
    if (!CHANGES.test(sql) || !this.#mayTrace("changedAfterRefusal", sql)) return;
    this.#slips.changedAfterRefusal(placeOfCall(traceCall(callee), null), call.request);
  }

  #lookForNoText(reason: string | null, callee: (...args: never[]) => unknown): void {
    if (reason === null || !this.#mayTrace("noText", reason)) return;
    this.#slips.noText(reason, placeOfCall(traceCall(callee), null));
  }

  /** Afterwards, because a wrong value is an error of its own. */
  #look(sql: string, parameters: Values, callee: (...args: never[]) => unknown): void {
    const missing = this.#missing.find(sql, parameters);
    if (missing === null || !this.#mayTrace("missed", sql)) return;
    this.#slips.missed(sql, missing, placeOfCall(traceCall(callee), null));
  }

  #mayTrace(slip: keyof SlipLog, what: string): boolean {
    const counts = this.#traces.getOrInsertComputed(slip, () => new Map());
    const count = counts.get(what) ?? 0;
    if (count >= MAX_TRACES || (count === 0 && counts.size >= MAX_STATEMENTS)) return false;
    counts.set(what, count + 1);
    return true;
  }
}

/** Returns whether the result of a change counts or lists a row. */
const showsChange = (result: unknown): boolean =>
  Array.isArray(result) ? result.length > 0 : result !== undefined && (result as { changes?: unknown }).changes !== 0;

/** JSON would make `{}` of a statement or an iterator, and hide that nothing has run. */
function refuseStatement(): never {
  const reason = "the function returned a statement that has not run. Call .run(), .get() or .all() on it";
  throw new HotspareError("HS_WRITE_MISUSE", { reason });
}

function refuseIterator(): never {
  const reason = "the function returned an iterator, which ends with it. Call .all() in place of .iterate()";
  throw new HotspareError("HS_WRITE_MISUSE", { reason });
}

function refuseGenerator(): never {
  const reason = "the function is a generator, so none of its statements has run. Remove the * after `function`";
  throw new HotspareError("HS_WRITE_MISUSE", { reason });
}

function requireText(sql: unknown, method: keyof Db): void {
  if (typeof sql === "string") return;
  const found = Array.isArray(sql) && "raw" in sql ? "a tagged template" : `a value of type ${typeof sql}`;
  throw new TypeError(`db.${method} got ${found}, but takes SQL as a text. Use db.prepare("… where id = ?").run(id)`);
}

/** An object of options, as node:sqlite takes it, is no value. Nor are the index and the list that `texts.map(db.prepare)` passes. */
const areValues = ([first, second]: readonly unknown[]): boolean =>
  Array.isArray(first) || (first !== undefined && typeof first !== "object" && !Array.isArray(second));

/** A text, a statement as jobs write it, or a list of those. */
const isSql = (value: unknown): boolean =>
  [[value], value, Array.isArray(value) ? value[0] : null].some((list) => isChangeList(list));
