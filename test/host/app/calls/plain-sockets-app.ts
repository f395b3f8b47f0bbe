/** An application that uses the package `ws` by itself, with the slips of its first examples. */
import type { AddressInfo } from "node:net";
import type { FastifyInstance } from "fastify";
import { WebSocketServer } from "ws";

// oxlint-disable-next-line import/no-default-export -- an application is the default export of its module
export default function plainSockets(app: FastifyInstance): void {
  app.post("/first", () => "ok");
  new WebSocketServer({ server: app.server }).on("connection", (socket, { url }) => {
    const answer = (bytes: Buffer): void => socket.send(String(JSON.parse(String(bytes))));
    socket.on("message", url === "/async" ? async (bytes: Buffer) => answer(await Promise.resolve(bytes)) : answer);
    if (url === "/greeting") socket.send(String(JSON.parse(url)));
  });
  app.post("/own-port", (request) => {
    const { port } = request.socket.address() as AddressInfo;
    return new WebSocketServer({ port, host: "127.0.0.1" }).path ?? "";
  });
}
