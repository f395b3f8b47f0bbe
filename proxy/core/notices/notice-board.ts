/**
 * Decides what this proxy tells people, and when. Pure.
 *
 * Proxies report to one another what they see, what was told, and which places they are about to tell. A proxy that has
 * something to tell first claims the place (`claim.ts`). If it dies or fails, its claim ends, and another one tells. Only if it dies
 * after it has sent and before it has reported that, people are told twice.
 */
import { MAX_TEXT } from "../../../shared/wire/message-fields.ts";
import { MAX_UNTOLD, type NoticeReport } from "../../../shared/wire/notice-report.ts";
import { presentPeers, stepClaim } from "../gossip/claim.ts";
import {
  entryOf,
  goesOn,
  hasHappened,
  isOpen,
  isOver,
  isThere,
  observe,
  OVER_MS,
  withDue,
  withSuccessor,
  type Doubts,
  type Matters,
  type Notice,
  type NoticeEntry,
} from "./matter.ts";

export interface NoticeBoard {
  readonly self: string;
  /** Since when it has looked without a break. */
  readonly lookingMs: number;
  readonly matters: Matters;
  readonly told: ReadonlyMap<string, Told>;
  readonly lines: ReadonlyMap<string, Line>;
  /** Since when other proxies are silent. */
  readonly silent: ReadonlyMap<string, number>;
}

interface Told {
  readonly about: string;
  readonly to: string;
  readonly count: number;
  readonly atMs: number;
}

/** The way to one place. */
interface Line {
  readonly claimedMs: number | null;
  readonly isSending: boolean;
  /** Attempts that failed since the place was last told. */
  readonly failures: number;
  /** Not before this time. */
  readonly nextMs: number;
  /** The last times at which it was told. */
  readonly toldMs: readonly number[];
}

export interface NoticePeer {
  readonly proxy: string;
  readonly isSilent: boolean;
  /** `null`: it tells nobody. */
  readonly report: NoticeReport | null;
}

export interface Look extends Doubts {
  /** `null`: a maintenance is on, in which trouble is planned. */
  readonly found: readonly Notice[] | null;
  readonly places: readonly string[];
  readonly peers: readonly NoticePeer[];
  /** How long other proxies may need to hear of a claim. */
  readonly claimMs: number;
}

export interface NoticeMessage {
  readonly to: string;
  readonly entries: readonly NoticeEntry[];
}

/** How long a proxy remembers what is over, so that one that was slow does not tell it again. */
export const REMEMBER_MS = 600_000;
/** Long enough for a proxy to recover after a cut, and to find its matter over. */
const OWNER_MS = 2 * OVER_MS;
const MAX_TOLD = 256;
const RETRY_MS = 10_000;
const MAX_RETRY_MS = 300_000;
/** People who are told all the time stop to read. */
const GAP_MS = 30_000;
const LONG_GAP_MS = 600_000;
const MAX_PER_HOUR = 10;
const HOUR_MS = 3_600_000;

const NEW_LINE: Line = { claimedMs: null, isSending: false, failures: 0, nextMs: 0, toldMs: [] };

export const newNoticeBoard = (self: string, nowMs: number): NoticeBoard => ({
  self,
  lookingMs: nowMs,
  matters: new Map(),
  told: new Map(),
  lines: new Map(),
  silent: new Map(),
});

/** What has happened is told at once, also if all is well again. */
export const happened = (
  board: NoticeBoard,
  notice: Notice,
  places: readonly string[],
  nowMs: number,
): NoticeBoard => ({
  ...board,
  matters: new Map(board.matters).set(notice.about, hasHappened(notice, places, nowMs)),
});

