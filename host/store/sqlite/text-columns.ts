/**
 * Finds bytes or a whole number that a statement writes into a text column. `node:sqlite` binds each number as a real, so SQLite stores a postcode
 * as '12345.0', and stored data may rely on that. Only a value that an insert or update assigns as it is counts.
 */
import type { Db, Values } from "./db.ts";
import { foldName, quoteName, withoutComments } from "./sql-tokens.ts";

interface Target {
  /** A number is the position in an insert that names no columns. */
  readonly column: string | number;
  /** The name of the value, such as `:id`, or its index among those for `?`. */
  readonly place: string | number;
}

/** Texts whose targets are remembered. Others are usually generated for one use, and are not looked at. */
const KEPT = 1000;
const KEPT_CHARACTERS = 8192;

const INSERT = /^\s*(?:insert(?:\s+or\s+\w+)?|replace)\s+into\s+(\w+)\b\s*(?:\(([^()]*)\)\s*)?values\s*\(/i;
const UPDATE = /^\s*update(?:\s+or\s+\w+)?\s+(\w+)\s+set\b/i;
const PLACE = /^(?:\?|[:@$]\w+)$/;

export class TextColumns {
  readonly #targets = new Map<string, readonly Target[]>();

  /** Call it after the statement has run. Returns the mistake, for people; `null`: there is none. */
  find(sql: string, parameters: Values, db: Db): string | null {
    const [first] = parameters;
    const named = typeof first === "object" && first !== null && !ArrayBuffer.isView(first) ? first : null;
    if (named === null && !parameters.some((value) => Number.isInteger(value) || ArrayBuffer.isView(value)))
      return null;
    for (const { column, place } of this.#targetsOf(sql, db)) {
      const value =
        typeof place === "number"
          ? parameters[place + (named === null ? 0 : 1)]
          : (named?.[place] ?? named?.[place.slice(1)]);
      if (Number.isInteger(value)) return `the text column ${column} stores 5 as '5.0'. Pass String(value)`;
      if (ArrayBuffer.isView(value)) return `the text column ${column} stores bytes as a blob. Pass String(buffer)`;
    }
    return null;
  }

  #targetsOf(sql: string, db: Db): readonly Target[] {
    if (sql.length > KEPT_CHARACTERS) return [];
    const known = this.#targets.get(sql);
    if (known !== undefined || this.#targets.size >= KEPT) return known ?? [];
    const [table, targets] = assignmentsIn(sql);
    const columns = targets.length === 0 ? [] : db.prepare(`pragma table_xinfo(${quoteName(table)})`).all();
    const texts = columns.filter(({ type }) => isText(String(type))).map(({ name }) => foldName(String(name)));
    const stored = columns.filter(({ hidden }) => hidden === 0).map(({ name }) => String(name));
    const found = targets
      .map(({ column, place }) => ({ column: typeof column === "number" ? (stored[column] ?? "") : column, place }))
      .filter(({ column }) => texts.includes(foldName(column)));
    this.#targets.set(sql, found);
    return found;
  }
}

/** SQLite's rule for the affinity of a column. */
const isText = (type: string): boolean => !/int/i.test(type) && /char|clob|text/i.test(type);

function assignmentsIn(sql: string): readonly [table: string, targets: readonly Target[]] {
  const bare = withoutComments(sql)
    .replaceAll(/'(?:[^']|'')*'/g, "0")
    .replaceAll(/["`](\w+)["`]/g, "$1");
  const [head, table = "", names] = INSERT.exec(bare) ?? UPDATE.exec(bare) ?? [];
  if (head === undefined || /\?\d|["`[]/.test(bare)) return ["", []];
  let index = 0;
  const targets = itemsOf(bare.slice(head.length)).flatMap((item, at): Target[] => {
    const [name, value = ""] = INSERT.test(head) ? [names?.split(",")[at], item] : item.split(/=(.*)/s);
    const place = value.trim() === "?" ? index : value.trim();
    index += item.split("?").length - 1;
    return PLACE.test(value.trim()) ? [{ column: name?.trim() ?? at, place }] : [];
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
