import { expect, test } from "vitest";
import { namesAllPools, successorsIn, type Successors } from "../../../../deploy/cli/run/watch/find-successors.ts";
import { NO_DATA_YET } from "../../../../host/program/data/first-data.ts";

const primary = { pool: "main", role: "primary", serving: true, slot: 7, lagMs: 0, unfit: null, isCurrent: true };
const standby = { ...primary, role: "standby", serving: false };
const wrong = { ...standby, unfit: "Cannot apply the schema entry t" };
const withoutData = { ...standby, unfit: `${NO_DATA_YET}, and it has none` };

const cases: [string, readonly (typeof standby | typeof wrong)[], Successors][] = [
  ["one of them can serve", [primary, wrong, standby], "ready"],
  ["the pool has only one host", [primary], "ready"],
  ["no serving host has answered", [wrong, wrong], "later"],
  ["that of another pool has not answered", [primary, standby, { ...standby, pool: "b" }], "later"],
  ["no host has answered", [], "later"],
  ["its schema has an error", [primary, wrong, wrong], "never"],
  ["its server does not answer", [{ ...primary, program: { state: "starts" } } as typeof primary, wrong], "ready"],
  ["another pool has the error", [primary, standby, { ...primary, pool: "b" }, { ...wrong, pool: "b" }], "never"],
  ["it does not have all records yet, and so does not know the schema", [primary, { ...standby, slot: 6 }], "later"],
  ["it still tries the schema", [primary, { ...standby, untried: "it still tries it" } as typeof standby], "later"],
  [
    "it has just started, and does not know the end of the journal",
    [primary, { ...standby, isCurrent: false }],
    "later",
  ],
  ["it has not read the first data of a server yet", [primary, { ...withoutData, slot: 6 }], "later"],
  ["it has read all, and the pool has no data", [primary, withoutData], "never"],
  ["one is still restoring", [primary, wrong, { ...wrong, role: "restoring" }], "later"],
];

test.each(cases)("a serving host stops only for a successor: %s", (_, reports, expected) => {
  expect(successorsIn(reports, reports, true)).toBe(expected);
});

test("a serving host does not stop while the others start and do not answer yet", () => {
  expect(successorsIn([primary], [primary], false)).toBe("later");
});

test("a serving host does not stop while another one answers, and has not opened its pools yet", () => {
  expect(successorsIn([primary], [primary], namesAllPools({ opening: ["main"] }))).toBe("later");
  expect(successorsIn([primary], [primary], namesAllPools({}))).toBe("ready");
});
