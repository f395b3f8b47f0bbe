/** Runs the proxy benchmark as a process: it compares, and leaves nothing behind. */
import { spawn, type ChildProcess } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { until } from "../until.ts";
import type { BenchReport } from "../../bench/proxy/bench-run.ts";
import { processTree } from "../../bench/proxy/process-cost.ts";
import { findTools } from "../../bench/proxy/tools.ts";

const folder = mkdtempSync(join(tmpdir(), "hotspare-bench-test-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe.skipIf(process.platform !== "linux")("a run", () => {
  const { nginx, wrk } = findTools();

  it("compares, and leaves neither process nor file behind", async () => {
    const { code, report } = await run("direct,hotspare-1,echo");
    expect(code).toBe(0);
    const { rows } = report.loads[0]!;
    expect(rows.map(({ contender }) => contender)).toEqual(["direct", "hotspare-1"]);
    expect(rows.every(({ requestsPerSecond, failed }) => requestsPerSecond > 0 && failed === 0)).toBe(true);
    expect(rows.slice(1).every(({ cpuMicros, residentBytes }) => cpuMicros! > 0 && residentBytes! > 1e7)).toBe(true);
    expect(readdirSync(folder)).toEqual([]);
  });

  it.skipIf(nginx === null || wrk === null)("compares over HTTP, and lets loose a flood", async () => {
    const { code, report } = await run("hotspare-1,post-1k,half-open");
    expect(code).toBe(0);
    expect(report.loads[0]!.rows.map(({ failed }) => failed)).toEqual([0]);
    expect(report.floods[0]!.rows.map(({ completed }) => completed)).toEqual([500]);
    expect(readdirSync(folder)).toEqual([]);
  });

  it("is ended by Ctrl-C with all that it started", async () => {
    const child = start("direct,hotspare-1,echo", "600");
    await until(() => processTree(child.pid!).length >= 4);
    const started = processTree(child.pid!);
    child.kill("SIGINT");
    expect(await ended(child)).toBe(130);
    expect(started.flatMap(({ pid }) => processTree(pid))).toEqual([]);
    expect(readdirSync(folder)).toEqual([]);
  });
});

function start(only: string, seconds: string): ChildProcess {
  const args = [
    join(import.meta.dirname, "..", "..", "bench", "proxy.ts"),
    "--only",
    only,
    "--seconds",
    seconds,
    "--rounds",
    "1",
    "--json",
  ];
  return spawn(process.execPath, args, {
    env: { ...process.env, TMPDIR: folder },
    stdio: ["ignore", "pipe", "inherit"],
  });
}

async function run(only: string): Promise<{ readonly code: number | null; readonly report: BenchReport }> {
  const child = start(only, "1");
  let output = "";
  child.stdout!.on("data", (chunk) => (output += String(chunk)));
  const code = await ended(child);
  return { code, report: JSON.parse(output) as BenchReport };
}

const ended = (child: ChildProcess): Promise<number | null> => new Promise((resolve) => child.once("close", resolve));
