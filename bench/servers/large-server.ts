/**
 * Runs a server with a large database (`pools[].run`) on two hosts. Measures how long the journal takes to get all of it,
 * a transaction that is larger than the memory of a host, and a takeover when the primary dies with its disk.
 * Needs some five times the size on the disk, of text that compresses to a quarter.
 *
 *     node bench/servers/large-server.ts [--gb 10] [--rewrite-gb 2]
 */
import { execFileSync } from "node:child_process";
import { mkdirSync, rmSync, statSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { parseArgs } from "node:util";
import { Nodes } from "../../test/cluster/nodes.ts";
import { numberOption } from "../../test/number-option.ts";
import { until } from "../../test/until.ts";

const { values } = parseArgs({
  options: { gb: { type: "string", default: "10" }, "rewrite-gb": { type: "string", default: "2" } },
});
const bytes = numberOption("--gb", values.gb, { least: 0.1, most: 1000 }) * 1e9;
const changed = numberOption("--rewrite-gb", values["rewrite-gb"], { least: 0, most: 1000 }) * 1e9;

const ROW_BYTES = 64_000;
const ROWS_AT_ONCE = 1000;
const CALM_MS = 3000;
const SLOW = { limitMs: 3_600_000, everyMs: 200 };

const run = `exec node ${join(import.meta.dirname, "archive.js")}`;
const extra = `pools: [{ id: main, run: ${JSON.stringify(run)}, data: ./data }]\npark: { wait: 1h }\nidempotency: { proxy: 2h }`;
const nodes = await Nodes.make({ hosts: 2, proxies: 1, copies: true, extra });
const database = join(nodes.folder, "host-a", "data", "archive.db");
try {
  makeDatabase(database);
  say(`the database has ${gigabytes(statSync(database).size)} GB`);

  for (const id of ["proxy-1", "host-a"]) nodes.start(id);
  await until(async () => (await nodes.primary()) !== null, SLOW);
  await timed("until all of it is in the journal, and the first answer", () => ask("GET", "/last"));
  const { rows } = (await ask("GET", "/sum")) as { rows: number };
  await timed(`a transaction that changes ${gigabytes(changed)} GB`, () =>
    ask("POST", `/rewrite?rows=${Math.min(rows, Math.round(changed / ROW_BYTES))}`),
  );
  say(`memory of host-a: at most ${nodes.memoryMiB("host-a").most.toFixed(0)} MiB, with the server`);

  nodes.start("host-b");
  await timed("until an empty standby has everything", () => until(async () => await isLevel(), SLOW));
  await timed("until its copy for the server is ready, too", () => until(() => isCopied(), SLOW));
  const before = await ask("GET", "/sum");
  const last = await ask("POST", "/pages");
  await nodes.signal("host-a", "SIGKILL");
  for (const part of ["host-a", "data/host-a"]) rmSync(join(nodes.folder, part), { recursive: true, force: true });
  const found = await timed("the first answer of the standby after the death of the primary with its disk", () =>
    ask("GET", "/last"),
  );
  if (JSON.stringify(found) !== JSON.stringify(last)) throw new Error(`lost: ${JSON.stringify({ last, found })}`);
  say(`sums before and after: ${JSON.stringify([before, await ask("GET", "/sum")])}`);
  say(`integrity_check: ${JSON.stringify(await ask("GET", "/check"))}`);
  say(`memory of host-b: at most ${nodes.memoryMiB("host-b").most.toFixed(0)} MiB, with the server`);
} finally {
  await nodes.end();
}

function makeDatabase(file: string): void {
  mkdirSync(join(file, ".."), { recursive: true });
  const db = new DatabaseSync(file);
  db.exec("pragma synchronous=off; create table page (id integer primary key, text text)");
  const counted = `with recursive counted (n) as (select 1 union all select n + 1 from counted limit ${ROWS_AT_ONCE})`;
  const add = db.prepare(
    `${counted} insert into page (text) select hex(zeroblob(${ROW_BYTES / 4})) || hex(randomblob(${ROW_BYTES / 4})) from counted`,
  );
  for (let size = 0; size < bytes; size += ROW_BYTES * ROWS_AT_ONCE) add.run();
  db.close();
}

async function isLevel(): Promise<boolean> {
  const [primary, standby] = await Promise.all([nodes.report("host-a", 10_000), nodes.report("host-b", 10_000)]);
  return standby !== null && primary !== null && standby.lsn === primary.lsn;
}

/** A standby writes the files of the server into its own folder, after it has the rows. */
function isCopied(): boolean {
  const copy = join(nodes.folder, "data/host-b/pools/main/program/published/archive.db");
  const [own, copied] = [database, copy].map((file) => statSync(file, { throwIfNoEntry: false }));
  return own !== undefined && own.size === copied?.size && Date.now() - copied.mtimeMs > CALM_MS;
}

/** A request without any time limit. */
function ask(method: string, path: string): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const sent = request(`${nodes.url()}${path}`, { method }, async (response) => {
      const text = (await response.toArray()).join("");
      if (response.statusCode === 200) resolve(JSON.parse(text));
      else reject(new Error(`${method} ${path}: ${response.statusCode} ${text}`));
    });
    sent.on("error", reject).end();
  });
}

async function timed<Result>(what: string, work: () => Promise<Result>): Promise<Result> {
  const beganMs = performance.now();
  const result = await work();
  const disk = execFileSync("du", ["-s", "--block-size=1M", nodes.folder], { encoding: "utf8" }).split("\t")[0];
  say(`${what}: ${((performance.now() - beganMs) / 1000).toFixed(1)} s; the cluster has ${disk} MiB on the disk`);
  return result;
}

function gigabytes(count: number): string {
  return (count / 1e9).toFixed(1);
}

function say(line: string): void {
  process.stdout.write(`${line}\n`);
}
