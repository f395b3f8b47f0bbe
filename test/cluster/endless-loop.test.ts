import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";

const APP = join(import.meta.dirname, "looping-app.ts");
const MAIN = `{ id: main, app: ${APP} }`;
const OTHER = "{ id: other, routes: [{ path: /spaces }] }";

it.each([
  ["the main thread", "/handler", 8, [MAIN]],
  ["the main thread", "/write", 10, [MAIN]],
  ["an executor", "/handler", 8, [MAIN, OTHER]],
])("the log names request and line of an endless loop in %s: %s", async (_, path, line, pools) => {
  const nodes = await Nodes.make({ hosts: 1, proxies: 1, extra: `health: { hang: 2s }\npools: [${pools.join(", ")}]` });
  const left = new AbortController();
  onTestFinished(async () => {
    left.abort();
    await nodes.signal("host-a", "SIGKILL");
    await nodes.end();
  });
  nodes.startAll();
  await until(
    async () => (await nodes.status().catch(() => null))?.pools.every(({ state }) => state === "serving") === true,
  );
  fetch(`${nodes.url()}${path}`, { method: "POST", signal: left.signal }).catch(() => undefined);
  const told = (): string | undefined => /^.*keeps its thread busy.*$/m.exec(nodes.log("host-a"))?.[0];
  await until(() => told() !== undefined);
  expect(JSON.parse(told() ?? "")).toMatchObject({
    request: `POST ${path}`,
    place: expect.stringContaining(`${APP}:${line}:`),
  });
});

it.each([
  ["the main thread", []],
  ["an executor", [OTHER]],
])("the log names the line of an endless loop while %s loads the application", async (_, others) => {
  const module = join(import.meta.dirname, "looping-module.ts");
  const pools = [`{ id: main, app: ${module} }`, ...others].join(", ");
  const nodes = await Nodes.make({ hosts: 1, proxies: 1, extra: `health: { hang: 2s }\npools: [${pools}]` });
  onTestFinished(async () => {
    await nodes.signal("host-a", "SIGKILL");
    await nodes.end();
  });
  nodes.startAll();
  await until(() => nodes.log("host-a").includes("keeps its thread busy"));
  expect(nodes.log("host-a")).toContain(`"place":"${module}:2:`);
});
