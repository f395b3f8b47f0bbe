/**
 * Classifies system errors: whether the share certainly published nothing, and which code a user sees. Throws anything
 * that is not a system error, because it is a bug or a simulated crash.
 */
import { statSync } from "node:fs";
import { HotspareError, isHotspareError, reasonOf } from "../errors.ts";
import { accessProblem, CURE, UNIT_FOLDERS } from "./access-problem.ts";

/** The failed action, for the message. */
export interface FaultContext {
  /** The vault's root, as in the configuration. */
  readonly directory: string;
  readonly action: string;
  readonly name: string;
}

const FULL = new Set(["ENOSPC", "EDQUOT"]);
const UNWRITABLE = new Set(["EROFS", "EACCES", "EPERM"]);
/**
 * Errors of `link` that occur before the share changes anything. ENOENT is not one of them: it also occurs after a lost
 * reply, a deleted temporary file or a repeated call.
 */
const LINK_REFUSED = new Set([...FULL, ...UNWRITABLE, "EMLINK", "ENAMETOOLONG", "EXDEV", "EOPNOTSUPP", "ENOTSUP"]);

/** Actions that change nothing. */
const READING = new Set(["open", "read", "list", "measure"]);

/** With these errors the share has no hard links, and never will. */
const NO_LINKS = new Set(["EMLINK", "EXDEV", "EOPNOTSUPP", "ENOTSUP"]);

/** Returns the code of a system error. @throws the error itself if it is not one. */
export function systemCode(error: unknown): string {
  if (error instanceof Error && "code" in error && typeof error.code === "string" && "syscall" in error) {
    return error.code;
  }
  throw error;
}

/** Returns the error for the user. @throws the error itself if it is not a system error. */
export function vaultError(error: unknown, { directory, action, name }: FaultContext): HotspareError {
  const code = systemCode(error);
  const reason = reasonOf(error);
  const options = { cause: error };
  if (action === "publish" && NO_LINKS.has(code)) {
    const why = `it does not support hard links, so a name cannot be created exactly once: ${reason}`;
    return new HotspareError("HS_VAULT_UNSUITABLE", { directory, reason: why }, options);
  }
  if (FULL.has(code)) return new HotspareError("HS_VAULT_FULL", { reason }, options);
  if (UNWRITABLE.has(code))
    return new HotspareError(
      "HS_VAULT_UNWRITABLE",
      { action: accessOf(action), directory, reason: `${reason}${hintForUser(error, directory)}` },
      options,
    );
  return new HotspareError("HS_VAULT_IO", { action, name, reason }, options);
}

/** A host tries again every second, and a share may be slow. */
const MAX_LOOKS = 20;
const OPEN_TO_UNITS = /^\/(?:var\/lib|mnt)\/hotspare(?:\/|$)/;

/** A usual NFS server gives root fewer rights than any other user (`root_squash`). Others may lack them after a `chown`. */
function hintForUser(error: unknown, directory: string): string {
  const { code, path = directory } = error as NodeJS.ErrnoException;
  if (code === "EROFS" && process.env["INVOCATION_ID"] !== undefined && !OPEN_TO_UNITS.test(directory))
    return `. ${UNIT_FOLDERS}`;
  if (code !== "EACCES") return "";
  if (process.geteuid?.() === 0)
    return ". The share gives root no rights: run this as the user of the hosts, for example with sudo -u hotspare";
  const problem = accessProblem(directory, { looks: MAX_LOOKS });
  if (problem === null) return "";
  const [reason, cure] = problem.split(CURE);
  if (cure?.startsWith("chown") !== true || ![directory, path].some(isOfOtherUser)) return `. ${problem}`;
  return `. ${reason}${UNLESS_OF_HOSTS}${cure}`;
}

/** Stands in place of `CURE`, for a person. */
export const UNLESS_OF_HOSTS =
  ". If hosts run as that owner, change nothing, and run this as that user or as root. Only if the owner is wrong, run ";

/** Hosts may run as that user. A `chown` for a person who only wants to read a backup would stop them. */
function isOfOtherUser(path: string): boolean {
  try {
    return ![0, process.geteuid?.()].includes(statSync(path).uid);
  } catch {
    return false;
  }
}

/**
 * Returns whether a write failed only because the vault is full or mounted read-only. Where rights or credentials are
 * missing, reading may fail, too.
 */
export const isStillReadable = (error: unknown): boolean =>
  isHotspareError(error) &&
  (error.code === "HS_VAULT_FULL" ||
    (error.code === "HS_VAULT_UNWRITABLE" && /^EROFS\b/.test(`${error.details["reason"]}`)));

/** What the system did not permit, for the message of HS_VAULT_UNWRITABLE. */
export const accessOf = (action: string): "read" | "write to" => (READING.has(action) ? "read" : "write to");

export const isLinkUnsupported = (code: string): boolean => LINK_REFUSED.has(code);

/** Takes an unreadable sector for damage. A member reads its values after each start, so it would end again and again. */
export function unlessUnreadable(read: () => Buffer | null): Buffer | null {
  try {
    return read();
  } catch (error) {
    if (systemCode(error) === "EIO") return null;
    throw error;
  }
}
