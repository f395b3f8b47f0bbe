/** Jobs of spaces over HTTP: adding, claiming, and everything that a worker says about its job. */
import type { LightMyRequestResponse } from "fastify";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { loadApp } from "../../../../host/runtime/load-app.ts";
import { until } from "../../../until.ts";
import { startStandaloneApp, type StandaloneApp } from "../../app/http/standalone-app.ts";

interface Claimed {
  readonly id: string;
  readonly claim: string;
  readonly token: number;
  readonly name: string;
  readonly data: unknown;
  readonly failures: number;
  readonly progress: unknown;
  readonly error: string | null;
}

let app: StandaloneApp;

beforeEach(async () => {
  app = await startStandaloneApp(await loadApp("spaces", "/"));
  await send("PUT", "/spaces/s", {});
});
afterEach(() => app.close());

const send = (
  method: "PUT" | "POST" | "DELETE" | "GET",
  url: string,
  body?: unknown,
  headers: Record<string, string> = {},
) =>
  app.fastify.inject({
    method,
    url,
    ...(body !== undefined && {
      payload: typeof body === "string" ? body : JSON.stringify(body),
      headers: { "content-type": "application/json", ...headers },
    }),
  });
const post = (path: string, body?: unknown, headers: Record<string, string> = {}) =>
  send("POST", `/spaces/s/${path}`, body, headers);
const add = (job: object) => post("jobs", { name: "mail", ...job });
const get = async (path: string) => (await send("GET", `/spaces/s/${path}`)).json<unknown>();
const brief = (answer: LightMyRequestResponse) => [answer.statusCode, answer.body === "" ? null : answer.json()];
const problem = (answer: LightMyRequestResponse) => [answer.statusCode, answer.json<{ code: string }>().code];

async function claim(body: object = {}, wait = "0"): Promise<readonly Claimed[]> {
  const answer = await post(`claims?wait=${wait}`, { names: ["mail"], ...body });
  expect(answer.statusCode, answer.body).toBe(200);
  return answer.json<{ jobs: Claimed[] }>().jobs;
}
async function claimOne(body: object = {}, wait = "0"): Promise<Claimed> {
  const [job] = await claim(body, wait);
  if (job === undefined) throw new Error("there is no job");
  return job;
}
const say = ({ claim: name }: Claimed, what: string, body: object = {}) => post(`claims/${name}/${what}`, body);

describe("a job", () => {
  it("is added once for its key, and read back with the exact text of its data", async () => {
    expect(brief(await post("jobs", `{"name":"mail","key":"a/b","data":{"n":12345678901234567890}}`))).toEqual([
      201,
      { space: "s", id: "a/b" },
    ]);
    expect(brief(await add({ key: "a/b" }))).toEqual([200, { space: "s", id: "a/b" }]);
    const read = await send("GET", "/spaces/s/jobs/a%2Fb");
    expect(read.body).toContain(`"data":{"n":12345678901234567890}`);
    expect(read.json()).toMatchObject({ id: "a/b", name: "mail", state: "waiting", failures: 0, error: null });
    expect(problem(await send("GET", "/spaces/s/jobs/b"))).toEqual([404, "HS_JOB_ABSENT"]);
    expect(problem(await send("POST", "/spaces/t/jobs", { name: "mail" }))).toEqual([404, "HS_SPACE_ABSENT"]);
  });

  it("begins by priority, then by age, and the names are in the order of the request", async () => {
    for (const job of [{ key: "old" }, { key: "new" }, { key: "urgent", priority: 1 }, { key: "x", name: "other" }])
      await add(job);
    const ids = (await claim({ names: ["other", "mail"], limit: 3 })).map(({ id }) => id);
    expect(ids).toEqual(["x", "urgent", "old"]);
    expect((await claim({ limit: 3 })).map(({ id }) => id)).toEqual(["new"]);
    expect(await claim()).toEqual([]);
  });

  it("with a delay begins after it, and not before", async () => {
    await add({ key: "far", after: "1h" });
    await add({ key: "near", after: "200ms" });
    expect(await claim({ limit: 2 })).toEqual([]);
    expect((await claim({ limit: 2 }, "30s")).map(({ id }) => id)).toEqual(["near"]);
    expect(await get("jobs/far")).toMatchObject({ state: "later" });
    await post("jobs/far/retry");
    expect(await claimOne()).toMatchObject({ id: "far" });
    expect(problem(await post("jobs/far/retry"))).toEqual([412, "HS_PRECONDITION_FAILED"]);
  });

  it("exists exactly if the transaction that adds it succeeds", async () => {
    const transact = (operations: readonly object[]) => send("POST", "/spaces/s/transactions", { operations });
    const refused = await transact([{ addJob: "mail" }, { delete: "absent" }]);
    expect([...problem(refused), refused.json<{ details: { operation: number } }>().details.operation]).toEqual([
      404,
      "HS_DOCUMENT_ABSENT",
      1,
    ]);
    expect(await claim()).toEqual([]);
    const done = await transact([{ put: "order", value: 1 }, { addJob: "mail", data: "order" }, { addJob: "mail" }]);
    expect(done.json<{ results: unknown }>().results).toMatchObject([{ id: "order" }, { change: "created" }, {}]);
    expect((await claim({ limit: 5 })).map(({ data }) => data)).toEqual(["order", null]);
  });
});

