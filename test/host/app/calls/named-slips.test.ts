/** The log and the terminal name the line of a slip. */
import { once } from "node:events";
import { expect, it } from "vitest";
import { summarizeLine } from "../../../../deploy/cli/events/log-summary.ts";
import { until } from "../../../until.ts";
import { CarelessHost, placeOf } from "./careless-host.ts";

const careless = new CarelessHost();
const { logged, errors, post } = careless;
/** A route that refuses inside its write makes this slip, too: a replay lacks that status. */
const USES_REPLY = { reason: expect.stringContaining("uses `reply.code`") as unknown };

it.each([
  ["/promised-list", "response.items[0] is a promise"],
  ["/promised-field", "response.user is a promise"],
])("the log names the promise in the response of %s, and no object that is empty", async (path, reason) => {
  expect([await post("/empty-object"), await post(path)]).toEqual(["200", "200"]);
  await until(() => logged.length > 0);
  expect(logged).toHaveLength(1);
  expect(logged[0]?.reason).toContain(reason);
  expect(logged[0]?.place).toContain(placeOf(path, path));
});

it.each([
  ["/whole-result", "`changes` is in its `value`", "result.changes"],
  ["/field-of-result", "`id` is in its `value`", "{ id }"],
  ["/value-of-read", "pool.read returns the rows themselves", "{ value }"],
  ["/query-by-run", "run() returns no rows", "pool.read"],
  ["/uncalled-query", "as in all()", "pool.read"],
  ["/returned-list", "has returned SQL", "pool.write"],
  ["/returned-sql", "has returned SQL", "pool.write"],
  ["/unreturned-id", "Write `return`", "pool.write"],
  ["/id-of-upsert", "that of another row", "lastInsertRowid"],
  ["/id-of-nothing", "that of another row", "lastInsertRowid"],
  ["/promise-tested", "mayEnter(…) returns a promise", "mayEnter"],
  ["/unread-insert", 'Call .run() on "insert', "iterate"],
  ["/dropped-behind-helper", "values ('first')", "db.prepare"],
  ["/dropped-behind-it-too", "values ('second')", "db.prepare"],
  ["/dropped-beside-loop", "Call .run() on each one", "pool.write"],
  ["/unreturned-rows", "Write `return`", "pool.read"],
  ["/unfound", "missing before findBook(…)", "findBook"],
  ["/tested-result", "also if the row is missing", "if (!row)"],
  ["/promise-in-text", "[object Promise]", "pool.write"],
  ["/promise-in-sql", "[object Promise]", "pool.write"],
  ["/number-in-text", "column name stores a number such as 5 as '5.0'", "pool.write"],
  ["/number-compared", "column name is compared with '5.0'", "pool.read"],
  ["/select-by-exec", "db.exec returns no rows", "pool.read"],
  ["/select-by-run", "run() returns no rows", "pool.write"],
  ["/written-map", "JSON shows a Map as {}", "pool.write"],
  ["/written-inner-set", "JSON shows a Set as {}", "pool.write"],
  ["/written-error", "Write `throw`", "pool.write"],
  ["/random-id", "`id` is random, and a takeover may run the handler again", "pool.write"],
  ["/saved-upload", "store the file with pool.files", "writeFile"],
  ["/read-in-write", "Read from the `db` of that write", "pool.read"],
  ["/filtered-result", "Return its `value`", "/filtered-result"],
  ["/sent-set", "JSON shows a Set as {}", "/sent-set"],
])("the log names the line at which %s loses a result, and no line that is right", async (path, reason, at) => {
  expect([await post("/right-results"), await post(path)]).toEqual(["200", "200"]);
  await until(() => logged.length > 0);
  expect(logged).toHaveLength(1);
  expect(logged[0]?.reason).toContain(reason);
  expect(`${logged[0]?.place}:`).toContain(placeOf(path, at));
});

it("the log names a second wrong value at one line, also after the first one has come very often", async () => {
  for (let count = 0; count < 110; count += 1) await post("/shared-statement/store");
  expect(await post("/shared-statement/compare")).toBe("200");
  await until(() => logged.length > 1);
  expect(logged.map(({ reason }) => /stores|is compared/.exec(String(reason))?.[0])).toEqual(["stores", "is compared"]);
});

