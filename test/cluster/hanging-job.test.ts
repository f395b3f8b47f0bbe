/** The statements of a job run in the primary, and nothing can interrupt one. */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, onTestFinished, test } from "vitest";
import { root } from "../source-code.ts";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";

const API = JSON.stringify(pathToFileURL(join(root, "host/api/public.ts")));
const ENDLESS = "with recursive t (n) as (select 1 union all select n from t) select count(*) from t";
const JOBS = `import { runJobs } from ${API};
export default runJobs({ report: { run: ({ pool }) => pool.read("local", "${ENDLESS}") } });`;
const APP = `import { addJob, jobTables } from ${API};
export const schema = [jobTables];
export const worker = new URL("./jobs.mjs", import.meta.url);
export default (app, { pool }) => {
  app.post("/", (request) => pool.write(request, (db, commit) => addJob(db, commit, "report", null)));
};`;

test("a job whose query never ends is named, and set aside after three hosts have hung", async () => {
  const extra = "health: { hang: 2s, stable: 0, damp: 0 }\npools: [{ id: main, app: ./app.mjs }]";
  const nodes = await Nodes.make({ hosts: 3, proxies: 1, extra });
  onTestFinished(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));
  writeFileSync(join(nodes.folder, "app.mjs"), APP);
  writeFileSync(join(nodes.folder, "jobs.mjs"), JOBS);
  nodes.startAll();
  let primary = await nodes.served();
  expect((await fetch(nodes.url(), { method: "POST" })).status).toBe(200);
  for (let hangs = 0; hangs < 3; hangs += 1) {
    const hung = primary;
    await until(async () => ![null, hung].includes(await nodes.primary()));
    primary = await nodes.served();
    // As a supervisor does.
    await nodes.signal(hung, "SIGKILL");
    nodes.start(hung);
  }
  await until(() => /"job":"report".*names a line that kept it busy.*It is set aside/.test(nodes.log(primary)));
  expect(await nodes.command("jobs")).toContain("its host hung while it ran");
  expect(await nodes.served()).toBe(primary);
});
