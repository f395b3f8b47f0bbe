/** Makes the backups of a host at one place, in a thread of its own: both places may be slow. */
import { mkdirSync, rmSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { parentPort, workerData } from "node:worker_threads";
import {
  ThreadResponder,
  type ThreadCancel,
  type ThreadRequest,
} from "../../shared/runtime/threads/thread-requests.ts";
import { HotspareError } from "../../shared/errors.ts";
import { NO_DECISIONS } from "../../shared/formats/revisions/decisions.ts";
import { RevisionLog } from "../../shared/formats/revisions/revision-log.ts";
import type { PoolId } from "../../shared/ids.ts";
import type { Slot } from "../../shared/position.ts";
import { systemRandom } from "../../shared/random.ts";
import { systemClock } from "../../shared/system-clock.ts";
import { isFolder } from "../../shared/vault/vault-place.ts";
import { openVault } from "../../shared/vault/open/open-vault.ts";
import type { BackupRequest, BackupThreadData } from "./backup-messages.ts";
import { claimPlace } from "./backup-place.ts";
import { openPlace } from "./open-place.ts";
import { placeText } from "../../shared/vault/place-text.ts";
import { copyConfig, withDecidedPools } from "./config-copy.ts";
import { PoolBackup } from "./pool-backup.ts";

const { directory, to, key, temporary, cluster, config } = workerData as BackupThreadData;
const using = { random: systemRandom, clock: systemClock };
const pools = new Map<PoolId, PoolBackup>();
const copied = new Map<PoolId, Slot>();
const stopping = new AbortController();
rmSync(temporary, { recursive: true, force: true });
mkdirSync(temporary, { recursive: true });
const [vault, backup] = await Promise.all([
  openVault(directory, using),
  openPlace({ to, key }, { ...using, temporary }),
]);

/** The configuration that the place has; `null`: this thread has not copied one yet. */
let copiedConfig: string | null = null;

/** An unmounted disk must be noticed each time. Each look at a bucket costs money, so only a pass with news makes one. */
async function prepare(configHash: string, hasNews: boolean): Promise<void> {
  if (isFolder(to) || hasNews)
    await claimPlace({ vault, backup, to, cluster, isEncrypted: key !== null, random: systemRandom });
  // The data must go on into the backup. The host reports an unreadable file by itself, and a later pass copies it.
  const text = await readFile(config, "utf8").catch(() => null);
  if (text === null || `${configHash} ${text}` === copiedConfig) return;
  const { decisions = NO_DECISIONS } = (await new RevisionLog(vault).newest()) ?? {};
  await copyConfig(backup, withDecidedPools(text, decisions, { file: config, env: process.env }));
  copiedConfig = `${configHash} ${text}`;
}

const responder = new ThreadResponder<BackupRequest>({
  perform: async ({ pool, upTo, keepMs, begins, configHash }) => {
    await prepare(configHash, begins || upTo !== copied.get(pool));
    const source = { vault, directory, backup, temporary, random: systemRandom, signal: stopping.signal };
    const known = (begins ? undefined : pools.get(pool)) ?? new PoolBackup(source, pool);
    pools.set(pool, known);
    const reached = await known.pass(upTo, keepMs);
    await known.addLateContents(systemClock.monotonicMs());
    copied.set(pool, reached);
    return reached;
  },
  post: (response) => parentPort?.postMessage(response),
  otherwise: ({ pool }) => ({ code: "HS_BACKUP_UNUSABLE", details: { place: placeText(to), reason: `pool ${pool}` } }),
});

parentPort?.on("message", (message: ThreadRequest<BackupRequest> | ThreadCancel | { readonly type: "stop" }) => {
  if (message.type === "request") return void responder.onRequest(message);
  if (message.type === "cancel") return responder.onCancel(message);
  stopping.abort(new HotspareError("HS_USAGE", { reason: "the host stops" }));
  responder.stop();
  parentPort?.close();
});
