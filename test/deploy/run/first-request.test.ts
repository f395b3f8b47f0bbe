import { expect, it } from "vitest";
import { firstRequest } from "../../../deploy/cli/run/first-request.ts";
import type { Config, PoolConfig, Route } from "../../../shared/config/settings/config.ts";

const URL = "http://127.0.0.1:8080";
const pool = (id: string, app: string, run: string | null, ...routes: readonly Route[]): PoolConfig =>
  ({ id, app, run, routes }) as unknown as PoolConfig;
const all = { host: null, path: "/" };
const ask = (...pools: readonly PoolConfig[]): string | null =>
  firstRequest({ pools } satisfies Pick<Config, "pools">, URL);

it("up proposes a request for a document of spaces, by their host name if another pool has the path", () => {
  expect(ask(pool("main", "spaces", null, all))).toContain(`curl -X PUT ${URL}/spaces/hello -H 'content-type`);
  expect(
    ask(pool("main", "/shop/app.ts", null, all), pool("notes", "spaces", null, { host: "notes.example", path: "/" })),
  ).toContain(`${URL}/spaces/hello -H 'host: notes.example'`);
});

it("up proposes no request that no pool answers", () => {
  expect(ask(pool("main", "/shop/app.ts", null, all))).toBeNull();
  expect(
    ask(pool("main", "/shop/app.ts", null, all), pool("notes", "spaces", null, { host: null, path: "/stock" })),
  ).toBeNull();
  expect(ask(pool("main", "spaces", "node server.js", { host: null, path: "/shop" }))).toBe(`curl ${URL}/shop`);
});
