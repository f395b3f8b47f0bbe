/** An ordinary server, which knows nothing of Hotspare: notes in a SQLite database, and files beside it. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { text } from "node:stream/consumers";

const { PORT = "3000", DATA = "./data" } = process.env;
mkdirSync(DATA, { recursive: true });
const db = new DatabaseSync(join(DATA, "notes.db"), { timeout: 5000 });
db.exec("create table if not exists note (text)");

createServer(async (request, response) => {
  const body = await text(request);
  const name = /^\/files\/([\w.-]+)$/.exec(request.url)?.[1];
  if (name !== undefined) {
    if (request.method === "PUT") writeFileSync(join(DATA, name), body);
    if (!existsSync(join(DATA, name))) return response.writeHead(404).end();
    return response.end(readFileSync(join(DATA, name)));
  }
  if (request.method === "POST") db.prepare("insert into note values (?)").run(body);
  response.writeHead(request.method === "POST" ? 201 : 200, { "content-type": "application/json" });
  response.end(`${JSON.stringify(db.prepare("select text from note").all())}\n`);
}).listen(Number(PORT), "127.0.0.1");
