/** Routes of the careless application whose timers and listeners call something in a wrong way. */
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { Readable } from "node:stream";
import { createGunzip } from "node:zlib";
import { addJob, type App } from "../../../../host/api/public.ts";

const parseDeep = (text: string, depth = 12): unknown => (depth === 0 ? JSON.parse(text) : parseDeep(text, depth - 1));

export const carelessTimers: App = async (app, { pool }) => {
  app.post("/timer-with-bad-escape", async () => void setTimeout(() => decodeURIComponent("%")));
  app.post("/timer-with-bad-status", (_, reply) => void setTimeout(() => void reply.code(1000).send("x")));
  app.post("/bad-line", () => void createInterface(Readable.from(["a\n"])).on("line", (line) => JSON.parse(line)));
  app.post(
    "/bad-line-in-helper",
    () => void createInterface(Readable.from(["a\n"])).on("line", (line) => parseDeep(line)),
  );
  app.post(
    "/typo-in-helper",
    () =>
      void Readable.from(["a"], { objectMode: false })
        .on("end", () => parseDeep("a"))
        .resume(),
  );
  app.post("/bad-output", () => void spawn("echo", ["hi"]).stdout.on("data", (text) => parseDeep(String(text))));
  app.post("/bad-gzip", () => void Readable.from(["plain"]).pipe(createGunzip()).resume());
  app.post("/timer-with-job", async () => void setTimeout(() => Reflect.apply(addJob, null, ["mail", {}])));
  app.post("/timer-in-write", async (request) => {
    await pool.write(request, (db) => void setTimeout(() => db.exec("delete from t"), 20));
  });
  app.post("/timer-in-read", async (request) => {
    await pool.read(request, (db) => Boolean(setTimeout(() => db.prepare("select 1").get(), 20)));
  });
};