describe("a worker", () => {
  it("ends its job and writes in one commit, and once, however often it sends that", async () => {
    await add({ key: "a" });
    const job = await claimOne();
    const operations = [{ put: "receipt", value: 1, ifMatch: null }];
    const refused = await say(job, "complete", { operations: [...operations, { delete: "absent" }] });
    expect(problem(refused)).toEqual([404, "HS_DOCUMENT_ABSENT"]);
    expect(await get("jobs/a")).toMatchObject({ state: "running" });
    expect((await say(job, "complete", { operations })).json()).toMatchObject({
      results: [{ id: "receipt", change: "created" }],
    });
    expect(brief(await say(job, "complete", { operations }))).toMatchObject([200, { results: null }]);
    expect(await get("jobs/a")).toMatchObject({ state: "done" });
    expect(await get("documents/receipt")).toBe(1);
  });

  it("loses its job to the next worker when it is silent for too long, and can change nothing then", async () => {
    await add({ key: "a" });
    // The report shortens the claim, so that it runs out only once on a busy machine, too.
    const first = await claimOne({ hold: "1m" });
    expect((await say(first, "report", { hold: "50ms", progress: { page: 7 } })).statusCode).toBe(200);
    const second = await claimOne({}, "30s");
    expect(second).toMatchObject({
      id: "a",
      failures: 1,
      progress: { page: 7 },
      error: "its worker stopped reporting",
    });
    expect(second.token).toBeGreaterThan(first.token);
    const late = [
      await say(first, "report"),
      await say(first, "complete", { operations: [{ put: "x", value: 1 }] }),
      await say(first, "fail", { error: "no" }),
    ];
    expect(late.map(problem)).toEqual(Array.from({ length: 3 }, () => [409, "HS_JOB_LOST"]));
    expect((await say(second, "complete")).statusCode).toBe(200);
    expect(await get("documents/x")).toMatchObject({ code: "HS_DOCUMENT_ABSENT" });
  });

  it("keeps its job after its time as long as no other worker has claimed it", async () => {
    await add({ key: "a" });
    await add({ key: "b", name: "other" });
    const job = await claimOne({ hold: "1ms" });
    // Another worker's look frees it.
    await until(async () => {
      await claim({ names: ["nothing"] });
      return ((await get("jobs/a")) as { state: string }).state === "waiting";
    });
    expect((await say(job, "report")).statusCode).toBe(200);
    expect(await claim()).toEqual([]);
    expect((await say(job, "complete")).statusCode).toBe(200);
  });

  it("has no claim on a new job with the key of its deleted one", async () => {
    await add({ key: "a" });
    const job = await claimOne();
    expect((await send("DELETE", "/spaces/s/jobs/a")).statusCode).toBe(204);
    expect(problem(await say(job, "complete"))).toEqual([404, "HS_JOB_ABSENT"]);
    await add({ key: "a" });
    await claimOne();
    expect(problem(await say(job, "complete"))).toEqual([409, "HS_JOB_LOST"]);
  });

  it("gets a failed job again later, until it has failed too often", async () => {
    await add({ key: "a" });
    expect(brief(await say(await claimOne(), "fail", { error: "no paper", retries: 1 }))).toEqual([
      200,
      { state: "later" },
    ]);
    const again = await claimOne({}, "30s");
    expect(again).toMatchObject({ failures: 1, error: "no paper" });
    expect(brief(await say(again, "fail", { error: "no ink", retries: 1 }))).toEqual([200, { state: "failed" }]);
    await add({ key: "b" });
    expect(await get("jobs?state=failed")).toMatchObject({ jobs: [{ id: "a", error: "no ink" }], next: null });
    expect(await get("jobs?prefix=b")).toMatchObject({ jobs: [{ id: "b" }] });
    expect((await post("jobs/a/retry")).statusCode).toBe(204);
    expect((await claim({ limit: 2 })).map(({ id }) => id).toSorted()).toEqual(["a", "b"]);
  });

  it("gets the same jobs when it sends its request again", async () => {
    await add({ key: "a" });
    await add({ key: "b" });
    const ask = () => post("claims", { names: ["mail"] }, { "idempotency-key": "k" });
    const first = (await ask()).json<{ jobs: unknown[] }>();
    expect(first.jobs).toMatchObject([{ id: "a" }]);
    expect((await ask()).json()).toEqual(first);
  });

  it("wakes up for a new job, one worker for each", async () => {
    const waiting = [claim({}, "30s"), claim({}, "30s"), claim({}, "30s")];
    for (const key of ["a", "b", "c"]) await add({ key });
    const found = (await Promise.all(waiting)).flat().map(({ id }) => id);
    expect(found.toSorted()).toEqual(["a", "b", "c"]);
  });

  it("leaves the next job to the others when it goes away while it waits", async () => {
    const url = `${await app.listen()}/spaces/s/claims?wait=60s`;
    const ask = (signal: AbortSignal) =>
      fetch(url, {
        method: "POST",
        body: `{"names":["mail"]}`,
        headers: { "content-type": "application/json" },
        signal,
      });
    const gone = Array.from({ length: 3 }, () => new AbortController());
    const lost = Promise.allSettled(gone.map(({ signal }) => ask(signal)));
    const staying = ask(new AbortController().signal);
    await claim({}, "100ms");
    for (const one of gone) one.abort();
    await lost;
    await add({ key: "a" });
    expect(await (await staying).json()).toMatchObject({ jobs: [{ id: "a" }] });
  });

  it("gets no job whose name an operator has paused", async () => {
    await add({ key: "a" });
    const pause = (paused: number) =>
      app.pool.write({
        key: null,
        run: (db) => db.prepare("insert or replace into job_limits values ('s/mail', ?, 0)").run(paused).changes,
      });
    await pause(1);
    expect(await claim()).toEqual([]);
    const waiting = claim({}, "60s");
    await pause(0);
    expect(await waiting).toMatchObject([{ id: "a" }]);
  });

  it("gets an empty list when it waits in vain, even if its host ceases to serve", async () => {
    expect(await claim({}, "20ms")).toEqual([]);
    const waiting = claim({}, "60s");
    await until(async () => (await claim({}, "1ms")).length === 0);
    app.pool.retire();
    expect(await waiting).toEqual([]);
  });
});

