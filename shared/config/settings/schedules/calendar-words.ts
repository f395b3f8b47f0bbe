/** Reads a time in the calendar as people say it, such as `first Tuesday 10:00`. Pure. */

const WEEKDAYS = ["sunday", "monday", "tuesday", "wednesday", "thursday", "friday", "saturday"];
const WEEKS: Readonly<Record<string, string>> = {
  first: "1",
  "1st": "1",
  second: "2",
  "2nd": "2",
  third: "3",
  "3rd": "3",
  fourth: "4",
  "4th": "4",
  last: "L",
};
const FILLERS = /\b(?:every|each|on|at|the|of (?:the|each|every) month)\b|,/g;
const WORDS = /^(?:(\w+) )?([a-z]{3,10}) (\d{1,2})(?:[:.]([0-5]\d)(?: ?([ap])m)?| ?([ap])m)$/;

/** Returns the five fields of cron; `null`: the text says something else. */
export function cronOfWords(text: string): string | null {
  const words = text.toLowerCase().replaceAll(FILLERS, " ").trim().split(/\s+/).join(" ");
  const [, week, day = "", written = "", minute = "0", ...halves] = WORDS.exec(words) ?? [];
  const hour = hourOf(Number(written), halves.join(""));
  const days = daysOf(day, week);
  return hour === null || days === null ? null : `${Number(minute)} ${hour} * * ${days}`;
}

/** @param half `a` or `p`; empty: the day has 24 hours */
function hourOf(hour: number, half: string): number | null {
  if (half === "") return hour < 24 ? hour : null;
  return hour >= 1 && hour <= 12 ? (hour % 12) + (half === "p" ? 12 : 0) : null;
}

function daysOf(day: string, week: string | undefined): string | null {
  if (day === "day" || day === "daily") return week === undefined ? "*" : null;
  const weekday = day === "" ? -1 : WEEKDAYS.findIndex((name) => `${name}s`.startsWith(day));
  if (weekday === -1) return null;
  if (week === undefined) return String(weekday);
  return Object.hasOwn(WEEKS, week) ? `${weekday}#${WEEKS[week]}` : null;
}
