/**
 * Compares ordinary servers with the same servers under Hotspare (`pools[].run`), in turn within one run. It needs
 * gunicorn and Flask, and installs Express into a temporary folder.
 *
 *     node bench/servers/servers.ts [--rounds 3] [--seconds 4] [--servers flask,express]
 *
 * `alone`: the server with SQLite's default settings. `http-proxy`: the same one behind a Node.js process that only
 * passes requests on, which is what the platform costs. `host`: the server under Hotspare, asked through the port of its
 * host. `proxy`: the whole way through a proxy. One host runs, because standbys would share its two cores here. Beside each
 * table stands what the disk needs for one record of the journal: the calls that create a file with a new name and make
 * both durable.
 */
import { execFileSync, spawn } from "node:child_process";
import {
  closeSync,
  fdatasyncSync,
  fsyncSync,
  linkSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  rmSync,
  unlinkSync,
  writeSync,
} from "node:fs";
import { Agent, request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { plainTable } from "../../deploy/cli/terminal/plain-table.ts";
import { POOL_HEADER } from "../../shared/wire/headers.ts";
import { freePorts } from "../../test/cluster/free-ports.ts";
import { Nodes } from "../../test/cluster/nodes.ts";
import { numberOption } from "../../test/number-option.ts";
import { until } from "../../test/until.ts";
import { median } from "../proxy/summary.ts";

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "3" },
    seconds: { type: "string", default: "4" },
    servers: { type: "string", default: "flask,express" },
  },
});
const rounds = numberOption("--rounds", values.rounds, { least: 1, most: 100 });
const seconds = numberOption("--seconds", values.seconds, { least: 1, most: 600 });

const SERVERS = import.meta.dirname;
const PASSING = join(import.meta.dirname, "..", "proxy", "http-proxy-main.ts");
const COMMANDS: Readonly<Record<string, string>> = {
  flask: `cd ${SERVERS} && exec env PYTHONDONTWRITEBYTECODE=1 gunicorn -w 3 -b 127.0.0.1:$PORT notes_flask:app`,
  express: `exec node ${join(SERVERS, "notes-express.js")}`,
};
const LOADS = [
  { title: "one client writes", clients: 1, method: "POST", path: "/notes" },
  { title: "one client reads", clients: 1, method: "GET", path: "/notes/1" },
  { title: "32 clients write", clients: 32, method: "POST", path: "/notes" },
] as const;
type Load = (typeof LOADS)[number];
/** About as many as a client writes in a second. A note changes two pages. */
const RECORDS = 300;
const RECORD_BYTES = 8192;

interface Measured {
  readonly perSecond: number;
  readonly medianMs: number;
  readonly p99Ms: number;
}

const folder = mkdtempSync(join(tmpdir(), "hotspare-servers-"));
process.env["EXPRESS"] = folder;
try {
  execFileSync("npm", ["install", "--prefix", folder, "--no-audit", "--no-fund", "express"], { stdio: "ignore" });
  for (const server of values.servers.split(",")) await compare(server, COMMANDS[server] ?? "");
} finally {
  rmSync(folder, { recursive: true, force: true });
}

