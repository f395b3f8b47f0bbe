/** An ordinary server with large files: `PUT /film?mb=100` writes a new one, and `POST /log` appends a line to another. */
import { randomBytes } from "node:crypto";
import { appendFileSync, closeSync, openSync, writeSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";

const MB = 1_000_000;

createServer((request, response) => {
  const url = new URL(request.url, "http://localhost");
  const file = join(process.env.DATA, url.pathname.slice(1));
  if (request.method === "PUT") {
    const descriptor = openSync(file, "w");
    for (let left = Number(url.searchParams.get("mb")) * MB; left > 0; left -= MB)
      writeSync(descriptor, randomBytes(Math.min(MB, left)));
    closeSync(descriptor);
  }
  if (request.method === "POST") appendFileSync(file, `${new Date().toISOString()} one more line\n`);
  response.end("done");
}).listen(Number(process.env.PORT), "127.0.0.1");
