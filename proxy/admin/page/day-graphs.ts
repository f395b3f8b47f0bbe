/** Draws the last 24 hours as three graphs on one axis: requests, the vault, the lag. Above them are the marks of events. */
import { SAMPLE_MS, type Sample } from "../../status/day-history.ts";
import type { Happening } from "./happenings.ts";
import { html, type Html } from "./html.ts";
import { localTime } from "./local-time.ts";
import type { Mark } from "./marks.ts";
import { TAKEOVERS } from "./takeover-page.ts";
import { spanText } from "../../../shared/runtime/output/time-text.ts";

const WIDTH = 600;
const HEIGHT = 40;
/** As many as the eye can tell apart; a longer time has several samples in each. */
const MAX_POINTS = 144;
/** Events that are closer than this part of the axis share a mark. */
const MARK_PARTS = 48;
/** The first of these stands for the others, unless one is a takeover. */
const WORST_FIRST: readonly Mark[] = ["bad", "warn", "moving", "off", "unknown", "well", "ok"];
/** A graph needs a line. */
const MIN_SAMPLES = 2;

interface Series {
  readonly title: string;
  readonly valueOf: (sample: Sample) => number | null;
  readonly text: (value: number) => string;
}

export const perSecond = (value: number): string => (value < 10 ? value.toFixed(1) : String(Math.round(value)));

const SERIES: readonly Series[] = [
  { title: "requests a second", valueOf: ({ requests }) => requests, text: perSecond },
  { title: "a write to the vault", valueOf: ({ vaultMs }) => vaultMs, text: spanText },
  { title: "the last standby is behind by", valueOf: ({ lagMs }) => lagMs, text: spanText },
];

/** Returns the place of a time, from 0 at the left to 1 at the right. */
type Axis = (atMs: number) => number;

/** `null`: the proxy has not run for long enough. */
export function dayGraphs(samples: readonly Sample[], nowMs: number, events: readonly Happening[] = []): Html | null {
  const [first] = samples;
  if (first === undefined || samples.length < MIN_SAMPLES) return null;
  // A sample covers the minute before it.
  const fromMs = first.atMs - SAMPLE_MS;
  const axis: Axis = (atMs) => (atMs - fromMs) / Math.max(1, nowMs - fromMs);
  const failed = Math.round(samples.reduce((sum, { failures }) => sum + failures, 0));
  return html`<section aria-labelledby="h-day">
    <div class="head">
      <h2 id="h-day">The last ${spanText(Math.max(0, nowMs - fromMs))}</h2>
      <span class="soft"
        >${failed === 0 ? "No request failed at this proxy." : `${failed} ${failed === 1 ? "request" : "requests"} failed (5xx) at this proxy.`}</span
      >
    </div>
    <div class="day">
      <figure>
        <figcaption>events</figcaption>
        <svg class="events">${marks(events, axis)}</svg>
      </figure>
      ${SERIES.map((series) => graph(series, samples, axis))}
      <p class="axis soft">${localTime(fromMs)} <span>now</span></p>
    </div>
  </section>`;
}

/** Each mark leads to the timeline of its takeover, or to its line in the list. */
function marks(events: readonly Happening[], axis: Axis): readonly Html[] {
  const rank = ({ takeover, mark }: Happening): number => (takeover === null ? WORST_FIRST.indexOf(mark) : -1);
  const shown = events.filter(({ atMs }) => axis(atMs) >= 0 && axis(atMs) <= 1).toSorted((a, b) => rank(a) - rank(b));
  const groups = Map.groupBy(shown, ({ atMs }) => Math.floor(axis(atMs) * MARK_PARTS));
  return [...groups]
    .toSorted(([a], [b]) => a - b)
    .map(([, group]) => {
      const [{ id, atMs, mark, text, takeover }, ...others] = group as [Happening, ...Happening[]];
      return html`<a href="${takeover === null ? `#${id}` : `${TAKEOVERS}${takeover}`}" data-name="${id}">
        <title>${text}${others.length === 0 ? "" : ` (and ${others.length} more)`}</title>
        <use class="i ${mark}" href="#${mark}" x="${(axis(atMs) * 100).toFixed(1)}%" y="12" width="16" height="16" />
      </a>`;
    });
}

function graph({ title, valueOf, text }: Series, samples: readonly Sample[], axis: Axis): Html {
  const points = thinned(samples.map(valueOf));
  const places = thinned(samples.map(({ atMs }) => axis(atMs)));
  const known = points.filter((value) => value !== null);
  const most = Math.max(...known, 0);
  const newest = samples.at(-1);
  const now = newest === undefined ? null : valueOf(newest);
  return html`<figure>
    <figcaption>
      <span>${title}</span> <b>${now === null ? "–" : text(now)}</b> <span class="soft">at most ${text(most)}</span>
    </figcaption>
    <svg viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none" aria-hidden="true">
      <path d="${lineOf(points, places, most)}" />
    </svg>
  </figure>`;
}

/** Keeps the largest value of each group, because a peak matters more than the mean. */
function thinned(values: readonly (number | null)[]): readonly (number | null)[] {
  const size = Math.ceil(values.length / MAX_POINTS);
  return Array.from({ length: Math.ceil(values.length / size) }, (_, at) => {
    const known = values.slice(at * size, (at + 1) * size).filter((value) => value !== null);
    return known.length === 0 ? null : Math.max(...known);
  });
}

/** Where a value is not known, the line has a gap. */
function lineOf(points: readonly (number | null)[], places: readonly (number | null)[], most: number): string {
  const x = (at: number): string => ((places[at] ?? 0) * WIDTH).toFixed(0);
  const y = (value: number): string => (HEIGHT - 1 - (most === 0 ? 0 : value / most) * (HEIGHT - 2)).toFixed(1);
  return points
    .map((value, at) => (value === null ? "" : `${(points[at - 1] ?? null) === null ? "M" : "L"}${x(at)} ${y(value)}`))
    .join("");
}
