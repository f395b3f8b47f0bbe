/** `hotspare undo` for an application: the primary writes what a mistake has deleted, while customers go on. */
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { systemClock } from "../../shared/system-clock.ts";
import { WallClocks } from "../chaos/wall-clocks.ts";
import { hotspare } from "../deploy/console.ts";
import { describeWith } from "../faults/requirement.ts";
import { until } from "../until.ts";
import { Nodes, ON_LOOPBACK } from "./nodes.ts";

const APP = join(import.meta.dirname, "shop-app.ts");
/** More than one message between nodes can hold. */
const MANY = 2500;

async function shop(): Promise<Nodes> {
  const nodes = await Nodes.make({ hosts: 2, proxies: 1, app: APP });
  onTestFinished(() => nodes.end());
  nodes.startAll();
  await nodes.served();
  return nodes;
}

/** Returns the LSN of the commit. */
async function post(nodes: Nodes, path: string, body: object): Promise<number> {
  const headers = { "content-type": "application/json" };
  const answer = await fetch(`${nodes.url()}${path}`, { method: "POST", headers, body: JSON.stringify(body) });
  expect([answer.status, await answer.text()]).toEqual([200, expect.anything()]);
  return Number(answer.headers.get("hotspare-lsn"));
}

const state = async (nodes: Nodes): Promise<unknown> => await (await fetch(`${nodes.url()}/orders?word=ann`)).json();

/** Returns the present time, once no later commit can have it. */
async function moment(): Promise<string> {
  const now = new Date();
  await until(() => Date.now() > now.getTime() + 1);
  return now.toISOString();
}

test("deleted rows come back with those that refer to them, later ones stay, and a job does not run again", async () => {
  const nodes = await shop();
  await post(nodes, "/orders", { customer: "ann", lines: MANY });
  await post(nodes, "/orders", { customer: "bob", lines: 1 });
  const job = `insert into jobs (id, name, data, state, priority, due_ms) values ('1', 'mail', '{}', 'waiting', 0, 0)`;
  await post(nodes, "/mistakes", { sql: job });
  const before = await moment();
  await post(nodes, "/mistakes", { sql: "delete from line; delete from orders where id = 1; delete from jobs" });
  await post(nodes, "/orders", { customer: "eve", lines: 0 });
  const undone = JSON.parse(await nodes.command("undo", "--at", before, "--json")) as object;
  expect(undone).toEqual({
    tables: [
      { table: "line", deleted: MANY + 1, changed: 0, isDropped: false },
      { table: "orders", deleted: 1, changed: 0, isDropped: false },
    ],
    reused: [],
    renumbered: [],
    isDone: true,
    back: MANY + 2,
  });
  await nodes.signal(await nodes.served(), "SIGKILL");
  expect(await state(nodes)).toMatchObject({
    orders: [{ customer: "ann", bytes: 300 }, { customer: "bob" }, { customer: "eve" }],
    lines: { n: MANY + 1 },
    found: [{ customer: "ann" }],
  });
  const jobs = await nodes.command("sql", "--json", "select count(*) as jobs from jobs");
  const twins = await nodes.command("sql", "--json", "select 1 as id, 2 as id");
  expect(JSON.parse(twins)).toEqual({ rows: [{ id: 1, "id:1": 2 }] });
  await expect(nodes.command("sql", "select 1; select 2")).rejects.toThrow("several statements");
  expect(JSON.parse(jobs)).toEqual({ rows: [{ jobs: 0 }] });
  await expect(nodes.command("undo", "--at", before, "--table", "Jobs")).rejects.toThrow(/writes Jobs/);
});

