import { mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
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

it("a JSON file counts if the application imports it, and not if it only writes it", async () => {
  const [folder, file] = [join(root, "with-json"), join(root, "hotspare.yaml")];
  const [app, prices, report] = [join(folder, "app.ts"), join(folder, "prices.json"), join(folder, "report.json")];
  mkdirSync(folder);
  writeFileSync(app, 'import prices from "./prices.json" with { type: "json" };\nsave("./report.json");');
  const config = configOf(EXAMPLE);
  const pools = config.pools.map((pool) => ({ ...pool, app }));
  const seen: string[] = [];
  onTestFinished(await watchFiles({ ...config, file, pools }, (path) => void seen.push(path), systemClock));
  writeFileSync(report, "{}");
  await until(() => {
    writeFileSync(prices, "{}");
    return seen.length > 1;
  });
  expect(new Set(seen)).toEqual(new Set([prices]));
});
