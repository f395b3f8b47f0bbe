/** An error in the file of the jobs: what operators see. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { extname, join } from "node:path";
import { expect, test } from "vitest";
import { systemClock } from "../../shared/system-clock.ts";
import { hotspare } from "../deploy/console.ts";
import { MAIN } from "../program.ts";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";

const APP = join(import.meta.dirname, "..", "host", "app", "jobs", "job-app.ts");
const NO_TABLES = join(import.meta.dirname, "..", "host", "app", "workers", "price-app.ts");

test("status and doctor name the file and its error, and give no other advice", async () => {
  const folder = mkdtempSync(join(tmpdir(), "hotspare-worker-"));
  const module = join(folder, "jobs.mjs");
  writeFileSync(module, 'throw new Error("the mail server is not configured");\n');
  const pools = `pools: [{ id: main, app: ${APP}, workers: { module: ${module} } }]`;
  const nodes = await Nodes.make({ hosts: 2, extra: pools });
  try {
    nodes.startAll();
    await nodes.served();
    const expected = `the worker ${module} ends again and again`;
    await until(async () => (await nodes.output("status")).includes(expected), { everyMs: 200 });
    expect(await nodes.output("status")).toContain("Error: the mail server is not configured");
    const found = await nodes.output("doctor");
    expect(found).toContain(expected);
    expect(found).toContain("Error: the mail server is not configured");
    expect(found).toContain("correct that file");
  } finally {
    await nodes.end();
    rmSync(folder, { recursive: true });
  }
});

test("switchover warns that the next host lacks the file", async () => {
  const pools = `pools: [{ id: main, app: ${APP}, workers: { module: ${APP}.gone.mjs } }]`;
  const nodes = await Nodes.make({ hosts: 2, extra: pools });
  try {
    nodes.startAll();
    await nodes.served();
    const next = (await nodes.primary()) === "host-a" ? "host-b" : "host-a";
    await until(async () => (await nodes.report(next))?.workerProblem !== undefined, { everyMs: 200 });
    for (const flags of [["--dry-run"], []]) {
      const args = ["switchover", "--to", next, ...flags, "--config", nodes.config];
      const { code, out, err } = await hotspare(args, { clock: systemClock, env: process.env });
      expect([code, out + err]).toEqual([0, expect.stringMatching(`${next} reports: .*gone.mjs`)]);
    }
  } finally {
    await nodes.end();
  }
});

/** Of the program that the nodes run: another copy would count as code of the application. */
const API = join(MAIN, "../../../host/api", `public${extname(MAIN)}`);
const RUNS_JOBS = `import { runJobs } from "${API}";
export default runJobs({ mail: { run() {} } });`;

test.for([
  ["without an export", "export const jobs = {};\n", /Error: \S+jobs.mjs has no default export/],
  ["with a syntax error", "\nexport default (;\n", /SyntaxError: .*jobs.mjs:2/],
  ["that is missing", null, /Error: the worker \S+jobs.mjs does not exist/],
  [
    "with a wrong field, at the line of that job",
    RUNS_JOBS.replace("mail: {", '\nsms: { run() {} },\nmail: { every: "5m",'),
    /Error: Job mail cannot be used: every: found 5m.*jobs.mjs:4\)/,
  ],
  [
    "that lacks their tables",
    RUNS_JOBS,
    /Error: the worker \S+jobs.mjs runs jobs, but .* Add jobTables to its schema/,
    NO_TABLES,
  ],
] as const)(
  "the log begins with the sentence about a file of jobs %s, not with a line of Hotspare",
  async ([, text, sentence, app = APP]) => {
    const folder = mkdtempSync(join(tmpdir(), "hotspare-worker-"));
    const module = join(folder, "jobs.mjs");
    if (text !== null) writeFileSync(module, text);
    const nodes = await Nodes.make({
      hosts: 1,
      extra: `pools: [{ id: main, app: ${app}, workers: { module: ${module} } }]`,
    });
    try {
      nodes.startAll();
      const printed = (): string | undefined =>
        nodes
          .log("host-a")
          .split("\n")
          .find((line) => line.includes('"program":true'));
      await until(() => printed() !== undefined);
      expect(printed()).toMatch(sentence);
    } finally {
      await nodes.end();
      rmSync(folder, { recursive: true });
    }
  },
);
