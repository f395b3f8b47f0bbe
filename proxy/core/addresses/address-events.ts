/**
 * Decides which changes of floating addresses people hear of. While an address moves, no proxy has it for a moment, and a
 * machine notices the next holder before its beat arrives. Neither is worth an event, so only what lasts is one. Pure.
 */
import type { NodeId } from "../../../shared/ids.ts";

/** What a proxy sees of one address now. */
export interface AddressSight {
  readonly address: string;
  readonly holder: NodeId | null;
  /** What is wrong with the address at this proxy's machine; `null`: nothing. */
  readonly trouble: string | null;
}

/** A floating address has another holder, or this proxy's machine has a new problem with it, or has none any more. */
export interface AddressEvent {
  readonly type: "address";
  readonly address: string;
  /** The last holder. It is the same as `holder` if the event is about this proxy's machine. */
  readonly from: NodeId | null;
  readonly holder: NodeId | null;
  /** What is wrong at this proxy's machine; `null`: nothing, or another proxy has taken the address. */
  readonly reason: string | null;
  /** Why the last holder has lost it to another proxy. Absent: it has not, or an older proxy tells this. */
  readonly cause?: string;
}

interface Seen<Value> {
  /** What the last event said; `undefined`: there was none. */
  readonly told: Value | undefined;
  readonly value: Value;
  readonly sinceMs: number;
}

interface Entry {
  readonly holder: Seen<NodeId | null>;
  readonly trouble: Seen<string | null>;
}

export type AddressMemory = ReadonlyMap<string, Entry>;

export const LASTING_MS = 2000;
/** The same before an address had its first holder: proxies first listen, and wait for a host. */
export const FIRST_MS = 10_000;

export function addressEvents(
  before: AddressMemory,
  sights: readonly AddressSight[],
  nowMs: number,
): { readonly memory: AddressMemory; readonly events: readonly AddressEvent[] } {
  const events: AddressEvent[] = [];
  const memory = new Map<string, Entry>();
  for (const { address, holder: now, trouble: reason } of sights) {
    const known = before.get(address);
    let holder = see(known?.holder, now, nowMs);
    let trouble = see(known?.trouble, reason, nowMs);
    const from = holder.told ?? null;
    const lastsMs = now !== null ? 0 : holder.told === undefined ? FIRST_MS : LASTING_MS;
    if (holder.told !== now && nowMs - holder.sinceMs >= lastsMs) {
      events.push({ type: "address", address, from, holder: now, reason: now === null ? reason : null });
      holder = { ...holder, told: now };
      if (now === null) trouble = { ...trouble, told: reason };
    } else if (
      holder.told !== undefined &&
      kindOf(trouble.told ?? null) !== kindOf(reason) &&
      nowMs - trouble.sinceMs >= LASTING_MS
    ) {
      events.push({ type: "address", address, from, holder: from, reason });
      trouble = { ...trouble, told: reason };
    }
    memory.set(address, { holder, trouble });
  }
  return { memory, events };
}

const see = <Value>(before: Seen<Value> | undefined, value: Value, nowMs: number): Seen<Value> =>
  before?.value === value ? before : { told: before?.told, value, sinceMs: nowMs };

/** A command that fails may give another detail each time, which is no news. */
const kindOf = (trouble: string | null): string | null => trouble?.replace(/:.*/s, "") ?? null;
