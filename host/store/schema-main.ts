/**
 * Entry of a schema process. It uses the host's own store on connections of its own, so entries and records have the
 * same effect as in the host. A thread beside it proves that it works, and ends it with the host.
 */
import { Worker } from "node:worker_threads";
import { serializeError } from "../../shared/runtime/threads/thread-error.ts";
import { SMALL_THREAD_HEAP } from "../../shared/runtime/threads/thread-heap.ts";
import { threadUrl } from "../../shared/runtime/threads/thread-url.ts";
import type { SchemaAnswer, SchemaArgument, SchemaRequest } from "./schema-messages.ts";
import { openStore, type SqliteStore } from "./sqlite-store.ts";
import type { OperationsBatch } from "./store.ts";
import { trySchema } from "./try-schema.ts";

// Supervisors send signals to all processes at once, while the host still needs this one.
process.on("SIGTERM", () => undefined);
process.on("SIGINT", () => undefined);

const { file, pool } = JSON.parse(process.argv[2] ?? "") as SchemaArgument;
new Worker(threadUrl("./schema-watchdog-thread", import.meta.url), { resourceLimits: SMALL_THREAD_HEAP }).unref();
let store: SqliteStore | null = null;
let open: OperationsBatch | null = null;

process.on("message", (request: SchemaRequest) => {
  perform(request).then(answer, (error: unknown) => {
    const otherwise = { code: "HS_INTERNAL", details: { what: "a schema process" } } as const;
    answer({ type: "failed", error: serializeError(error, otherwise) });
  });
});

function answer(message: SchemaAnswer): void {
  process.send?.(message, () => undefined);
}

async function perform(request: SchemaRequest): Promise<SchemaAnswer> {
  if (request.type === "try") {
    const rowBytes = await trySchema({ file, ...request });
    return { type: "done", operations: [], isPartial: false, rowBytes };
  }
  store ??= openOwn();
  switch (request.type) {
    case "run":
      open = store.beginOperations(store.pendingSchema(request.entries));
      return { type: "done", operations: open.operations, isPartial: store.isPublishingEntry, rowBytes: open.rowBytes };
    case "commit":
      open?.commit(request.head);
      break;
    case "apply":
      store.apply(request.sealed, request.head);
      break;
  }
  // Here it delays no request.
  store.trimWal();
  return { type: "done", operations: [], isPartial: store.isPublishingEntry };
}

function openOwn(): SqliteStore {
  const opened = openStore({ file, pool, walCheckpointer: "caller" });
  opened.openForWriting();
  return opened;
}
