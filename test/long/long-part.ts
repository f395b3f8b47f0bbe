/** The parts of `npm run test:long`: each is a program with exit code 0 for success. */
import { globSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { root } from "../source-code.ts";
import { LONG_TESTS } from "./long-tests.ts";

export interface LongPart {
  /** Also the value for `--only`. */
  readonly name: string;
  /** Arguments of Node.js. `minutes`: duration of a part that would otherwise run for ever. */
  readonly args: (minutes: number) => readonly string[];
  /** Required programs and rights. Without them the part skips some tests, and reports that. */
  readonly needs: string;
}

const LAST_SEED = 1_000_000_000;
const CHAOS = "root, ip, nft, faketime";
const NEEDS: Readonly<Record<string, string>> = {
  "behind-nginx": "nginx",
  chaos: CHAOS,
  clocks: "faketime",
  containers: "unshare, tini",
  "install-page": "root, ip, sudo",
  "ordinary-clients": "curl, chromium",
  "own-certificates": "pebble",
  "page-views": "chromium",
  "proxy-bench-run": "wrk, nginx, haproxy",
  systemd: "systemd, python3",
};

/** Returns every long test file, and the searches that find more the longer they run. */
export function longParts(): readonly LongPart[] {
  const files = Object.values(LONG_TESTS).flatMap((patterns) =>
    patterns.flatMap((pattern) => globSync(pattern, { cwd: root })),
  );
  const tests = [...files, "test/shared/wire/message-fuzz.test.ts"].map((file): LongPart => {
    const args = [join(root, "test", "run.ts"), "--config", "test/long/vitest.config.ts", file];
    const name = nameOf(file, files);
    const needs = file.startsWith("test/faults/") ? "root, strace, bindfs, XFS" : (NEEDS[name] ?? "");
    return { name, needs, args: () => args };
  });
  return [...tests, ...SEARCHES];
}

/** The first file with a name keeps it. A later one gets that of its folder in front. */
function nameOf(file: string, files: readonly string[]): string {
  const name = basename(file, ".test.ts");
  const first = files.find((other) => basename(other) === basename(file)) ?? file;
  return first === file ? name : `${basename(dirname(file))}-${name}`;
}

const SEARCHES: readonly LongPart[] = [
  { name: "simulate", needs: "", args: (minutes) => simulation(minutes) },
  { name: "simulate-cores", needs: "", args: (minutes) => simulation(minutes, "--cores") },
  { name: "simulate-plots", needs: "", args: (minutes) => simulation(minutes, "--plots") },
  { name: "simulate-members", needs: "", args: (minutes) => simulation(minutes, "--members") },
  { name: "chaos-run", needs: CHAOS, args: (minutes) => ["test/chaos/main.ts", "--minutes", String(minutes)] },
  {
    name: "chaos-requests-run",
    needs: "",
    args: (minutes) => ["test/chaos/requests/main.ts", "--minutes", String(minutes)],
  },
  { name: "model", needs: "", args: () => ["test/model/main.ts", "--bounds", "large"] },
  { name: "zstd-napi", needs: "a C++ compiler", args: () => ["test/zstd-napi/run.ts"] },
  { name: "object-store", needs: "ceph-mon, ceph-osd, ceph-common, radosgw", args: () => ["test/s3/run.ts"] },
];

/** Plays new seeds. */
function simulation(minutes: number, ...options: readonly string[]): readonly string[] {
  const from = 1 + Math.floor(Math.random() * LAST_SEED);
  return ["test/simulation/main.ts", "--minutes", String(minutes), "--from", String(from), ...options];
}