/** Call it every second or so. Returns the messages to send now; `wasTold` or `hasFailed` must follow each. */
export function look(
  before: NoticeBoard,
  { found, places, peers, claimMs, ...doubts }: Look,
  nowMs: number,
): { readonly board: NoticeBoard; readonly messages: readonly NoticeMessage[] } {
  const { silent, living } = presentPeers(before.silent, peers, nowMs);
  const learned = learn({ ...before, silent, matters: inherit(before, living, nowMs) }, living, nowMs);
  const observed = found === null ? lastingOf(learned.matters) : observe(learned.matters, found, doubts, nowMs);
  const count = (to: string, about: string): number => learned.told.get(keyOf(to, about))?.count ?? 0;
  const matters = new Map(
    [...observed].flatMap(([about, known]) => {
      const matter = found === null ? known : withDue(known, places, (to) => count(to, about), nowMs);
      const isDone = places.every((to) => count(to, about) >= (matter.due.get(to) ?? 0) && !isOpen(count(to, about)));
      return isDone && (isOver(matter, nowMs) || matter.notice.lastsMs === 0) ? [] : [[about, matter] as const];
    }),
  );
  const board = { ...learned, matters, lookingMs: found === null ? nowMs : before.lookingMs };
  // People would take an end for the end of all trouble, while clients fail for a new reason that has not lasted yet.
  const isUnsure = [...matters.values()].some(
    ({ notice, goneMs, due }) => notice.isBad && goneMs === null && due.size === 0,
  );
  const lines = new Map<string, Line>();
  const messages: NoticeMessage[] = [];
  for (const to of places) {
    const entries = entriesFor(board, to, living, nowMs)
      .filter(({ kind }) => kind !== "over" || !isUnsure)
      .map((entry) => withSuccessor(entry, matters, nowMs));
    const isBehind = [...matters].some(([about, { due }]) => count(to, about) < (due.get(to) ?? 0));
    const line = stepLine(
      board.lines.get(to) ?? NEW_LINE,
      { entries, claimMs, rivals: rivalsFor(to, living), isBehind },
      board.self,
      nowMs,
    );
    const begins = line.isSending && !(board.lines.get(to)?.isSending ?? false);
    // A matter that is away keeps the claim, because it may only flicker. But nobody must be woken for it while it is away.
    const present = entries.filter((entry) => entry.kind !== "begun" || goesOn(entry, matters));
    lines.set(to, begins && present.length === 0 ? { ...line, isSending: false } : line);
    if (begins && present.length > 0) messages.push({ to, entries: present });
  }
  return { board: { ...board, lines }, messages };
}

export function wasTold(board: NoticeBoard, { to, entries }: NoticeMessage, nowMs: number): NoticeBoard {
  const told = new Map(board.told);
  for (const { about, count } of entries) note(told, { about, to, count, atMs: nowMs });
  return withLine({ ...board, told }, to, (line) => rested(line, nowMs));
}

export const hasFailed = (board: NoticeBoard, { to }: Pick<NoticeMessage, "to">, nowMs: number): NoticeBoard =>
  withLine(board, to, ({ failures, toldMs }) => {
    const nextMs = nowMs + Math.min(MAX_RETRY_MS, RETRY_MS * 2 ** failures);
    return { claimedMs: null, isSending: false, failures: failures + 1, nextMs, toldMs };
  });

/** What the other proxies have to know. */
export function reportOf({ matters, told, lines }: NoticeBoard, nowMs: number): NoticeReport {
  const open = new Set([...told.values()].flatMap(({ about, count }) => (isOpen(count) ? [about] : [])));
  const seen = [...matters].filter(
    ([about, matter]) => isThere(matter, nowMs) && (matter.due.size > 0 || open.has(about)),
  );
  const untold = untoldOf({ matters, told });
  return {
    ...(untold.length > 0 && { untold }),
    sees: seen.map(([about]) => about),
    told: [...told.values()].map(({ about, to, count }) => ({ about, to, count })),
    claims: [...lines].flatMap(([to, { claimedMs }]) => (claimedMs === null ? [] : [to])),
  };
}

// --- What was told

const keyOf = (to: string, about: string): string => `${to} ${about}`;

function note(told: Map<string, Told>, entry: Told): void {
  const key = keyOf(entry.to, entry.about);
  if ((told.get(key)?.count ?? 0) >= entry.count) return;
  // The newest stay.
  told.delete(key);
  told.set(key, entry);
}

/** Takes over what others have told. What is over matters only to a proxy that knows of the matter. */
function learn(board: NoticeBoard, living: readonly NoticePeer[], nowMs: number): NoticeBoard {
  // A matter stays while any place has not heard of it, and the other places must not hear of it again.
  const kept = [...board.told].filter(
    ([, { about, count, atMs }]) => isOpen(count) || nowMs - atMs < REMEMBER_MS || board.matters.has(about),
  );
  const told = new Map(kept.slice(-MAX_TOLD));
  const news = new Set<string>();
  for (const { about, to, count } of living.flatMap(({ report }) => report?.told ?? [])) {
    const known = told.get(keyOf(to, about))?.count ?? 0;
    if (count <= known || (!isOpen(count) && known === 0 && !board.matters.has(about))) continue;
    note(told, { about, to, count, atMs: nowMs });
    news.add(to);
  }
  const lines = new Map(board.lines);
  for (const to of news) {
    const line = lines.get(to) ?? NEW_LINE;
    if (!line.isSending) lines.set(to, rested(line, nowMs));
  }
  return { ...board, told, lines };
}

