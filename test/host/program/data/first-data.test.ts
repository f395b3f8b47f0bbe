/** Which host begins a pool whose server brings its data along. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { beforeEach, expect, onTestFinished, test } from "vitest";
import { FirstData } from "../../../../host/program/data/first-data.ts";
import type { Store } from "../../../../host/store/store.ts";
import type { StatusFileReader } from "../../../../host/vault/host-status-files.ts";
import type { NodeId, PoolId } from "../../../../shared/ids.ts";

const NO_VERSION = {
  read: () => {
    throw new Error("the state has no tables yet");
  },
} as unknown as Store;
const HOSTS = ["host-a", "host-b", "host-c"] as NodeId[];

let root: string;
let nowMs: number;
let hosts: ReadonlyMap<NodeId, FirstData>;
let running: Set<NodeId>;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "hs-first-"));
  onTestFinished(() => rmSync(root, { recursive: true }));
  [nowMs, running] = [0, new Set(HOSTS)];
  const readStatusFile: StatusFileReader = async (host) => {
    const report = hosts.get(host)?.report(NO_VERSION);
    // The file of a host that does not run stays as it is.
    const status = { bootId: host, tick: running.has(host) ? nowMs : 0, pools: [{ firstData: report }] };
    return { status, askedMs: nowMs, isHeard: false } as unknown as Awaited<ReturnType<StatusFileReader>>;
  };
  const clock = { monotonicMs: () => nowMs };
  hosts = new Map(
    HOSTS.map((host) => {
      for (const folder of ["pools", "data"]) mkdirSync(join(root, host, folder), { recursive: true });
      const [data, pools] = [join(root, host, "data"), join(root, host, "pools")];
      const others = (): readonly NodeId[] => HOSTS.filter((other) => other !== host);
      const isFirst = host === "host-a";
      return [host, new FirstData({ data, pools, pool: "main" as PoolId, isFirst, others, readStatusFile, clock })];
    }),
  );
});

const put = (host: string, content: string): void => {
  const file = join(root, host, "data", "shop.db");
  writeFileSync(file, content);
  utimesSync(file, 1e9, 1e9);
};

/** Returns the hosts that would begin the pool after so many seconds. */
async function begin(seconds: number): Promise<readonly string[]> {
  for (let second = 0; second < seconds; second += 1) {
    nowMs += 1000;
    for (const host of running) hosts.get(host)?.problem(NO_VERSION);
    await new Promise((resolve) => setImmediate(resolve));
  }
  return [...running].filter((host) => hosts.get(host)?.problem(NO_VERSION) === null);
}
const problemOf = (host: string): string | null | undefined => hosts.get(host as NodeId)?.problem(NO_VERSION);

test("a pool begins on the host with the data, while the first one has an empty folder", async () => {
  put("host-b", "1438 orders");
  expect(await begin(60)).toEqual(["host-b"]);
  expect(problemOf("host-a")).toMatch(/has none\. It begins on host-b$/);
});

test("a pool begins on the first host if no host has data", async () => {
  expect(await begin(5)).toEqual(["host-a"]);
});

test.each(["host-a", "host-b"])("a folder that %s cannot list does not count as empty", async (host) => {
  const data = join(root, host, "data");
  rmSync(data, { recursive: true });
  // Root may read every folder, but no link to itself.
  symlinkSync(data, data);
  expect(await begin(60)).toEqual([]);
  expect(problemOf(host)).toMatch(/data \(ELOOP\), and the pool begins on no host until/);
  rmSync(data);
  mkdirSync(data);
  put(host, "1234 notes");
  expect(await begin(5)).toEqual([host]);
});

test("a host with an empty folder does not begin while another one may have data", async () => {
  running.delete(HOSTS[2] as NodeId);
  expect(await begin(5)).toEqual([]);
  expect(problemOf("host-a")).toMatch(/This host waits until host-c can say whether it has data$/);
  expect(await begin(60)).toEqual([]);
  expect(problemOf("host-a")).toContain("host-c may have data, and must start first");
  writeFileSync(join(root, "host-a", "data", "begin"), "");
  expect(await begin(5)).toEqual(["host-a"]);
});

test("a pool begins on no host while two have different data, and the hosts say what to do", async () => {
  put("host-a", "old");
  put("host-c", "newer");
  expect(await begin(60)).toEqual([]);
  expect(problemOf("host-c")).toMatch(/host-a have different data .* on none of them\. Keep the right data, and move/);
  rmSync(join(root, "host-a", "data", "shop.db"));
  expect(await begin(5)).toEqual(["host-c"]);
});

test("a host with data does not wait for ever for one that is not there, nor mind the same data elsewhere", async () => {
  for (const host of ["host-a", "host-b"]) put(host, "orders");
  running.delete(HOSTS[2] as NodeId);
  expect(await begin(2)).toEqual([]);
  expect(await begin(60)).toEqual(["host-a", "host-b"]);
});

test("a host whose note of a former pool is deleted first does not begin beside other data", async () => {
  const note = (host: string): string => join(root, host, "pools", "former", "program");
  for (const host of HOSTS) {
    mkdirSync(note(host), { recursive: true });
    writeFileSync(join(note(host), "holds"), join(root, host, "data"));
  }
  put("host-a", "1438 orders");
  put("host-c", "none");
  expect(await begin(120)).toEqual([]);
  rmSync(join(note("host-c"), "holds"));
  expect(problemOf("host-c")).toContain("have different data");
});
