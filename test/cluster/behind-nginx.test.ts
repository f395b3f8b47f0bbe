/** A server whose backend listens at a fixed port behind nginx. */
import { spawnSync } from "node:child_process";
import { mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect } from "vitest";
import { until } from "../until.ts";
import { freePorts } from "./free-ports.ts";
import { Nodes } from "./nodes.ts";
import { readNotes, writeNotes } from "./notes-load.ts";
import { testWith } from "./test-with.ts";

const SERVER = join(import.meta.dirname, "../../examples/notes/server.js");
const SCRIPT = join(import.meta.dirname, "nginx-server.sh");
const missing = spawnSync("nginx", ["-v"]).status === 0 ? null : "nginx";

let nodes: Nodes;
afterEach(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));

async function begin(start: "takeover" | "early"): Promise<void> {
  const [port] = await freePorts(1);
  const pools = `pools: [{ id: main, run: "exec sh ${SCRIPT} ${SERVER} ${port}", data: ./notes, start: ${start} }]`;
  nodes = await Nodes.make({ hosts: 3, proxies: 1, extra: `health: { stable: 0, damp: 0 }\n${pools}` });
  mkdirSync(join(nodes.folder, "notes"));
  nodes.startAll();
  await nodes.served();
  await until(async () => (await nodes.status()).pools[0]?.standbys.length === 2);
  await until(async () => (await fetch(`${nodes.url()}/notes`)).ok);
}

async function expectEachNoteOnce(run: () => Promise<void>): Promise<void> {
  const url = `${nodes.url()}/notes`;
  const written = await writeNotes(url, { clients: 4, times: 3, run });
  await switchOver();
  expect(await readNotes(url)).toEqual(written);
}

const switchOver = async (): Promise<void> => void (await nodes.command("switchover"));

testWith(missing, "requests wait for a backend that starts later than nginx", async () => {
  await begin("takeover");
  await expectEachNoteOnce(switchOver);
});

testWith(missing, "the host starts the server anew if its backend dies, and no request fails", async () => {
  await begin("takeover");
  const backend = (): string => readFileSync(join(nodes.folder, "backend.pid"), "utf8");
  await expectEachNoteOnce(async () => {
    const pid = backend();
    process.kill(Number(pid), "SIGKILL");
    await until(() => backend() !== pid);
  });
});

testWith(missing, "standbys on one machine do not start a server with a fixed inner port in advance", async () => {
  await begin("early");
  await expectEachNoteOnce(switchOver);
  await until(async () => /cannot start in advance.*also listens on port \d+/.test(await nodes.output("status")));
  expect(await nodes.output("doctor")).toMatch(/warn.*cannot start in advance/);
});
