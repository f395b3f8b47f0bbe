import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { connect, createServer } from "node:tls";
import { expect, onTestFinished, test } from "vitest";
import { prepareOrders } from "../../../proxy/certificates/order-certificate.ts";
import { makePlaceholder } from "../../../proxy/certificates/placeholder.ts";

test("a proxy that has loaded the library for orders can show its placeholder, and still make a request", async () => {
  const { crypto } = await prepareOrders();
  const placeholder = await makePlaceholder();
  const server = createServer(placeholder, (socket) => socket.end()).listen(0, "127.0.0.1");
  onTestFinished(() => void server.close());
  await once(server, "listening");
  const client = connect({
    host: "127.0.0.1",
    port: (server.address() as AddressInfo).port,
    rejectUnauthorized: false,
  });
  await once(client, "secureConnect");
  expect([client.getPeerCertificate().subject, client.authorizationError]).toEqual([
    { CN: "This site has no certificate yet", O: "Hotspare" },
    "DEPTH_ZERO_SELF_SIGNED_CERT",
  ]);
  client.end();
  const shown = new X509Certificate(placeholder.cert);
  expect(shown.verify(shown.publicKey)).toBe(true);
  expect([shown.validFromDate.getUTCFullYear(), shown.validToDate.getUTCFullYear()]).toEqual([2020, 2049]);
  const [, request] = await crypto.createCsr({ altNames: ["www.example.org"] }, await crypto.createPrivateEcdsaKey());
  expect(crypto.readCsrDomains(request).altNames).toEqual(["www.example.org"]);
});
