/**
 * The lock for programs on one machine that change `hotspare.yaml` or the secret. It is advisory: an owner that slept
 * may lose it without noticing, so each editor checks again before it replaces the file.
 */
import { accessSync, constants } from "node:fs";
import { dirname, resolve } from "node:path";
import { reasonWithUser } from "../config/load-config.ts";
import { HotspareError, reasonOf } from "../errors.ts";

/** Others take a lock whose owner has been silent for this long. */
const STALE_MS = 10_000;
/** Waits slightly longer than the lock of a dead owner lasts. */
const RETRIES = { retries: 150, factor: 1, minTimeout: 100, maxTimeout: 100 } as const;

/** The error codes for the locked file. */
interface LockCodes {
  readonly locked: "HS_CONFIG_LOCKED" | "HS_SECRET_LOCKED";
  readonly unwritable: "HS_CONFIG_UNWRITABLE" | "HS_SECRET_UNWRITABLE";
}

const CONFIG: LockCodes = { locked: "HS_CONFIG_LOCKED", unwritable: "HS_CONFIG_UNWRITABLE" };
const SECRET: LockCodes = { locked: "HS_SECRET_LOCKED", unwritable: "HS_SECRET_UNWRITABLE" };

export interface ConfigLock {
  /** @throws {HotspareError} HS_CONFIG_LOCKED, HS_SECRET_LOCKED if another program took the lock, as far as this process knows. */
  assertHeld(): void;
  release(): Promise<void>;
}

/**
 * Locks `file`, which need not exist yet. Waits at most about 15 s for another owner.
 * @throws {HotspareError} HS_CONFIG_LOCKED, HS_CONFIG_UNWRITABLE.
 */
export const lockConfig = (file: string): Promise<ConfigLock> => lockFile(file, CONFIG);

/** Locks the file of the secret. @throws {HotspareError} HS_SECRET_LOCKED, HS_SECRET_UNWRITABLE. */
export const lockSecret = (file: string): Promise<ConfigLock> => lockFile(file, SECRET);

async function lockFile(file: string, codes: LockCodes): Promise<ConfigLock> {
  const path = resolve(file);
  refuseUnwritable(path, codes);
  // A node changes its files seldom.
  const { lock } = await import("proper-lockfile");
  let lost: string | null = null;
  const onCompromised = (error: Error): void => void (lost = reasonOf(error));
  const release = await lock(path, { realpath: false, stale: STALE_MS, retries: RETRIES, onCompromised }).catch(
    (error: unknown) => refuse(codes, path, reasonOf(error), error),
  );
  const assertHeld = (): void => void (lost !== null && refuse(codes, path, lost));
  return { assertHeld, release: async () => (lost === null ? release() : undefined) };
}

/** Reports an unwritable folder at once; otherwise the lock would wait for it as for another owner. */
function refuseUnwritable(file: string, { unwritable }: LockCodes): void {
  try {
    accessSync(dirname(file), constants.W_OK);
  } catch (error) {
    throw new HotspareError(unwritable, { file, reason: reasonWithUser(error) }, { cause: error });
  }
}

function refuse({ locked }: LockCodes, file: string, reason: string, cause?: unknown): never {
  throw new HotspareError(locked, { file, reason }, { cause });
}
