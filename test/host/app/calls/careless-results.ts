/** Routes of the careless application whose writes commit something other than their response says. */
import { randomUUID } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { devNull } from "node:os";
import type { FastifyRequest } from "fastify";
import type { App, Db } from "../../../../host/api/public.ts";

let written = 0;
const INSERT = "insert into t (name) values (?)";
const BY_NAME = "select * from t where name = ?";

const optionless: App = async (app, { pool }) => {
  app.post("/optionless", (request) => pool.read(request, () => null));
  app.post("/other-undefined", (request) => (request.body as { read: () => null }).read());
};

export const carelessResults: App = async (app, { pool }) => {
  app.post("/written-error", (request) => pool.write(request, () => new Error("no stock")));
  app.post("/written-map", (request) => pool.write(request, () => new Map([[1, 2]])));
  app.post("/written-inner-set", (request) => pool.write(request, () => ({ id: 1, tags: new Set(["new"]) })));
  app.post("/helper-rows", async (request) => {
    const all = async (): Promise<unknown[]> => await pool.read(request, (db) => db.prepare(BY_NAME).all("x"));
    const rows = all() as unknown as unknown[];
    await Promise.resolve();
    return rows.map(String);
  });
  app.post("/sent-set", () => ({ tags: new Set(["a"]) }));
  app.post("/saved-upload", async (request) => {
    await writeFile(devNull, "a picture");
    return (await pool.write(request, (db) => db.prepare(INSERT).run("saved picture").changes)).value;
  });
  app.post<{ Params: { use: string } }>("/shared-statement/:use", async (request) => {
    const sql =
      request.params.use === "store" ? "insert or ignore into t (name) values (?)" : "delete from t where name = ?";
    return (await pool.write(request, (db) => db.prepare(sql).run(4711).changes)).value;
  });
  app.post("/random-id", async (request) => {
    const id = randomUUID();
    await pool.write(request, (db) => db.prepare(INSERT).run(id));
    return { id };
  });
  app.post<{ Params: { id: string } }>("/stock/:id", (request) =>
    pool.write(`stock ${request.params.id}`, (db) => db.prepare(INSERT).run(String(request.body))),
  );
  app.post<{ Params: { user: string } }>("/basket/:user", (request) =>
    pool.write(`basket ${request.params.user}`, (db) => db.prepare(INSERT).run(`basket ${String(request.body)}`)),
  );
  app.post<{ Params: { id: string } }>("/cart/:id", async (request) => {
    for (const item of String(request.body).split(","))
      await pool.write(`cart ${request.params.id}`, (db) => db.prepare(INSERT).run(`cart ${item}`));
    return "ok";
  });
  app.post("/late-refusal", async (request, reply) => {
    await pool.write(request, (db) => {
      db.prepare(INSERT).run("sold");
      void reply.code(409).send("no stock");
    });
    return reply;
  });
  app.post("/returned-refusal", (request, reply) =>
    pool.write(request, (db) => {
      db.prepare(INSERT).run("undone");
      return reply.code(409).send("no stock");
    }),
  );
  app.post("/read-in-write", async (request) => {
    await pool.write(request, () => Object.keys(pool.read(request, (db) => db.prepare(BY_NAME).all("a"))).length);
    return "ok";
  });
  app.post<{ Params: { method: "run" | "transaction" } }>("/other-library/:method", (request) =>
    pool.write(request, (given) => {
      const db = given as unknown as Record<"run" | "transaction", () => void>;
      return request.params.method === "run" ? db.run() : db.transaction();
    }),
  );
  const write = async (request: FastifyRequest, change: (db: Db) => void): Promise<string> => {
    await pool.write(request, change);
    return "ok";
  };
  app.post("/dropped-behind-helper", (request) =>
    write(request, (db) => {
      db.prepare("insert into t (name) values ('first')");
    }),
  );
  app.post("/dropped-behind-it-too", (request) =>
    write(request, (db) => {
      db.prepare("insert into t (name) values ('second')");
    }),
  );
  app.post<{ Params: { column: string } }>("/query-behind-helper/:column", (request) =>
    write(request, (db) => void db.prepare(`select ${request.params.column} from t`).run()),
  );
  app.post("/dropped-beside-loop", (request) =>
    pool.write(request, (db) => {
      const insert = db.prepare(INSERT);
      for (const name of Object.keys(request.query as object)) insert.run(name);
      db.prepare("delete from t");
    }),
  );
  await app.register(optionless as never);
  app.post("/unasked-twice", (request) =>
    pool.write(request, (db) => {
      for (const name of ["a", "b"]) db.prepare(`${INSERT} returning id`).iterate(name);
    }),
  );
  app.post("/refused-before", async (request, reply) => {
    void reply.code(400);
    return await pool.write(request, (db) => db.prepare(INSERT).run("refused before"));
  });
  app.post("/counted-before", async (request, reply) => {
    void reply.code(401);
    return await pool.write(request, (db) => db.prepare(INSERT).run("counted before"));
  });
  const schema = { response: { 200: { type: "object", properties: { id: { type: "integer" } } } } };
  app.post("/filtered-result", { schema }, (request) => pool.write(request, () => ({ id: 1 })));
  app.post("/name-of-time", (request) => pool.write(request, new Date().toISOString(), () => 1));
  app.post("/name-of-request", (request) => pool.write(request, `line-${request.id}`, () => 1));
  app.post("/name-of-counter", (request) => pool.write(request, `line-${written++}`, () => 1));
  app.post("/null-read", () => pool.read(null as never, () => 1));
  app.post("/idle-refusal", async (request, reply) => {
    await pool.write(request, (db) => {
      if (db.prepare("update t set name = 'sold' where 0").run().changes === 0) void reply.code(409).send("no stock");
    });
    return reply;
  });
  app.post("/number-compared", (request) => pool.read(request, (db) => db.prepare(BY_NAME).all(10_115)));
  app.post("/unreturned-refusal", async (request, reply) => {
    await pool.write(request, (db) => {
      void reply.code(400).send("no name");
      db.prepare(INSERT).run("refused");
    });
    return reply;
  });
  app.post("/counted-refusal", async (request, reply) => {
    await pool.write(request, (db) => {
      db.prepare(INSERT).run("failed login");
      void reply.code(401).send(db.prepare("select count(*) as tries from t").get());
    });
    return reply;
  });
};
