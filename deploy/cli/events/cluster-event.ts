/** One event of a cluster from any source, and its text for people. Pure. */
import { createColors } from "picocolors";
import { safeText } from "../terminal/safe-text.ts";
import { formatClockTime, formatTime } from "../../../shared/runtime/output/time-text.ts";

export interface ClusterEvent {
  /** By the wall clock of the source. */
  readonly atMs: number;
  /** `operators`: revisions; `vault`: the history of takeovers; `proxies`: their observations and actions. */
  readonly source: "operators" | "vault" | "proxies";
  readonly by: string;
  readonly type: string;
  /** A short sentence; `null`: not relevant for people. */
  readonly text: string | null;
  readonly trouble: boolean;
  /** All facts, for programs. */
  readonly details: Readonly<Record<string, unknown>>;
}

/** A source without a response, and the reason. */
export interface UnavailableSource {
  readonly source: ClusterEvent["source"];
  readonly what: string;
  readonly reason: string;
}

export interface ReadEvents {
  readonly events: readonly ClusterEvent[];
  readonly silent: readonly UnavailableSource[];
}

/** The type of an event. */
export const LARGE_COMMIT = "large-commit";
/** Several proxies report the same event within this time. */
const SAME_MS = 10_000;
const MAX_REMEMBERED = 1000;

/** Lets each event pass once, from the first proxy that reports it. */
export class EventDedup {
  readonly #lastMs = new Map<string, { readonly atMs: number; readonly by: string }>();

  isNew({ text, source, type, by, atMs }: ClusterEvent): boolean {
    // The vault and the proxies tell of the same large commits.
    if (text === null || (source !== "proxies" && type !== LARGE_COMMIT)) return true;
    const last = this.#lastMs.get(text);
    if (last && last.by !== by && Math.abs(atMs - last.atMs) <= SAME_MS) return false;
    if (this.#lastMs.size >= MAX_REMEMBERED) this.#lastMs.clear();
    this.#lastMs.set(text, { atMs, by });
    return true;
  }
}

/** A proxy has no sentence for a pool that it finds served without an incident. After "is not served" people look for one. */
export class ToldOutages {
  readonly #pools = new Set<unknown>();

  withEnd(event: ClusterEvent): ClusterEvent {
    const { type, text, details } = event;
    const { pool, host, state } = details;
    if (type === "pool" && state === "waiting") this.#pools.add(pool);
    if (type !== "served" || !this.#pools.delete(pool) || text !== null) return event;
    return { ...event, text: `${String(host)} serves ${String(pool)}` };
  }
}

export const isSince =
  (sinceMs: number) =>
  ({ atMs }: ClusterEvent): boolean =>
    atMs >= sinceMs;

/** Returns `null` if the event is not relevant for people. */
export function eventLine({ atMs, by, text, trouble }: ClusterEvent, colours: boolean): string | null {
  if (text === null) return null;
  const { yellow } = createColors(colours);
  const line = `${formatTime(atMs).slice(0, 10)} ${formatClockTime(atMs)}  ${safeText(by)}: ${safeText(text)}`;
  return trouble ? yellow(line) : line;
}

export const unavailableLine = ({ source, what, reason }: UnavailableSource): string =>
  `no events from ${source}: ${safeText(what)}: ${safeText(reason)}`;
