/**
 * A page that follows what it shows: its frame, and the sentence at its top. The script loads it again and again, and
 * says when it gets no answer. Without a script it reloads itself.
 */
import type { Tone } from "../../status/findings/finding.ts";
import { html, type Html } from "./html.ts";
import { markOf, shapes, type Mark } from "./marks.ts";

export const TONE_MARKS: Readonly<Record<Tone, Mark>> = { ok: "well", warn: "warn", moving: "moving", bad: "bad" };
/** For the title of the page, which is text. */
const SIGNS: Readonly<Record<Tone, string>> = { ok: "✓", warn: "⚠", moving: "…", bad: "✕" };
const COLOURS: Readonly<Record<Tone, string>> = { ok: "14764a", warn: "c27400", moving: "c27400", bad: "b3200f" };

export interface LivePageParts {
  readonly tone: Tone;
  readonly headline: string;
  readonly cluster: string;
  /** Which node knows what the page shows. */
  readonly source: Html;
  /** The node that answers requests for the page. */
  readonly server: string;
  /** The same page at other nodes. */
  readonly pages: readonly { readonly id: string; readonly url: string }[];
  readonly content: Html;
}

export function livePage({ tone, headline, cluster, source, server, pages, content }: LivePageParts): string {
  const icon = `data:image/svg+xml,%3Csvg xmlns='http://www.w3.org/2000/svg' viewBox='0 0 16 16'%3E%3Ccircle cx='8' cy='8' r='8' fill='%23${COLOURS[tone]}'/%3E%3C/svg%3E`;
  return html`<!doctype html>
    <html lang="en">
      <head>
        <meta charset="utf-8" />
        <meta name="viewport" content="width=device-width" />
        <title>${SIGNS[tone]} ${headline} · ${cluster}</title>
        <link rel="icon" href="${icon}" />
        <link rel="stylesheet" href="/style.css" />
        <script src="/page.js" defer></script>
        <noscript><meta http-equiv="refresh" content="2" /></noscript>
      </head>
      <body>
        ${shapes()}
        <a class="skip" href="#now">To the state of the cluster</a>
        <div class="top">
          <b class="logo"><bdi>${cluster}</bdi></b
          ><span class="seen soft">${source}, <span id="age">now</span></span
          ><span class="soft" id="who"></span>
        </div>
        <div id="gone" class="say warn" role="alert" hidden>
          ${markOf("unknown")}
          <div>
            <p class="title">${server} does not answer. What is below may be wrong by now.</p>
            ${
              pages.length === 0
                ? null
                : html`<p>Another proxy's page: ${pages.map(({ id, url }) => html`<a href="${url}">${id}</a> `)}</p>`
            }
          </div>
        </div>
        <main id="now">${content}</main>
      </body>
    </html> `.source;
}

/** The sentence at the top, with what follows from it. */
export const say = (tone: Tone, headline: string, more: Html): Html =>
  html`<header class="say ${tone}" role="status">
    ${markOf(TONE_MARKS[tone])}
    <div>
      <h1>${headline}</h1>
      ${more}
    </div>
  </header>`;
