/**
 * Measures the cost of change feed readers for a host: memory for each, CPU time for each commit, and the delay between
 * a write and its event. Measures all rows in one run, each with its own host. In the last row the clients never read:
 * the host's memory must not grow with the events that it still owes them.
 *
 *     node bench/feed.ts [--readers 1,100,1000] [--commits 50] [--bytes 1024]
 */
import { fork, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { Agent, get, type IncomingMessage } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { plainTable } from "../deploy/cli/terminal/plain-table.ts";
import { numberOption } from "../test/number-option.ts";
import { until } from "../test/until.ts";
import type { Used } from "./lone-host-main.ts";

const { values } = parseArgs({
  options: {
    readers: { type: "string", default: "1,100,1000" },
    commits: { type: "string", default: "50" },
    bytes: { type: "string", default: "1024" },
  },
});
const commits = numberOption("--commits", values.commits, { least: 1, most: 10_000 });
const bytes = numberOption("--bytes", values.bytes, { least: 1, most: 1_000_000 });

/** Pause between two writes, so that each is measured alone. */
const REST_MS = 50;
/** Clients that never read: their number, and the size of each document that they should receive. */
const IDLERS = 100;
const OWED_BYTES = 32 * 1024;
const SPACE = "/spaces/s";

interface Load {
  readonly readers: number;
  readonly bytes: number;
  readonly reads: boolean;
}

async function used(host: ChildProcess): Promise<Used> {
  host.send("used");
  const [answer] = (await once(host, "message")) as [Used];
  return answer;
}

async function put(url: string, value: unknown): Promise<void> {
  const headers = { "content-type": "application/json" };
  const answer = await fetch(url, { method: "PUT", headers, body: JSON.stringify(value) });
  if (!answer.ok) throw new Error(await answer.text());
  await answer.arrayBuffer();
}

/** Opens a reader that records the delay of each event. Every chunk of the socket contains whole events or the beginning of one. */
async function open(url: string, agent: Agent, ages: number[] | null): Promise<IncomingMessage> {
  const asked = get(`${url}${SPACE}/changes`, { agent, headers: { accept: "text/event-stream" } });
  const [answer] = (await once(asked, "response")) as [IncomingMessage];
  answer.on("error", () => undefined);
  if (ages === null) return answer.pause();
  return answer.setEncoding("utf8").on("data", (text: string) => {
    for (const [, at] of text.matchAll(/"at":([\d.]+)/g)) ages.push(performance.now() - Number(at));
  });
}

/** Causes the host's one-time costs first, so that they do not count for a reader. */
async function warmUp(url: string): Promise<void> {
  const agent = new Agent();
  await put(`${url}${SPACE}`, {});
  for (let count = 0; count < 20; count += 1) await open(url, agent, []);
  for (let count = 0; count < 50; count += 1) await put(`${url}${SPACE}/documents/first`, count);
  agent.destroy();
}

async function measure({ readers, bytes, reads }: Load): Promise<readonly string[]> {
  const host = fork(new URL("lone-host-main.ts", import.meta.url));
  const agent = new Agent();
  try {
    const [address] = (await once(host, "message")) as [string];
    const url = `http://${address}`;
    await warmUp(url);
    const before = await used(host);
    const ages: number[] = [];
    for (let count = 0; count < readers; count += 1) await open(url, agent, reads ? ages : null);
    const opened = await used(host);
    for (let count = 0; count < commits; count += 1) {
      await put(`${url}${SPACE}/documents/d${count}`, { at: performance.now(), text: "x".repeat(bytes) });
      await sleep(REST_MS);
    }
    if (reads) await until(() => ages.length === readers * commits);
    const after = await used(host);
    const sorted = ages.toSorted((one, other) => one - other);
    const age = (share: number): string =>
      reads ? `${(sorted[Math.floor(share * sorted.length)] ?? 0).toFixed(1)} ms` : "–";
    // The cost of a single reader is below the normal variation of the host's memory.
    const each = ({ memoryBytes }: Used): string =>
      readers < 10 ? "–" : `${((memoryBytes - before.memoryBytes) / readers / 1024).toFixed(1)} KiB`;
    return [
      reads ? String(readers) : `${readers}, none reads`,
      each(opened),
      each(after),
      `${Math.round((commits * bytes) / 1024)} KiB`,
      `${((after.cpuMs - opened.cpuMs) / commits).toFixed(2)} ms`,
      age(0.5),
      age(0.99),
    ];
  } finally {
    agent.destroy();
    host.disconnect();
    await once(host, "exit");
  }
}

const counts = values.readers.split(",").map((text) => numberOption("--readers", text, { least: 1, most: 4000 }));
const loads: readonly Load[] = [
  ...counts.map((readers) => ({ readers, bytes, reads: true })),
  { readers: IDLERS, bytes: OWED_BYTES, reads: false },
];
const rows: (readonly string[])[] = [];
for (const load of loads) rows.push(await measure(load));
const titles = ["readers", "each, at rest", "each, afterwards", "told to each", "processor a commit", "age p50", "p99"];
process.stdout.write(`${plainTable(titles, rows)}\n`);
