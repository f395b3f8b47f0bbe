/**
 * An ordinary server runs unchanged on a cluster. Its primary, or the server itself, is killed under load: no request of
 * clients that never retry fails, and each takes effect once.
 */
import { randomBytes } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { request } from "node:http";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterEach, beforeEach, expect, test } from "vitest";
import { POOL_HEADER } from "../../shared/wire/headers.ts";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";
import { writeNotes } from "./notes-load.ts";

const SERVER = join(import.meta.dirname, "..", "..", "examples", "notes", "server.js");
/** Opens its database anew for each request. */
const OPENER = `const { DatabaseSync } = require("node:sqlite");
require("node:http").createServer(async (request, response) => {
  const body = await require("node:stream/consumers").text(request);
  const db = new DatabaseSync(process.env.DATA + "/notes.db", { timeout: 5000 });
  db.exec("create table if not exists note (text)");
  if (request.method === "POST") db.prepare("insert into note values (?)").run(body);
  response.end(JSON.stringify(db.prepare("select text from note").all()));
  db.close();
}).listen(process.env.PORT)`;
const CLIENTS = 8;
const KILLS = 3;
const PID_FILE = "program.pid";

let nodes: Nodes;
beforeEach(async () => {
  const pools = `pools: [{ id: main, run: ${JSON.stringify(`echo $$ > $DATA/../${PID_FILE}; exec node ${SERVER}`)}, data: ./notes }]`;
  nodes = await Nodes.make({ hosts: 3, proxies: 1, extra: `health: { stable: 0, damp: 0 }\n${pools}` });
  const data = join(nodes.folder, "notes");
  mkdirSync(data);
  writeFileSync(join(data, "greeting.txt"), "written before Hotspare came");
  nodes.startAll();
  await nodes.served();
});
afterEach(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));

const post = async (text: string): Promise<Response> =>
  await fetch(`${nodes.url()}/notes`, { method: "POST", body: text });
const notes = async (): Promise<readonly string[]> =>
  ((await (await fetch(`${nodes.url()}/notes`)).json()) as readonly { readonly text: string }[]).map(
    ({ text }) => text,
  );

/** Kills again and again under load. */
async function expectNoFailure(kill: () => Promise<void>): Promise<void> {
  const written = await writeNotes(`${nodes.url()}/notes`, { clients: CLIENTS, times: KILLS, run: kill });
  expect((await notes()).toSorted()).toEqual(written);
}

test("no request fails while its primary is killed, and each takes effect once", async () => {
  await expectNoFailure(async () => {
    const primary = await nodes.served();
    await nodes.signal(primary, "SIGKILL");
    nodes.start(primary);
    await until(async () => (await nodes.served()) !== primary);
  });
});

test("a primary that wakes up after a drill leaves the server of the next one alone", async () => {
  const woken = await nodes.served();
  await until(async () => (await nodes.output("drill", "--dry-run", "--json")).includes('"effects"'), {
    everyMs: 1000,
  });
  expect(await nodes.command("drill", "--unplanned", "--yes")).toContain("Drill 1 (unplanned) passed");
  const next = await nodes.served();
  expect([next === woken, nodes.log(next).includes("the program ended")]).toEqual([false, false]);
  expect(await nodes.command("status")).not.toContain("its program failed");
});

test("a table that somebody deletes by mistake comes back, and later rows stay", async () => {
  for (const text of ["first", "second"]) expect((await post(text)).status).toBeLessThan(300);
  const before = new Date().toISOString();
  const file = join(nodes.folder, "notes", "notes.db");
  const write = (sql: string): void => {
    const db = new DatabaseSync(file, { timeout: 5000 });
    db.exec(sql);
    db.close();
  };
  write("delete from note");
  await until(async () => (await notes()).length === 0);
  expect((await post("later")).status).toBeLessThan(300);
  const undone = await nodes.command("undo", "--at", before, "--table", "note", "--json");
  expect(JSON.parse(undone)).toMatchObject({ tables: [{ table: "note", deleted: 2, isDropped: false }], isDone: true });
  expect((await notes()).toSorted()).toEqual(["first", "later", "second"]);
  await nodes.signal(await nodes.served(), "SIGKILL");
  expect((await notes()).toSorted()).toEqual(["first", "later", "second"]);
});

