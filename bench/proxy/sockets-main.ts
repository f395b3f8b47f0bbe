/**
 * Passes bytes between each client and a connection of its own to the upstream, and reads nothing: the least that a proxy on Node.js can
 * cost. `node sockets-main.ts <port> <host:port of the upstream>`.
 */
import { connect, createServer, type Socket } from "node:net";
import { parseAddress } from "../../shared/net/address.ts";

const [port = "", upstream = ""] = process.argv.slice(2);
const address = parseAddress(upstream)!;

function pass(from: Socket, to: Socket): void {
  from.on("data", (bytes: Buffer) => {
    if (!to.write(bytes)) from.pause();
  });
  to.on("drain", () => from.resume());
  from.on("error", () => to.destroy()).on("close", () => to.destroy());
}

createServer({ noDelay: true }, (client) => {
  const host = connect({ ...address, noDelay: true });
  pass(client, host);
  pass(host, client);
}).listen(Number(port), "127.0.0.1");
