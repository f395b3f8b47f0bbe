/**
 * Finds in which term of a pool a time lies. Records carry no date, but how long primaries have served, and receipts and
 * fences say when a term began by the clock of its host. That clock may have been wrong by years, so the order of the terms
 * counts first. Pure.
 */
import { formatTime } from "../../../shared/runtime/output/time-text.ts";

export interface PastTerm {
  readonly epoch: number;
  readonly owner: string;
  /** Its first and last record that can be restored. */
  readonly from: number;
  readonly to: number;
  /** When these were written, by the clock of its owner. */
  readonly fromMs: number;
  readonly toMs: number;
}

/** Clocks of several machines differ a little, and hosts do not begin to serve at once. */
const TOLERANCE_MS = 60_000;

/** Returns the first term with a record after `atMs`; `null`: the newest state is older. @param terms the oldest first. */
export const termAfter = <Term extends PastTerm>(terms: readonly Term[], atMs: number): Term | null =>
  terms.find(({ toMs }) => toMs > atMs) ?? null;

/** Returns a sentence for each term that began before the one before it had ended, or that ends after `nowMs`. */
export function wrongClocks(terms: readonly PastTerm[], nowMs: number): readonly string[] {
  return terms.flatMap((term, index) => {
    const before = terms[index - 1];
    const began = `${term.owner} began to serve at ${formatTime(term.fromMs)} by its clock (epoch ${term.epoch})`;
    if (before !== undefined && before.toMs > term.fromMs + TOLERANCE_MS)
      return [`${began}, after ${before.owner} had served until ${formatTime(before.toMs)}`];
    return term.toMs > nowMs + TOLERANCE_MS ? [`${began}, and has served until ${formatTime(term.toMs)}`] : [];
  });
}
