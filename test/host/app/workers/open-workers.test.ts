import { pino } from "pino";
import { expect, test } from "vitest";
import { jobTables } from "../../../../host/app/jobs/tables/job-tables.ts";
import { openWorkers, type OpenWorkersOptions } from "../../../../host/app/workers/open-workers.ts";
import { schema as spaces } from "../../../../host/spaces/plugin.ts";

test.each([
  ["with jobs", [jobTables], 1],
  ["without jobs", [], 0],
  ["with spaces, whose clients run the jobs,", spaces, 0],
])("an application %s that exports no worker is warned as it deserves", (_, schema, warnings) => {
  const lines: string[] = [];
  const log = pino({}, { write: (line) => void lines.push(line) });
  const options = { app: { name: "app.ts", schema }, config: { module: null, count: 1, on: "primary" }, log };
  expect(openWorkers(options as unknown as OpenWorkersOptions)).toBeNull();
  expect(lines.filter((line) => line.includes("export const worker"))).toHaveLength(warnings);
});
