import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { isChangeList } from "../../../../host/app/calls/dropped-jobs.ts";
import {
  missedInLists,
  missedInRead,
  missedInWrite,
  missedInWrittenLists,
} from "../../../../host/app/calls/source/missed-value.ts";
import { unawaitedHelper, unawaitedInHooks } from "../../../../host/app/calls/source/unawaited-helper.ts";
import { noteApplicationFile } from "../../../../shared/runtime/application-files.ts";
import { temporaryFolder } from "../../../shared/config/example-config.ts";

const folder = temporaryFolder();
let files = 0;

/** Returns the line that the host names, counted from the write; `null`: none. */
function namedLine(...lines: readonly string[]): number | null {
  const file = join(folder, `route-${(files += 1)}.js`);
  const write =
    '  const id = await pool.write(request, (db) => db.prepare("delete from t where id > ? or id != 3").run(1));';
  writeFileSync(file, [write, ...lines].join("\n"));
  const missed = missedInWrite(`${file}:1:20`, 7);
  return missed && Number(missed.place.split(":").at(-1));
}

it.each([
  "  if (id === 0) return reply.code(409).send();",
  "  if (id > 0) return 'booked';",
  "  if (id == null) return reply.code(404).send();",
  "  return id ? 'booked' : 'sold out';",
  "  return id ?? reply.code(404).send();",
  "  return reply.redirect(`/items/${id}`);",
])("the result of a write is taken for its value in %s", (line) => expect(namedLine(line)).toBe(2));

it.each([
  ["it in a comment", ["  // was: if (id) return;", "  return; // if (!id)", "  /* if (id) */"]],
  ["its value", ["  return id ? id.value : null;"]],
  ["a field of that name", ["  return request.params.id ?? id.lsn;"]],
  [
    "a variable of the next route",
    ["});", "app.get('/', (request) => {", "  const { id } = request.params;", "  return `${id}`;"],
  ],
])("the host names no line that uses %s", (_, lines) => expect(namedLine(...lines)).toBeNull());

it("the host names a route that takes `rows` from the rows, as with other drivers, and none whose read returns that field", () => {
  const file = join(folder, "rows.js");
  writeFileSync(file, "const { rows } = await pool.read(request, all);");
  expect(missedInRead(`${file}:1:29`, [{ id: 1 }])?.reason).toContain("Write const rows =");
  expect(missedInRead(`${file}:1:29`, { rows: [] })).toBeNull();
});

it.each([
  ["", true],
  [".then(([rows]) => rows)", false],
])("the host names a job that loops over the result of pool.read(…)%s: %s", (chain, isNamed) => {
  const file = join(folder, `job-${(files += 1)}.js`);
  writeFileSync(file, `const rows = await pool.read("local", sql)${chain};\nfor (const row of rows) send(row);`);
  expect(missedInLists(`${file}:1:25`, [[{ id: 1 }]]) !== null).toBe(isNamed);
});

it.each([
  ["if (row === null) return 404;", true],
  ["if (row == null) return 404;", false],
  ["if (row === null || row === undefined) return 404;", false],
  ["if (!row) return 404;\nif (row.at === null) return 409;", false],
])("the host names a route that tests for a missing row of a read with %j: %s", (test, isNamed) => {
  const file = join(folder, `route-${(files += 1)}.js`);
  writeFileSync(file, `const row = await pool.read(request, one);\n${test}`);
  expect(missedInRead(`${file}:1:24`, undefined) !== null).toBe(isNamed);
});

it.each([
  ["{ value: rows }", "if (rows.length === 0) return;", true],
  ["{ value }", "if (value.changes === 0) return;", true],
  ["{ value }", "send(value[0].id);", true],
  ["{ value: [row] }", "if (!row) return;", true],
  ["{ changes }", "", true],
  ["result", "if (result.changes === 0) return;", true],
  ["result", "if (result.value.length === 0) return;", true],
  ["result", "if (result.replayed || result.value[0].length === 0) return result.lsn;", false],
  ["{ value: [rows] }", "if (rows.length === 0) return;", false],
  ["{ value: [[row]], lsn }", "if (!row) return row.id + value.length;", false],
  ["{ value: [, rows] }", "if (rows.length === 0) return;", false],
  ["{ value }", "send(value[0][0].id);", false],
  ["{ replayed }", "if (value.length === 0) return;", false],
])("the host names a job that takes %s from a write, and then runs %j: %s", (taken, use, isNamed) => {
  const file = join(folder, `job-${(files += 1)}.js`);
  const start = `const ${taken} = await pool.`;
  writeFileSync(file, `${start}write(key, sql);\n${use}`);
  expect(missedInWrittenLists(`${file}:1:${start.length + 1}`, [[{ id: 1 }]]) !== null).toBe(isNamed);
});