test("changed rows get their former values, if that is wanted, and one that changed again meanwhile keeps them", async () => {
  const nodes = await shop();
  await post(nodes, "/orders", { customer: "ann", lines: 2 });
  await post(nodes, "/orders", { customer: "bob", lines: 1 });
  const right = await state(nodes);
  const before = await moment();
  await post(nodes, "/mistakes", {
    sql: "update orders set customer = 'x' || id, picture = null; update line set price = 0",
  });
  await expect(nodes.command("undo", "--at", before, "--changed", "--yes")).rejects.toThrow("--same-rows line,orders");
  const undo = ["undo", "--at", before, "--same-rows", "line,orders", "--yes"];
  expect(await nodes.command(...undo)).toMatch(/nothing|0 rows|changed/);
  expect(await state(nodes)).not.toEqual(right);
  expect(await nodes.command(...undo, "--changed", "price")).toMatch(/3 rows are back/);
  expect(await state(nodes)).toMatchObject({ orders: [{ customer: "x1" }, { customer: "x2" }] });
  expect(await nodes.command(...undo, "--changed", "all")).toMatch(/2 rows are back/);
  expect(await state(nodes)).toEqual(right);
});

test("all orders are deleted in a shop that goes on selling: they come back with their own lines, once", async () => {
  const nodes = await shop();
  for (const customer of ["ann", "bob", "cy"]) await post(nodes, "/orders", { customer, lines: 600 });
  const before = await moment();
  await post(nodes, "/mistakes", { sql: "delete from line; delete from orders" });
  await post(nodes, "/orders", { customer: "dora", lines: 1 });
  await expect(nodes.command("undo", "--at", before, "--yes")).rejects.toThrow(
    /nothing was put back.*--renumber orders/,
  );
  const shopping = { isOver: false, count: 1 };
  const customers = (async () => {
    for (; !shopping.isOver; shopping.count += 1)
      await post(nodes, "/orders", { customer: `c${shopping.count}`, lines: 1 });
  })();
  const undo = ["undo", "--at", before, "--renumber", "orders,line", "--yes"];
  const outputs = [await nodes.command(...undo), await nodes.command(...undo)];
  shopping.isOver = true;
  await customers;
  expect(outputs).toEqual([
    expect.stringContaining("1803 rows are back"),
    expect.stringContaining("nothing was deleted"),
  ]);
  const sql = "select n, count(*) as orders from (select count(*) as n from line group by orders) group by n";
  expect(JSON.parse(await nodes.command("sql", "--json", sql))).toEqual({
    rows: [
      { n: 1, orders: shopping.count },
      { n: 600, orders: 3 },
    ],
  });
});

test("a new order takes the number of a deleted one while the command works: no old line comes back to it", async () => {
  const nodes = await shop();
  await post(nodes, "/orders", { customer: "ann", lines: 2 });
  const before = await moment();
  await post(nodes, "/mistakes", { sql: "delete from line; delete from orders" });
  const ask = async (): Promise<string> => {
    await post(nodes, "/orders", { customer: "dora", lines: 0 });
    return "y";
  };
  const { code, err } = await hotspare(["undo", "--at", before, "--config", nodes.config], { ask, clock: systemClock });
  expect([code, err]).toEqual([64, expect.stringContaining("newer rows have taken their numbers meanwhile")]);
  expect(await state(nodes)).toMatchObject({ orders: [{ customer: "dora" }], lines: { n: 0 } });
});

test("the LSN of the mistake itself leads to the one before, and a customer who has returned gets her old lines", async () => {
  const nodes = await shop();
  await post(nodes, "/orders", { customer: "ann", lines: 2 });
  await post(nodes, "/orders", { customer: "bob", lines: 1 });
  const mistake = await post(nodes, "/mistakes", {
    sql: "delete from line where id < 3; delete from orders where id = 1",
  });
  await post(nodes, "/orders", { customer: "ann", lines: 1 });
  expect(await nodes.command("undo", "--lsn", `${mistake}`, "--yes")).toContain(`use --lsn ${mistake - 1}`);
  const undo = ["undo", "--lsn", `${mistake - 1}`, "--yes"];
  await expect(nodes.command(...undo)).rejects.toThrow("--merge orders");
  const sql = "select customer, count(*) as n from line join orders on orders.id = line.orders group by 1";
  for (let run = 0; run < 2; run += 1) {
    await nodes.command(...undo, "--merge", "orders");
    expect(JSON.parse(await nodes.command("sql", "--json", sql))).toEqual({
      rows: [
        { customer: "ann", n: 3 },
        { customer: "bob", n: 1 },
      ],
    });
  }
});

