import websocket from "@fastify/websocket";
import Fastify from "fastify";
import { expect, it } from "vitest";
import { appFailure } from "../../../host/app/app-failure.ts";

it("the failure of a plugin at the start names its package", async () => {
  const app = Fastify().register(websocket, { errorHandler: "none" as never });
  const error = await app.ready().then(null, (thrown: unknown) => thrown);
  expect(appFailure("app.ts", error).message).toContain("(thrown by @fastify/websocket)");
});

it("names a plugin that never calls done()", async () => {
  const app = Fastify({ pluginTimeout: 20 }).register(function routes(_app, _options, _done) {});
  const error = await app.ready().then(undefined, (thrown: unknown) => thrown);
  expect(appFailure("app.ts", error).message).toContain("the plugin routes, or one that it registers, did not end");
});
