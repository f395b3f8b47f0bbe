/**
 * A process that reads the logs of nodes through a pipe hangs: it neither reads nor closes. The pipe blocks its writers,
 * as after any program that shared it with the node has ended.
 */
import { execFileSync, spawnSync } from "node:child_process";
import { closeSync, constants, openSync, readSync, writeSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { until } from "../until.ts";
import { Nodes } from "./nodes.ts";

const { O_NONBLOCK, O_RDWR, O_WRONLY } = constants;

class HungReader {
  /** What a node gets as its output. */
  readonly writer: number;
  readonly #reader: number;
  #text = "";

  constructor(pipe: string) {
    execFileSync("mkfifo", [pipe]);
    this.#reader = openSync(pipe, O_RDWR | O_NONBLOCK);
    this.writer = openSync(pipe, O_WRONLY);
  }

  /** Fills the pipe to its last byte. */
  fill(): void {
    for (let size = 65_536; size >= 1;) {
      try {
        writeSync(this.#reader, `${".".repeat(size - 1)}\n`);
      } catch {
        size = Math.floor(size / 2);
      }
    }
  }

  /** Returns everything that was written until now. */
  read(): string {
    const bytes = Buffer.alloc(65_536);
    for (;;) {
      try {
        this.#text += bytes.toString("utf8", 0, readSync(this.#reader, bytes));
      } catch {
        return this.#text;
      }
    }
  }

  close(): void {
    closeSync(this.writer);
    closeSync(this.#reader);
  }
}

let nodes: Nodes;
const readers = new Map<string, HungReader>();

beforeAll(async () => {
  nodes = await Nodes.make({ hosts: 1 });
  for (const id of nodes.ids) {
    const reader = new HungReader(join(nodes.folder, `${id}.pipe`));
    readers.set(id, reader);
    nodes.start(id, reader.writer);
  }
  await nodes.served();
});
afterAll(async () => {
  await nodes.end();
  for (const reader of readers.values()) reader.close();
});

test("host and proxy go on serving, and report the lost lines when somebody reads again", async () => {
  for (const reader of readers.values()) {
    // Node.js makes the outputs of its children blocking, and those of everybody who shares them.
    spawnSync(process.execPath, ["-e", ""], { stdio: ["ignore", reader.writer, reader.writer] });
    reader.fill();
  }
  // Every node logs a decision.
  await nodes.command("maintenance", "on", "--reason", "test");
  await nodes.command("maintenance", "off");
  const answer = await fetch(`${nodes.url()}/spaces/s`, { method: "PUT", signal: AbortSignal.timeout(30_000) });
  expect(answer.status).toBe(201);

  for (const reader of readers.values()) reader.read();
  await nodes.command("maintenance", "on", "--reason", "test");
  for (const [id, reader] of readers) {
    await until(() => /lines of the log were lost.*\n/.test(reader.read()));
    const line = reader
      .read()
      .split("\n")
      .find((found) => found.includes("lines of the log were lost"));
    expect(JSON.parse(line ?? ""), id).toMatchObject({ lines: expect.any(Number) as number });
  }
  expect(nodes.unexpectedEnds).toEqual([]);
});
