import { writeFileSync } from "node:fs";
import { join } from "node:path";
import websocket from "@fastify/websocket";
import Fastify from "fastify";
import { expect, it } from "vitest";
import { appFailure } from "../../../host/app/app-failure.ts";
import { noteApplicationFile } from "../../../shared/runtime/application-files.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";

const folder = temporaryFolder();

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

it.each([
  ['await app.register(import("@fastify/websocket"));', ", registered at FILE:1)"],
  ['import ws from "@fastify/websocket";\napp.register(wsRoutes);\napp.register(ws, {});', ", registered at FILE:3)"],
  ['const ws = require("@fastify/websocket");\napp.register(\n  ws,\n);', ", registered at FILE:2)"],
  ['import ws from "@fastify/websocket";\napp.register(ws);\nother.register(ws);', ")"],
])("the failure of a plugin names the line that registers it, if there is only one: %j", async (source, end) => {
  const file = join(folder, "app.js");
  writeFileSync(file, source);
  noteApplicationFile(file);
  const app = Fastify().register(websocket, { errorHandler: "none" as never });
  const error = await app.ready().then(null, (thrown: unknown) => thrown);
  expect(appFailure(file, error).message).toContain(`(thrown by @fastify/websocket${end.replace("FILE", file)}`);
});
