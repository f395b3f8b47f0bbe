/**
 * Finds keys of writes that repeat by mistake. A write with a key that was used before does nothing, and its caller gets the
 * result of the first. These are warnings, because an application may mean it.
 */
import { sourceAt } from "./source/source-text.ts";

/** A write with a doubtful key. */
export interface DoubtfulKey {
  readonly place: string | null;
  readonly reason: string;
}

/** What JavaScript makes of a missing value or an object in a text. */
export const OF_NOTHING = /\bundefined\b|\[object \w+\]/;
/** Fastify's `request.id`. */
const REQUEST_ID = /^req-[0-9a-z]+$/;
const WRITING_REQUEST = /^(?:POST|PUT|PATCH|DELETE) /;
const MAX_PLACES = 1000;
/** So many recent keys are remembered with their use. */
const MAX_KEYS = 1000;

/** What a write with a key does. Another write under that key is no retry. */
export interface KeyUse {
  /** The text of its function, or its SQL. */
  readonly work: string;
  /** The attempt of a job in which it is made; absent: none. */
  readonly attempt?: object | null;
  /** The id of that job, and a hash of the statements with their values. */
  readonly job?: { readonly id: string; readonly values: string } | null;
  /** Method and path; absent: the write belongs to no request. */
  readonly request?: string | null;
  /** A hash of that request with its body; absent: unknown. */
  readonly content?: string | null;
  /** Stands for this run of its handler. It is weak, because a remembered key must keep no body in memory. */
  readonly handling?: WeakRef<object> | null;
}

export class DoubtfulKeys {
  readonly #tell: (found: DoubtfulKey) => void;
  /** By place: the key that was replayed there last; `null`: the place was judged. */
  readonly #places = new Map<string, string | null>();
  /** Oldest first. */
  readonly #uses = new Map<string, KeyUse>();

  constructor(tell: (found: DoubtfulKey) => void) {
    this.#tell = tell;
  }

