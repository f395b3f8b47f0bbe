/** A thread whose write waits for the lock of another program, and which then runs a loop until it is told to end. */
import { parentPort, workerData } from "node:worker_threads";
import { answerWhenBusy } from "../../../host/app/calls/busy-thread.ts";
import { openWriter } from "../../../host/store/sqlite/connection.ts";

const { file, isOver } = workerData as { readonly file: string; readonly isOver: Int32Array };
answerWhenBusy(() => "POST /notes");
const writer = openWriter(file, "normal", () => parentPort?.postMessage("locked"));
writer.begin();
parentPort?.postMessage("loops");
while (Atomics.load(isOver, 0) === 0);
writer.close();
