/**
 * Measures the cost of files for a host: uploads and downloads a large one, and lists, finds and deletes very many
 * small ones. The host runs in its own process on this machine's disk. Its resident memory must not grow with either.
 *
 *     node bench/files.ts [--gib 10] [--entries 1000000]
 */
import { fork, type ChildProcess } from "node:child_process";
import { createHash } from "node:crypto";
import { once } from "node:events";
import { Agent, request } from "node:http";
import { Readable } from "node:stream";
import { pipeline } from "node:stream/promises";
import { parseArgs } from "node:util";
import { plainTable } from "../deploy/cli/terminal/plain-table.ts";
import { numberOption } from "../test/number-option.ts";
import type { Used } from "./lone-host-main.ts";

const { values } = parseArgs({
  options: { gib: { type: "string", default: "10" }, entries: { type: "string", default: "1000000" } },
});
const bytes = Math.round(numberOption("--gib", values.gib, { least: 0.01, most: 500 }) * 1024 ** 3);
const entries = numberOption("--entries", values.entries, { least: 1000, most: 100_000_000 });

const MIB = 1024 ** 2;
const CHUNK_BYTES = MIB;
/** Number of entries in one transaction. */
const MANY = 1000;
const SAMPLES = 200;

interface Host {
  readonly process: ChildProcess;
  readonly url: string;
  readonly agent: Agent;
}

/** Returns the highest memory use so far, in MiB. */
async function memoryOf({ process }: Host): Promise<string> {
  process.send("used");
  const [{ mostResidentBytes }] = (await once(process, "message")) as [Used];
  return `${Math.round(mostResidentBytes / MIB)} MiB`;
}

/** All parts differ, so that the store cannot reuse any. */
function* content(length: number): Generator<Buffer> {
  const chunk = Buffer.alloc(CHUNK_BYTES, "a file of many parts ");
  for (let at = 0; at < length; at += CHUNK_BYTES) {
    chunk.writeDoubleLE(at);
    yield Buffer.from(chunk.subarray(0, Math.min(CHUNK_BYTES, length - at)));
  }
}

async function putLarge({ url, agent }: Host, hash: ReturnType<typeof createHash>): Promise<void> {
  const sent = request(`${url}/files/large`, { method: "PUT", agent, headers: { "content-length": bytes } });
  const hashing = function* (): Generator<Buffer> {
    for (const chunk of content(bytes)) {
      hash.update(chunk);
      yield chunk;
    }
  };
  const [[answer]] = await Promise.all([
    once(sent, "response") as Promise<[Readable & { statusCode: number }]>,
    pipeline(Readable.from(hashing()), sent),
  ]);
  if (answer.statusCode !== 201) throw new Error(`${answer.statusCode} ${await text(answer)}`);
  answer.resume();
}

async function readLarge({ url, agent }: Host, hash: ReturnType<typeof createHash>): Promise<void> {
  const asked = request(`${url}/files/large`, { agent }).end();
  const [answer] = (await once(asked, "response")) as [Readable];
  for await (const chunk of answer) hash.update(chunk as Buffer);
}

async function text(stream: Readable): Promise<string> {
  return Buffer.concat(await stream.toArray()).toString();
}

async function ask(url: string, init: RequestInit = {}): Promise<Response> {
  const answer = await fetch(url, init);
  if (!answer.ok) throw new Error(`${answer.status} ${await answer.text()}`);
  return answer;
}

async function putMany({ url }: Host): Promise<void> {
  const headers = { "tus-resumable": "1.0.0", "upload-length": "5", "content-type": "application/offset+octet-stream" };
  const upload = (await ask(`${url}/uploads`, { method: "POST", headers, body: "small" })).headers.get("location");
  const id = upload?.split("/").at(-1);
  for (let first = 0; first < entries; first += MANY) {
    const operations = Array.from({ length: Math.min(MANY, entries - first) }, (_, n) => ({
      putFile: nameOf(first + n),
      upload: id,
    }));
    const body = JSON.stringify({ operations });
    await (
      await ask(`${url}/transactions`, { method: "POST", headers: { "content-type": "application/json" }, body })
    ).text();
  }
}

const nameOf = (at: number): string => `many/${String(at).padStart(9, "0")}`;

/** Returns the median of requests spread over all entries. */
async function median(run: (at: number) => Promise<Response>): Promise<string> {
  const times: number[] = [];
  for (let sample = 0; sample < SAMPLES; sample += 1) {
    const startMs = performance.now();
    await (await run(Math.floor((sample / SAMPLES) * entries))).arrayBuffer();
    times.push(performance.now() - startMs);
  }
  return `${(times.toSorted((one, other) => one - other)[SAMPLES / 2] ?? 0).toFixed(1)} ms`;
}

const child = fork(new URL("lone-host-main.ts", import.meta.url));
const [address] = (await once(child, "message")) as [string];
const host: Host = { process: child, url: `http://${address}/spaces/bench`, agent: new Agent({ keepAlive: true }) };
const rows: (readonly string[])[] = [];

/** Prints one row: the duration, and the highest memory use so far. */
async function measure(
  name: string,
  run: () => Promise<string | void>,
  unit?: { count: number; name: string },
): Promise<void> {
  const startMs = performance.now();
  const told = await run();
  const seconds = (performance.now() - startMs) / 1000;
  const rate = unit === undefined ? `${seconds.toFixed(2)} s` : `${Math.round(unit.count / seconds)} ${unit.name}/s`;
  rows.push([name, told ?? rate, await memoryOf(host)]);
}

try {
  await measure("before", async () => void (await ask(host.url, { method: "PUT" })));
  const [sent, received] = [createHash("sha256"), createHash("sha256")];
  const size = { count: bytes / MIB, name: "MiB" };
  await measure(`put ${values.gib} GiB`, () => putLarge(host, sent), size);
  await measure("read it back", () => readLarge(host, received), size);
  if (sent.digest("hex") !== received.digest("hex")) throw new Error("it came back with other bytes");
  await measure(`${entries} entries, ${MANY} a commit`, () => putMany(host), { count: entries, name: "entries" });
  await measure("read one of them, median", () => median((at) => ask(`${host.url}/files/${nameOf(at)}`)));
  await measure("a page of 100, median", () => median((at) => ask(`${host.url}/files?after=${nameOf(at)}`)));
  await measure("delete the space", async () => void (await ask(host.url, { method: "DELETE" })));
  process.stdout.write(`${plainTable(["", "", "host's memory, at most"], rows)}\n`);
} finally {
  host.agent.destroy();
  child.disconnect();
  await once(child, "exit");
}
