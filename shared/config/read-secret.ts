/**
 * Reads the cluster's secret. Errors name the source, never its contents. Rejects a file that other users can read,
 * because the secret is enough to order a takeover. Docker and Kubernetes mount secrets as files that all users of a
 * container can read and none can write, so such a file is accepted.
 */
import { closeSync, constants, fstatSync, openSync, readSync, type Stats } from "node:fs";
import { open } from "node:fs/promises";
import { HotspareError, isDenied, reasonOf } from "../errors.ts";
import type { SecretSource } from "./settings/config.ts";
import { parseSecretText, type SecretEntries } from "./secret-text.ts";
import { foreignFileProblem } from "../vault/access-problem.ts";
import type { Env } from "./env-substitution.ts";

const MAX_TEXT_BYTES = 4096;
const FLAGS = constants.O_RDONLY | constants.O_NONBLOCK;
/** A second secret would keep this machine out of its cluster. */
const NO_FILE =
  "the file does not exist. Copy it from another machine of the cluster; only for a new cluster, run `hotspare init`";

/**
 * Returns the keys, each of at least 32 bytes: the first signs, all verify.
 * @throws {HotspareError} HS_SECRET_UNREADABLE.
 */
export function readSecret(source: SecretSource, env: Env): readonly Buffer[] {
  return readSecretEntries(source, env).map(({ bytes }) => bytes);
}

/** Returns the keys as written, with the marks of a rotation. @throws {HotspareError} HS_SECRET_UNREADABLE. */
export function readSecretEntries(source: SecretSource, env: Env): SecretEntries {
  const text = readSecretText(source, env);
  try {
    return parseSecretText(text);
  } catch (error) {
    // A file that is being copied is empty at first.
    throw unreadable(nameOf(source), error, "file" in source && text.trim() === "");
  }
}

/** Returns the text, which may contain no valid key. @throws {HotspareError} HS_SECRET_UNREADABLE. */
export function readSecretText(source: SecretSource, env: Env): string {
  try {
    return "file" in source ? readOwn(source.file) : (env[source.env] ?? fail("it is not set"));
  } catch (error) {
    throw unreadable(nameOf(source), error);
  }
}

const nameOf = (source: SecretSource): string =>
  "file" in source ? source.file : `the environment variable ${source.env}`;

/**
 * Reads the keys without blocking, so that a running node does not hang with the file's disk. @throws {HotspareError}
 * HS_SECRET_UNREADABLE.
 */
export async function readSecretAgain(file: string): Promise<readonly Buffer[]> {
  return (await readSecretEntriesAgain(file)).map(({ bytes }) => bytes);
}

/** Returns the keys as written, without blocking. @throws {HotspareError} HS_SECRET_UNREADABLE. */
export async function readSecretEntriesAgain(file: string): Promise<SecretEntries> {
  try {
    return parseSecretText(await readOwnAgain(file));
  } catch (error) {
    throw unreadable(file, error);
  }
}

/** Checks and reads the file through one descriptor, so that nothing can replace it in between. Does not hang on a pipe. */
function readOwn(file: string): string {
  const descriptor = openSync(file, FLAGS);
  try {
    refuseShared(fstatSync(descriptor));
    const bytes = Buffer.alloc(MAX_TEXT_BYTES + 1);
    return textOf(bytes, readSync(descriptor, bytes, 0, bytes.length, 0));
  } finally {
    closeSync(descriptor);
  }
}

/** Returns the text of a file that only its owner can read. */
export async function readOwnAgain(file: string): Promise<string> {
  const handle = await open(file, FLAGS);
  try {
    refuseShared(await handle.stat());
    const bytes = Buffer.alloc(MAX_TEXT_BYTES + 1);
    return textOf(bytes, (await handle.read(bytes, 0, bytes.length, 0)).bytesRead);
  } finally {
    await handle.close();
  }
}

const textOf = (bytes: Buffer, length: number): string =>
  length > MAX_TEXT_BYTES ? fail(`it has more than ${MAX_TEXT_BYTES} bytes`) : bytes.toString("utf8", 0, length);

/** A wrong owner is no fault of the configuration either, so a node waits until somebody has corrected it. */
function unreadable(source: string, error: unknown, retry = isDenied(error)): HotspareError {
  const absent = (error as NodeJS.ErrnoException).code === "ENOENT";
  const reason = absent ? NO_FILE : ((isDenied(error) ? foreignFileProblem(source) : null) ?? reasonOf(error));
  return new HotspareError("HS_SECRET_UNREADABLE", { source, reason }, { cause: error, retry });
}

function refuseShared(stats: Stats): void {
  if (!stats.isFile()) fail("it is not a file");
  if (process.platform === "win32") return;
  const mode = (stats.mode & 0o777).toString(8).padStart(4, "0");
  const isMounted = (stats.mode & 0o222) === 0;
  if ((stats.mode & 0o077) !== 0 && !isMounted)
    fail(`its mode is ${mode}; change it with chmod 600. A mounted secret may also have 0440 or 0444`);
  const user = process.geteuid?.() ?? 0;
  if (stats.uid !== user && stats.uid !== 0 && user !== 0) fail(`it belongs to user ${stats.uid}, not to ${user}`);
}

function fail(reason: string): never {
  throw new Error(reason);
}
