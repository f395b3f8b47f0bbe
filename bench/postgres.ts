/**
 * Compares durable writes with PostgreSQL: the application of `examples/counter` on a cluster of three hosts and a
 * proxy, with the vault in a folder, and the same application on PostgreSQL: alone, and with standbys of which one has
 * each commit, reached directly and through nginx. All are real processes on this machine and its disk. Only one
 * contender runs at a time, in turns; each starts anew in each round and is warmed up. Figures are medians of rounds,
 * ratios medians of the ratios in each round.
 *
 *     node bench/postgres.ts [--rounds 5] [--seconds 5] [--clients 64] [--connections 16] [--proxies 1] [--workers 1]
 *
 * `--connections` are those of the application to PostgreSQL.
 */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { plainTable } from "../deploy/cli/terminal/plain-table.ts";
import { freePorts } from "../test/cluster/free-ports.ts";
import { Nodes } from "../test/cluster/nodes.ts";
import { numberOption } from "../test/number-option.ts";
import { until } from "../test/until.ts";
import { startPostgres, type Postgres } from "./postgres/postgres.ts";
import { inTurn } from "./proxy/comparison.ts";
import { readFigures, type LoadFigures } from "./proxy/load.ts";
import { proxyText } from "./proxy/nginx-text.ts";
import { processCost } from "./proxy/process-cost.ts";
import { Programs } from "./proxy/programs.ts";
import { median } from "./proxy/summary.ts";
import { findTools } from "./proxy/tools.ts";

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "5" },
    seconds: { type: "string", default: "5" },
    clients: { type: "string", default: "64" },
    connections: { type: "string", default: "16" },
    proxies: { type: "string", default: "1" },
    workers: { type: "string", default: "1" },
  },
});
const rounds = numberOption("--rounds", values.rounds, { least: 1, most: 1000 });
const seconds = numberOption("--seconds", values.seconds, { least: 1, most: 3600 });
const clients = numberOption("--clients", values.clients, { least: 1, most: 10_000 });
const connections = numberOption("--connections", values.connections, { least: 1, most: 190 });
const proxies = numberOption("--proxies", values.proxies, { least: 1, most: 6 });
const workers = numberOption("--workers", values.workers, { least: 1, most: 64 });

/** As many as the cluster has. */
const STANDBYS = 2;
/** Node.js compiles the hot code in this time. */
const WARM_UP_SECONDS = 3;
const COUNTER = join(import.meta.dirname, "..", "examples", "counter", "app.ts");

interface Figures extends LoadFigures {
  /** CPU time of all processes of the contender. */
  readonly cpuMs: number;
}

/** Puts the load on the application at this URL, which these processes serve with their descendants. */
type Load = (url: string, pids: readonly number[]) => Promise<Figures>;

interface Contender {
  readonly title: string;
  /** Starts the application, runs `load` on it, and ends what it started. */
  readonly run: (load: Load) => Promise<Figures>;
}

const STOPPED = 130;

const stop = new AbortController();
const programs = new Programs(null, stop.signal);
const { nginx, wrk } = findTools();

process.once("SIGINT", () => {
  stop.abort();
  void programs.endAll().then(() => process.exit(STOPPED));
});
try {
  await main();
} catch (error) {
  process.stderr.write(`${(error as Error).message}\n`);
  process.exitCode = 1;
} finally {
  await programs.endAll();
  programs.close();
}

async function main(): Promise<void> {
  if (wrk === null) throw new Error("there is no wrk: install it with apt-get install wrk");
  const postgres = await startPostgres(programs, 0);
  const replicated = await startPostgres(programs, STANDBYS);
  const contenders = [
    hotspare(),
    onPostgres("PostgreSQL, alone", postgres),
    onPostgres(`PostgreSQL, ${STANDBYS} standbys`, replicated),
    ...(nginx === null ? [] : [behindNginx(`PostgreSQL, ${STANDBYS} standbys, behind nginx`, replicated, nginx)]),
  ];
  const figures = new Map<Contender, Figures[]>(contenders.map((contender) => [contender, []]));
  for (let round = 0; round < rounds; round += 1)
    for (const contender of inTurn(contenders, round)) figures.get(contender)?.push(await contender.run(measure));
  process.stdout.write(`${postgres.version}; ${clients} clients; medians of ${rounds} rounds of ${seconds} s\n`);
  process.stdout.write(`${tableOf(figures)}\n`);
}

