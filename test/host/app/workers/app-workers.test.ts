/** Real worker processes on a pool without failover. */
import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { Writable } from "node:stream";
import { pino } from "pino";
import { afterEach, beforeEach, expect, it } from "vitest";
import { serve } from "../../../../host/api/serve.ts";
import type { Service } from "../../../../host/api/service.ts";
import { OBJECT_IN_TEXT } from "../../../../host/app/calls/slip-log.ts";
import type { WorkersConfig } from "../../../../shared/config/settings/config.ts";
import { startWorker } from "../../../../host/app/workers/worker-process.ts";
import { parsePoolId } from "../../../../shared/ids.ts";
import type { Clock } from "../../../../shared/clock.ts";
import { systemClock } from "../../../../shared/system-clock.ts";
import { MAIN } from "../../../program.ts";
import { until } from "../../../until.ts";
import * as priceApp from "./price-app.ts";

const PATIENCE = { everyMs: 20 };
const moduleOf = (name: string): string => join(import.meta.dirname, `${name}.ts`);

let data = "";
let service: Service | null = null;
let logged: { readonly msg: string; readonly worker?: number; readonly pid?: number; readonly reason?: string }[] = [];

beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), "hotspare-workers-"));
  logged = [];
});
afterEach(async () => {
  await service?.close();
  service = null;
  rmSync(data, { recursive: true });
});

async function start(workers: Partial<WorkersConfig> = {}): Promise<void> {
  const lines = new Writable({
    write: (line: Buffer, _, done) => {
      logged.push(JSON.parse(line.toString("utf8")) as (typeof logged)[number]);
      done();
    },
  });
  service = await serve(priceApp, { standalone: true, data, listen: "127.0.0.1:0", log: pino(lines), workers });
}

type Rows = readonly Readonly<Record<string, number>>[];

async function rows(table: "item" | "taxed" | "worker"): Promise<Rows> {
  return (await (await fetch(`http://${service?.address}/${table}`)).json()) as Rows;
}

async function put(id: number, price: number): Promise<void> {
  const headers = { "content-type": "application/json" };
  const answer = await fetch(`http://${service?.address}/item/${id}`, { method: "PUT", headers, body: `${price}` });
  expect(answer.status).toBe(200);
}

async function followed(): Promise<void> {
  await until(async () => {
    const [items, taxed] = [await rows("item"), await rows("taxed")];
    return JSON.stringify(taxed) === JSON.stringify(items.map(({ id, price = 0 }) => ({ id, price: price * 2 })));
  }, PATIENCE);
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

it("a worker that is killed during many writes is started again, and ends with the whole state", async () => {
  await start();
  await put(1, 5);
  await followed();
  const [first] = await rows("worker");
  for (let id = 2; id < 60; id += 1) {
    await put(id, id);
    if (id === 30) process.kill(first!["pid"]!, "SIGKILL");
  }
  await fetch(`http://${service?.address}/item/1`, { method: "DELETE" });
  await followed();
  const second = logged.filter(({ msg }) => msg.endsWith("was started")).at(-1)?.pid;
  expect(second).not.toBe(first!["pid"]);
  expect(logged.find(({ msg }) => msg.endsWith("ended unexpectedly"))?.reason).toBe("it was killed by SIGKILL");
  // From now on the worker receives changed rows, not everything.
  await until(async () => (await rows("worker")).some(({ pid }) => pid === second), PATIENCE);
  const before = (await rows("worker")).find(({ pid }) => pid === second)!;
  await put(7, 1000);
  await followed();
  const after = (await rows("worker")).find(({ pid }) => pid === second)!;
  expect(after).toMatchObject({ told_all: before["told_all"], told_keys: before["told_keys"]! + 1 });
  await service?.close();
  expect(isAlive(second!)).toBe(false);
});

it("a worker gets the same answers from the pool as the application, exactly once, and errors with their codes", async () => {
  await start({ module: moduleOf("asking-worker"), count: 1 });
  await until(() => logged.some(({ msg }) => msg.startsWith("[")), PATIENCE);
  const answers = JSON.parse(logged.find(({ msg }) => msg.startsWith("["))!.msg) as unknown[];
  expect(answers).toEqual([
    1,
    1,
    [[{ id: 1 }]],
    true,
    expect.stringMatching(/^HS_WRITE_DENIED: .*UNIQUE constraint failed: item.id/),
    expect.stringMatching(/^HS_WRITE_DENIED: /),
    [[{ id: 1, price: 10 }], [{ big: "1152921504606846976n", bytes: { 0: 0, 1: 255 } }]],
    expect.stringMatching(/^HS_WRITE_MISUSE: .*more than 8 MiB of rows/),
    expect.stringMatching(/^HS_WRITE_MISUSE: .*the call has 0 statements/),
    200,
    expect.stringMatching(/^HS_WRITE_MISUSE: .*two loops/),
  ]);
  await until(() => logged.some(({ msg }) => msg.includes("too few values")), PATIENCE);
  expect(logged.filter(({ msg }) => msg.includes("too few values"))).toEqual([
    expect.objectContaining({ reason: "0 of 1 values", place: expect.stringMatching(/asking-worker\.ts:\d+/) }),
  ]);
  await until(() => logged.some(({ msg }) => msg === OBJECT_IN_TEXT), PATIENCE);
  expect(logged.filter(({ msg }) => msg === OBJECT_IN_TEXT)).toMatchObject([
    { reason: expect.stringContaining("[object Promise]"), place: expect.stringMatching(/asking-worker\.ts:\d+/) },
  ]);
});

it("a killed host takes its workers along, even those in an endless loop", async () => {
  const app = ["--app", moduleOf("price-app"), "--worker", moduleOf("busy-worker"), "--workers", "2"];
  const args = [MAIN, "host", "--standalone", ...app, "--data", data, "--listen", "127.0.0.1:0"];
  const host = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "inherit"] });
  const pids: number[] = [];
  try {
    for await (const line of createInterface({ input: host.stdout })) {
      const pid = /"busy (\d+)"/.exec(line)?.[1];
      if (pid !== undefined) pids.push(Number(pid));
      if (pids.length === 2) break;
    }
    expect(pids.map(isAlive)).toEqual([true, true]);
  } finally {
    host.kill("SIGKILL");
  }
  await until(() => !pids.some(isAlive), PATIENCE);
});

