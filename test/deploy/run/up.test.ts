/** `hotspare up` as real processes: the first minute of a new user, and a clean end. */
import { spawn } from "node:child_process";
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { PORTS_IN_BLOCK } from "../../../deploy/cli/init/local-cluster.ts";
import type { View } from "../../../proxy/status/status-view.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { until } from "../../until.ts";
import { hotspare, type Shown } from "../console.ts";
import { MAIN } from "../../program.ts";
import { Up } from "./up-process.ts";

let base: string;
let port: number;
const started: Up[] = [];

beforeEach(async () => {
  base = mkdtempSync(join(tmpdir(), "hotspare-up-"));
  port = await freeBlock();
});
afterEach(async () => {
  for (const up of started.splice(0)) await up.end();
  rmSync(base, { recursive: true, force: true });
});

function startUp(...args: readonly string[]): Up {
  const up = new Up(base, args);
  started.push(up);
  return up;
}

/** Returns the output of a command that runs as a separate process. */
async function output(...args: readonly string[]): Promise<string> {
  const child = spawn(process.execPath, [MAIN, ...args], { stdio: ["ignore", "pipe", "inherit"] });
  let out = "";
  child.stdout.on("data", (chunk) => (out += String(chunk)));
  await new Promise((resolve) => child.once("close", resolve));
  return out;
}

const url = (path: string): string => `http://127.0.0.1:${port}${path}`;

async function put(path: string, value: unknown): Promise<number> {
  const headers = { "content-type": "application/json" };
  const answer = await fetch(url(path), { method: "PUT", headers, body: JSON.stringify(value) });
  await answer.arrayBuffer();
  return answer.status;
}

async function read(path: string): Promise<unknown> {
  return (await fetch(url(path))).json();
}

/** Returns the primary and the standbys that a proxy reports. */
async function status(): Promise<{ primary: string | null; standbys: string[] }> {
  const answer = await fetch(`http://127.0.0.1:${port + 10}/api/v1/status`).catch(() => null);
  const body = (await answer?.json()) as
    | { pools: { primary: string | null; standbys: { host: string }[] }[] }
    | undefined;
  const [pool] = body?.pools ?? [];
  return { primary: pool?.primary ?? null, standbys: pool?.standbys.map(({ host }) => host) ?? [] };
}

/** Returns the first port of a free block, below the ports that the system assigns. */
async function freeBlock(): Promise<number> {
  for (let first = 20_000 + (process.pid % 120) * 100; ; first += PORTS_IN_BLOCK) {
    const all = await Promise.all(Array.from({ length: PORTS_IN_BLOCK }, (_, index) => isFree(first + index)));
    if (all.every(Boolean)) return first;
  }
}

function isFree(at: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer().once("error", () => resolve(false));
    server.listen(at, "127.0.0.1", () => server.close(() => resolve(true)));
  });
}

test("up serves, brings a killed primary back as a standby, loses nothing, stops in order, finds its data, leaves nothing", async () => {
  const up = startUp("--port", String(port), "--load");
  await up.ready();
  expect(up.says(/write to the vault|is down: it refuses/)).toBe(false);
  expect(up.pids().size).toBe(5);
  expect(await put("/spaces/s", {})).toBe(201);
  const { primary } = await status();
  const pid = up.pids().get(primary ?? "")!;
  process.kill(pid, "SIGKILL");
  expect(await put("/spaces/s/documents/after", { n: 2 })).toBe(201);
  // The count of standbys alone may be the one from before the kill.
  await until(async () => (await status()).standbys.includes(primary!), { everyMs: 100 });
  const { primary: last } = await status();
  expect(last).not.toBe(primary);
  expect(up.pids().get(primary!)).not.toBe(pid);
  expect(up.says(new RegExp(`${primary} was killed by SIGKILL; it restarts in 1 s`))).toBe(true);

  up.signal("SIGTERM");
  expect(await up.exit()).toBe(0);
  expect(up.err).toBe("");
  const summary = up.events().find(({ event }) => event === "summary") as unknown as Record<string, number>;
  expect(summary).toMatchObject({ failed: 0, verified: summary["acknowledged"] });
  expect(summary["acknowledged"]).toBeGreaterThan(0);
  expect(up.pids().size).toBe(0);
  expect(up.says(/stopping; press again/)).toBe(true);
  expect(up.says(/not handed over|a message was rejected/)).toBe(false);
  expect(await isFree(port)).toBe(true);

  const again = startUp("--port", "1");
  await again.ready();
  expect(again.says(/--port 1 is ignored/)).toBe(true);
  // The last primary starts first, because any other host would wait for an order.
  expect(again.events().find(({ node }) => node?.startsWith("host-"))?.node).toBe(last);
  expect(await read("/spaces/s/documents/after")).toEqual({ n: 2 });
  const taken = JSON.parse(await output("checkpoint", "--json", "--config", again.config)) as object;
  expect(taken).toMatchObject({
    pool: "main",
    slot: expect.any(Number),
    stateHash: expect.stringMatching(/^\w{64}$/),
  });
  again.signal("SIGKILL");
  await again.exit();
  await until(() => again.pids().size === 0, { everyMs: 100 });
  expect(await isFree(port)).toBe(true);
});

