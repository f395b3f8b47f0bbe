/** Logs a statement of a worker or job that uses bytes or a whole number for a text column. Only the host knows the columns. */
import type { Log } from "../../../shared/log.ts";
import { NO_TEXT } from "../calls/slip-log.ts";
import type { Db } from "../../store/sqlite/db.ts";
import { TextColumns } from "../../store/sqlite/text-columns.ts";
import type { Query } from "../app-worker.ts";

const MAX_LETTERS = 120;

export class WorkerTexts {
  readonly #textColumns = new TextColumns();
  /** `TextColumns` looks at a limited number of statements, which limits this, too. */
  readonly #told = new Set<string>();
  readonly #log: Pick<Log, "warn">;

  constructor(log: Pick<Log, "warn">) {
    this.#log = log;
  }

  /** Call it after the statement has run. */
  look(query: Query, db: Db): void {
    if (typeof query === "string" || this.#told.has(query[0])) return;
    const [sql, ...parameters] = query;
    const found = this.#textColumns.find(sql, parameters, db);
    if (found === null) return;
    this.#told.add(sql);
    this.#log.warn({ reason: `in \`${sql.slice(0, MAX_LETTERS)}\` of a job or worker ${found}` }, NO_TEXT);
  }
}
