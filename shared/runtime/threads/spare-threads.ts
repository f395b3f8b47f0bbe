/**
 * Starts threads before their data is known. A thread needs most of its start to load its modules, which a process that
 * waits for its turn can do meanwhile.
 */
import { once } from "node:events";
import { MessageChannel, MessagePort, Worker, workerData, type WorkerOptions } from "node:worker_threads";

export interface ThreadEntry {
  readonly url: URL;
  readonly options: Omit<WorkerOptions, "workerData" | "transferList">;
}

const spares = new Map<string, { readonly thread: Worker; readonly port: MessagePort }>();

/** The next `startThread` with this entry takes the thread. */
export function prepareThread({ url, options }: ThreadEntry): void {
  const { port1: port, port2: own } = new MessageChannel();
  const thread = new Worker(url, { ...options, workerData: own, transferList: [own] });
  // A new thread then fails in the same way, and its owner hears why.
  thread.once("error", () => spares.delete(url.href)).unref();
  spares.set(url.href, { thread, port });
}

/** The entry must get `data` from `dataOfThread`. */
export function startThread({ url, options }: ThreadEntry, data: unknown): Worker {
  const spare = spares.get(url.href);
  if (spare === undefined) return new Worker(url, { ...options, workerData: data });
  spares.delete(url.href);
  spare.port.postMessage(data);
  spare.thread.removeAllListeners("error").ref();
  return spare.thread;
}

export async function dataOfThread(): Promise<unknown> {
  if (!(workerData instanceof MessagePort)) return workerData;
  const [data] = (await once(workerData, "message")) as readonly unknown[];
  workerData.close();
  return data;
}
