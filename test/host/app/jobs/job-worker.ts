/** Jobs that work, fail, wait, and end their process. */
import { AsyncLocalStorage } from "node:async_hooks";
import { EventEmitter, once } from "node:events";
import { createReadStream, existsSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { newJob, runJobs, type RunningJob } from "../../../../host/api/public.ts";

/** Older than all jobs, like the connection to a mail server. */
const bell = new EventEmitter();
setInterval(() => bell.emit("ring"), 20).unref();

const tenant = new AsyncLocalStorage<string>();

const effect = (job: string) => ["insert into effect (job) values (?)", job] as const;

// oxlint-disable-next-line import/no-default-export -- a worker is the default export of its module
export default runJobs({
  entering: {
    run: async ({ id, complete }) => {
      const inherited = tenant.getStore();
      tenant.enterWith(id);
      if (inherited === undefined) await complete(effect(id));
    },
  },
  placeless: { run: () => Promise.reject(Object.assign(new TypeError("fetch failed"), { stack: "" })), retries: 0 },
  random: { run: async ({ id, pool }) => void (await pool.write(crypto.randomUUID(), effect(id))) },
  counted: { run: async ({ id, pool, token }) => void (await pool.write(`b${token}`, effect(id))) },
  /** Short at first, so that the worker claims ahead. */
  slowing: {
    run: async ({ id, data, pool, signal }) => {
      if (data !== "slow") return;
      await pool.write(id, effect(id));
      await sleep(600_000, null, { signal });
    },
    concurrency: 1,
  },
  stamped: {
    run: async ({ step }) => {
      // No slip: this is the token of a device.
      for (const token of ["d1"]) await step(`push ${token}`, () => 1);
      await step(`charge ${Date.now()}`, () => 1);
    },
  },
  parallel: {
    run: async ({ id, token, pool, step }) => {
      const began = Promise.withResolvers<void>();
      const charge = async (): Promise<void> => {
        await pool.write(null, effect(id));
        began.resolve();
        await sleep(300);
      };
      const print = (): unknown => token === 1 && began.promise.then(() => Promise.reject(new Error("no paper")));
      await Promise.all([step("charge", charge), step("print", print)]);
    },
  },
  blind: { run: async ({ pool }) => void pool.read("local", "select 1") },
  keyless: { run: async ({ id, pool }) => void (await pool.write(null, ["insert into effect (job) select ?", id])) },
  count: { run: ({ id, complete }: RunningJob) => complete(effect(id)), concurrency: 16 },
  slow: {
    run: async ({ id, complete }) => {
      await sleep(300);
      await complete(effect(id));
    },
  },
  /** A takeover in the middle of it is no failure. */
  careful: {
    run: async ({ id, step, complete }) => {
      for (const part of ["one", "two", "three"]) await step(part, () => sleep(20));
      await complete(effect(id));
    },
    retries: 0,
  },
  /** Ends when the file exists that its data names. */
  gated: {
    run: async ({ id, data, complete }) => {
      while (!existsSync(String(data))) await sleep(20);
      await complete(effect(id));
    },
    concurrency: 1,
  },
  /** The same, but its process can do nothing else meanwhile. */
  computing: {
    run: async ({ id, data, complete }) => {
      while (!existsSync(String(data)));
      await complete(effect(id));
    },
    concurrency: 1,
  },
  /** Runs until it is stopped, and then writes into the file of its data what `complete` says. */
  stubborn: {
    run: async ({ id, data, signal, complete }) => {
      await once(signal, "abort");
      const said = await complete(effect(id)).catch(String);
      writeFileSync(String(data), String(said));
    },
  },
  /** Says which host's process did it. */
  where: {
    run: async ({ complete }) => {
      await sleep(20);
      await complete(effect(String(process.ppid)));
    },
    concurrency: 2,
  },
  /** Fails as often as its data says. */
  weak: {
    run: async ({ id, data, token, complete }) => {
      if (token <= Number(data)) throw new Error(`attempt ${token} failed`);
      await complete(effect(id));
    },
    retries: 1,
  },
  stepwise: {
    run: async ({ token, step, complete }) => {
      const charged = await step("charge", () => `charged in attempt ${token}`);
      if (token === 1) throw new Error("after the first step");
      await complete(effect(charged));
    },
  },
  /** Its statement fails, so it must leave nothing behind. */
  wrong: { run: ({ id, complete }) => complete(effect(id), "insert into nowhere values (1)"), retries: 0 },
  rare: { run: ({ id, complete }) => complete(effect(id)), rate: { jobs: 1, per: "1h" } },
  /** Does not wait for its end, which fails. */
  hasty: { run: ({ complete }) => void complete("insert into nowhere values (1)"), retries: 0 },
  /** Passes values to `complete` in the wrong way that its data names. */
  returning: { run: () => ["delete from nowhere where id = ?", 7] as never },
  sloppy: {
    retries: 0,
    run: async ({ data, step, complete }) => {
      if (data === "apart") await complete("select ?, ?", ["x", 1]);
      if (data === "flat") await complete("select ?", 7 as never);
      if (data === "after") {
        await complete();
        throw new Error("too late");
      }
      if (data === "few") await complete(["select ?, ? -- few", 7]);
      if (data === "promise")
        await complete(["select ?", step("slow", () => new Promise((done) => setTimeout(done, 50))) as never]);
    },
  },
  /** Writes without an `await`, in the way that its data names. */
  forgetful: {
    run: ({ data, id, pool, step }) => {
      if (data === "good") void pool.write(null, effect(id));
      if (data === "bad") void pool.write(null, "insert into nowhere values (1)");
      if (data === "step") void step("send", () => Promise.reject(new Error("no ink")));
      if (data === "late") setTimeout(() => void pool.write(null, "insert into nowhere values (1)"), 100);
    },
    retries: 0,
  },
  twins: {
    run: async ({ step }) => {
      for (const to of ["ann", "bob"]) await step("send", () => to);
    },
    retries: 0,
  },
  /** Adds another job in the commit that ends it. */
  drops: { run: () => void newJob("count", null) },
  /** Makes one slip after the other, none of which fails. */
  misled: {
    run: async ({ step, pool, id }) => {
      let receipt = "";
      await step("charge", () => void (receipt = "r-1"));
      await step("download", () => new Response("hello").arrayBuffer());
      const { value: rows } = await pool.write(`claim ${id}`, "delete from effect where 0 returning rowid");
      return rows.length === 0 ? null : new Error(receipt);
    },
  },
  mistaken: { run: (data) => data.complete(effect(data.id)) },
  unusual: { run: (payload) => payload.complete(effect(`${payload.id} ${String(payload.data)}`)) },
  chain: { run: ({ data, complete }) => complete(newJob("count", null, { key: String(data) })) },
  /** Runs so rarely that no test sees it. */
  leap: { run: ({ id, complete }) => complete(effect(id)), every: "0 2 29 2 *", zone: "Europe/Berlin" },
  deadly: { run: () => process.kill(process.pid, "SIGKILL") },
  quitting: { run: () => process.exit(3) },
  /** Nobody catches its error. */
  careless: {
    run: () =>
      new Promise(() => {
        setTimeout(() => {
          throw new Error("no ink");
        }, 10);
      }),
  },
  /** Nobody listens for the error of its stream, which names no line of the application. */
  streaming: { run: () => new Promise((resolve) => void createReadStream("nope.csv").on("data", resolve)) },
  /** Does not await a helper that fails in the first attempt. */
  impatient: {
    run: async ({ token, id, data, step, complete }) => {
      if (token === 1) void Promise.reject(new Error("no paper"));
      if (data === "its end" && token === 1) return;
      if (data !== "complete in the same moment") await sleep(10);
      if (data === "step") await step("print", () => null);
      await complete(effect(id));
    },
  },
  /** Forgets an `await` inside a step, beside a correct one. That call fails in the first attempt. */
  slipping: {
    run: async ({ token, data, pool, step }) => {
      const save = (): Promise<unknown> => pool.write(null, token === 1 ? "delete from nowhere" : effect("saved"));
      const slips: Record<string, () => Promise<unknown>> = {
        write: save,
        "write after a read": () => pool.read("local", "select 1").then(save),
        helper: () => (token === 1 ? Promise.reject(new Error("nowhere")) : save()),
        step: () => step("inner", save),
      };
      const written = Promise.withResolvers<unknown>();
      const slipped = Promise.withResolvers<void>();
      const beside = step("beside", async () => {
        written.resolve(await pool.write(null, effect("beside")));
        await slipped.promise;
      });
      await Promise.race([written.promise, beside]);
      await Promise.all([beside, step("save", () => void slips[String(data)]?.()).finally(slipped.resolve)]);
    },
  },
  /** The write without `await` fails when the step beside it has failed the attempt. */
  outlasting: {
    run: async ({ token, pool, step }) => {
      const began = Promise.withResolvers<void>();
      const first = step("first", () => token > 1 || began.promise.then(() => Promise.reject(new Error("no mail"))));
      const save = async (): Promise<void> => {
        began.resolve();
        await Promise.allSettled([first]);
        void pool.write(null, token === 1 ? "delete from nowhere" : effect("saved"));
      };
      await Promise.all([first, step("save", save)]);
    },
  },
  /** Awaits a failed step only after others. */
  postponing: {
    run: async ({ id, step, complete }) => {
      const early = step("early", () => Promise.reject(new Error("no stamp")));
      await step("wait", () => sleep(20));
      await step("next", () => null);
      await early.catch(() => undefined);
      await complete(effect(id));
    },
  },
  /** Throws in the handler of an event. */
  deaf: {
    run: () =>
      new Promise(() => {
        bell.once("ring", () => {
          throw new Error("no ears");
        });
      }),
  },
  /** Never lets its process do anything else. */
  busy: {
    run: () => {
      for (;;);
    },
    timeout: 50,
  },
  spinning: {
    run: () => {
      for (;;);
    },
  },
  stuck: {
    timeout: 50,
    retries: 0,
    run: () => new Promise((resolve) => void Promise.reject(new Error("a typo")).then(resolve)),
  },
  endless: { run: () => new Promise(() => undefined), timeout: 50, retries: 0 },
});
