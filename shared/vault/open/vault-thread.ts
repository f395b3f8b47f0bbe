/**
 * The thread that accesses a vault's directory. It answers the calls of `threaded-vault.ts` one after the other. A
 * hanging share blocks only this thread.
 */
import { setPriority } from "node:os";
import { parentPort, type Transferable } from "node:worker_threads";
import { assert, unreachable } from "../../errors.ts";
import { systemRandom } from "../../random.ts";
import { systemClock } from "../../system-clock.ts";
import { dataOfThread } from "../../runtime/threads/spare-threads.ts";
import { serializeError } from "../../runtime/threads/thread-error.ts";
import { ThreadResponder } from "../../runtime/threads/thread-requests.ts";
import { fileSystemOf } from "../mount.ts";
import { listAll } from "../list-all.ts";
import { callText, foldersText } from "./call-text.ts";
import { openVault } from "./open-vault.ts";
import type {
  FolderSeries,
  FromVaultThread,
  PackedPut,
  SeriesListing,
  ToVaultThread,
  VaultCall,
  VaultCalls,
  VaultRequest,
  VaultThreadData,
} from "./vault-thread-messages.ts";
import type { PutResult } from "../vault.ts";

assert(parentPort !== null, "only a threaded vault can start the vault's thread");
const port = parentPort;
const { directory, priority } = (await dataOfThread()) as VaultThreadData;
if (priority !== undefined) setPriority(priority);

const vault = await openVault(directory, {
  random: systemRandom,
  clock: systemClock,
  pause: async () => {
    post({ type: "progress" });
    await new Promise((resolve) => setImmediate(resolve));
  },
});
const watches = new Map<number, () => void>();
const responder = new ThreadResponder<VaultRequest>({
  perform,
  post: (response) => {
    const bytes = response.type === "done" && response.value instanceof Uint8Array ? response.value : null;
    post(response, bytes ? [bytes.buffer as ArrayBuffer] : []);
  },
  otherwise: (request) => ({ code: "HS_VAULT_IO", details: callText(request) }),
});
let isClosing = false;

port.on("message", (message: ToVaultThread) => {
  switch (message.type) {
    case "request":
      return void responder.onRequest(message).then(endIfIdle);
    case "cancel":
      return responder.onCancel(message);
    case "watch":
      watches.set(
        message.id,
        vault.watch(message.folder, () => post({ type: "changed", id: message.id })),
      );
      return;
    case "unwatch":
      watches.get(message.id)?.();
      watches.delete(message.id);
      return;
    case "close":
      isClosing = true;
      return endIfIdle();
    default:
      return unreachable(message);
  }
});

async function perform(request: VaultRequest): Promise<VaultCalls[VaultCall]["answer"]> {
  switch (request.call) {
    case "put":
      return packPut(await vault.put(request.name, request.content, request.options));
    case "get":
      return vault.get(request.name, request.range);
    case "list":
      return Promise.all(request.series.map(listSeries));
    case "sync":
      await vault.sync(request.folder);
      return null;
    case "remove":
      return vault.remove(request.name);
    case "hint":
      await vault.hint(request.name, request.bytes);
      return null;
    case "forbids":
      return (await vault.forbids?.(request.folder)) ?? false;
    case "space":
      return vault.space();
    case "sweepTemporary":
      return vault.sweepTemporary(request.olderThanMs);
    case "fileSystem":
      return fileSystemOf(directory);
    default:
      return unreachable(request);
  }
}

async function listSeries(folders: FolderSeries): Promise<SeriesListing> {
  try {
    return { names: await listAll(vault, folders) };
  } catch (error) {
    return {
      error: serializeError(error, { code: "HS_VAULT_IO", details: { action: "list", name: foldersText(folders) } }),
    };
  }
}

function packPut(result: PutResult): PackedPut {
  if (!("error" in result)) return result;
  return { type: result.type, error: serializeError(result.error, { code: "HS_INTERNAL", details: {} }) };
}

function endIfIdle(): void {
  if (!isClosing || responder.size > 0) return;
  for (const stop of watches.values()) stop();
  vault.close();
  port.close();
}

function post(message: FromVaultThread, transfer: Transferable[] = []): void {
  port.postMessage(message, transfer);
}
