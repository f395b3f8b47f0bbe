/** Finds the host that served last on this machine, by the ends of the hosts' logs. */
import { endOf } from "../cluster/machine/up-logs.ts";

/** Returns `null` if no log says so. A host that has written much since it served is not found. */
export function lastPrimary<Node extends { readonly log: string }>(nodes: readonly Node[]): Node | null {
  const served = nodes.map((node) => ({ node, atMs: lastServedMs(endOf(node.log)) }));
  const [last] = served.toSorted((one, other) => other.atMs - one.atMs);
  return last === undefined || last.atMs === 0 ? null : last.node;
}

/** Returns 0 if the log has no such line. */
function lastServedMs(text: string): number {
  const line = text.split("\n").findLast((one) => one.includes('"msg":"serving"'));
  const time = /"time":(\d{1,15})\b/.exec(line ?? "")?.[1];
  return Number(time ?? 0);
}