test("no request fails while the server itself is killed, and each takes effect once", async () => {
  const pid = (): string => readFileSync(join(nodes.folder, PID_FILE), "utf8");
  await expectNoFailure(async () => {
    const killed = pid();
    process.kill(Number(killed), "SIGKILL");
    await until(() => pid() !== killed);
  });
});

test("no request fails if the server dies under a wrapper that stays, as nodemon does", async () => {
  await nodes.end();
  const run = `node ${SERVER} & echo $! > $DATA/../${PID_FILE}; exec sleep 600`;
  nodes = await Nodes.make({ hosts: 1, extra: `pools: [{ id: main, run: ${JSON.stringify(run)}, data: ./notes }]` });
  mkdirSync(join(nodes.folder, "notes"));
  nodes.startAll();
  const host = await nodes.served();
  expect((await post("before")).ok).toBe(true);
  process.kill(Number(readFileSync(join(nodes.folder, PID_FILE), "utf8")), "SIGKILL");
  expect((await post("after")).ok).toBe(true);
  expect(await notes()).toEqual(["before", "after"]);
  expect(nodes.log(host)).toContain("no longer listens on $PORT");
});

test("a client that breaks off while the server starts, and sends the request again, gets its answer", async () => {
  const host = nodes.hosts.get(await nodes.served());
  const url = `http://127.0.0.1:${host?.listen}/notes`;
  // With another content type it would be another request, and only `fetch` adds one.
  const headers = { [POOL_HEADER]: "main", "idempotency-key": "again", "content-type": "text/plain" };
  expect(await notes()).toEqual([]);
  const killed = readFileSync(join(nodes.folder, PID_FILE), "utf8");
  process.kill(Number(killed), "SIGKILL");
  await until(() => readFileSync(join(nodes.folder, PID_FILE), "utf8") !== killed);
  const first = request(url, { method: "POST", headers }).on("error", () => undefined);
  first.end("only once");
  // It has arrived, and waits for the server.
  await new Promise((resolve) => setTimeout(resolve, 50));
  first.destroy();
  expect((await fetch(url, { method: "POST", headers, body: "only once" })).status).toBe(201);
  expect(await notes()).toEqual(["only once"]);
});

test.each([10, 500_000])(
  "a used key with another body of %i bytes is refused, also by the next host",
  async (bytes) => {
    const headers = { "idempotency-key": "used" };
    const text = "a".repeat(bytes);
    const send = async (body: string, query = ""): Promise<number> =>
      (await fetch(`${nodes.url()}/notes${query}`, { method: "POST", headers, body })).status;
    expect([await send(`${text}1`), await send(`${text}2`), await send(`${text}1`, "?b")]).toEqual([201, 422, 422]);
    await until(async () => ((await nodes.status()).pools[0]?.standbys.length ?? 0) > 0);
    await nodes.command("switchover");
    expect([await send(`${text}2`), await send(`${text}1`)]).toEqual([422, 201]);
    expect(await notes()).toHaveLength(1);
  },
);

test("files beside the database are there before, and after a failover", async () => {
  const get = async (name: string): Promise<string> => await (await fetch(`${nodes.url()}/files/${name}`)).text();
  expect(await get("greeting.txt")).toBe("written before Hotspare came");
  await fetch(`${nodes.url()}/files/upload.txt`, { method: "PUT", body: "a new one" });
  const primary = await nodes.served();
  await nodes.signal(primary, "SIGKILL");
  await until(async () => (await nodes.served()) !== primary);
  expect([await get("greeting.txt"), await get("upload.txt")]).toEqual(["written before Hotspare came", "a new one"]);
});

test("a request just after somebody has moved another database over that of the server takes effect once", async () => {
  await nodes.end({ keep: false });
  const run = "exec node $DATA/../server.cjs";
  nodes = await Nodes.make({ hosts: 2, proxies: 1, extra: `pools: [{ id: main, run: "${run}", data: ./notes }]` });
  writeFileSync(join(nodes.folder, "server.cjs"), OPENER);
  mkdirSync(join(nodes.folder, "notes"));
  nodes.startAll();
  await nodes.served();
  expect((await post("old")).status).toBe(200);
  for (const name of ["one", "two"]) {
    const backup = join(nodes.folder, "backup.db");
    const db = new DatabaseSync(backup);
    db.exec(`create table note (text); insert into note values ('backup ${name}')`);
    db.close();
    renameSync(backup, join(nodes.folder, "notes", "notes.db"));
    expect((await post(name)).status).toBe(200);
    expect(await notes()).toEqual([`backup ${name}`, name]);
  }
});