it.each([
  ['(db) => db.prepare("insert into t values (?) returning id").run(f(x)).id', true],
  ["(db) => { const { id } = db.prepare(INSERT).run(x); return id; }", true],
  ["(db) => db.prepare(INSERT).run(x).lastInsertRowid", false],
  ["(db) => { const { changes: count } = db.prepare(INSERT).run(x); return count; }", false],
  ["(db) => db.prepare(INSERT).get(x).id", false],
  ["(db) => storage.run(x, load).id", false],
])("the host names the function %s of a write: %s", (source, isNamed) => {
  const file = join(folder, `route-${(files += 1)}.js`);
  writeFileSync(file, "const { value } = await pool.write(request, insert);");
  expect(missedInWrite(`${file}:1:30`, null, source)?.reason.includes("run() has no `id`") ?? false).toBe(isNamed);
});

it("a route may take a column named value from an empty object that stands for a missing row", () => {
  const file = join(folder, "no-row.js");
  writeFileSync(file, "const { value } = await pool.read(request, one);");
  expect(missedInRead(`${file}:1:30`, {})).toBeNull();
  expect(missedInRead(`${file}:1:30`, [])?.reason).toContain("only pool.write returns { value }");
});

it("a route may take a column named value from the first row of a read", () => {
  const file = join(folder, "first-row.js");
  writeFileSync(file, "const [{ value }] = await pool.read(request, all);");
  expect(missedInRead(`${file}:1:27`, [{ value: 1 }])).toBeNull();
});

it.each([
  ['const id = (await pool.write(request, (db) => db.prepare("insert :)").run(1))).lastInsertRowid;', true],
  ["return (\n  await pool.write(request, (db) => {\n    return add(db);\n  })\n).lastInsertRowid;", true],
  ["const id = (await pool.write(request, add)).value.lastInsertRowid;", false],
  ["const id = unwrap(await pool.write(request, add)).lastInsertRowid;", false],
  ["if (!(await pool.write(request, (db) => take(db)))) return 409;", true],
  ["if (await pool.write(request, take)) return 200;", true],
  ["return (await pool.write(request, take)) ?? 404;", true],
  ["if (!(await pool.write(request, take)).value) return 409;", false],
  ["if (unwrap(await pool.write(request, take)) === 1) return 200;", false],
  ["  try {\n    ok = await pool.write(request, take);\n  } catch {}\n  if (!ok) return 409;", true],
  ["  try {\n    ok = await pool.write(request, take);\n  } catch {}\n  if (ok) return ok.value;", false],
  ["let made = await pool.write(request, add);\nreturn made.lastInsertRowid;", true],
  ["const { value } = await pool.write(request, take);\nif (value === undefined) return 404;", true],
  ["const row = await pool.write(request, add).then((r) => r.value);\nreturn row.lastInsertRowid;", false],
  ["const { lastInsertRowid } = await pool.write(request, add).then(({ value }) => value);", false],
  ["const made = await pool.write(request, add).catch(() => null);\nif (!made) return 409;", false],
  ["if (!(await pool.write(request, add).catch(() => null))) return 409;", false],
  ["let made = await pool.write(request, add);\nmade = made.value;\nreturn made.lastInsertRowid;", false],
  ["let made = await pool.write(request, add); made = made.value; if (!made) return 404;", false],
  ["const u = await pool.read(r, get); if (!u) return 401; return (await pool.write(r, add)).value;", false],
  ["const u = await pool.read(r, get); const w = await pool.write(r, add); return w.lastInsertRowid;", true],
  ['const t = await pool.write(request, add);\nlog("t.lastInsertRowid");\nreturn t.value;', false],
  ["const t = await pool.write(request, (db) => db.prepare(`insert\n select t.lastInsertRowid from t`).get());", false],
  ["const t = await pool.write(request, add);\nreturn `/items/${t.lastInsertRowid}`;", true],
  ["const { result } = await pool.write(request, add);", true],
  ["const { value: row, replayed, ...rest } = await pool.write(request, add);", false],
  ["const { value = pick(a, b) } = await pool.write(request, add);", false],
  ["return (await pool.read(request, add)).value;", true],
  ["return (await pool.read(request, add)).lastInsertRowid;", false],
])("the host names a misread result in %j: %s", (source, isNamed) => {
  const file = join(folder, `route-${(files += 1)}.js`);
  writeFileSync(file, source);
  const before = source.slice(0, source.search(source.includes("write") ? "write" : "read")).split("\n");
  const place = `${file}:${before.length}:${before.at(-1)!.length + 1}`;
  const find = source.includes("write") ? missedInWrite : missedInRead;
  expect(find(place, { lastInsertRowid: 1 }) !== null).toBe(isNamed);
});

