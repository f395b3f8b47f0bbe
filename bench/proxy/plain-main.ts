/**
 * The plainest HTTP proxy on Node.js: finds the end of each head and its `Content-Length`, adds one header, and keeps its
 * connections to the upstream. It checks nothing, limits nothing, times nothing and repeats nothing. What it costs, any HTTP
 * proxy in JavaScript costs. `node plain-main.ts <port> <host:port of the upstream> [<certificate> <key>]`: with a certificate
 * its clients speak HTTP/2, and the module of Node.js reads and writes that.
 */
import { readFileSync } from "node:fs";
import { createSecureServer, type IncomingHttpHeaders, type ServerHttp2Stream } from "node:http2";
import { connect, createServer, type Socket } from "node:net";
import { parseAddress } from "../../shared/net/address.ts";

const [port = "", upstream = "", certificate, key] = process.argv.slice(2);
const address = parseAddress(upstream)!;
const LINE = "Via: 1.1 plain";
const idle: Upstream[] = [];

interface Upstream {
  readonly socket: Socket;
  answered: (response: string) => void;
}

/** Calls `onMessage` with each whole message, and a further header in it. */
function readMessages(socket: Socket, onMessage: (text: string) => void): void {
  let text = "";
  socket.on("data", (bytes: Buffer) => {
    text += bytes.toString("latin1");
    const endOfHead = text.indexOf("\r\n\r\n");
    if (endOfHead < 0) return;
    const at = text.search(/\ncontent-length:/i);
    const length = at < 0 || at > endOfHead ? 0 : Number.parseInt(text.slice(at + "\ncontent-length:".length), 10);
    if (text.length < endOfHead + 4 + length) return;
    const message = `${text.slice(0, endOfHead)}\r\n${LINE}${text.slice(endOfHead)}`;
    text = "";
    onMessage(message);
  });
}

function take(): Upstream {
  const kept = idle.pop();
  if (kept !== undefined) return kept;
  const opened: Upstream = { socket: connect({ ...address, noDelay: true }), answered: () => undefined };
  readMessages(opened.socket, (response) => {
    opened.answered(response);
    idle.push(opened);
  });
  opened.socket.on("error", () => opened.socket.destroy());
  // The upstream closes connections that rest for long.
  opened.socket.on("close", () => idle.includes(opened) && idle.splice(idle.indexOf(opened), 1));
  return opened;
}

function ask(request: string, answered: Upstream["answered"]): void {
  const taken = take();
  taken.answered = answered;
  taken.socket.write(request, "latin1");
}

function serveStream(stream: ServerHttp2Stream, headers: IncomingHttpHeaders): void {
  let request = `${headers[":method"]} ${headers[":path"]} HTTP/1.1\r\nhost: ${headers[":authority"]}\r\n${LINE}\r\n`;
  for (const name in headers) if (!name.startsWith(":")) request += `${name}: ${String(headers[name])}\r\n`;
  ask(`${request}\r\n`, (response) => {
    if (stream.destroyed) return;
    const endOfHead = response.indexOf("\r\n\r\n");
    const [status = "", ...lines] = response.slice(0, endOfHead).split("\r\n");
    const answer: Record<string, string> = { ":status": status.split(" ")[1] ?? "" };
    for (const line of lines) {
      const colon = line.indexOf(":");
      const name = line.slice(0, colon).toLowerCase();
      if (name !== "connection") answer[name] = line.slice(colon + 2);
    }
    stream.respond(answer);
    stream.end(response.slice(endOfHead + 4), "latin1");
  });
  stream.on("error", () => stream.destroy());
}

const server =
  certificate === undefined || key === undefined
    ? createServer({ noDelay: true }, (client) => {
        readMessages(client, (request) => ask(request, (response) => client.write(response, "latin1")));
        client.on("error", () => client.destroy());
      })
    : createSecureServer({ cert: readFileSync(certificate), key: readFileSync(key) }).on("stream", serveStream);
server.listen(Number(port), "127.0.0.1");