  /**
   * Call it after each write with a key.
   * @param findPlace is called only if there is a doubt, because it takes some time.
   */
  written(key: string, isReplay: boolean, findPlace: () => string | null, use: KeyUse): void {
    const { request = null } = use;
    const flaw = flawOf(key, request) ?? this.#otherUse(key, isReplay, use);
    const place = flaw !== null || isReplay ? findPlace() : null;
    if (place === null || this.#places.get(place) === null || this.#places.size >= MAX_PLACES) return;
    const collision = flaw === null ? collisionInSource(key, place) : null;
    // A write at each start has one replay.
    if ((flaw ?? collision) === null && request === null && !use.attempt && this.#places.get(place) !== key)
      return void this.#places.set(place, key);
    const why = flaw ?? flawInSource(key, place) ?? collision;
    // After a retry another request or job may still bring the same key.
    if (why !== null || (request === null && !use.attempt)) this.#places.set(place, null);
    if (why === null) return;
    const own = use.attempt
      ? "the statement to complete, or another key for each write"
      : "null, or a key for each write";
    // Neither a WebSocket nor a GET can be the key of a write.
    const instead = WRITING_REQUEST.test(request ?? "") ? "the request, and a name after it" : own;
    this.#tell({ place, reason: `the key "${key}" ${why}, and a write with a used key does nothing. Pass ${instead}` });
  }

  #otherUse(key: string, isReplay: boolean, use: KeyUse): string | null {
    const first = this.#uses.get(key);
    if (isReplay && first !== undefined) {
      if (first.work !== use.work) return "was used for another write";
      if (first.content && use.content && first.content !== use.content) return "was used for another request";
      if (isSameHandling(first, use)) return "was used before in this request";
      // Values may differ in the retry of a job, such as the time. Other jobs may mean the same write.
      if (first.job && use.job && first.job.id !== use.job.id && first.job.values !== use.job.values)
        return "was used for other values in another job";
      return use.attempt && use.attempt === first.attempt ? "was used before in this attempt of the job" : null;
    }
    this.#uses.set(key, use);
    const [oldest = key] = this.#uses.keys();
    if (this.#uses.size > MAX_KEYS) this.#uses.delete(oldest);
    return null;
  }
}

/** The messages of a WebSocket all belong to one GET, and a client may well send one of them again. */
const isSameHandling = (first: KeyUse, { handling, request }: KeyUse): boolean =>
  WRITING_REQUEST.test(request ?? "") &&
  handling?.deref() !== undefined &&
  handling.deref() === first.handling?.deref();

function flawOf(key: string, request: string | null): string | null {
  if (OF_NOTHING.test(key)) return "lacks a value";
  if (request === null) return null;
  if (REQUEST_ID.test(key)) return "repeats after a restart";
  return key.startsWith("/") && request.endsWith(` ${key}`) ? "repeats with the path" : null;
}

const COUNTER = /^(?:export )?(?:let|var) (\w+)(?:: number)? ?= ?\d/gm;

/** Returns a counter at the top of the module at that place which the source uses. */
function counterIn(source: string, place: string): string | undefined {
  const words = new Set(source.match(/(?<![.\w])\w+/g));
  return [...sourceAt(place).matchAll(COUNTER)].find(([, name = ""]) => words.has(name))?.[1];
}

function flawInSource(key: string, place: string): string | null {
  if (isQuoted(key, place)) return "never changes";
  const counter = counterIn(sourceOfKey(place), place);
  return counter === undefined ? null : `comes from ${counter}, which begins anew after a restart or a takeover`;
}

/** A key for a day or a minute is shorter, and repeats on purpose. */
const MILLISECONDS = /(?<!\d)\d{13}(?!\d)/;
/** Constant text and one counter, such as `msg ${n++}` or "msg " + ++n. */
const ONLY_COUNTER = /^\s*(?:`[^`$]*\$\{|["'][^"']*["'] ?\+ ?|String\()(?:\+\+\w+|\w+\+\+)(?:\}[^`$]*`|\))?\s*$/;

/** Returns why different writes get the key that has just repeated, as messages of a WebSocket do. */
function collisionInSource(key: string, place: string): string | null {
  const source = sourceOfKey(place);
  if (MILLISECONDS.test(key) && source.includes("Date.now(")) return "comes from the time, which two writes can share";
  return ONLY_COUNTER.test(source) ? "comes from a counter, which begins anew" : null;
}

/** Whether the file of the place has the text as a constant. */
function isQuoted(text: string, place: string): boolean {
  const source = sourceAt(place);
  return ['"', "'", "`"].some((quote) => source.includes(`${quote}${text}${quote}`));
}

/** A cheap test of the text, before a look at its source. */
export const MAY_DIFFER = { key: /[\da-z]{8}|:\d\d:/, name: /[\da-z]{8}|\d|req-/ } as const;
export const MAKES_NEW = /\b(?:randomUUID|randomBytes|Math\.random|Date\.now)\(/;

/** Returns whether the key or name of the write at the place is another one when a takeover runs the handler again. */
export function differsInReplay(argument: "key" | "name", text: string, place: string): boolean {
  const source = sourceOfKey(place, argument);
  if (MAKES_NEW.test(source) || (/:\d\d:/.test(text) && source.includes("new Date()"))) return true;
  // As keys these have warnings of their own, because they also repeat.
  return argument === "name" && (/\b(?:req|request)\.id\b/.test(source) || counterIn(source, place) !== undefined);
}

const LINES_ABOVE = 10;

/** Returns the source of the key or name of the write or step at the place, and that of the constants just above it that it uses. */
export function sourceOfKey(place: string, argument: "key" | "name" | "step" = "key"): string {
  const line = Number(/:(\d+):\d+$/.exec(place)?.[1]);
  const lines = sourceAt(place).split("\n");
  const call = argument === "step" ? /\bstep\(([^,]*)/ : /\.write\(([^,]*),([^,]*)/;
  const [, key = "", name = ""] = call.exec(lines.slice(line - 1, line + 2).join(" ")) ?? [];
  const text = argument === "name" ? name : key;
  const words = new Set(text.match(/(?<![.\w])\w+/g));
  const constants = [
    ...lines
      .slice(Math.max(0, line - LINES_ABOVE), line)
      .join("\n")
      .matchAll(/\bconst (\w+) ?=([^;\n]*)/g),
  ];
  // A step or a write stores its result, and a client may have sent a key.
  const used = constants.filter(([, word = "", value = ""]) => words.has(word) && !/\bawait\b|\?\?|\|\|/.test(value));
  return [text, ...used.map(([, , value]) => value)].join(" ");
}