it.each([
  ["if (!find(1)) return 404;", true],
  ["const { title } = find(1);", true],
  ["return await find(Number(id)).title;", true],
  ['const book = find(1); return "copy of " + book.title;', true],
  ["const book = find(1); return `copy of ${book.title}`;", true],
  ["const book = find(1); return `copy of ${book}`;", true],
  ["return `copy of ${find(1).title}`;", true],
  ["return `copy of ${find(1)}`;", true],
  ["const book = find(1); return { ...book, copies: 2 };", true],
  ["return { ...find(1), copies: 2 };", true],
  ["const book = find(1); return JSON.stringify(book);", true],
  ["return JSON.stringify(find(1), null, 2);", true],
  ["const book = find(1); return JSON.stringify({ city: 'Ulm', book });", true],
  ["const book = find(1); return JSON.stringify({ loans: [{ of: book }] });", true],
  ["return JSON.stringify([1, find(1)]);", true],
  ["const book = find(1); return JSON.stringify({ book: await book });", false],
  ["const book = find(1); return JSON.stringify({ all: await Promise.all([book]) });", false],
  ["return JSON.stringify({ city: 'Ulm', book: await find(1) });", false],
  ["const book = find(1); return `book.title is ${(await book).title}`;", false],
  ["const book = find(1); return `${t('book.title')}` + (await book).title;", false],
  ["const book = find(1); return { ...(await book) };", false],
  ["const book = find(1); return [...bookmarks, await book];", false],
  ['return find(1) ? "admin" : "user";', true],
  ['const book = find(1); return book ? "admin" : "user";', true],
  ["return find(1) ?? other;", true],
  ["const book = find(1); return book && other;", true],
  ["if (isOwner(1) || find(1)) return 200;", true],
  ["const book = find(1); if (body.owner && book) return 200;", true],
  ["const isFree = !find(1);", true],
  ['return await find(1) ? "admin" : "user";', false],
  ['const book = find(1); return await book ? "admin" : "user";', false],
  ["if (isOwner(1) || (await find(1))) return 200;", false],
  ["if (await (cached || find(1))) return 200;", false],
  ["if (isOld) return cached || find(1);", false],
  ["return isOld ? find(1) : find(2)?.then(title);", false],
  ["const book = await find(1); return book.title;", false],
  ["return (await find(1)).title;", false],
  ["const book = find(1); return (await book).title;", false],
  ["const book = find(1); return book.then((book) => book.title);", false],
  ["const loading = find(1); if (loading) await loading;", false],
  ["const loading = find(1); if (isOld && loading) { book = await loading; }", false],
  ["const book = find(1); if (!book) return 404; return await book;", true],
  ["const isAdmin = find(1); if (isAdmin) await remove(2);", true],
  ["return books.find(isNew).title;", false],
  ["const find = () => 1; if (find()) return 1;", false],
  ["// if (find(1))", false],
])("the host finds an async function without await in `%s`: %s", (line, isNamed) => {
  const file = join(folder, `route-${(files += 1)}.js`);
  writeFileSync(file, `async function find() {}\napp.get("/", async () => {\n${line}\n});\nif (find()) other();`);
  expect(unawaitedHelper(`${file}:2:5`)?.place ?? null).toBe(isNamed ? `${file}:3` : null);
});

