/** An application whose libraries call back. Each client can make these callbacks fail, at one host after the other. */
import { once } from "node:events";
import { connect, createServer, type AddressInfo } from "node:net";
import { Transform } from "node:stream";
import { createTransport } from "nodemailer";
import { Server } from "socket.io";
import type { App } from "../../../../host/app/app.ts";

// oxlint-disable-next-line import/no-default-export -- an application is the default export of its module
export default (async (app) => {
  const rude = createServer((socket) => socket.on("error", () => undefined).end("554 go away\r\n"));
  const breaking = createServer((socket) => socket.once("data", () => socket.resetAndDestroy()));
  await Promise.all([rude, breaking].map((server) => once(server.listen(0, "127.0.0.1").unref(), "listening")));
  const at = (server: typeof rude) => ({ host: "127.0.0.1", port: (server.address() as AddressInfo).port });
  const mailer = createTransport(at(rude));
  const mail = { from: "a@example.org", to: "b@example.org" };
  const parser = (): Transform => new Transform({ transform: (_row, _encoding, done) => done(new Error("ragged")) });

  app.addContentTypeParser("text/csv", (_request, _body, done) => done(null));
  app.post("/first", () => "ok");
  app.post("/unheard-parser", (request) => void request.raw.pipe(parser()).resume());
  app.post("/ignored-error", (_, reply) => mailer.sendMail(mail, (_error, info) => reply.send(info.messageId)));
  app.post("/thrown-error", (_, reply) => {
    mailer.sendMail(mail, (error) => {
      if (error) throw error;
      void reply.send("sent");
    });
  });
  app.post("/thrown-in-listener", (request) => {
    request.raw.on("data", () => {
      throw new Error("too large");
    });
  });
  app.post("/reset", () => void connect(at(breaking)).resume().write("hello"));
  new Server(app.server).on("connection", (socket) => socket.on("say", (text, done) => done(JSON.parse(text))));
}) satisfies App;
