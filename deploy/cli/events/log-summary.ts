/**
 * Summarises a line of a node's log for a person who watches a whole cluster: one short sentence, or nothing. Pure. It
 * knows the events of hosts and proxies by their names, and shows all other warnings and errors unchanged.
 */
import { formatTime } from "../../../shared/runtime/output/time-text.ts";
import type { ChangeEvent } from "../../../proxy/core/change-events.ts";
import { IMPORT_MARK } from "../../../host/store/schema/schema-entries.ts";
import { eventText } from "../../../proxy/status/event-text.ts";
import {
  CHANGE_DROPPED,
  FILE_UNNAMED,
  HELPER_UNAWAITED,
  JOB_BUSY,
  JOB_DROPPED,
  JOB_KEYLESS,
  JOB_UNAWAITED,
  JSON_EMPTY,
  KEY_DOUBTFUL,
  LISTENER_FAILED,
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
import { NEEDS_RESTART } from "../../../shared/live-config/config-reloader.ts";
import { NO_DATA_YET } from "../../../host/program/data/first-data.ts";
import { causeText } from "../../../proxy/status/cause-text.ts";
import { nearestPlace, placeInApplication } from "../../../shared/runtime/application-place.ts";
import { safeText } from "../terminal/safe-text.ts";
import { isOfApplication, isPrint, loggedText } from "./printed-text.ts";
import { ONLY_STARTS } from "../../../shared/wire/vault-outage.ts";
import { parseJson } from "../../../shared/versioned-json.ts";

export interface LogSummary {
  /** `serving`: a host began to serve. `trouble`: shown in another colour. */
  readonly kind: "news" | "serving" | "trouble";
  /** Does not name the reporting node, so that the same event from several nodes is shown once. */
  readonly text: string;
  /** The pool that the reporting host has begun to serve. */
  readonly serves?: string;
  /** The pool that the reporting host has begun to follow. */
  readonly follows?: string;
  /** The reporting host no longer takes part in a pool. */
  readonly isOffline?: true;
  /** The reporting process cannot take a pool over. */
  readonly isUnfit?: true;
  /** The node that a proxy has found down, or has heard again. */
  readonly verdict?: string;
  /** Nodes also report it while hosts are restarted on purpose. */
  readonly isOfHandover?: true;
  /** A trouble that is none if its end follows at once. */
  readonly mayPass?: true;
  /** The epoch of a pool in the line. A repeated or older epoch is not shown. */
  readonly epoch?: { readonly of: string; readonly number: number };
  /** Only one node reports it, so the same text again is another event. */
  readonly isSingle?: true;
  /** What many events with texts of their own have in common, such as the place of a mistake in the application. */
  readonly cause?: string;
  /** Why the host cannot load the application. Each host finds the same at each start. */
  readonly loadError?: string;
  /** A trouble that lasts, or its end. An end without a beginning is not shown: proxies also report it of a host that is new. */
  readonly lasting?: { readonly of: string; readonly over: boolean };
}

type Fields = Readonly<Record<string, unknown>>;
type Sentence = (fields: Fields) => LogSummary | null;

const WARN = 40;
/** The line that a node prints beside its log if it cannot start. */
const ERROR_LINE = /^hotspare: (?!internal error)/;

const LOAD_ERROR =
  /(?<=^\S+: (?:the pool cannot be served here: )?)Cannot load the application .*?(?=(?: \(HS_APP_INVALID\))?$)/;

/** Returns `null` if the line is not relevant. */
export function summarizeLine(line: string, node: string): LogSummary | null {
  const summary = summaryOf(line, node);
  const [loadError] = LOAD_ERROR.exec(summary?.text ?? "") ?? [];
  if (summary === null || loadError === undefined) return summary;
  // Only the first of these lines is shown, so each has the code.
  return { ...summary, loadError, text: summary.text.replace(/(?: \(HS_APP_INVALID\))?$/, " (HS_APP_INVALID)") };
}

function summaryOf(line: string, node: string): LogSummary | null {
  const fields = line.startsWith("{") ? parseJson(line) : null;
  // An incomplete line, or not a log line.
  if (!isFields(fields))
    return ERROR_LINE.test(line) ? trouble(`${node}: ${text(line.slice("hotspare: ".length))}`) : null;
  const { verdict, reason, msg, level } = fields;
  // An application may log fields of any name, also those of a request's body. They are no event of the cluster.
  if (isPrint(fields)) return null;
  const event = isOfApplication(fields) ? undefined : fields["event"];
  const gap = event === "pool" ? summarizeGap(fields) : null;
  if (gap !== null) return gap;
  const change = summarizeEvent({ ...fields, type: event, verdict: { type: verdict, reason } });
  // Each proxy finds the end at another moment.
  if (change && event === "attention")
    return { ...change, lasting: { of: text(fields["headline"]), over: fields["isOver"] === true } };
  if (change !== undefined) return change && { ...change, text: `${change.text}${earlier(fields)}` };
  const known = SENTENCES.get(String(msg));
  if (known) return known({ ...fields, node });
  if (typeof level !== "number" || level < WARN) return null;
  return isOfApplication(fields) ? summarizeWarning(fields, node) : otherTrouble(node, fields, placeInApplication);
}

/** A plugin may log an error of the application alone, as that for WebSockets does. Its text is then the message, too. */
function otherTrouble(subject: string, fields: Fields, placeOf: (error: unknown) => string | null): LogSummary {
  const { msg, err } = fields;
  const place = placeOf(err) ?? fields["sentTwiceIn"] ?? null;
  const why = because(fields) === `: ${text(msg)}` ? "" : because(fields);
  return trouble(`${subject}: ${text(msg)}${place === null ? "" : ` at ${text(place)}`}${why}`);
}

function summarizeWarning(fields: Fields, node: string): LogSummary {
  const { upgradeOf, err } = fields;
  if (because(fields) === "") return trouble(`${node} | ${loggedText(fields)}`);
  return upgradeOf === undefined || !isFields(err)
    ? otherTrouble(node, fields, nearestPlace)
    : mistake(`GET ${text(upgradeOf)} failed`, { ...fields, path: upgradeOf, place: nearestPlace(err) });
}

/** A proxy may look between the two halves of a handover, or hear of a takeover later than another one. */
function summarizeGap(fields: Fields): LogSummary | null {
  const { pool, state } = fields;
  const lasting = { of: `unserved ${text(pool)}`, over: state === "serving" };
  if (lasting.over) return { ...news(`${text(pool)} is served again`), lasting };
  const gap = state === "waiting" ? summarizeEvent({ ...fields, type: "pool" }) : null;
  return gap ? { ...gap, lasting, mayPass: true } : null;
}

const NEWS_MS = 5000;

/** A proxy that starts logs the last large commits again. */
function earlier({ event, time, atMs }: Fields): string {
  const isOld = event === "large-commit" && Number(time) - Number(atMs) > NEWS_MS;
  return isOld ? `; that was at ${formatTime(Number(atMs))}` : "";
}

/** Returns `null` if the proxy's event is not relevant, and `undefined` if this version does not know it. */
export function summarizeEvent(event: Fields): LogSummary | null | undefined {
  const { type, host, pool, epoch, phases, writes } = event;
  try {
    // Proxies of older versions do not tell which pools operators took out.
    const whole = { exported: [], alone: [], ...event };
    const { tone, text: sentence, isMinor } = eventText(whole as unknown as ChangeEvent);
    // Without phases the host itself tells that it serves.
    if (isMinor || (type === "served" && phases === null)) return null;
    const judged = type === "verdict" || type === "proxy" ? text(host ?? event["proxy"]) : undefined;
    return {
      kind: tone === "bad" || tone === "warn" ? "trouble" : "news",
      text: safeText(sentence),
      ...(type === "served" && { epoch: { of: `served ${text(pool)}`, number: Number(epoch) } }),
      ...((type === "served" || (type === "pool" && event["state"] === "waiting")) && { isOfHandover: true }),
      ...(judged !== undefined && { verdict: judged, lasting: { of: `down ${judged}`, over: tone === "ok" } }),
      ...(type === "vault" && { lasting: { of: `vault ${text(host)}`, over: writes === true } }),
    };
  } catch {
    return undefined;
  }
}

/** By the message of a host. */
const SENTENCES: ReadonlyMap<string, Sentence> = new Map<string, Sentence>(
  Object.entries({
    serving: ({ node, pool, epoch, reason, phasesMs }) => ({
      kind: "serving",
      text: `${text(node)} serves pool ${text(pool)} in epoch ${text(epoch)} (${text(reason)}${total(phasesMs)})`,
      serves: text(pool),
    }),
    "role changed": ({ node, pool, from, to, reason }) => {
      if (from === to) return null;
      const why = typeof reason === "string" && reason !== "" ? ` (${causeText(text(reason), "the primary")})` : "";
      const sentence = news(`${text(node)} is ${text(to)} in pool ${text(pool)}${why}`);
      if (to === "offline") return { ...sentence, isOffline: true };
      if (to === "standby") return { ...sentence, follows: text(pool) };
      return to === "fenced" || to === "taking-over" ? { ...sentence, isOfHandover: true } : sentence;
    },
    "newest fence": ({ pool, epoch, owner, slot }) => ({
      ...news(`the newest fence of pool ${text(pool)} is ${text(owner)}'s, epoch ${text(epoch)}, slot ${text(slot)}`),
      epoch: { of: `fence ${text(pool)}`, number: Number(epoch) },
      isOfHandover: true,
    }),
    "the program answers": ({ node, pool, ms }) => ({
      ...news(`the server of pool ${text(pool)} answers at ${text(node)}, ${text(ms)} ms after its start`),
      isSingle: true,
    }),
    // Each node reports it, and one restart is enough.
    [NEEDS_RESTART]: ({ pendingRestart }) =>
      trouble(
        `the configuration was changed, but ${listOf(pendingRestart)} needs a restart: press Ctrl-C, and start \`up\` again`,
      ),
    // Of several hosts on a machine one begins a new pool.
    "not fit to take over": (fields) =>
      text(fields["reason"]).startsWith(NO_DATA_YET)
        ? null
        : {
            ...trouble(`${text(fields["node"])}: not fit to take over${because(fields)}`),
            isUnfit: true,
            lasting: { of: unfitOf(fields), over: false },
            // A standby that starts with a part of an import has the rest a moment later.
            ...(text(fields["reason"]).includes(IMPORT_MARK) && { mayPass: true }),
          },
    "the pool was not handed over": (fields) => ({
      ...trouble(`${text(fields["node"])}: the pool was not handed over${because(fields)}`),
      isOfHandover: true,
    }),
    "fit to take over again": (fields) => ({
      ...news(`${text(fields["node"])} is fit to take over again`),
      lasting: { of: unfitOf(fields), over: true },
    }),
    "the vault has a pool that no configuration has: if its id was changed, change it back": ({ pool }) =>
      trouble(
        `the vault has pool ${text(pool)}, which no configuration has. If you need its data, write that id into the configuration again; if not, run \`hotspare pool forget ${text(pool)}\``,
      ),
    "the host waits for its vault": (fields) => {
      const node = text(fields["node"]);
      return because(fields).endsWith(ONLY_STARTS)
        ? news(`${node} starts${because(fields)}`)
        : trouble(`${node}: the host waits for its vault${because(fields)}`);
    },
    alarm: ({ node, pool, code, slot, reason }) =>
      trouble(`${text(node)}: alarm of pool ${text(pool)} at slot ${text(slot)}: ${text(reason)} (${text(code)})`),
    "alarm over": ({ node, pool }) => news(`${text(node)}: the alarm of pool ${text(pool)} is over`),
    "checkpoint published": ({ node, pool, slot, durationMs }) =>
      news(`${text(node)} made a checkpoint of pool ${text(pool)} at slot ${text(slot)} in ${text(durationMs)} ms`),
    "two attempts at a request ended without a response": (fields) =>
      trouble(`${requestOf(fields)}: two attempts ended without a response`),
    "a request failed": (fields) =>
      mistake(
        `${requestOf(fields)} failed`,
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
      if (method === undefined || because(fields).includes("already sent"))
        return mistake(`${prefixOf(fields["request"])}${text(call)} failed, and no \`catch\` handles that`, fields);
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
      mistakeOrRoute(
        `${prefixOf("method" in fields ? requestOf(fields) : fields["request"])}a callback failed`,
        fields,
      ),
    [SLIP_INSIDE]: (fields) =>
      mistake(`${prefixOf(fields["request"])}an async function inside a write or read failed`, fields),
    [THREAD_BUSY]: (fields) =>
      mistake(
        `${prefixOf(fields["request"])}the application keeps ${text(fields["node"])} busy. Is there an endless loop`,
        fields,
        "?",
      ),
    [SLIP_WAITED]: (fields) =>
      mistake(
        `${requestOf(fields)}: the answer waited for ${text(fields["call"])}. Is an \`await\` missing`,
        fields,
        `, or where that function is called${routeOf(fields)}? After a failed Promise.all this is normal`,
      ),
    [SLIP_UNUSED]: (fields) =>
      mistake(`${requestOf(fields)}: nobody awaited ${text(fields["call"])}. Is an \`await\` missing`, fields, "?"),
    [WRITE_NESTED]: (fields) =>
      mistake(`${prefixOf(fields["request"])}pool.write is called inside another write`, fields),
    [CHANGE_DROPPED]: (fields) => mistake(`${prefixOf(fields["request"])}${CHANGE_DROPPED}`, fields),
    [REFUSAL_COMMITS]: (fields) =>
      mistake(`${prefixOf(fields["request"])}a write changes rows despite its refusal`, fields),
    [JOB_BUSY]: (fields) => mistake(JOB_BUSY, fields),
    [JOB_KEYLESS]: (fields) => mistake("each attempt of a job may repeat the write", fields),
    [STEP_RENAMED]: (fields) => mistake("each attempt of a job repeats the step", fields),
    [JOB_UNAWAITED]: (fields) => mistake("a job did not await pool.read", fields),
    [WRITE_KEYLESS]: (fields) => mistake(`${prefixOf(fields["request"])}a takeover may repeat the write`, fields),
    [JOB_DROPPED]: (fields) => mistake("a job was not added", fields),
    [FILE_UNNAMED]: (fields) => mistake(`${requestOf(fields)}: Hotspare will remove the file that was stored`, fields),
    [LISTENER_FAILED]: (fields) =>
      mistake(
        `${prefixOf(fields["request"])}the listener of ${text(fields["of"] ?? "pool")}.on("${text(fields["event"])}") failed`,
        fields,
      ),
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
  } satisfies Readonly<Record<string, Sentence>>),
);

const news = (sentence: string): LogSummary => ({ kind: "news", text: sentence });
const trouble = (sentence: string): LogSummary => ({ kind: "trouble", text: sentence });

/** A mistake of the application, with its place. */
function mistake(sentence: string, fields: Fields, end = ""): LogSummary {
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
    : mistake(sentence, fields);

const LEFT_RUNNING = "nobody awaits its function. If a timer calls it, stop that timer when the response closes";
const TIMER_ON_STANDBY =
  'each host runs the timers of the application. Start yours on the event "primary" and stop it on "standby" (pool.on), or use a job';

const routeOf = ({ route }: Fields): string => (typeof route === "string" ? ` in the route at ${text(route)}` : "");

const requestOf = ({ method, path }: Fields): string => `${text(method)} ${text(path)}`;

const prefixOf = (name: unknown): string => (typeof name === "string" ? `${text(name)}: ` : "");

const listOf = (names: unknown): string => (Array.isArray(names) ? names.map(text).join(", ") : text(names));

const isFields = (value: unknown): value is Fields => typeof value === "object" && value !== null;

const text = (value: unknown): string =>
  typeof value === "string" ? safeText(value) : typeof value === "number" ? String(value) : "unknown";

const because = ({ reason, err }: Fields): string => {
  if (typeof reason === "string" && reason !== "") return `: ${text(reason)}`;
  if (typeof err === "string" || typeof err === "number") return `: ${text(err)}`;
  return isFields(err) && typeof err["message"] === "string" ? `: ${text(err["message"])}` : "";
};

const total = (phases: unknown): string =>
  isFields(phases) && typeof phases["total"] === "number" ? `, takeover ${Math.round(phases["total"])} ms` : "";

const unfitOf = ({ node, pool }: Fields): string => `unfit ${text(node)} ${text(pool)}`;
