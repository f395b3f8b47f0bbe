/**
 * What may need a person, as one proxy sees it: since when, whether it has passed, and what that means for each place that is
 * told. Pure.
 *
 * Of each matter a place is told with growing counts: an odd one that it is open, the next even one that it is over. So
 * proxies agree on what was told by taking the greater count, and the same matter can come back.
 */
export interface Notice {
  /** Identifies the matter at all proxies. */
  readonly about: string;
  readonly headline: string;
  readonly detail: string;
  readonly steps: readonly NoticeStep[];
  /** The same for matters that follow one another while the trouble lasts. */
  readonly kind?: string | undefined;
  /** The kind of a worse trouble. If that ends this matter, it is no all-clear. */
  readonly worsensTo?: string;
  /** The proxy heard no other one, and the headline says so. The others may have served all the time. */
  readonly isCutOff?: boolean;
  /** Whether clients notice it. */
  readonly isBad: boolean;
  /** Its place among the findings of the moment: what clients notice comes first. */
  readonly rank?: number;
  /** What passes sooner is not told. 0: it has happened, such as a takeover, and is told at once. */
  readonly lastsMs: number;
  /** Its words for a message that has the same news of many pools. Absent: it always stands alone. */
  readonly gathered?: Gathered;
}

/** The names of the pools stand between `before` and `after`. */
export interface Gathered {
  readonly pool: string;
  readonly before: string;
  readonly after: string;
  readonly detail: string;
}

export interface NoticeStep {
  readonly order: string;
  readonly because: string;
  readonly command: string | null;
}

export interface Matter {
  readonly notice: Notice;
  readonly sinceMs: number;
  /** Since when it is no longer there; `null`: it is. */
  readonly goneMs: number | null;
  /** The count with which each place knows that it is open. Empty: it has not lasted. */
  readonly due: ReadonlyMap<string, number>;
}

export type Matters = ReadonlyMap<string, Matter>;

/** One part of a message. */
export interface NoticeEntry {
  readonly about: string;
  /** `passed`: it began and is over, and the place has heard of neither. */
  readonly kind: "begun" | "over" | "passed";
  /** The count after it was told. */
  readonly count: number;
  /** `null`: this proxy never saw it, but another one told it. */
  readonly notice: Notice | null;
  /** The headline of the trouble that has taken the place of an ended matter. Absent: there is none. */
  readonly now?: string;
}

/** What is away for so long only is still there. */
const FLICKER_MS = 10_000;
/** What has gone for so long is over. */
export const OVER_MS = 60_000;
const MAX_MATTERS = 64;

export const hasHappened = (notice: Notice, places: readonly string[], nowMs: number): Matter => ({
  notice,
  sinceMs: nowMs,
  goneMs: nowMs,
  due: new Map(places.map((to) => [to, 1])),
});

export interface Doubts {
  /** A host is taking over, and until it has, nobody knows what is over. */
  readonly isMoving: boolean;
  /** Returns whether this matter may go on although nobody finds it at present. */
  readonly isHidden?: (about: string) => boolean;
}

export function observe(
  before: Matters,
  found: readonly Notice[],
  { isMoving, isHidden }: Doubts,
  nowMs: number,
): Matters {
  const after = new Map(before);
  for (const [about, matter] of before) {
    if (matter.due.size > 0 && isHidden?.(about) === true) continue;
    const isReplaced = found.some(({ kind }) => kind !== undefined && kind === matter.notice.kind);
    if (matter.goneMs === null && (!isMoving || isReplaced)) after.set(about, { ...matter, goneMs: nowMs });
  }
  for (const notice of found) {
    const known = before.get(notice.about);
    const isSame = known !== undefined && (known.due.size > 0 || isThere(known, nowMs));
    const [sinceMs, due] = isSame ? [known.sinceMs, known.due] : [beginOf(notice, before, nowMs), new Map()];
    // After a cut, a proxy hears the others before the rest recovers. Its all-clear must keep "may be cut off".
    const kept = due.size > 0 && known?.notice.isCutOff === true && { headline: known.notice.headline, isCutOff: true };
    after.set(notice.about, { notice: { ...notice, ...kept }, sinceMs, goneMs: null, due });
  }
  return new Map([...after].slice(-MAX_MATTERS));
}

