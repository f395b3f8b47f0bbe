/**
 * Keeps a host from starting while another one with its id lives: on a machine that was cloned, or with a copied
 * configuration. The two would depose one another again and again. A host that lives rewrites its file in the vault
 * every second, and in a bucket as often as the file says. A host waits for that only if its data folder may be a copy,
 * or has not seen the last life of this id.
 */
import { join } from "node:path";
import { sleep, type Clock } from "../../shared/clock.ts";
import { HotspareError } from "../../shared/errors.ts";
import { readHostStatusFile, STATUS_FILE_INTERVAL_MS } from "../../shared/formats/host-status-file.ts";
import { writeRefusedHost } from "../../shared/formats/refused-host-file.ts";
import type { BootId, NodeId } from "../../shared/ids.ts";
import type { Vault } from "../../shared/vault/vault.ts";
import { isOnMembers } from "../../shared/vault/members-place.ts";
import { folderLife } from "../../shared/vault/folder-life.ts";
import { looksForTwinText } from "../../shared/wire/vault-outage.ts";
import { linesIn } from "../../shared/local-files.ts";
import { overwriteNote } from "../../shared/live-config/durable-file.ts";

export interface SoleHostOptions {
  readonly vault: Pick<Vault, "get" | "hint">;
  /** The place of the vault. */
  readonly directory: string;
  readonly host: NodeId;
  readonly bootId: BootId;
  /** Where this host runs, for people. */
  readonly place: string;
  /** Its data folder. */
  readonly data: string;
  readonly clock: Clock;
  /** Called once with the reason if it waits. */
  readonly onWait: (reason: string) => void;
}

const BOOT_FILE = "boot";
/** In a bucket a standby of an older version writes every three seconds, and one write may be late. */
const SHORTEST_WAIT_MS = 4000;

/** @throws {HotspareError} HS_HOST_TWICE, HS_VAULT_IO, system errors of the data folder. */
export async function requireSoleHost(options: SoleHostOptions): Promise<void> {
  const { vault, host, bootId, place, data, clock, onWait } = options;
  const file = join(data, BOOT_FILE);
  const life = folderLife(data);
  const first = await readHostStatusFile(vault, host);
  // The lives of this host that the vault may know.
  const known = linesIn(file).filter(Boolean);
  const last = first === null ? null : lifeText(first.bootId, life);
  const isKnown = last === null || known.includes(last);
  const waitMs = isKnown ? 0 : Math.max(SHORTEST_WAIT_MS, (first?.restMs ?? 0) + STATUS_FILE_INTERVAL_MS);
  if (waitMs > 0) {
    const cause =
      known.length === 0
        ? "its data folder is new, or of an older version"
        : "its machine was started anew, or its data may be a copy";
    onWait(looksForTwinText(cause, host, waitMs));
  }
  const seen = new Set([first && versionOf(first)]);
  for (let leftMs = waitMs; leftMs > 0; leftMs -= STATUS_FILE_INTERVAL_MS) {
    await sleep(clock, STATUS_FILE_INTERVAL_MS);
    const now = await readHostStatusFile(vault, host);
    if (now === null || seen.has(versionOf(now))) continue;
    leftMs = waitMs + STATUS_FILE_INTERVAL_MS;
    // The last write of a dead host may be on one member only. Each read then returns that version, or an earlier one.
    if (isOnMembers(options.directory) && seen.add(versionOf(now)).size <= 2) continue;
    // The host that lives reports this one. Without the trace the refusal is the same.
    await writeRefusedHost(vault, host, { bootId, place }).catch(() => undefined);
    throw new HotspareError("HS_HOST_TWICE", { host, found: now.place ?? "another machine", place });
  }
  // This host may end before it writes its file in the vault. Then the next one still finds the last life there.
  const lives = [lifeText(bootId, life), ...(isKnown && last !== null ? [last] : [])];
  overwriteNote(file, lives.map((one) => `${one}\n`).join(""));
}

const lifeText = (bootId: string, life: string): string => `${bootId} ${life}`;
const versionOf = ({ bootId, tick }: { readonly bootId: string; readonly tick: number }): string => `${bootId} ${tick}`;
