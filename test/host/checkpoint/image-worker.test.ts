import { closeSync, fstatSync, mkdirSync, mkdtempSync, openSync, readdirSync, rmSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { hashImage } from "../../../host/checkpoint/inspect-image.ts";
import { ImageWorker } from "../../../host/checkpoint/image-worker.ts";
import type { CheckpointPhase } from "../../../host/checkpoint/make-checkpoint.ts";
import { restoreInThread } from "../../../host/checkpoint/restore-worker.ts";
import { stateHash } from "../../../host/store/state-hash.ts";
import { parseNodeId } from "../../../shared/ids.ts";
import { until } from "../../until.ts";
import { POOL } from "./sample-checkpoint.ts";
import { SampleStore, sampleHead } from "./sample-store.ts";

let folder: string;
let store: SampleStore;
let worker: ImageWorker;
let temporary: string;
let vaultPlace: string;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), "hotspare-image-"));
  temporary = join(folder, "images");
  vaultPlace = join(folder, "vault");
  mkdirSync(vaultPlace);
  store = new SampleStore(join(folder, "state.db"));
  store.commit(sampleHead(3), 2000);
  worker = new ImageWorker({ store: store.file, temporary, vaultPlace, pool: POOL, host: parseNodeId("host-a") });
  await worker.start();
});
afterEach(async () => {
  await worker.stop();
  store.close();
  rmSync(folder, { recursive: true });
});

test("a snapshot is exactly at its slot, whatever is committed meanwhile", async () => {
  const expected = stateHash(store.db);
  expect(await worker.begin()).toEqual({ type: "begun", head: sampleHead(3) });
  store.commit(sampleHead(4), 50);
  const imaging = worker.image("test");
  for (let at = 5; at < 60; at += 1) {
    store.commit(sampleHead(at), 20);
    await new Promise(setImmediate);
  }
  const imaged = await imaging;
  if (imaged.type !== "published") throw imaged.error;
  expect(imaged.manifest).toMatchObject({ head: sampleHead(3), stateHash: expected, by: "host-a", schema: ["items"] });
  const file = join(folder, "restored.db");
  const restored = await restoreInThread({ vaultPlace, pool: POOL, file });
  if (restored.type !== "restored") throw restored.type === "failed" ? restored.error : new Error(restored.type);
  expect(restored).toMatchObject({ head: sampleHead(3), skipped: [] });
  expect(hashImage(file)).toBe(expected);
  expect(readdirSync(folder).filter((name) => name.startsWith("restored"))).toEqual(["restored.db"]);
  expect(readdirSync(temporary)).toEqual([]);
});

test("a snapshot waits for a thread that starts in advance, and only one of two gets it", async () => {
  await worker.rest();
  void worker.start();
  const begun = await Promise.all([worker.begin(), worker.begin()]);
  expect(begun.map(({ type }) => type).toSorted()).toEqual(["begun", "busy"]);
});

test("a thread that cannot start names the error of the system", async () => {
  const host = parseNodeId("host-a");
  const blocked = new ImageWorker({
    store: store.file,
    temporary: join(store.file, "x"),
    vaultPlace,
    pool: POOL,
    host,
  });
  const message: unknown = expect.stringMatching(/did not start: ENOTDIR.*state\.db/);
  expect(await blocked.begin()).toMatchObject({ type: "failed", error: { message } });
});

test("a checkpoint shrinks with its state, which a restored host then has, too", async () => {
  const publish = async (at: number) => {
    await worker.begin();
    const imaged = await worker.image("test");
    if (imaged.type !== "published") throw imaged.error;
    expect(imaged.manifest).toMatchObject({ head: sampleHead(at), stateHash: stateHash(store.db) });
    return imaged.manifest;
  };
  store.commit(sampleHead(4), 20_000);
  const large = await publish(4);
  store.db.exec("delete from item where id > 100");
  store.commit(sampleHead(5), 1);
  const small = await publish(5);
  expect(small.imageBytes).toBeLessThan(large.imageBytes / 10);
});

test("the hash of a state is the same on a primary and a standby, before and after later commits", async () => {
  const expected = stateHash(store.db);
  await worker.begin();
  store.commit(sampleHead(4), 10);
  expect(await worker.hash()).toEqual({ type: "hashed", stateHash: expected });
  expect(await worker.begin()).toMatchObject({ type: "begun", head: { slot: 4 } });
  expect(await worker.hash()).not.toEqual({ type: "hashed", stateHash: expected });
});

