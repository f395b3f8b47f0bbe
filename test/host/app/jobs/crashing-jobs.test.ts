/** Jobs that end their process, or keep it busy for ever. */
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { OWN_CODE } from "../../../../host/app/calls/pool-calls.ts";
import { until } from "../../../until.ts";
import { add, ask, effects, ended, errors, jobs, useJobService } from "./job-service.ts";

useJobService();

test("a job that keeps its process busy beyond its time is ended with the process, and named as the reason", async () => {
  await add("gated", { data: "/nowhere" });
  await add("busy");
  const busy = async () => (await jobs()).find(({ name }) => name === "busy");
  await until(async () => typeof (await busy())?.error === "string", { everyMs: 20 });
  expect((await busy())?.error).toMatch(/^it kept its process busy beyond its time limit at .*job-worker\.ts:\d+:\d+$/);
  const gated = (await jobs()).find(({ name }) => name === "gated");
  expect(gated?.error).toBe(`its process ended while it ran, because of job ${(await busy())?.id}`);
  await ask("jobs", { method: "DELETE" });
});

test("a job that ends its process with an error that nobody catches is set aside with that error and its line", async () => {
  await add("careless");
  await ended();
  const [job] = await jobs();
  expect(job?.state).toBe("failed");
  expect(job?.error).toMatch(/^it ended its process with exit code 1 at .*job-worker\.ts:\d+:\d+: no ink$/);
});

test("a job that ends its process with an error that names no line is set aside with the line of the job", async () => {
  await add("streaming");
  await ended();
  const [job] = await jobs();
  const [, file = "", line] = /^it ended .* code 1 in the job at (.*):(\d+): ENOENT/.exec(job?.error ?? "") ?? [];
  expect(job?.error).toContain("in the job at");
  expect(readFileSync(file, "utf8").split("\n")[Number(line) - 1]).toContain("streaming:");
});

test.each(["complete", "complete in the same moment", "its end", "step"])(
  "a helper without await that fails ends only the attempt of its job, before %s",
  async (data) => {
    await add("impatient", { data });
    await ended();
    expect(await jobs()).toMatchObject([{ state: "done", token: 2 }]);
    expect(await effects()).toHaveLength(1);
    const failed = { msg: "a job of the application failed", job: "impatient", reason: "no paper", call: OWN_CODE };
    expect(errors).toContainEqual(expect.objectContaining(failed));
  },
);

test.each(["write", "write after a read", "helper", "step"])(
  "a step runs again if its %s without await has failed, and the step beside it does not",
  async (data) => {
    await add("slipping", { data });
    await ended();
    expect(await jobs()).toMatchObject([{ state: "done", token: 2 }]);
    expect(JSON.stringify(await effects()).match(/beside|saved/g)).toEqual(["beside", "saved"]);
  },
);

test("a step runs again if its write without await fails after the attempt has failed", async () => {
  await add("outlasting");
  await ended();
  expect(await jobs()).toMatchObject([{ state: "done", token: 2 }]);
  expect(await effects()).toHaveLength(1);
});

test("a job that catches the failure of a step later is done in its first attempt", async () => {
  await add("postponing");
  await ended();
  expect(await jobs()).toMatchObject([{ state: "done", token: 1 }]);
});

test("a job whose handler of an event throws is named in the log with the line", async () => {
  await add("deaf");
  await ended();
  const failed = { msg: "a job of the application failed", job: "deaf", attempt: 1, reason: "no ears" };
  expect(errors).toContainEqual(
    expect.objectContaining({ ...failed, place: expect.stringMatching(/job-worker\.ts:\d+/) }),
  );
});

test("a job that calls process.exit is set aside with its line", async () => {
  await add("quitting");
  await ended();
  const [job] = await jobs();
  expect(job?.error).toMatch(/^it ended its process with exit code 3 at .*job-worker\.ts:\d+/);
});

test("a cancelled job that computes without a pause is ended with its process, long before its time is over", async () => {
  await add("computing", { data: "/nowhere" });
  await until(async () => (await jobs())[0]?.state === "running", { everyMs: 20 });
  await ask(`jobs/${encodeURIComponent((await jobs())[0]!.id)}`, { method: "DELETE" });
  await add("count");
  await ended();
  expect(await effects()).toHaveLength(1);
});

test("a job that ends its process is set aside after three times, and the others that ran with it are done", async () => {
  await add("slow", { count: 3 });
  await add("deadly");
  await ended();
  const all = await jobs();
  expect(all.filter(({ name }) => name === "slow").map(({ state }) => state)).toEqual(["done", "done", "done"]);
  expect(all.find(({ name }) => name === "deadly")).toMatchObject({ state: "failed", token: 3 });
  expect(await effects()).toHaveLength(3);
});

test("a job inherits no async context from another one", async () => {
  await add("entering", { count: 10 });
  await ended();
  expect(await effects()).toHaveLength(10);
});

test("a job whose error has no line is named with the place of its declaration", async () => {
  await add("placeless");
  await ended();
  const place = expect.stringMatching(/job-worker\.ts:\d+/);
  expect(errors).toContainEqual(expect.objectContaining({ job: "placeless", place }));
});

test("the log names the line of an endless loop in a job long before its time limit", async () => {
  await add("spinning");
  const named = () => errors.find(({ reason }) => String(reason).startsWith("job spinning has made no pause"));
  await until(() => named() !== undefined, { everyMs: 20 });
  expect(named()).toMatchObject({ place: expect.stringMatching(/job-worker\.ts:\d+/) });
  await ask("jobs", { method: "DELETE" });
});
