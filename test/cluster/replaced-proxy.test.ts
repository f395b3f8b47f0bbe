/** A new process takes the place of a proxy while clients that never retry use it. */
import { once } from "node:events";
import { appendFileSync, readFileSync, writeFileSync } from "node:fs";
import { Agent, request, type IncomingMessage } from "node:http";
import { connect, createServer, type AddressInfo } from "node:net";
import { expect, it, onTestFinished } from "vitest";
import { assert } from "../../shared/errors.ts";
import { sleep } from "../../shared/clock.ts";
import type { Address } from "../../shared/net/address.ts";
import { systemClock } from "../../shared/system-clock.ts";
import { Authority } from "../certificates.ts";
import { until } from "../until.ts";
import { send } from "../proxy/relay/raw-client.ts";
import { freePorts } from "./free-ports.ts";
import { Nodes } from "./nodes.ts";
import { Writers } from "./writers.ts";

const REPLACEMENTS = 10;
const PAUSE_MS = 8;

/** Returns the processes of the proxy that have served so far, the last one last. */
const servedBy = (nodes: Nodes): readonly number[] =>
  nodes
    .log("proxy-1")
    .split("\n")
    .filter((line) => line.includes('"event":"listening"'))
    .map((line) => (JSON.parse(line) as { readonly pid: number }).pid);

const addressOf = (nodes: Nodes): Address => ({ host: "127.0.0.1", port: nodes.proxies.get("proxy-1")?.listen ?? 0 });

/** Never signals process 0, which is the group of this test. */
function signalLast(nodes: Nodes, signal: NodeJS.Signals): void {
  const pid = servedBy(nodes).at(-1);
  assert(pid !== undefined && pid > 1, "the proxy has logged its process");
  process.kill(pid, signal);
}

/** Clients that never retry: one with connections of its own for each request, one that keeps its connection. */
function startClients(address: Address) {
  const failures: string[] = [];
  const counts = { fresh: 0, kept: 0 };
  const load = { isOver: false };
  const ask = async (kind: keyof typeof counts, agent: Agent | false): Promise<void> => {
    try {
      const { status } = await send(address, { agent, path: "/spaces" });
      if (status >= 500) failures.push(`${kind}: ${status}`);
      counts[kind] += 1;
    } catch (error) {
      failures.push(`${kind}: ${(error as Error).message}`);
    }
  };
  const agent = new Agent({ keepAlive: true, maxSockets: 1 });
  const keeping = (async () => {
    while (!load.isOver) await ask("kept", agent);
  })();
  const asked: Promise<void>[] = [];
  const opening = (async () => {
    while (!load.isOver) {
      asked.push(ask("fresh", false));
      await sleep(systemClock, PAUSE_MS);
    }
  })();
  return {
    /** Returns what failed. */
    end: async (): Promise<readonly string[]> => {
      load.isOver = true;
      await Promise.all([keeping, opening, ...asked]);
      agent.destroy();
      process.stdout.write(`${JSON.stringify(counts)}\n`);
      return failures;
    },
  };
}

/** Lets a new process take the place of the proxy, and waits until the old one has ended. */
async function replace(nodes: Nodes): Promise<void> {
  const before = servedBy(nodes).length;
  signalLast(nodes, "SIGUSR2");
  await until(() => servedBy(nodes).length > before);
  await until(() => stops(nodes) === before);
}

const stops = (nodes: Nodes): number => nodes.log("proxy-1").split('"event":"stopped"').length - 1;

/** The last process is no child of this test. */
async function stopLast(nodes: Nodes): Promise<void> {
  const before = stops(nodes);
  signalLast(nodes, "SIGTERM");
  await until(() => stops(nodes) > before);
}

it("lets no client fail, neither one with new connections nor one that keeps its own", async () => {
  const nodes = await Nodes.make({ hosts: 2, proxies: 2 });
  onTestFinished(() => nodes.end());
  nodes.startAll();
  await nodes.served();
  const { epoch } = (await nodes.status("proxy-2")).pools[0] ?? {};
  const clients = startClients(addressOf(nodes));
  for (let done = 0; done < REPLACEMENTS; done += 1) await replace(nodes);
  const failures = await clients.end();
  await stopLast(nodes);
  expect(failures).toEqual([]);
  // No other node took this for a failure of a host.
  expect((await nodes.status("proxy-2")).pools[0]).toMatchObject({ epoch, state: "serving" });
});

