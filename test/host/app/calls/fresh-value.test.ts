import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { freshValueAt, setByStepAt } from "../../../../host/app/calls/source/fresh-value.ts";
import { temporaryFolder } from "../../../shared/config/example-config.ts";

const folder = temporaryFolder();
let files = 0;

const ID = "const id = randomUUID();";

function isNamed(before: string, after: string, outside = "", inside = "return insert(db, id);"): boolean {
  const file = join(folder, `route-${(files += 1)}.js`);
  const write = `const { value } = await pool.write(request, (db) => {\n ${inside}\n });`;
  const next = "app.get('/:id', ({ params: { id } }) => `${id}`);";
  writeFileSync(
    file,
    `export default (app) => { ${outside}\napp.post("/", async (request, reply) => { ${before}\n${write}\n${after}\n});\n${next}\n};`,
  );
  return freshValueAt(`${file}:3:${write.indexOf("write") + 1}`) !== null;
}

it.each([
  [ID, "return { id };"],
  ['const id = "order-" + Date.now();', "return { id };"],
  ["const id = new Date().toISOString();", "return reply.redirect(`/orders/${id}`);"],
  [ID, "return reply.redirect(`/orders/${id}`);"],
  [ID, 'if (value) { reply.setCookie("session", id); }'],
  ['const id = crypto.randomBytes(16).toString("hex")', "return { token: id }"],
  ["const id = { key: nanoid(), ...request.body };", "return { ...id };"],
  ["const id = Math.random();\t if (!request.body) { return 400; }", "await sendMail(id);"],
])("the host names a handler with %s that goes on with %s", (before, after) =>
  expect(isNamed(before, after)).toBe(true),
);

it.each([
  ["answers from the value", ID, "return { id: value.id };", ""],
  ["only logs the id", ID, 'console.log("made", id); request.log.info(`made ${id}`); return value;', ""],
  ["gives the variable the stored value", "let id = randomUUID();", "id = value.id; return { id };", ""],
  ["declares the name anew", ID, "if (value) { const { id, at } = value; return { id, at }; }", ""],
  ["has a parameter of that name", ID, "return value.map(({ id }) => id);", ""],
  [
    "only compares with the time",
    "const id = Date.now();",
    "if (value.at < id) { return 410; } return value.at > id;",
    "",
  ],
  ["answers with a duration", "const id = Date.now();", "return { ms: Date.now() - id };", ""],
  ["answers with nothing", ID, "", ""],
  ["looks whether the write was repeated", ID, "return replayed ? value : id;", ""],
  ["takes the id from the client", "const id = request.body.id; const salt = randomBytes(8);", "return id;", ""],
  ["has a function that makes ids", "const id = () => randomUUID();", "return id.name;", ""],
  ["uses a value of its process", "", "return id;", ID],
  ["does not write the random value", "const trace = randomUUID();", "return { trace };", ""],
])("the host names no handler that %s", (_, before, after, outside) =>
  expect(isNamed(before, after, outside)).toBe(false),
);

