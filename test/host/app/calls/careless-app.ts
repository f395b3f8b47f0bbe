/** Each route forgets an `await` in another way, or only seems to. */
import { AsyncLocalStorage } from "node:async_hooks";
import assert from "node:assert";
import { execFile, spawn } from "node:child_process";
import { scrypt } from "node:crypto";
import { lookup } from "node:dns";
import { EventEmitter, once } from "node:events";
import { createReadStream, createWriteStream, readFile, unlinkSync } from "node:fs";
import { unlink, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { PassThrough, Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { setImmediate as nextTurn } from "node:timers/promises";
import { gzip } from "node:zlib";
import websocket from "@fastify/websocket";
import type { FastifyReply, FastifyRequest } from "fastify";
import { addJob, checkedJsonText } from "../../../../host/api/public.ts";
import { fileTables, newJob, type App, type Db, type SchemaEntry, type WriteRun } from "../../../../host/api/public.ts";
import { carelessResults } from "./careless-results.ts";
import { carelessTimers } from "./careless-timers.ts";

export const schema: SchemaEntry[] = [
  fileTables,
  { id: "t", sql: "create table t (id integer primary key, name text not null unique) strict" },
];

const add =
  (name: string): WriteRun<unknown> =>
  (db) =>
    db.prepare("insert into t (name) values (?)").run(name);
const INSERT = "insert into t (name) values (?)";
const mayEnter = async (): Promise<boolean> => false;
const bad = add("taken");
const REFUSALS: Readonly<Record<string, (reply: FastifyReply) => unknown>> = {
  "/refused": (reply) => reply.code(401).send("log in"),
  "/refused-raw": ({ raw }) => raw.writeHead(401).end("log in"),
};

// oxlint-disable-next-line import/no-default-export -- an application is the default export of its module
export default (async (app, options) => {
  const { pool } = options;
  const save = async (request: FastifyRequest): Promise<void> => {
    await pool.write(request, bad);
  };
  const wrap = async (request: FastifyRequest): Promise<void> => {
    await save(request).catch((cause: unknown) => {
      throw new Error("not saved", { cause });
    });
  };
  const events = new EventEmitter().on("order", async () => await pool.write(null, bad));

  app.get("/", (request) => pool.read(request, (db) => db.prepare("select name from t order by id").all()));
  app.post("/first", async (request) => (await pool.write(request, bad)).value);
  app.post("/heard", async (request) => {
    const stop = pool.on("change", () => {
      stop();
      void pool.write(null, (db) => db.exec("insert into t (name) values ('heard')"));
    });
    await pool.write(request, (db) => db.exec("insert into t (name) values ('told')"));
    return {};
  });
  app.post("/promised", async (request) => {
    const written = pool.write(request, add("promised")) as unknown as { value: { changes: number } };
    return written.value.changes;
  });
  app.get("/unreturned", async (_request, reply) => void reply.send(createReadStream(import.meta.filename)));
  app.post("/random", async () => (await pool.write(crypto.randomUUID(), add("random"))).lsn);
  app.post("/named", async (request) => {
    const id = crypto.randomUUID();
    return (await pool.write(request, `order ${id}`, add("named"))).lsn;
  });
  app.post("/exists", async (request) => {
    const row: unknown = pool.read(request, () => undefined);
    if (row) throw Object.assign(new Error("exists"), { statusCode: 409 });
  });
  app.post("/keyless", async () => (await pool.write(null, add("keyless"))).lsn);
  void app.register(websocket).register(async (chat) => {
    chat.get("/chat", { websocket: true }, (socket) => {
      socket.on("message", (bytes: Buffer) => socket.send(String(JSON.parse(String(bytes)))));
    });
    chat.get("/hasty-chat", { websocket: true }, (socket) => {
      socket.on("message", async () => {
        await pool.read("local", () => 1);
        void pool.write(null, add("hasty"));
        socket.send("saved");
      });
    });
    chat.get(
      "/failing-chat",
      { websocket: true },
      (socket) => void socket.on("message", () => void pool.write(null, bad)),
    );
    chat.get("/keyed-chat", { websocket: true }, (socket) => {
      socket.on("message", async (bytes: Buffer) => {
        const { id } = JSON.parse(String(bytes)) as { id?: string };
        await pool.write(`chat ${id}`, add("keyed chat"));
      });
    });
    chat.get("/beating-chat", { websocket: true }, (socket) => {
      let left = 3;
      const timer = setInterval(() => {
        if ((left -= 1) === 0) clearInterval(timer);
        socket.send({ type: "ping" } as never);
      }, 1);
    });
    chat.get("/mistyped-chat", { websocket: true }, async () => {
      await pool.read("local", (db) => db.prepare("select * from tols").all());
    });
    chat.get("/dropping-chat", { websocket: true }, (socket) => void socket.on("message", () => socket.terminate()));
    chat.get("/async-chat", { websocket: true }, (socket) => {
      socket.on("message", async (bytes: Buffer) => socket.send(String(JSON.parse(String(bytes)))));
    });
  });
  const requireUser = async (request: FastifyRequest, how: string): Promise<void> => {
    if (how === "reading") await pool.read(request, () => null);
    throw Object.assign(new Error("log in first"), { statusCode: 401 });
  };
  app.post<{ Params: { how: string } }>("/hasty-check/:how", async (request) => {
    const { how } = request.params;
    void requireUser(request, how);
    return await pool.write(how === "keyed" ? "intruder" : request, add("intruder"));
  });
  const findBook = async (request: FastifyRequest): Promise<unknown> => await pool.read(request, () => undefined);
  app.post("/unfound", async (request, reply) => {
    const book: unknown = findBook(request);
    if (!book) return reply.code(404).send();
    return await pool.write(request, add("unfound"));
  });
  app.post("/typo-in-a-callback", (_request, reply) => {
    readFile("/nowhere/a.json", "utf8", (_error, text) => void reply.send(JSON.parse(text)));
  });
  app.post("/typo-after-a-lookup", (_request, reply) => {
    lookup("localhost", (_error, address) => void reply.send(JSON.parse(address)));
  });
  app.post("/wrong-password", () => {
    scrypt("a", "salt", 8, () => assert.fail(new Error("wrong password")));
  });
  app.post("/thrown-on", (_request, reply) => {
    readFile("/nowhere/a.json", (error, bytes) => {
      if (error) throw error;
      void reply.send(bytes);
    });
  });
  app.post("/unheard-stream", (_request, reply) => {
    createReadStream("/nowhere/a.csv").on("end", () => void reply.send("read"));
  });
  app.post("/unreturned-rows", async (request) => {
    return await pool.read(request, (db) => {
      db.prepare("select name from t").all();
    });
  });
  app.post("/typo-after-zlib", (_request, reply) => {
    gzip("a", (_error, bytes) => void reply.send(JSON.parse(String(bytes))));
  });
  app.post("/typo-after-a-program", (_request, reply) => {
    execFile("true", (_error, text) => void reply.send(JSON.parse(text)));
  });
  app.post("/missing-program", (_request, reply) => {
    spawn(`${process.execPath}-missing`).on("exit", () => void reply.send("done"));
  });
  app.post("/query-by-run", (request) => pool.read(request, (db) => db.prepare("select name from t").run()));
  // oxlint-disable-next-line typescript/unbound-method -- that is the slip
  app.post("/uncalled-query", (request) => pool.read(request, (db) => db.prepare("select name from t").all));
  app.post("/unreturned-id", async (request) => {
    const { value } = await pool.write(request, (db) => {
      db.prepare("insert into t (name) values ('unreturned') returning id").get();
    });
    return { value };
  });
  app.post("/id-of-upsert", (request) =>
    pool.write(request, (db) => {
      const result = db.prepare(`${INSERT} on conflict do update set name = name`).run("taken");
      return result.lastInsertRowid;
    }),
  );
  app.post("/id-of-nothing", (request) =>
    pool.write(request, (db) => db.prepare(`${INSERT} on conflict do nothing`).run("taken").lastInsertRowid),
  );
  app.post("/promise-tested", async () => {
    const isAllowed: unknown = mayEnter();
    if (!isAllowed) return "no";
    return "yes";
  });
  app.post("/unread-insert", (request) =>
    pool.write(request, (db) => {
      db.prepare(`${INSERT} returning id`).iterate("unread");
    }),
  );
  app.post("/in-order", (request) =>
    Promise.all([
      pool.read(request, () => null),
      pool.write(request, add("in order 1")),
      pool.write("in order", add("in order 2")),
      pool.write(request, "last", add("in order 3")),
    ]),
  );
  app.get("/piped-to-nobody", (_request, { raw }) => {
    const source = new PassThrough();
    source.pipe(raw).once("close", () => source.destroy(new Error("the source broke later")));
    source.write("a");
  });
  app.post("/good", async (request) => {
    void pool.write(request, add("good"));
    return "ok";
  });
  app.post("/sign-up", { onSend: async (_, reply) => void reply.header("set-cookie", "user=1") }, (request, reply) => {
    void pool.write(request, bad);
    return reply.redirect("/me");
  });
  app.post("/token", {
    onRequest: async (_, reply) => void reply.header("access-control-allow-origin", "*"),
    errorHandler: (_error, _request, reply) => void reply.send("sorry"),
    handler: (request, reply) => {
      void pool.write(request, bad);
      return reply.code(201).headers({ "x-token": "1", "access-control-allow-origin": "me" }).send("ok");
    },
  });
  app.post("/plain-refusal", async (request) => {
    const refusal: unknown = { statusCode: 404, message: "none" };
    void pool.write(request, () => {
      throw refusal;
    });
    return "ok";
  });
  app.post(
    "/back-to-form",
    { errorHandler: (_error, _request, reply) => void reply.redirect("/form") },
    async (request) => {
      void pool.write(request, bad);
      return "ok";
    },
  );
  const failing = Promise.withResolvers<void>();
  app.post("/overtaking", { errorHandler: () => failing.resolve() }, async (request, reply) => {
    void pool.write(request, bad);
    void reply.send("ok");
    await failing.promise;
    return await reply.code(201).send("late");
  });
  app.post<{ Params: { slip: string } }>("/unsendable/:slip", (request, reply) => {
    const { slip } = request.params;
    void pool.write(request, add(`unsendable ${slip}`));
    if (slip === "object") reply.raw.end({});
    if (slip === "status") Object.assign(reply.raw, { statusCode: 20 }).end();
    if (slip === "header") void reply.header("x-name", "€").send("ok");
    if (slip === "type") void reply.type("text/html").send({});
    if (slip === "more") reply.raw.end("a").write("b");
  });
  app.post<{ Params: { form: string; outcome: string } }>("/sized/:form/:outcome", (request, { raw }) => {
    const { form, outcome } = request.params;
    void pool.write(request, outcome === "bad" ? bad : add(`sized ${form}`));
    if (form === "head") raw.writeHead(200, { "content-length": 0 }).flushHeaders();
    else raw.writeHead(200, { "content-length": 2 }).write("ok");
    raw.end();
  });
  app.post<{ Params: { how: "end" | "write" } }>("/after-end/:how", async (request, { raw }) => {
    await pool.read(request, () => null);
    raw.end("a")[request.params.how]("b");
  });
  app.post<{ Params: { how: "end" | "write" } }>("/object-in-a-timer/:how", async (request, reply) => {
    await pool.read(request, () => null);
    setTimeout(() => reply.raw[request.params.how]({}), 1);
    return await reply;
  });
  app.post<{ Params: { outcome: string } }>("/begun-twice/:outcome", async (request, { raw }) => {
    void pool.write(request, request.params.outcome === "bad" ? bad : add("begun twice"));
    raw.write("a");
    return { b: 1 };
  });
  app.post("/stream-of-rows", async () => Readable.from([{ id: 1 }]));
  app.post<{ Params: { bytes: string } }>("/sized/:bytes", (request, reply) =>
    reply.header("content-length", request.params.bytes).send(Readable.from(["Köln", Buffer.from("!")])),
  );
  app.post<{ Params: { form: string; bytes: string } }>("/raw-sized/:form/:bytes", (request, { raw }) => {
    const { form, bytes } = request.params;
    if (form === "held") void pool.write(request, add(`raw-sized ${bytes}`));
    if (form === "set") raw.setHeader("content-length", bytes).write("K");
    else raw.writeHead(200, { "Content-Length": bytes }).write("4b", "hex");
    raw.end("öln!");
  });
  app.post("/piped-rows", (_request, { raw }) => void Readable.from([{ id: 1 }]).pipe(raw));
  app.post("/write-in-end", (request, { raw }) => void raw.end(JSON.stringify(pool.write(request, bad))));
  app.post("/without-body", async (request) => {
    const saveBody = async () => await pool.write(request, add((request.body as { name: string }).name));
    void saveBody();
    return "saved";
  });
  app.post("/no-seat", async (request, reply) => {
    void reply.send("no seat");
    await pool.write(request, add("no seat"));
  });
  const users = new AsyncLocalStorage<string>();
  app.post("/as/:user", (request) =>
    users.run(request.url, async () => (await pool.write(request, () => users.getStore())).value),
  );
  app.post("/listening", async (request) => {
    const { promise, resolve } = Promise.withResolvers<unknown>();
    const end = users.run("listener", () => pool.on("change", () => resolve(users.getStore() ?? "nobody")));
    await users.run("writer", () => pool.write(request, add("heard")));
    return await promise.finally(end);
  });
  app.post("/async-in-batch", (request) => pool.write(request, async () => 1));
  app.post("/mail-inside", async (request) => {
    const mail = async (): Promise<unknown> => JSON.parse(await Promise.resolve("no address"));
    await pool.write(request, () => void mail());
    await new Promise(setImmediate);
    return "sent";
  });
  app.post("/other-name", (request) =>
    pool.write(request, (tx, commit) => {
      // oxlint-disable-next-line typescript/no-misused-promises -- the slip
      ["half", null].forEach(async (name) => add(name!.trim())(tx, commit));
    }),
  );
  app.post("/destructured", async (request) => {
    // oxlint-disable-next-line typescript/unbound-method -- the slip
    const { write, read } = pool;
    await write(request, add("destructured"));
    return await read(request, () => "ok");
  });
  app.post("/returned-list", (request) => pool.write(request, () => [INSERT, "listed"]));
  app.post("/returned-sql", (request) => pool.write(request, () => "delete from t"));
  app.post("/uncalled", (request) => pool.write(request, () => add("uncalled")));
  app.post("/unbracketed", async (request) => {
    // @ts-expect-error -- the slip under test
    const value: unknown = await pool.write(request, () => 1).value;
    return { value };
  });
  app.post("/unasked", async (request) => {
    await pool.write(request, (db) => void db.prepare("insert into t (name) values ('x') returning name").iterate());
    return "ok";
  });
  app.post("/unrun", async (request) => {
    await pool.write(request, (db) => {
      db.prepare("insert into t (name) values ('unrun')");
    });
    return "ok";
  });
  app.post("/promised-end", (request, { raw }) => {
    const text = pool.read(request, () => "text");
    raw.end(text);
  });
  app.post("/bad", async (request) => {
    void pool.write(request, bad);
    return "ok";
  });
  app.post("/then", (request, reply) => {
    void pool.write(request, bad).then((written) => reply.send(written));
  });
  app.post("/swapped", (request) => pool.write("add", request as never, add("swapped")));
  app.post("/name-alone", () => pool.write("add-item", () => 1));
  app.post("/computed-key", (request) => pool.write(`order ${request.url}`, () => 1));
  app.post("/request-id", (request) => pool.write(request.id, () => 1));
  app.post("/path-key", (request) => pool.write(request.url, () => 1));
  app.post("/no-header", (request) => pool.write(`ann ${String(request.headers["x-key"])}`, () => 1));
  app.post("/promise-inside", (request) => pool.write(request, () => ({ token: Promise.resolve("t") })));
  app.post("/lost-promise", async () => void unlink("/nowhere/old.png"));
  app.post("/piped-nothing", (_request, reply) => void createReadStream("/nowhere/a.pdf").pipe(reply.raw));
  app.post<{ Params: { how: "on" | "once" } }>("/piped-or-404/:how", (request, reply) => {
    const file: EventEmitter & Pick<Readable, "pipe"> = createReadStream("/nowhere/a.pdf");
    file[request.params.how]("error", () => setImmediate(() => void reply.code(404).send())).pipe(reply.raw);
  });
  app.post("/settled-twice", async (request) => {
    await Promise.allSettled(["settled 1", "settled 2"].map((name) => pool.write(request, add(name))));
    return "ok";
  });
  app.post("/lost-stream", async () => void createWriteStream("/dev/full").end("a"));
  app.get("/nan", (request) => pool.read(request, (db) => db.prepare("select ? as n").all(Number("x"))));
  app.get("/exec", (request) => pool.read(request, (db) => (db.exec("select ?"), "ok")));
  app.get("/returned-job", () => pool.write(null, () => newJob("mail", 1)));
  app.post("/behind-helper/:name", (request) =>
    pool.write(request, (db) => {
      db.prepare(`delete from t where name = '${request.url.slice(-1)}'`);
    }),
  );
  app.get("/new-job", async () => (newJob("mail", null), "ok"));
  app.get("/large", (request) => pool.read(request, (db) => db.prepare("select 1 << 60 as id").all()));
  app.get<{ Querystring: Record<string, string> }>("/named", (request) =>
    pool.read(request, (db) => db.prepare("select :name as name").get(request.query)),
  );
  app.post("/download", async (request) => {
    const content = await pool.files.store(Readable.from([Buffer.from("bytes")]));
    const place = { folder: "f", path: "download", type: "text/plain" };
    const { value } = await pool.write(request, (db, commit) => pool.files.put(db, commit, place, content));
    return pool.files.read(value);
  });
  app.post("/unnamed", async (request) => {
    const content = await pool.files.store(Readable.from([Buffer.from("unnamed")]));
    await pool.write(request, add(content.sha256));
    return await Readable.from(pool.files.read(content)).toArray().catch(String);
  });
  app.get("/half-range", () => pool.files.read({ sha256: "a", bytes: 5 }, { start: 1 } as never));
  app.get("/rowid", (request) => pool.read(request, (db) => db.prepare("select last_insert_rowid()").all()));
  // @ts-expect-error -- the mistake
  app.post("/no-commit", (request) => pool.write(request, (db) => pool.files.delete(db, { folder: "f", path: "x" })));
  app.post("/number-key", () => pool.write(7 as never, () => null));
  app.get("/no-folder", (request) => pool.read(request, (db) => pool.files.find(db, { path: "x" } as never)));
  app.get("/number", (request) => pool.read(request, (db) => pool.files.find(db, { folder: "f", path: 1 as never })));
  app.post("/number-name", (request) => pool.write(request, 7 as never, (db) => db.prepare(INSERT).run("seven")));
  app.post("/listed", async (request) => {
    const content = await pool.files.store(Buffer.from("x"));
    const place = { folder: "listed", path: "a", type: "text/plain" };
    await pool.write(request, (db, commit) => pool.files.put(db, commit, place, content));
    return await pool.read(request, (db) => pool.files.list(db, "listed", { after: null } as never));
  });
  app.post("/unknown-options", async (request) => {
    await pool.files.store("x", { maxSize: 0 } as never);
    return await pool.read(request, (db) => pool.files.list(db, "none", { prefix: "z" } as never));
  });
  app.addContentTypeParser("image/x-unread", (_request, _body, done) => done(null));
  app.post("/unawaited-store", async (request) => {
    void pool.files.store(request.raw);
    return await pool.write(request, () => null);
  });
  app.post("/answer-inside", async (request, reply) => {
    await pool.write(request, (db) => {
      db.prepare(INSERT).run("answered");
      void reply.code(201).send(db.prepare("select last_insert_rowid() > 0 as isKnown").get());
    });
  });
  app.post("/pipeline", async (_request, reply) => {
    reply.hijack();
    await pipeline(Readable.from(["a", "b"]), reply.raw);
  });
  app.post("/hijacked", async (request, reply) => {
    reply.hijack();
    reply.raw.end(await pool.write(request, add("hijacked")).then(() => "written", String));
  });
  const takings: Readonly<Record<string, (reply: FastifyReply) => unknown>> = {
    silent: (reply) => reply.hijack(),
    begun: (reply) => reply.hijack().raw.write("half"),
    ended: (reply) => reply.hijack().raw.end("whole"),
    held: (reply) => [pool.write(reply.request, add("before the hijack")), reply.hijack().raw.end("whole")],
  };
  for (const [name, take] of Object.entries(takings))
    app.post(`/taken/${name}`, async (_request, reply) => {
      take(reply);
      await Promise.resolve();
      throw new Error("after the hijack");
    });
  app.post("/exit", () => process.exit(1));
  app.post("/exit-at-signal", () => process.on("SIGTERM", () => process.exit(0)).pid);
  // @ts-expect-error -- the mistake
  app.post("/late-name", (request) => pool.write(request, add("late name"), "first"));
  app.post("/unwrapped", { schema: { response: { 200: { type: "object", required: ["id"] } } } }, (request) =>
    pool.write(request, () => ({ id: 1 })),
  );
  app.post("/nested/:name", (request) =>
    pool.write(request, (db) => {
      const { name } = request.params as { readonly name: string };
      void pool.write(request, "inner", add(`inside ${name}`));
      db.prepare(INSERT).run(name);
    }),
  );
  app.post("/export", (_request, reply) =>
    reply.send(
      Readable.from(
        (async function* lines() {
          yield "id\n";
          await new Promise((resolve) => setTimeout(resolve, 20));
          throw new TypeError("b is null");
        })(),
      ),
    ),
  );
  app.post("/two-functions", (request) => pool.write(request, add("swapped") as never, add("second")));
  app.post("/long-result", (request) => pool.write(request, () => "x".repeat(2_000_000)));
  app.post("/key", async () => {
    void pool.write("order-1", bad);
    return "ok";
  });
  app.post("/text", async (request) => {
    void pool.write(request, () => {
      // oxlint-disable-next-line typescript/only-throw-error -- applications do
      throw "a text";
    });
    return "ok";
  });
  app.post("/helper", async (request) => {
    void save(request);
    return "ok";
  });
  app.post("/wrapped", async (request) => {
    void wrap(request);
    return "ok";
  });
  app.post("/after-a-read", async (request) => {
    void pool.read(request, () => 1).then(() => save(request));
    return "ok";
  });
  const typo = (): unknown => (undefined as unknown as { readonly length: number }).length;
  const lateTypo = async (): Promise<unknown> => (await Promise.resolve(typo))();
  app.post("/typo-in-tick", () => process.nextTick(typo));
  app.post("/typo-in-stream", () => void Readable.from(["a"], { objectMode: false }).on("end", typo).resume());
  app.post("/typo-in-request", (request) => void request.raw.on("end", typo).resume());
  app.post("/typo-after-client", (_request, reply) => {
    reply.hijack().raw.on("close", lateTypo).writeHead(200).write("begun");
  });
  app.post("/unheard-connection", () => void connect("/nowhere/mail"));
  app.post("/typo-at-close", async (_request, { raw }) => raw.on("close", typo).statusCode);
  app.post("/raw-success", async (request, { raw }) => {
    void pool.write(request, add("raw success"));
    raw.writeHead(200).end("ok");
  });
  app.post("/unreturned-view", async (request, reply) => {
    // As `reply.view` does, when it has read its template.
    queueMicrotask(() => process.nextTick(() => void reply.send("name missing")));
    await pool.write(request, add("unreturned view"));
    return reply;
  });
  app.post("/raw-awaited", async (request, { raw }) => {
    await pool.write(request, add("raw awaited"));
    raw.writeHead(200).end("ok");
  });
  app.post("/raw", (request, reply) => {
    reply.hijack();
    void pool.write(request, bad);
    reply.raw.end("ok");
  });
  app.post("/stream", (request, reply) =>
    reply.send(
      Readable.from(
        (async function* parts() {
          yield "o";
          void pool.write(request, bad);
          yield "k";
        })(),
      ),
    ),
  );
  // Mistakes that Hotspare finds only after the application's own code has returned, or in its values.
  app.post("/async-write", async (request) => await pool.write(request, async () => 1));
  app.get("/async-read", async (request) => await pool.read(request, async () => 1));
  app.post("/bigint", async (request) => await pool.write(request, () => ({ total: 2n ** 60n })));
  app.post("/put", async (request) => {
    const content = pool.files.store(Readable.from([Buffer.from("x")]));
    const place = { folder: "f", path: "p", type: "text/plain" };
    return await pool.write(request, (db, commit) => pool.files.put(db, commit, place, content as never));
  });
  app.get("/file", async (_request, reply) => {
    const content = pool.files.store(Readable.from([Buffer.from("x")]));
    return await reply.send(Readable.from(pool.files.read(content as never)));
  });
  // The answer is `{"rows":{}}`.
  app.get("/rows", async (request) => {
    const rows = pool.read(request, (db) => db.prepare("select * from t").all());
    return { rows };
  });
  app.get("/ended", async (request) => {
    const rows = pool.read(request, (db) => db.prepare("select * from t").all());
    await new Promise((resolve) => setTimeout(resolve, 50));
    return { rows };
  });
  app.post("/few-values", async (request) => {
    const { value } = await pool.write(request, (db) =>
      db.prepare("insert into t (name, id) values (?, ?) returning id").get("few values"),
    );
    return value;
  });
  app.get("/few-names", (request) =>
    pool.read(request, (db) => db.prepare("select :a as a, :b as b, ':c ?' as c").all({ a: 1 })),
  );
  // Awaited, each in its way.
  app.post("/handled-late", async (request, reply) => {
    const second = pool.write(request, "second", bad);
    await pool.write(request, "first", add("handled late"));
    await new Promise((resolve) => setImmediate(resolve));
    return await second.catch(() => reply.code(409).send("taken"));
  });
  app.post("/all", (request) =>
    Promise.all([pool.write(request, "a", bad), pool.write(request, "b", add("beside a failure"))]),
  );
  app.get("/awaited", async (request) => {
    const read = (n: number): Promise<number> => pool.read(request, (db) => Number(db.prepare("select ?").get(n) && n));
    const [a, b] = await Promise.all([read(1), read(2)]);
    const c = read(3);
    return { sum: a + b + (await c) + (await read(4).then((n) => n)), last: await read(5).finally(() => undefined) };
  });
  app.get("/returned", (request) => pool.read(request, (db) => db.prepare("select ?1 + ?1 as n").get(2)));
  app.post("/caught", async (request) => {
    pool.write(request, bad).catch(() => undefined);
    return "ok";
  });
  // Fastify sends once more when an async handler returns, because the first answer still waits.
  app.post("/sent", async (request, reply) => {
    void pool.write(request, add("sent"));
    reply.code(201).send("first");
  });
  app.post("/sent-twice", async (request, reply) => {
    void pool.write(request, add("sent-twice"));
    reply.code(201).send("first");
    reply.code(202).header("content-length", 99);
    return "second";
  });
  app.post("/sent-inside", async (request, reply) => {
    await pool.read(request, () => void reply.code(201).send("first"));
  });
  app.post("/sent-raw", async (request, reply) => {
    void pool.write(request, add("sent-raw"));
    reply.raw.statusCode = 201;
    reply.raw.end("first");
  });
  app.post("/sent-bad", async (request, reply) => {
    void pool.write(request, bad);
    reply.code(201).send("first");
  });
  app.post("/sent-then-bad", async (request, reply) => {
    await pool.write(request, (db, commit) => {
      reply.code(201).send("first");
      return bad(db, commit);
    });
  });
  app.post("/sent-then-text", async (request, reply) => {
    await pool.write(request, () => {
      reply.code(201).send("first");
      // oxlint-disable-next-line typescript/only-throw-error -- applications do
      throw "a text";
    });
  });
  app.post("/sent-returned", async (request, reply) => await pool.read(request, () => reply.code(404).send("first")));
  for (const [path, refuse] of Object.entries(REFUSALS)) {
    const check = async (request: FastifyRequest, reply: FastifyReply): Promise<void> => {
      void pool.write(request, "audit", add(`audit ${path}`));
      refuse(reply);
    };
    const enter = async (request: FastifyRequest) => await pool.write(request, add("secret"));
    app.post(path, { preHandler: [check, enter] }, enter);
  }
  // As a parser of forms does, which has the file before the body ends.
  app.addContentTypeParser("x/form", (_request, _body, done) => done(null));
  app.post("/form", async (request) => {
    await once(request.raw, "data");
    return (await pool.write(request, add("form"))).value;
  });
  app.post("/wrong-calls", async () => {
    const wrong = [async () => pool.on("leader" as never, () => undefined), () => pool.write(undefined as never, bad)];
    return await Promise.all(wrong.map((call) => call().catch(String)));
  });
  app.post("/file-then", (_request, reply) => void pool.files.store(7 as never).then(() => reply.send("stored")));
  app.post("/slow-file", async (_request, reply) => {
    const source = new PassThrough();
    void pool.files.store(source);
    reply.raw.once("close", () => source.destroy(new Error("the source broke")));
    return "ok";
  });
  app.post("/bytes", async () => (await pool.files.store(Buffer.from("hello") as never)).bytes);
  // As @fastify/multipart does at its limit.
  app.post("/cut-off", () =>
    pool.files.store(Object.assign(Readable.from([Buffer.from("hello")]), { truncated: true })),
  );
  app.post("/lines", async () => (await pool.files.store(Readable.from(["a,b\n", "1,2\n"]))).bytes);
  // As `request.file()` does with the body of a form.
  app.post("/piped", async () => {
    const body = new PassThrough();
    body.write("the beginning");
    await once(body.pipe(new PassThrough()), "readable");
    return await pool.files.store(body.end("the rest"));
  });
  app.post("/parsed", async (request) => await pool.files.store(request.raw));
  app.post("/exec", async (request) => {
    const sql = "update t set name = ? where id = 0";
    return await pool.write(request, (db) => Reflect.apply(db.exec.bind(db), db, [sql, "x"]));
  });
  app.post("/prepare", async (request) => {
    const sql = "update t set name = ? where id = 0";
    return await pool.write(request, (db) => void Reflect.apply(db.prepare.bind(db), db, [sql, "x"]));
  });
  app.post("/tagged", (request) =>
    pool.write(
      request,
      (db) => void Reflect.apply(db.prepare.bind(db), db, [Object.assign(["select 1"], { raw: [] })]),
    ),
  );
  app.post("/prepare-each", async (request) => {
    const texts = ["select ? as name"];
    return (await pool.write(request, (db) => texts.map(db.prepare.bind(db)).map((one) => one.get("x")))).value;
  });
  app.post("/audited", { onResponse: async (request) => void (await pool.write(request, bad)) }, async () => "ok");
  app.setNotFoundHandler(async (_request, reply) => await reply.code(404).send("my own page"));
  app.post("/wrong-files", async () => {
    const content = await pool.files.store(Readable.from([Buffer.from("x")]));
    const put = (place: object, stored: unknown) =>
      pool.write(null, (db, commit) => pool.files.put(db, commit, place as never, stored as never));
    const place = { folder: "f", path: "p", type: "text/plain" };
    const wrong = [
      pool.files.store({ filename: "a.txt" } as never),
      pool.files.store(undefined as never),
      put({ ...place, path: 7 }, content),
      put(place, Buffer.from("x")),
    ];
    return await Promise.all(wrong.map((call) => call.catch(String)));
  });
  // Nobody waits any more, or ever did.
  app.post("/late", async (request, reply) => {
    await reply.send("ok");
    void pool.write(request, add("late"));
  });
  app.post("/timer", async () => {
    setTimeout(() => void pool.write(null, bad), 50);
    return "ok";
  });
  app.post("/file", async () => {
    const broken = new Readable({ read: () => broken.destroy(new Error("the client left")) });
    void pool.files.store(broken);
    return "ok";
  });
  app.post("/event", async (_request, reply) => {
    reply.raw.once("close", () => events.emit("order"));
    return "ok";
  });
  app.post("/sold-out", async (request) => {
    void pool.write(request, () => null).then(() => Promise.reject(new Error("sold out")));
    return "ok";
  });
  app.post("/own-text", async (request) => {
    void pool.write(request, () => null).then(() => Promise.reject("sold out"));
    return "ok";
  });
  app.post("/lost-mail", async () => void new Promise((_, reject) => connect("/nowhere/mail").on("error", reject)));
  app.post("/lost-fetch", async () => void new Response("<html>").json());
  app.post("/timed-out", async () => void once(new EventTarget(), "never", { signal: AbortSignal.timeout(1) }));
  app.post("/full-disk", async () => void writeFile("/dev/full", "a"));
  app.post("/in-hook", { onRequest: async () => void Promise.reject(new Error("no audit")) }, async () => "ok");
  const timer = Promise.withResolvers<void>();
  void timer.promise.then(() => Promise.reject(new Error("no report")));
  app.post("/in-task", async () => timer.resolve());
  app.post("/in-listener", async (request) => {
    const stop = pool.on("change", () => (stop(), void Promise.reject(new Error("no cache"))));
    await pool.write(request, (db) => db.exec("insert into t (name) values ('listened')"));
  });
  app.post("/caught-late", async (request) => {
    const early = Promise.reject(new Error("no rate"));
    await new Promise((resolve) => setTimeout(resolve, 1));
    await early.catch(() => undefined);
    await pool.write(request, (db) => db.exec("insert into t (name) values ('caught late')"));
  });
  app.post("/unchecked", async (request) => {
    void Promise.reject(Object.assign(new Error("who are you"), { statusCode: 401 }));
    await new Promise((resolve) => setTimeout(resolve, 1));
    await pool.write(request, (db) => void db.prepare("insert into t (name) values ('intruder')").run());
  });
  app.post("/own-error", async () => {
    void Promise.reject(new Error("an error of its own"));
    return "ok";
  });
  app.post("/late-page", async (_request, reply) => void setTimeout(reply.send.bind(reply), 50, "page"));
  app.post("/half-table", async (_request, { raw }) => {
    raw.writeHead(200).write("a,b");
    throw new TypeError("no such row");
  });
  app.post("/late-clean-up", async () => void setTimeout(() => unlinkSync("/no/such/upload"), 5));
  app.post("/nested-failure", (request) => pool.write(request, () => void pool.write(request, "inner", bad)));
  app.post("/gives-up", async () => void setTimeout(() => assert.fail("on purpose")));
  await carelessTimers(app, options);
  /* oxlint-disable typescript/no-misused-promises -- the mistake */
  app.post("/each", (request) =>
    pool.write(request, (db) => {
      ["half", "taken"].forEach(async (name) => db.prepare(INSERT).run(name));
    }),
  );
  app.post("/each-waits", (request) =>
    pool.write(request, (db) => {
      db.prepare(INSERT).run("half");
      ["a", "b"].forEach(async (name) => db.prepare(INSERT).run(await Promise.resolve(name)));
    }),
  );
  app.post("/each-throws", (request) =>
    pool.write(request, (db) => {
      ['"half"', "{"].forEach(async (text) => db.prepare(INSERT).run(JSON.parse(text) as string));
    }),
  );
  app.post("/each-then", (request) =>
    pool.write(request, (db) => void Promise.resolve("half").then((name) => db.prepare(INSERT).run(name))),
  );
  app.post("/each-helper", (request) => {
    const insert = async (db: Db, name: string) => db.prepare(INSERT).run(name);
    return pool.write(request, (db) => ["half", "taken"].forEach((name) => insert(db, name)));
  });
  app.post("/helper-throws", (request) => {
    const insert = async (db: Db, text: string) => db.prepare(INSERT).run(JSON.parse(text) as string);
    return pool.write(request, (db) => ['"half"', "{"].forEach((text) => insert(db, text)));
  });
  app.post("/helper-caught", (request) => {
    const mail = async (): Promise<unknown> => JSON.parse("{");
    return pool.write(request, (db) => void [db.prepare(INSERT).run("no mail"), mail().catch(String)]);
  });
  app.post("/helper-waits", (request) => {
    const insert = async (db: Db) => db.prepare(INSERT).run(await Promise.resolve("half"));
    return pool.write(request, (db) => void insert(db));
  });
  app.post("/read-waits", (request) => {
    const look = async (db: Db) => db.prepare("select ?").get(await Promise.resolve(1));
    return pool.read(request, (db) => ({ row: look(db) }));
  });
  app.post("/each-good", (request) =>
    pool.write(request, (db) => {
      ["one", "two"].forEach(async (name) => db.prepare(INSERT).run(name));
    }),
  );
  /* oxlint-enable typescript/no-misused-promises */
  app.post("/beside", (request) =>
    pool.write(request, (db) => {
      try {
        db.prepare(INSERT).run("taken");
      } catch {
        db.prepare(INSERT).run("beside a promise");
      }
      void once(events, "never").then(String);
    }),
  );
  const onSend = async (request: FastifyRequest, _reply: FastifyReply, payload: unknown): Promise<unknown> => {
    await pool.write(request, "session", add(`session of ${request.url}`));
    return payload;
  };
  app.post("/behind-hook", { onSend }, async (request, reply) => {
    void reply.code(403).send("forbidden");
    await pool.write(request, add("forbidden"));
    return {};
  });
  app.post("/twice-behind-hook", { onSend }, async (_request, reply) => void reply.code(201).send("made"));
  const refusals: Readonly<Record<string, (request: FastifyRequest, reply: FastifyReply) => Promise<unknown>>> = {
    caught: (request, reply) => pool.write(request, "pay", bad).catch(() => void reply.code(402).send("no")),
    "caught-200": (request, reply) => pool.write(request, "pay", bad).catch(() => void reply.send("no")),
    "in-read": (request, reply) => pool.read(request, () => void reply.code(404).send("no")),
    object: async (_request, reply) => void reply.code(403).send({}),
    error: async (_request, reply) => void reply.send(Object.assign(new Error("no"), { statusCode: 401 })),
  };
  const slowly = (_request: unknown, _reply: unknown, value: unknown) => nextTurn(value);
  for (const [name, refuse] of Object.entries(refusals))
    app.post(`/no-return/${name}`, { preSerialization: slowly, onError: slowly }, async (request, reply) => {
      await refuse(request, reply);
      return await pool.write(request, add(`shipped ${name}`));
    });
  const sessions = new WeakSet<FastifyRequest>();
  const setsCookie = async (request: FastifyRequest, reply: FastifyReply, payload: unknown): Promise<unknown> => {
    if (sessions.has(request)) void reply.header("set-cookie", "user=ann");
    return payload;
  };
  app.post("/taken-name", { preSerialization: slowly, onSend: setsCookie }, async (request, reply) => {
    await pool.write(request, bad).catch(() => void reply.code(409).send({}));
    sessions.add(request);
    return await reply.code(201).send({});
  });
  app.get("/wrong-link", { onSend: setsCookie }, async (request, reply) => {
    await pool.read(request, (db) => db.prepare("select nothing").get()).catch(() => void reply.redirect("/login"));
    sessions.add(request);
    return await reply.redirect("/home");
  });
  app.post("/no-status", (request, reply) => {
    void pool.write(request, bad).catch(({ statusCode }: { statusCode: number }) => reply.code(statusCode).send());
  });
  app.post("/no-payload", (request, reply) => {
    void pool.read(request, () => 1).then(() => reply.type("text/plain").send({}));
  });
  app.post("/during-on-error", { onError: async () => await nextTurn() }, async (_, reply) => {
    void reply.send(new Error("none"));
    return "ok";
  });
  app.post("/no-job", (request, reply) => {
    void pool.read(request, () => 1).then(() => reply.send(Reflect.apply(addJob, null, ["mail", {}])));
  });
  app.post("/answers-on-error", { onError: async (_, reply) => await reply.send("no") }, async () => {
    throw new Error("none");
  });
  const logsBadly = (request: FastifyRequest, _reply: unknown, _error: unknown, goOn: () => void): void =>
    void pool.write(request, bad).then(goOn);
  app.post("/stuck-on-error", { onError: logsBadly }, async () => {
    throw new Error("none");
  });
  const openings: Readonly<Record<string, (reply: FastifyReply) => unknown>> = {
    raw: (reply) => reply.raw.write("saved"),
    hijacked: (reply) => reply.hijack(),
    stream: (reply) => reply.send(new PassThrough()),
    left: (reply) => reply.raw.write("saved"),
  };
  for (const [name, open] of Object.entries(openings))
    app.post(`/open/${name}`, (request, reply) => {
      open(reply);
      void pool.write(request, bad).finally(() => name === "left" && setImmediate(() => reply.raw.destroy()));
    });
  app.post("/no-json", (request, reply) => {
    void pool.read(request, () => 1).then(() => reply.send(checkedJsonText(request, Buffer.from("{"))));
  });
  const failsMail = async (request: FastifyRequest, reply: FastifyReply, payload: unknown): Promise<unknown> => {
    events.emit("mail");
    return await onSend(request, reply, await nextTurn(payload));
  };
  app.post("/mail-behind-hook", { onSend: failsMail }, async (request) => {
    await pool.write(request, add("ordered"));
    void once(events, "mail").then((): unknown => JSON.parse("{"));
    return "ok";
  });
  app.addHook("onReady", async () => void once(events, "tick").then((): unknown => JSON.parse("{")));
  app.post("/tick", () => events.emit("tick"));
  app.post("/after-response", { onResponse: async (): Promise<unknown> => JSON.parse("{") }, () => ({}));
  app.post("/promised-list", () => ({ empty: {}, items: [1, 2].map(async (id) => await nextTurn({ id })) }));
  app.post("/promised-field", () => ({ user: nextTurn("ann") }));
  app.post("/empty-object", () => ({ options: {} }));
  app.post("/whole-result", async (request) => {
    const result: { lsn: number; changes?: number } = await pool.write(request, add("whole result"));
    return { count: result.changes };
  });
  app.post("/field-of-result", async (request) => {
    const { id }: { lsn: number; id?: number } = await pool.write(request, () => ({ id: 1 }));
    return { id };
  });
  app.post("/right-results", async (request) => {
    const { value } = await pool.read(request, (db) => db.prepare("select 1 as value").get() ?? { value: 0 });
    const row = await pool.write(request, () => ({ id: 1 }));
    return [row.value].map((row) => row.id + Number(value));
  });
  app.post("/value-of-read", async (request) => {
    const { value } = await pool.read(request, (db): { length: number; value?: 1 } => db.prepare("select 1").all());
    return { value };
  });
  app.post("/tested-result", async (request) => {
    const row = await pool.write(request, (db) => db.prepare("delete from t where id = 0 returning id").get());
    if (!row) return "missing";
    return "found";
  });
  app.post("/promise-in-text", (request) => {
    const name: unknown = nextTurn("ann");
    return pool.write(request, (db) => db.prepare(INSERT).run(`by ${String(name)}`));
  });
  app.post("/number-in-text", (request) => pool.write(request, (db) => db.prepare(INSERT).run(12_345)));
  app.post("/select-by-exec", (request) => pool.read(request, (db) => ({ rows: db.exec("select name from t") })));
  app.post("/select-by-run", (request) => pool.write(request, (db) => db.prepare("select name from t").run()));
  app.post("/promise-in-sql", (request) => {
    const name: unknown = nextTurn("ann");
    return pool.write(request, (db) => db.prepare(INSERT.replace("?", `'in ${String(name)}'`)).run());
  });
  const addGuest = async (request: FastifyRequest) => await pool.write(request, (db) => db.prepare("select 1").get());
  app.post("/first-guest", async (request) => ({ isAdded: Boolean(addGuest(request)) }));
  app.post("/second-guest", async (request) => ({ isAdded: Boolean(addGuest(request)) }));
  await carelessResults(app, options);
  app.post("/early-hook", { onRequest: async (request) => void (await pool.write(request, () => null)) }, () => ({}));
  app.post("/silent/hook", { preHandler: () => undefined }, () => ({}));
  app.post("/silent/guard", { onRequest: async (_, reply) => await reply.code(401) }, () => ({}));
  app.post("/silent/header", async (_, reply) => void (await reply.header("x", "y")));
  app.post("/silent/handler", () => undefined);
  app.post("/silent/error", { errorHandler: () => undefined }, () => Promise.reject(new Error("no such tool")));
  app.post("/silent/code", (_, reply) => reply.code(404));
  app.post("/silent/async-code", async (_, reply) => await Promise.resolve(404).then((code) => reply.code(code)));
  app.post("/silent/stream", async (_, reply) => await reply.send(new PassThrough()));
  app.post("/silent/on-purpose", () => new Promise(() => undefined));
  app.post("/no-run", (request) => pool.write(request, (db) => db.prepare(INSERT)));
  app.post("/iterator", (request) => pool.read(request, (db) => db.prepare("select 1").iterate()));
  app.post("/iterator-inside", (request) => pool.write(request, (db) => ({ rows: db.prepare("select 1").iterate() })));
  app.post("/iterator-mapped", (request) =>
    pool.read(request, (db) => (db.prepare("select 1").iterate() as unknown as unknown[]).map(String)),
  );
  app.post("/generator", (request) =>
    pool.write(request, function* (db) {
      yield db.prepare("select 1").get();
    }),
  );
  app.post("/reading-generator", (request) =>
    pool.read(request, function* (db) {
      yield* db.prepare("select 1").iterate();
    }),
  );
}) satisfies App;
