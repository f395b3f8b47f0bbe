/** What an operator reads about a job that has thrown anything. */
import { expect, test } from "vitest";
import { failureStack, failureText } from "../../../../host/app/jobs/failure-text.ts";
import { WorkerLives } from "./worker-lives.ts";

const circle: { code: number; self?: unknown } = { code: 429 };
circle.self = circle;
const refused = new AggregateError([new Error("connect ECONNREFUSED 10.0.0.40:631")]);
const hostile = {
  toJSON: () => {
    throw new Error("no JSON");
  },
  [Symbol.for("nodejs.util.inspect.custom")]: () => {
    throw new Error("no text");
  },
};

test.each([
  ["an error", new Error("no answer"), "no answer"],
  ["an error with its cause", new Error("fetch failed", { cause: new Error("no route") }), "fetch failed: no route"],
  ["a cause that repeats it", new Error("no route to a", { cause: new Error("no route") }), "no route to a"],
  [
    "a connection that every address refused",
    new TypeError("fetch failed", { cause: refused }),
    "fetch failed: connect ECONNREFUSED 10.0.0.40:631",
  ],
  ["an error without a message", new RangeError(), "RangeError"],
  ["an object", { code: 429 }, '{"code":429}'],
  ["an object that contains itself", circle, "<ref *1> { code: 429, self: [Circular *1] }"],
  ["an object that JSON cannot hold", { count: 1n }, "{ count: 1n }"],
  ["an error whose message is none", Object.assign(new Error("x"), { message: { code: 7 } }), '{"code":7}'],
  ["nothing", undefined, "undefined"],
  ["null", null, "null"],
  ["a symbol", Symbol("stop"), "Symbol(stop)"],
  ["an object that nobody can read", hostile, "it threw something that cannot be shown"],
])("the failure of a job that throws %s has a readable text", (_, thrown, text) => {
  expect(failureText(thrown)).toBe(text);
  expect(failureStack(thrown)).toEqual(expect.any(String));
});

test("a job that throws a value without a JSON form fails, and its process continues", async () => {
  using lives = new WorkerLives({
    odd: {
      run: () => {
        throw circle;
      },
      retries: 0,
    },
  });
  lives.add("odd", null);
  await lives.clock.pass(1000);
  expect(lives.ask("select state, failures, crashes from jobs")).toEqual([
    { state: "failed", failures: 1, crashes: 0 },
  ]);
});

/** What people expect of a job because a route has it. */
interface Expected {
  readonly db: { readonly prepare: () => void };
  readonly pool: { readonly files: { readonly read: () => void } };
  readonly data: { readonly user: { readonly name: string } };
}

test.each([
  ["db", ({ db }: Expected) => db.prepare(), "(reading 'prepare'). A job has no `db`"],
  ["job.db", (job: Expected) => job.db.prepare(), "(reading 'prepare'). A job has no `db`"],
  ["pool.files", ({ pool }: Expected) => pool.files.read(), "(reading 'read'). A job has no pool.files"],
  ["data.user", ({ data }: Expected) => data.user.name, /\(reading 'name'\)$/],
])("the error of a job that uses %s says only what is known about that object", async (_, run, text) => {
  using lives = new WorkerLives({ odd: { run: run as never, retries: 0 } });
  lives.add("odd", {});
  await lives.clock.pass(1000);
  expect(lives.ask("select error from jobs")[0]?.["error"]).toMatch(text);
});

test.each([
  ["words of JavaScript", new Error("db is not defined"), "db is not defined"],
  ["no text", Object.assign(new TypeError("-"), { message: Object.create(null) as string }), "{}"],
])("an error of the job itself whose message has %s gets no advice", async (_, error, text) => {
  using lives = new WorkerLives({ odd: { run: () => Promise.reject(error), retries: 0 } });
  lives.add("odd", null);
  await lives.clock.pass(1000);
  expect(lives.ask("select state, error from jobs")).toEqual([{ state: "failed", error: text }]);
});
