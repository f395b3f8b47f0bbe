/** Compares each node's configuration with the file, and reports nodes that do not answer. */
import Fastify, { type FastifyInstance } from "fastify";
import type { AddressInfo } from "node:net";
import { statSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, it } from "vitest";
import { configurationAnswer } from "../../../shared/live-config/configuration-answer.ts";
import type { ConfigStatus } from "../../../shared/live-config/config-status.ts";
import { parseConfigText, loadConfig } from "../../../shared/config/load-config.ts";
import { parseBootId, parseNodeId } from "../../../shared/ids.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { mountMessages } from "../../mount-messages.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";
import { hotspare } from "../console.ts";

const folder = temporaryFolder();
const SECRET = "1".repeat(64);
const file = join(folder, "hotspare.yaml");
let nodes: FastifyInstance[];
let text: string;

/** Two nodes whose configuration the test sets; the third does not run. */
let standings: Record<string, Partial<ConfigStatus>>;

async function node(id: string, says: boolean): Promise<number> {
  const server = Fastify();
  nodes.push(server);
  await mountMessages(server, {
    self: parseNodeId(id),
    cluster: "demo",
    secret: Buffer.from(SECRET, "hex"),
    bootId: parseBootId("a".repeat(32)),
    clock: systemClock,
    handlers: says
      ? {
          configuration: async () =>
            configurationAnswer({ config: loadConfig(file, {}), problem: null, pendingRestart: [], ...standings[id] }),
        }
      : { appended: async () => ({ slot: 1 }) },
  });
  await server.listen({ host: "127.0.0.1", port: 0 });
  return (server.server.address() as AddressInfo).port;
}

async function cluster(more = "", older = false): Promise<void> {
  const [a, proxy] = [await node("host-a", true), await node("proxy-1", !older)];
  text = `cluster: demo
secret: { file: cluster.key }
vault: { directory: ./vault }
proxies: [{ id: proxy-1, listen: "127.0.0.1:60001", admin: "127.0.0.1:${proxy}" }]
hosts:
  # This one is ours.
  - { id: host-a, listen: "127.0.0.1:61001", control: "127.0.0.1:${a}", data: ./data }
${more}health: { interval: 250ms }
pools: [{ id: main, run: ./server, data: ./notes }]
`;
  writeFileSync(file, text);
  utimesSync(file, 0, 0);
}

const HOST_B = '  - { id: host-b, listen: "127.0.0.1:61003", control: "127.0.0.1:9", data: ./data-b }\n';
const diff = (...more: readonly string[]) =>
  hotspare(["config", "diff", "--config", file, ...more], { clock: systemClock });

beforeEach(() => {
  nodes = [];
  standings = {};
  writeFileSync(join(folder, "cluster.key"), `${SECRET}\n`, { mode: 0o600 });
});
afterEach(async () => {
  for (const server of nodes) await server.close();
});

it("config diff calls nodes that run with the file alike, and no answer contains the secret", async () => {
  await cluster();
  const { code, out } = await diff();
  expect([code, out]).toEqual([0, "host-a: same as the file\nproxy-1: same as the file"]);
  expect(
    JSON.stringify(configurationAnswer({ config: loadConfig(file, {}), problem: null, pendingRestart: [] })),
  ).not.toContain(SECRET);
});

it("config diff gives nodes time to read a file that has just changed", async () => {
  await cluster();
  const old = parseConfigText(text, file, {});
  let asked = 0;
  standings["host-a"] = {
    get config() {
      return (asked += 1) === 1 ? old : loadConfig(file, {});
    },
  };
  writeFileSync(file, text.replace("250ms", "500ms"));
  // The file is new, however slow this machine is.
  const clock = { ...systemClock, wallMs: () => statSync(file).mtimeMs };
  const { code, out } = await hotspare(["config", "diff", "--config", file], { clock });
  expect([code, out]).toEqual([0, "host-a: same as the file\nproxy-1: same as the file"]);
});