test("a trigger that adds up the parts of a bill is named first, and doubles no total", async () => {
  const nodes = await shop();
  await post(nodes, "/mistakes", {
    sql: "insert into bill (id) values ('a'); insert into part values ('a', 3), ('a', 4)",
  });
  const before = await moment();
  await post(nodes, "/mistakes", { sql: "delete from part; delete from bill" });
  const undo = (...more: string[]): Promise<string> => nodes.command("undo", "--at", before, "--yes", ...more);
  await expect(undo()).rejects.toThrow(/part_insert\s+changes\s+bill\.total/);
  await expect(undo("--triggers", "skip")).rejects.toThrow(/always runs its triggers/);
  expect(await undo("--table", "bill", "--table", "part", "--triggers", "run")).toContain("3 rows are back");
  expect(JSON.parse(await nodes.command("sql", "--json", "select total from bill"))).toEqual({ rows: [{ total: 7 }] });
});

describeWith(["faketime"], "after a primary has begun to serve with a clock that was years ahead", () => {
  test("the doctor asks for a switchover, and undo writes only what a commit names", async () => {
    const clocks = new WallClocks();
    onTestFinished(() => clocks.remove());
    const placement = { ...ON_LOOPBACK, environment: (id: string) => clocks.environment(id) };
    const nodes = await Nodes.make({ hosts: 2, proxies: 1, app: APP, placement });
    onTestFinished(() => nodes.end());
    nodes.startAll();
    const first = await nodes.served();
    await post(nodes, "/orders", { customer: "ann", lines: 1 });
    const dateAt = async (url: string) => Date.parse((await fetch(url).catch(() => null))?.headers.get("date") ?? "");
    const setClocks = async (byS: number): Promise<void> => {
      for (const id of nodes.ids) clocks.move(id, byS);
      for (const { control } of nodes.hosts.values())
        await until(
          async () =>
            Math.abs((await dateAt(`http://127.0.0.1:${control}/live`)) - Date.now() - byS * 1000) < 3_600_000,
        );
    };
    await setClocks(3 * 365 * 86_400);
    await nodes.signal(first, "SIGKILL");
    nodes.start(first);
    await until(async () => ![null, first].includes(await nodes.primary()));
    await post(nodes, "/orders", { customer: "bob", lines: 1 });
    await setClocks(0);

    const CURE = "if that clock is right now, run hotspare switchover --pool main";
    await until(async () => (await nodes.output("doctor", "--json")).includes(CURE), { everyMs: 500 });
    await until(() => nodes.command("switchover", "--pool", "main").then(Boolean, () => false), { everyMs: 500 });
    expect(await nodes.output("doctor", "--json")).not.toContain(CURE);

    await post(nodes, "/orders", { customer: "eve", lines: 1 });
    const before = await moment();
    await post(nodes, "/mistakes", { sql: "delete from line; delete from orders where customer = 'eve'" });
    const run = (...args: string[]) =>
      hotspare([...args, "--config", nodes.config], { clock: systemClock, env: process.env });
    expect((await run("sql", "--at", before, "select 1")).err).toContain("a clock was wrong");
    const { code, err } = await run("undo", "--at", before, "--yes");
    expect([code, await state(nodes)]).toMatchObject([64, { lines: { n: 0 } }]);
    const [, wanted = ""] = /The state that you want may be --lsn (\d+)/.exec(err) ?? [];
    expect(JSON.parse(await nodes.command("undo", "--lsn", wanted, "--json"))).toMatchObject({ back: 4 });
  });
});

test("undo does not say that nothing was deleted after a space was", async () => {
  const nodes = await Nodes.make({ hosts: 1 });
  onTestFinished(() => nodes.end());
  nodes.startAll();
  await nodes.served();
  expect((await fetch(`${nodes.url()}/spaces/shop`, { method: "PUT" })).ok).toBe(true);
  const at = await moment();
  expect((await fetch(`${nodes.url()}/spaces/shop`, { method: "DELETE" })).ok).toBe(true);
  expect(await nodes.command("undo", "--at", at, "--yes")).toContain("neither compares nor brings back spaces");
});