test("up says how an exported pool is served again", async () => {
  const up = startUp("--port", String(port));
  await up.ready();
  await output("pool", "export", "main", "--reason", "a try", "--yes", "--config", up.config);
  await up.end();
  const again = startUp();
  await again.ready();
  expect([up, again].map((one) => one.says(/pool main is exported.*hotspare pool attach main/))).toEqual([false, true]);
  expect([up, again].map((one) => one.out.includes(`"served":false`))).toEqual([false, true]);
});

test("up names a forgotten pool, and is ready with all its proxies as soon as that is added again", async () => {
  const up = startUp("--port", String(port));
  await up.ready();
  expect(await put("/spaces/kept", { title: "Kept" })).toBe(201);
  await up.end();
  const first = readFileSync(up.config, "utf8");
  writeFileSync(up.config, `${first}pools: [{ id: other }]\n`);
  const renamed = startUp();
  await renamed.ready();
  await until(async () => (await output("status", "--config", up.config)).includes("the vault still holds pool main"));
  await output("pool", "forget", "main", "--yes", "--config", up.config);
  await renamed.end();
  writeFileSync(up.config, first);
  const again = startUp();
  await until(() => again.says(/pool main was forgotten.*hotspare pool add main/));
  await output("pool", "add", "main", "--yes", "--config", up.config);
  await again.ready();
  const probes = await Promise.all([0, 1].map((proxy) => fetch(`http://127.0.0.1:${port + 10 + proxy}/api/v1/status`)));
  expect(probes.map(({ ok }) => ok)).toEqual([true, true]);
  expect(await read("/spaces/kept")).toMatchObject({ title: "Kept" });
});

test("commands in a project that rests do not take the nodes of another project for their own", async () => {
  const resting = startUp("--port", String(port));
  await resting.ready();
  await resting.end();
  const other = new Up(join(base, "other"), ["--port", String(port)]);
  started.push(other);
  await other.ready();
  for (const command of [
    "status",
    "doctor",
    "events",
    "jobs",
    "upgrade check",
    "config diff",
    "simulate --kill host-a",
  ]) {
    const { code, out, err } = await hotspare([...command.split(" "), "--config", resting.config]);
    expect(err).toContain(`another cluster listens there, that of ${other.config}`);
    expect([code, out]).toEqual([69, ""]);
  }
});

test("up --app runs an application of one's own, in a project as `npm init` makes it, and its nodes read their configuration again by SIGHUP", async () => {
  writeFileSync(join(base, "package.json"), '{ "type": "commonjs" }');
  const app = join(base, "app.ts");
  writeFileSync(
    app,
    `import type { App } from "hotspare";
export default (async (app) => { app.get("/hello", async () => ({ hello: "world" })); }) satisfies App;`,
  );
  const up = startUp("--port", String(port), "--app", app);
  await up.ready();
  expect(await read("/hello")).toEqual({ hello: "world" });

  await until(async () => (await status()).standbys.length === 2, { everyMs: 100 });
  const pids = up.pids();
  for (const pid of pids.values()) process.kill(pid, "SIGHUP");
  const logOf = (id: string): string => readFileSync(join(up.folder, "logs", `${id}.log`), "utf8");
  await until(() => [...pids.keys()].every((id) => logOf(id).includes("the configuration is read again")));
  expect(up.pids()).toEqual(pids);
});