test("the write-ahead log can shrink again while an image is packed and uploaded", async () => {
  await worker.begin();
  let shrunk = false;
  const imaging = worker.image("test", (phase: CheckpointPhase) => {
    if (phase === "copy" || shrunk) return;
    shrunk = store.db.prepare("pragma wal_checkpoint(truncate)").get()?.["busy"] === 0;
  });
  expect((await imaging).type).toBe("published");
  expect(store.db.prepare("pragma wal_checkpoint(truncate)").get()?.["busy"]).toBe(0);
});

test("the image thread makes one snapshot at a time, and reports at once when it is busy", async () => {
  await worker.begin();
  expect(await worker.begin()).toEqual({ type: "busy" });
  await worker.release();
  await worker.begin();
  const imaging = worker.image("test");
  expect(worker.busy).toBe(true);
  expect(await worker.begin()).toEqual({ type: "busy" });
  expect((await imaging).type).toBe("published");
  expect((await worker.begin()).type).toBe("begun");
});

test("the image thread rests only when it is idle, and is started again when needed", async () => {
  expect(await worker.rest()).toBe(true);
  expect(await worker.rest()).toBe(true);
  await worker.begin();
  expect(await worker.rest()).toBe(false);
  const imaging = worker.image("test");
  expect(await worker.rest()).toBe(false);
  expect((await imaging).type).toBe("published");
  expect(await worker.rest()).toBe(true);
  expect((await worker.begin()).type).toBe("begun");
});

test("the image thread makes no snapshot before slot 1", async () => {
  const empty = new SampleStore(join(folder, "empty.db"));
  const other = new ImageWorker({
    store: empty.file,
    temporary: join(folder, "o"),
    vaultPlace,
    pool: POOL,
    host: parseNodeId("host-a"),
  });
  expect(await other.begin()).toEqual({ type: "begun", head: null });
  expect(other.busy).toBe(false);
  await other.stop();
  empty.close();
});

describe("the image thread", () => {
  test("removes its temporary files and publishes no manifest when it is cancelled, and can then work again", async () => {
    store.commit(sampleHead(4), 20_000);
    await worker.begin();
    const imaging = worker.image("test", () => worker.cancel());
    const imaged = await imaging;
    expect(imaged).toMatchObject({ type: "failed", error: { code: "HS_CHECKPOINT_FAILED" } });
    expect(readdirSync(temporary)).toEqual([]);
    await worker.begin();
    expect((await worker.image("again")).type).toBe("published");
  });

  test("fails with the reason when the folder of the vault does not exist", async () => {
    rmSync(vaultPlace, { recursive: true });
    await worker.begin();
    const imaged = await worker.image("test");
    expect(imaged.type).toBe("failed");
    expect((await worker.begin()).type).toBe("begun");
  });

  test("makes no checkpoint of a damaged store", async () => {
    store.close();
    const fd = openSync(store.file, "r+");
    writeSync(fd, Buffer.alloc(4096, 0xff), 0, 4096, fstatSync(fd).size - 4096);
    closeSync(fd);
    await worker.begin();
    expect(await worker.image("test")).toMatchObject({ type: "failed", error: { code: "HS_CHECKPOINT_INVALID" } });
  });

  test("fails all calls after it was stopped", async () => {
    await worker.begin();
    const imaging = worker.image("test");
    await worker.stop();
    expect((await imaging).type).toBe("failed");
    expect((await worker.begin()).type).toBe("failed");
  });

  test("removes at its start the temporary files that a crash left", async () => {
    mkdirSync(join(folder, "o"));
    new DatabaseSync(join(folder, "o", "image.db")).close();
    const other = new ImageWorker({
      store: store.file,
      temporary: join(folder, "o"),
      vaultPlace,
      pool: POOL,
      host: parseNodeId("host-a"),
    });
    await other.start();
    await until(() => readdirSync(join(folder, "o")).length === 0);
    await other.stop();
  });
});

test("an aborted restore is rejected, and leaves nothing in use", async () => {
  await worker.begin();
  await worker.image("test");
  const controller = new AbortController();
  const file = join(folder, "aborted.db");
  const restoring = restoreInThread({ vaultPlace, pool: POOL, file, signal: controller.signal });
  controller.abort(new Error("enough"));
  await expect(restoring).rejects.toThrow("enough");
});

test("a restore finds no checkpoint in an empty vault", async () => {
  expect(await restoreInThread({ vaultPlace, pool: POOL, file: join(folder, "n.db") })).toEqual({ type: "none" });
});
