import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { watchFiles } from "../../../../deploy/cli/run/watch/watched-files.ts";
import { systemClock } from "../../../../shared/system-clock.ts";
import { configOf, EXAMPLE, temporaryFolder } from "../../../shared/config/example-config.ts";
import { until } from "../../../until.ts";

const root = temporaryFolder();

it.each([
  ["deleted", (folder: string) => rmSync(folder, { recursive: true })],
  ["renamed", (folder: string) => renameSync(folder, `${folder}.old`)],
])("changes are noticed after a build has %s the folder, and made it anew", async (name, remove) => {
  const [folder, file] = [join(root, name), join(root, "hotspare.yaml")];
  mkdirSync(folder);
  writeFileSync(file, "");
  const config = configOf(EXAMPLE);
  const pools = config.pools.map((pool) => ({ ...pool, app: join(folder, "app.ts") }));
  const seen: string[] = [];
  onTestFinished(await watchFiles({ ...config, file, pools }, (path) => void seen.push(path), systemClock));
  // The clock of a file system stands still for milliseconds.
  await new Promise((resolve) => setTimeout(resolve, 20));
  remove(folder);
  mkdirSync(folder);
  await until(() => seen.includes(folder));
  writeFileSync(join(folder, "app.ts"), "");
  await until(() => seen.includes(join(folder, "app.ts")));
  expect(seen[0]).toBe(folder);
});

it("a server that builds the same code again is not started anew, but after a deletion it is", async () => {
  const folder = join(root, "server");
  const [file, built, source] = [join(root, "hotspare.yaml"), join(folder, "built.js"), join(folder, "source.ts")];
  mkdirSync(folder);
  const config = configOf(EXAMPLE);
  const pools = config.pools.map((pool) => ({ ...pool, run: `cd ${folder} && npm start` }));
  const seen: string[] = [];
  onTestFinished(await watchFiles({ ...config, file, pools }, (path) => void seen.push(path), systemClock));
  for (const text of ["one", "two", "three"]) {
    const before = seen.filter((path) => path === source).length;
    writeFileSync(built, `the same, built at ${Date.now()} or ${new Date().toISOString()}`);
    writeFileSync(source, text);
    await until(() => seen.filter((path) => path === source).length > before);
  }
  expect(seen.filter((path) => path === built)).toHaveLength(1);
  seen.length = 0;
  rmSync(source);
  await until(() => seen.includes(source));
});

it("a server starts anew for JSON that it requires, and not for other JSON", async () => {
  const folder = mkdtempSync(join(root, "required-"));
  const files = { "server.js": 'require("./config.json"); save("./state.json");', "config.json": "1" };
  for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
  const config = configOf(EXAMPLE);
  const pools = config.pools.map((pool) => ({ ...pool, run: `cd ${folder} && npm start` }));
  const [file, seen] = [join(root, "hotspare.yaml"), new Set<string>()];
  onTestFinished(await watchFiles({ ...config, file, pools }, (path) => void seen.add(path), systemClock));
  for (const name of ["state.json", "config.json"]) writeFileSync(join(folder, name), "2");
  await until(() => seen.size > 0);
  expect([...seen]).toEqual([join(folder, "config.json")]);
});

it.each([".env", "package-lock.json"])("a server starts anew for its %s", async (name) => {
  const folder = mkdtempSync(join(root, "beside-"));
  writeFileSync(join(folder, name), "0");
  const config = configOf(EXAMPLE);
  const pools = config.pools.map((pool) => ({ ...pool, run: `cd ${folder} && npm start` }));
  const [file, seen] = [join(root, "hotspare.yaml"), new Set<string>()];
  onTestFinished(await watchFiles({ ...config, file, pools }, (path) => void seen.add(path), systemClock));
  // The first look at the file may come after the first write.
  let version = 0;
  await until(() => (writeFileSync(join(folder, name), String((version += 1))), seen.size > 0));
  expect([...seen]).toEqual([join(folder, name)]);
});

it.each([
  "shop/prices.json",
  "shop/settings.json",
  "common/tax.ts",
  "common/rates.json",
  "shop/index.html",
  "shop/en.json",
  ".env",
  "package-lock.json",
])("%s counts because the application loads it, and no file that it only writes", async (name) => {
  const top = mkdtempSync(join(root, "imports-"));
  const files = {
    "hotspare.yaml": "",
    "shop/app.ts": `import "../common/tax.ts"; import "./prices.json"; require("./settings"); readFileSync(join(here, "..", "shop/index.html")); readFile("en.json"); readFile("report.json"); save(new URL("./report.json", url), "./report.html");`,
    "common/tax.ts": 'import rates from "./rates.json" with { type: "json" };',
    "shop/report.json": "",
    [name]: "",
  };
  for (const folder of ["shop", "common"]) mkdirSync(join(top, folder));
  for (const [path, text] of Object.entries(files)) writeFileSync(join(top, path), text);
  const config = configOf(EXAMPLE);
  const pools = config.pools.map((pool) => ({ ...pool, app: join(top, "shop/app.ts") }));
  const seen: string[] = [];
  const file = join(top, "hotspare.yaml");
  onTestFinished(await watchFiles({ ...config, file, pools }, (path) => void seen.push(path), systemClock));
  for (const report of ["report.json", "report.html"]) writeFileSync(join(top, "shop", report), "{}");
  writeFileSync(join(top, name), "{}");
  await until(() => seen.length > 0);
  expect(new Set(seen)).toEqual(new Set([join(top, name)]));
});

it.each([".env", "package-lock.json"])("%s counts although it is made after the start", async (name) => {
  const top = mkdtempSync(join(root, "later-"));
  const config = configOf(EXAMPLE);
  const pools = config.pools.map((pool) => ({ ...pool, app: join(top, "app.ts") }));
  const seen: string[] = [];
  const file = join(root, "hotspare.yaml");
  onTestFinished(await watchFiles({ ...config, file, pools }, (path) => void seen.push(path), systemClock));
  // Node.js takes its first look in the background.
  await until(() => (writeFileSync(join(top, name), "one"), seen.length > 0), { everyMs: 50 });
  expect(new Set(seen)).toEqual(new Set([join(top, name)]));
});

it("installed packages do not count as code under another name of their folder", async () => {
  const folder = mkdtempSync(join(root, "renamed-"));
  const [app, packages] = [join(folder, "app.ts"), join(folder, "node_modules.old")];
  mkdirSync(packages);
  for (const name of [".package-lock.json", "index.js"]) writeFileSync(join(packages, name), "");
  const config = configOf(EXAMPLE);
  const pools = config.pools.map((pool) => ({ ...pool, app }));
  const [file, seen] = [join(root, "hotspare.yaml"), new Set<string>()];
  onTestFinished(await watchFiles({ ...config, file, pools }, (path) => void seen.add(path), systemClock));
  for (const path of [join(packages, "index.js"), app]) writeFileSync(path, "1");
  await until(() => seen.has(app));
  expect([...seen]).toEqual([app]);
});
