/** Draws the last 24 hours as three graphs on one axis: requests, the vault, the lag. */
import type { Sample } from "../../status/day-history.ts";
import { html, type Html } from "./html.ts";
import { spanText } from "../../status/time-text.ts";

const WIDTH = 600;
const HEIGHT = 40;
/** As many as the eye can tell apart; a longer time has several samples in each. */
const MAX_POINTS = 144;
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

/** `null`: the proxy has not run for long enough. */
export function dayGraphs(samples: readonly Sample[], nowMs: number): Html | null {
  const [first] = samples;
  if (first === undefined || samples.length < MIN_SAMPLES) return null;
  const failed = Math.round(samples.reduce((sum, { failures }) => sum + failures, 0));
  return html`<section aria-labelledby="h-day">
    <div class="head">
      <h2 id="h-day">The last ${spanText(Math.max(0, nowMs - first.atMs))}</h2>
      <span class="soft"
        >${failed === 0 ? "No request failed." : `${failed} ${failed === 1 ? "request" : "requests"} failed (5xx).`}</span
      >
    </div>
    <div class="day">${SERIES.map((series) => graph(series, samples))}</div>
  </section>`;
}

function graph({ title, valueOf, text }: Series, samples: readonly Sample[]): Html {
  const points = thinned(samples.map(valueOf));
  const known = points.filter((value) => value !== null);
  const most = Math.max(...known, 0);
  const newest = samples.at(-1);
  const now = newest === undefined ? null : valueOf(newest);
  return html`<figure>
    <figcaption>
      ${title} <b>${now === null ? "–" : text(now)}</b> <span class="soft">at most ${text(most)}</span>
    </figcaption>
    <svg viewBox="0 0 ${WIDTH} ${HEIGHT}" preserveAspectRatio="none" aria-hidden="true">
      <path d="${lineOf(points, most)}" />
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
function lineOf(points: readonly (number | null)[], most: number): string {
  const x = (at: number): string => ((at / Math.max(1, points.length - 1)) * WIDTH).toFixed(0);
  const y = (value: number): string => (HEIGHT - 1 - (most === 0 ? 0 : value / most) * (HEIGHT - 2)).toFixed(1);
  return points
    .map((value, at) => (value === null ? "" : `${(points[at - 1] ?? null) === null ? "M" : "L"}${x(at)} ${y(value)}`))
    .join("");
}
