/** The log blames the application for a loop, and not for a lock that another program holds on the state. */
import { once } from "node:events";
import { join } from "node:path";
import { Worker } from "node:worker_threads";
import { expect, onTestFinished, test, vi } from "vitest";
import { logBusyThread } from "../../../host/app/calls/busy-thread.ts";
import { openWriter } from "../../../host/store/sqlite/connection.ts";
import { temporaryFolder } from "../../shared/config/example-config.ts";

const folder = temporaryFolder();

test("a thread that waits for a lock on the state is not said to be in a loop of the application", async () => {
  const workerData = { file: join(folder, "state.db"), isOver: new Int32Array(new SharedArrayBuffer(4)) };
  const holder = openWriter(workerData.file, "normal");
  holder.begin();
  const thread = new Worker(join(import.meta.dirname, "locked-writer.ts"), { workerData });
  onTestFinished(() => void Atomics.store(workerData.isOver, 0, 1));
  const log = { error: vi.fn<() => void>() };
  await once(thread, "message");
  await logBusyThread(thread.threadId, log);
  expect(log.error).not.toHaveBeenCalled();
  holder.close();
  for (let said = ""; said !== "loops";) [said = ""] = (await once(thread, "message")) as string[];
  await logBusyThread(thread.threadId, log);
  expect(log.error).toHaveBeenCalledOnce();
});
