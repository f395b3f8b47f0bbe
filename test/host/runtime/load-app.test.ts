import { execFile } from "node:child_process";
import { chmodSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { runJobs } from "../../../host/app/jobs/run-jobs.ts";
import { checkApp, loadApp, loadInTime } from "../../../host/runtime/load-app.ts";
import { root } from "../../source-code.ts";
import { HandClock } from "../replica/hand-clock.ts";

let folder = "";
beforeEach(() => (folder = mkdtempSync(join(tmpdir(), "hotspare-load-"))));
afterEach(() => rmSync(folder, { recursive: true }));

function file(name: string, text: string): string {
  const path = join(folder, name);
  mkdirSync(join(path, ".."), { recursive: true });
  writeFileSync(path, text);
  return path;
}

/** Vitest would transform the applications. Returns "loaded" or the error for each. */
async function loadInNode(paths: readonly string[], before = ""): Promise<unknown> {
  const program = `import { loadApp } from ${JSON.stringify(join(root, "host/runtime/load-app.ts"))};
    const load = (path) => loadApp(path, "/").then(() => "loaded", (error) => error.message);
    const found = [];
    ${before}
    for (const path of ${JSON.stringify(paths)}) found.push(await load(path));
    console.log(JSON.stringify(found));`;
  const { stdout, stderr } = await promisify(execFile)(process.execPath, ["--input-type=module", "-e", program]);
  expect(stderr).not.toContain("MODULE_TYPELESS_PACKAGE_JSON");
  return JSON.parse(stdout);
}

function standalone(app: string): Promise<unknown> {
  const words = ["host", "--standalone", "--app", app, "--data", join(folder, "data"), "--listen", "127.0.0.1:0"];
  const ended = promisify(execFile)(process.execPath, [join(root, "deploy/cli/main.ts"), ...words]);
  onTestFinished(() => void ended.child.kill("SIGKILL"));
  return ended;
}

describe("loading an application", () => {
  it("finds spaces, an absolute path, and a package beside the configuration", async () => {
    expect((await loadApp("spaces", folder)).schema[0]?.id).toBe("spaces-1");
    const path = file(
      "app.mjs",
      'export const schema = [{ id: "a", sql: "create table a (id)" }]; export default () => {};',
    );
    expect(await loadApp(path, folder)).toMatchObject({ name: path, schema: [{ id: "a" }] });
    file("node_modules/my-app/package.json", '{ "name": "my-app", "type": "module", "exports": "./main.js" }');
    file("node_modules/my-app/main.js", "export default () => {};");
    expect(await loadApp("my-app", folder)).toMatchObject({ name: "my-app", schema: [] });
  });

  it("names the file that an import without its ending means", async () => {
    file("util.ts", "export const a = 1;");
    file("lib/index.js", "export const a = 1;");
    const apps = ["./util", "./util.js", "./lib", "./other"].map((name, at) =>
      file(`app${at}.ts`, `import { a } from "${name}"; export default () => a;`),
    );
    expect(await loadInNode(apps)).toEqual([
      expect.stringMatching(/app0\.ts:1.*whole name of its file: util\.ts/s),
      expect.stringMatching(/app1\.ts:1.*whole name of its file: util\.ts/s),
      expect.stringMatching(/app2\.ts:1.*whole name of its file: lib\/index\.js/s),
      expect.stringMatching(/app3\.ts:1(?!.*whole name)/),
    ]);
  });

  it("does not only call a module missing whose folder the host may not enter", async () => {
    file("routes/loans.js", "export const a = 1;");
    const app = file("app.js", 'import { a } from "./routes/loans.js"; export default () => a;');
    chmodSync(folder, 0o755);
    chmodSync(join(folder, "routes"), 0o000);
    // Root may enter each folder.
    const found = await loadInNode([app], "if (process.getuid() === 0) process.setuid(65534);");
    chmodSync(join(folder, "routes"), 0o755);
    expect(found).toEqual([expect.stringContaining("may not enter a folder on that path")]);
  });

  it("names the line that imports JSON without its attribute", async () => {
    file("limits.json", "{}");
    file("limits.ts", '\nimport limits from "./limits.json";\nexport const all = limits;');
    const app = file("limited.ts", 'import { all } from "./limits.ts"; export default () => all;');
    expect(await loadInNode([app])).toEqual([expect.stringMatching(/to its import at \S+\/limits\.ts:2/)]);
  });

  it("says how a type is imported", async () => {
    file("types.ts", "export interface Order {}");
    const app = file("typed.ts", 'import { Order } from "./types.ts"; export default () => {};');
    expect(await loadInNode([app])).toEqual([expect.stringMatching(/'Order'.*write `type` before.*typed\.ts:1/)]);
  });

  it("says so, too, for a type of a package in CommonJS, such as fastify", async () => {
    file("package.cjs", "module.exports = () => {};");
    const app = file("of-package.ts", 'import { Request } from "./package.cjs"; export default () => {};');
    expect(await loadInNode([app])).toEqual([expect.stringMatching(/'Request'.*write `type` before.*package\.ts:1/s)]);
  });

  it("names the line of a syntax error that shows only after the types are stripped", async () => {
    file("right.ts", "export const right: number = 1;");
    const apps = ["const value = 2;", "const form = /(a/;", "export { absent };"].map((slip, at) => {
      file(`wrong${at}.ts`, `export const value: number = 1;\ninterface Order {}\n${slip}\n`);
      return file(`app${at}.ts`, `import "./wrong${at}.ts"; import "./right.ts"; export default (): void => {};`);
    });
    expect(await loadInNode(apps)).toEqual(apps.map((_, at): unknown => expect.stringContaining(`wrong${at}.ts:3)`)));
  });

  it("names a file with a syntax error that the application imports as it registers", async () => {
    const route = file("route.mjs", "// orders\nexport default (app) => app.get('/', () => 1;\n");
    const app = file("app.mjs", 'export default async (app) => void (await app.register(import("./route.mjs")));');
    await expect(standalone(app)).rejects.toMatchObject({ stderr: expect.stringContaining(`${route}:2`) });
  });

  it.each([
    ["throws", 'throw new Error("no secret")'],
    ["reads the pool", 'await pool.read("local", () => 1)'],
    ["adds a hook when it is ready", 'app.ready(async () => void app.addHook("onRequest", async () => {}))'],
    [
      "fails later on its way to a hook",
      'await app.ready(); await process.getBuiltinModule("fs/promises").readFile("/no/secret"); app.addHook("onRequest", async () => {})',
    ],
    ["fails later in a write", 'await app.ready(); await pool.write(null, (db) => db.exec("no")); app.addHook()'],
    ["comes too late", 'await app.ready(); app.addHook("onRequest", async () => {})'],
  ])("serves no application whose set-up without await %s", async (_, body) => {
    const app = file(
      "app.mjs",
      `async function setUp(app, { pool }) { ${body} }\nexport default async (app, parts) => void setUp(app, parts);`,
    );
    await expect(standalone(app)).rejects.toMatchObject({ stderr: expect.stringContaining(`${app}:1`) });
  });

  it("says that the host may not enter the folder of its application", async () => {
    const app = file("hidden/app.mjs", "export default () => {};");
    const program = `import { loadInTime } from "./host/runtime/load-app.ts";
      import { systemClock } from "./shared/system-clock.ts";
      if (process.getuid() === 0) process.setuid(1234);
      await loadInTime(process.argv[1], "/", systemClock).catch((error) => console.log(error.message));`;
    chmodSync(join(app, ".."), 0);
    const ended = promisify(execFile)(process.execPath, ["--input-type=module", "-e", program, app], { cwd: root });
    expect((await ended.finally(() => chmodSync(join(app, ".."), 0o700))).stdout).toContain("may not enter");
  });

  it("fails if a module waits for ever", async () => {
    const app = file("app.mjs", "await new Promise(() => {}); export default () => {};");
    await expect(standalone(app)).rejects.toMatchObject({ stderr: expect.stringContaining("never ends") });
  });

  it("says where an application belongs that does not find Hotspare", async () => {
    const app = file("app.ts", 'import { newJob } from "hotspare"; export default () => newJob;');
    expect(await loadInNode([app])).toEqual([
      expect.stringContaining("below the folder in which Hotspare is installed"),
    ]);
  });

  it("finds its worker beside it", async () => {
    const path = file("app.mjs", 'export const worker = new URL("./w.mjs", import.meta.url); export default () => {};');
    expect((await loadApp(path, folder)).worker).toBe(join(folder, "w.mjs"));
  });

  it("finds a worker at a relative path, as CommonJS names it, in the release that it has loaded", async () => {
    file("release-1/app.cjs", 'module.exports = () => {}; module.exports.worker = "./jobs.cjs";');
    symlinkSync("release-1", join(folder, "current"));
    expect((await loadApp(join(folder, "current/app.cjs"), "/")).worker).toBe(join(folder, "release-1/jobs.cjs"));
  });

  it("keeps the worker of its release if a deployment moves the link while the application loads", async () => {
    const link = join(folder, "current");
    const moves = `const fs = require("node:fs"); fs.rmSync(${JSON.stringify(link)}); fs.symlinkSync("release-2", ${JSON.stringify(link)});`;
    file("release-1/app.cjs", `${moves} module.exports = () => {}; module.exports.worker = "./jobs.cjs";`);
    file("release-2/app.cjs", "");
    symlinkSync("release-1", link);
    expect((await loadApp(join(link, "app.cjs"), "/")).worker).toBe(join(folder, "release-1/jobs.cjs"));
  });

  it("names both absolute forms of a worker if it does not know the file of the application", () => {
    expect(() => checkApp("given to serve()", { default: () => undefined, worker: "./jobs.js" })).toThrow(
      /import\.meta\.url.*require\.resolve/,
    );
  });

  it("takes what a project of `npm init` holds: CommonJS, its compiled form, and TypeScript with import and export", async () => {
    file("package.json", '{ "name": "mine", "type": "commonjs" }');
    const schema = [{ id: "a", sql: "create table a (id)" }];
    const text = JSON.stringify(schema);
    file("table.ts", `export const schema: { id: string; sql: string }[] = ${text};`);
    const apps = [
      file("plain.js", `module.exports = async () => {};\nmodule.exports.schema = ${text};`),
      file("object.cjs", `const own = { default: () => {}, schema: ${text} };\nmodule.exports = own;`),
      file(
        "compiled.js",
        `Object.defineProperty(exports, "__esModule", { value: true });
exports.schema = ${text};\nexports.default = () => {};`,
      ),
      file(
        "app.ts",
        'import { schema } from "./table.ts";\nexport { schema };\nexport default (async () => {}) satisfies unknown;',
      ),
      file(
        "typed.ts",
        `import type { App } from "hotspare";\nconst app: App = () => {};\nmodule.exports = { default: app, schema: ${text} };`,
      ),
      file("module.js", `export const schema = ${text};\nexport default () => {};`),
    ];
    for (const path of apps) expect(await loadApp(path, folder)).toMatchObject({ name: path, schema });
    expect(await loadInNode(apps)).toEqual(apps.map(() => "loaded"));
  });

  it("takes both kinds of modules without a warning if package.json has no type", async () => {
    file("package.json", "{}");
    file("setup.js", 'const importData = () => require("node:fs");\nimportData();');
    const apps = [
      file("app.ts", "export default (app: unknown) => {};"),
      file("app.js", 'import "./setup.js";\nexport default () => {};'),
      file("plain.js", "module.exports = () => {};"),
    ];
    expect(await loadInNode(apps)).toEqual(apps.map(() => "loaded"));
  });

  it("says in which file and line a syntax error is", async () => {
    const broken = "const a = 1;\nconst b = ;\n";
    for (const name of ["bad.mjs", "bad.cjs", "bad.mts", "bad.cts"]) {
      const path = file(name, broken);
      const app = file(`imports-${name}.mjs`, `import "./${name}";\nexport default () => {};`);
      // The loader of the tests names a file from the folder of the project.
      await expect(loadApp(path, folder), name).rejects.toThrow(`${name}:2`);
      await expect(loadApp(app, folder), name).rejects.toThrow(`${name}:2`);
    }
  });

  it("says that a file mixes the two kinds of modules", async () => {
    const path = file("mixed.js", "export const schema = [];\nmodule.exports = () => {};\n");
    file("package.json", '{ "type": "commonjs" }');
    expect(await loadInNode([path])).toEqual([expect.stringMatching(/also has `module.exports`: use .*mixed.js:1/)]);
  });

  it("says in which file and line an application throws while it loads", async () => {
    const broken = "const a = {};\na.b.c();\n";
    for (const name of ["throws.mjs", "throws.cjs", "throws.mts"]) {
      const path = file(name, broken);
      const app = file(`imports-${name}.mjs`, `import "./${name}";\nexport default () => {};`);
      await expect(loadApp(path, folder), name).rejects.toThrow(`${path}:2`);
      await expect(loadApp(app, folder), name).rejects.toThrow(/Cannot read properties of undefined .*\.[cm][jt]s:2/);
    }
  });

  it("says in which lines an id stands twice, or an entry lacks its SQL", async () => {
    const app = (...entries: string[]) => `export default () => {};\nexport const schema = [\n${entries.join(",\n")}];`;
    const twice = file("twice.mjs", app('{ id: "a", sql: "x" }', '{ id: "b", sql: "y" }', '{ id: "a", sql: "z" }'));
    const empty = file("empty.mjs", app('{ id: "c", sql: "x" }', '{ id: "d", query: "y" }'));
    expect(await loadInNode([twice, empty])).toEqual([
      expect.stringContaining(`an earlier entry has (${twice}:3, ${twice}:5)`),
      expect.stringContaining(`has no sql (${empty}:4)`),
    ]);
  });

  it("names file and line in a folder with odd characters", async () => {
    const odd = "My Prój #1 (50%) a:b $x's";
    const paths = [
      ...["throws.mjs", "throws.cjs"].map((name) => file(join(odd, name), "const a = {};\na.b.c();\n")),
      file(join(odd, "inner.mjs"), "const a = {};\nfunction f() { a.b.c(); }\nf();"),
      file(join(odd, "bad.mts"), "const a = 1;\nconst b = ;\n"),
    ];
    expect(await loadInNode(paths)).toEqual(paths.map((path) => expect.stringContaining(`(${path}:2`) as string));
  });

  it("takes files that begin with a byte-order mark in a project of `npm init`, and counts their lines", async () => {
    file("package.json", '{ "type": "commonjs" }');
    const marked = "\uFEFFexport default () => {};\n";
    const good = [file("marked.ts", marked), file("marked.js", marked)];
    const broken = [file("broken.ts", `${marked}const b = ;\n`), file("broken.js", `${marked}const b = ;\n`)];
    expect(await loadInNode([...good, ...broken])).toEqual([
      ...good.map(() => "loaded"),
      ...broken.map((path) => expect.stringContaining(`${path}:2`) as string),
    ]);
  });

  it("gives up on a module that waits for something that never comes", async () => {
    const clock = new HandClock();
    const path = file("waits.mjs", "await new Promise(() => undefined); export default () => {};");
    const loaded = loadInTime(path, folder, clock).catch((error: unknown) => error);
    await clock.pass(30_000);
    expect(await loaded).toMatchObject({
      code: "HS_APP_INVALID",
      message: expect.stringMatching(/did not load within 30 s/),
    });
  });

  it.each([
    ["a package that is missing", 'import "not-there-yet"; export default () => {};'],
    ["a file that is cut", "export default () => {"],
  ])("lets a supervisor try again while a deployment copies it: %s", async (_, text) => {
    const path = file("app.mjs", text);
    const program = `import { loadInTime } from ${JSON.stringify(join(root, "host/runtime/load-app.ts"))};
      import { systemClock } from ${JSON.stringify(join(root, "shared/system-clock.ts"))};
      for (const hours of [0, 1]) {
        const clock = { ...systemClock, wallMs: () => Date.now() + hours * 3_600_000 };
        await loadInTime(${JSON.stringify(path)}, "/", clock).catch((error) => console.log(error.code, error.exit));
      }`;
    const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "-e", program]);
    expect(stdout).toBe("HS_APP_INVALID 69\nHS_APP_INVALID 78\n");
  });

  const wrong = [
    ["an absent file", null, /no such file\. Correct `app` in hotspare\.yaml/],
    ["one that throws as it is loaded", 'throw new Error("boom");', /boom/],
    ["one without a default export", "export const app = 1;", /no default export/],
    ["an empty file", "", /Export a Fastify plugin: export default/],
    ["one of Express", "export default Object.assign(() => {}, { listen() {}, handle() {} });", /Express.*`run`/],
    ["a default export that is no function", "export default {};", /no default export that is a function/],
    [
      "SQL without its entry",
      'export default () => {}; export const schema = ["create table a (b)"];',
      /entry 1 .* is the text "create table a \(b\)", but/,
    ],
    ["a list within the schema", "export default () => {}; export const schema = [[]];", /entry 1 .* is a list, but/],
    ["a schema that is no list", "export default () => {}; export const schema = {};", /schema is not an array/],
    [
      "a schema entry without id",
      'export default () => {}; export const schema = [{ sql: "x" }];',
      /entry 1 .* has no id/,
    ],
    [
      "a schema entry with a number as id",
      'export default () => {}; export const schema = [{ id: 2, sql: "x" }];',
      /entry 1 .* must be a text: write id: "2"/,
    ],
    ["a schema entry without sql", 'export default () => {}; export const schema = [{ id: "a" }];', /\(a\) has no sql/],
    ...[
      ['Buffer.from("x")', 'read the file with "utf8"'],
      ['Promise.resolve("x")', "has a promise as its sql"],
      ['["x", "y"]', "has a list as its sql"],
      ['() => "x"', "has a value of type function"],
      ['" "', "has an empty text"],
    ].map(([sql, reason = ""]): [string, string, RegExp] => [
      `a schema entry whose sql is ${sql}`,
      `export default () => {}; export const schema = [{ id: "a", sql: ${sql} }];`,
      new RegExp(reason),
    ]),
    [
      "two schema entries of one id",
      'export default () => {}; export const schema = [{ id: "a", sql: "x" }, { id: "a", sql: "y" }];',
      /entry 2 .* an earlier entry has/,
    ],
    [
      "a worker that is a function",
      "export default () => {}; export const worker = () => {};",
      /its worker is no path such as "\.\/jobs\.js", nor a URL/,
    ],
  ] as const;
  for (const [index, [name, text, reason]] of wrong.entries()) {
    it(`${name} is refused with the reason`, async () => {
      const path = text === null ? join(folder, "absent.mjs") : file(`wrong-${index}.mjs`, text);
      await expect(loadApp(path, folder)).rejects.toMatchObject({ code: "HS_APP_INVALID" });
      await expect(loadApp(path, folder)).rejects.toThrow(reason);
    });
  }

  it("a host under systemd says that it has another /tmp than its user", async () => {
    vi.stubEnv("INVOCATION_ID", "1");
    onTestFinished(() => void vi.unstubAllEnvs());
    await expect(loadApp("/tmp/no-such-shop/app.ts", "/")).rejects.toThrow("gives the host a /tmp of its own");
    await expect(loadApp("/srv/no-such-shop/app.ts", "/")).rejects.not.toThrow("/tmp");
  });

  it("a package that is not there is named", async () => {
    await expect(loadApp("no-such-package-here", folder)).rejects.toMatchObject({
      code: "HS_APP_INVALID",
      details: { app: "no-such-package-here" },
    });
  });
});

it("loads a plugin that calls `done`, and passes its error on", async () => {
  const path = file("done.mjs", "export default (app, options, done) => done(options.error);");
  const { register } = await loadApp(path, folder);
  await expect(register({} as never, {} as never)).resolves.toBeUndefined();
  await expect(register({} as never, { error: new Error("no") } as never)).rejects.toThrow("no");
});

it("refuses the module of the jobs in the place of the application", () => {
  const jobs = { default: runJobs({ mail: { run: () => undefined } }) };
  expect(() => checkApp("jobs.ts", jobs)).toThrow("it is the module of the jobs");
});
