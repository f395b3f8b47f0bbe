/** Several hosts of one machine run their server in the same folder, as under `hotspare up`. */
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";
import { readNotes } from "./notes-load.ts";

const SERVER = join(import.meta.dirname, "../../examples/notes/server.js");

let nodes: Nodes;
afterEach(({ task }) => nodes.end({ keep: task.result?.state === "fail" }));

async function begin(start: string): Promise<void> {
  const pools = `pools: [{ id: main, run: "exec node ${SERVER}", data: ./notes, start: ${start} }]`;
  nodes = await Nodes.make({ hosts: 2, proxies: 1, extra: `health: { stable: 0, damp: 0 }\n${pools}` });
  mkdirSync(join(nodes.folder, "notes"));
  nodes.startAll();
  await nodes.served();
  await until(async () => (await nodes.status()).pools[0]?.standbys.length === 1);
}

async function write(name: string): Promise<void> {
  expect((await fetch(`${nodes.url()}/files/${name}`, { method: "PUT", body: name })).status).toBe(200);
  expect((await fetch(nodes.url(), { method: "POST", body: name })).status).toBe(201);
}

test.each(["takeover", "loaded"])(
  "a paused primary that wakes up leaves the files of the next one alone, with start: %s",
  async (start) => {
    await begin(start);
    const paused = await nodes.served();
    await write("a");
    await nodes.signal(paused, "SIGSTOP");
    await write("b");
    await nodes.signal(paused, "SIGCONT");
    await until(async () =>
      (await nodes.output("switchover", "--dry-run", "--json")).includes(`"successor":"${paused}"`),
    );
    await write("c");
    await nodes.command("switchover");
    expect(readdirSync(join(nodes.folder, "notes"))).toEqual(expect.arrayContaining(["a", "b", "c"]));
    expect(await readNotes(nodes.url())).toEqual(["a", "b", "c"]);
    for (const id of nodes.hosts.keys()) expect(nodes.log(id)).not.toContain("changed from outside");
  },
);

test("a host keeps and names a file that came into the folder while the server ran in another one", async () => {
  await begin("early");
  const first = await nodes.served();
  const [second = ""] = [...nodes.hosts.keys()].filter((id) => id !== first);
  await write("a");
  await until(() => nodes.log(second).includes("answers, in advance"));
  await nodes.command("switchover");
  await until(() => nodes.log(first).includes("answers, in advance"));
  writeFileSync(join(nodes.folder, "notes", "upload"), "past $DATA");
  await nodes.command("switchover");
  for (const id of [second, first]) await nodes.signal(id, "SIGTERM");
  nodes.start(first);
  await until(async () => (await fetch(nodes.url())).ok);
  expect(existsSync(join(nodes.folder, "notes", "upload"))).toBe(false);
  const [, kept = "nowhere"] = /The changed files are in (\S+)\. /.exec(nodes.log(first)) ?? [];
  expect(readFileSync(join(kept, "upload"), "utf8")).toBe("past $DATA");
});
