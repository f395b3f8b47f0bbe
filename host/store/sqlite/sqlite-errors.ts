/**
 * Classifies errors of SQLite. A failed constraint is an error of the application. A damaged database file means
 * divergence: it is kept aside and restored. A failure of disk or memory says nothing about the state: the node stops.
 */

/** Primary result codes, see https://sqlite.org/rescode.html. */
const RESULT = {
  busy: 5,
  noMemory: 7,
  readOnly: 8,
  io: 10,
  corrupt: 11,
  full: 13,
  cannotOpen: 14,
  notADatabase: 26,
};

const LOCAL: ReadonlySet<number> = new Set([
  RESULT.busy,
  RESULT.noMemory,
  RESULT.readOnly,
  RESULT.io,
  RESULT.full,
  RESULT.cannotOpen,
]);
const CONSTRAINT = 19;
const WRONG_TYPE = 3091;
const CORRUPT_VTAB = 267;
const DAMAGE: ReadonlySet<number> = new Set([RESULT.corrupt, RESULT.notADatabase]);

/**
 * Returns whether the machine failed: disk full, I/O error, no memory, or a lock by another process. That says nothing
 * about the state.
 */
export const isLocalFailure = (error: unknown): boolean => LOCAL.has(resultOf(error));

/** Another connection holds the lock that was wanted. */
export const isLocked = (error: unknown): boolean => resultOf(error) === RESULT.busy;

/** The disk has no room. */
export const isFull = (error: unknown): boolean => resultOf(error) === RESULT.full;

/** Returns whether a constraint failed, which is an error of the application. */
export const isConstraint = (error: unknown): boolean => resultOf(error) === CONSTRAINT;

/** Returns whether the file is damaged or not a database. */
export const isDamage = (error: unknown): boolean => DAMAGE.has(resultOf(error)) && !isIndexApart(error);

/** Returns whether a full-text index does not match its table. An application can cause that, and then on every host. */
export const isIndexApart = (error: unknown): error is Error => codeOf(error) === CORRUPT_VTAB;

export const INDEX_APART =
  "a full-text index does not match its table, as after `replace` or without `rebuild`. Add a schema entry such as insert into search (search) values ('rebuild')";

/** Returns whether an integer beyond 2^53 was read as a number. */
export const isNumberOverflow = (error: unknown): boolean =>
  error instanceof Error && (error as Error & { code?: unknown }).code === "ERR_OUT_OF_RANGE";

/**
 * Returns whether an `or replace` in a strict table failed because of a value's type. SQLite (also 3.53) then keeps the
 * row that was to be replaced but loses its index entries, unless the savepoint around the statement is rolled back.
 */
export const leavesIndexApart = (error: unknown, sql: string): boolean =>
  codeOf(error) === WRONG_TYPE && /\breplace\b/i.test(sql);

/** Returns the name of a collation that the database needs and this connection lacks; `null`: it is another error. */
export const missingCollation = (error: unknown): string | null =>
  (error instanceof Error && /no such collation sequence: (.+)/.exec(error.message)?.[1]) || null;

/** Returns the primary result code, which is the low byte of an extended one; 0 if it is not an error of SQLite. */
const resultOf = (error: unknown): number => codeOf(error) & 0xff;

function codeOf(error: unknown): number {
  if (!(error instanceof Error)) return 0;
  const { errcode } = error as Error & { errcode?: unknown };
  return typeof errcode === "number" ? errcode : 0;
}