it("config diff gives nodes time to drop a host that was just removed", async () => {
  await cluster();
  const old = parseConfigText(text.replace("health:", `${HOST_B}health:`), file, {});
  let asked = 0;
  standings["host-a"] = {
    get config() {
      return (asked += 1) === 1 ? old : loadConfig(file, {});
    },
  };
  expect(await diff()).toMatchObject({ code: 0, out: "host-a: same as the file\nproxy-1: same as the file" });
});

it("config diff calls no copy odd if nodes only wait for a restart", async () => {
  await cluster();
  const before = { config: parseConfigText(text, file, {}), pendingRestart: ["rejoin"] };
  standings = { "host-a": before, "proxy-1": before };
  writeFileSync(file, `${text}rejoin: manual\n`);
  const { code, err } = await diff();
  expect(code).toBe(65);
  expect(err).toContain("(they wait for a restart). To do: restart host-a, proxy-1 (");
});

it("config diff lets no further node restart for a change while a host has not come back", async () => {
  await cluster(HOST_B);
  standings = { "host-a": { config: parseConfigText(text, file, {}), pendingRestart: ["rejoin"] } };
  writeFileSync(file, `${text}rejoin: manual\n`);
  expect((await diff()).err).toMatch(/To do: first find out why host-b does not answer, .* Only then: restart host-a /);
});

it("config diff names nodes that run with another file, key by key, with pending restarts and errors of their file", async () => {
  await cluster();
  const other = text.replace("250ms", "500ms").replace("./data", "/elsewhere").replace("./notes", "/mnt/notes");
  standings["host-a"] = {
    config: parseConfigText(`${other}rejoin: manual\n`, file, {}),
    pendingRestart: ["hosts[host-a].listen"],
  };
  standings["proxy-1"] = { problem: "hotspare.yaml:9: health.interval: found soon" };
  const { code, out, err } = await diff();
  expect(code).toBe(65);
  expect(err).toContain("HS_CONFIG_DIFFERS");
  expect(err).toContain("as many nodes run with");
  expect(err).toMatch(/To do: correct the file on the machines of proxy-1\. Then decide .*\. Then restart host-a \(/);
  expect(out.split("\n")).toEqual([
    "host-a: runs with another configuration",
    "  health.interval  runs with 500ms, the file says 250ms",
    "  rejoin           runs with manual, the file says auto",
    "  needs a restart for: hosts[host-a].listen",
    "proxy-1: runs with the same configuration",
    "  its file is not valid: hotspare.yaml:9: health.interval: found soon",
  ]);
  const { nodes: told } = JSON.parse((await diff("--json")).out) as { nodes: readonly object[] };
  expect(told[0]).toMatchObject({
    node: "host-a",
    reached: true,
    differences: [
      { key: "health.interval", runs: "500ms", file: "250ms" },
      { key: "rejoin", runs: "manual", file: "auto" },
    ],
  });
});

it("config diff says in one line that a node lacks a host, and names a node that does not run", async () => {
  await cluster(HOST_B);
  const without = text.replace(HOST_B, "");
  standings["host-a"] = { config: parseConfigText(without, file, {}) };
  const { code, out } = await diff();
  expect(code).toBe(65);
  expect(out).toMatch(/^ {2}hosts\[host-b\] +runs with not there, the file says there$/m);
  expect(out).toMatch(/^host-b: no configuration: 127\.0\.0\.1:9: refused/m);
});

it("config diff gives no verdict if one node cannot be asked and the others are alike", async () => {
  await cluster(HOST_B);
  const { code, err } = await diff();
  expect(code).toBe(69);
  expect(err).toContain("HS_UNREACHABLE");
});

it("config diff says that nodes of an older version cannot be compared", async () => {
  await cluster("", true);
  const { code, out } = await diff();
  expect([code, out]).toEqual([69, expect.stringContaining("its version does not report its configuration")]);
});
