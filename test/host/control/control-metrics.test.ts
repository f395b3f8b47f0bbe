import { expect, test } from "vitest";
import { ControlMetrics } from "../../../host/control/control-metrics.ts";
import { POOL, reportOf } from "./control-report.ts";

test("the metric for refused writes is set while a primary refuses writes, and only then", async () => {
  const pools = [POOL, { ...POOL, pool: "full", writesRefused: "HS_VAULT_FULL: 3 files are free" }];
  const text = await new ControlMetrics().text(reportOf(pools), new Map(), 0);
  expect(text).toContain('hotspare_writes_refused{pool="main"} 0');
  expect(text).toContain('hotspare_writes_refused{pool="full"} 1');
});

test("the metrics tell of lost files and of a nearly full disk", async () => {
  const pools = [{ ...POOL, lostFiles: { count: 3, first: "a" }, shortage: "the disk of /srv is nearly full" }];
  const text = await new ControlMetrics().text(reportOf(pools), new Map(), 0);
  expect(text).toContain('hotspare_files_lost{pool="main"} 3');
  expect(text).toContain('hotspare_disk_low{pool="main"} 1');
});