test("up --watch starts changed code without a failed request, and names the line of an error", async () => {
  const app = join(base, "app.mjs");
  const write = (answer: string): void =>
    writeFileSync(app, `export default async (app) => {\n  app.get("/", async () => ${answer});\n};\n`);
  write('"one"');
  const up = startUp("--port", String(port), "--app", app, "--watch");
  await up.ready();
  const answers = new Set<string>();
  const answersWith = async (text: string): Promise<void> =>
    await until(async () => {
      const answer = await fetch(url("/"));
      const found = await answer.text();
      answers.add(`${answer.status} ${found}`);
      return found === text;
    });
  await answersWith("one");
  write('(console.log("I am here"), "two")');
  await answersWith("two");
  await until(() => up.says(/host-. \| I am here/));
  expect(up.says(/host-. is down: it refuses|is not served|sign of trouble/)).toBe(false);
  write('"three');
  await until(async () => {
    await answersWith("two");
    return up.says(/Cannot load the application .*app\.mjs:2\)/);
  });
  write('"never"); process.exit(1); (() => 0');
  await until(() => up.says(/has called process\.exit at .*app\.mjs:2/));
  write('"four"');
  await answersWith("four");
  expect(answers).toEqual(new Set(["200 one", "200 two", "200 four"]));

  const second = startUp();
  expect(await second.exit()).toBe(69);
  expect(JSON.parse(second.err)).toMatchObject({
    error: {
      code: "HS_PORT_TAKEN",
      message: expect.stringContaining(`runs already. Open http://127.0.0.1:${port + 10}.`),
    },
  });
});

test("up --watch loads packages without side effects in advance, and never serves with a replaced one", async () => {
  const [app, loads] = [join(base, "app.mjs"), join(base, "loads")];
  const install = (name: string, version: number, manifest: object): void => {
    const folder = join(base, "node_modules", name);
    mkdirSync(folder, { recursive: true });
    const note = `appendFileSync(${JSON.stringify(loads)}, "${name} " + process.pid + "\\n")`;
    const code = `import { appendFileSync } from "node:fs";\n${note};\nexport default ${version};\n`;
    writeFileSync(join(folder, "index.js"), code);
    writeFileSync(join(folder, "package.json"), JSON.stringify({ type: "module", main: "index.js", ...manifest }));
  };
  const write = (text: string): void => {
    const route = `app.get("/", async () => ({ text: "${text}", pure, pid: process.pid }))`;
    writeFileSync(app, `import "loud";\nimport pure from "pure";\nexport default async (app) => void ${route};\n`);
  };
  const loadersOf = (name: string): readonly string[] =>
    readFileSync(loads, "utf8")
      .split("\n")
      .flatMap((line) => (line.startsWith(name) ? line.slice(name.length + 1) : []));
  const waiting = (): string | undefined => loadersOf("pure").find((pid) => !loadersOf("loud").includes(pid));
  const answerAfter = async (text: string): Promise<unknown> => {
    const ask = async () => (await (await fetch(url("/"))).json()) as { readonly text: string };
    write(text);
    await until(async () => (await ask()).text === text);
    return await ask();
  };
  install("loud", 1, {});
  install("pure", 1, { sideEffects: false });
  write("one");
  const up = startUp("--port", String(port), "--app", app, "--watch");
  await up.ready();

  await until(() => waiting() !== undefined);
  const pid = Number(waiting());
  expect(await answerAfter("two")).toEqual({ text: "two", pure: 1, pid });

  await until(() => waiting() !== undefined);
  install("pure", 2, { sideEffects: false });
  expect(await answerAfter("three")).toMatchObject({ pure: 2 });
  expect(up.says(/ended with exit code/)).toBe(false);
});

