/**
 * Removes comments, string literals and quoted names from SQL. That suffices to find a keyword that SQLite's catalogue
 * does not show, without mistaking a comment or value for it.
 */

/** Returns the text in upper case with single spaces; a string literal or quoted name becomes `?`. */
export const bareSql = (sql: string): string =>
  sql
    .replaceAll(NOISE, (part) => (isComment(part) ? " " : "?"))
    .replaceAll(/\s+/g, " ")
    .trim()
    .toUpperCase();

/** Returns the text with a space for each comment. */
export const withoutComments = (sql: string): string => sql.replaceAll(NOISE, (part) => (isComment(part) ? " " : part));

/** Returns the text as `bareSql` does, but with the names of functions, which SQLite also takes in quotes. */
const withCalls = (sql: string): string =>
  bareSql(
    withoutComments(sql).replaceAll(NOISE, (part, at: number, text: string) =>
      /^["`[]\w+.$/.test(part) && /^\s*\(/.test(text.slice(at + part.length)) ? ` ${part.slice(1, -1)}` : part,
    ),
  );

/** Returns whether the text calls the function. `current_date` and its like need no parentheses. */
export const callsFunction = (sql: string, name: string): boolean =>
  new RegExp(String.raw`\b${name}${name.startsWith("current_") ? "\\b" : " ?\\("}`, "i").test(withCalls(sql));

/** Returns the first statement of a text without the values after `DEFAULT`, as `bareSql` does. */
export function withoutDefaults(sql: string): string {
  const statement = /[^; ][^;]*/.exec(withCalls(sql))?.[0] ?? "";
  let others = "";
  /** Of the parentheses of a default; `null`: the token belongs to none. */
  let depth: number | null = null;
  for (const [token] of statement.matchAll(/\w+|\S/g)) {
    if (depth === null) others += `${token} `;
    if (depth === null) depth = token === "DEFAULT" ? 0 : null;
    else depth = depth + Number(token === "(") - Number(token === ")") || null;
  }
  return others;
}

/** The places of a statement that take values. */
export interface Places {
  /** Number of values without a name, which `?` takes, or `?1`. */
  readonly values: number;
  /** With their first letter, such as `:id`. */
  readonly names: readonly string[];
}

/** SQLite numbers all places from 1. `?` is the next one, `?3` the third, and a name is one place wherever it stands. */
export function placesIn(sql: string): Places {
  const names = new Set<string>();
  let last = 0;
  for (const [place] of sql.replaceAll(NOISE, " ").matchAll(/\?\d*|(?<![\w$])[:@$][\w$\u0080-\uffff]+/g)) {
    if (place === "?") last += 1;
    else if (place.startsWith("?")) last = Math.max(last, Number(place.slice(1)));
    else if (!names.has(place)) {
      names.add(place);
      last += 1;
    }
  }
  return { values: last - names.size, names: [...names] };
}

const isComment = (part: string): boolean => part.startsWith("--") || part.startsWith("/*");

/** Comments (up to the end of the line, or of the text if unclosed), then quoted text with doubled quotes. */
const NOISE = /--[^\n]*|\/\*[\s\S]*?(?:\*\/|$)|'(?:[^']|'')*'|"(?:[^"]|"")*"|`(?:[^`]|``)*`|\[[^\]]*\]/g;

/** Folds a name as SQLite does when it compares names: only ASCII letters, so É and é differ. */
export const foldName = (name: string): string => name.replaceAll(/[A-Z]/g, (letter) => letter.toLowerCase());

/** Quotes a name for SQL. */
export const quoteName = (name: string): string => `"${name.replaceAll('"', '""')}"`;
