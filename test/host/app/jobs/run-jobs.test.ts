/** Jobs in real worker processes, on a pool without failover. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { JOB_ERRED, JOB_MISREAD, JSON_EMPTY, STEP_UNKEPT, VALUE_MISSED } from "../../../../host/app/calls/slip-log.ts";
import { until } from "../../../until.ts";
import { add, ask, effects, ended, errors, jobs, restart, useJobService } from "./job-service.ts";

useJobService();

test("each job takes effect once, also beside others, and its key is known afterwards", async () => {
  expect(await add("count", { count: 200 })).toBe(200);
  expect([await add("count", { options: { key: "once" } }), await add("count", { options: { key: "once" } })]).toEqual([
    1, 0,
  ]);
  await ended();
  const found = await effects();
  expect([found.length, new Set(found).size]).toEqual([201, 201]);
  expect(await add("count", { options: { key: "once" } })).toBe(0);
});

test("a job that fails runs again, and is set aside with its error when it has failed too often", async () => {
  await add("weak", { data: 1 });
  await add("weak", { data: 9 });
  await ended();
  const [first, second] = (await jobs()).toSorted((a, b) => a.id.localeCompare(b.id));
  expect(first).toMatchObject({ state: "done", failures: 1, error: null });
  expect(second).toMatchObject({ state: "failed", failures: 2, error: "attempt 2 failed" });
  expect(await effects()).toEqual([first!.id]);
});

test("no more jobs begin than their rate allows", async () => {
  await add("rare", { count: 3 });
  await until(async () => (await effects()).length > 0, { everyMs: 20 });
  await add("count", { count: 20 });
  await until(async () => (await effects()).length > 20, { everyMs: 20 });
  const states = (await jobs()).filter(({ name }) => name === "rare").map(({ state }) => state);
  expect(states.toSorted()).toEqual(["done", "waiting", "waiting"]);
});

test("a step that has ended does not run again", async () => {
  await add("stepwise");
  await ended();
  expect(await effects()).toEqual(["charged in attempt 1"]);
});

test("the writes and the end of a job are one commit, which happens or fails as a whole", async () => {
  await add("wrong");
  await ended();
  expect([await effects(), (await jobs())[0]]).toMatchObject([[], { state: "failed" }]);
  expect((await jobs())[0]?.error).toContain("nowhere");
});

test("a job fails when it does not await its end, or gives two steps one name", async () => {
  await add("hasty");
  await add("twins");
  await ended();
  const errors = new Map((await jobs()).map(({ name, error }) => [name, error]));
  expect(errors.get("hasty")).toContain("no such table: nowhere");
  expect(errors.get("twins")).toContain("two steps have the name send");
});

test("a job that passes wrong values to complete is told so in its own words, with its line", async () => {
  for (const data of ["flat", "apart", "few", "promise"]) await add("sloppy", { data });
  await ended();
  const found = (await jobs()).map(({ error }) => error).join("\n");
  expect(found).toContain("A statement with values is a list: [sql, value, …]");
  expect(found).toContain("statement 2 is no SQL");
  expect(found).toContain("is of the type Promise. Is an `await` missing?");
  const lacking = errors.filter(({ statement }) => String(statement).endsWith("-- few"));
  expect(lacking.map(({ place }) => place)).toEqual([expect.stringMatching(/job-worker\.ts:\d+/)]);
  expect(JSON.stringify(errors)).not.toContain("is_owner");
});

test("a job that throws after complete is done, and the log promises no further attempt", async () => {
  await add("sloppy", { data: "after" });
  await until(() => errors.some(({ reason }) => reason === "too late"));
  expect(errors.find(({ reason }) => reason === "too late")).toMatchObject({ isLate: true, call: null });
  expect(await jobs()).toMatchObject([{ state: "done", failures: 0 }]);
});

test("a job that returns its statement in place of passing it to complete is named once", async () => {
  await add("returning", { count: 2 });
  await ended();
  const named = (): readonly unknown[] => errors.filter(({ reason }) => String(reason).includes("job returning has"));
  await until(() => named().length > 0);
  expect(named()).toMatchObject([
    { msg: "a statement of the application has not run", place: expect.stringMatching(/\.ts:\d+/) },
  ]);
});

test("a job ends after the writes that it does not await, and fails with them, but its process goes on", async () => {
  for (const data of ["good", "bad", "step", "late"]) await add("forgetful", { data });
  const [slow] = [await add("slow")];
  await ended();
  await new Promise((resolve) => setTimeout(resolve, 200));
  await add("count");
  await ended();
  const errors = (await jobs()).filter(({ name }) => name === "forgetful").map(({ error }) => error);
  expect(errors.filter((error) => error?.includes("no such table: nowhere"))).toHaveLength(1);
  expect(errors.filter((error) => error === "no ink")).toHaveLength(1);
  expect([slow, (await effects()).length]).toEqual([1, 3]);
  const tokens = (await jobs()).map(({ token }) => token);
  expect(new Set(tokens), "no process of a worker has ended").toEqual(new Set([1]));
});

test("a job adds another one with its end, once for each name and key", async () => {
  await add("chain", { data: 7, count: 3 });
  await add("slow", { options: { key: "7" } });
  await ended();
  expect((await effects()).toSorted()).toEqual(["count 7", "slow 7"]);
});

test("the log names a statement of newJob that a job drops, and none that it uses", async () => {
  await add("chain", { data: 8 });
  await ended();
  await add("drops");
  const dropped = () => errors.filter(({ msg }) => String(msg).includes("was not added"));
  await until(() => dropped().length > 0);
  const lines = readFileSync(new URL("./job-worker.ts", import.meta.url), "utf8").split("\n");
  const place = `job-worker.ts:${lines.findIndex((line) => line.includes("drops:")) + 1}:`;
  expect(dropped()).toMatchObject([
    { place: expect.stringContaining(place), reason: expect.stringMatching(/complete$/) },
  ]);
  // The next test deletes all jobs, and one that still ran would log its failure there.
  await ended();
});

test("the log of the host names each slip of a job that would silently give wrong data", async () => {
  const before = errors.length;
  await add("misled");
  await until(() => errors.some(({ msg }) => msg === JOB_ERRED));
  const named = (msg: string, part: string) => ({ msg, reason: expect.stringContaining(part) });
  expect(errors.slice(before)).toMatchObject([
    { ...named(STEP_UNKEPT, "`receipt`"), place: expect.stringContaining("job-worker.ts:") },
    named(JSON_EMPTY, "step download of job misled has returned an ArrayBuffer"),
    named(VALUE_MISSED, "{ value: [rows] }"),
    named(JOB_ERRED, "Throw it"),
  ]);
  await ended();
});

test("the log of the host names a job that takes its argument for its data, and none that only calls it so", async () => {
  const before = errors.length;
  await add("unusual");
  await ended();
  await add("mistaken");
  await until(() => errors.length > before);
  expect(errors.slice(before)).toMatchObject([
    { msg: JOB_MISREAD, reason: expect.stringContaining("in job mistaken, data.id is not what addJob got") },
  ]);
  await ended();
});

test("a job without a handler waits, and one that takes too long fails", async () => {
  await add("unknown");
  await add("endless");
  await until(async () => (await jobs()).some(({ state }) => state === "failed"), { everyMs: 20 });
  const [endless, unknown] = (await jobs()).toSorted((a, b) => a.name.localeCompare(b.name));
  expect([endless, unknown]).toMatchObject([{ error: "it took longer than 0.05 s" }, { state: "waiting", token: 0 }]);
});

test("a job that waits behind an unhandled failure names it when its time is over", async () => {
  await add("stuck");
  await until(async () => (await jobs()).some(({ state }) => state === "failed"), { everyMs: 20 });
  expect(await jobs()).toMatchObject([{ error: expect.stringMatching(/job-worker\.ts:\d+:\d+: a typo/) }]);
});

test("a job whose name no worker has is named in the log, with the name that is meant", async () => {
  await add("coumt");
  await add("count");
  const named = (): boolean => errors.some(({ reason }) => String(reason).includes("coumt"));
  await until(named, { everyMs: 100 });
  const reason =
    "the worker has no job named coumt. Is count meant? (hotspare jobs --pool main --cancel-waiting <name> removes jobs with a wrong name)";
  expect(errors).toContainEqual(expect.objectContaining({ msg: "jobs wait", reason }));
});

test("jobs that ran when the host ended run again at once after it starts", async () => {
  await add("slow", { count: 8 });
  await until(async () => (await jobs()).some(({ state }) => state === "running"), { everyMs: 5 });
  await restart();
  await ended();
  const found = await effects();
  expect([found.length, new Set(found).size]).toEqual([8, 8]);
});

test("a delayed job waits, and data that JSON cannot hold or that is too large is refused with the commit", async () => {
  await add("count", { options: { after: "1h" } });
  expect(await jobs()).toMatchObject([{ state: "later" }]);
  const headers = { "content-type": "application/json" };
  const body = JSON.stringify({ name: "count", data: "x".repeat(1024 * 1024) });
  const answer = await ask("jobs", { method: "POST", headers, body });
  expect(answer.status).not.toBe(200);
  expect(await jobs()).toHaveLength(1);
});

test.each([
  ["keyless", "a write in a job has no"],
  ["random", "a write in a job has no"],
  ["counted", "a write in a job has no"],
  ["stamped", "a step of a job has another name"],
  ["blind", "a job did not await a read"],
])("the slip of the job %s is named once, with its line", async (name, begin) => {
  const before = errors.length;
  await add(name, { count: 2 });
  await ended();
  const named = (): readonly unknown[] => errors.slice(before).filter(({ msg }) => String(msg).startsWith(begin));
  await until(() => named().length > 0);
  expect(named()).toMatchObject([{ place: expect.stringMatching(/job-worker\.ts:\d+/) as unknown }]);
});

test("a step keeps its result although one beside it has failed first", async () => {
  await add("parallel");
  await until(async () => (await jobs()).every(({ state }) => state === "done"));
  expect(await effects()).toHaveLength(1);
});

test("jobs that a worker has claimed ahead do not begin when they are cancelled with the running one", async () => {
  await add("slowing", { count: 30 });
  await ended();
  await add("slowing", { count: 4, data: "slow" });
  await until(async () => (await effects()).length === 1);
  // A worker gives such jobs back after a while, so those that wait go, too.
  await ask("jobs", { method: "DELETE" });
  await add("slowing");
  await ended();
  expect(await effects()).toEqual([]);
});

test("jobs that were claimed ahead wait again behind a slow one, although nothing else happens", async () => {
  await add("slowing", { count: 30 });
  await ended();
  await add("slowing", { count: 4, data: "slow" });
  await until(async () => (await effects()).length === 1);
  const count = async (wanted: string): Promise<number> =>
    (await jobs()).filter(({ state }) => state === wanted).length;
  await until(async () => (await count("waiting")) === 3);
  expect(await count("running")).toBe(1);
});
