/** Says in one sentence which mistake of an application a host has logged, and where it is. Pure. */
import {
  CHANGE_DROPPED,
  FILE_LOCAL,
  FILE_UNNAMED,
  ARGUMENT_IGNORED,
  HELPER_UNAWAITED,
  JOB_BUSY,
  JOB_DROPPED,
  JOB_ERRED,
  JOB_MISREAD,
  JOB_KEYLESS,
  JOB_UNAWAITED,
  JSON_EMPTY,
  KEY_DOUBTFUL,
  LISTENER_FAILED,
  SOCKET_UNHEARD,
  NO_TEXT,
  OBJECT_IN_TEXT,
  PROMISE_SENT,
  REFUSAL_COMMITS,
  ROUTE_SILENT,
  ROWID_STALE,
  SLIP_FAILED,
  SLIP_INSIDE,
  SLIP_UNUSED,
  SOCKET_UNAWAITED,
  STEP_RENAMED,
  STEP_UNKEPT,
  SLIP_WAITED,
  CALLBACK_FAILED,
  VALUE_FRESH,
  VALUE_MISSED,
  VALUES_MISSING,
  WRITE_KEYLESS,
  WRITE_NESTED,
} from "../../../host/app/calls/slip-log.ts";
import { JOB_HUNG } from "../../../host/app/jobs/job-keeper.ts";
import { OWN_CODE } from "../../../host/app/calls/pool-calls.ts";
import { THREAD_BUSY } from "../../../host/app/calls/busy-thread.ts";
import { because, text, trouble, type Fields, type LogSummary, type Sentence } from "./summary.ts";

