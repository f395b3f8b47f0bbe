/** Routes of WebSockets whose handshake never ends, and some whose handshake does. */
import websocket from "@fastify/websocket";
import { WebSocketServer } from "ws";
import type { App } from "../../../../host/app/app.ts";

export const schema = [];

// oxlint-disable-next-line import/no-default-export -- an application is the default export of its module
export default (async (app) => {
  void app.register(websocket);
  app.get("/early", { websocket: true }, (socket) => void socket);
  app.get("/listening", { websocket: true }, (socket) => void socket.on("message", () => undefined));
  const own = new WebSocketServer({ noServer: true });
  app.get("/by-hand", ({ raw }) => own.handleUpgrade(raw, raw.socket, Buffer.alloc(0), () => undefined));
  await app.after();
  app.post("/first", () => "");
  app.get("/quiet", { websocket: true }, () => undefined);
  app.get("/hook", { websocket: true, preHandler: (_request, _reply, _done) => undefined }, () => undefined);
}) satisfies App;
