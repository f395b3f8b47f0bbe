/** Writes times and durations for people. */
const SECOND_MS = 1000;
const MINUTE_MS = 60 * SECOND_MS;
const HOUR_MS = 60 * MINUTE_MS;
const DAY_MS = 24 * HOUR_MS;

/** Has one unit, and changes to the next at two of it, so that little is lost by rounding. */
export function spanText(ms: number): string {
  if (ms < SECOND_MS) return `${Math.round(ms)} ms`;
  if (ms < 2 * MINUTE_MS) return `${Math.round(ms / SECOND_MS)} s`;
  if (ms < 2 * HOUR_MS) return `${Math.round(ms / MINUTE_MS)} min`;
  return ms < 2 * DAY_MS ? `${Math.round(ms / HOUR_MS)} h` : `${Math.round(ms / DAY_MS)} days`;
}

/** Month, day and time in UTC. */
export const timeText = (atMs: number): string => new Date(atMs).toISOString().slice(5, 19).replace("T", " ");

const digits = (value: number, count = 2): string => String(value).padStart(count, "0");
const timeOfDay = (date: Date): string =>
  [date.getHours(), date.getMinutes(), date.getSeconds()].map((value) => digits(value)).join(":");

/** Formats a wall time for people: local, to the second. `2026-05-17 12:03:04`. */
export function formatTime(wallMs: number): string {
  const date = new Date(wallMs);
  if (Number.isNaN(date.getTime())) return "unknown";
  return `${date.getFullYear()}-${digits(date.getMonth() + 1)}-${digits(date.getDate())} ${timeOfDay(date)}`;
}

/** Formats only the time of day, to the millisecond, for events in quick succession. `12:03:04.567`. */
export function formatClockTime(wallMs: number): string {
  const date = new Date(wallMs);
  return Number.isNaN(date.getTime()) ? "unknown" : `${timeOfDay(date)}.${digits(date.getMilliseconds(), 3)}`;
}
