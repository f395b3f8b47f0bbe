/** Runs the same statements on plain SQLite; the store must give the same results. */
import { DatabaseSync, type SQLInputValue } from "node:sqlite";
import { toSafeIntegers } from "../../../../host/store/sqlite/to-safe-integers.ts";
import { leavesIndexApart } from "../../../../host/store/sqlite/sqlite-errors.ts";
import type { PlannedWrite } from "./plan.ts";
import { RowReader } from "./row-reader.ts";
import { runWrite } from "./run-write.ts";
import type { Label } from "./sql-plan.ts";
import type { Db, Statement, Parameter, Row } from "../../../../host/store/sqlite/db.ts";

/** `null`: the write threw an error. */
type Answers = readonly string[] | null;

export class PlainCopy {
  readonly database = new DatabaseSync(":memory:");
  readonly rows = new RowReader(this.database);
  /** Set after a bug of SQLite for which the store undoes the whole write. */
  #isSpoiled = false;
  readonly #db: Db = { prepare: (text) => this.#prepare(text), exec: (text) => this.#exec(text) };

  get hasRealKeys(): boolean {
    return this.database.prepare(REAL_KEYS).get() !== undefined;
  }

  /** Returns why the entry fails, or `null`. */
  migrate(text: string): string | null {
    this.database.exec("pragma foreign_keys = off; begin");
    try {
      this.database.exec(text);
      this.database.exec("commit");
      return null;
    } catch (error) {
      if (this.database.isTransaction) this.database.exec("rollback");
      return (error as Error).message;
    } finally {
      this.database.exec("pragma foreign_keys = on");
      this.rows.forget();
    }
  }

  /** Returns the results of each write; `null` if it threw. A write that ends the transaction is undone completely. */
  batch(writes: readonly PlannedWrite[], without: ReadonlySet<Label>): readonly Answers[] {
    const culprits = new Set<PlannedWrite>();
    for (;;) {
      this.database.exec("begin");
      const answers = writes.map((write) => (culprits.has(write) ? null : this.#write(write, without, culprits)));
      if (this.database.isTransaction) {
        this.database.exec("commit");
        return answers;
      }
    }
  }

  #write(write: PlannedWrite, without: ReadonlySet<Label>, culprits: Set<PlannedWrite>): Answers {
    if (!this.database.isTransaction) return null;
    this.database.exec("savepoint w");
    let answers: Answers;
    this.#isSpoiled = false;
    try {
      const all = runWrite(this.#db, write, without);
      answers = this.#isSpoiled ? null : all;
    } catch {
      answers = null;
    }
    if (!this.database.isTransaction) culprits.add(write);
    else this.database.exec(answers === null ? "rollback to w; release w" : "release w");
    return answers;
  }

  /** Statements after the end of a transaction would be committed at once. */
  #demandTransaction(): void {
    if (!this.database.isTransaction) throw new Error("the transaction has ended");
  }

  #exec(text: string): void {
    this.#demandTransaction();
    this.#run(text, () => this.database.exec(text));
  }

  #run<T>(text: string, action: () => T): T {
    try {
      return action();
    } catch (error) {
      this.#isSpoiled ||= leavesIndexApart(error, text);
      throw error;
    }
  }

  #prepare(text: string): Statement {
    this.#demandTransaction();
    const statement = this.database.prepare(text);
    statement.setReadBigInts(true);
    return {
      get: (...parameters: readonly Parameter[]) =>
        toSafeIntegers(this.#run(text, () => statement.get(...parameters.map(bound))) as Row | undefined),
      all: (...parameters: readonly Parameter[]) =>
        this.#run(text, () => statement.all(...parameters.map(bound))).map((row) => toSafeIntegers(row as Row)),
      iterate: (...parameters: readonly Parameter[]) => {
        const first = this.#run(text, () => statement.get(...parameters.map(bound))) as Row | undefined;
        return (first === undefined ? [] : [toSafeIntegers(first)]).values();
      },
      run: (...parameters: readonly Parameter[]) => {
        const { changes, lastInsertRowid } = this.#run(text, () => statement.run(...parameters.map(bound)));
        return { changes: Number(changes), lastInsertRowid };
      },
    };
  }
}

const REAL_KEYS = `select 1 from pragma_table_list t, pragma_table_xinfo(t.name) c
  where t.type = 'table' and c.pk > 0 and (c.type like '%real%' or c.type like '%floa%' or c.type like '%doub%') limit 1`;

/** The store stores -0 as 0. */
const bound = (value: Parameter): SQLInputValue => (value === 0 ? 0 : value);