test("writes reach the vault after somebody has moved the folder of a running server aside, and a backup there", async () => {
  const [data, backup] = [join(nodes.folder, "notes"), join(nodes.folder, "backup")];
  expect((await post("saved")).ok).toBe(true);
  await nodes.command("restore", "--to", backup);
  const primary = await nodes.served();
  // No scan may find the place empty, which is another accident.
  await nodes.signal(primary, "SIGSTOP");
  renameSync(data, `${data}.old`);
  renameSync(backup, data);
  await nodes.signal(primary, "SIGCONT");
  for (const text of ["first", "second"]) expect((await post(text)).ok).toBe(true);
  const found = await nodes.command("sql", "--json", "select text from note");
  expect(JSON.parse(found)).toMatchObject({
    rows: expect.arrayContaining(["saved", "first", "second"].map((text) => ({ text }))),
  });
});

test("a large file outlives its primary, and comes back to a host that has lost its disk", async () => {
  await nodes.end({ keep: false });
  nodes = await Nodes.make({
    hosts: 2,
    proxies: 1,
    copies: true,
    extra: `health: { stable: 0, damp: 0 }\npools: [{ id: main, run: "exec node ${SERVER}", data: ./notes }]`,
  });
  for (const id of nodes.hosts.keys()) mkdirSync(join(nodes.folder, id, "notes"));
  nodes.startAll();
  await nodes.served();
  const film = randomBytes(6_000_000).toString("hex");
  await fetch(`${nodes.url()}/files/film.txt`, { method: "PUT", body: film });
  const isThere = async (): Promise<boolean> => (await (await fetch(`${nodes.url()}/files/film.txt`)).text()) === film;
  const first = await nodes.served();
  await nodes.signal(first, "SIGKILL");
  await until(async () => (await nodes.served()) !== first);
  expect(await isThere()).toBe(true);
  for (const own of [join("data", first), join(first, "notes")]) rmSync(join(nodes.folder, own), { recursive: true });
  nodes.start(first);
  await until(async () => (await nodes.output("switchover", "--to", first)).includes(`${first} serves`), {
    everyMs: 500,
  });
  expect(await isThere()).toBe(true);
  expect(await nodes.output("vault", "verify")).toMatch(/no problems\n.*\n +[2-9] contents of files/);
});

test("the pool remembers how long the server took to start, for those who ask how long a takeover would take", async () => {
  const primary = await nodes.served();
  await until(async () => (await nodes.output("status")).includes(`its last start on ${primary} took`));
  await until(async () => (await nodes.output("simulate", "--kill", primary)).includes("start of the program"));
});

/** Makes a cluster of hosts with a folder of its own for each, as on three machines. Only this host has data in it. */
async function withDataOn(id: string): Promise<void> {
  await nodes.end({ keep: false });
  nodes = await Nodes.make({
    hosts: 3,
    proxies: 1,
    copies: true,
    extra: `health: { stable: 0, damp: 0 }\npools: [{ id: main, run: "exec node ${SERVER}", data: ./notes }]`,
  });
  const folderOf = (host: string): string => join(nodes.folder, `notes-${host}`);
  for (const host of nodes.hosts.keys()) {
    mkdirSync(folderOf(host));
    const file = nodes.configOf(host);
    writeFileSync(file, readFileSync(file, "utf8").replace("./notes", folderOf(host)));
  }
  const db = new DatabaseSync(join(folderOf(id), "notes.db"));
  db.exec("create table note (text); insert into note values ('from before')");
  db.close();
}

