import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { restOfFunction } from "../../../../host/app/calls/source-text.ts";

/** Returns whether `hook()` is in the rest of the function of `fail()`. */
function reachesHook(source: string): boolean {
  const folder = mkdtempSync(join(tmpdir(), "hotspare-source-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const file = join(folder, "app.ts");
  writeFileSync(file, source);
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