test("up --watch replaces a host in an endless loop when the code is repaired", async () => {
  const app = join(base, "app.mjs");
  const write = (body: string): void =>
    writeFileSync(app, `export default async (app) => void app.post("/", async () => { ${body} });\n`);
  const loops = join(base, "loops");
  write(`process.getBuiltinModule("fs").writeFileSync(${JSON.stringify(loops)}, ""); for (;;);`);
  const up = startUp("--port", String(port), "--app", app, "--watch");
  await up.ready();
  const left = new AbortController();
  const hung = up.pids().get("host-a");
  fetch(url("/"), { method: "POST", signal: left.signal }).catch(() => undefined);
  // After a takeover host-a would be a standby, which a change kills at once.
  await until(() => existsSync(loops));
  left.abort();
  write('return "repaired";');
  await until(() => up.says(/host-a has hung for \d+ s, so up kills it/) && up.says(/host-a is standby/));
  expect(up.pids().get("host-a")).not.toBe(hung);
  expect(up.says(/endless loop at .*app\.mjs:1/)).toBe(true);
  await until(async () => (await (await fetch(url("/"), { method: "POST" })).text()) === "repaired");
});

test("up --watch leaves the old code serving if the new schema has an error", async () => {
  const app = join(base, "app.mjs");
  const entry = { id: "t", sql: "create table t (id integer primary key)" };
  const write = (answer: string, ...schema: readonly object[]): void =>
    writeFileSync(
      app,
      `export const schema = ${JSON.stringify(schema)};\nexport default async (app) => void app.get("/", async () => "${answer}");\n`,
    );
  write("one", entry);
  const up = startUp("--port", String(port), "--app", app, "--watch");
  await up.ready();
  const mistakes = [
    [{ ...entry, sql: "create table t (id integer primary key, name text)" }],
    [entry, { id: "u", sql: "create table u (name text)" }],
  ];
  for (const [at, schema] of mistakes.entries()) {
    write(`mistake ${at}`, ...schema);
    await until(() => up.events().filter(({ text }) => text?.includes("so the serving host goes on")).length > at);
    const answer = await fetch(url("/"));
    expect([answer.status, await answer.text()]).toEqual([200, "one"]);
  }
  write("two", entry, { id: "u", sql: "create table u (id integer primary key)" });
  await until(async () => (await (await fetch(url("/"))).text()) === "two");
});

test("up --watch takes the primary of another pool for no successor, because it has the old code", async () => {
  const app = join(base, "app.mjs");
  const write = (answer: string, columns = ""): void => {
    const schema = [{ id: "t", sql: `create table t (id integer primary key${columns})` }];
    const routes = `export default async (app) => void app.get("/*", async () => "${answer}");`;
    writeFileSync(app, `export const schema = ${JSON.stringify(schema)};\n${routes}\n`);
  };
  const answers = (): Promise<readonly string[]> =>
    Promise.all(["/", "/other/"].map(async (path) => await (await fetch(url(path))).text()));
  write("one");
  const first = startUp("--port", String(port), "--app", app);
  await first.ready();
  await started.pop()?.end();
  appendFileSync(first.config, `  - { id: other, app: "${app}", routes: [{ path: /other }] }\n`);
  const up = startUp("--watch");
  await up.ready();
  const config = ["--config", up.config];
  const primaries = async (): Promise<ReadonlySet<string | null>> => {
    const { pools } = JSON.parse(await output("status", "--json", ...config)) as View;
    return new Set(pools.map(({ primary, standbys }) => (standbys.length === 2 ? primary : null)));
  };
  await until(async () => {
    const found = await primaries();
    if (found.size === 1 && !found.has(null)) await output("switchover", "--pool", "other", ...config);
    return found.size === 2 && !found.has(null);
  });
  write("mistake", ", name text");
  await until(() => up.says(/so the serving host goes on|could not open the pool/));
  expect([up.says(/could not open the pool/), await answers()]).toEqual([false, ["one", "one"]]);
  write("two");
  await until(async () => (await answers()).every((answer) => answer === "two"));
});

