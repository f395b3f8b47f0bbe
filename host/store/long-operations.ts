/**
 * Finds operations that may take long: an index, or a statement over all rows, takes as long as the state is large. A
 * process of its own runs these (`schema-process.ts`).
 */
import type { Head } from "../../shared/formats/journal/head.ts";
import type { Operation } from "../../shared/formats/journal/record.ts";
import { CREATE_STAGED } from "./operations/staged-changes.ts";
import { OWN_STATEMENTS } from "./run-operations.ts";
import type { Store } from "./store.ts";

/** Statements that can write any number of rows. Triggers with such a line are rare enough to count, too. */
const WRITES_ROWS = /(?:^|;|\*\/)\s*(?:update|delete|with)\b|\btable\s+\S+\s+as\b/im;
const INSERTS = /(?:^|;|\*\/)\s*(?:insert|replace)\b/im;
/** With these words a short text can insert much. */
const MULTIPLIES = /\b(?:select|zeroblob|randomblob|printf|format)\b/i;
const MAX_BRIEF_CHARACTERS = 65_536;

/** A few rows that the text spells out, such as default settings, cost as much as an ordinary write. */
const makesManyRows = (sql: string): boolean =>
  WRITES_ROWS.test(sql) || (INSERTS.test(sql) && (MULTIPLIES.test(sql) || sql.length > MAX_BRIEF_CHARACTERS));

/** `head`: the state before the operations. Without commits there are no rows, so definitions are brief. */
export const mayTakeLong = (operations: readonly Operation[], head: Head | null): boolean =>
  operations.some((operation) => {
    if (operation.type === "staged") return true;
    // Only Hotspare's own statements have parameters.
    if (operation.type !== "sql" || operation.parameters.length > 0 || isOwn(operation.sql)) return false;
    return (head?.lsn ?? 0) > 0 || makesManyRows(operation.sql);
  });

/** These words make far more rows or bytes than a text spells out. A comma behind `from` may be a join. */
const GENERATES = /\b(?:with|join|zeroblob|randomblob|printf|format)\b|\bfrom\b[^;]*,/i;
/** Each query may double the rows. */
const MAX_QUERIES = 8;

/** For a state without any table. There the text shows all rows, views and triggers that a statement can meet. */
export function isBriefFromNothing(operations: readonly Operation[]): boolean {
  if (operations.some(({ type }) => type === "staged")) return false;
  const sql = operations.flatMap((one) => (one.type === "sql" && !isOwn(one.sql) ? [one.sql] : [])).join(";");
  if (sql.length > MAX_BRIEF_CHARACTERS) return false;
  return !GENERATES.test(sql) && (sql.match(/\bselect\b/gi)?.length ?? 0) <= MAX_QUERIES;
}

export const isNewState = ({ schema, head }: Pick<Store, "schema" | "head">): boolean =>
  schema.length === 0 && (head?.lsn ?? 0) === 0;

const isOwn = (sql: string): boolean => sql === CREATE_STAGED.sql || OWN_STATEMENTS.has(sql);