test("a pool begins on the host that has the data, and keeps it if that host dies before the first write", async () => {
  await withDataOn("host-c");
  nodes.start("proxy-1");
  nodes.start("host-b");
  await until(async () => (await nodes.output("status")).includes("no data yet"), { everyMs: 100 });
  nodes.start("host-c");
  expect(await nodes.served()).toBe("host-c");
  expect(await notes()).toEqual(["from before"]);
  await nodes.signal("host-c", "SIGKILL");
  expect(await notes()).toEqual(["from before"]);
  expect(await nodes.served()).toBe("host-b");
});

test("a new cluster begins with the data of its second machine, although the first one has an empty folder", async () => {
  await withDataOn("host-b");
  nodes.startAll();
  expect(await nodes.served()).toBe("host-b");
  expect(await notes()).toEqual(["from before"]);
});

test("a pool begins on none of two hosts with different data, until somebody has chosen", async () => {
  await withDataOn("host-b");
  const other = join(nodes.folder, "notes-host-a", "notes.db");
  writeFileSync(other, "an old copy");
  nodes.startAll();
  await until(async () => (await nodes.output("status")).includes("have different data"), { everyMs: 500 });
  rmSync(other);
  expect(await nodes.served()).toBe("host-b");
  expect(await notes()).toEqual(["from before"]);
});

test("a query of the database while all hosts are dead is no change", async () => {
  expect((await post("acknowledged")).status).toBe(201);
  const primary = await nodes.served();
  for (const id of nodes.hosts.keys()) await nodes.signal(id, "SIGKILL");
  const ended = join(nodes.folder, "data", primary, "pools", "main", "program", "left-ended");
  await until(() => existsSync(ended));
  // What a process writes at its end does not count.
  await new Promise((resolve) => setTimeout(resolve, 200));
  const db = new DatabaseSync(join(nodes.folder, "notes", "notes.db"));
  expect(db.prepare("select text from note").all()).toEqual([{ text: "acknowledged" }]);
  db.close();
  for (const id of nodes.hosts.keys()) nodes.start(id);
  await until(async () => (await notes().catch((): readonly string[] => [])).includes("acknowledged"));
  await until(async () => (await nodes.output("status")).includes("its program answers"), { everyMs: 500 });
  expect(await nodes.output("status")).not.toContain("somebody has changed");
});

test("a file that somebody puts into the folder of a standby is kept, and the status says where", async () => {
  await withDataOn("host-b");
  nodes.startAll();
  expect(await nodes.served()).toBe("host-b");
  const moveTo = async (host: string): Promise<void> =>
    await until(async () => (await nodes.output("switchover", "--to", host)).includes(`${host} serves`), {
      everyMs: 500,
    });
  await moveTo("host-a");
  writeFileSync(join(nodes.folder, "notes-host-b", "contract.txt"), "signed");
  await moveTo("host-b");
  await until(async () => (await nodes.output("status")).includes("somebody has changed"), { everyMs: 500 });
  await moveTo("host-a");
  await moveTo("host-b");
  const kept = join(nodes.folder, "data", "host-b", "pools", "main", "program", "before", "contract.txt");
  expect(readFileSync(kept, "utf8")).toBe("signed");
});

test("a request that waits for the start of a server outlives three hosts, and is no poison", async () => {
  await nodes.end({ keep: false });
  const run = `sleep 5; exec node ${SERVER}`;
  nodes = await Nodes.make({
    hosts: 3,
    proxies: 1,
    extra: `health: { stable: 0, damp: 0 }\npools: [{ id: main, run: "${run}", data: ./notes }]`,
  });
  mkdirSync(join(nodes.folder, "notes"));
  nodes.startAll();
  let killed = await nodes.served();
  expect(await notes()).toEqual([]);
  await nodes.signal(killed, "SIGKILL");
  const answer = post("patient");
  for (let kills = 0; kills < 3; kills += 1) {
    // Another host has the request, has said so, and starts the server.
    let [primary, seen]: [string | null, number] = [null, 0];
    await until(async () => {
      const [pool] = (await nodes.status()).pools;
      primary = pool?.primary ?? null;
      const { program = null } = pool as { readonly program?: { readonly state: string } | null };
      const isThere = pool?.state === "serving" && pool.parked === 0 && program?.state === "starts";
      seen += isThere && primary !== killed ? 1 : 0;
      return seen > 50;
    });
    nodes.start(killed);
    killed = primary ?? "";
    await nodes.signal(killed, "SIGKILL");
  }
  const patient = await answer;
  expect(patient.status, await patient.text()).toBe(201);
  expect(await notes()).toEqual(["patient"]);
});

