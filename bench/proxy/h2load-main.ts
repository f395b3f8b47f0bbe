/**
 * `node h2load-main.ts <h2load> <url> <connections> <streams> <seconds>`: puts load on a server over HTTP/2 with `h2load`,
 * which prints no percentiles. The last output line is JSON.
 */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { LoadFigures } from "./load.ts";

const [, , h2load = "", url = "", connections = "", streams = "", seconds = ""] = process.argv;
const folder = mkdtempSync(join(tmpdir(), "h2load-"));
try {
  const log = join(folder, "requests");
  const args = ["-c", connections, "-m", streams, "-D", seconds, `--log-file=${log}`, url];
  execFileSync(h2load, args, { stdio: ["ignore", "ignore", "inherit"] });
  // When it began, its status, and its duration, both in microseconds.
  const rows = readFileSync(log, "latin1")
    .trim()
    .split("\n")
    .map((line) => line.split("\t").map(Number));
  const times = rows.map(([, , micros = 0]) => micros).toSorted((one, other) => one - other);
  const at = (part: number): number => (times[Math.floor(times.length * part)] ?? 0) / 1000;
  const figures: LoadFigures = {
    requests: rows.length,
    elapsedMs: Number(seconds) * 1000,
    p50Ms: at(0.5),
    p99Ms: at(0.99),
    failed: rows.filter(([, status]) => status !== 200).length,
  };
  process.stdout.write(`${JSON.stringify(figures)}\n`);
} finally {
  rmSync(folder, { recursive: true, force: true });
}
