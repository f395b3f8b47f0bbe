/**
 * Gives the application a connection for the duration of one function. `db`, its statements and iterators throw after
 * the function has returned; otherwise they could write outside of every transaction.
 *
 * The authorizer refuses forbidden statements. If a write ends its transaction nevertheless (`INSERT OR ROLLBACK`),
 * every further call is refused, because it would be committed at once and never journalled.
 */
import type { StatementSync } from "node:sqlite";
import { HotspareError } from "../../shared/errors.ts";
import { withLongStacks } from "../../shared/runtime/application-place.ts";
import type { SqliteConnection } from "./sqlite/connection.ts";
import type { AuthorizerMode } from "./sqlite/authorizer.ts";
import { toSafeIntegers } from "./sqlite/to-safe-integers.ts";
import {
  INDEX_APART,
  isDamage,
  isIndexApart,
  isLocalFailure,
  isNumberOverflow,
  leavesIndexApart,
} from "./sqlite/sqlite-errors.ts";
import { bareSql } from "./sqlite/sql-tokens.ts";
import { checkedParameters, explainExtraValues, sizeOfParameters } from "./sqlite/checked-parameters.ts";
import { explainMissingName } from "./sqlite/explain-missing-name.ts";
import type { Db, Statement, Ran, Parameter, Row } from "./sqlite/db.ts";

export type DbAccess = "read" | "write";

const USED_LATE =
  "db or one of its statements was used after the function had returned. Call db.prepare in each function; the pool caches statements";

export class ScopedDb {
  readonly #connection: SqliteConnection;
  readonly #use: DbAccess;
  #valid = true;
  /** Closes the iterators that have not reached their end. */
  readonly #iterating = new Set<() => void>();
  /** Total size of all parameters, in bytes; an estimate of what a write adds. */
  parameterBytes = 0;
  /** A failure of the machine, even if the function caught it: the batch must not continue. */
  failure: unknown = null;
  /** An error that left an index without a row's entries, even if the function caught it: the whole write is undone. */
  spoiled: unknown = null;
  /** An error of a full-text index, even if the function caught it: only the end of the transaction surely undoes its work. */
  indexError: Error | null = null;

  constructor(connection: SqliteConnection, use: DbAccess) {
    this.#connection = connection;
    this.#use = use;
  }