async function compare(server: string, command: string): Promise<void> {
  const [port = 0, passingPort = 0] = await freePorts(2);
  const data = join(folder, server);
  mkdirSync(data);
  const env = { ...process.env, PORT: String(port), DATA: data };
  const alone = spawn("sh", ["-c", command], { env, stdio: "ignore", detached: true });
  const passing = spawn(process.execPath, [PASSING, String(passingPort), `127.0.0.1:${port}`], { stdio: "inherit" });
  const pools = `pools: [{ id: main, run: ${JSON.stringify(command)}, data: ./data-of-server }]`;
  const nodes = await Nodes.make({ hosts: 1, proxies: 1, extra: pools });
  mkdirSync(join(nodes.folder, "data-of-server"));
  try {
    nodes.startAll();
    await nodes.served();
    const urls = {
      alone: `http://127.0.0.1:${port}`,
      "http-proxy": `http://127.0.0.1:${passingPort}`,
      host: `http://127.0.0.1:${nodes.hosts.get("host-a")?.listen}`,
      proxy: nodes.url(),
    };
    for (const url of Object.values(urls)) await until(() => answers(url));
    for (const load of LOADS) {
      const results = Object.keys(urls).map((name) => ({ name, rounds: [] as Measured[] }));
      for (let round = 0; round < rounds; round += 1)
        for (const { name, rounds: all } of results) all.push(await measure(urls[name as keyof typeof urls], load));
      const rows = results.map(({ name, rounds: all }) => [
        name,
        median(all.map(({ perSecond }) => perSecond)).toFixed(0),
        `${median(all.map(({ medianMs }) => medianMs)).toFixed(2)} ms`,
        `${median(all.map(({ p99Ms }) => p99Ms)).toFixed(1)} ms`,
      ]);
      process.stdout.write(`${plainTable([`${server}: ${load.title}`, "per second", "median", "p99"], rows)}\n`);
      if (load.method === "POST")
        process.stdout.write(`one record on the disk: ${recordMs(nodes.folder).toFixed(2)} ms\n`);
      process.stdout.write("\n");
    }
  } finally {
    passing.kill("SIGKILL");
    if (alone.pid !== undefined) process.kill(-alone.pid, "SIGKILL");
    await nodes.end();
  }
}

function recordMs(folder: string): number {
  const own = mkdtempSync(join(folder, "records-"));
  const names = openSync(own, "r");
  const tookMs = Array.from({ length: RECORDS }, (_, number) => {
    const atMs = performance.now();
    const file = openSync(join(own, "unfinished"), "w");
    writeSync(file, Buffer.alloc(RECORD_BYTES, number));
    fdatasyncSync(file);
    closeSync(file);
    linkSync(join(own, "unfinished"), join(own, String(number)));
    fsyncSync(names);
    unlinkSync(join(own, "unfinished"));
    return performance.now() - atMs;
  });
  closeSync(names);
  rmSync(own, { recursive: true });
  return median(tookMs);
}

function answers(url: string): Promise<boolean> {
  return fetch(`${url}/notes/1`, { headers: { [POOL_HEADER]: "main" } }).then(
    ({ ok }) => ok,
    () => false,
  );
}

async function measure(url: string, { clients, method, path }: Load): Promise<Measured> {
  const agent = new Agent({ keepAlive: true, maxSockets: clients });
  const tookMs: number[] = [];
  const beganMs = performance.now();
  const client = async (): Promise<void> => {
    while (performance.now() - beganMs < seconds * 1000) {
      const atMs = performance.now();
      await ask(`${url}${path}`, method, agent);
      tookMs.push(performance.now() - atMs);
    }
  };
  await Promise.all(Array.from({ length: clients }, client));
  const perSecond = (tookMs.length / (performance.now() - beganMs)) * 1000;
  agent.destroy();
  const sorted = tookMs.toSorted((one, other) => one - other);
  const at = (part: number): number => sorted[Math.floor(sorted.length * part)] ?? 0;
  return { perSecond, medianMs: at(0.5), p99Ms: at(0.99) };
}

function ask(url: string, method: string, agent: Agent): Promise<void> {
  return new Promise((resolve, reject) => {
    const headers = { "content-type": "application/json", [POOL_HEADER]: "main" };
    const sent = request(url, { agent, method, headers }, (response) => {
      response.resume().on("end", () => {
        if ((response.statusCode ?? 500) < 300) resolve();
        else reject(new Error(`${method} ${url}: ${response.statusCode}`));
      });
    });
    sent.on("error", reject);
    sent.end(method === "POST" ? JSON.stringify({ text: "a note with some ordinary words in it" }) : undefined);
  });
}