/** By the message of a host. */
export const MISTAKES: Readonly<Record<string, Sentence>> = {
  "two attempts at a request ended without a response": (fields) =>
    trouble(`${requestOf(fields)}: two attempts ended without a response`),
  "a request failed": (fields) =>
    mistake(
      `${requestOf(fields)} ${fields["isAnswered"] === true ? "was answered, and then an onResponse hook " : ""}failed`,
      fields,
      fields["isOfRoute"] === true && fields["place"] ? " or in a hook of that route" : "",
    ),
  "a job of the application failed": (fields) => {
    const { job, id, attempt, call } = fields;
    if (fields["isLate"] === true && typeof call !== "string")
      return mistake(
        `job ${text(job)} (${text(id)}) is done and will not run again, but it threw after complete`,
        fields,
      );
    if (fields["isLate"] === true)
      return mistake(`job ${text(job)} (${text(id)}) had ended when its call of ${text(call)} failed`, fields);
    // The field is the token, which counts attempts only for a job without a key.
    const number = String(id).includes(String(job)) ? "" : ` in attempt ${text(attempt)}`;
    const name = `job ${text(job)} (${text(id)}) failed${number}`;
    return mistake(typeof call === "string" ? `${name}, an \`await\` is missing before ${text(call)}` : name, fields);
  },
  "a job ended the process of its worker": (fields) =>
    mistake(`job ${text(fields["job"])} (${text(fields["id"])}) ended the process of its worker`, fields),
  [JOB_HUNG]: (fields) =>
    mistake(`job ${text(fields["job"])} (${text(fields["id"])}) ran while the last primary hung`, fields),
  [SLIP_FAILED]: (fields) => {
    const { call, method } = fields;
    if (fields["isNested"] === true)
      return mistake(
        `${method === undefined ? "" : `${requestOf(fields)}: `}${text(call)} failed inside another write`,
        fields,
      );
    if (method === undefined && fields["request"] !== undefined && fields["isAwaited"] === false && call !== OWN_CODE)
      return mistake(
        `${prefixOf(fields["request"])}${text(call)} failed, and an \`await\` is missing before it`,
        fields,
      );
    if (method === undefined && fields["request"] === undefined && because(fields).includes("is not the primary"))
      return mistake(`${text(call)} failed on a standby`, { ...fields, reason: TIMER_ON_STANDBY });
    if (method !== undefined && fields["isAwaited"] === true && because(fields).includes("is not the primary"))
      return mistake(`${requestOf(fields)}: ${text(call)} failed on a standby`, { ...fields, reason: LEFT_RUNNING });
    // In a timer or listener nobody waits for the function around it.
    if (method === undefined || /already sent|a WebSocket has many messages/.test(because(fields)))
      return mistake(
        `${prefixOf(method === undefined ? fields["request"] : requestOf(fields))}${text(call)} failed, and no \`catch\` handles that`,
        fields,
      );
    if (call === OWN_CODE)
      return mistakeOrRoute(`${requestOf(fields)}: an async function without \`await\` failed`, fields);
    if (fields["isAwaited"] === true)
      return mistake(
        `${requestOf(fields)}: ${text(call)} failed in a function that lacks an \`await\` before it, or a \`catch\``,
        fields,
      );
    return mistake(`${requestOf(fields)}: ${text(call)} failed, and an \`await\` is missing before it`, fields);
  },
  [CALLBACK_FAILED]: (fields) =>
    mistakeOrRoute(`${prefixOf("method" in fields ? requestOf(fields) : fields["request"])}a callback failed`, fields),
  [SLIP_INSIDE]: (fields) =>
    mistake(`${prefixOf(fields["request"])}an async function inside a write or read failed`, fields),
  [THREAD_BUSY]: (fields) =>
    mistake(
      `${prefixOf(fields["request"])}the application keeps ${text(fields["node"])} busy. Is there an endless loop`,
      fields,
      "?",
    ),
  [SLIP_WAITED]: (fields) => {
    if (fields["field"] !== undefined) return lacksParentheses(fields);
    const waited = `${requestOf(fields)}: the answer waited for ${text(fields["call"])}`;
    const normal = "After a failed Promise.all this is normal";
    return fields["isAwaited"] === true
      ? mistake(
          waited,
          fields,
          `. Is an \`await\` missing on the way there${fromRoute(fields)}, or a \`return\` before an earlier reply? ${normal}`,
        )
      : mistake(`${waited}. Is an \`await\` missing`, fields, `${orAtCaller(fields)} ${normal}`);
  },
  [SLIP_UNUSED]: (fields) =>
    fields["field"] !== undefined
      ? lacksParentheses(fields)
      : mistake(
          `${requestOf(fields)}: nobody awaited ${text(fields["call"])}. Is an \`await\` missing`,
          fields,
          orAtCaller(fields),
        ),
  [WRITE_NESTED]: (fields) =>
    mistake(`${prefixOf(fields["request"])}pool.write is called inside another write`, fields),
  [ARGUMENT_IGNORED]: (fields) => mistake(`${prefixOf(fields["request"])}${ARGUMENT_IGNORED}`, fields),
  [CHANGE_DROPPED]: (fields) => mistake(`${prefixOf(fields["request"])}${CHANGE_DROPPED}`, fields),
  [REFUSAL_COMMITS]: (fields) =>
    mistake(`${prefixOf(fields["request"])}a write changes rows despite its refusal`, fields),
  [JOB_BUSY]: (fields) => mistake(JOB_BUSY, fields),
  [JOB_KEYLESS]: (fields) => mistake("each attempt of a job may repeat the write", fields),
  [STEP_RENAMED]: (fields) => mistake("each attempt of a job repeats the step", fields),
  [STEP_UNKEPT]: (fields) => mistake(STEP_UNKEPT, fields),
  [JOB_MISREAD]: (fields) => mistake(JOB_MISREAD, fields),
  [JOB_ERRED]: (fields) => mistake(JOB_ERRED, fields),
  [JOB_UNAWAITED]: (fields) => mistake("a job did not await pool.read", fields),
  [WRITE_KEYLESS]: (fields) => mistake(`${prefixOf(fields["request"])}a takeover may repeat the write`, fields),
  [JOB_DROPPED]: (fields) => mistake("a job was not added", fields),
  [FILE_LOCAL]: (fields) => mistake(`${prefixOf(fields["request"])}a takeover loses the file that is saved`, fields),
  [FILE_UNNAMED]: (fields) => mistake(`${requestOf(fields)}: Hotspare will remove the file that was stored`, fields),
  [LISTENER_FAILED]: (fields) =>
    mistake(
      `${prefixOf(fields["request"])}the listener of ${text(fields["of"] ?? "pool")}.on("${text(fields["event"])}") failed`,
      fields,
    ),
  [SOCKET_UNHEARD]: (fields) => mistake(`${text(fields["request"])} failed, and lacks socket.on("error", …)`, fields),
  [PROMISE_SENT]: (fields) => mistake(`${requestOf(fields)}: an \`await\` is missing in the route`, fields),
  [ROUTE_SILENT]: (fields) => mistake(`${requestOf(fields)} gets no response from the route`, fields),
  [VALUE_MISSED]: (fields) => mistake(`${prefixOf(fields["request"])}the result of the pool is misread`, fields),
  [VALUE_FRESH]: (fields) =>
    mistake(`${prefixOf(fields["request"])}the client may get a value that was never stored`, fields),
  [HELPER_UNAWAITED]: (fields) => mistake(`${prefixOf(fields["request"])}an await is missing`, fields),
  [JSON_EMPTY]: (fields) => mistake(`${prefixOf(fields["request"])}a result loses its content`, fields),
  [SOCKET_UNAWAITED]: (fields) =>
    mistake(`${prefixOf(fields["request"])}a listener of a WebSocket did not await ${text(fields["call"])}`, fields),
  [NO_TEXT]: (fields) => mistake(NO_TEXT, fields),
  [OBJECT_IN_TEXT]: (fields) => mistake(OBJECT_IN_TEXT, fields),
  [ROWID_STALE]: (fields) => mistake(ROWID_STALE, fields),
  [KEY_DOUBTFUL]: (fields) => mistake("writes may be dropped", fields),
  [VALUES_MISSING]: (fields) =>
    mistake(`SQLite took NULL for missing values of \`${text(fields["statement"])}\``, fields),
};

