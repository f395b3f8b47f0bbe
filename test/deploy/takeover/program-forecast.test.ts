/** How long clients wait for the server that a pool runs, after a takeover. */
import { expect, test } from "vitest";
import { forecastProgram, type ProgramReports } from "../../../deploy/cli/takeover/program-forecast.ts";
import type { NodeId } from "../../../shared/ids.ts";
import type { ProgramReport } from "../../../shared/wire/program-report.ts";
import { config } from "../diagnose/example-facts.ts";

const { park } = config.pools[0]!;
const pool = { run: "node server.js", park };
const successor = "host-b" as NodeId;
const answers = { state: "answers" } as const;
const from = (primary: ProgramReport | null): ProgramReports => ({ primary, successor: null });

test("the forecast takes the last start of a program on the successor, or else the longest one", () => {
  const starts = [
    { host: "host-a", ms: 9000 },
    { host: "host-b", ms: 400 },
  ];
  expect(forecastProgram(pool, successor, from({ ...answers, starts }))).toEqual({
    start: { what: "start of the program", ms: 400, from: "its last one on host-b" },
    remarks: [],
  });
  expect(forecastProgram(pool, successor, from({ ...answers, starts: starts.slice(0, 1) })).start?.ms).toBe(9000);
});

test("the forecast warns of a start that takes longer than clients may wait, or whose time is unknown", () => {
  const starts = [{ host: "host-b", ms: 39_000 }];
  expect(forecastProgram(pool, successor, from({ ...answers, starts })).remarks).toEqual([
    "the program starts slowly: its last start on host-b took 39 s. Requests wait for it, but clients may give up. Let standbys start it in advance; see docs/servers.md, Starting in advance",
  ]);
  expect(forecastProgram(pool, successor, from(null)).remarks).toHaveLength(1);
  expect(forecastProgram({ run: null, park }, successor, from(null))).toEqual({ start: null, remarks: [] });
});

test("the forecast counts no wait for a program that the successor has started in advance", () => {
  const starts = [{ host: "host-b", ms: 39_000 }];
  const found = forecastProgram(pool, successor, { primary: { ...answers, starts }, successor: answers });
  expect(found).toMatchObject({ start: { ms: 0 }, remarks: [] });
});
