/** What a hundred pools report alike stands once in `status` and `doctor`. */
import { expect, test } from "vitest";
import { findingsText } from "../../../deploy/cli/diagnose/findings-text.ts";
import { diagnose } from "../../../deploy/cli/diagnose/findings/diagnose.ts";
import { nodeRemarks } from "../../../proxy/status/node-remarks.ts";
import type { JobReport } from "../../../shared/wire/job-report.ts";
import { report, withStandby } from "./example-facts.ts";

const POOLS = ["p", "p-2", "p-3", "p-4", "p-5"];

test("status folds the same remark of many pools, and keeps the others", () => {
  const alarms = [...POOLS.map((pool) => `${pool}: it still tries`), "a: it hangs", "b: it hangs", "two processes"];
  expect(nodeRemarks({ alarms })).toEqual([
    "p, p-2, p-3 and 2 more: it still tries",
    "a: it hangs",
    "b: it hangs",
    "two processes",
  ]);
});

test("doctor prints the same finding of many pools once, and names them all", () => {
  const finding = (pool: string, why: string) =>
    ({
      level: "warning",
      subject: "pools",
      text: `pool ${pool}: ${why}`,
      mend: `run it with --pool ${pool}`,
      stays: false,
      cause: null,
    }) as const;
  const findings = [
    ...POOLS.map((pool) => finding(pool, "no room")),
    finding("a", "it hangs"),
    finding("b", "it hangs"),
  ];
  expect(findingsText(findings, false).split(/\n */)).toEqual([
    "warning  pools: pool p: no room",
    "fix: run it with --pool p",
    "the same for pools p-2, p-3, p-4, p-5",
    "warning  pools: pool a: it hangs",
    "fix: run it with --pool a",
    "warning  pools: pool b: it hangs",
    "fix: run it with --pool b",
  ]);
});

// With two pools `hotspare jobs` refuses to run without the name of one.
test.each<[string, Partial<JobReport>]>([
  ["have failed", { failed: 1 }],
  ["are paused", { paused: ["mail"] }],
  ["are slow", { running: 1, slow: [{ name: "report", runMs: 180_000, usualMs: 3000 }] }],
  ["no worker runs", { waiting: 1, unclaimed: ["mail"] }],
  ["wait for a busy worker", { waiting: 1, running: 1, unclaimed: ["mail"] }],
  ["wait for one that runs alone", { waiting: 1, running: 1, unclaimed: ["mail"], alone: ["report"] }],
])("doctor names the pool in each command for jobs that %s", (_, some) => {
  const counts = { later: 0, waiting: 0, running: 0, failed: 0, donePerMinute: 0, waitMs: 130_000 };
  const jobs = { ...counts, unclaimed: [], slow: [], paused: [], ...some };
  const commands = diagnose(withStandby({ report: report({}, { jobs }) })).flatMap(
    ({ mend }) => mend?.match(/hotspare jobs \S+ \S+/g) ?? [],
  );
  expect(new Set(commands)).toEqual(new Set(["hotspare jobs --pool main"]));
});
