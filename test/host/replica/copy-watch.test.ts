/** Somebody deletes or replaces the data folder of a running host. */
import { cpSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, expect, test } from "vitest";
import { CopyWatch } from "../../../host/replica/copy-watch.ts";
import { sleep } from "../../../shared/clock.ts";
import { parseNodeId } from "../../../shared/ids.ts";
import { systemClock } from "../../../shared/system-clock.ts";
import { until } from "../../until.ts";
import { add, Cluster } from "./cluster.ts";
import { HandClock } from "./hand-clock.ts";

let cluster: Cluster;
beforeEach(() => (cluster = new Cluster()));
afterEach(() => cluster.end());

const deleteData = (host: string): void => rmSync(join(cluster.folder, host), { recursive: true });
const deleted = { code: "HS_DATA_UNSUITABLE", message: expect.stringContaining("A restart restores it") };

test("a standby whose data folder was deleted ends itself, and a new process restores the state", async () => {
  const a = await cluster.start("host-a", { first: true });
  await until(() => a.serving);
  await a.write(add("x"));
  const b = await cluster.start("host-b");
  await until(() => b.lsn === a.lsn);
  deleteData("host-b");
  await until(() => cluster.died.length > 0);
  expect(cluster.died[0]).toMatchObject(deleted);
  await b.stop();
  const again = await cluster.start("host-b");
  await until(() => again.lsn === a.lsn);
});

test("a standby whose data folder was just deleted writes no fence, and the primary goes on", async () => {
  const a = await cluster.start("host-a", { first: true });
  await until(() => a.serving);
  const b = await cluster.start("host-b");
  await until(() => b.lsn === a.lsn && b.fence !== null);
  const ordered = cluster.promote(b);
  deleteData("host-b");
  expect(await ordered).toMatchObject({ outcome: "refused", reason: expect.stringContaining("somebody has deleted") });
  await a.write(add("x"));
  expect(a.fence).toMatchObject({ epoch: 1, owner: parseNodeId("host-a") });
});

test("a primary whose data folder was deleted reports that, and still answers", async () => {
  const a = await cluster.start("host-a", { first: true });
  await until(() => a.serving);
  deleteData("host-a");
  await until(() => a.report(systemClock.monotonicMs()).alarm !== null);
  expect(a.report(systemClock.monotonicMs())).toMatchObject({
    alarm: expect.stringMatching(/^HS_DATA_UNSUITABLE: somebody has deleted .* A restart restores it from the vault$/),
    serving: true,
  });
  expect((await a.write(add("x"))).value).toBe("1");
  expect(cluster.died).toEqual([]);
});

test("a primary whose data folder was replaced by a copy reports that", async () => {
  const a = await cluster.start("host-a", { first: true });
  await until(() => a.serving);
  const [data, copy] = ["host-a", "copy"].map((name) => join(cluster.folder, name)) as [string, string];
  cpSync(data, copy, { recursive: true });
  renameSync(data, join(cluster.folder, "old"));
  renameSync(copy, data);
  const alarm = (): string | null => a.report(systemClock.monotonicMs()).alarm;
  await until(() => alarm() !== null);
  expect(alarm()).toContain("somebody has replaced");
  expect(a.serving).toBe(true);
});

test("a standby ends itself only after its handover has an answer", async () => {
  const a = await cluster.start("host-a", { first: true });
  await until(() => a.serving);
  const heard = a.awaitHandover();
  deleteData("host-a");
  await until(() => a.copyFault !== null);
  expect(await a.handOver(parseNodeId("host-b"), "test")).toBe(true);
  await until(() => a.report(systemClock.monotonicMs()).role === "standby");
  await sleep(systemClock, 600);
  expect(cluster.died).toEqual([]);
  heard();
  await until(() => cluster.died.length > 0);
  expect(cluster.died[0]).toMatchObject(deleted);
});

test("the watch tells of the end of a fault, also if another look has seen it first", () => {
  const [file, away] = [join(cluster.folder, "state.db"), join(cluster.folder, "away")];
  writeFileSync(file, "");
  const watch = new CopyWatch(() => file, new HandClock());
  renameSync(file, away);
  expect(watch.lookSometimes()).toBe(true);
  renameSync(away, file);
  expect(watch.look()).toBeNull();
  expect([watch.lookSometimes(), watch.lookSometimes()]).toEqual([true, false]);
});
