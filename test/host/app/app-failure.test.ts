import websocket from "@fastify/websocket";
import Fastify from "fastify";
import { expect, it } from "vitest";
import { appFailure } from "../../../host/app/app-failure.ts";

it("the failure of a plugin at the start names its package", async () => {
  const app = Fastify().register(websocket, { errorHandler: "none" as never });
  const error = await app.ready().then(null, (thrown: unknown) => thrown);
  expect(appFailure("app.ts", error).message).toContain("(thrown by @fastify/websocket)");
});
