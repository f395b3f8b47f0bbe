/** Routes of the careless application whose timers and listeners call something in a wrong way. */
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { addJob, type App } from "../../../../host/api/public.ts";

export const carelessTimers: App = async (app, { pool }) => {
  app.post("/timer-with-bad-escape", async () => void setTimeout(() => decodeURIComponent("%")));
  app.post("/timer-with-bad-status", (_, reply) => void setTimeout(() => void reply.code(1000).send("x")));
  app.post("/bad-line", () => void createInterface(Readable.from(["a\n"])).on("line", (line) => JSON.parse(line)));
  app.post("/timer-with-job", async () => void setTimeout(() => Reflect.apply(addJob, null, ["mail", {}])));
  app.post("/timer-in-write", async (request) => {
    await pool.write(request, (db) => void setTimeout(() => db.exec("delete from t"), 20));
  });
  app.post("/timer-in-read", async (request) => {
    await pool.read(request, (db) => Boolean(setTimeout(() => db.prepare("select 1").get(), 20)));
  });
};
