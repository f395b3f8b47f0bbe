/** What has happened lately, in words: takeovers with their time and cause, nodes that came and went. The newest first. Pure. */
import type { ChangeEvent } from "../../core/change-events.ts";
import type { LoggedEvent } from "../../status/event-log.ts";
import { eventText } from "../../status/event-text.ts";
import type { Mark } from "./marks.ts";

/** An operation that somebody started at this proxy. */
export interface PastOperation {
  readonly atMs: number;
  readonly by: string;
  /** What was done, such as *Switch over*. */
  readonly title: string;
  readonly reason: string;
  readonly state: "running" | "done" | "failed";
  /** How it ended; empty while it runs. */
  readonly text: string;
}

export interface Happening {
  /** Of its line in the page. */
  readonly id: string;
  readonly atMs: number;
  readonly mark: Mark;
  readonly text: string;
  /** Number of the event whose phases and votes have a page; `null`: none. */
  readonly takeover: number | null;
}

const MAX_SHOWN = 100;

/** A pool that moves is not served for a moment, which is no trouble. */
const MOMENT_MS = 2000;

export function happenings(
  events: readonly LoggedEvent[],
  operations: readonly PastOperation[] = [],
): readonly Happening[] {
  return events
    .flatMap((entry, at): readonly Happening[] => {
      const { number, atMs, event } = entry;
      const { tone, text, isMinor } = eventText(event);
      if (isMinor || isMoment(entry, events.slice(at))) return [];
      const change = event.type === "decided" ? changeText(event, events.slice(0, at)) : text;
      const takeover = event.type === "served" && event.phases !== null ? number : null;
      return [{ id: `event-${number}`, atMs, mark: event.type === "served" ? "well" : tone, text: change, takeover }];
    })
    .concat(operations.map(tellOperation))
    .toSorted((a, b) => b.atMs - a.atMs)
    .slice(0, MAX_SHOWN);
}

function tellOperation({ atMs, by, title, reason, state, text }: PastOperation): Happening {
  const mark = ({ running: "moving", done: "ok", failed: "warn" } as const)[state];
  const why = reason === "" ? "" : ` (${reason})`;
  const end = state === "running" ? "in progress" : state === "failed" ? `failed: ${text}` : text;
  return { id: `operation-${atMs}`, atMs, mark, text: `${by}: ${title}${why}: ${end}`, takeover: null };
}

function isMoment({ atMs, event }: LoggedEvent, later: readonly LoggedEvent[]): boolean {
  if (event.type !== "pool") return false;
  const served = later.find((one) => one.event.type === "served" && one.event.pool === event.pool);
  return served !== undefined && served.atMs - atMs < MOMENT_MS;
}

type Decided = Extract<ChangeEvent, { readonly type: "decided" }>;

/** An event has the sum of all decisions, so the one before it shows what changed. */
function changeText(now: Decided, before: readonly LoggedEvent[]): string {
  const last = before.findLast(({ event }) => event.type === "decided")?.event as Decided | undefined;
  // A pool that is forgotten is exported no longer, and nobody has attached it.
  const exported = last?.exported.filter((pool) => now.forgotten?.includes(pool) !== true);
  const changes = [
    ...difference(last?.offline, now.offline, ["is offline", "is back online"]),
    ...difference(exported, now.exported, ["is exported", "is attached"]),
    ...difference(last?.forgotten, now.forgotten ?? [], ["is forgotten", "is back"]),
    ...difference(last?.alone, now.alone, ["is served by one host alone", "fails over again"]),
    ...difference(asList(last?.maintenance).map(asMaintenance), asList(now.maintenance).map(asMaintenance), [
      "begins",
      "has ended",
    ]),
  ];
  const text = changes.length === 0 ? "an operator changed the cluster" : changes.join("; ");
  return `${text} (revision ${now.revision})`;
}

const asMaintenance = (reason: string): string => `a maintenance (${reason})`;
const asList = (text: string | null | undefined): readonly string[] => (text ? [text] : []);

function difference(
  before: readonly string[] = [],
  now: readonly string[],
  [added, removed]: readonly [string, string],
): readonly string[] {
  return [
    ...now.filter((one) => !before.includes(one)).map((one) => `${one} ${added}`),
    ...before.filter((one) => !now.includes(one)).map((one) => `${one} ${removed}`),
  ];
}
