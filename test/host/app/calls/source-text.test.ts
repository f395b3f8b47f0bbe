import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { dropsStatement, placeOfProperty, restOfFunction } from "../../../../host/app/calls/source/source-text.ts";

function saved(source: string): string {
  const folder = mkdtempSync(join(tmpdir(), "hotspare-source-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "app.ts");
  writeFileSync(file, source);
  return file;
}

/** Returns whether `hook()` is in the rest of the function of `fail()`. */
function reachesHook(source: string): boolean {
  const file = saved(source);
  const lines = source.slice(0, source.indexOf("fail(") + 1).split("\n");
  return restOfFunction(`${file}:${lines.length}:${lines.at(-1)?.length}`).includes("hook(");
}

describe("the rest of a function", () => {
  it.each([
    "async function a() {\r\n  const { b } = parse(await fail({ c }))\r\n  hook()\r\n}",
    'const a = async () => { await fail("}"); // }\n if (b) { c(); } hook(); }',
    "function a() { if (!b()) { fail(); } hook(); }",
    "function a() { try { b(); } catch (c) { fail(); } if (d) { hook(); } }",
    "async function a() { await b(c, { d: { e: await fail() } }); hook(); }",
  ])("has the call in %j", (source) => expect(reachesHook(source)).toBe(true));

  it.each([
    "{ every(async () => { await fail(); }); hook(); }",
    "{ every(async () =>\n send({ a }, ';', fail())); hook(); }",
    "{ fail(); /* hook() */ log('hook()'); function later() { hook(); } }",
    "{ hook(); fail(); }",
    "{ every({ async run() { fail(); } }); hook(); }",
    "{ every(async () => send({ a: fail() })); hook(); }",
    "{ if (a) b.catch(function () { if (c) { fail(); } }); hook(); }",
  ])("lacks the call in %j", (source) => expect(reachesHook(source)).toBe(false));
});

it.each([
  ['(db) => { db.prepare("insert (1)"); return 1; }', true],
  ["(tx) => { a();\n tx.prepare(\n`delete ${b}`,\n)\n }", true],
  ['(db) => { db.prepare("insert")\n .run(); }', false],
  ['(db) => { const add = db.prepare("insert"); for (const a of []) add.run(a); }', false],
  ['(db) => { const all = { add: db.prepare("a"), end: db.prepare("b") }; }', false],
  ['(db) => { // db.prepare("a");\n }', false],
  ['(db) => { const add = db.prepare("insert"); }', true],
  ['(db) => { const add = db.prepare("insert"); add.run; }', true],
  ["(db) => { db.prepare(INSERT); }", true],
  ["(db) => { const add = db.prepare(queries.add); }", true],
  ["(db) => { db.prepare(INSERT).run(1); }", false],
  ['(db) => { const done = db.prepare("insert").run(); }', false],
])("a dropped statement in %j: %s", (source, expected) => expect(dropsStatement(source)).toBe(expected));

it.each([
  ["mail", ":2"],
  ["nightly report", ":3"],
  ["clean", ":5"],
  ["run", ":1:16"],
  ["other", ":1:16"],
])("the place of the job %s is its line if only one defines it", (name, place) => {
  const file = saved(
    'export default runJobs({\r\n mail: {\n "nightly report": {\n run: a },\n async clean(job) {\n run: b\n',
  );
  expect(placeOfProperty(`${file}:1:16`, name)).toBe(`${file}${place}`);
});
