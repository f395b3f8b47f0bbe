/** Says what must come before nodes restart for a change of the configuration. Pure. */
import { exclusionReason, type Decisions } from "../../../../shared/formats/revisions/decisions.ts";
import type { NodeId } from "../../../../shared/ids.ts";

/**
 * A host may have ended at just the change for which the others wait, and they would follow it.
 * @returns the words that go before the advice to restart; empty if an operator has taken out each of `silent`.
 */
export function silentHostsFirst(silent: readonly NodeId[], decisions: Decisions): string {
  const missed = silent.filter((id) => exclusionReason(decisions, id) === null);
  return missed.length === 0
    ? ""
    : `first find out why ${missed.join(", ")} ${missed.length === 1 ? "does" : "do"} not answer, which may be this change. Only then: `;
}
