/** `hotspare host`: its required options, and an application that runs alone. */
import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { cpSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { root } from "../../source-code.ts";
import { hotspare } from "../console.ts";
import { MAIN } from "../../program.ts";

let folder = "";
let running: ChildProcess | null = null;

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), "hotspare-host-"));
});
afterEach(async () => {
  await end("SIGKILL");
  rmSync(folder, { recursive: true });
});

describe("hotspare host", () => {
  it.each([
    [["host"], "host needs --id, or --standalone"],
    [
      ["host", "--id", "host-a", "--app", "./app.ts"],
      "--app, --data, --listen, --trust, --worker and --workers are for --standalone",
    ],
    [["host", "--standalone", "--workers", "65"], "Expected a whole number from 0 to 64"],
    [["host", "--id", "host-a", "--standalone"], "--id names a host of the configuration"],
  ])("refuses %j, and starts nothing", async (args, reason) => {
    const { code, err } = await hotspare(args);
    expect(err).toContain(reason);
    expect(code).toBe(64);
  });

  it("names an application that cannot be found, and leaves nothing open", async () => {
    const { code, err } = await hotspare(["host", "--standalone", "--app", "./none.ts", "--data", folder]);
    expect(err).toContain("HS_APP_INVALID");
    expect(code).toBe(78);
  });

  it.each([
    ["a service that does not answer yet", "await fetch('http://127.0.0.1:1/');", 69],
    ["a mistake in its code", "nothing.here();", 78],
  ])("ends so that a supervisor knows whether to wait, if the application fails by %s", async (_, line, exit) => {
    writeFileSync(join(folder, "app.ts"), `export default async (app) => { ${line} };\n`);
    const app = join(folder, "app.ts");
    const { code, err } = await hotspare(["host", "--standalone", "--app", app, "--data", folder]);
    expect(err).toContain("HS_APP_INVALID");
    expect(code).toBe(exit);
  });

  it("an error in a schema entry names the entry's line, also in a file that the application imports", async () => {
    const entries = `{ id: "a", sql: "create table a (id integer primary key)" },\n{ id: 'b', sql: "create tabel b" }`;
    writeFileSync(
      join(folder, "tables.mjs"),
      `export const other = { id: "b" };\nexport const schema = [\n${entries}];`,
    );
    writeFileSync(join(folder, "app.mjs"), 'export { schema } from "./tables.mjs";\nexport default () => {};');
    const args = ["host", "--standalone", "--app", "./app.mjs", "--data", "data", "--listen", "127.0.0.1:0"];
    const { status, stderr } = spawnSync(process.execPath, [MAIN, ...args], { cwd: folder, encoding: "utf8" });
    expect(stderr).toMatch(/schema entry b: .*syntax error \(\/.*\/tables\.mjs:4\) \(HS_SCHEMA_REFUSED\)/);
    expect(status).toBe(78);
  });

  it("--standalone runs an application by its path, and keeps its state over a stop in order", async () => {
    cpSync(join(root, "examples/counter/app.ts"), join(folder, "app.ts"));
    expect(await count(await start())).toBe(1);
    expect(await end("SIGTERM")).toBe(0);
    expect(await count(await start())).toBe(2);
  });
});

describe("a host whose log has no reader any more", () => {
  it("goes on, and so does what its application prints", async () => {
    const app = `export default (app) => {
      app.get("/say", (request) => {
        request.log.info("said");
        console.log("printed");
        return process.stdout.write("written");
      });
    };`;
    writeFileSync(join(folder, "app.ts"), app);
    const url = await start();
    running?.stdout?.destroy();
    for (let turn = 0; turn < 3; turn += 1) expect((await fetch(`${url}/say`)).status).toBe(200);
    expect(await end("SIGTERM")).toBe(0);
  });
});

/** Starts a separate process and resolves with its address. */
async function start(): Promise<string> {
  const args = ["host", "--standalone", "--app", "./app.ts", "--data", "data", "--listen", "127.0.0.1:0"];
  const child = spawn(process.execPath, [MAIN, ...args], { cwd: folder, stdio: ["ignore", "pipe", "inherit"] });
  running = child;
  for await (const line of createInterface({ input: child.stdout })) {
    const { msg, address } = JSON.parse(line) as { msg: string; address?: string };
    if (msg.startsWith("serving standalone") && address) return `http://${address}`;
  }
  throw new Error("the process ended before it served");
}

async function end(signal: NodeJS.Signals): Promise<number | null> {
  const child = running;
  running = null;
  if (!child || child.exitCode !== null || child.signalCode !== null) return child?.exitCode ?? null;
  const exited = once(child, "exit");
  child.kill(signal);
  await exited;
  return child.exitCode;
}

async function count(url: string): Promise<number> {
  const answer = await fetch(`${url}/counter/a`, { method: "POST" });
  return ((await answer.json()) as { n: number }).n;
}