/** Otherwise nobody would be told of a pool that stays down while others come and go, or while the reason changes. */
function beginOf({ kind }: Notice, before: Matters, nowMs: number): number {
  const same = [...before.values()].filter((one) => kind !== undefined && one.notice.kind === kind);
  // A trouble may change its headline often. Once one headline is due, the next one waits its own time.
  const told = new Set(same.flatMap(({ due, sinceMs }) => (due.size > 0 ? [sinceMs] : [])));
  const untold = same.filter((one) => isThere(one, nowMs) && !told.has(one.sinceMs));
  return Math.min(nowMs, ...untold.map(({ sinceMs }) => sinceMs));
}

export const isThere = ({ goneMs }: Matter, nowMs: number): boolean => goneMs === null || nowMs - goneMs < FLICKER_MS;
export const isOver = ({ goneMs }: Matter, nowMs: number): boolean => goneMs !== null && nowMs - goneMs >= OVER_MS;

/** Notes which count each place is due, once the matter has lasted. */
export function withDue(
  matter: Matter,
  places: readonly string[],
  told: (to: string) => number,
  nowMs: number,
): Matter {
  const { notice, sinceMs, goneMs } = matter;
  // Another proxy may have seen it earlier, and told it.
  const hasLasted = nowMs - sinceMs >= notice.lastsMs || places.some((to) => isOpen(told(to)));
  if (goneMs !== null || !hasLasted) return matter;
  return { ...matter, due: new Map(places.map((to) => [to, openAfter(told(to))])) };
}

const openAfter = (count: number): number => (isOpen(count) ? count : count + 1);
export const isOpen = (count: number): boolean => count % 2 === 1;

/** Returns what the place has to be told of it now; `null`: nothing. @param isSeen another proxy still sees it */
export function entryOf(matter: Matter, to: string, told: number, isSeen: boolean, nowMs: number): NoticeEntry | null {
  const { notice } = matter;
  const { about } = notice;
  const due = matter.due.get(to) ?? 0;
  if (told < due && notice.lastsMs > 0 && isThere(matter, nowMs)) return { about, kind: "begun", count: due, notice };
  if (told < due && (notice.lastsMs === 0 || isOver(matter, nowMs)))
    return { about, kind: "passed", count: due + 1, notice };
  return isOpen(told) && told >= due && isOver(matter, nowMs) && !isSeen
    ? { about, kind: "over", count: told + 1, notice }
    : null;
}

/** The headline of an outage changes with each pool that comes back. The end of one such headline is no all-clear. */
export function withSuccessor(entry: NoticeEntry, matters: Matters, nowMs: number): NoticeEntry {
  if (entry.kind === "begun") return entry;
  // This proxy does not know the kind of a matter that only another one saw.
  const { notice } = entry;
  const follows = ({ kind, isCutOff = false }: Notice): boolean =>
    kind !== undefined &&
    (notice === null || notice.kind === kind || notice.worsensTo === kind) &&
    // A trouble of the cluster does not continue what one proxy saw behind a cut.
    (isCutOff || notice?.isCutOff !== true);
  const there = [...matters.values()].filter((matter) => follows(matter.notice) && isThere(matter, nowMs));
  const next = there.find(({ goneMs }) => goneMs === null) ?? there.findLast(({ due }) => due.size > 0);
  return next === undefined ? entry : { ...entry, now: next.notice.headline };
}

/** Whether the last look has found this trouble, under this headline or a later one. */
export const goesOn = ({ about, notice }: NoticeEntry, matters: Matters): boolean =>
  [...matters.values()].some(
    ({ goneMs, notice: found }) =>
      goneMs === null && (found.about === about || (found.kind !== undefined && found.kind === notice?.kind)),
  );
