/** Transfers that take hours, and stalled ones, with a manual clock. */
import { connect, type Socket } from "node:net";
import { afterEach, beforeEach, expect, it } from "vitest";
import { AppListener } from "../../../../host/app/http/app-listener.ts";
import { AppServer } from "../../../../host/app/app-server.ts";
import { systemSockets } from "../../../../shared/net/sockets.ts";
import { until } from "../../../until.ts";
import { HandClock } from "../../replica/hand-clock.ts";
import { FakePoolAccess, silent } from "./fake-pool-access.ts";
import type { Address } from "../../../../shared/net/address.ts";

const MINUTE_MS = 60_000;
const KIB = 1024;

let clock: HandClock;
let listener: AppListener;
let address: Address;
let received: number;
let answer: () => void;
let client: Socket;
let text: string;

beforeEach(async () => {
  clock = new HandClock();
  received = 0;
  text = "";
  const server = await AppServer.create({
    access: new FakePoolAccess(),
    app: {
      name: "test",
      schema: [],
      register: (app) => {
        app.addContentTypeParser("*", (_request, _body, done) => done(null));
        app.put("/count", async ({ raw }) => {
          for await (const chunk of raw) received += (chunk as Buffer).length;
          return { received };
        });
        app.get("/large", () => Buffer.alloc(50_000 * KIB));
        app.get("/late", () => new Promise((resolve) => (answer = () => resolve("late"))));
      },
    },
    clock,
    log: silent,
  });
  listener = new AppListener({ servers: [server], clock, sockets: systemSockets, log: silent });
  address = await listener.listen({ host: "127.0.0.1", port: 0 });
  client = connect(address);
  client
    .on("data", (chunk: Buffer) => (text += chunk.subarray(0, 1000).toString("latin1")))
    .on("error", () => undefined);
});
afterEach(async () => {
  client.destroy();
  await listener.close(0);
});

const head = (line: string, more = ""): string => `${line} HTTP/1.1\r\nHost: x\r\n${more}\r\n`;

it("the listener receives a body for hours as long as it makes progress", async () => {
  const [pieces, piece] = [30, 300 * KIB];
  client.write(head("PUT /count", `Content-Length: ${pieces * piece}\r\n`));
  for (let sent = 1; sent <= pieces; sent++) {
    client.write(Buffer.alloc(piece));
    await until(() => received === sent * piece);
    await clock.pass(5 * MINUTE_MS);
  }
  await until(() => text.endsWith(`{"received":${pieces * piece}}`));
});

it("the listener ends an almost idle upload with status 408", async () => {
  client.write(head("PUT /count", "Content-Length: 1000000\r\n"));
  for (let minute = 1; minute <= 5; minute++) {
    client.write(Buffer.alloc(KIB));
    await until(() => received === minute * KIB);
    await clock.pass(MINUTE_MS);
  }
  expect(text).toBe("");
  await clock.pass(2 * MINUTE_MS);
  await until(() => client.closed);
  expect(text).toMatch(/^HTTP\/1\.1 408 /);
});

it("the listener ends an answer that the client does not read, but waits for a late answer", async () => {
  client.write(head("GET /late"));
  await until(() => answer !== undefined);
  await clock.pass(60 * MINUTE_MS);
  answer();
  await until(() => text.endsWith("late"));
  client.pause();
  client.write(head("GET /large"));
  await until(async () => {
    await clock.pass(MINUTE_MS);
    return (await connections()) === 0;
  });
});

const connections = (): Promise<number> =>
  new Promise((resolve) => listener.router.http.getConnections((_, count) => resolve(count)));
