/** Reads a past time as people write it: `10:42`, `yesterday 10:42`, `10 minutes ago`, or ISO 8601. Pure. */
import { WallClock } from "../../../shared/config/settings/schedules/wall-clock.ts";

export interface Now {
  readonly nowMs: number;
  /** The time zone of times without one, such as `Europe/Berlin`. */
  readonly zone: string;
}

export type PastTime = { readonly atMs: number } | { readonly problem: string };

/** Without "ago" as for `hotspare events --since`. */
const AGO =
  /^(?=\d|.* ago$)(\d{1,6}|an?|one) ?(s|secs?|seconds?|m|mins?|minutes?|h|hrs?|hours?|d|days?|w|weeks?)(?: ago)?$/;
const UNITS = { s: 1000, m: 60_000, h: 3_600_000, d: 86_400_000, w: 604_800_000 } as const;
const TIME =
  /^(?:(\d{4}-\d\d-\d\d|today|yesterday)(?: at |t| ))?(\d{1,2}:\d\d)(:\d\d)?([.,]\d{1,9})?(?: ?(z|utc|[+-]\d\d:?\d\d))?$/;
const DATE = /^\d/;
const EXAMPLES = '"10:42", "yesterday 10:42", "10 minutes ago", "2026-12-22 10:42" or "2026-12-22T10:42+01:00"';
const UNKNOWN: PastTime = { problem: `Expected a time such as ${EXAMPLES}` };

/** Of a time that clocks show twice in autumn it returns the first. */
export function readPastTime(text: string, { nowMs, zone }: Now): PastTime {
  const written = text.trim().toLowerCase().replaceAll(/\s+/g, " ");
  if (written === "now") return { atMs: nowMs };
  const ago = AGO.exec(written);
  if (ago !== null) {
    const [, count = "", [unit] = ""] = ago;
    const atMs = nowMs - (/^\d/.test(count) ? Number(count) : 1) * UNITS[unit as keyof typeof UNITS];
    return atMs < 0 ? UNKNOWN : { atMs };
  }
  const [, day, minute, second = ":00", fraction = "", offset] = TIME.exec(written) ?? [];
  if (minute === undefined || (offset !== undefined && !DATE.test(day ?? ""))) return UNKNOWN;
  const clock = new WallClock(zone);
  const today = clock.nameOf(nowMs).slice(0, "2026-12-22".length);
  const time = `${minute.padStart("10:42".length, "0")}${second}${fraction === "" ? "" : `.${fraction.slice(1, 4)}`}`;
  const on = (date: string): PastTime => timeOn({ date, time, offset }, clock);
  const found = on(day === undefined || day === "today" ? today : day === "yesterday" ? dayBefore(today) : day);
  if ("problem" in found || found.atMs <= nowMs) return found;
  // At ten past midnight "23:50" was yesterday.
  return day === undefined ? on(dayBefore(today)) : { problem: "This time is still to come" };
}

interface Written {
  readonly date: string;
  readonly time: string;
  /** `undefined`: that of the clock. */
  readonly offset: string | undefined;
}

function timeOn({ date, time, offset }: Written, clock: WallClock): PastTime {
  const shownMs = Date.parse(`${date}T${time}Z`);
  const minute = `${date}T${time.slice(0, "10:42".length)}`;
  // JavaScript takes the 30th of February for the 2nd of March.
  if (!(shownMs >= 0) || !new Date(shownMs).toISOString().startsWith(minute))
    return { problem: `There is no time ${minute.replace("T", " ")}` };
  if (offset !== undefined) return { atMs: shownMs - offsetMs(offset) };
  const atMs = clock.reachedMs(shownMs);
  return clock.nameOf(atMs).startsWith(minute)
    ? { atMs }
    : { problem: `Clocks were set forward on ${date}, and never showed ${time.slice(0, "10:42".length)}` };
}

function offsetMs(offset: string): number {
  const [, sign, hours, minutes] = /^([+-])(\d\d):?(\d\d)$/.exec(offset) ?? [];
  return (sign === "-" ? -1 : 1) * (Number(hours ?? 0) * UNITS.h + Number(minutes ?? 0) * UNITS.m);
}

const dayBefore = (date: string): string =>
  new Date(Date.parse(`${date}T00:00Z`) - UNITS.d).toISOString().slice(0, date.length);