test("a server that cannot start on one host gets a chance on another one", async () => {
  await nodes.end({ keep: false });
  const run = `case $HOTSPARE_RUN in host-a*) exit 3;; esac; exec node ${SERVER}`;
  nodes = await Nodes.make({
    hosts: 2,
    proxies: 1,
    extra: `health: { stable: 0, damp: 0 }\npools: [{ id: main, run: "${run}", data: ./notes, preferred: [host-a] }]`,
  });
  mkdirSync(join(nodes.folder, "notes"));
  writeFileSync(join(nodes.folder, "notes", "greeting.txt"), "there");
  for (const id of ["proxy-1", "host-a"]) nodes.start(id);
  expect(await nodes.served()).toBe("host-a");
  nodes.start("host-b");
  await until(async () => (await post("at last").catch(() => null))?.status === 201, { everyMs: 200 });
  expect(await nodes.primary()).toBe("host-b");
});

test("a host on which the server fails comes last: a switchover there says so, and no request fails afterwards", async () => {
  await nodes.end({ keep: false });
  const run = `case $HOTSPARE_RUN in host-b*) sleep 1; echo no such table; exit 3;; esac; exec node ${SERVER}`;
  nodes = await Nodes.make({
    hosts: 3,
    proxies: 1,
    extra: `health: { stable: 0, damp: 0 }\npools: [{ id: main, run: "${run}", data: ./notes }]`,
  });
  mkdirSync(join(nodes.folder, "notes"));
  nodes.startAll();
  await nodes.served();
  expect((await post("first")).status).toBe(201);
  const standbys = async (): Promise<number> => (await nodes.status()).pools[0]?.standbys.length ?? 0;
  await until(async () => (await standbys()) === 2);
  // Until it has the first data, a switchover to it is refused.
  await until(async () => (await nodes.report("host-b"))?.unfit === null);
  await expect(nodes.command("switchover", "--to", "host-b")).rejects.toThrow(
    /ended with 69: .*did not answer: .*exit code 3.* serves it now/,
  );
  expect(await nodes.output("status")).toMatch(/host-b .*its program failed 3 times here, last at .*no such table/);

  // Its epoch tells whether host-b has tried it again meanwhile.
  const [pool] = (await nodes.status()).pools;
  const killed = await nodes.served();
  const next = killed === "host-a" ? "host-c" : "host-a";
  await until(async () => (await standbys()) === 2);
  expect(await nodes.output("simulate", "--kill", killed)).toContain(`${next} would serve it`);
  await nodes.signal(killed, "SIGKILL");
  expect((await post("second")).status).toBe(201);
  expect([await nodes.served(), (await nodes.status()).pools[0]?.epoch]).toEqual([next, (pool?.epoch ?? 0) + 1]);

  // Only host-b is left, until another one is back.
  await nodes.signal(next, "SIGKILL");
  const third = post("third");
  await until(async () => (await nodes.primary()) === "host-b");
  nodes.start(next);
  expect((await third).status).toBe(201);
  expect(await notes()).toEqual(["first", "second", "third"]);
});

test("a pool with a new id does not begin with an old copy of the data of its server", async () => {
  await post("of the old pool");
  await until(async () => (await nodes.status()).pools[0]?.standbys.length === 2);
  // All hosts have noted which pool has the data.
  for (const id of nodes.hosts.keys())
    await until(() => existsSync(join(nodes.folder, "data", id, "pools", "main", "program", "holds")));
  const text = readFileSync(nodes.config, "utf8");
  writeFileSync(nodes.config, text.replace("id: main,", "id: shop,"));
  await until(async () => (await nodes.output("status")).includes("Write the id main back"), { everyMs: 200 });
  const former = (id: string): string => join(nodes.folder, "data", id, "pools", "main");
  expect(await nodes.output("status")).toContain(`delete the file ${former("host-a")}/program/holds`);
  writeFileSync(nodes.config, text);
  await until(async () => (await notes().catch((): readonly string[] => [])).includes("of the old pool"));
});
