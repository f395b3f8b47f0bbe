import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { LocalNode } from "../../../deploy/cli/run/local-node.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { until } from "../../until.ts";
import { still } from "../console.ts";

const folder = temporaryFolder();

test("a node with new code restarts as soon as at first, however often the old code has failed", async () => {
  const delays: (number | null)[] = [];
  const node = new LocalNode({
    id: "host-a",
    kind: "host",
    config: "hotspare.yaml",
    log: join(folder, "host-a.log"),
    program: ["sh", "-c", "exit 70"],
    env: process.env,
    clock: still,
    line: () => undefined,
    ended: ({ restartMs }) => void delays.push(restartMs),
  });
  onTestFinished(() => node.stop(0));
  for (const count of [1, 2, 3]) {
    node.start();
    await until(() => delays.length === count);
  }
  node.renew("SIGKILL");
  await until(() => delays.length === 4);
  expect(delays).toEqual([1000, 2000, 4000, 1000]);
});

test("a prepared process waits, becomes the node at its next start, and does not outlive a stop", async () => {
  const lines: string[] = [];
  const script = 'echo "waits $$"; read go; echo "runs $$"; exec cat';
  const node = new LocalNode({
    id: "host-b",
    kind: "host",
    config: "hotspare.yaml",
    log: join(folder, "host-b.log"),
    program: ["sh", "-c", script],
    env: process.env,
    clock: still,
    line: (line) => void lines.push(line),
    ended: () => undefined,
  });
  const told = (count: number): Promise<void> => until(() => (node.readLog(), lines.length === count));
  node.prepare();
  await told(1);
  node.start();
  await told(2);
  expect(lines).toEqual([`waits ${node.pid}`, `runs ${node.pid}`]);
  node.prepare();
  await told(3);
  await node.stop(0);
  await until(() => !existsSync(`/proc/${lines[2]?.slice("waits ".length)}`));
});

test("the last lines of a process with former code are told apart from those of the next one", async () => {
  const lines: string[] = [];
  const node: LocalNode = new LocalNode({
    id: "host-c",
    kind: "host",
    config: "hotspare.yaml",
    log: join(folder, "host-c.log"),
    program: [
      process.execPath,
      "-e",
      'process.on("SIGTERM", () => { console.log("ends"); process.exit(); }); console.log("runs"); setInterval(() => {}, 1000)',
    ],
    env: process.env,
    clock: still,
    line: (line) => void lines.push(`${line} ${node.isLeaving}`),
    ended: () => undefined,
  });
  onTestFinished(() => node.stop(0));
  node.start();
  await until(() => (node.readLog(), lines.length === 1));
  node.renew("SIGTERM");
  await until(() => (node.readLog(), lines.length === 3));
  expect(lines).toEqual(["runs false", "ends true", "runs false"]);
});

test("a node whose folder is deleted does not make it anew at its next start", () => {
  const cluster = mkdtempSync(join(folder, "cluster-"));
  const delays: (number | null)[] = [];
  const node = new LocalNode({
    id: "host-a",
    kind: "host",
    config: join(cluster, "hotspare.yaml"),
    log: join(cluster, "host-a.log"),
    program: ["sh", "-c", "exit 78"],
    env: process.env,
    clock: still,
    line: () => undefined,
    ended: ({ restartMs }) => void delays.push(restartMs),
  });
  onTestFinished(() => node.stop(0));
  rmSync(cluster, { recursive: true });
  node.start();
  expect([existsSync(cluster), delays]).toEqual([false, [null]]);
});
