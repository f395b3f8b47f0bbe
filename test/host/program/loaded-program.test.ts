/** A server that was loaded in advance: it keeps its port until the takeover, and is loaded again if it ends. */
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { LoadedProgram } from "../../../host/program/loaded-program.ts";
import { ProgramFailures } from "../../../host/program/process/program-failures.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { until } from "../../until.ts";

const SERVER = `
  require("fs").writeFileSync(process.env.NOTE, process.env.PORT + " " + process.pid);
  require("http").createServer((_, response) => response.end("served")).listen(process.env.PORT, "127.0.0.1");`;

/** Returns why nobody can listen on the port; `null`: it is free. */
const whyTaken = (port: number): Promise<string | null> =>
  new Promise((resolve) => {
    const server = createServer().once("error", ({ code = "" }: NodeJS.ErrnoException) => resolve(code));
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(null)));
  });

function load({ data, own, note }: Readonly<Record<"data" | "own" | "note", string>>): LoadedProgram {
  const program = new LoadedProgram({
    command: `exec ${process.execPath} -e ${JSON.stringify(SERVER.replaceAll("\n", " "))}`,
    data,
    folder: own,
    name: own,
    env: { NOTE: note },
    unsetEnv: [],
    clock: systemClock,
    log: { info: () => undefined, warn: () => undefined, error: () => undefined },
    failures: new ProgramFailures(systemClock),
  });
  onTestFinished(() => program.stop());
  return program;
}

test("a host whose disk takes no file of a loaded server goes on, and starts the server at the takeover", async () => {
  const folder = mkdtempSync(join(tmpdir(), "hotspare-loaded-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const own = join(folder, "own");
  writeFileSync(own, "a file, and no folder");
  const program = load({ data: folder, own, note: join(folder, "note") });
  await until(() => program.problem !== null);
  expect(await program.take()).toBeNull();
});

test("a host says nothing more of a server that failed to load, as soon as it loads", async () => {
  const folder = mkdtempSync(join(tmpdir(), "hotspare-loaded-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const [data, missing] = [join(folder, "data"), join(folder, "missing")];
  mkdirSync(data);
  const program = load({ data, own: join(folder, "own"), note: join(missing, "note") });
  await until(() => program.report.failed !== undefined);
  mkdirSync(missing);
  await until(() => program.problem === null);
  expect([program.report.state, program.report.failed]).toEqual(["starts", undefined]);
});

test("a loaded server keeps its port, also a new one after it has ended, and answers there after the takeover", async () => {
  const folder = mkdtempSync(join(tmpdir(), "hotspare-loaded-"));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const [data, note] = [join(folder, "data"), join(folder, "note")];
  mkdirSync(data);
  const program = load({ data, own: join(folder, "own"), note });
  const noted = async (): Promise<readonly [port: number, pid: number]> => {
    await until(() => existsSync(note));
    await until(() => readFileSync(note, "utf8").includes(" "));
    const [port = 0, pid = 0] = readFileSync(note, "utf8").split(" ").map(Number);
    await until(async () => (await whyTaken(port)) === "EADDRINUSE");
    return [port, pid];
  };
  const [, pid] = await noted();
  rmSync(note);
  process.kill(pid, "SIGKILL");
  const [port] = await noted();
  const taken = await program.take();
  onTestFinished(() => taken?.stop());
  await taken?.ready();
  expect([taken?.port, await (await fetch(`http://127.0.0.1:${port}/`)).text()]).toEqual([port, "served"]);
});