/** A mistake of the application, with its place. */
export function mistake(sentence: string, fields: Fields, end = ""): LogSummary {
  const { place, path, job } = fields;
  const at = typeof place === "string" ? ` at ${text(place)}` : "";
  // Several routes or jobs may share a helper. The ids in a path must not make a cause of each request.
  const owner = /^\/[a-z]+(?=$|[/?])/.exec(text(path))?.[0] ?? text(job);
  const cause = at === "" && because(fields) === "" ? "" : `${owner}${at}${because(fields)}`;
  return { ...trouble(`${sentence}${at}${end}${because(fields)}`), isSingle: true, ...(cause !== "" && { cause }) };
}

/** The host names the route if the error has no line of the application. */
const mistakeOrRoute = (sentence: string, fields: Fields): LogSummary =>
  typeof fields["route"] === "string"
    ? mistake(`${sentence} in the route`, { ...fields, place: fields["route"] })
    : mistake(sentence, fields, callerOf(fields));

const callerOf = ({ calledFrom }: Fields): string =>
  typeof calledFrom === "string" ? `, called from ${text(calledFrom)}` : "";

const LEFT_RUNNING = "nobody awaits its function. If a timer calls it, stop that timer when the response closes";
const TIMER_ON_STANDBY =
  'each host runs the timers of the application. Start yours on the event "primary" and stop it on "standby" (pool.on), or use a job';

function lacksParentheses(fields: Fields): LogSummary {
  const [call, field] = [text(fields["call"]), text(fields["field"])];
  const sentence = `${requestOf(fields)}: \`.${field}\` is read from the promise of ${call}`;
  return mistake(sentence, fields, `. Write (await ${call}(...)).${field}`);
}

/** A helper may rightly return the promise of its call, so that its caller lacks the `await`. */
const orAtCaller = ({ route }: Fields): string =>
  `, or where that function is called${typeof route === "string" ? ` in the route at ${text(route)}` : ""}?`;

const fromRoute = ({ route }: Fields): string => (typeof route === "string" ? ` from the route at ${text(route)}` : "");

const requestOf = ({ method, path }: Fields): string => `${text(method)} ${text(path)}`;

const prefixOf = (name: unknown): string => (typeof name === "string" ? `${text(name)}: ` : "");
