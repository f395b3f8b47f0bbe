/** The key `drills`: a time in the calendar as people say it. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { cronOfWords } from "../../../shared/config/settings/schedules/calendar-words.ts";
import { nextRunMs } from "../../../shared/config/settings/schedules/schedule.ts";
import { configOf, EXAMPLE, refusalOf } from "./example-config.ts";

const withDrills = (every: string, more = ""): string =>
  `${EXAMPLE}drills: { every: ${JSON.stringify(every)}${more} }\n`;
/** A Thursday. */
const NOW_MS = Date.parse("2027-04-01T00:00Z");

describe("drills.every", () => {
  it.each([
    ["first Tuesday 10:00", "2027-04-06T10:00"],
    ["First tuesday of the month at 10:00", "2027-04-06T10:00"],
    ["every 2nd Tue, 9.30", "2027-04-13T09:30"],
    ["last Friday 2:05 pm", "2027-04-30T14:05"],
    ["Mondays 12am", "2027-04-05T00:00"],
    [" every  Sunday at 12 PM ", "2027-04-04T12:00"],
    ["daily 04:00", "2027-04-01T04:00"],
    ["every day at 4am", "2027-04-01T04:00"],
    ["0 10 15 * *", "2027-04-15T10:00"],
  ])("reads %s", (words, next) => {
    const { every } = configOf(withDrills(words)).drills;
    expect(nextRunMs({ every: every ?? "" }, NOW_MS)).toBe(Date.parse(`${next}Z`));
  });

  it.each(["first Tuesday", "10:00", "fifth Monday 10:00", "Tuesday 24:00", "Tuesday 13pm", "first day 10:00", "30d"])(
    "refuses %s, and shows what to write",
    (words) => {
      const { message } = refusalOf(withDrills(words));
      expect(message).toContain("drills.every");
      expect(message).toContain('"first Tuesday 10:00"');
    },
  );

  it("follows the summer time of its zone", () => {
    const { every, zone } = configOf(withDrills("first Tuesday 10:00", ", zone: Europe/Berlin")).drills;
    const next = (after: string): number | null => nextRunMs({ every: every ?? "", zone }, Date.parse(after));
    expect([next("2027-03-01"), next("2027-04-01")]).toEqual(
      ["2027-03-02T09:00Z", "2027-04-06T08:00Z"].map(Date.parse),
    );
  });

  it("turns any words into nothing, or into a line that has a next run", async () => {
    const word = fc.constantFrom(
      "first",
      "last",
      "constructor",
      "tue",
      "sun",
      "day",
      "at",
      "10:00",
      "0",
      "99",
      "pm",
      "#",
    );
    const text = fc.array(fc.oneof(word, fc.string({ maxLength: 3 })), { maxLength: 5 }).map((all) => all.join(" "));
    const isUsable = (every: string | null): boolean => every === null || nextRunMs({ every }, NOW_MS) !== null;
    await fc.assert(
      fc.property(text, (words) => isUsable(cronOfWords(words))),
      { seed: 1, numRuns: 3000 },
    );
  });
});
