/** An ordinary server with one large table. `POST /rewrite?rows=N` changes so many rows in one transaction. */
import { createServer } from "node:http";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";

const db = new DatabaseSync(join(process.env.DATA, "archive.db"), { timeout: 20_000 });
db.exec("create table if not exists page (id integer primary key, text text)");
const add = db.prepare("insert into page (text) values (?)");
const rewrite = db.prepare("update page set text = lower(hex(randomblob(length(text) / 2))) where id <= ?");
const routes = {
  "POST /pages": () => ({ id: Number(add.run("one more page").lastInsertRowid) }),
  "POST /rewrite": (query) => ({ rows: Number(rewrite.run(Number(query.get("rows"))).changes) }),
  "GET /last": () => db.prepare("select max(id) as id from page").get(),
  "GET /check": () => db.prepare("pragma integrity_check").get(),
  // One page of the database, or 64 bytes of each row: the same on the next host.
  "GET /sum": () =>
    db.prepare("select count(*) as rows, sum(unicode(substr(text, 60000)) * id) as sum from page").get(),
};

createServer((request, response) => {
  const url = new URL(request.url, "http://localhost");
  const answer = routes[`${request.method} ${url.pathname}`]?.(url.searchParams);
  response.writeHead(answer === undefined ? 404 : 200, { "content-type": "application/json" });
  response.end(JSON.stringify(answer ?? null));
}).listen(Number(process.env.PORT), "127.0.0.1");