it.each([
  ["let found = false;", "found = update(db).changes > 0;", "return found ? 200 : 404;", true],
  ["let id", "id = insert(db);", "return { id };", true],
  ["const ids = [];", "for (const row of rows) ids.push(insert(db, row));", "return ids;", true],
  ["const note = { text };", "note.id = insert(db);", "return note;", true],
  ["const note = { text };", "note.id = insert(db);", "return { ...note, isNew: true };", true],
  ["const note = { text };", "note.id = insert(db);", "return reply.redirect(`/notes/${note.id}`);", true],
  ["const order = { ids: [] };", "order.ids.push(insert(db));", "return order.ids.length;", true],
  ["const note = { text };", "Object.assign(note, find(db));", "return note;", true],
  ["const ids = {};", "for (const row of rows) ids[row.name] = insert(db, row);", "return ids;", true],
  ["", "request.body.id = insert(db);", "return request.body;", true],
  ["", "request.body.id = insert(db);", "return pool.read(request, (db) => find(db, request.body.text));", false],
  ["const note = { text };", "note.id = insert(db); return note;", "return value;", false],
  ["const note = { text };", "note.id = insert(db);", "return { text: note.text, note: value };", false],
  ["const note = { text };", "if (note.id === 1) return note.id >= 2;", "return note;", false],
  ["const note = request.body;", "for (const note of rows) note.id = insert(db);", "return note;", false],
  ["const note = request.body;", "rows.forEach((note) => { note.id = insert(db); });", "return note;", false],
  ["let id;", "id = insert(db); return id;", "return value;", false],
  ["let id = request.params.id;", "const id = insert(db); return id;", "return { id };", false],
  ["const id = request.params.id;", "return rows.filter(id => id == 1 || row.id === id);", "return { id };", false],
])("after %s and a write with %s the host judges `%s` as wrong: %s", (before, inside, after, isWrong) =>
  expect(isNamed(before, after, "", inside)).toBe(isWrong),
);

it.each([
  "({ value: id } = await pool.write(request, (db) => insert(db, id)));",
  "id = (await pool.write(request, (db) => insert(db, id))).value;",
])("the host names no variable that gets the result of the write in %s", (write) => {
  const file = join(folder, `route-${(files += 1)}.js`);
  writeFileSync(file, `app.post("/", async (request) => { let id = randomUUID();\n${write}\nreturn { id };\n});`);
  expect(freshValueAt(`${file}:2:${write.indexOf("write") + 1}`)).toBeNull();
});

it("the host names no counter that the name of a write raises", () => {
  const file = join(folder, "named.js");
  const write = 'await pool.write(request, "row" + n++, (db) => insert(db));';
  writeFileSync(file, `app.post("/", async (request) => { let n = 0;\n${write}\nreturn { imported: n };\n});`);
  expect(freshValueAt(`${file}:2:${write.indexOf("write") + 1}`)).toBeNull();
});

it.each([
  ["receipt = await charge();", "await complete([sql, `paid ${receipt}`]);", "receipt"],
  ["sent.push(await mail());", "await complete([sql, sent.length]);", "sent"],
  ["data.receipt = await charge();", "await complete([sql, data.receipt]);", "data.receipt"],
  ["receipt = await charge();", "console.log(receipt);", null],
  ["const receipt = await charge();", "await complete([sql, receipt]);", null],
  ["return await charge(receipt);", "await complete([sql, receipt, data]);", null],
])("a step that runs %j before %j sets %s for its job", (work, rest, name) => {
  const file = join(temporaryFolder(), "job.js");
  const lines = ["async function run({ step, data }) {", 'let receipt = ""; const sent = [];'];
  writeFileSync(file, [...lines, `await step("one", async () => { ${work} });`, rest, "}"].join("\n"));
  expect(setByStepAt(`${file}:3:7`)).toBe(name);
});

it.each([
  ['if (taken(db)) { reply.code(409).send({ error: "taken" }); return; }', true],
  ['if (taken(db)) { reply.code(409); return { message: "taken" }; }', true],
  ['reply\n  .header("location", `/t/${insert(db)}`);', true],
  ['reply.setCookie("sid", insert(db));', true],
  ["request.session.user = insert(db);", true],
  ['if (taken(db)) { reply.code(409); throw new Error("taken"); } reply.code(201);', true],
  ['if (taken(db)) { reply.code(429).header("retry-after", String(5)); throw new Error("later"); }', false],
  ["return insert(db, request.session.user === 1, reply.request.id);", false],
  ["const reply = find(db); return { code: reply.code, type: reply.type };", false],
])("a write whose function has `%s` makes a part of the response that a replay lacks: %s", (inside, expected) =>
  expect(isNamed("", "return value;", "", inside)).toBe(expected),
);
