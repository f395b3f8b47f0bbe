import { expect, test } from "vitest";
import { Checkpointer, type CheckpointerOptions, type CheckpointResult } from "../../../host/replica/checkpointer.ts";
import type { SnapshotResult, ImageResult } from "../../../host/checkpoint/image-worker.ts";
import type { Manifest } from "../../../shared/formats/checkpoint/manifest.ts";
import { HotspareError } from "../../../shared/errors.ts";
import { parsePoolId } from "../../../shared/ids.ts";
import { sampleHead } from "../checkpoint/sample-store.ts";

/** An image worker whose answers and timing the test chooses. */
class ScriptedWorker {
  begun: SnapshotResult = { type: "begun", head: sampleHead(4) };
  released = 0;
  cancelled = 0;
  finish: (imaged: ImageResult) => void = () => undefined;
  begin = (): Promise<SnapshotResult> => Promise.resolve(this.begun);
  image = (): Promise<ImageResult> => new Promise((resolve) => (this.finish = resolve));
  release = (): Promise<void> => Promise.resolve(void (this.released += 1));
  cancel = (): void => {
    this.cancelled += 1;
    this.finish({ type: "failed", error });
  };
}

const error = new HotspareError("HS_CHECKPOINT_FAILED", { pool: "main", reason: "test" });
const manifest = { imageBytes: 10 } as Manifest;

function setUp(options: Partial<CheckpointerOptions> = {}) {
  const worker = new ScriptedWorker();
  const time = { nowMs: 0 };
  const taken: CheckpointResult[] = [];
  const checkpointer = new Checkpointer({
    pool: parsePoolId("main"),
    clock: { monotonicMs: () => time.nowMs, wallMs: () => 0, after: () => () => undefined },
    worker,
    limits: () => ({ bytes: 100, intervalMs: 1000 }),
    imageBytes: 10,
    newest: { journalBytes: 0, ageMs: 0 },
    onResult: (result) => taken.push(result),
    ...options,
  });
  return { worker, time, taken, checkpointer };
}

test("a checkpoint is due by size, and no longer due once it is published", async () => {
  const { checkpointer, worker, taken, time } = setUp();
  checkpointer.noteCommit(101);
  expect(checkpointer.due()).toBe("size of the journal");
  await checkpointer.take(sampleHead(4), "size of the journal");
  expect(checkpointer.taking).toBe(4);
  expect(checkpointer.due()).toBeNull();
  time.nowMs = 50;
  worker.finish({ type: "published", manifest });
  await checkpointer.stop();
  expect(taken).toEqual([{ type: "published", manifest, reason: "size of the journal", durationMs: 50 }]);
});

test("a request before the snapshot gets that checkpoint, and a later request the next one", async () => {
  const { checkpointer, worker, time } = setUp();
  const first = checkpointer.request("space made");
  const also = checkpointer.request("space removed");
  expect(checkpointer.due()).toBe("space made");
  await checkpointer.take(sampleHead(4), "space made");
  let later: CheckpointResult | null = null;
  void checkpointer.request("space made again").then((result) => (later = result));
  worker.finish({ type: "published", manifest });
  expect(await first).toMatchObject({ type: "published" });
  expect(await also).toMatchObject({ type: "published" });
  expect(later).toBeNull();
  time.nowMs = 1;
  expect(checkpointer.due()).toBe("space made again");
});

test("a checkpoint whose snapshot is not at its mark fails, and is tried again", async () => {
  const { checkpointer, worker, time } = setUp();
  const asked = checkpointer.request("space made");
  await checkpointer.take(sampleHead(3), "space made");
  expect(await asked).toMatchObject({ type: "failed" });
  expect(worker.released).toBe(1);
  void checkpointer.request("space made");
  time.nowMs = 10_000;
  expect(checkpointer.due()).toBe("space made");
});

test.each([
  ["is busy", { type: "busy" }],
  ["is dead", { type: "failed", error }],
] as const)("a checkpoint fails, and delays no commit, when the image thread %s", async (_, begun) => {
  const { checkpointer, worker } = setUp();
  worker.begun = begun;
  const asked = checkpointer.request("space made");
  await checkpointer.take(sampleHead(4), "space made");
  expect(await asked).toMatchObject({ type: "failed" });
  expect(checkpointer.taking).toBeNull();
});

test("a deposed host cancels its running checkpoint, and all waiting requests fail", async () => {
  const { checkpointer, worker, taken } = setUp();
  const running = checkpointer.request("one");
  await checkpointer.take(sampleHead(4), "one");
  const waiting = checkpointer.request("two");
  await checkpointer.stop();
  expect([worker.cancelled, taken]).toEqual([1, []]);
  expect(await running).toMatchObject({ type: "failed" });
  expect(await waiting).toMatchObject({ type: "failed" });
  expect(await checkpointer.request("three")).toMatchObject({ type: "failed" });
  expect(checkpointer.due()).toBeNull();
});
