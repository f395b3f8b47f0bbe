import { cpSync, linkSync, mkdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { requireSoleHost } from "../../../host/node/sole-host.ts";
import type { HotspareError } from "../../../shared/errors.ts";
import { writeHostStatusFile } from "../../../shared/formats/host-status-file.ts";
import { randomId, type BootId, parseNodeId } from "../../../shared/ids.ts";
import { systemRandom } from "../../../shared/random.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { TestDirectory } from "../../shared/vault/test-vaults.ts";

const host = parseNodeId("host-a");
let directory: TestDirectory;
let waits = 0;
let reasons: string[] = [];
/** Counts the waits, and ends each at once. */
const clock = {
  ...systemClock,
  after: (_: number, run: () => void) => {
    waits += 1;
    return systemClock.after(0, run);
  },
};

beforeEach(() => {
  directory = new TestDirectory();
  waits = 0;
  reasons = [];
});
afterEach(() => directory.remove());

/** Starts a host that ends before it writes its status file. */
async function begin(data: string): Promise<BootId> {
  const [vault, bootId] = [directory.open(), randomId<BootId>(systemRandom)];
  const onWait = (reason: string): void => void reasons.push(reason);
  await requireSoleHost({ vault, directory: directory.path, host, bootId, place: "here", data, clock, onWait });
  return bootId;
}

/** Starts a host that writes its status file once, as one that is killed soon after. */
async function live(data: string, restMs?: number): Promise<void> {
  const [vault, bootId] = [directory.open(), await begin(data)];
  await writeHostStatusFile(vault, {
    host,
    bootId,
    version: "test",
    tick: 1,
    wallMs: 0,
    pools: [],
    ...(restMs !== undefined && { restMs }),
  });
}

test("a host starts without a wait on its own data, and looks for the original on copied data", async () => {
  const [data, copy] = [join(directory.path, "data"), join(directory.path, "copy")];
  mkdirSync(data);
  await live(data);
  await live(data);
  expect(waits).toBe(0);
  cpSync(data, copy, { recursive: true });
  await live(copy);
  expect(waits).toBe(4);
  expect(reasons).toEqual([expect.stringContaining("its data may be a copy")]);
});

test("a host on a new disk says so, and those that end before their first sign of life cause no later wait", async () => {
  const [data, other] = [join(directory.path, "data"), join(directory.path, "other")];
  for (const folder of [data, other]) mkdirSync(folder);
  await live(data);
  await begin(data);
  await begin(data);
  await live(data);
  expect(waits).toBe(0);
  await live(other);
  expect(waits).toBe(4);
  expect(reasons).toEqual([expect.stringContaining("its data folder is new")]);
});

test("a host waits on copied data for as long as the original may rest its file in a bucket", async () => {
  const [data, copy] = [join(directory.path, "data"), join(directory.path, "copy")];
  mkdirSync(data);
  await live(data, 90_000);
  cpSync(data, copy, { recursive: true });
  await live(copy, 90_000);
  expect(waits).toBe(91);
});

test.each([
  ["starts although two members have different last files of its dead process", (read: number) => read % 2, "started"],
  ["does not start beside one that lives", (read: number) => read, "HS_HOST_TWICE"],
])("a host with a vault on members %s", async (_, tickAt, expected) => {
  const [earlier, bootId] = [randomId<BootId>(systemRandom), randomId<BootId>(systemRandom)];
  const real = directory.open();
  let reads = 0;
  const get: typeof real.get = async (name, range) => {
    reads += 1;
    await writeHostStatusFile(real, {
      host,
      bootId: earlier,
      version: "test",
      tick: tickAt(reads),
      wallMs: 0,
      pools: [],
    });
    return await real.get(name, range);
  };
  const vault = { get, hint: real.hint.bind(real) };
  const options = { vault, directory: "members://test", host, bootId, place: "here", data: directory.path, clock };
  const starting = requireSoleHost({ ...options, onWait: () => undefined }).then(() => "started");
  expect(await starting.catch((error: HotspareError) => error.code)).toBe(expected);
});

test("a start needs no new file for the note of earlier lives, because the disk may be full", async () => {
  const data = join(directory.path, "data");
  const [note, link] = [join(data, "boot"), join(data, "link")];
  mkdirSync(data);
  await live(data);
  linkSync(note, link);
  const bootId = await begin(data);
  expect(readFileSync(link, "utf8")).toContain(bootId);
});