it.each([
  ["await pool.write(request, (db) => { if (find(db)) stop(); });", "Remove `async`"],
  ["await pool.read(request, (db) => find(db).title);", "Remove `async`"],
  ["await pool.write(request, add); if (find(db)) stop();", "Write `await`"],
])("the advice for `%s` is %s", (line, advice) => {
  const file = join(folder, `route-${(files += 1)}.js`);
  writeFileSync(file, `async function find() {}\napp.get("/", async () => {\n${line}\n});`);
  expect(unawaitedHelper(`${file}:2:5`)?.reason).toContain(advice);
});

it.each([
  ['app.addHook("preHandler", async (req, reply) => {\n  if (!isAdmin(req)) return reply.code(403).send();\n});', true],
  ['app.decorate("guard", async (r) => {\n  const user = isAdmin(r);\n  if (!user) throw no;\n});', true],
  ["export async function guard(req, reply) {\n  if (!isAdmin(req)) return reply.code(403).send({});\n}", true],
  ["const guard = async (request: FastifyRequest): Promise<void> => {\n  if (isAdmin(request)) return;\n};", true],
  ["async function guard(request) {\n  request.user = isAdmin(request);\n  if (!request.user) throw no;\n}", true],
  ['app.addHook("onRequest", async (req) => {\n  req.user = isAdmin(req);\n});', true],
  ["async function guard(req) {\n  let user = isAdmin(req);\n  if (!user) throw no;\n}", true],
  ["function early(req) {\n  req.user = isAdmin(req);\n}\napp.get('/', async (r) => await r.user);", false],
  ["async function guard(req) {\n  req.user = await isAdmin(req);\n}", false],
  ["async function guard(req) {\n  if (!(await isAdmin(req))) throw no;\n}", false],
  ["const guard = (req) => isAdmin(req);\nfunction other(isAdmin) { if (isAdmin()) return; }", false],
  ['app.addHook("onClose", close);\nfunction other(isAdmin) { if (isAdmin()) return; }', false],
])("the host names a check without `await` in the hook %j: %s", (hook, isNamed) => {
  const file = join(folder, `route-${(files += 1)}.js`);
  writeFileSync(file, `async function isAdmin(req) {}\n${hook}`);
  expect(unawaitedInHooks(file).map(({ place }) => place)).toEqual(isNamed ? [`${file}:3`] : []);
});

it.each([
  ['import { isFree } from "./FILE.js";', "isFree", "export async function isFree() {}", true],
  ['import {\n  type Seat,\n  isFree as ok,\n} from "./FILE.js";', "ok", "export const isFree = async () => 1;", true],
  ['import * as seats from "./FILE.js";', "seats.isFree", "async function isFree() {}\nexport { isFree };", true],
  ['import isFree from "./FILE.js";', "isFree", "export default async function () {}", true],
  ['const { isFree } = require("./FILE");', "isFree", "exports.isFree = async () => 1;", true],
  ['const seats = require("./FILE");', "seats.isFree", "module.exports.isFree = async () => 1;", true],
  ['import { isFree } from "./FILE.js";', "isFree", "export function isFree() {}\nasync function isFreed() {}", false],
  ['import { isFree } from "./FILE.js";', "await isFree", "export async function isFree() {}", false],
  [
    'import { isFree } from "./FILE.js";\n{ const isFree = () => 1;',
    "isFree",
    "export async function isFree() {}",
    false,
  ],
  ['import { isFree } from "./gone.js";', "isFree", "export async function isFree() {}", false],
])("after `%s` the host judges a test of %s by the other file `%s`: %s", (head, call, other, isNamed) => {
  const [file, helper] = [join(folder, `route-${(files += 1)}.js`), `helper-${files}`];
  writeFileSync(join(folder, `${helper}.js`), other);
  writeFileSync(file, `${head.replace("FILE", helper)}\napp.get("/", async () => {\nif (!${call}(1)) return 409;\n});`);
  const line = head.split("\n").length + 1;
  expect(unawaitedHelper(`${file}:${line}:5`)?.place ?? null).toBe(isNamed ? `${file}:${line + 1}` : null);
});

const REPO = "class Repo {\n  constructor(pool) { this.pool = pool; }\n  async find(id) { return 1; }\n}";

