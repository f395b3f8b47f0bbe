/** Which term of a pool has a time, also if the clock of a host was wrong. */
import { expect, test } from "vitest";
import { termAfter, wrongClocks, type PastTerm } from "../../../deploy/cli/vault-reader/past-terms.ts";

const at = (text: string): number => Date.parse(`${text}:00`);
const term = (epoch: number, from: string, to: string): PastTerm => ({
  epoch,
  owner: `host-${epoch}`,
  from: epoch * 10,
  to: epoch * 10 + 9,
  fromMs: at(from),
  toMs: at(to),
});
const first = term(1, "2026-12-22T10:00", "2026-12-22T10:30");
const last = term(3, "2026-12-22T11:00", "2026-12-22T11:30");

test.each([
  ["right", term(2, "2026-12-22T10:30", "2026-12-22T10:59"), "2026-12-22T10:40", 2, []],
  ["years behind", term(2, "2019-01-01T00:00", "2019-01-01T00:30"), "2026-12-22T10:10", 1, ["host-2"]],
  ["years behind", term(2, "2019-01-01T00:00", "2019-01-01T00:30"), "2026-12-22T11:10", 3, ["host-2"]],
  // Not after what the person wants back, although later commits are lost from the copy.
  ["years ahead", term(2, "2035-01-01T00:00", "2035-01-01T00:30"), "2026-12-22T11:10", 2, ["host-2", "host-3"]],
])("restore --at takes the first term with a later record if a clock was %s", (_, middle, time, epoch, wrong) => {
  const terms = [first, middle, last];
  expect(termAfter(terms, at(time))?.epoch).toBe(epoch);
  const told = wrongClocks(terms, at("2026-12-22T12:00"));
  expect(told.map((text) => text.slice(0, "host-1".length))).toEqual(wrong);
});

test("restore --at also names a clock that is ahead of the present one as wrong", () => {
  expect(wrongClocks([first], at("2026-12-22T09:00"))).toEqual([
    "host-1 began to serve at 2026-12-22 10:00:00 by its clock (epoch 1), and has served until 2026-12-22 10:30:00",
  ]);
  expect(termAfter([first, last], at("2026-12-22T12:00"))).toBeNull();
});
