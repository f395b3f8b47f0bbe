/** Many builds of SQLite take "text" for a string if no column has that name. A pool does not, so each use of such a definition would fail. */
import { DatabaseSync } from "node:sqlite";

interface Defined {
  readonly type: string;
  readonly name: string;
  readonly sql: string;
}

/** Returns the definitions with such strings in single quotes. SQLite corrects all of them when a column is renamed. */
export function withSingleQuotes<T extends Defined>(definitions: readonly T[]): readonly T[] {
  const database = new DatabaseSync(":memory:", { enableDoubleQuotedStringLiterals: true });
  const rename = "create table hs_probe (a); alter table hs_probe rename a to b";
  for (const sql of [...definitions.map((one) => one.sql), rename])
    try {
      database.exec(sql);
    } catch {
      // The check of that definition reports it.
    }
  const corrected = database.prepare("select sql from sqlite_schema where type = ? and name = ?");
  const result = definitions.map((one) => ({
    ...one,
    sql: String(corrected.get(one.type, one.name)?.["sql"] ?? one.sql),
  }));
  database.close();
  return result;
}