it("a deleted space loses its jobs, and the jobs of others stay", async () => {
  await send("PUT", "/spaces/s0", {});
  await add({ key: "a" });
  await send("POST", "/spaces/s0/jobs", { name: "mail", key: "b" });
  expect((await send("DELETE", "/spaces/s")).statusCode).toBe(204);
  await send("PUT", "/spaces/s", {});
  expect(await get("jobs")).toEqual({ jobs: [], next: null });
  expect((await send("GET", "/spaces/s0/jobs")).json()).toMatchObject({ jobs: [{ id: "b" }] });
});

it("a request with a forbidden member is refused with the name of that member", async () => {
  expect(problem(await add({ name: "a/b" }))).toEqual([400, "HS_BODY_INVALID"]);
  expect(problem(await add({ after: "soon" }))).toEqual([400, "HS_BODY_INVALID"]);
  expect(problem(await add({ key: ".." }))).toEqual([400, "HS_ID_INVALID"]);
  expect(problem(await add({ data: "x".repeat(1024 * 1024) }))).toEqual([413, "HS_WRITE_TOO_LARGE"]);
  expect(problem(await post("claims", { names: [] }))).toEqual([400, "HS_BODY_INVALID"]);
  expect(problem(await post("claims", { names: ["mail"], hold: "25h" }))).toEqual([400, "HS_BODY_INVALID"]);
  expect(problem(await post("claims?wait=soon", { names: ["mail"] }))).toEqual([400, "HS_REQUEST_INVALID"]);
});