test("up --watch starts the changed code as soon as a mistake in the configuration is repaired", async () => {
  const app = join(base, "app.mjs");
  const write = (answer: string): void =>
    writeFileSync(app, `export default async (app) => void app.get("/", async () => "${answer}");\n`);
  write("one");
  const up = startUp("--port", String(port), "--app", app, "--watch");
  await up.ready();
  const file = join(up.folder, "hotspare.yaml");
  const good = readFileSync(file, "utf8");
  writeFileSync(file, `${good}\npark: { wait: 30 }\n`);
  write("two");
  await until(() => up.events().some(({ text }) => text?.includes("so the serving host goes on")));
  writeFileSync(file, good);
  await until(async () => (await (await fetch(url("/"))).text()) === "two");
});

test("status, doctor and a second up say why an application does not run, and how a stopped cluster starts", async () => {
  const app = join(base, "app.mjs");
  writeFileSync(app, `import "nothing-there";\nexport default async () => {};\n`);
  const up = startUp("--port", String(port), "--app", app, "--watch");
  await until(
    async () =>
      up.says(/ended with exit code/) && (await fetch(`http://127.0.0.1:${port + 10}/live`).catch(() => null)) !== null,
  );
  const ask = (command: string): Promise<Shown> => hotspare([command, "--config", up.config], { clock: systemClock });
  const cause = `Cannot load the application ${app}: Cannot find package 'nothing-there'`;
  // A host answers for a moment at each of its starts.
  await until(async () => (await ask("status")).out.includes(`its last error: ${cause}`));
  await until(async () =>
    (await ask("doctor")).err.includes(`up: host-a, host-b, host-c ended with an error: ${cause}`),
  );
  const second = startUp("--watch");
  expect([await second.exit(), second.err]).toEqual([69, expect.stringContaining("this cluster runs already")]);

  up.signal("SIGTERM");
  await up.exit();
  const [stopped, doctor] = [await ask("status"), await ask("doctor")];
  expect(stopped.out).not.toContain(cause);
  expect(stopped.err).toContain(`To start them, run hotspare up --folder ${up.folder}`);
  expect(doctor.out.match(/^error.*\n.*/gm)).toEqual([
    `error    up: no node of this cluster runs on this machine\n           fix: run hotspare up --folder ${up.folder}`,
  ]);
});

test.each([
  ["its folder", "is complete in"],
  ["its folder and the data of its server", "was gone, too, and a host has put back what it had: look at"],
])("up ends when somebody deletes %s, and says where the data is", async (_, expected) => {
  const data = join(base, "notes");
  const server = join(import.meta.dirname, "../../../examples/notes/server.js");
  const up = startUp("--port", String(port), "--run", `'${process.execPath}' '${server}'`, "--data", data);
  await up.ready();
  expect((await fetch(url("/"), { method: "POST", body: "a note" })).status).toBe(201);
  rmSync(up.folder, { recursive: true, force: true });
  if (expected.startsWith("was")) rmSync(data, { recursive: true });
  expect(await up.exit()).toBe(78);
  expect(up.err).toContain(
    `somebody has deleted ${up.folder} while the cluster ran. The data of the server ${expected} ${data}`,
  );
  const found = new DatabaseSync(join(data, "notes.db"));
  expect(found.prepare("select text from note").all()).toEqual([{ text: "a note" }]);
  found.close();
});

test("a new server gets the data folder that is not there yet, and a second up at the same time starts nothing", async () => {
  const server = join(import.meta.dirname, "..", "..", "..", "examples", "notes", "server.js");
  const words = ["--port", String(port), "--run", `exec node ${server}`, "--data", join(base, "notes")];
  const up = startUp(...words);
  await until(() => up.says(/^starting host-a/));
  // Its hosts have not locked their folders yet.
  const second = startUp(...words);
  expect([await second.exit(), second.err]).toEqual([
    69,
    expect.stringMatching(/already runs the cluster of|runs already/),
  ]);
  await up.ready();
  const answer = await fetch(url("/notes"), { method: "POST", body: "the first one" });
  expect([answer.status, await answer.json()]).toEqual([201, [{ text: "the first one" }]]);
});