it("the log names each query that one line runs with run(), also after the first one has come very often", async () => {
  for (let count = 0; count < 110; count += 1) await post("/query-behind-helper/id");
  expect(await post("/query-behind-helper/name")).toBe("200");
  await until(() => logged.length > 1);
  expect(logged.map(({ reason }) => /select \w+/.exec(String(reason))?.[0])).toEqual(["select id", "select name"]);
});

it("the log names a key that another request uses again, also after a client's retry", async () => {
  for (const [at, body] of ["5", "5", "7"].entries()) {
    expect(logged).toEqual([]);
    const headers = { "idempotency-key": `stock-request-${at}` };
    await (await fetch(`${careless.address}/stock/2`, { method: "POST", headers, body })).text();
  }
  await until(() => logged.length > 0);
  expect(logged).toMatchObject([{ reason: expect.stringContaining('"stock 2" was used for another request') }]);
});

it("the log names a key that another request uses again, also if no proxy has given the requests an id", async () => {
  for (const body of ["5", "5", "7"]) {
    expect(logged).toEqual([]);
    await (await fetch(`${careless.address}/basket/ann`, { method: "POST", body })).text();
  }
  await until(() => logged.length > 0);
  expect(logged).toMatchObject([{ reason: expect.stringContaining('"basket ann" was used for another request') }]);
});

it("the log names a key that a loop in one request uses again, and none that a client's retry does", async () => {
  const order = async (id: number, body: string): Promise<string> =>
    await (await fetch(`${careless.address}/cart/${id}`, { method: "POST", body })).text();
  expect([await order(1, "x"), await order(1, "x"), await order(2, "y,z")]).toEqual(["ok", "ok", "ok"]);
  await until(() => logged.length > 0);
  expect(logged).toMatchObject([{ reason: expect.stringContaining('"cart 2" was used before in this request') }]);
});

it("the log names a write that refuses the client after it has changed rows, and none that has changed nothing", async () => {
  expect([await post("/idle-refusal"), await post("/late-refusal")]).toEqual(["409", "409"]);
  await until(() => logged.length > 2);
  expect(logged).toMatchObject([USES_REPLY, { reason: expect.stringContaining("Write `throw`") }, USES_REPLY]);
  expect(logged[0]?.place).toContain(placeOf("/idle-refusal", "pool.write"));
  expect(logged[1]?.place).toContain(placeOf("/late-refusal", "pool.write"));
});

it.each([
  ["run", "Write db.prepare(sql).run(values)"],
  ["transaction", "one transaction already"],
])("the log says what takes the place of db.%s of other libraries", async (method, advice) => {
  expect(await post(`/other-library/${method}`)).toBe("500");
  await until(() => logged.length > 0);
  expect(logged[0]?.err?.message).toContain(advice);
});

it("the log says where a file of routes gets its pool from, and not for another object that is undefined", async () => {
  expect([await post("/optionless"), await post("/other-undefined")]).toEqual(["500", "500"]);
  await until(() => logged.length >= 2);
  expect(logged.map(({ err }) => err?.message.includes("app.register(routes, { ...options })"))).toEqual([true, false]);
});

it("the log asks for a `return` if a handler writes after reply.code(400), and not after 401", async () => {
  expect([await post("/counted-before"), await post("/refused-before")]).toEqual(["401", "400"]);
  await until(() => logged.length > 0);
  expect(logged).toMatchObject([{ reason: expect.stringContaining("Is a `return` missing before reply.code?") }]);
  expect(logged[0]?.place).toContain(placeOf("/refused-before", "pool.write"));
});

it("the log says what a read takes in place of null", async () => {
  expect(await post("/null-read")).toBe("500");
  await until(() => logged.length > 0);
  expect(JSON.stringify(logged[0])).toContain("must be linearizable or local");
});

it("the log does not say that a write commits which the host undoes because it returns its reply", async () => {
  expect(await post("/returned-refusal")).toBe("500");
  await until(() => logged.some(({ err }) => err?.message.includes("or a reply")));
  expect(logged.filter(({ reason }) => reason?.includes("commit"))).toEqual([]);
});

