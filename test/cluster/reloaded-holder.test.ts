/** A new process takes the place of a proxy that has a floating address, while clients repeat nothing. Needs root. */
import { spawn } from "node:child_process";
import { appendFileSync, existsSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { text } from "node:stream/consumers";
import { afterEach, describe, expect, it } from "vitest";
import { until } from "../until.ts";
import { AddressCluster } from "./addresses/address-cluster.ts";
import { whyNoLan } from "./lan.ts";

const noLan = whyNoLan();
if (noLan !== null) process.stderr.write(`skipped: reloads of holders (no network namespaces: ${noLan})\n`);

const BOTH = ["1", "2"];

let cluster: AddressCluster;

const events = (machine: string, event: string): readonly { readonly pid: number }[] =>
  cluster
    .log("proxy", machine)
    .split("\n")
    .filter((line) => line.includes(`"event":"${event}"`))
    .map((line) => JSON.parse(line) as { readonly pid: number });

const signal = (machine: string, name: NodeJS.Signals): boolean =>
  process.kill(events(machine, "listening").at(-1)!.pid, name);

async function reload(machine: string, outcome = "stopping"): Promise<void> {
  const before = events(machine, outcome).length;
  signal(machine, "SIGUSR2");
  await until(() => events(machine, outcome).length > before, { everyMs: 20 });
}

const ended = (machine: string, processes: number): Promise<void> =>
  until(() => events(machine, "stopped").length === processes, { everyMs: 50 });

/** Starts two proxies, short writes and an upload. `finish` ends the upload, and expects that no client has noticed anything. */
async function start() {
  cluster = new AddressCluster({ machines: BOTH, hostApart: true });
  cluster.startAll();
  const [holder = ""] = await cluster.settled();
  await cluster.write({ attemptMs: 60_000 });
  await until(() => BOTH.every((machine) => cluster.isReady(machine)), { everyMs: 100 });
  const url = `http://${cluster.addresses[0]}:8080/spaces/test/documents/upload`;
  const options = ["-s", "-T", "-", "-H", "content-type: application/json", "-o", "/dev/null", "-w", "%{http_code}"];
  const [program, ...args] = [...cluster.lan.launcher("clients"), "curl", ...options, "-m", "100", url];
  const upload = spawn(program, args);
  const status = text(upload.stdout);
  upload.stdin.write("{");
  await cluster.written(200);
  const finish = async (): Promise<void> => {
    await cluster.written(200);
    upload.stdin.end("}");
    expect(await status).toBe("201");
    const { setbacks, lost } = await cluster.figures("check");
    expect({ setbacks, lost }).toEqual({ setbacks: {}, lost: [] });
  };
  return { holder, other: holder === "1" ? "2" : "1", finish };
}

afterEach(async ({ task }) => {
  // The cluster ends only processes that it has started.
  for (const { pid } of BOTH.flatMap((machine) => events(machine, "listening").slice(1)))
    if (existsSync(`/proc/${pid}`)) process.kill(pid, "SIGKILL");
  await cluster.end({ keep: task.result?.state === "fail" });
});

describe.skipIf(noLan !== null)("clients of a floating address notice nothing", { timeout: 300_000 }, () => {
  it("if its holder is reloaded, loses the other proxy, and is reloaded again", async () => {
    const { holder, other, finish } = await start();
    await reload(holder);
    await cluster.signal("proxy", other, "SIGKILL");
    await reload(holder);
    await finish();
    await ended(holder, 2);
    await cluster.written();
    expect([cluster.machinesWith(), (await cluster.figures()).setbacks]).toEqual([[holder], {}]);
  });

  it("if all proxies are reloaded at once, three times in a row", async () => {
    const { holder, finish } = await start();
    for (let round = 0; round < 3; round += 1) await Promise.all(BOTH.map((machine) => reload(machine)));
    await finish();
    expect(cluster.machinesWith()).toEqual([holder]);
  });

  it("if its holder stops after two reloads, and the next holder is reloaded meanwhile", async () => {
    const { holder, other, finish } = await start();
    await reload(holder);
    await reload(holder);
    signal(holder, "SIGTERM");
    await until(() => cluster.machinesWith().includes(other), { everyMs: 20 });
    await reload(other);
    await ended(other, 1);
    expect(events(holder, "stopped")).toEqual([]);
    await finish();
    await ended(holder, 3);
    expect(await cluster.settled()).toEqual([other]);
  });

  it("if its holder is taken offline, and then reloaded", async () => {
    const { holder, other, finish } = await start();
    cluster.command(holder, "node", "offline", `proxy-${holder}`);
    await until(() => cluster.machinesWith().includes(other), { everyMs: 20 });
    await reload(holder);
    await finish();
    expect(await cluster.settled()).toEqual([other]);
  });

  it("if all proxies get another port for gossip, one by a restart and one by a reload", async () => {
    const { holder, other, finish } = await start();
    writeFileSync(`${cluster.config}.new`, readFileSync(cluster.config, "utf8").replaceAll(':8090"', ':8099"'));
    renameSync(`${cluster.config}.new`, cluster.config);
    await until(() => BOTH.every((machine) => /"pendingRestart":\["/.test(cluster.ask(machine, "/api/v1/status"))));
    await cluster.written(500);
    await cluster.signal("proxy", other, "SIGTERM");
    cluster.start("proxy", other);
    await until(() => cluster.isReady(other), { everyMs: 100 });
    await until(() => cluster.ask(other, "/api/v1/status").includes(`"holder":"proxy-${holder}"`), { everyMs: 100 });
    await reload(holder);
    await finish();
    expect(cluster.machinesWith()).toEqual([holder]);
  });

  it("if the new process of its holder cannot start", async () => {
    const { holder, finish } = await start();
    appendFileSync(cluster.config, "unknown: 1\n");
    await reload(holder, "not-replaced");
    await finish();
    expect(cluster.machinesWith()).toEqual([holder]);
  });
});
