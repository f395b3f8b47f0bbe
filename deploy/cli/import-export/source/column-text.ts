/** Reads the definitions of columns in the text of `create table`, for what SQLite's catalogue does not show. Pure. */

export const COLUMN_NAME = /^\s*(?:"[^"]*"|`[^`]*`|\[[^\]]*\]|[\w$\u0080-\uffff]+)/;

export const isColumn = (part: string, name: string): boolean =>
  [name, `"${name}"`, `\`${name}\``, `[${name}]`].some((form) =>
    new RegExp(`^\\s*${RegExp.escape(form)}(?![\\w"\`\\]])`, "i").test(part),
  );

/** Splits at the commas between columns, not at those in parentheses, literals and quoted names. */
export function partsOf(text: string): readonly string[] {
  const parts = [""];
  let depth = 0;
  for (const [token] of text.matchAll(
    /--[^\n]*|\/\*[\s\S]*?\*\/|'(?:[^']|'')*'|"(?:[^"]|"")*"|`[^`]*`|\[[^\]]*\]|[\s\S]/g,
  )) {
    if (token === "(") depth += 1;
    if (token === ")") depth -= 1;
    if (token === "," && depth === 0) parts.push("");
    else parts.push(`${parts.pop() ?? ""}${token}`);
  }
  return parts;
}

const DEFERRED = /\s+(?:not\s+)?deferrable\s+initially\s+deferred\b/i;
const ON_CONFLICT = /\s+on\s+conflict\s+(?:rollback|replace|ignore)\b/i;

/** Returns the text of a table, and its text after each removal of a clause that a pool refuses. */
export function withFewerClauses(sql: string): readonly string[] {
  const clause = [DEFERRED, ON_CONFLICT].find((one) => one.test(sql));
  return clause === undefined ? [sql] : [sql, ...withFewerClauses(sql.replace(clause, ""))];
}