it("the terminal names a statement that changes rows after its write has refused the client, and none before that", async () => {
  expect([await post("/counted-refusal"), await post("/unreturned-refusal")]).toEqual(["401", "400"]);
  await until(() => logged.length > 2);
  expect(logged).toMatchObject([USES_REPLY, {}, USES_REPLY]);
  const shown = summarizeLine(JSON.stringify(logged[1]), "host-a")?.text;
  expect(shown).toContain(`changes rows despite its refusal at ${placeOf("/unreturned-refusal", "INSERT")}`);
});

it("Node.js reports no leak of listeners for a correct pipeline into the response", async () => {
  expect([await post("/pipeline"), await post("/right-results")]).toEqual(["200", "200"]);
  expect(errors.filter((line) => line.includes("MaxListeners"))).toEqual([]);
});

it("the log names each route that calls a shared helper without `await`, once", async () => {
  for (const path of ["/first-guest", "/first-guest", "/second-guest"]) expect(await post(path)).toBe("200");
  await until(() => logged.length >= 2);
  expect(logged).toMatchObject([{ path: "/first-guest" }, { path: "/second-guest" }]);
});

it("the log names a write that the listener of a WebSocket does not await, and no call that it awaits", async () => {
  const socket = new WebSocket(`${careless.address}/hasty-chat`);
  await once(socket, "open");
  socket.send("note");
  await until(() => logged.length > 0);
  socket.close();
  expect(logged).toHaveLength(1);
  expect(logged[0]?.place).toContain(placeOf("/hasty-chat", "pool.write"));
  expect(summarizeLine(JSON.stringify(logged[0]), "host-a")?.text).toMatch(/^WebSocket \/hasty-chat: /);
});

it("the terminal asks for the `await` of a write that fails in the listener of a WebSocket", async () => {
  const socket = new WebSocket(`${careless.address}/failing-chat`);
  await once(socket, "open");
  socket.send("note");
  await until(() => logged.length > 0);
  socket.close();
  const shown = summarizeLine(JSON.stringify(logged[0]), "host-a")?.text;
  expect(shown).toContain(`an \`await\` is missing before it at ${placeOf("/failing-chat", "pool.write")}`);
});

it("the terminal names the call of a write that fails inside another one, and asks for no `await`", async () => {
  expect(await post("/nested-failure")).toBe("500");
  await until(() => logged.length > 1);
  const shown = summarizeLine(JSON.stringify(logged[1]), "host-a")?.text;
  expect(shown).toContain(`failed inside another write at ${placeOf("/nested-failure", "pool.write")}`);
});

it("the log gives the listener of a WebSocket advice on its key that works there", async () => {
  const socket = new WebSocket(`${careless.address}/keyed-chat`);
  await once(socket, "open");
  socket.send("{}");
  await until(() => logged.length > 0);
  socket.close();
  expect(logged[0]?.reason).toMatch(/^the key "chat undefined" lacks a value.*Pass null, or a key for each write$/);
});

it.each(["end", "write"])(
  "a wrong value for %s in a timer fails its request, and is blamed on its line",
  async (how) => {
    expect(await post(`/object-in-a-timer/${how}`)).toBe("500");
    await until(() => logged.length > 0);
    const shown = summarizeLine(JSON.stringify(logged[0]), "host-a")?.text;
    const place = placeOf("/object-in-a-timer/:how", "setTimeout");
    expect(shown).toContain(`POST /object-in-a-timer/${how}: a callback failed at ${place}`);
  },
);

it("the terminal asks for `return reply` with the line of the route, and not after an error", async () => {
  await post("/half-table").catch(() => undefined);
  await post("/late-page");
  await until(() => logged.some(({ msg }) => msg.includes("/late-page")));
  const hints = logged.filter(({ msg }) => msg.includes("return reply"));
  expect(hints.map((line) => summarizeLine(JSON.stringify(line), "host-a")?.text)).toEqual([
    expect.stringContaining(placeOf("/late-page", "reply")),
  ]);
});

