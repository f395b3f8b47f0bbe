/** After a short partition the system still delivers a request that the proxy has given up, and has sent again since. */
import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";
import { readNotes } from "./notes-load.ts";

const SERVER = join(import.meta.dirname, "..", "..", "examples", "notes", "server.js");

let nodes: Nodes;
afterEach(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));

async function post(host: string, number: number, attempt: number): Promise<number> {
  const headers = { "hotspare-request": `${"1a".repeat(16)}-${number}`, "hotspare-attempt": String(attempt) };
  const url = `http://127.0.0.1:${nodes.hosts.get(host)?.listen}/notes`;
  return (await fetch(url, { method: "POST", headers, body: `note ${number}` })).status;
}

test("a first attempt that reaches a server after the second one has no effect, also at the next primary", async () => {
  nodes = await Nodes.make({ hosts: 2, extra: `pools: [{ id: main, run: "node ${SERVER}", data: ./notes }]` });
  mkdirSync(join(nodes.folder, "notes"));
  nodes.startAll();
  expect(await nodes.served()).toBe("host-a");
  await until(async () => (await nodes.status()).pools[0]?.standbys.length === 1);
  expect(await post("host-a", 1, 2)).toBe(201);
  await post("host-a", 1, 1);
  await Promise.all([1, 2, 3].map((attempt) => post("host-a", 2, attempt)));
  await nodes.command("switchover");
  expect(await post("host-b", 1, 1)).toBe(201);
  expect(await readNotes(`${nodes.url()}/notes`)).toEqual(["note 1", "note 2"]);
});
