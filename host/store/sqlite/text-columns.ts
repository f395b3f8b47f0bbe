/**
 * Finds bytes or a whole number that a statement writes into a text column. `node:sqlite` binds each number as a real, so SQLite stores a postcode
 * as '12345.0', and stored data may rely on that. Only a value that is used as it is counts: one that an insert or update assigns,
 * one that a statement on a single table compares with a text column, or one beside `||`.
 */
import type { Db, Values } from "./db.ts";
import { foldName, quoteName, withoutComments } from "./sql-tokens.ts";

interface Target {
  readonly use: keyof typeof NUMBER_TEXTS;
  /** A number is the position in an insert that names no columns. */
  readonly column: string | number;
  /** The name of the value, such as `:id`, or its index among those for `?`. */
  readonly place: string | number;
}

/** Texts whose targets are remembered. Others are usually generated for one use, and are not looked at. */
const KEPT = 1000;
const KEPT_CHARACTERS = 8192;
/** So many characters beside a value show its use. */
const NEAR = 80;

const INSERT = /^\s*(?:insert(?:\s+or\s+\w+)?|replace)\s+into\s+(\w+)\b\s*(?:\(([^()]*)\)\s*)?values\s*\(/i;
const UPDATE = /^\s*update(?:\s+or\s+\w+)?\s+(\w+)\s+set\b/i;
const TABLES = /\b(?:from|join|update(?:\s+or\s+\w+)?)\s+(\w+)(\s*(?:\w+\s*)?,)?/gi;
const COMPARED = /(\w+)\s*(?:==?|\slike)\s*$/i;
const PLACE = /^(?:\?|[:@$]\w+)$/;

const NUMBER_TEXTS = {
  stored: (column: Target["column"]) => `the text column ${column} stores a number such as 5 as '5.0'`,
  compared: (column: Target["column"]) => `for 5 the text column ${column} is compared with '5.0'`,
  joined: () => "`||` makes '5.0' of 5",
};

/** The same for all bytes: a short hash may happen to be UTF-8, and decoding destroys the others. */
const BYTES_CURE =
  'For a hash, a token or a picture use a blob column, or buffer.toString("hex"). Only bytes that are a text survive buffer.toString()';

export class TextColumns {
  readonly #targets = new Map<string, readonly Target[]>();

  /** Call it after the statement has run. Returns the mistake, for people; `null`: there is none. */
  find(sql: string, parameters: Values, db: Db): string | null {
    const [first] = parameters;
    const named = typeof first === "object" && first !== null && !ArrayBuffer.isView(first) ? first : null;
    if (named === null && !parameters.some((value) => Number.isInteger(value) || ArrayBuffer.isView(value)))
      return null;
    for (const { use, column, place } of this.#targetsOf(sql, db)) {
      const value =
        typeof place === "number"
          ? parameters[place + (named === null ? 0 : 1)]
          : (named?.[place] ?? named?.[place.slice(1)]);
      if (Number.isInteger(value)) return `${NUMBER_TEXTS[use](column)}. Pass String(value)`;
      if (use === "stored" && ArrayBuffer.isView(value))
        return `the text column ${column} stores bytes as a blob. ${BYTES_CURE}`;
    }
    return null;
  }

  #targetsOf(sql: string, db: Db): readonly Target[] {
    if (sql.length > KEPT_CHARACTERS) return [];
    const known = this.#targets.get(sql);
    if (known !== undefined || this.#targets.size >= KEPT) return known ?? [];
    const bare = withoutComments(sql)
      .replaceAll(/'(?:[^']|'')*'/g, "0")
      .replaceAll(/["`](\w+)["`]/g, "$1");
    const uses = /\?\d|["`[]/.test(bare) ? [] : [assignmentsIn(bare), operandsIn(bare)];
    const found = uses.flatMap((use) => ofTexts(use, db));
    this.#targets.set(sql, found);
    return found;
  }
}

/** The table is empty if it is unknown. */
type Targets = readonly [table: string, targets: readonly Target[]];

function ofTexts([table, targets]: Targets, db: Db): readonly Target[] {
  const isAsked = table !== "" && targets.length > 0;
  const columns = isAsked ? db.prepare(`pragma table_xinfo(${quoteName(table)})`).all() : [];
  const texts = columns.filter(({ type }) => isText(String(type))).map(({ name }) => foldName(String(name)));
  const stored = columns.filter(({ hidden }) => hidden === 0).map(({ name }) => String(name));
  return targets
    .map(({ column, ...rest }) => ({ ...rest, column: typeof column === "number" ? (stored[column] ?? "") : column }))
    .filter(({ use, column }) => use === "joined" || texts.includes(foldName(column)));
}

/** SQLite's rule for the affinity of a column. */
const isText = (type: string): boolean => !/int/i.test(type) && /char|clob|text/i.test(type);

function operandsIn(bare: string): Targets {
  const [first, ...others] = bare.matchAll(TABLES);
  const whereAt = bare.search(/\bwhere\b/i);
  let index = 0;
  const targets = [...bare.matchAll(/\?|[:@$]\w+/g)].flatMap(({ 0: name, index: at }): Target[] => {
    const place = name === "?" ? index++ : name;
    const [before, after] = [bare.slice(Math.max(0, at - NEAR), at), bare.slice(at + name.length, at + NEAR)];
    if (/\|\|\s*$/.test(before) || /^\s*\|\|/.test(after)) return [{ use: "joined", column: "", place }];
    const column = whereAt !== -1 && at > whereAt ? COMPARED.exec(before)?.[1] : undefined;
    return column === undefined ? [] : [{ use: "compared", column, place }];
  });
  return [others.length === 0 && first?.[2] === undefined ? (first?.[1] ?? "") : "", targets];
}

function assignmentsIn(bare: string): Targets {
  const [head, table = "", names] = INSERT.exec(bare) ?? UPDATE.exec(bare) ?? [];
  if (head === undefined) return ["", []];
  let index = 0;
  const targets = itemsOf(bare.slice(head.length)).flatMap((item, at): Target[] => {
    const [name, value = ""] = INSERT.test(head) ? [names?.split(",")[at], item] : item.split(/=(.*)/s);
    const place = value.trim() === "?" ? index : value.trim();
    index += item.split("?").length - 1;
    return PLACE.test(value.trim()) ? [{ use: "stored", column: name?.trim() ?? at, place }] : [];
  });
  return [table, targets];
}

/** Splits a list at its own commas, up to its closing parenthesis or the next clause. */
function itemsOf(list: string): readonly string[] {
  const items = [""];
  let depth = 0;
  for (const [token] of list.matchAll(/[:@$]?\w+|[^\w]/g)) {
    depth += Number(token === "(") - Number(token === ")");
    if (depth < 0 || (depth === 0 && /^(?:where|from|returning|;)$/i.test(token))) break;
    if (depth === 0 && token === ",") items.push("");
    else items[items.length - 1] += token;
  }
  return items;
}
