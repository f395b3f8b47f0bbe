/** Why a program that this host ran has ended, and who is to blame. */
import { explainingHidden } from "./process/hidden-path.ts";
import { Overdue } from "./process/until-answers.ts";
import { accessProblem, readOnlyProblem } from "../../shared/vault/access-problem.ts";
import { isDiskFailure } from "../../shared/vault/data-failure.ts";
import { asTemporary } from "../commit/batch-error.ts";
import { isHotspareError, reasonOf, type HotspareError } from "../../shared/errors.ts";

export interface ProgramEnd {
  /** `null`: another host serves. */
  readonly reason: string | null;
  /** The host cannot use the vault, so the program had to end; `null`: the program itself is the cause. */
  readonly vault: HotspareError | null;
  /** This host's own disk is full or broken: another start here would fail in the same way. */
  readonly isOfDisk: boolean;
  /** This host may not change the folder of the program. */
  readonly isDenied?: boolean;
  /** Requests have waited long for this start already. */
  readonly isOverdue?: boolean;
}

/** A program that cannot make its first file says only "unable to open database file". @param data its folder. */
export function endByItself(reason: string, data: string): ProgramEnd {
  const denied = readOnlyProblem(data);
  return { reason: denied === null ? explainingHidden(reason) : `${reason}. ${denied}`, vault: null, isOfDisk: false };
}

/** @param data the folder of the program. */
export function endByError(error: unknown, data: string): ProgramEnd {
  // A host that was paused learns only here that another one serves, which is no fault of the program.
  if (isHotspareError(error) && error.code === "HS_NOT_PRIMARY") return { reason: null, vault: null, isOfDisk: false };
  const vault = isOfVault(error) ? asTemporary(error) : null;
  const denied = isDenied(error) ? (readOnlyProblem(data) ?? accessProblem(data)) : null;
  return {
    reason: denied ?? explainingHidden(reasonOf(vault ?? error)),
    vault,
    isOfDisk: isDiskFailure(error),
    isDenied: denied !== null,
    isOverdue: error instanceof Overdue,
  };
}

/** Why the host hands the pool over, for the history. */
export function causeOf({ vault, isOfDisk, isDenied: isClosed = false }: ProgramEnd): string {
  if (vault !== null) return `it cannot use the vault: ${vault.message}`;
  if (isOfDisk) return "its disk is full or broken";
  return isClosed ? "it may not change the folder of its program" : "its program fails again and again";
}

export const isOfVault = (error: unknown): error is HotspareError =>
  isHotspareError(error) && error.code.startsWith("HS_VAULT");

const DENIED: ReadonlySet<unknown> = new Set(["EACCES", "EPERM", "EROFS"]);
/** SQLITE_READONLY and SQLITE_CANTOPEN, which name neither the file nor the user. */
const SQLITE_DENIED: ReadonlySet<number> = new Set([8, 14]);

const isDenied = (error: unknown): boolean =>
  error instanceof Error &&
  (("code" in error && DENIED.has(error.code)) ||
    ("errcode" in error && SQLITE_DENIED.has(Number(error.errcode) & 0xff)));
