/** The events of a proxy outlive its process, within a bound, whatever happens to the file. */
import { appendFileSync, existsSync, mkdtempSync, rmSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { EventFile } from "../../../proxy/status/event-file.ts";
import { EventLog } from "../../../proxy/status/event-log.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { until } from "../../until.ts";

function newFile(...below: string[]): string {
  const folder = mkdtempSync(join(tmpdir(), "hotspare-events-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return join(folder, ...below, "logs", "proxy-1.events");
}

let wallMs = 0;

function start(file: string) {
  const log = new EventLog({ ...systemClock, wallMs: () => (wallMs += 1) });
  const events = new EventFile(file, log);
  return {
    see: (headline: string, detail = "") => log.add({ type: "attention", headline, detail, isOver: false }),
    read: async () => (await events.read()).map((note) => (note as { headline?: string }).headline),
  };
}

/** The proxy may rename the file at any moment. */
const textIn = (file: string): Promise<string> => readFile(file, "utf8").catch(() => "");

const written = (file: string, text: string): Promise<void> =>
  until(async () => (await textIn(file)).includes(text) || (await textIn(`${file}.old`)).includes(text));

test("a proxy has the events of its last process, also behind a line that a power cut has broken", async () => {
  const file = newFile();
  start(file).see("before");
  await written(file, "before");
  appendFileSync(file, '\nnull\n{"atMs":1,"ty');
  const next = start(file);
  next.see("after");
  await written(file, "after");
  expect([await next.read(), await start(file).read()]).toEqual([
    ["before", "after"],
    ["before", "after"],
  ]);
});

test("a proxy without a place for the file has its own events, and creates no folders above it", async () => {
  const file = newFile("deleted");
  const proxy = start(file);
  proxy.see("now");
  expect(await proxy.read()).toEqual(["now"]);
  expect(existsSync(join(file, "../.."))).toBe(false);
});

test("a proxy forgets the oldest events, so that the others fit into a message", async () => {
  const file = newFile();
  const proxy = start(file);
  for (let number = 0; number < 30; number += 1) {
    proxy.see(`event ${number}.`, "ä".repeat(50_000));
    await written(file, `event ${number}.`);
  }
  const kept = await proxy.read();
  expect(kept.at(-1)).toBe("event 29.");
  expect(kept.length).toBeGreaterThan(3);
  expect(kept.length * 100_000).toBeLessThan(1024 * 1024);
});
