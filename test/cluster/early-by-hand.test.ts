/** A host that is alone on its machine starts its server early in the configured folder, which people also change by hand. */
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";

const SERVER = join(import.meta.dirname, "../../examples/notes/server.js");

test("the pool takes each change of the stopped folder of its last primary, with start: early", async () => {
  const pools = `pools: [{ id: main, run: ${JSON.stringify(`exec node ${SERVER}`)}, data: ./notes, start: early }]`;
  const nodes = await Nodes.make({ hosts: 1, proxies: 1, extra: pools });
  onTestFinished(() => nodes.end());
  mkdirSync(join(nodes.folder, "notes"));
  nodes.startAll();
  const file = join(nodes.folder, "notes", "by-hand.txt");
  for (const text of ["first", "second", "third"]) {
    await nodes.served();
    await until(async () => (await fetch(nodes.url(), { method: "POST", body: text })).ok);
    await nodes.signal("host-a", "SIGTERM");
    writeFileSync(file, text);
    nodes.start("host-a");
    await until(async () => (await fetch(nodes.url())).ok);
    expect(readFileSync(file, "utf8")).toBe(text);
  }
});
