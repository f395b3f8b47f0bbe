/**
 * Finds statements of `newJob` that an application drops, because it takes the function for `addJob`. Their jobs would never
 * exist. This is only a warning: a program may make a statement, and then decide against it. Also finds other
 * statements that a job returns or writes in place of passing them to `complete`.
 */
import { nearestPlace, placeOfCall, traceCall, withLongStacks } from "../../../shared/runtime/application-place.ts";
import { MAKES_NEW, sourceOfKey } from "./doubtful-keys.ts";
import { findLostPart } from "./responses/lost-parts.ts";
import { setByStepAt } from "./source/fresh-value.ts";
import { placeOfProperty, withSubstitutions } from "./source/source-text.ts";

/**
 * `change`: the dropped statement adds no job, but changes rows. `repeated`: it would run again. `unawaited`: a read. `step`:
 * its name changes. `empty`: JSON keeps nothing of a value. `unkept`: a step sets a variable. `error`: a job returns one.
 * `argument`: a job takes its argument for its data.
 */
export const SLIP_KINDS = ["change", "repeated", "unawaited", "step", "empty", "unkept", "error", "argument"] as const;

export interface DroppedJob {
  /** File and line of the application; `null`: unknown. */
  readonly place: string | null;
  readonly reason: string;
  readonly kind?: (typeof SLIP_KINDS)[number];
}

interface Watch {
  readonly tell: (dropped: DroppedJob) => void;
  /** Whether this thread runs handlers. They have no later use for a statement, unlike a worker. */
  readonly hasHandlers: boolean;
  /** What is to be checked when each job has returned. */
  readonly checks: WeakMap<object, (() => void)[]>;
  readonly places: Set<string | null>;
  /** What is to be checked when the function of a write has returned. Absent: none runs. */
  ofWrite?: (() => void)[] | undefined;
}

/** An application may bring its own copy of this module. */
const KEY = Symbol.for("hotspare.dropped-jobs");
const shared = globalThis as { [KEY]?: Watch };
/** Each place is named once, and no more of them than this. */
const MAX_PLACES = 100;
/** The watch follows at most so many statements in one attempt of a job. */
const MAX_CHECKS = 1000;

export function onDroppedJob(tell: Watch["tell"], { hasHandlers }: Pick<Watch, "hasHandlers">): void {
  shared[KEY] = { tell, hasHandlers, checks: new WeakMap(), places: new Set() };
}

export interface Maker {
  /** The function that the application has called. */
  readonly callee: (...args: never[]) => unknown;
  /** The attempt of a job to which that call belongs; `null`: none. */
  readonly job: object | null;
}

/** Notes whether anybody reads the SQL of the statement. */
export function watchStatement(statement: readonly unknown[], name: string, { callee, job }: Maker): void {
  const watch = shared[KEY];
  if (watch === undefined || (job === null && !watch.hasHandlers)) return;
  const checks = job === null ? [] : (watch.checks.get(job) ?? []);
  if (checks.length >= MAX_CHECKS) return;
  const [sql] = statement;
  const trace = traceCall(callee);
  let isRead = false;
  const get = (): unknown => {
    isRead = true;
    return sql;
  };
  Object.defineProperty(statement, 0, { get, enumerable: true });
  const check = (): void => {
    if (isRead || watch.places.size >= MAX_PLACES) return;
    const place = placeOfCall(trace, null);
    if (watch.places.has(place)) return;
    watch.places.add(place);
    const cure = job === null ? "Call addJob(db, commit, name, data) in pool.write" : "Pass it to complete";
    watch.tell({ place, reason: `newJob only returns the statement that adds ${name}. ${cure}` });
  };
  if (job === null && watch.ofWrite !== undefined) return void watch.ofWrite.push(check);
  if (job === null) return void setImmediate(check);
  checks.push(check);
  watch.checks.set(job, checks);
}

