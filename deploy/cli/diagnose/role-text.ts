/** Says what a host is in its pools, and which ones it serves if it does not serve all. Pure. */
import type { HostStatus, PoolStatus } from "../../../proxy/status/status-view.ts";

/** More names would hide the other columns; the table of pools has them all. */
const MAX_NAMES = 3;

type Placed = Pick<HostStatus, "id" | "role" | "roles" | "offline">;
type Decided = Pick<PoolStatus, "id" | "primary" | "exported" | "alone" | "onlyAt">;

/** Returns `null` if the host has not reported. An older proxy reports only the role in the first pool. */
export function roleText(host: Placed, pools: readonly Decided[], hasOtherConfig: boolean): string | null {
  const text = openRoles(host, pools);
  const { roles, offline = null } = host;
  if (roles === undefined || offline !== null) return text;
  // A host reports a pool only when it begins to open it. Somebody who restarts one host after the other waits for the last one.
  const closed = pools.filter((pool) => !Object.hasOwn(roles, pool.id) && !isKeptOut(pool));
  // A pool that only some proxies have may be missing in the file of this command, too.
  const mayLack = hasOtherConfig || closed.some(({ onlyAt }) => onlyAt !== undefined);
  const state = mayLack ? "not open, or not in its configuration" : "not open yet";
  if (closed.length === 0) return text;
  return `${text === null ? "" : `${text}; `}${closed.length} of ${pools.length} pools ${state}`;
}

function openRoles({ id, role, roles = {}, offline }: Placed, pools: readonly Decided[]): string | null {
  const wordOf = (name: string | undefined, found: string): string => {
    const pool = pools.find((one) => one.id === name);
    // A host without the vault cannot know yet that another one has taken over.
    if (found === "primary" && (pool?.primary ?? id) !== id) return "replaced";
    return found === "offline" && offline === null && !isKeptOut(pool) ? "starting" : found;
  };
  const kinds = new Set(Object.entries(roles).map(([pool, found]) => wordOf(pool, found)));
  if (kinds.size < 2) return role === null ? null : wordOf(Object.keys(roles)[0], role);
  const served = Object.keys(roles).filter((pool) => wordOf(pool, roles[pool] ?? "") === "primary");
  if (!kinds.delete("primary")) return [...kinds].join("; ");
  const names = served.length > MAX_NAMES ? `${served.length} pools` : served.join(", ");
  return [`primary of ${names}`, ...kinds].join("; ");
}

/**
 * Returns whether an operator has decided that not every host takes part in the pool. A host that has not opened a pool yet
 * reports the same role as one that was taken out.
 */
const isKeptOut = (pool: Decided | undefined): boolean => (pool?.exported ?? pool?.alone ?? null) !== null;
