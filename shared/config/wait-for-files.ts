/**
 * Reads files with which a node starts, and that another program may just be writing: a renewal writes a key before its
 * certificate, a copy is empty at first, and may belong to the wrong user. The node then looks again, as it does for a vault that is not mounted yet,
 * because a supervisor does not restart a node that ends with exit code 78.
 */
import { sleep, type Clock } from "../clock.ts";
import { HotspareError, isHotspareError } from "../errors.ts";
import type { Log } from "../log.ts";

const AGAIN_MS = 2000;

export interface FileWait {
  readonly clock: Clock;
  readonly log: Pick<Log, "warn">;
  /** Called with each new reason to wait, and with `null` when a wait has ended, also by an error. */
  readonly onFileWait?: ((reason: string | null) => Promise<void>) | undefined;
}

/** @throws what `read` throws, unless the error says that a later attempt may succeed. */
export async function waitForFiles<T>(read: () => T | Promise<T>, { clock, log, onFileWait }: FileWait): Promise<T> {
  let told: string | null = null;
  try {
    for (;;) {
      try {
        return await read();
      } catch (error) {
        const reason = reasonToWait(error);
        if (reason !== told) {
          log.warn({ event: "waits-for-files", reason }, "the node waits for files that it cannot use yet");
          await onFileWait?.(reason);
        }
        told = reason;
      }
      await sleep(clock, AGAIN_MS);
    }
  } finally {
    if (told !== null) await onFileWait?.(null);
  }
}

/** @throws the error, if waiting does not help. */
function reasonToWait(error: unknown): string {
  if (!isHotspareError(error)) throw error;
  if (!error.retry) throw lacksFolder(error) ? forSupervisor(error) : error;
  return error.message;
}

const lacksFolder = ({ code, cause }: HotspareError): boolean =>
  code === "HS_TLS_UNUSABLE" && (cause as NodeJS.ErrnoException | undefined)?.code === "ENOENT";

/** The path may be wrong, so the node ends at once. But an agent may make the folder after the boot, so it is started again. */
const forSupervisor = ({ code, details, cause }: HotspareError): HotspareError =>
  new HotspareError(code, details, { cause, exit: 69 });