function untoldOf({ matters, told }: Pick<NoticeBoard, "matters" | "told">): NonNullable<NoticeReport["untold"]> {
  const untold = [...matters.values()].flatMap(({ notice: { about, headline, detail, lastsMs }, due }) => {
    const to = [...due.keys()].filter((place) => !told.has(keyOf(place, about)));
    return lastsMs > 0 || to.length === 0
      ? []
      : [{ about, headline: headline.slice(0, MAX_TEXT), detail: detail.slice(0, MAX_TEXT), to }];
  });
  return untold.slice(-MAX_UNTOLD);
}

/** Adds what happened before this proxy started. Later it could take for untold what it has told and forgotten. */
function inherit({ matters, lookingMs }: NoticeBoard, living: readonly NoticePeer[], nowMs: number): Matters {
  if (nowMs - lookingMs >= REMEMBER_MS) return matters;
  const inherited = living
    .flatMap(({ report }) => report?.untold ?? [])
    .map(
      ({ to, ...text }) =>
        [text.about, hasHappened({ ...text, steps: [], isBad: false, lastsMs: 0 }, to, nowMs)] as const,
    );
  return new Map([...inherited, ...matters]);
}

function entriesFor(
  board: NoticeBoard,
  to: string,
  living: readonly NoticePeer[],
  nowMs: number,
): readonly NoticeEntry[] {
  const seen = new Set(living.flatMap(({ report }) => report?.sees ?? []));
  const own = [...board.matters].flatMap(([about, matter]) => {
    const told = board.told.get(keyOf(to, about))?.count ?? 0;
    return entryOf(matter, to, told, seen.has(about), nowMs) ?? [];
  });
  // After a restart it has to look for as long as any other proxy before it knows that something is over.
  if (nowMs - board.lookingMs < OVER_MS) return own;
  // This proxy leaves the all-clear to the one that saw the matter. Only that one knows whether it was cut off.
  const isLeftToOwner = (atMs: number): boolean => living.length > 0 && nowMs - atMs < OWNER_MS;
  const others = [...board.told.values()].filter(
    ({ about, to: place, count, atMs }) =>
      place === to && isOpen(count) && !board.matters.has(about) && !seen.has(about) && !isLeftToOwner(atMs),
  );
  return [
    ...own,
    ...others.map(({ about, count }) => ({ about, kind: "over", count: count + 1, notice: null }) as const),
  ];
}

/** During a maintenance nothing begins and nothing ends. */
const lastingOf = (matters: Matters): Matters => new Map([...matters].filter(([, { due }]) => due.size > 0));

// --- Who tells it

interface Telling {
  readonly entries: readonly NoticeEntry[];
  readonly claimMs: number;
  /** Other proxies that claim the place. */
  readonly rivals: readonly string[];
  /** Whether the place has not heard of something, although that may be over soon. */
  readonly isBehind: boolean;
}

function stepLine(line: Line, { entries, claimMs, rivals, isBehind }: Telling, self: string, nowMs: number): Line {
  if (line.isSending) return line;
  if (entries.length === 0) return { ...line, claimedMs: null, failures: isBehind ? line.failures : 0 };
  // Pools that come back one by one must not use up the messages of the hour, which would delay the end.
  const isProgress = entries.every(({ now }) => now !== undefined);
  const isEarly = isProgress && line.toldMs.some((ms) => nowMs - ms < LONG_GAP_MS);
  if (isEarly || nowMs < line.nextMs) return { ...line, claimedMs: null };
  const { claimedMs, isMine } = stepClaim({ claimedMs: line.claimedMs, rivals, claimMs }, self, nowMs);
  return { ...line, claimedMs, isSending: isMine };
}

const rivalsFor = (to: string, living: readonly NoticePeer[]): readonly string[] =>
  living.flatMap(({ proxy, report }) => (report?.claims.includes(to) ? [proxy] : []));

function rested({ toldMs }: Line, nowMs: number): Line {
  const lately = [...toldMs.filter((ms) => nowMs - ms < HOUR_MS), nowMs].slice(-MAX_PER_HOUR);
  const gapMs = lately.length < MAX_PER_HOUR ? GAP_MS : LONG_GAP_MS;
  return { claimedMs: null, isSending: false, failures: 0, nextMs: nowMs + gapMs, toldMs: lately };
}

const withLine = (board: NoticeBoard, to: string, change: (line: Line) => Line): NoticeBoard => ({
  ...board,
  lines: new Map(board.lines).set(to, change(board.lines.get(to) ?? NEW_LINE)),
});
