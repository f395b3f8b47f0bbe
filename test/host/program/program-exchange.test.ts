/** A server answers before it has read a long body, as when a session has expired. */
import { once } from "node:events";
import { Agent, createServer, request, type IncomingMessage, type Server } from "node:http";
import { createServer as createRawServer, type AddressInfo, type Server as RawServer } from "node:net";
import { text } from "node:stream/consumers";
import { expect, onTestFinished, test } from "vitest";
import { answerHeaders, bodyOf, forward, passOn, receivedBody } from "../../../host/program/program-exchange.ts";
import { until } from "../../until.ts";

const REFUSAL = "HTTP/1.1 401 Unauthorized\r\ncontent-length: 6\r\n\r\nlog in";

async function portOf(server: Server | RawServer): Promise<number> {
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close());
  return (server.address() as AddressInfo).port;
}

const rawServer = (then: "destroy" | "pause"): RawServer =>
  createRawServer((socket) => {
    onTestFinished(() => void socket.destroy());
    socket.on("error", () => undefined).once("data", () => socket.pause().write(REFUSAL, () => socket[then]()));
  });

test.each([
  ["is one of Node.js", () => createServer((_, response) => response.writeHead(401).end("log in"))],
  ["resets the connection", () => rawServer("destroy")],
  ["stops reading", () => rawServer("pause")],
])(
  "the client gets the answer of a server that %s, and the proxy's connection serves the next one",
  async (_, server) => {
    const to = { port: await portOf(server()), agent: new Agent() };
    const host = createServer((raw, response) => {
      void receivedBody(raw)
        .then(async (body) => await text(await forward({ raw, body }, to)))
        .catch(String)
        .then((answer) => response.end(answer));
    });
    const proxy = { port: await portOf(host), host: "127.0.0.1", agent: new Agent({ keepAlive: true, maxSockets: 1 }) };
    onTestFinished(() => proxy.agent.destroy());
    for (const bytes of [3e6, 1, 2e7, 1, 1e6, 1]) {
      const sent = request({ ...proxy, method: "POST" }).end(Buffer.alloc(bytes));
      const [[response]] = await Promise.all([once(sent, "response"), once(sent, "finish")]);
      expect(await text(response as IncomingMessage)).toBe("log in");
    }
  },
);

test.each([
  ["http://shop.example.org:43199/sub/?a=1", "/sub/?a=1"],
  ["http://127.0.0.1:43199/", "/"],
  ["https://pay.example.org:8443/sub/", "https://pay.example.org:8443/sub/"],
  ["http://shop.example.org:43199//other.example.org/", "http://shop.example.org:43199//other.example.org/"],
  ["/sub/", "/sub/"],
])("a redirect of a server on port 43199 to %s leads to %s", (location, expected) => {
  expect(answerHeaders({ location }, 43_199)).toEqual({ location: expected });
});

test("a long download leaves no listeners at its response, of which Node.js would warn", async () => {
  const to = { port: await portOf(createServer((_, response) => response.end(Buffer.alloc(2e7)))), agent: new Agent() };
  const counts = new Set<number>();
  const host = createServer((raw, response) => {
    const published = async (): Promise<void> => void counts.add(response.listenerCount("close"));
    void receivedBody(raw).then(async (body) => await passOn(await forward({ raw, body }, to), response, published));
  });
  const answer = await fetch(`http://127.0.0.1:${await portOf(host)}/`);
  expect([(await answer.bytes()).length, counts.size]).toEqual([2e7, 1]);
});

test("a response that has arrived in several pieces is passed on whole", async () => {
  const pieces = "HTTP/1.1 200 OK\r\ntransfer-encoding: chunked\r\n\r\n3\r\none\r\n3\r\ntwo\r\n0\r\n\r\n";
  const port = await portOf(createRawServer((socket) => socket.once("data", () => socket.end(pieces))));
  const [response] = (await once(request({ host: "127.0.0.1", port }).end(), "response")) as [IncomingMessage];
  await until(() => response.complete);
  expect(String(bodyOf(response))).toBe("onetwo");
});
