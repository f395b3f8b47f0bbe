/** A signal that reaches a node in the very moment at which its log says that it listens. */
import { execFile } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import { freePorts } from "../../cluster/free-ports.ts";
import { MAIN } from "../../program.ts";

/** Makes a process send itself SIGTERM before it does anything after that line. */
const SIGNAL_AT_LINE = `
  const fs = require("node:fs");
  const { writeSync } = fs;
  fs.writeSync = (descriptor, bytes, ...rest) => {
    const written = writeSync(descriptor, bytes, ...rest);
    if (String(bytes).includes(' listens"')) process.kill(process.pid, "SIGTERM");
    return written;
  };
  require("node:module").syncBuiltinESMExports();`;

test.each([
  ["proxy", "proxy-1", "the proxy has stopped"],
  ["host", "host-a", "the host has stopped"],
  ["member", "host-a", "the vault's member stops"],
])("a %s stops in order from the moment at which it says that it listens", async (kind, id, said) => {
  const cwd = mkdtempSync(join(tmpdir(), "hotspare-signal-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  const addresses = (await freePorts(11)).map((port) => `"127.0.0.1:${port}"`);
  const at = (...keys: string[]): string => keys.map((key) => `${key}: ${addresses.pop()}`).join(", ");
  const hosts = ["host-a", "host-b", "host-c"];
  const keys = ["listen", "control", ...(kind === "member" ? ["member"] : [])];
  const config = `cluster: test
secret: { file: cluster.key }
vault: ${kind === "member" ? `{ members: [${hosts.join(", ")}] }` : "{ directory: ./vault }"}
proxies: [{ id: proxy-1, ${at("listen", "admin")} }]
hosts: [${hosts.map((host) => `{ id: ${host}, ${at(...keys)}, data: ./${host} }`).join(", ")}]
`;
  mkdirSync(join(cwd, "vault"));
  writeFileSync(join(cwd, "hotspare.yaml"), config);
  writeFileSync(join(cwd, "cluster.key"), "5a".repeat(32), { mode: 0o600 });
  writeFileSync(join(cwd, "signal.cjs"), SIGNAL_AT_LINE);
  const run = promisify(execFile);
  if (kind === "host") await run(process.execPath, [MAIN, "init", "--yes"], { cwd });
  const { stdout } = await run(process.execPath, ["--require", "./signal.cjs", MAIN, kind, "--id", id], { cwd });
  expect(stdout).toContain(said);
});

test("a standalone host stops in order from the moment at which it says that it serves", async () => {
  const cwd = mkdtempSync(join(tmpdir(), "hotspare-signal-"));
  onTestFinished(() => rmSync(cwd, { recursive: true }));
  writeFileSync(join(cwd, "signal.cjs"), SIGNAL_AT_LINE.replace(` listens"`, "serving standalone"));
  const [port] = await freePorts(1);
  const args = ["host", "--standalone", "--app", "spaces", "--data", "data", "--listen", `127.0.0.1:${port}`];
  const ended = promisify(execFile)(process.execPath, ["--require", "./signal.cjs", MAIN, ...args], { cwd });
  expect((await ended).stdout).toContain("serving standalone");
});
