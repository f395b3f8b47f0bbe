/** The file of the manual's hooks is gone when the thread of its pool can call no hook any more. */
import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";

const EXTRA = `health: { hang: 4s }
pools:
  - { id: main, app: ./app.mjs, preferred: [host-a] }
  - { id: other, routes: [{ path: /other }] }
hooks:
  - { on: primary, command: [sh, -c, 'touch serves-$HOTSPARE_HOST'], pools: [main] }
  - { on: fenced, command: [sh, -c, 'rm -f serves-$HOTSPARE_HOST'], pools: [main] }
`;

/** Its thread stands still while the file `hang` exists. */
const appIn = (folder: string): string => `
import { existsSync } from "node:fs";
export default (app) => {
  app.get("/crash", async () => void setTimeout(() => { throw new Error("a mistake"); }, 50));
  app.get("/hang", async () => void setTimeout(() => { while (existsSync(${JSON.stringify(join(folder, "hang"))})); }, 50));
};`;

let nodes: Nodes;
const fileOf = (name: string): string => join(nodes.folder, name);
const serving = (): string => ["host-a", "host-b"].filter((host) => existsSync(fileOf(`serves-${host}`))).join();

beforeEach(async () => {
  nodes = await Nodes.make({ hosts: 2, proxies: 1, extra: EXTRA });
  writeFileSync(fileOf("app.mjs"), appIn(nodes.folder));
  nodes.startAll();
  const primary = await nodes.served();
  // Before that the first host itself is a standby, and the other one may not have loaded the application.
  await until(async () => (await nodes.status()).pools[0]?.standbys.length === 1);
  await until(() => serving() === primary);
});
afterEach(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));

test("a host calls fenced for a pool whose thread has crashed, and that it cannot open again", async () => {
  const before = serving();
  writeFileSync(fileOf("app.mjs"), "a syntax error(");
  expect((await fetch(`${nodes.url()}/crash`)).status).toBe(200);
  await until(() => serving() === (before === "host-a" ? "host-b" : "host-a"));
});

test("a host calls fenced while the thread of a pool hangs, and primary if it still serves afterwards", async () => {
  const before = serving();
  await nodes.command("maintenance", "on", "--reason", "nobody takes over");
  writeFileSync(fileOf("hang"), "");
  expect((await fetch(`${nodes.url()}/hang`)).status).toBe(200);
  await until(() => serving() === "");
  rmSync(fileOf("hang"));
  await until(() => serving() === before);
  expect(nodes.log(before)).not.toContain("hangs and is ended");
});
