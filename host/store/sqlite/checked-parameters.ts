/**
 * Checks the values that an application passes to a statement. `node:sqlite` takes any object in the first place for a
 * list of named values. It would find no names in a `Date`, and bind each further value to the column before its own.
 * In other places it refuses an object, but says neither what it found nor what to pass.
 */
import { isAnyArrayBuffer, isPromise } from "node:util/types";
import { isMarkedAsUntransferable } from "node:worker_threads";
import type { Parameter, Values } from "./db.ts";
import { placesIn } from "./sql-tokens.ts";

/** What to do instead, by the name of the class. */
const ADVICE: Readonly<Record<string, string>> = {
  Date: "Pass date.toISOString() or date.getTime()",
  Object:
    "Pass JSON.stringify(value), or one of its fields, such as row.id; named values are for places such as :name, in the first place",
  Array:
    "Pass JSON.stringify(value), or each of its values by itself with ...values and a ? for each. `in (?)` finds nothing in JSON: write `in (select value from json_each(?))`",
  ArrayBuffer: "Pass the Buffer itself: its `buffer` also holds the bytes of other Buffers",
  Promise: "Is an `await` missing? The function of a read or write cannot wait: get the value before it, or from `db`",
  undefined: "Pass null, or check that the property exists under this name",
};
const ACCEPTED =
  "Pass null, a number, a bigint, a text or bytes; named values are in a plain object in the first place";

/**
 * Returns the values as they are bound. Removes the sign of -0: a column without a type would keep it, but SQLite's
 * session ignores a change between 0 and -0. It would not be published, and the hosts' state hashes would differ.
 *
 * @throws {TypeError} with the code that `node:sqlite` has for it, if one is no value for SQLite
 */
export function checkedParameters(sql: string, values: Values): readonly Parameter[] {
  const parameters = values as readonly Parameter[];
  const first: unknown = parameters[0];
  if (!isObject(first)) return parameters.map(bound);
  if (!isNamedList(first, sql, parameters.length - 1)) throw wrongType(first, 1);
  return [boundList(first), ...parameters.slice(1).map((value, at) => bound(value, at + 1))];
}

/**
 * Says which value is an object that SQLite must not get; `null`: none. Values on their way to another process would lose
 * their class there, and look like something else.
 */
export function strayObject(sql: string, parameters: readonly Parameter[]): string | null {
  const isStray = (value: unknown, at: number): boolean =>
    isObject(value) && (at > 0 || !isNamedList(value, sql, parameters.length - 1));
  const at = parameters.findIndex(isStray);
  return at === -1 ? null : misplaced(parameters[at], at + 1);
}

const SQLITE_RANGE = 25;