  /** @throws what `run` throws; HS_WRITE_ASYNC if it returns a promise */
  run<T>(run: (db: Db) => T): T {
    const { authorizer } = this.#connection;
    const before = authorizer.mode;
    authorizer.mode = MODES[this.#use];
    try {
      const db: Db = { prepare: (sql) => this.#prepare(sql), exec: (sql) => this.#exec(sql) };
      return withLongStacks(() => refusePromise(run(db)));
    } finally {
      this.#invalidate();
      authorizer.mode = before;
    }
  }

  #prepare(sql: string): Statement {
    this.#perform(sql, () => {
      const statement = this.#connection.statements.borrow(sql);
      refuseSecondStatement(sql, statement.sourceSQL);
      this.#connection.statements.giveBack(sql, statement);
    });
    return {
      get: (...parameters) => this.#get(sql, checkedParameters(sql, parameters)),
      all: (...parameters) => this.#all(sql, checkedParameters(sql, parameters)),
      iterate: (...parameters) => this.#iterate(sql, checkedParameters(sql, parameters)),
      run: (...parameters) => this.#run(sql, checkedParameters(sql, parameters)),
    };
  }

  #exec(sql: string): void {
    this.#perform(sql, () => this.#connection.database.exec(sql));
  }

  #get(sql: string, parameters: readonly Parameter[]): Row | undefined {
    return this.#rows(sql, parameters, (statement) => statement.get(...parameters) as Row | undefined, toSafeIntegers);
  }

  #all(sql: string, parameters: readonly Parameter[]): Row[] {
    return this.#rows(
      sql,
      parameters,
      (statement) => statement.all(...parameters) as Row[],
      (rows) => {
        rows.forEach(toSafeIntegers);
        return rows;
      },
    );
  }

  #run(sql: string, parameters: readonly Parameter[]): Ran {
    return this.#withStatement(sql, parameters, (statement) => {
      // As a number, an id beyond 2^53 would fail the call after the statement has done its work.
      const { changes, lastInsertRowid } = wide(statement, () => statement.run(...parameters));
      const id = Number(lastInsertRowid);
      return { changes: Number(changes), lastInsertRowid: Number.isSafeInteger(id) ? id : lastInsertRowid };
    });
  }

  /**
   * Reads integers as numbers, which is fast. If one is beyond 2^53, the rows are read again as bigints and narrowed. A
   * statement that changes rows must not run twice, so its rows are read as bigints at once.
   */
  #rows<T>(
    sql: string,
    parameters: readonly Parameter[],
    fetch: (statement: StatementSync) => T,
    narrow: (wide: T) => T,
  ): T {
    return this.#withStatement(sql, parameters, (statement) => {
      if (/\breturning\b/i.test(sql)) return narrow(wide(statement, fetch));
      try {
        return fetch(statement);
      } catch (error) {
        if (!isNumberOverflow(error)) throw error;
        return narrow(wide(statement, fetch));
      }
    });
  }

  #iterate(sql: string, parameters: readonly Parameter[]): IterableIterator<Row> {
    const { statements } = this.#connection;
    const statement = this.#perform(sql, () => statements.borrow(sql));
    this.#count(parameters);
    statement.setReadBigInts(true);
    const rows = this.#perform(sql, () => statement.iterate(...parameters));
    const finish = (): void => {
      if (!this.#iterating.delete(finish)) return;
      rows.return?.();
      statement.setReadBigInts(false);
      statements.giveBack(sql, statement);
    };
    this.#iterating.add(finish);
    const iterator: IterableIterator<Row> = {
      next: () => {
        const step = this.#perform(sql, () => rows.next());
        if (!step.done) return { done: false, value: toSafeIntegers(step.value as Row) };
        finish();
        return { done: true, value: undefined };
      },
      return: () => {
        finish();
        return { done: true, value: undefined };
      },
      [Symbol.iterator]: () => iterator,
    };
    return iterator;
  }

  #withStatement<T>(sql: string, parameters: readonly Parameter[], action: (statement: StatementSync) => T): T {
    this.#count(parameters);
    return this.#perform(sql, () => {
      const statement = this.#connection.statements.borrow(sql);
      const result = action(statement);
      this.#connection.statements.giveBack(sql, statement);
      return result;
    });
  }

  #perform<T>(sql: string, action: () => T): T {
    if (!this.#valid) throw withLongStacks(() => new HotspareError("HS_WRITE_MISUSE", { reason: USED_LATE }));
    if (this.#use === "write" && !this.#connection.database.isTransaction) throw transactionEndedError();
    this.#connection.authorizer.refusal = null;
    try {
      return action();
    } catch (error) {
      if (leavesIndexApart(error, sql)) this.spoiled = error;
      throw this.#explain(error, sql);
    }
  }

  #explain(error: unknown, sql: string): unknown {
    explainExtraValues(error, sql);
    if (isLocalFailure(error) || isDamage(error)) this.failure = error;
    if (isIndexApart(error)) {
      // SQLite's own words suggest a damaged disk.
      error.message = `${INDEX_APART}. SQLite says: ${error.message}`;
      this.indexError = error;
    }
    const reason = this.#connection.authorizer.refusal;
    if (reason !== null) return new HotspareError("HS_WRITE_DENIED", { reason }, { cause: error });
    explainMissingName(error, sql, this.#connection.database);
    return error;
  }

  #count(parameters: readonly Parameter[]): void {
    this.parameterBytes += sizeOfParameters(parameters);
  }

  #invalidate(): void {
    this.#valid = false;
    for (const finish of this.#iterating) finish();
  }
}

/** Returns the error for a write that has ended its transaction. */
export const transactionEndedError = (): HotspareError =>
  new HotspareError("HS_WRITE_DENIED", {
    reason: "a conflict with OR ROLLBACK ended the transaction; use OR ABORT and throw",
  });

const MODES: Record<DbAccess, AuthorizerMode> = { read: { type: "read" }, write: { type: "write" } };

function wide<T>(statement: StatementSync, fetch: (statement: StatementSync) => T): T {
  statement.setReadBigInts(true);
  try {
    return fetch(statement);
  } finally {
    statement.setReadBigInts(false);
  }
}

/** Refuses a text with several statements, because SQLite would compile the first and ignore the rest. */
function refuseSecondStatement(sql: string, compiled: string): void {
  if (sql.length === compiled.length) return;
  const rest = bareSql(sql.slice(compiled.length)).replaceAll(";", "");
  if (rest !== "")
    throw new HotspareError("HS_WRITE_MISUSE", {
      reason: "prepare takes one statement; exec takes many. In a job, pass each statement as an argument",
    });
}

function refusePromise<T>(value: T): T {
  if (!isThenable(value)) return value;
  // Prevents an unhandled rejection: the promise fails because its db is closed.
  void Promise.resolve(value).catch(() => undefined);
  throw new HotspareError("HS_WRITE_ASYNC");
}

export const isThenable = (value: unknown): value is PromiseLike<unknown> =>
  ((typeof value === "object" && value !== null) || typeof value === "function") &&
  typeof (value as { then?: unknown }).then === "function";