/** Runs the function of a write. Storing its result reads the SQL of a statement in it, which would count as a use. */
export function findingDroppedJobs<Value>(run: () => Value): Value {
  const watch = shared[KEY];
  if (watch === undefined) return run();
  const [outer, checks] = [watch.ofWrite, [] as (() => void)[]];
  watch.ofWrite = checks;
  try {
    const value = run();
    for (const check of checks) check();
    return value;
  } finally {
    watch.ofWrite = outer;
  }
}

/** Call it in a job whose function has returned. */
export function findDroppedJobs(job: Maker["job"]): void {
  for (const check of (job === null ? undefined : shared[KEY]?.checks.get(job)) ?? []) check();
}

/** A text for people may begin with one of these verbs, too. */
const CHANGE =
  /^\s*(?:(?:insert(?:\s+or\s+\w+)?|replace)\s+into|update(?:\s+or\s+\w+)?\s+\S+(?:\s+as\s+\w+)?\s+set|delete\s+from)\s/i;

/** Returns whether the value is a statement as jobs write it: a list of SQL and its values. */
export function isChangeList(value: unknown): boolean {
  // The SQL of `newJob` is a getter, and has its own warning.
  const sql: unknown = Array.isArray(value) ? Object.getOwnPropertyDescriptor(value, 0)?.value : null;
  return typeof sql === "string" && CHANGE.test(sql);
}

/** Call it for a job that has returned `result` without a call of `complete`. */
export function findReturnedStatement(name: string, result: unknown, declaredAt: string | null = null): void {
  const watch = shared[KEY];
  if (watch === undefined || !isChangeList(result) || watch.places.has(name) || watch.places.size >= MAX_PLACES) return;
  watch.places.add(name);
  watch.tell({
    place: declaredAt && placeOfProperty(declaredAt, name),
    reason: `job ${name} has returned it, at its end or from a step. Pass it to complete`,
    kind: "change",
  });
}

/** Call it with the result of a job, and with that of each step. */
export function findReturnedError(name: string, result: unknown, declaredAt: string | null = null): void {
  if (!(result instanceof Error)) return;
  const reason = `job ${name} has returned it, at its end or from a step. Throw it, so that the job runs again`;
  tellOnce({ place: declaredAt && placeOfProperty(declaredAt, name), reason, kind: "error" }, `${name} error`);
}