describe("hotspare up does not begin", () => {
  const taken: Server[] = [];
  const up = (...args: readonly string[]): Promise<Shown> => hotspare(["up", "--folder", join(base, "data"), ...args]);
  /** Writes the configuration of a cluster with free ports to the folder. */
  const cluster = async (): Promise<string> => {
    const file = join(base, "data", "hotspare.yaml");
    expect(await hotspare(["init", "--yes", "--config", file])).toMatchObject({ code: 0 });
    let next = port;
    writeFileSync(
      file,
      readFileSync(file, "utf8").replaceAll(/127\.0\.0\.1:\d+/g, () => `127.0.0.1:${next++}`),
    );
    return file;
  };
  afterEach(() => {
    for (const server of taken.splice(0)) server.close();
  });

  test("where ports are taken: it names all of them, and the process that listens there, and makes nothing", async () => {
    for (const at of [port + 1, port + 21]) {
      const server = createServer();
      taken.push(server);
      await new Promise((resolve) => server.listen(at, "127.0.0.1", () => resolve(null)));
    }
    const { code, out, err } = await up("--port", String(port));
    expect([code, out]).toEqual([69, ""]);
    expect(err).toContain(`127.0.0.1:${port + 1}, 127.0.0.1:${port + 21} (proxy-2, control of host-a)`);
    expect(err).toMatch(new RegExp(`process ${process.pid} \\([^)]*vitest[^)]*\\) listens there`));
    expect(err).toMatch(/^hotspare: [^\n]*--port \(HS_PORT_TAKEN\)$/);
    expect(existsSync(join(base, "data"))).toBe(false);
  });

  test("with a Python file as the application: it names --run, and makes nothing", async () => {
    const app = join(base, "server.py");
    writeFileSync(app, "");
    expect((await up("--app", app)).err).toMatch(/another language with --run and --data \(HS_APP_INVALID\)$/);
    expect(existsSync(join(base, "data"))).toBe(false);
  });

  test.each(["0", "65511", "x", "-1"])("with the port %s", async (text) => {
    expect(await up("--port", text)).toMatchObject({ code: 64 });
    expect(existsSync(join(base, "data"))).toBe(false);
  });

  test("where the folder has a vault that is another, or a configuration that is wrong", async () => {
    const file = await cluster();
    const text = readFileSync(file, "utf8");
    writeFileSync(file, text.replace(/id: \w{32}/, `id: ${"0".repeat(32)}`));
    const before = readdirSync(join(base, "data"), { recursive: true });
    expect(await up()).toMatchObject({ code: 78, out: "", err: expect.stringContaining("HS_VAULT_FOREIGN") });
    writeFileSync(file, text.replace("proxies:", "porxies:"));
    expect(await up()).toMatchObject({ code: 78, out: "", err: expect.stringContaining("HS_CONFIG_INVALID") });
    expect(readdirSync(join(base, "data"), { recursive: true })).toEqual(before);
  });

  test("with another server than the folder has: it names the file to change", async () => {
    const file = await cluster();
    writeFileSync(file, `${readFileSync(file, "utf8")}pools:\n  - { id: main, run: gunicron, data: ./shop }\n`);
    const { code, err } = await up("--run", "gunicorn", "--data", "./shop");
    expect(code).toBe(64);
    expect(err).toContain(`${file} runs gunicron, not gunicorn: change it there`);
  });

  test("with a node that can never run: the others are stopped, and the error names its log", async () => {
    const file = await cluster();
    // Of a folder that has just changed a host would believe that files are still being copied there.
    writeFileSync(file, `${readFileSync(file, "utf8")}pools:\n  - { id: main, app: /usr/none.ts }\n`);
    const run = startUp();
    expect(await run.exit()).toBe(78);
    expect(JSON.parse(run.err)).toMatchObject({
      error: { code: "HS_NODE_ENDED", details: { node: expect.stringMatching(/^host-/) } },
    });
    expect(run.says(/HS_APP_INVALID/)).toBe(true);
    expect(run.pids().size).toBe(0);
  });
});
