/** What clients get, and what the host survives, after a forgotten `await` or a similar slip. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { request, type IncomingMessage } from "node:http";
import { expect, it } from "vitest";
import { summarizeLine } from "../../../../deploy/cli/events/log-summary.ts";
import { until } from "../../../until.ts";
import { APP, CarelessHost, placeOf, type Line } from "./careless-host.ts";

const MISSING = "an await or a catch is missing: a call failed, and nobody handled that";
const careless = new CarelessHost();
const { logged, errors, post, start } = careless;

const names = async (): Promise<readonly string[]> =>
  ((await (await fetch(careless.address)).json()) as { name: string }[]).map(({ name }) => name);
const missing = (): readonly Line[] => logged.filter(({ msg }) => msg === MISSING);

it("an answer waits for a write without `await`, and the log names the line", async () => {
  expect(await post("/good")).toBe("200");
  expect(await names()).toContain("good");
  const [waited] = logged.filter(({ msg }) => msg.startsWith("an answer waited"));
  expect(waited?.place).toContain(placeOf("/good", "pool.write"));
  expect(missing()).toEqual([]);
});

it("the terminal asks for a `return` if a reply overtakes a write that has its `await`", async () => {
  expect(await post("/unreturned-view")).toBe("200");
  const shown = logged.map((line) => summarizeLine(JSON.stringify(line), "host-a")?.text);
  expect(shown).toContainEqual(expect.stringContaining("or a `return` before an earlier reply?"));
});

it("a slip in the heartbeat of a WebSocket ends no host", async () => {
  const socket = new WebSocket(`${careless.address}/beating-chat`);
  await until(() => logged.length >= 3);
  socket.close();
  await once(socket, "close");
  expect(logged[0]).toMatchObject({
    path: "/beating-chat",
    place: expect.stringContaining(placeOf("/beating-chat", "ping")) as string,
  });
  expect(await names()).toContain("taken");
});

it("the terminal names path and line of an SQL error in the handler of a WebSocket", async () => {
  await once(new WebSocket(`${careless.address}/mistyped-chat`), "close");
  await until(() => logged.length > 0);
  const shown = summarizeLine(JSON.stringify(logged[0]), "host-a")?.text;
  expect(shown).toMatch(/^GET \/mistyped-chat failed at .*: no such table: tols$/);
  expect(shown).toContain(placeOf("/mistyped-chat", "tols"));
});

it("the log has the error for which an error handler sends nothing", async () => {
  const client = new AbortController();
  fetch(`${careless.address}/silent/error`, { method: "POST", signal: client.signal }).catch(() => undefined);
  await until(() => logged.length >= 2);
  client.abort();
  expect(logged).toMatchObject([
    { path: "/silent/error", err: { message: "no such tool" } },
    { path: "/silent/error", reason: expect.stringContaining("its error handler has sent nothing") as string },
  ]);
});

it("the log names a hook without `done` and a handler without a response, but none that awaits something", async () => {
  const client = new AbortController();
  for (const name of ["on-purpose", "stream", "hook", "handler", "code", "async-code", "guard", "header"])
    fetch(`${careless.address}/silent/${name}`, { method: "POST", signal: client.signal }).catch(() => undefined);
  await until(() => logged.length >= 6);
  client.abort();
  expect(Object.fromEntries(logged.map(({ path, reason }) => [path, reason]))).toEqual({
    "/silent/hook": expect.stringContaining("must call done()") as string,
    "/silent/guard": expect.stringContaining("one of its hooks has returned or awaited the reply") as string,
    "/silent/header": expect.stringContaining("Await no reply.header") as string,
    "/silent/handler": expect.stringContaining("has returned nothing") as string,
    "/silent/code": expect.stringContaining("Is .send(…) missing?") as string,
    "/silent/async-code": expect.stringContaining("Is .send(…) missing?") as string,
  });
  for (const { path = "", place } of logged) expect(place).toContain(placeOf(path, path));
});

it("the error for a write without `await` has neither the cookie nor the redirect of the success", async () => {
  const { status, headers } = await fetch(`${careless.address}/sign-up`, { method: "POST" });
  expect([status, headers.get("set-cookie"), headers.get("location")]).toEqual([500, null, null]);
  await until(() => missing().length > 0);
});

it("an own error handler inherits the headers of hooks, but not status and headers of the success", async () => {
  const { status, headers } = await fetch(`${careless.address}/token`, { method: "POST" });
  expect([status, headers.get("x-token"), headers.get("access-control-allow-origin")]).toEqual([500, null, "*"]);
  await until(() => missing().length > 0);
});

it.each([
  ["a thrown plain object keeps its status", "/plain-refusal", 404],
  ["an error handler can redirect", "/back-to-form", 302],
  ["a second answer of the handler is no success", "/overtaking", 500],
])("a write without `await` fails, and %s", async (_, path, status) => {
  expect(await fetch(`${careless.address}${path}`, { method: "POST", redirect: "manual" })).toHaveProperty(
    "status",
    status,
  );
  await until(() => missing().length > 0);
});

it.each(["header", "type", "object", "status"])(
  "a held answer with a wrong %s fails, and ends no host",
  async (slip) => {
    expect(await post(`/unsendable/${slip}`)).toBe("500");
    await until(async () => (await names()).includes(`unsendable ${slip}`));
    await until(() => logged.some(({ msg, place }) => msg === "a request failed" && place?.includes(APP)));
  },
);

it.each(["end", "write"])("a call of %s after the end of an answer is logged, and ends no host", async (how) => {
  expect(await (await fetch(`${careless.address}/after-end/${how}`, { method: "POST" })).text()).toBe("a");
  expect(await names()).toContain("taken");
  await until(() => logged.some(({ err, place }) => err?.message === "write after end" && place?.includes(APP)));
});

it.each([
  ["/begun-twice/good", /has begun its answer on reply.raw/],
  ["/begun-twice/bad", /constraint/],
  ["/sized/100", /has 6 bytes, but its content-length is 100/],
  ["/piped-rows", /must be of type string/],
])("an answer that cannot be completed at %s breaks, and the log says why and where", async (path, reason) => {
  expect(await post(path).catch(() => "broken")).toBe("broken");
  await until(() => logged.some(({ err, place }) => reason.test(err?.message ?? "") && place?.includes(APP)));
});

it("a stream of rows is answered with an error, which no proxy repeats, and the log names its route", async () => {
  expect(await post("/stream-of-rows")).toBe("500");
  await until(() => logged.some(({ err }) => err?.message.includes("must be of type string")));
  expect(logged.filter(({ err }) => err).map(({ place }) => place?.startsWith(APP))).toEqual([true]);
});

it("a missing file that a handler pipes into its response fails only that request, unless the handler answers", async () => {
  expect([await post("/piped-or-404/on"), await post("/piped-or-404/once")]).toEqual(["404", "404"]);
  expect(await post("/piped-nothing")).toBe("500");
  await until(() => logged.some(({ err }) => err?.message.includes("ENOENT")));
  expect(logged.find(({ err }) => err)?.place).toContain(placeOf("/piped-nothing", "pipe"));
});

it("the log names a write that the host has refused, if the handler hides that behind a success", async () => {
  expect(await post("/settled-twice")).toBe("200");
  await until(() => logged.some(({ reason }) => reason?.includes("needs a name")));
  const line = logged.find(({ reason }) => reason?.includes("needs a name"));
  expect(line?.reason).toContain(placeOf("/settled-twice", "pool.write"));
});

it("the log names a stream that is longer than its content-length, and none that fits", async () => {
  expect(await post("/sized/6")).toBe("200");
  await post("/sized/5").catch(() => null);
  await until(() => logged.some(({ err }) => err));
  expect(logged.filter(({ err }) => err).map(({ path }) => path)).toEqual(["/sized/5"]);
});

it.each(["head", "set", "held"])(
  "the log names a body on reply.raw that does not fit its length (%s)",
  async (form) => {
    expect(await post(`/raw-sized/${form}/6`)).toBe("200");
    expect(await post(`/raw-sized/${form}/100`).catch(() => "broken")).toBe("broken");
    await post(`/raw-sized/${form}/5`).catch(() => null);
    await until(() => logged.filter(({ err }) => err).length >= 2);
    expect(logged.flatMap(({ err, place }) => (err ? [[err.message, place?.includes(APP)]] : []))).toEqual([
      ["the body of the response has 6 bytes, but its content-length is 100", true],
      ["the body of the response has 6 bytes, but its content-length is 5", true],
    ]);
  },
);

it.each(["/write-in-end", "/without-body"])("a request fails if its write without `await` does: %s", async (path) => {
  expect(await post(path)).toBe("500");
  await until(() => missing().length === 1);
  expect(missing()[0]?.place).toContain(placeOf(path, "pool.write"));
});

it("a write does not begin after a success that lacks its `return`", async () => {
  expect(await post("/no-seat")).toBe("200");
  expect(await names()).not.toContain("no seat");
});

it("the function of a write sees the async context of its own request", async () => {
  const paths = Array.from({ length: 50 }, (_, user) => `/as/${user}`);
  const seen = paths.map(async (path) => await (await fetch(`${careless.address}${path}`, { method: "POST" })).text());
  expect(await Promise.all(seen)).toEqual(paths);
});

it("a failure inside the function of a write fails no other request of its batch", async () => {
  const pairs = Array.from({ length: 25 }, () => Promise.all([post("/as/1"), post("/mail-inside")]));
  expect(new Set((await Promise.all(pairs)).map(String))).toEqual(new Set(["200,500"]));
  await until(() => missing().length === pairs.length);
});

it("a refused write is blamed on its own line, whoever has begun its batch", async () => {
  const pairs = await Promise.all(
    Array.from({ length: 25 }, () => Promise.all([post("/as/1"), post("/async-in-batch")])),
  );
  const failed = () => logged.filter(({ path }) => path === "/async-in-batch");
  await until(() => failed().length === pairs.length);
  for (const { place } of failed()) expect(place).toContain(placeOf("/async-in-batch", "pool.write"));
});

it("a listener of the pool sees the async context in which it was added", async () => {
  expect(await (await fetch(`${careless.address}/listening`, { method: "POST" })).text()).toBe("listener");
});

it("an async loop that fails undoes its write, whatever the database is called", async () => {
  expect(await post("/other-name")).toBe("500");
  expect(await names()).not.toContain("half");
});

it("the functions of the pool work without the pool in front of them", async () => {
  expect(await post("/destructured")).toBe("200");
  expect(await names()).toContain("destructured");
});

it("the log names a write that returns a function in place of calling it", async () => {
  await post("/uncalled");
  await until(() => logged.some(({ msg }) => msg === "a statement of the application has not run"));
  expect(logged.at(-1)?.place).toContain(placeOf("/uncalled", "pool.write"));
});

it("the log names the field that takes the `await` away from a write", async () => {
  await post("/unbracketed");
  await until(() => logged.some(({ place }) => place?.includes(placeOf("/unbracketed", "pool.write"))));
  expect(logged.at(-1)).toMatchObject({ field: "value" });
});

it.each(["/unrun", "/unasked"])(
  "the log names a write that prepares a statement and never runs it: %s",
  async (path) => {
    await post(path);
    await until(() => logged.some(({ place }) => place?.includes(placeOf(path, "db.prepare"))));
    expect(logged.at(-1)).toMatchObject({ reason: expect.stringContaining("Call .run()") });
  },
);

it("a held answer takes no bytes after its end", async () => {
  expect(await (await fetch(`${careless.address}/unsendable/more`, { method: "POST" })).text()).toBe("a");
});

it.each(["head", "body"])("an answer that is complete with its %s waits for a write without `await`", async (form) => {
  await expect(post(`/sized/${form}/bad`)).rejects.toThrow("fetch failed");
  await until(() => missing().length > 0);
  expect(await post(`/sized/${form}/good`)).toBe("200");
  expect(await names()).toContain(`sized ${form}`);
});

it("the log asks for an `await` if an answer ends with a promise", async () => {
  expect(await post("/promised-end")).toBe("500");
  await until(() => logged.some(({ err }) => err?.message.includes("`await` missing")));
});

it.each(["/chat", "/async-chat"])(
  "the host survives a listener that throws at %s, and names its line",
  async (path) => {
    const socket = new WebSocket(`${careless.address}${path}`);
    await once(socket, "open");
    for (const message of ["no JSON", "7"]) socket.send(message);
    expect(await once(socket, "message")).toMatchObject([{ data: "7" }]);
    await until(() => logged.some(({ err }) => err !== undefined));
    expect(logged.find(({ err }) => err !== undefined)?.place).toContain(placeOf(path, "JSON.parse"));
    socket.close();
  },
);

it("the log names the missing `await` if the handler fails because it takes the promise for the result", async () => {
  expect(await post("/promised")).toBe("500");
  await until(() => logged.some(({ msg }) => msg === "a request failed"));
  const unused = logged.find(({ msg }) => msg.startsWith("an application did not await"));
  expect(unused?.place).toContain(placeOf("/promised", "pool.write"));
  expect(unused).toMatchObject({ route: expect.stringContaining(placeOf("/promised", "/promised")) });
});

it("the log names the missing `await` if the handler fails because it takes the promise of a helper for the result", async () => {
  expect(await post("/helper-rows")).toBe("500");
  await until(() => logged.some(({ msg }) => msg === "a request failed"));
  expect(logged.find(({ msg }) => msg.includes("did not await"))).toMatchObject({
    call: "pool.read",
    route: expect.stringContaining(placeOf("/helper-rows", "/helper-rows")),
  });
});

it("a client gets the whole stream of a handler that sends it without `return`", async () => {
  expect(await (await fetch(`${careless.address}/unreturned`)).text()).toBe(readFileSync(APP, "utf8"));
});

it("the log names the missing `await` if the handler refuses the request because of it", async () => {
  expect(await post("/exists")).toBe("409");
  await until(() => logged.some(({ place }) => place?.includes(placeOf("/exists", "pool.read"))));
});

it.each(["/keyless", "/random", "/named", "/name-of-time", "/name-of-request", "/name-of-counter"])(
  "the log names the write of %s, which a takeover may repeat",
  async (path) => {
    expect(await post(path)).toBe("200");
    const found = (): Line | undefined => logged.find(({ msg }) => msg.startsWith("a write in a request has no key"));
    await until(() => found() !== undefined);
    expect(found()?.place).toContain(placeOf(path, "pool.write"));
  },
);

it("the calls of a listener do not belong to the request whose commit it hears of", async () => {
  expect(await post("/heard")).toBe("200");
  await until(async () => (await names()).includes("heard"));
  expect(logged.filter(({ msg }) => msg.includes("did not await"))).toEqual([]);
});

it.each([
  ["whose request and name are swapped", "/swapped", "500", "the request comes first"],
  ["with two functions", "/two-functions", "500", "pool.write takes one function"],
  ["that returns too much", "/long-result", "413", "Return less"],
])("a write %s fails, and the log says what to change", async (_, path, status, advice) => {
  expect(await post(path)).toBe(status);
  await until(() => logged.some((line) => line.path === path && line.err?.message.includes(advice)));
  expect(await names()).not.toContain("swapped");
});

it.each([
  ["/name-alone", "never changes"],
  ["/request-id", "repeats after a restart"],
  ["/path-key", "repeats with the path"],
  ["/no-header", "lacks a value"],
])("the log names the key of %s once, and not a key that is computed", async (path, why) => {
  for (const one of ["/computed-key", "/computed-key", path, path, path]) expect(await post(one)).toBe("200");
  const told = (): readonly Line[] => logged.filter(({ msg }) => msg.endsWith("their key repeats"));
  await until(() => told().length > 0);
  const place = expect.stringContaining(placeOf(path, "pool.write"));
  expect(told()).toMatchObject([{ place, reason: expect.stringContaining(why) }]);
});

it("a write inside another one is named, and does not happen if that one throws", async () => {
  expect([await post("/nested/taken"), await post("/nested/free")]).toEqual(["500", "200"]);
  expect((await names()).filter((name) => name.startsWith("inside "))).toEqual(["inside free"]);
  const told = logged.filter(({ place }) => place?.includes(placeOf("/nested/:name", "void pool.write")));
  expect(told.map(({ msg }) => msg)).toContain(
    "pool.write was called inside another write, and is a commit of its own",
  );
  expect(logged.filter(({ msg }) => msg.includes("did not await"))).toEqual([]);
});

it.each([
  ["/late-name", "200", "pool.write ignores an argument after its function"],
  ["/unwrapped", "500", "The response lacks this field of the route's schema"],
])("the terminal explains the slip of %s", async (path, status, words) => {
  expect(await post(path)).toBe(status);
  const shown = logged.map((line) => summarizeLine(JSON.stringify(line), "host-a")?.text);
  expect(shown).toContainEqual(expect.stringMatching(new RegExp(`${path}.*${words}`)));
});

it("the log names each dropped statement of one call of pool.write, by its SQL", async () => {
  for (const name of ["a", "b", "b"]) await post(`/behind-helper/${name}`);
  const reasons = logged.filter(({ msg }) => msg.includes("has not run")).map((line) => JSON.stringify(line));
  expect(reasons).toEqual([expect.stringContaining("name = 'a'"), expect.stringContaining("name = 'b'")]);
});

it("SQL with values in its text does not fill the log with dropped statements", async () => {
  for (const name of "cdefghijklmnopqrstuvwxyz") await post(`/behind-helper/${name}`);
  await post("/unasked-twice");
  await until(() => logged.some(({ reason }) => reason?.includes("each one")));
  expect(logged.filter(({ reason }) => reason?.includes("where name")).length).toBeLessThanOrEqual(10);
});

it.each(["/bad", "/key", "/text", "/raw", "/then"])(
  "a failed write without `await` makes its request fail: %s",
  async (path) => {
    expect(await post(path)).toBe("500");
    await until(() => missing().length > 0);
    expect(missing()).toHaveLength(1);
    expect(missing()[0]?.place).toContain(placeOf(path, "pool.write"));
    expect(missing()[0]).toMatchObject({ path, isAwaited: path === "/then" });
    expect(logged.filter(({ msg }) => msg === "a request failed")).toEqual([]);
  },
);

it.each(["/sent", "/sent-twice", "/sent-inside", "/sent-raw"])(
  "the first answer stands if an async handler ends while that waits for a call: %s",
  async (path) => {
    const answer = await fetch(`${careless.address}${path}`, { method: "POST" });
    expect([answer.status, await answer.text()]).toEqual([201, "first"]);
    expect(await names()).toContain(path === "/sent-inside" ? "taken" : path.slice(1));
  },
);

it.each(["/sent-bad", "/sent-then-bad", "/sent-then-text", "/sent-returned"])(
  "an error takes the place of an answer that waits for a call, and the host goes on: %s",
  async (path) => {
    const answer = await fetch(`${careless.address}${path}`, { method: "POST" });
    expect([answer.status, await answer.text()]).toEqual([500, expect.not.stringContaining("first")]);
    expect(await names()).toContain("taken");
  },
);

it.each(["/refused", "/refused-raw"])("a hook whose refusal waits for a call stops the handler: %s", async (path) => {
  const answer = await fetch(`${careless.address}${path}`, { method: "POST" });
  expect([answer.status, await answer.text()]).toEqual([401, "log in"]);
  expect(await names()).toContain(`audit ${path}`);
  expect(await names()).not.toContain("secret");
});

it("a write waits for the end of a body that the application is reading", async () => {
  const sent = request(`${careless.address}/form`, {
    method: "POST",
    headers: { "content-type": "x/form", "idempotency-key": "k" },
  });
  const answered = once(sent, "response") as Promise<[IncomingMessage]>;
  sent.write("the file");
  expect(await names()).not.toContain("form");
  sent.end("its end");
  expect((await answered)[0].resume().statusCode).toBe(200);
});

it("bytes are stored as they are, and a stream that a parser has read is not stored as an empty file", async () => {
  expect(await (await fetch(`${careless.address}/bytes`, { method: "POST" })).text()).toBe("5");
  const answer = await fetch(`${careless.address}/parsed`, { method: "POST", body: "hello" });
  expect([answer.status, await answer.text()]).toEqual([500, expect.stringContaining("was read before")]);
});

it("a stream of texts is stored, and one that a parser is still reading is not", async () => {
  expect(await (await fetch(`${careless.address}/lines`, { method: "POST" })).text()).toBe("8");
  expect(await (await fetch(`${careless.address}/piped`, { method: "POST" })).text()).toContain(
    "pass an unread `part.file`",
  );
});

it("a file that a parser of forms has cut off is not stored", async () => {
  const answer = await fetch(`${careless.address}/cut-off`, { method: "POST" });
  expect([answer.status, await answer.text()]).toEqual([413, expect.stringContaining("limit is 5 bytes")]);
});

it("an application may answer unknown routes itself", async () => {
  expect(await (await fetch(`${careless.address}/nowhere`)).text()).toBe("my own page");
});

it("wrong values for files are named", async () => {
  expect(await (await fetch(`${careless.address}/wrong-files`, { method: "POST" })).json()).toEqual([
    expect.stringContaining("a file must be a stream"),
    expect.stringMatching(/Is an `await` missing.* pass `request\.raw`/),
    expect.stringContaining("The path of a file must be a text"),
    expect.stringContaining("what pool.files.store has returned"),
  ]);
});

it("an onError hook that fails before its `done` fails only its request", async () => {
  expect([await post("/stuck-on-error"), await post("/bytes")]).toEqual(["500", "200"]);
  await until(() => missing().length > 0);
});

it("an answer that stays open ends with a failure that nobody handles, and the log names it", async () => {
  const paths = ["hijacked", "left", "raw", "stream"].map((name) => `/open/${name}`);
  expect(await Promise.all(paths.map(post))).toEqual(["500", "broken", "broken", "500"]);
  await until(() => paths.every((path) => missing().some((line) => line.path === path)));
});

it("an error after reply.hijack() ends the answer, and the log names it once with path and line", async () => {
  const paths = ["silent", "begun", "ended", "held"].map((name) => `/taken/${name}`);
  expect(await Promise.all(paths.map(post))).toEqual(["500", "broken", "200", "200"]);
  const told = (): readonly Line[] => logged.filter(({ err }) => err?.message === "after the hijack");
  await until(() => told().length >= paths.length);
  expect(told().map(({ path }) => path)).toEqual(expect.arrayContaining(paths));
  expect(told().map(({ place }) => place?.startsWith(APP))).toEqual([true, true, true, true]);
});

it("values for exec make a request fail", async () => {
  expect(await post("/exec")).toBe("500");
  await until(() => logged.some(({ err }) => err?.message.includes("db.exec takes no values")));
});

it("values for prepare make a request fail, but not what map passes to it", async () => {
  expect([await post("/prepare-each"), await post("/prepare")]).toEqual(["200", "500"]);
  await until(() => logged.some(({ err }) => err?.message.includes("db.prepare takes no values")));
});

it("a tagged template as SQL makes a request fail, and the log says what to write", async () => {
  expect(await post("/tagged")).toBe("500");
  await until(() => logged.some(({ err }) => err?.message.includes("db.prepare got a tagged template")));
});

it("the log names a write that a hook makes with a request after its answer", async () => {
  expect(await post("/audited")).toBe("200");
  await until(() => JSON.stringify(logged).includes(`takes null in place of the request, at ${APP}`));
});

it("an unknown event and a missing first argument are named", async () => {
  expect(await (await fetch(`${careless.address}/wrong-calls`, { method: "POST" })).json()).toEqual([
    expect.stringMatching(/pool.on knows .*primary.*, and no "leader"/),
    expect.stringContaining("the first argument of a write or read must be"),
  ]);
});

it.each(["/helper", "/wrapped", "/after-a-read"])(
  "a failed write makes its request fail when only the function around it lacks an `await`: %s",
  async (path) => {
    expect(await post(path)).toBe("500");
    expect(missing()).toHaveLength(1);
    expect(missing()[0]).toMatchObject({ place: expect.stringContaining(APP), isAwaited: true });
  },
);

it.each([
  ["/rows", "pool.read", "await"],
  ["/ended", "pool.read", "await"],
  ["/few-names", "all(", "too few values"],
  ["/nan", "all(", "too few values"],
  ["/rowid", "all(", "before this function had inserted"],
  ["/exec", "exec(", "too few values"],
  ["/new-job", "newJob(", "was not added"],
  ["/returned-job", "newJob(", "was not added"],
])("the log names the line of a mistake that does not make the request fail: %s", async (path, call, what) => {
  const answer = await fetch(`${careless.address}${path}`);
  expect(answer.status).toBe(200);
  await until(() => logged.some(({ place }) => place !== undefined));
  expect(logged).toHaveLength(1);
  expect(logged[0]?.msg).toContain(what);
  expect(logged[0]?.place).toContain(placeOf(path, call));
});

it("a missing value of a statement is NULL, as in `node:sqlite`, and the log names the line once", async () => {
  const answer = await fetch(`${careless.address}/few-values`, { method: "POST" });
  expect(await answer.json()).toEqual({ id: expect.any(Number) });
  await post("/few-values");
  await until(() => logged.length > 0);
  const told = logged.filter(({ msg }) => msg.includes("too few values"));
  expect(told).toEqual([expect.objectContaining({ reason: "1 of 2 values", place: expect.any(String) })]);
  expect(told[0]?.place).toContain(placeOf("/few-values", ".get("));
});

it("the log says nothing of reads that are awaited, in whatever way", async () => {
  expect(await (await fetch(`${careless.address}/awaited`)).json()).toEqual({ sum: 10, last: 5 });
  expect(await (await fetch(`${careless.address}/returned`)).json()).toEqual({ n: 4 });
  expect(logged).toEqual([]);
});

it.each([
  ["POST", "/async-write", "pool.write", "It must be synchronous: await everything else before the call"],
  ["GET", "/async-read", "pool.read", "It must be synchronous: await everything else before the call"],
  ["POST", "/bigint", "pool.write", "returned a bigint as `total`, which JSON cannot hold. Return String(value)"],
  ["POST", "/promise-inside", "pool.write", "`token` is a promise. Is an `await` missing?"],
  ["POST", "/put", "pool.files.put", "pool.files.put got a promise. Is an `await` missing?"],
  ["POST", "/no-commit", "pool.files.delete", "takes three arguments: db, commit and the place"],
  ["POST", "/number-key", "pool.write", "or a string such as a key. It is a number"],
  ["GET", "/no-folder", "pool.files.find", "needs a place as { folder, path }"],
  ["GET", "/number", "pool.files.find", "needs a text as path, and got number"],
  ["POST", "/number-name", "pool.write", "the name of a write is a text: pass String(id)"],
  ["GET", "/half-range", "pool.files.read", "needs a range as { start, end }"],
  ["GET", "/file", "pool.files.read", "pool.files.read got a promise. Is an `await` missing?"],
])("the log names the line of a mistake in %s %s, and what to do", async (method, path, call, advice) => {
  const answer = await fetch(`${careless.address}${path}`, { method });
  expect(answer.status).toBe(500);
  await until(() => logged.some(({ msg }) => msg === "a request failed"));
  const failed = logged.find(({ msg }) => msg === "a request failed");
  expect(failed?.place).toContain(placeOf(path, call));
  expect(failed?.err?.message).toContain(advice);
});

it("the log says of an answer from inside an awaited write only that a replay lacks it", async () => {
  const answer = await fetch(`${careless.address}/answer-inside`, { method: "POST" });
  expect([answer.status, await answer.json()]).toEqual([201, { isKnown: 1 }]);
  await until(() => logged.length > 0);
  expect(logged).toMatchObject([{ reason: expect.stringContaining("uses `reply.code`") }]);
});

it("a request that offers h2c is no WebSocket, and writes after its handler has taken the reply over", async () => {
  const answer = await new Promise<IncomingMessage>((resolve, reject) => {
    request(`${careless.address}/hijacked`, { method: "POST", headers: { upgrade: "h2c" } }, resolve)
      .on("error", reject)
      .end();
  });
  expect((await answer.toArray()).join("")).toBe("written");
});

it("a handler returns a list of files as it is, also the first page", async () => {
  expect(await (await fetch(`${careless.address}/listed`, { method: "POST" })).json()).toMatchObject([{ path: "a" }]);
});

it("options that the files do not know are named with their lines, once", async () => {
  const path = "/unknown-options";
  expect([await post(path), await post(path)]).toEqual(["200", "200"]);
  const warnings = (): readonly string[] => errors.filter((line) => line.includes("ignores the option"));
  await until(() => warnings().length > 1);
  expect(warnings()).toEqual([
    expect.stringContaining(`pool.files.store ignores the option "maxSize" at ${placeOf(path, "maxSize")}`),
    expect.stringContaining(`pool.files.list ignores the option "prefix" at ${placeOf(path, "prefix")}`),
  ]);
});

it("a write before the body was stored asks for the missing await", async () => {
  const headers = { "content-type": "image/x-unread", "idempotency-key": "unread" };
  const answer = await fetch(`${careless.address}/unawaited-store`, { method: "POST", headers, body: "picture" });
  expect(answer.status).toBe(500);
  await until(() => logged.some(({ err }) => err?.message.includes("Is an `await` missing before what reads it")));
});

it("a write in a hook before the body was read names the hook that suits", async () => {
  const headers = { "content-type": "application/json", "idempotency-key": "early-hook" };
  const answer = await fetch(`${careless.address}/early-hook`, { method: "POST", headers, body: "{}" });
  expect(answer.status).toBe(500);
  await until(() => logged.some(({ err }) => err?.message.includes("write in preHandler")));
});

it("the query of a request serves as named values", async () => {
  expect(await (await fetch(`${careless.address}/named?name=ann`)).json()).toEqual({ name: "ann" });
});

it("a handler sends a file by returning what pool.files.read gives", async () => {
  expect(await (await fetch(`${careless.address}/download`, { method: "POST" })).text()).toBe("bytes");
});

it("the log names a stored file that no write puts, and no other", async () => {
  for (const path of ["/download", "/bytes"]) await post(path);
  expect(await (await fetch(`${careless.address}/unnamed`, { method: "POST" })).text()).toContain(
    "called pool.files.put",
  );
  await until(() => logged.some(({ path }) => path === "/unnamed"));
  expect(logged.map(({ place }) => place)).toEqual([expect.stringContaining(placeOf("/unnamed", "files.store"))]);
});

it("the log says where a bigint in a response comes from", async () => {
  expect((await fetch(`${careless.address}/large`)).status).toBe(500);
  await until(() => logged.some(({ msg }) => msg === "a request failed"));
  expect(logged[0]?.err?.message).toContain("SQLite returns one for an integer beyond 2^53");
  // No line of the application is on the stack.
  expect(logged[0]?.place).toContain(placeOf("/large", "app.get"));
});

it("the log names the line at which the stream of an answer fails after its first piece", async () => {
  expect(await post("/export")).toBe("broken");
  await until(() => logged.some(({ msg }) => msg === "a request failed"));
  const place = expect.stringContaining(placeOf("/export", "throw"));
  expect(logged).toMatchObject([{ path: "/export", place, err: { message: "b is null" } }]);
});

it("an answer that has begun is cut off when a write without `await` fails", async () => {
  expect(await post("/stream")).toBe("broken");
  expect(missing()).toHaveLength(1);
});

it("the log says nothing of a failure that the application handles, even late", async () => {
  expect(await post("/handled-late")).toBe("409");
  expect(await post("/all")).toBe("500");
  expect(await names()).toContain("beside a failure");
  expect(await post("/caught")).toBe("200");
  expect(missing()).toEqual([]);
});

it.each(["/file", "/file-then"])(
  "a transfer without `await` that fails before the answer fails it: %s",
  async (path) => {
    expect(await post(path)).toBe("500");
    await until(() => missing().length > 0);
    expect(missing()[0]?.place).toContain(APP);
  },
);

it("the log names the route of a write that begins after the response", async () => {
  expect(await post("/late")).toBe("200");
  await until(() => logged.some(({ reason }) => reason?.includes(`missing in the route at ${APP}:`)));
});

it.each(["/late", "/timer", "/event", "/slow-file"])(
  "a failed call for which no request waits does not end the host: %s",
  async (path) => {
    expect(await post(path)).toBe("200");
    await until(() => missing().length > 0);
    expect(missing()[0]?.place).toContain(APP);
    expect(await names()).not.toContain("late");
    expect(careless.host.exitCode).toBeNull();
  },
);

it.each([
  ["/each", "forEach", "UNIQUE constraint failed"],
  ["/each-helper", "const insert", "UNIQUE constraint failed"],
  ["/helper-throws", "pool.write", "Remove `async`"],
  ["/each-waits", "forEach", "Use a `for` loop"],
  ["/each-throws", "forEach", "Use a `for` loop"],
  ["/each-then", ".then(", "Use a `for` loop"],
  ["/no-run", "pool.write", "Call .run(), .get() or .all()"],
  ["/iterator", "pool.read", "Call .all() in place of .iterate()"],
  ["/iterator-inside", "pool.write", "Call .all() in place of .iterate()"],
  ["/iterator-mapped", "pool.read", "Call .all() in place of .iterate()"],
  ["/generator", "pool.write", "Remove the * after `function`"],
  ["/reading-generator", "pool.read", "Remove the * after `function`"],
])(
  "a function that leaves statements undone fails as a whole, and the log names the line: %s",
  async (path, at, why) => {
    expect(await post(path)).toBe("500");
    await until(() => logged.some(({ msg }) => msg === "a request failed"));
    const failed = logged.find(({ msg }) => msg === "a request failed");
    expect(failed?.place).toContain(placeOf(path, at));
    expect(failed?.err?.message).toContain(why);
    expect(await names()).not.toContain("half");
  },
);

it.each([
  ["/helper-waits", "const insert"],
  ["/read-waits", "const look"],
])("a helper that uses db too late ends no host, and its next call fails: %s", async (path, at) => {
  expect(await post(path)).toBe("200");
  await until(() => logged.some(({ place }) => place !== undefined));
  expect(logged).toEqual([expect.objectContaining({ place: expect.stringContaining(placeOf(path, at)) })]);
  expect(await post(path)).toBe("500");
  expect(await names()).not.toContain("half");
});

it("a write commits if its async functions have ended, or have nothing to do with db", async () => {
  expect([await post("/each-good"), await post("/beside")]).toEqual(["200", "200"]);
  expect(await names()).toEqual(expect.arrayContaining(["one", "two", "beside a promise"]));
});

it("a helper without `await` that throws after its write fails the request, and ends no host", async () => {
  expect([await post("/sold-out"), await post("/own-text")]).toEqual(["500", "500"]);
  await until(() => missing().length === 2);
  expect(missing()[0]?.place).toContain(placeOf("/sold-out", "sold out"));
  expect(careless.host.exitCode).toBeNull();
});

it.each([
  "/own-error",
  "/lost-fetch",
  "/timed-out",
  "/lost-promise",
  "/in-hook",
  "/in-task",
  "/in-listener",
  "/lost-mail",
])("a helper without `await` that fails before any call ends no host: %s", async (path) => {
  await post(path);
  await until(() => missing().length === 1);
  expect(await names()).toContain("good");
});

it("a write begins just after the handler has caught an earlier failure", async () => {
  await post("/caught-late");
  expect(await names()).toContain("caught late");
});

it("a write does not begin after a check without `await` has failed", async () => {
  expect(await post("/unchecked")).toBe("401");
  expect(await names()).not.toContain("intruder");
});

it.each(["plain", "reading", "keyed"])("a check without `await` stops the write in the next line: %s", async (how) => {
  expect(await post(`/hasty-check/${how}`)).toBe("401");
  expect(await names()).not.toContain("intruder");
  await until(() => missing().length > 0);
  expect(missing()[0]?.place).toContain(placeOf("reading", "log in first"));
});

it("the writes of a request keep their order while they wait for its read", async () => {
  expect(await post("/in-order")).toBe("200");
  expect((await names()).slice(-3)).toEqual(["in order 1", "in order 2", "in order 3"]);
});

it.each([
  ["/typo-in-a-callback", "readFile"],
  ["/typo-after-a-lookup", "localhost"],
  ["/typo-after-zlib", "gzip"],
  ["/typo-after-a-program", "execFile"],
  ["/missing-program", "/missing-program"],
  ["/wrong-password", "scrypt"],
  ["/thrown-on", "/thrown-on"],
  ["/unheard-stream", "/unheard-stream"],
])("the error in the callback of %s fails only its request", async (path, at) => {
  expect(await post(path)).toBe("500");
  await until(() => logged.length > 0);
  expect(logged[0]?.place ?? logged[0]?.route).toContain(placeOf(path, at));
});

it("a piped stream that fails after its client has left ends no host", async () => {
  await (await fetch(`${careless.address}/piped-to-nobody`)).body?.cancel();
  await until(() => logged.some(({ err }) => err?.message === "the source broke later"));
  expect(await names()).toContain("taken");
});

it("a write commits if its function catches the failure of a helper", async () => {
  expect(await post("/helper-caught")).toBe("200");
  expect(await names()).toContain("no mail");
});

it("a handler cannot write after its answer while a hook delays that, but the hook can", async () => {
  expect(await post("/behind-hook")).toBe("403");
  expect(await names()).toContain("session of /behind-hook");
  expect(await names()).not.toContain("forbidden");
  await until(() => JSON.stringify(logged).includes(placeOf("/behind-hook", "pool.write")));
});

it("a hook sees one answer of a handler that does not return its reply", async () => {
  const answer = await fetch(`${careless.address}/twice-behind-hook`, { method: "POST" });
  expect([answer.status, await answer.text()]).toEqual([201, "made"]);
});

it("a hook that fails after the response is named with its line", async () => {
  expect(await post("/after-response")).toBe("200");
  await until(() => logged.some(({ place }) => place?.includes(placeOf("/after-response", "JSON.parse"))));
  const lines = logged.map((line) => summarizeLine(JSON.stringify(line), "host-a")?.text);
  expect(lines).toContainEqual(
    expect.stringContaining("POST /after-response was answered, and then an onResponse hook failed"),
  );
});

it.each([
  ["caught", "402"],
  ["caught-200", "200"],
  ["in-read", "404"],
  ["object", "403"],
  ["error", "401"],
])("a refusal without `return` stands, and no write follows it: %s", async (name, status) => {
  expect(await post(`/no-return/${name}`)).toBe(status);
  expect(await names()).not.toContain(`shipped ${name}`);
});

it("a helper that fails while a hook delays the answer is only logged", async () => {
  expect(await post("/mail-behind-hook")).toBe("200");
  await until(() => missing().length > 0);
});

it("a task that onReady has begun ends no host", async () => {
  await post("/tick");
  expect(await names()).toContain("taken");
  await until(() => missing().length > 0);
});

it("a refusal without `return` gets neither cookie nor status of the success after it", async () => {
  const { status, headers } = await fetch(`${careless.address}/taken-name`, { method: "POST" });
  expect([status, headers.get("set-cookie")]).toEqual([409, null]);
});

it("a link that is refused without `return` logs nobody in", async () => {
  const { headers } = await fetch(`${careless.address}/wrong-link`, { redirect: "manual" });
  expect([headers.get("location"), headers.get("set-cookie")]).toEqual(["/login", null]);
});

it.each(["/no-status", "/no-payload", "/during-on-error", "/answers-on-error", "/no-job"])(
  "a call that Fastify or Hotspare refuses ends no host: %s",
  async (path) => {
    expect(await post(path)).toBe("500");
    await until(() => JSON.stringify(logged).includes("careless-app.ts:"));
    expect(await names()).not.toEqual([]);
  },
);

it("a wrong body that a `then` checks ends no host", async () => {
  expect(await post("/no-json")).toBe("400");
});

it("any other unhandled error ends the process, as in Node.js", async () => {
  await post("/full-disk").catch(() => undefined);
  if (careless.host.exitCode === null) await once(careless.host, "exit");
  expect(careless.host.exitCode).toBe(70);
  expect(errors.join("\n")).toContain("(HS_APP_CRASHED)");
});

it("an error that a timer throws on purpose ends the process", async () => {
  await start();
  await post("/gives-up").catch(() => undefined);
  await until(() => errors.some((line) => line.includes("begun by POST /gives-up")));
  await until(() => careless.host.exitCode !== null);
  expect(careless.host.exitCode).toBe(70);
});

it.each(["/full-disk", "/lost-stream"])(
  "a crash without a line is blamed on the application and on %s",
  async (path) => {
    await start();
    errors.splice(0);
    await post(path).catch(() => undefined);
    await until(() => errors.some((line) => /\(HS_\w+\)/.test(line)));
    expect(errors.join("\n")).toContain(`in the route at ${placeOf(path, path)}`);
    expect(errors.join("\n")).toMatch(new RegExp(`begun by POST ${path}: ENOSPC.*\\(HS_APP_CRASHED\\)`));
  },
);

it("a call of process.exit is named with its line", async () => {
  await start();
  await post("/exit").catch(() => undefined);
  await until(() => errors.some((line) => line.includes("process.exit")));
  expect(errors.at(-1)).toContain(placeOf("/exit", "process.exit"));
});

it("a handler of SIGTERM that calls process.exit is named with what it cuts short", async () => {
  await start();
  expect(await post("/exit-at-signal")).toBe("200");
  careless.host.kill("SIGTERM");
  await until(() => errors.some((line) => line.includes(placeOf("/exit-at-signal", "process.exit"))));
  expect(errors.at(-1)).toContain("while the host was stopping, which cuts its handover");
});