const CALLED_DATA = /^(?:async\s*)?(?:(?:function\b)?\s*\w*\s*\(\s*)?(data|payload)\b/;
const OF_JOB: ReadonlySet<string> = new Set(["token", "signal", "pool", "step", "complete"]);
const searched = new WeakSet<object>();

/** Call it before a job runs. Its argument has an `id` and a `name`, too, so `data.id` gives a wrong value and no error. */
export function findMistakenData(name: string, run: (job: never) => unknown, declaredAt: string | null = null): void {
  if (searched.has(run)) return;
  searched.add(run);
  const code = withSubstitutions(String(run));
  const [, argument] = CALLED_DATA.exec(code) ?? [];
  if (argument === undefined) return;
  const fields = [...code.matchAll(new RegExp(String.raw`(?<![\w$.])${argument}\??\.(\w+)`, "g"))].map(
    ([, of = ""]) => of,
  );
  const field = fields.find((one) => !OF_JOB.has(one));
  if (field === undefined || fields.includes("data")) return;
  const reason = `in job ${name}, ${argument}.${field} is not what addJob got. Write run: ({ data }) => …`;
  tellOnce({ place: declaredAt && placeOfProperty(declaredAt, name), reason, kind: "argument" }, `${name} argument`);
}

const judged = new Set<string | null>();
let lookups = 0;
/** Statements whose second run changes something again. */
const ADDS = /^\s*insert\s+into\b(?![\s\S]*\b(?:on\s+conflict|not\s+exists)\b)|\b(\w+)\s*=\s*\1\s*(?:[+-]|\|\|)/i;

interface JobCaller extends Pick<Maker, "callee"> {
  /** Whether the job has asked for its token. Otherwise a variable of that name is something else. */
  readonly hasToken: boolean;
}

/** Call it for each write in a job. */
export function findRepeatedStatement(
  key: string | null,
  statements: readonly unknown[],
  { callee, hasToken }: JobCaller,
): void {
  const sql = statements
    .map((one): unknown => (Array.isArray(one) ? one[0] : one))
    .find((one) => typeof one === "string" && ADDS.test(one));
  if (typeof sql !== "string") return;
  const place = unjudgedPlace(callee);
  if (place === undefined || (key !== null && (place === null || !differsEachAttempt(sourceOfKey(place), hasToken))))
    return;
  const reason = "pass the statement to complete, which takes effect once";
  tellOnce({ place, reason, kind: "repeated" });
}

/** Call it for each step. */
export function findRepeatedStep(name: string, { callee, hasToken }: JobCaller): void {
  const place = /\d/.test(name) ? unjudgedPlace(callee) : null;
  if (place && differsEachAttempt(sourceOfKey(place, "step"), hasToken))
    tellOnce({ place, reason: "give it the same name in each attempt", kind: "step" });
}

const judgedSteps = new Set<string>();

/** Call it for each step. The same text of a function is judged once, because its line takes some time to find. */
export function findUnkeptValue(work: unknown, { callee }: Pick<Maker, "callee">): void {
  const source = typeof work === "function" ? String(work) : "";
  if (judgedSteps.has(source) || judgedSteps.size >= MAX_CHECKS) return;
  judgedSteps.add(source);
  const place = placeOfCall(traceCall(callee), null);
  const name = place && setByStepAt(place);
  const reason = `the next attempt skips this step, and lacks \`${name}\`. Return it from the step, and use the result`;
  if (name) tellOnce({ place, reason, kind: "unkept" }, `${place} unkept`);
}

/** What to do about each kind of value that JSON shows as `{}`. */
const EMPTIED: ReadonlyMap<string, string> = new Map([
  ["Response", "Check its status, and use its body"],
  ["Map", "Use a list or an object"],
  ["Set", "Use a list or an object"],
  ["Headers", "Use Object.fromEntries"],
  ["URLSearchParams", "Use Object.fromEntries"],
  ["FormData", "Use Object.fromEntries"],
  ...["ArrayBuffer", "Blob", "File", "ReadableStream"].map((kind) => [kind, "Use a text, such as Base64"] as const),
]);

/** Call it with the result of each step, and with the data of each new job. `step`: `null` for the data. */
export function findEmptiedValue(job: string, step: string | null, whole: unknown): void {
  const { path = "", value = whole } = findLostPart(whole) ?? {};
  const kind = Object.prototype.toString.call(value).slice("[object ".length, -1);
  const cure = EMPTIED.get(kind);
  if (cure === undefined) return;
  const holder = step === null ? `the data of job ${job} has` : `step ${step} of job ${job} has returned`;
  const reason = `${holder} ${kind.startsWith("A") ? "an" : "a"} ${kind}${path && ` in ${path}`}, which becomes {}. ${cure}`;
  const place = step === null ? withLongStacks(() => nearestPlace(new Error(reason))) : null;
  tellOnce({ place, reason, kind: "empty" }, place ?? `${job} ${kind}`);
}

/** Returns `undefined` if the call was judged before. */
function unjudgedPlace(callee: Maker["callee"]): string | null | undefined {
  // The line takes some time to find.
  if ((lookups += 1) > MAX_CHECKS) return undefined;
  const place = placeOfCall(traceCall(callee), null);
  if (judged.has(place)) return undefined;
  judged.add(place);
  return place;
}

/** The word "token" in a text is no value. */
const differsEachAttempt = (source: string, hasToken: boolean): boolean =>
  MAKES_NEW.test(source) || (hasToken && /(?:^|[{(+])\s*(?:job\.)?token\b/.test(source));

export function tellOnce(found: DroppedJob, key = found.place): void {
  const watch = shared[KEY];
  if (watch === undefined || watch.places.has(key) || watch.places.size >= MAX_PLACES) return;
  watch.places.add(key);
  watch.tell(found);
}
