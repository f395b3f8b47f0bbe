/** What the hash of an application's code covers. Each folder stands for one machine. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { loadedCode } from "../../../../host/app/modules/code-hash.ts";

const FILES: Readonly<Record<string, string>> = {
  "app.ts": `import { a } from "./lib/a.ts";\nimport settings from "./settings.json";\n// import "./gone.ts";\n`,
  "lib/a.ts": `import "../app.ts";\nconst old = require("./old");\nconst late = () => import("./late.mjs");\n`,
  "lib/old/index.js": "module.exports = 1;\n",
  "lib/late.mjs": "export default 1;\n",
  "settings.json": "{}",
  "unused.ts": "",
};

const codeHashOf = (entries: readonly string[]): string => loadedCode(entries).hash;

function machine(changed: Readonly<Record<string, string>> = {}): string {
  const folder = mkdtempSync(join(tmpdir(), "hotspare-code-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const [name, text] of Object.entries({ ...FILES, ...changed })) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), text);
  }
  return join(folder, "app.ts");
}

test.each(["app.ts", "lib/a.ts", "lib/old/index.js", "lib/late.mjs"])("a change of %s changes the hash", (name) => {
  expect(codeHashOf([machine({ [name]: `${FILES[name]}// v2` })])).not.toBe(codeHashOf([machine()]));
});

test("another folder, other settings, unused files and line ends of Windows leave the hash as it is", () => {
  const other = { "settings.json": `{"port":1}`, "unused.ts": "1", "lib/late.mjs": "export default 1;\r\n" };
  expect(codeHashOf([machine(other)])).toBe(codeHashOf([machine()]));
});

test("the hash stays when the files change after the import, because the thread still runs the old code", () => {
  const app = machine();
  const loaded = codeHashOf([app]);
  writeFileSync(app, "// v2");
  expect(codeHashOf([app])).toBe(loaded);
});

test("the code is outdated while a file on the disk has other content", () => {
  const app = machine();
  const [worker, imported] = [join(dirname(app), "jobs.ts"), join(dirname(app), "lib/a.ts")];
  writeFileSync(worker, "");
  const code = loadedCode([app, worker]);
  let nowMs = 0;
  const isOutdatedAfter = (change: () => void): boolean => {
    change();
    return code.isOutdated((nowMs += 5000));
  };
  expect(isOutdatedAfter(() => writeFileSync(imported, `${FILES["lib/a.ts"]}// v2`))).toBe(true);
  expect(isOutdatedAfter(() => writeFileSync(imported, FILES["lib/a.ts"]!))).toBe(false);
  expect(isOutdatedAfter(() => writeFileSync(worker, "export default 1;"))).toBe(true);
});

test("a worker that was missing at the start is no other code, unless the application has changed with it", () => {
  const startedWithout = (changed: Readonly<Record<string, string>>) => {
    const app = machine();
    const code = loadedCode([app, join(dirname(app), "jobs.ts")]);
    for (const [name, text] of Object.entries(changed)) writeFileSync(join(dirname(app), name), text);
    return { isOutdated: code.isOutdated(0), hash: code.hash };
  };
  const worker = { "jobs.ts": "export default 1;" };
  const whole = machine(worker);
  const hash = codeHashOf([whole, join(dirname(whole), "jobs.ts")]);
  expect(startedWithout(worker)).toEqual({ isOutdated: false, hash });
  expect(startedWithout({ ...worker, "lib/late.mjs": "// v2" }).isOutdated).toBe(true);
});

test("a module that the worker imports, and that is copied late, is no other code", () => {
  const worker = { "jobs.ts": 'import "./mail.ts";' };
  const [app, whole] = [machine(worker), machine({ ...worker, "mail.ts": "// sends" })];
  const code = loadedCode([app, join(dirname(app), "jobs.ts")]);
  expect(code.isOutdated(0)).toBe(false);
  writeFileSync(join(dirname(app), "mail.ts"), "// sends");
  expect([code.isOutdated(60_000), code.hash]).toEqual([false, codeHashOf([whole, join(dirname(whole), "jobs.ts")])]);
});
