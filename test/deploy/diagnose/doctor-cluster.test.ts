/** The doctor and the forecast on a cluster of real processes: no findings on a healthy one, and each problem is found. */
import { once } from "node:events";
import { chmodSync, readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { systemClock } from "../../../shared/system-clock.ts";
import { Nodes } from "../../cluster/nodes.ts";
import { until } from "../../until.ts";
import { hotspare, type Shown } from "../console.ts";

interface Found {
  readonly level: string;
  readonly subject: string;
  readonly text: string;
  readonly mend: string | null;
}

let nodes: Nodes;

const run = (config: string, ...args: string[]): Promise<Shown> =>
  hotspare([...args, "--config", config], { clock: systemClock, env: process.env });

async function doctor(config = nodes.config): Promise<{ readonly code: number; readonly errors: readonly Found[] }> {
  const { code, out } = await run(config, "doctor", "--json");
  const { findings } = JSON.parse(out) as { readonly findings: readonly Found[] };
  return { code, errors: findings.filter(({ level }) => level === "error") };
}

/** Writes a copy of the configuration with one change. */
function copyWith(name: string, pattern: RegExp, text: string): string {
  const file = join(nodes.folder, name);
  const before = readFileSync(nodes.config, "utf8");
  writeFileSync(file, before.replace(pattern, text));
  expect(readFileSync(file, "utf8")).not.toBe(before);
  return file;
}

beforeAll(async () => {
  nodes = await Nodes.make({ hosts: 2, proxies: 2 });
  nodes.startAll();
  await nodes.served();
  await until(async () => (await nodes.report("host-b"))?.role === "standby", { everyMs: 100 });
});

afterAll(() => nodes.end());

test("the doctor finds nothing wrong with a healthy cluster", async () => {
  let last: unknown;
  // A new standby may still be catching up.
  await until(async () => (last = await doctor()) && (last as { code: number }).code === 0, {
    everyMs: 500,
  });
  expect(last).toEqual({ code: 0, errors: [] });
});

test("the doctor gives nodes time to read a file that has just changed", async () => {
  const before = readFileSync(nodes.config, "utf8");
  // The nodes are in time, however slow this machine is.
  const clock = { ...systemClock, monotonicMs: () => systemClock.monotonicMs() / 20 };
  for (const text of [`${before}takeover: { timeout: 29s }\n`, before]) {
    writeFileSync(nodes.config, text);
    const { out } = await hotspare(["doctor", "--config", nodes.config], { clock, env: process.env });
    expect(out).toContain("is valid, and so is that of 4 nodes");
  }
});

test("a proxy that stops and still has a request gets the cure to wait, before any firewall is blamed", async () => {
  const upload = connect(nodes.proxies.get("proxy-2")?.listen ?? 0, "127.0.0.1").on("error", () => undefined);
  const fields = "Host: a\r\nContent-Type: application/json\r\nContent-Length: 2\r\nExpect: 100-continue";
  upload.write(`PUT /spaces/slow HTTP/1.1\r\n${fields}\r\n\r\n`);
  await once(upload, "data");
  const ended = nodes.signal("proxy-2", "SIGTERM");
  const listener = `http://127.0.0.1:${nodes.proxies.get("proxy-2")?.listen}/`;
  await until(
    () =>
      fetch(listener, { headers: { connection: "close" } }).then(
        () => false,
        () => true,
      ),
    { everyMs: 20 },
  );
  expect((await doctor()).errors).toMatchObject([
    { mend: expect.stringMatching(/^if somebody stops proxy-2, .* wait/) },
  ]);
  upload.destroy();
  await ended;
  nodes.start("proxy-2");
  await until(async () => (await doctor()).code === 0, { everyMs: 500 });
});

test("a host that stops and still has a request is called so, and neither the vault nor a firewall is blamed", async () => {
  const id = (await nodes.primary()) === "host-a" ? "host-b" : "host-a";
  const upload = connect(nodes.hosts.get(id)?.listen ?? 0, "127.0.0.1").on("error", () => undefined);
  const fields = "Host: a\r\nContent-Type: application/json\r\nContent-Length: 2\r\nExpect: 100-continue";
  upload.write(`PUT /spaces/slow HTTP/1.1\r\n${fields}\r\n\r\n`);
  await once(upload, "data");
  const ended = nodes.signal(id, "SIGTERM");
  const shown = async () => (await nodes.status()).hosts.find((host) => host.id === id);
  await until(async () => (await shown())?.health === "down", { everyMs: 100 });
  expect(await shown()).toMatchObject({ reason: "stopping" });
  expect((await doctor()).errors.map(({ text }) => text)).toEqual([
    `${id} is stopping, and finishes its last requests`,
  ]);
  upload.destroy();
  await ended;
  nodes.start(id);
  await until(async () => (await doctor()).code === 0, { everyMs: 500 });
});

test("the forecast names the host that then takes over, and events tell of it", async () => {
  const [before, after] = (await nodes.primary()) === "host-a" ? ["host-a", "host-b"] : ["host-b", "host-a"];
  const said = await run(nodes.config, "simulate", "--kill", before, "--json");
  expect([said.code, JSON.parse(said.out)]).toMatchObject([
    0,
    { pools: [{ primary: before, successor: after }], doubts: [] },
  ]);
  expect(await run(nodes.config, "simulate", "--kill", "host-a,host-b")).toMatchObject({ code: 69 });
  expect(await run(nodes.config, "simulate", "--kill", before, "--kill", after)).toMatchObject({ code: 69 });
  for (const wrong of [["host-x"], [before, "--host", "host-x"]])
    expect(await run(nodes.config, "simulate", "--kill", ...wrong)).toMatchObject({ code: 64 });
  await nodes.signal(before, "SIGKILL");
  await until(async () => (await nodes.primary()) === after, { everyMs: 50 });
  const { out } = await run(nodes.config, "events", "--since", "5m");
  expect(out).toMatch(new RegExp(`${before} is down: `));
  expect(out).toMatch(new RegExp(`${after}: takes over pool main in epoch 2; order of proxy-\\d: `));
  expect(out).not.toContain("no events from");

  const { code, errors } = await doctor();
  expect(code).toBe(69);
  expect(errors).toContainEqual(
    expect.objectContaining({ subject: "listeners", text: expect.stringContaining(`${before} does not answer`) }),
  );
  expect(errors).toContainEqual(
    expect.objectContaining({ subject: "pools", text: expect.stringContaining("no host could take it over") }),
  );
  nodes.start(before);
  await until(async () => (await nodes.report(before))?.role === "standby", { everyMs: 100 });
});

test("the doctor finds another copy of the file, a foreign vault and an open secret, and ends with 78", async () => {
  const differing = await doctor(copyWith("other.yaml", /$/, "takeover: { timeout: 9s }\n"));
  expect(differing.code).toBe(78);
  expect(differing.errors.map(({ text }) => text)).toEqual([
    expect.stringMatching(/^host-a, host-b, proxy-1, proxy-2 run with another/),
  ]);

  const foreign = await doctor(copyWith("foreign.yaml", /id: [0-9a-f]{4}/, "id: 0000"));
  expect(foreign.code).toBe(78);
  expect(foreign.errors).toContainEqual(expect.objectContaining({ subject: "vault" }));
  expect(foreign.errors).toContainEqual(
    expect.objectContaining({ text: expect.stringMatching(/^host-b is on the vault/) }),
  );

  chmodSync(join(nodes.folder, "cluster.key"), 0o644);
  const open = await doctor();
  chmodSync(join(nodes.folder, "cluster.key"), 0o600);
  expect(open.code).toBe(78);
  expect(open.errors).toContainEqual(
    expect.objectContaining({ subject: "secret", text: expect.stringContaining("0644") }),
  );
});

test("the doctor names a host that answers at the address of another node", async () => {
  const [a, b] = ["host-a", "host-b"].map((id) => String(nodes.hosts.get(id)?.control));
  const swapped = readFileSync(nodes.config, "utf8")
    .replace(`:${a}"`, ':x"')
    .replace(`:${b}"`, `:${a}"`)
    .replace(':x"', `:${b}"`);
  const file = join(nodes.folder, "swapped.yaml");
  writeFileSync(file, swapped);
  const { code, errors } = await doctor(file);
  expect(code).toBe(78);
  expect(errors).toContainEqual(
    expect.objectContaining({ text: expect.stringMatching(/^host-a: at its control address .* host-b answers/) }),
  );
});