it("workers run under `node --watch`, which makes each process report its files", async () => {
  const app = ["--app", moduleOf("price-app"), "--worker", moduleOf("busy-worker")];
  const args = [MAIN, "host", "--standalone", ...app, "--data", data, "--listen", "127.0.0.1:0"];
  const host = spawn(process.execPath, args, {
    stdio: ["ignore", "pipe", "inherit", "ipc"],
    env: { ...process.env, WATCH_REPORT_DEPENDENCIES: "1" },
  });
  const reported: string[] = [];
  host.on("message", (message) => reported.push(JSON.stringify(message)));
  try {
    for await (const line of createInterface({ input: host.stdout! })) {
      expect(line).not.toContain("ended unexpectedly");
      if (line.includes('"busy ')) break;
    }
    // So that a change of the worker's module starts the host anew, too.
    await until(() => reported.some((files) => files.includes("busy-worker.ts")), PATIENCE);
  } finally {
    host.kill("SIGKILL");
  }
});

it("a worker ends when its host stands still, because another host may serve by then", async () => {
  const printed: string[] = [];
  const isBusy = (): boolean => printed[0]?.startsWith("busy") === true;
  // The host shows signs of life until the worker is at work.
  const after: Clock["after"] = (delayMs, run) => (isBusy() ? () => undefined : systemClock.after(delayMs, run));
  const standsStill = { ...systemClock, after };
  const plan = {
    pool: parsePoolId("main"),
    module: moduleOf("busy-worker"),
    number: 1,
    count: 1,
    host: "host-a",
    hostLife: "1",
    isShared: false,
    silenceMs: 3000,
    lastEnd: null,
  };
  const notices: unknown[] = [];
  const how = await new Promise<string>((onEnded) => {
    const nothing = (): void => undefined;
    const onOutput = (line: string): unknown => printed.push(line);
    const onNotice = (notice: unknown): unknown => notices.push(notice);
    startWorker({ plan, unsetEnv: [], clock: standsStill, onMessage: nothing, onNotice, onOutput, onEnded });
  });
  expect(notices).toContainEqual({ type: "loaded" });
  expect(how).toMatch(
    /^it was killed by SIGKILL: it ends itself when its host stands still, which this one did for \d+ s$/,
  );
  expect(isBusy()).toBe(true);
});

it("the log names a worker that returns without starting its jobs", async () => {
  await start({ module: moduleOf("idle-worker") });
  await until(() => logged.some(({ msg }) => msg === "no job runs"), PATIENCE);
  expect(logged.find(({ msg }) => msg === "no job runs")?.reason).toMatch(/idle-worker\.ts has returned without/);
});
