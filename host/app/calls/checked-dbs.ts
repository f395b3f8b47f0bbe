/**
 * The database as a function of an application gets it. Reports values that a statement lacks: SQLite takes NULL for them,
 * which overwrites what was there.
 */
import { placeOfCall, traceCall } from "../../../shared/runtime/application-place.ts";
import { MissingValues } from "../../store/sqlite/missing-values.ts";
import type { Db, Parameter, Statement } from "../../store/sqlite/db.ts";
import type { SlipLog } from "./slip-log.ts";

type Run = (...parameters: readonly Parameter[]) => unknown;

/** So often a statement's calls are traced, which takes some microseconds: the application may mean it. */
const MAX_TRACES = 100;
const MAX_STATEMENTS = 1000;

export class CheckedDbs {
  readonly #missing = new MissingValues();
  readonly #slips: SlipLog;
  readonly #traces = new Map<string, number>();

  constructor(slips: SlipLog) {
    this.#slips = slips;
  }

  wrap(db: Db): Db {
    const exec = (sql: string, ...values: readonly unknown[]): void => {
      if (values.length > 0 && this.#missing.find(sql, []) !== null)
        throw new TypeError("db.exec takes no values, and would write NULL. Use db.prepare(sql).run(values)");
      db.exec(sql);
    };
    return { prepare: (sql) => this.#statement(sql, db.prepare(sql)), exec };
  }

  #statement(sql: string, statement: Statement): Statement {
    const get: Statement["get"] = (...parameters) => {
      const row = statement.get(...parameters);
      this.#look(sql, parameters, get);
      return row;
    };
    const all: Statement["all"] = (...parameters) => {
      const rows = statement.all(...parameters);
      this.#look(sql, parameters, all);
      return rows;
    };
    const iterate: Statement["iterate"] = (...parameters) => {
      const rows = statement.iterate(...parameters);
      this.#look(sql, parameters, iterate);
      return rows;
    };
    const run: Statement["run"] = (...parameters) => {
      const ran = statement.run(...parameters);
      this.#look(sql, parameters, run);
      return ran;
    };
    return { get, all, iterate, run };
  }

  /** Afterwards, because a wrong value is an error of its own. */
  #look(sql: string, parameters: readonly Parameter[], callee: Run): void {
    const missing = this.#missing.find(sql, parameters);
    if (missing === null) return;
    const traces = this.#traces.get(sql) ?? 0;
    if (traces >= MAX_TRACES || (traces === 0 && this.#traces.size >= MAX_STATEMENTS)) return;
    this.#traces.set(sql, traces + 1);
    this.#slips.missed(sql, missing, placeOfCall(traceCall(callee), null));
  }
}