it.each([
  [`${REPO}\nconst repo = new Repo(pool);`, "", true],
  ["const repo = { all() { return []; }, find: async () => 1 };", "", true],
  ['const Repo = require("./FILE");\nconst repo = new Repo(pool);', `module.exports = ${REPO};`, true],
  ['import { Repo } from "./FILE.js";\nconst repo: Repo = new Repo(pool);', `export ${REPO}`, true],
  ['import repo from "./FILE.js";', `${REPO}\nexport default new Repo();`, true],
  ['const repo = require("./FILE");', "module.exports = { async find() {} };", true],
  ['import { repo } from "./FILE.js";', `${REPO}\nexport const repo = [{ id: 1 }];`, false],
  [`${REPO}\nconst repo = new Repo(pool).rows;`, "", false],
  [`${REPO}\nconst repo = new Map();`, "", false],
  [`${REPO}\nconst repo = new Repo();\n{ const repo = [];`, "", false],
  ["class Repo { find() { return { async find() {} }; } }\nconst repo = new Repo();", "", false],
  ['import repo from "./FILE.js";', 'import repo from "./FILE.js";\nexport default repo;', false],
])("after `%s` the host judges a test of repo.find, with the other file `%s`: %s", (head, other, isNamed) => {
  const [file, helper] = [join(folder, `route-${(files += 1)}.js`), `helper-${files}`];
  writeFileSync(join(folder, `${helper}.js`), other.replace("FILE", helper));
  writeFileSync(
    file,
    `${head.replace("FILE", helper)}\napp.get("/", async () => {\nif (!repo.find(1)) return 404;\n});`,
  );
  const line = head.split("\n").length + 1;
  expect(unawaitedHelper(`${file}:${line}:5`)?.place ?? null).toBe(isNamed ? `${file}:${line + 1}` : null);
});

it.each([
  ['app.decorate("NAME", async (req) => 1);', true],
  ['async function load(req) {}\napp.decorate("NAME", load);', true],
  ['app.decorate("NAME", (req) => 1);', false],
  ['one.decorate("NAME", async () => 1);\nother.decorate("NAME", () => 1);', false],
])("the host judges a decorator without await by the plugin `%s`: %s", (plugin, isNamed) => {
  const [file, other] = [join(folder, `route-${(files += 1)}.js`), join(folder, `plugin-${files}.js`)];
  writeFileSync(other, plugin.replaceAll("NAME", `user${files}`));
  noteApplicationFile(other);
  writeFileSync(file, `app.addHook("preHandler", async (req) => {\n  req.user = app.user${files}(req);\n});`);
  expect(unawaitedInHooks(file).map(({ place }) => place)).toEqual(isNamed ? [`${file}:2`] : []);
});

it.each([
  ["on one line", ["app.post('/a', async (r) => { const { value } = await pool.write(r, f); return value; });"]],
  ["before a variable of the same name", ["const { value } = await pool.write(r, f);", "const { value } = r.body;"]],
])("the result of a write ends with its route %s", (_, lines) => {
  const file = join(folder, `route-${(files += 1)}.js`);
  writeFileSync(file, [...lines, "if (value === undefined) return;"].join("\n"));
  expect(missedInWrite(`${file}:1:20`, 7)).toBeNull();
});

it.each([
  ["Update your profile", false],
  ["Delete it later", false],
  ["Insert coin", false],
  ["update or ignore t as one set a = 1", true],
  ["insert or replace into t values (1)", true],
  ["REPLACE INTO t values (1)", true],
  ["delete from t", true],
])("whether a returned text is a statement: %s", (text, isSql) => expect(isChangeList([text])).toBe(isSql));

it("the host judges the code that it has loaded, and not a newer file on the disk", () => {
  const [right, wrong] = [
    "const rows     = await pool.read(request, all);",
    "const { rows } = await pool.read(request, all);",
  ];
  const judged = (name: string, loaded: string, saved: string): boolean => {
    const file = join(folder, name);
    writeFileSync(file, loaded);
    noteApplicationFile(file);
    writeFileSync(file, saved);
    return missedInRead(`${file}:1:29`, [{ id: 1 }]) !== null;
  };
  expect([judged("broken.js", right, wrong), judged("mended.js", wrong, right)]).toEqual([false, true]);
});
