/** Finds what an application or a server has printed among the lines of a host's log. Pure. */
import { isInnerFrame } from "../../../shared/runtime/application-place.ts";
import { parseJson } from "../../../shared/versioned-json.ts";
import { safeText } from "../terminal/safe-text.ts";

type Fields = Readonly<Record<string, unknown>>;

const INFO = 30;

/** Also a line of the log that a kill has cut off. */
const NOT_PRINTED = /^(?:hotspare: |\{"level":|\(node:\d+\) Experimental|\(Use `node --trace)/;

/** Returns what the application or the server has printed; `null`: the line is one of Hotspare or of Node.js. */
export function printedText(line: string): string | null {
  const fields = (line.startsWith("{") ? parseJson(line) : null) as Fields | null;
  if (typeof fields?.["level"] !== "number")
    return line.trim() === "" || NOT_PRINTED.test(line) ? null : safeText(line);
  const { program, msg } = fields;
  if (isPrint(fields)) return loggedText(fields);
  return program && !isInnerFrame(String(msg)) ? safeText(String(msg)) : null;
}

export const isOfApplication = (fields: Fields): boolean => fields["byApplication"] === true;

/** Hotspare writes only warnings to the log of the application. */
export const isPrint = (fields: Fields): boolean => isOfApplication(fields) && Number(fields["level"]) <= INFO;

const OF_HOST: ReadonlySet<string> = new Set([
  "level",
  "time",
  "node",
  "pool",
  "byApplication",
  "reqId",
  "upgradeOf",
  "msg",
]);

/** Returns the message and the fields that the application has logged. */
export function loggedText(fields: Fields): string {
  const own = Object.entries(fields).filter(([name]) => !OF_HOST.has(name));
  const { msg } = fields;
  const message = msg === undefined ? [] : [typeof msg === "string" ? msg : JSON.stringify(msg)];
  return safeText([...message, ...(own.length > 0 ? [JSON.stringify(Object.fromEntries(own))] : [])].join(" "));
}