it("lets no write fail while TLS between the nodes is turned on, in the order of the manual", async () => {
  const authority = new Authority();
  onTestFinished(() => authority.remove());
  const files = JSON.stringify(authority.issue("node"), ["cert", "key", "ca"]);
  const nodes = await Nodes.make({ hosts: 2, proxies: 1, onMembers: true });
  onTestFinished(() => nodes.end());
  nodes.startAll();
  await nodes.served();
  await fetch(`${nodes.url()}/spaces/turned`, { method: "PUT" });
  const writers = new Writers({ url: () => nodes.url(), clients: 2, space: "turned", restMs: 20 });
  await until(() => writers.acknowledged.length > 0);

  appendFileSync(nodes.config, `tls: { control: ${files}, data: ${files} }\n`);
  await replace(nodes);
  const hosts = [...nodes.hosts.keys()];
  for (const ids of [hosts, nodes.members]) await Promise.all(ids.map((id) => nodes.signal(id, "SIGTERM")));
  const before = writers.acknowledged.length;
  for (const id of [...nodes.members, ...hosts]) nodes.start(id);
  await until(() => writers.acknowledged.length > before + 2);
  await writers.stop();
  await stopLast(nodes);
  expect(writers.failures).toEqual([]);
});

it("lets no client fail while it gets more and fewer workers", async () => {
  const nodes = await Nodes.make({ hosts: 1 });
  onTestFinished(() => nodes.end());
  nodes.startAll();
  await nodes.served();
  const clients = startClients(addressOf(nodes));
  const config = readFileSync(nodes.config, "utf8");
  const serving: number[] = [];
  for (const workers of [3, 3, 2, 4, 1, 2]) {
    writeFileSync(nodes.config, config.replace("workers: 1", `workers: ${workers}`));
    await replace(nodes);
    serving.push((await nodes.status()).workers.serving);
  }
  const failures = await clients.end();
  await stopLast(nodes);
  expect({ failures, serving }).toEqual({ failures: [], serving: [3, 3, 2, 4, 1, 2] });
});

it("lets an upload end at the old process, however little time a stop gives it", async () => {
  const nodes = await Nodes.make({ hosts: 1, extra: "takeover: { finish: 0 }" });
  onTestFinished(() => nodes.end());
  nodes.startAll();
  await nodes.served();
  const headers = { "content-type": "application/json", "content-length": "2", expect: "100-continue" };
  const upload = request({ ...addressOf(nodes), method: "PUT", path: "/spaces/slow", headers, agent: false });
  const answered = once(upload, "response");
  await once(upload, "continue");
  upload.write("{");
  // The old process closes it when its idle connections have had their time.
  const idle = connect(addressOf(nodes)).resume();
  idle.write("GET /spaces HTTP/1.1\r\nHost: a\r\n\r\n");
  await once(idle, "data");
  signalLast(nodes, "SIGUSR2");
  await once(idle, "close");
  upload.end("}");
  const [response] = (await answered) as [IncomingMessage];
  response.resume();
  await until(() => stops(nodes) === 1);
  await stopLast(nodes);
  expect(response.statusCode).toBe(201);
});

it("goes on as before if the new process cannot serve, says why, and moves to another port when it can", async () => {
  const nodes = await Nodes.make({ hosts: 1 });
  onTestFinished(() => nodes.end());
  nodes.startAll();
  await nodes.served();
  const ports = nodes.proxies.get("proxy-1");
  assert(ports !== undefined, "there is a proxy");
  const right = readFileSync(nodes.config, "utf8");
  const answers = async (port: number): Promise<boolean> =>
    send({ host: "127.0.0.1", port }, { path: "/" }).then(
      () => true,
      () => false,
    );
  const refusals = (): number => nodes.log("proxy-1").split('"event":"not-replaced"').length - 1;

  writeFileSync(nodes.config, right.replace("proxies:", "proxiez:"));
  signalLast(nodes, "SIGUSR2");
  await until(() => refusals() === 1);
  expect(nodes.log("proxy-1")).toMatch(/"event":"not-replaced","reason":"[^"]*proxiez/);

  const stranger = createServer().listen(0, "127.0.0.1");
  onTestFinished(() => void stranger.close());
  await until(() => stranger.listening);
  const taken = (stranger.address() as AddressInfo).port;
  writeFileSync(nodes.config, right.replace(`:${ports.control}"`, `:${taken}"`));
  signalLast(nodes, "SIGUSR2");
  await until(() => refusals() === 2);
  expect(nodes.log("proxy-1")).toMatch(/"event":"not-replaced","reason":"Cannot listen on [^"]*EADDRINUSE/);
  expect([await answers(ports.listen), await nodes.primary()]).toEqual([true, "host-a"]);
  expect(servedBy(nodes)).toHaveLength(1);

  const [other = 0] = await freePorts(1);
  writeFileSync(nodes.config, right.replace(`:${ports.listen}"`, `:${other}"`));
  signalLast(nodes, "SIGUSR2");
  await until(() => answers(other));
  await until(async () => !(await answers(ports.listen)));
  await stopLast(nodes);
});
