import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { connect } from "node:tls";
import { expect, onTestFinished, test } from "vitest";
import { tlsReasonOf } from "../../../shared/net/tls-failure.ts";

test("a node that has not switched TLS on yet is named so, without the codes of OpenSSL", async () => {
  const server = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const socket = connect({ host: "127.0.0.1", port: (server.address() as AddressInfo).port });
  socket.write("GET / HTTP/1.1\r\n\r\n");
  const [error] = (await once(socket, "error")) as [Error];
  expect(tlsReasonOf(error)).toMatch(/^it answers without TLS, perhaps with an earlier configuration \([a-z ]+\)$/);
});