function hotspare(): Contender {
  return {
    title: `Hotspare, 3 hosts, ${proxies === 1 ? "1 proxy" : `${proxies} proxies`}`,
    run: async (load) => {
      const nodes = await Nodes.make({ hosts: 3, proxies, workers, app: COUNTER });
      try {
        nodes.startAll();
        await nodes.served();
        return await load(
          nodes.url(),
          nodes.ids.map((id) => nodes.pid(id)),
        );
      } finally {
        await nodes.end();
      }
    },
  };
}

function onPostgres(title: string, { folder, pids }: Postgres): Contender {
  return {
    title,
    run: async (load) => {
      const [port = 0] = await freePorts(1);
      const command = [
        process.execPath,
        join(import.meta.dirname, "postgres", "counter-main.ts"),
        String(port),
        folder,
      ];
      const program = programs.start({
        name: "the application on PostgreSQL",
        command: [...command, String(connections)],
        cores: [],
      });
      const url = `http://127.0.0.1:${port}`;
      try {
        await answers(url, () => program.requireRunning());
        return await load(url, [program.pid, ...pids]);
      } finally {
        await program.end();
      }
    },
  };
}

function behindNginx(title: string, postgres: Postgres, nginx: string): Contender {
  const direct = onPostgres(title, postgres);
  return {
    title,
    run: (load) =>
      direct.run(async (upstream, pids) => {
        const [port = 0] = await freePorts(1);
        const folder = mkdtempSync(join(tmpdir(), "hotspare-nginx-"));
        const configuration = join(folder, "nginx.conf");
        writeFileSync(
          configuration,
          proxyText({ port, folder }, { host: "127.0.0.1", port: Number(new URL(upstream).port) }, null),
        );
        const command = [nginx, "-e", "stderr", "-p", folder, "-c", configuration];
        const program = programs.start({ name: "nginx", command, cores: [] });
        const url = `http://127.0.0.1:${port}`;
        try {
          await answers(url, () => program.requireRunning());
          return await load(url, [...pids, program.pid]);
        } finally {
          await program.end();
          rmSync(folder, { recursive: true, force: true });
        }
      }),
  };
}

/** Waits for the first right answer. @throws what `requireRunning` throws. */
async function answers(url: string, requireRunning: () => void): Promise<void> {
  const isRight = async (): Promise<boolean> => {
    requireRunning();
    const answer = await fetch(`${url}/counter/none`, { headers: { connection: "close" } }).catch(() => null);
    return answer?.status === 200 && (await answer.text()) === '{"id":"none","n":0}';
  };
  await until(isRight, { everyMs: 20 });
}

async function measure(url: string, pids: readonly number[]): Promise<Figures> {
  await putLoad(url, WARM_UP_SECONDS);
  const cpuMs = (): number => pids.reduce((sum, pid) => sum + processCost(pid).cpuMs, 0);
  const beforeMs = cpuMs();
  const figures = await putLoad(url, seconds);
  return { ...figures, cpuMs: cpuMs() - beforeMs };
}

async function putLoad(url: string, duration: number): Promise<LoadFigures> {
  const script = join(import.meta.dirname, "postgres", "counter-load.lua");
  // Without its own limit `wrk` counts an answer after two seconds as failed.
  const command = [wrk ?? "", "-t1", `-c${clients}`, `-d${duration}s`, "--timeout", "60s", "-s", script, url];
  return readFigures(await programs.run({ name: "wrk", command, cores: [] }));
}

function tableOf(figures: ReadonlyMap<Contender, readonly Figures[]>): string {
  const rate = ({ requests, elapsedMs }: LoadFigures): number => (requests / elapsedMs) * 1000;
  const [[, own] = [null, []]] = [...figures];
  const rows = [...figures].map(([{ title }, found]) => [
    title,
    Math.round(median(found.map(rate))),
    median(found.map(({ p50Ms }) => p50Ms)).toFixed(1),
    median(found.map(({ p99Ms }) => p99Ms)).toFixed(1),
    Math.round(median(found.map(({ cpuMs, requests }) => (cpuMs / requests) * 1000))),
    found.reduce((sum, { failed }) => sum + failed, 0),
    found === own ? "" : median(found.map((each, round) => rate(own[round]!) / rate(each))).toFixed(2),
  ]);
  const head = ["", "writes/s", "p50 ms", "p99 ms", "CPU µs/write", "failed", "Hotspare, relative to it"];
  return plainTable(head, rows);
}
