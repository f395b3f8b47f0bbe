/** An ordinary Express server with SQLite's default settings. `EXPRESS` is the folder with the package. */
import { createRequire } from "node:module";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";

const { PORT, DATA, EXPRESS } = process.env;
const express = createRequire(join(EXPRESS, "package.json"))("express");
const db = new DatabaseSync(join(DATA, "notes.db"), { timeout: 20_000 });
db.exec("create table if not exists note (id integer primary key, text text)");
const add = db.prepare("insert into note (text) values (?)");
const show = db.prepare("select text from note where id = ?");

const app = express();
app.use(express.json());
app.post("/notes", (request, response) => {
  response.status(201).json({ id: Number(add.run(request.body.text).lastInsertRowid) });
});
app.get("/notes/:id", (request, response) => response.json(show.get(Number(request.params.id)) ?? { text: null }));
app.listen(Number(PORT), "127.0.0.1");
