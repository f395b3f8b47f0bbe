/**
 * Somebody deletes a whole table among a thousand ordinary writes. The events, the page and `restore --at` show this commit with
 * its request, and no other one, so that people find the moment before it. So does a server that knows nothing of Hotspare.
 */
import { mkdirSync, writeFileSync } from "node:fs";
import { extname, join } from "node:path";
import { backup, DatabaseSync } from "node:sqlite";
import { expect, onTestFinished, test } from "vitest";
import { MAIN } from "../program.ts";
import { until } from "../until.ts";
import { Nodes, type ClusterShape } from "./nodes.ts";

const APP = join(import.meta.dirname, "shop-app.ts");
/** Commits with SQLite's default settings, with three indexes. */
const SERVER = `const { DatabaseSync } = require("node:sqlite");
const db = new DatabaseSync(process.env.DATA + "/shop.db", { timeout: 5000 });
db.exec("create table if not exists orders (id integer primary key, customer text, city text, cents integer)");
for (const column of ["customer", "city", "cents"]) db.exec(\`create index if not exists by_\${column} on orders (\${column})\`);
require("node:http").createServer(async (request, response) => {
  const body = await require("node:stream/consumers").text(request);
  if (request.method === "POST") db.prepare("insert into orders (customer, city, cents) values (?, ?, ?)").run(body, "Bremen", body.length);
  if (request.method === "DELETE") db.exec("delete from orders");
  response.end(String(db.prepare("select count(*) as n from orders").get().n));
}).listen(process.env.PORT);`;
const ORDERS = 1000;
const CLIENTS = 10;

interface Shown {
  readonly atMs: number;
  readonly type: string;
  readonly source: string;
  readonly text: string;
}

async function start(shape: ClusterShape): Promise<Nodes> {
  const nodes = await Nodes.make({ hosts: 2, proxies: 1, ...shape });
  onTestFinished(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));
  return nodes;
}

/** Returns the large commits that `hotspare events` shows to people. */
async function largeIn(nodes: Nodes): Promise<readonly string[]> {
  const lines = (await nodes.command("events")).split("\n");
  return lines.filter((line) => line.includes("(LSN ")).map((line) => line.replace(/^.*?: main: /, ""));
}

async function order(nodes: Nodes, count: number, send: (number: number) => RequestInit): Promise<void> {
  let next = 0;
  const client = async (): Promise<void> => {
    while (next < count) {
      next += 1;
      const answer = await fetch(`${nodes.url()}/orders`, { method: "POST", ...send(next) });
      expect([answer.status, await answer.text()]).toEqual([200, expect.anything()]);
    }
  };
  await Promise.all(Array.from({ length: CLIENTS }, client));
}

/** The page and the events still know the commit, whoever serves. */
async function expectKept(nodes: Nodes, text: string): Promise<void> {
  const admin = nodes.proxies.get("proxy-1")?.control;
  const page = async (): Promise<string> => await (await fetch(`http://127.0.0.1:${admin}/`)).text();
  await until(async () => (await page()).includes(text), { everyMs: 200 });
  const primary = await nodes.served();
  await nodes.signal(primary, "SIGKILL");
  await until(async () => ![null, primary].includes(await nodes.primary()));
  expect(await largeIn(nodes)).toEqual([text]);
  for (const id of nodes.ids.filter((one) => nodes.runs(one))) await nodes.signal(id, "SIGKILL");
  nodes.startAll();
  await nodes.served();
  await until(async () => (await page()).includes(text), { everyMs: 200 });
  expect(await largeIn(nodes)).toEqual([text]);
}

const json = (body: object): RequestInit => ({
  headers: { "content-type": "application/json" },
  body: JSON.stringify(body),
});

test("an application deletes a table: its request is shown, and the state of that time still has the rows", async () => {
  const nodes = await start({ app: APP });
  nodes.startAll();
  await nodes.served();
  await order(nodes, ORDERS, (number) => json({ customer: `c${number}`, lines: number % 5 }));
  const rows = 2 * ORDERS;
  const mistake = await fetch(`${nodes.url()}/mistakes?by=ann`, {
    method: "POST",
    ...json({ sql: "delete from line" }),
  });
  expect(mistake.status).toBe(200);
  await order(nodes, 100, (number) => json({ customer: `later${number}`, lines: 1 }));
  await until(async () => (await largeIn(nodes)).length > 0);
  const [text = "", ...others] = await largeIn(nodes);
  expect([text, others]).toEqual([
    expect.stringMatching(/^POST \/mistakes deleted 2,000 rows of line \(LSN \d+\)$/),
    [],
  ]);

  const events = (await nodes.command("events", "--json")).trim().split("\n");
  const found = events
    .map((line) => JSON.parse(line) as Shown)
    .find(({ source, type }) => source === "vault" && type === "large-commit");
  const at = new Date(found?.atMs ?? 0).toISOString();
  const file = join(nodes.folder, "before.db");
  const said = await nodes.command("restore", "--at", at, "--to", file);
  expect(said).toMatch(/the first large commits since then:\n {2}\d{4}-.* POST \/mistakes deleted/);
  const db = new DatabaseSync(file, { readOnly: true });
  expect(db.prepare("select count(*) as lines from line").get()).toEqual({ lines: rows });
  db.close();
  await expectKept(nodes, text);
});