it("the log names a write without `await` before an answer on reply.raw, and no write that was awaited", async () => {
  expect([await post("/raw-awaited"), await post("/raw-success")]).toEqual(["200", "200"]);
  await until(() => logged.length > 0);
  expect(logged).toMatchObject([{ place: expect.stringContaining(placeOf("/raw-success", "pool.write")) }]);
  // The write may be in a helper that has its `await`, so the terminal also names the route.
  const shown = summarizeLine(JSON.stringify(logged[0]), "host-a")?.text;
  expect(shown).toContain(`is called in the route at ${placeOf("/raw-success", "app.post")}`);
});

it("the terminal names the route of a failed stream, whose error has no line of the application", async () => {
  expect(await post("/unheard-stream")).toBe("500");
  await until(() => logged.length > 0);
  const shown = summarizeLine(JSON.stringify(logged[0]), "host-a")?.text;
  expect(shown).toContain(`a callback failed in the route at ${placeOf("/unheard-stream", "app.post")}`);
});

it.each([
  ["/typo-in-tick", "500"],
  ["/typo-in-stream", "500"],
  ["/typo-in-request", "500"],
  ["/typo-at-close", "200"],
  ["/late-clean-up", "200"],
])("a slip in a listener or timer ends no host, and the terminal names its path and line: %s", async (path, status) => {
  expect(await post(path)).toBe(status);
  await until(() => logged.length > 0);
  const shown = summarizeLine(JSON.stringify(logged[0]), "host-a")?.text;
  expect(shown).toMatch(new RegExp(`^POST ${path}: a callback failed at .*careless-app.ts:\\d+`));
  expect(await post("/right-results")).toBe("200");
});

it("content that a stream without a listener cannot unpack fails only its request", async () => {
  expect(await post("/bad-gzip")).toBe("500");
  expect(await post("/right-results")).toBe("200");
});

const IN_TIMER = "careless-timers.ts:";

it.each([
  ["/timer-with-bad-escape", IN_TIMER],
  ["/timer-with-bad-status", IN_TIMER],
  ["/bad-line", IN_TIMER],
  ["/bad-line-in-helper", IN_TIMER],
  ["/typo-in-helper", IN_TIMER],
  ["/bad-output", IN_TIMER],
  ["/timer-in-write", IN_TIMER],
  ["/timer-in-read", IN_TIMER],
  // The application has `addJob` from the source, and the host runs the bundle, so the host takes that line for the application's.
  ["/timer-with-job", "call addJob(db, commit, name, data)"],
])("a wrong call in a timer ends no host, and the terminal names it: %s", async (path, text) => {
  await post(path);
  const shown = (): string => logged.map((line) => summarizeLine(JSON.stringify(line), "host-a")?.text).join("\n");
  await until(() => shown().includes("a callback failed") || careless.host.exitCode !== null);
  expect(shown()).toMatch(new RegExp(`POST ${path}: a callback failed at `));
  expect(shown()).toContain(text);
  expect(await post("/right-results")).toBe("200");
});

it("a typo in an async listener ends no host when the client leaves, and the terminal names its line", async () => {
  const client = new AbortController();
  await fetch(`${careless.address}/typo-after-client`, { method: "POST", signal: client.signal });
  client.abort();
  await until(() => logged.length > 0 || careless.host.exitCode !== null);
  expect(await post("/right-results")).toBe("200");
  const shown = summarizeLine(JSON.stringify(logged[0]), "host-a")?.text;
  expect(shown).toMatch(/^POST \/typo-after-client: an async function .*careless-app.ts:\d+/);
});

it("a connection that fails without a listener ends no host, and the terminal names its route", async () => {
  expect(await post("/unheard-connection")).toBe("500");
  await until(() => logged.length > 0);
  const shown = summarizeLine(JSON.stringify(logged[0]), "host-a")?.text;
  expect(shown).toContain(`in the route at ${placeOf("/unheard-connection", "connect")}`);
});

it("the terminal names the line that calls a check without `await`, beside the line that throws", async () => {
  expect(await post("/hasty-check/plain")).toBe("401");
  await until(() => logged.length > 0);
  const shown = summarizeLine(JSON.stringify(logged[0]), "host-a")?.text;
  expect(shown).toContain(`failed at ${placeOf("reading", "log in first")}`);
  expect(shown).toContain(`, called from ${placeOf("/hasty-check/:how", "void requireUser")}`);
});
