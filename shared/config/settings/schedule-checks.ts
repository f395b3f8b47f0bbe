/** Checks of a scheduled request: when, in which time zone, and to which path. Errors say what to write in the place of it. */
import { cronOfWords } from "./schedules/calendar-words.ts";
import { isZone, nextRunMs } from "./schedules/schedule.ts";
import type { Check } from "./checks.ts";

const ACCEPTED =
  'five fields of cron (minute, hour, day of the month, month, day of the week), such as "0 2 * * *" for two in the morning';
/** What cron and other schedulers have as words. */
const WORDS: Readonly<Record<string, string>> = {
  hourly: "0 * * * *",
  daily: "0 0 * * *",
  midnight: "0 0 * * *",
  nightly: "0 2 * * *",
  weekly: "0 0 * * 0",
  monthly: "0 0 1 * *",
  yearly: "0 0 1 1 *",
  annually: "0 0 1 1 *",
};
const HOUR_MINUTES = 60;
const DAY_HOURS = 24;

export const cronLine: Check<string> = {
  accepted: ACCEPTED,
  parse: (raw) => (typeof raw === "string" && isReached(raw) ? raw.trim() : undefined),
  suggest: (raw) => {
    const line = lineOf(raw.trim().toLowerCase());
    return line === null ? null : `the five fields of cron, here "${line}"`;
  },
};

/** Its value is the line of cron. */
export const calendarLine: Check<string> = {
  accepted:
    'a day and a time, such as "first Tuesday 10:00", "last Friday 9:30" or "Monday 10:00", or five fields of cron',
  parse: (raw) => (typeof raw === "string" ? cronLine.parse(cronOfWords(raw) ?? raw) : undefined),
};

export const timeZone: Check<string> = {
  accepted: "the name of a time zone, such as Europe/Berlin",
  parse: (raw) => (typeof raw === "string" && isZone(raw) ? raw : undefined),
};

/** With its query; what follows `#` never reaches a server. */
const PATH = /^\/[!"$-~]{0,1023}$/;

export const requestPath: Check<string> = {
  accepted: "a path that begins with /, such as /reports/nightly",
  parse: (raw) => (typeof raw === "string" && PATH.test(raw) ? raw : undefined),
  suggest: (raw) => {
    const [, path = ""] = /^(?:(?:POST +)?https?:\/\/[^/]*|POST +)?(.*)$/i.exec(raw) ?? [];
    const suggested = path.startsWith("/") ? path : `/${path}`;
    return suggested !== "/" && PATH.test(suggested) ? `${suggested}, a path that begins with /` : null;
  },
};

function isReached(every: string): boolean {
  try {
    return nextRunMs({ every }, 0) !== null;
  } catch {
    return false;
  }
}

/** Returns the line of cron for what people write in its place; `null`: there is none. */
function lineOf(written: string): string | null {
  const word = WORDS[written.replace(/^@/, "")];
  if (word !== undefined) return word;
  const [, hour, minute] = /^(\d{1,2}):(\d{2})$/.exec(written) ?? [];
  if (hour !== undefined && Number(hour) < DAY_HOURS && Number(minute) < HOUR_MINUTES)
    return `${Number(minute)} ${Number(hour)} * * *`;
  const [, count, unit] = /^(?:@?every +)?(\d{1,4}) *(m|h|d)[a-z]*$/.exec(written) ?? [];
  if (count === undefined) return null;
  const minutes = Number(count) * ({ m: 1, h: HOUR_MINUTES, d: HOUR_MINUTES * DAY_HOURS }[unit ?? ""] ?? 0);
  if (minutes === 1) return "* * * * *";
  if (minutes > 0 && minutes < HOUR_MINUTES && HOUR_MINUTES % minutes === 0) return `*/${minutes} * * * *`;
  const hours = minutes / HOUR_MINUTES;
  if (hours === 1) return "0 * * * *";
  if (hours === DAY_HOURS) return "0 0 * * *";
  return Number.isInteger(hours) && hours > 0 && DAY_HOURS % hours === 0 ? `0 */${hours} * * *` : null;
}