const API = join(MAIN, "../../../host/api", `public${extname(MAIN)}`);
const JOBS_APP = `import { addJob, jobTables } from "${API}";
export const worker = new URL("./jobs.mjs", import.meta.url);
export const schema = [jobTables, { id: "members", sql: "create table member (id integer primary key, visits integer)" }];
export default async (app, { pool }) => {
  app.post("/orders", async (request) => (await pool.write(request, (db, commit) => {
    addJob(db, commit, request.body.name, request.body.data);
    return {};
  })).value);
};`;
/** The visits wait for each other, so that they end at the same moment. */
const JOBS = `import { runJobs } from "${API}";
let arrived = 0;
const all = Promise.withResolvers();
export default runJobs({
  visit: { concurrency: 30, run: async ({ data, complete }) => {
    if (++arrived === 30) all.resolve();
    await all.promise;
    await complete(["insert into member values (?, 1)", data]);
  } },
  cleanup: { run: ({ complete }) => complete("delete from member") },
});`;

test("jobs change many rows: the line names them, and says if they did it together", async () => {
  const nodes = await start({ hosts: 1, extra: "pools: [{ id: main, app: ./jobs-app.mjs }]" });
  writeFileSync(join(nodes.folder, "jobs-app.mjs"), JOBS_APP);
  writeFileSync(join(nodes.folder, "jobs.mjs"), JOBS);
  nodes.startAll();
  await nodes.served();
  await order(nodes, 30, (data) => json({ name: "visit", data }));
  await until(async () => (await largeIn(nodes)).length === 1);
  await order(nodes, 1, () => json({ name: "cleanup", data: 0 }));
  await until(async () => (await largeIn(nodes)).length === 2);
  expect((await largeIn(nodes)).map((text) => text.replace(/ \(LSN \d+\)$/, ""))).toEqual([
    "30 jobs (visit) together added 30 rows of member",
    "job cleanup deleted 30 rows of member",
  ]);
});

test("a server deletes a table of its own database: its request is shown with the rows", async () => {
  const nodes = await start({ extra: 'pools: [{ id: main, run: "exec node $DATA/../server.cjs", data: ./shop }]' });
  writeFileSync(join(nodes.folder, "server.cjs"), SERVER);
  mkdirSync(join(nodes.folder, "shop"));
  nodes.startAll();
  await nodes.served();
  await order(nodes, ORDERS, (number) => ({ body: `customer ${number}` }));
  expect((await fetch(`${nodes.url()}/orders`, { method: "DELETE" })).status).toBe(200);
  await order(nodes, 50, (number) => ({ body: `later ${number}` }));
  await until(async () => (await largeIn(nodes)).length > 0);
  const [text = "", ...others] = await largeIn(nodes);
  expect([text, others]).toEqual([
    expect.stringMatching(/^DELETE \/orders deleted 1,000 rows of shop\.db \(LSN \d+\)$/),
    [],
  ]);
  await expectKept(nodes, text);
});

test("a person restores an empty database into that of a server: it is shown as a deletion", async () => {
  const nodes = await start({ extra: 'pools: [{ id: main, run: "exec node $DATA/../server.cjs", data: ./shop }]' });
  writeFileSync(join(nodes.folder, "server.cjs"), SERVER);
  mkdirSync(join(nodes.folder, "shop"));
  nodes.startAll();
  await nodes.served();
  await order(nodes, ORDERS, (number) => ({ body: `customer ${number}`.repeat(20) }));
  using empty = new DatabaseSync(join(nodes.folder, "mistyped.db"));
  await backup(empty, join(nodes.folder, "shop", "shop.db"));
  await until(async () => (await largeIn(nodes)).some((text) => /deleted [\d,]+ KiB of shop\.db/.test(text)));
});
