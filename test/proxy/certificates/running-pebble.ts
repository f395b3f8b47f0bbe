/**
 * A real authority on this machine, the test server of Let's Encrypt, and the names that it looks up. It resolves nothing
 * else and asks nobody else, so no test reaches a public authority or a foreign name.
 */
import { spawn, spawnSync } from "node:child_process";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import type { IncomingMessage, ServerResponse } from "node:http";
import { createServer, request } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Authority } from "../../certificates.ts";
import { freePorts } from "../../cluster/free-ports.ts";
import { until } from "../../until.ts";

const PROGRAM = "pebble";
const HERE = "127.0.0.1";

export interface PebbleOptions {
  /** Where it looks for the answers to its challenges, at every address. */
  readonly httpPort: number;
  /** How long its certificates last. Default: 90 days. */
  readonly lifeSeconds?: number;
  /** Names that it refuses. */
  readonly refuses?: readonly string[];
  /** Called before each request reaches it, and before each answer leaves. If the first rejects, the connection breaks. */
  readonly onStep?: (step: string) => Promise<void>;
}

export interface RunningPebble {
  readonly directory: string;
  /** File with the CA of its own server. */
  readonly ca: string;
  /** The addresses of each name; a name without one does not exist. */
  readonly names: Map<string, readonly string[]>;
  /** Returns the CA that signs its certificates. */
  readonly root: () => Promise<string>;
  /** Returns what it has logged. */
  readonly log: () => string;
  readonly stop: () => Promise<void>;
}

/** @throws in CI, which installs it, if it is missing. */
export function isPebbleInstalled(): boolean {
  const isInstalled = spawnSync(PROGRAM, ["-version"]).error === undefined;
  if (!isInstalled && process.env["CI"] !== undefined) throw new Error(`${PROGRAM} is not installed`);
  if (!isInstalled) process.stderr.write(`skipped: ${PROGRAM} is not installed\n`);
  return isInstalled;
}

export async function startPebble({
  httpPort,
  lifeSeconds = 90 * 86_400,
  refuses = [],
  onStep = () => Promise.resolve(),
}: PebbleOptions): Promise<RunningPebble> {
  const folder = mkdtempSync(join(tmpdir(), "hotspare-pebble-"));
  const server = new Authority("server of the authority");
  const { cert, key, ca } = server.issue("pebble");
  const [port = 0, management = 0, tlsPort = 0, entry = 0] = await freePorts(4);
  const names = new Map<string, readonly string[]>();
  const dns = await answerNames(names);
  const file = join(folder, "pebble.json");
  const pebble = {
    listenAddress: `${HERE}:${port}`,
    managementListenAddress: `${HERE}:${management}`,
    certificate: cert,
    privateKey: key,
    httpPort,
    tlsPort,
    ocspResponderURL: "",
    externalAccountBindingRequired: false,
    domainBlocklist: refuses,
    certificateValidityPeriod: lifeSeconds,
  };
  writeFileSync(file, JSON.stringify({ pebble }));
  const logFile = join(folder, "log");
  const output = openSync(logFile, "a");
  const child = spawn(PROGRAM, ["-config", file, "-dnsserver", `${HERE}:${dns.port}`], {
    stdio: ["ignore", output, output],
    env: { ...process.env, PEBBLE_VA_NOSLEEP: "1" },
  });
  closeSync(output);
  await until(async () => (await read(`https://${HERE}:${port}/dir`, ca)) !== null, { everyMs: 50 });
  const gate = createServer({ cert: readFileSync(cert), key: readFileSync(key) }, (asked, answer) => {
    pass({ asked, answer, port, ca, onStep }).catch(() => answer.destroy());
  });
  gate.listen(entry, HERE);
  await once(gate, "listening");
  return {
    directory: `https://${HERE}:${entry}/dir`,
    ca,
    names,
    root: async () => (await read(`https://${HERE}:${management}/roots/0`, ca)) ?? "",
    log: () => readFileSync(logFile, "utf8"),
    stop: async () => {
      gate.closeAllConnections();
      gate.close();
      if (child.exitCode === null) {
        child.kill();
        await once(child, "exit");
      }
      dns.stop();
      server.remove();
      rmSync(folder, { recursive: true });
    },
  };
}

interface Passed {
  readonly asked: IncomingMessage;
  readonly answer: ServerResponse;
  readonly port: number;
  readonly ca: string;
  readonly onStep: (step: string) => Promise<void>;
}

/** The authority names itself by the `Host` of a request, so all requests come this way. */
async function pass({ asked, answer, port, ca, onStep }: Passed): Promise<void> {
  const { method = "GET", url = "/", headers } = asked;
  const body = Buffer.concat((await asked.toArray()) as Buffer[]);
  const step = `${method} ${url.replace(/(?<=^\/[\w-]+)\/.*$/, "")}`;
  await onStep(`${step} arrives`);
  const onward = request({ host: HERE, port, method, path: url, headers, ca: readFileSync(ca), agent: false });
  onward.on("error", () => answer.destroy());
  onward.on("response", (given) => {
    void given.toArray().then(async (pieces) => {
      await onStep(`${step} is answered`);
      answer.writeHead(given.statusCode ?? 500, given.headers);
      answer.end(Buffer.concat(pieces as Buffer[]));
    });
  });
  onward.end(body);
}

/** Returns `null` while nobody answers. */
function read(url: string, ca: string): Promise<string | null> {
  return new Promise((resolve) => {
    const asked = request(url, { ca: readFileSync(ca), agent: false }, (answer) => {
      let text = "";
      answer.on("data", (chunk) => (text += String(chunk)));
      answer.on("end", () => resolve(text));
    });
    asked.on("error", () => resolve(null));
    asked.end();
  });
}

const HEADER_BYTES = 12;
const [IPV4, IN] = [1, 1];

/** A name server that knows these names alone (RFC 1035). */
async function answerNames(
  names: ReadonlyMap<string, readonly string[]>,
): Promise<{ readonly port: number; readonly stop: () => void }> {
  const socket = createSocket("udp4");
  socket.on("message", (query, from) => {
    const labels: string[] = [];
    let at = HEADER_BYTES;
    for (let length = query[at] ?? 0; length > 0; length = query[at] ?? 0) {
      labels.push(query.toString("latin1", at + 1, at + 1 + length));
      at += 1 + length;
    }
    const question = query.subarray(HEADER_BYTES, at + 5);
    const found = names.get(labels.join(".").toLowerCase());
    const addresses = query.readUInt16BE(at + 1) === IPV4 ? (found ?? []) : [];
    const header = Buffer.alloc(HEADER_BYTES);
    query.copy(header, 0, 0, 2);
    // An authoritative answer; with code 3 if there is no such name.
    header.writeUInt16BE(found === undefined ? 0x8583 : 0x8580, 2);
    header.writeUInt16BE(1, 4);
    header.writeUInt16BE(addresses.length, 6);
    const answers = addresses.map((address) =>
      Buffer.from([0xc0, HEADER_BYTES, 0, IPV4, 0, IN, 0, 0, 0, 0, 0, 4, ...address.split(".").map(Number)]),
    );
    socket.send(Buffer.concat([header, question, ...answers]), from.port, from.address);
  });
  socket.bind(0, HERE);
  await once(socket, "listening");
  return { port: socket.address().port, stop: () => void socket.close() };
}