/** Adds to "column index out of range", with which SQLite means a value without a place, and no column. */
export function explainExtraValues(error: unknown, sql: string): void {
  if (!(error instanceof Error) || !("errcode" in error) || error.errcode !== SQLITE_RANGE) return;
  const { values, names } = placesIn(sql);
  const [name] = names;
  const advice =
    name === undefined
      ? sql.split("?").length - 1 > values && /['"]/.test(sql)
        ? "A ? between quotes is no place"
        : "Pass one value for each of them"
      : /^\$\d+$/.test(name)
        ? `Write ${name.replace("$", "?")} for ${name}`
        : `Pass the value of ${name} in an object, as { ${name.slice(1)} }`;
  const { message } = error;
  error.message = `${message}: the statement got more values than it has places with ?, which are ${values}. ${advice}`;
  error.stack = error.stack?.replace(message, () => error.message) ?? "";
}

/** Returns the approximate size of the values, in bytes. */
export function sizeOfParameters(parameters: readonly Parameter[]): number {
  let bytes = 0;
  for (const value of parameters) bytes += isObject(value) ? sizeOfParameters(Object.values(value)) : sizeOf(value);
  return bytes;
}

function sizeOf(value: unknown): number {
  if (typeof value === "string") return value.length;
  return isBytes(value) ? value.byteLength : 8;
}

/** Returns whether SQLite would take the value for a list of named ones: any object but bytes, also a function. */
const isObject = (value: unknown): value is object =>
  typeof value === "function" || (typeof value === "object" && value !== null && !isBytes(value));

const isBytes = (value: unknown): value is ArrayBufferLike | ArrayBufferView =>
  ArrayBuffer.isView(value) || isAnyArrayBuffer(value);

/**
 * Also true of an object from another context (`node:vm`), of a row that a statement returned, and of Fastify's
 * `params` and `query`. An object that can name no place is meant as a value if the statement has a place for it beside the `others`.
 */
function isNamedList(value: object, sql: string, others: number): value is Readonly<Record<string, Parameter>> {
  if (typeof value === "function" || Array.isArray(value)) return false;
  const prototype = Object.getPrototypeOf(value) as object | null;
  const isPlain = prototype === null || Object.getPrototypeOf(prototype) === null;
  if (!isPlain || !sql.includes("?")) return isPlain;
  const { values, names } = placesIn(sql);
  // Other values fill ?1, ?2 from the first place on, so beside them keys such as 3 are ids of the application.
  const numbered = others === 0 ? /^\??\d+$/ : /^\?\d+$/;
  return values <= others || Object.keys(value).some((key) => names.length > 0 || numbered.test(key));
}

function boundList(list: Readonly<Record<string, Parameter>>): Parameter {
  let isClean = true;
  for (const [name, value] of Object.entries(list)) {
    if (!isValue(value)) throw wrongType(value, `\`${name}\``);
    isClean &&= !Object.is(value, -0);
  }
  const clean = isClean
    ? list
    : Object.fromEntries(Object.entries(list).map(([name, value]) => [name, value === 0 ? 0 : value]));
  return clean as unknown as Parameter;
}

function bound(value: Parameter, at: number): Parameter {
  if (!isValue(value)) throw wrongType(value, at + 1);
  return value === 0 ? 0 : value;
}

/** Whether SQLite takes it. Node.js also takes a boolean, for 0 or 1. */
const isValue = (value: unknown): boolean =>
  value !== undefined && typeof value !== "symbol" && !isObject(value) && !isPooled(value);

/** Node.js cuts all small Buffers from one block of memory, and marks that. The row would get other requests' data. */
const isPooled = (value: unknown): boolean => isAnyArrayBuffer(value) && isMarkedAsUntransferable(value);

const wrongType = (value: unknown, place: number | string): TypeError =>
  Object.assign(new TypeError(misplaced(value, place)), { code: "ERR_INVALID_ARG_TYPE" });

/** `place`: its number, or its name. */
function misplaced(value: unknown, place: number | string): string {
  if (isCommit(value))
    return `Value ${place} of an SQL statement is the commit. The function of a write or read gets (db, commit), and no values of yours: use your variable inside it, or commit.lsn`;
  const name = classOf(value);
  const what = name === "Object" ? "an object" : name === "undefined" ? name : `of the type ${name}`;
  return `Value ${place} of an SQL statement is ${what}. ${ADVICE[name] ?? ACCEPTED}`;
}

const isCommit = (value: unknown): boolean => isObject(value) && Object.keys(value).join() === "lsn,logTimeMs";

function classOf(value: unknown): string {
  if (value === undefined) return "undefined";
  if (typeof value === "symbol") return "Symbol";
  if (typeof value === "function") return "Function";
  if (isPromise(value)) return "Promise";
  const name: unknown = (value as { readonly constructor?: { readonly name?: unknown } }).constructor?.name;
  return typeof name === "string" && name !== "" ? name : "Object";
}

const OBJECT_TEXT = /\[object (?:Promise|Object)]/;
const MAX_SEARCHED = 1000;

const hasObjectText = (value: unknown): boolean =>
  typeof value === "string" && value.length < MAX_SEARCHED && OBJECT_TEXT.test(value);

/** Finds what JavaScript makes of an object or a promise in a text. Returns the reason for the log; `null`: neither the statement nor a value has such a text. */
export function findObjectText(sql: string, values: readonly unknown[]): string | null {
  const text = hasObjectText(sql) ? sql : values.find(hasObjectText);
  if (typeof text !== "string") return null;
  return text.includes("[object Promise]")
    ? "it has [object Promise]. Is an `await` missing?"
    : "it has [object Object]. Is a field or JSON.stringify missing?";
}
