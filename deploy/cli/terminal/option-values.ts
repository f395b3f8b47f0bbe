/** Reads the values of options. Each function throws the error that commander shows beside the option. */
import { InvalidArgumentError } from "commander";
import type { Check } from "../../../shared/config/settings/checks.ts";

/** Accepts whole numbers from 1 on. */
export function readCount(text: string, most = Number.POSITIVE_INFINITY): number {
  const count = /^\d{1,15}$/.test(text) ? Number(text) : 0;
  if (count >= 1 && count <= most) return count;
  throw new InvalidArgumentError(`Expected a number from 1 ${Number.isFinite(most) ? `to ${most}` : "on"}`);
}

/** Accepts what the configuration accepts. */
export function readChecked<T>(check: Check<T>, given: string | readonly string[]): T {
  const value = check.parse(given);
  if (value === undefined) throw new InvalidArgumentError(`Expected ${check.accepted}`);
  return value;
}
