/** One takeover as a timeline with its votes, as this proxy saw it. */
import type { LossPhases } from "../../core/change-events.ts";
import type { LoggedEvent } from "../../status/event-log.ts";
import { causeText } from "../../status/cause-text.ts";
import { html, type Html } from "./html.ts";
import { localTime } from "./local-time.ts";
import { markOf, shapes } from "./marks.ts";
import { spanText, timeText } from "../../../shared/runtime/output/time-text.ts";

export const TAKEOVERS = "/hotspare/takeover/";
const WIDTH = 600;
const BAR = 14;

/** `null`: this proxy saw no such takeover, or has forgotten it. */
export function takeoverPage(events: readonly LoggedEvent[], number: number): string | null {
  const at = events.findIndex((entry) => entry.number === number);
  const found = events[at];
  if (found?.event.type !== "served" || found.event.phases === null) return null;
  const { pool, host, epoch, phases } = found.event;
  const order = events
    .slice(0, at)
    .findLast(({ event }) => event.type === "ordered" && event.pool === pool && event.host === host)?.event;
  const votes = order?.type === "ordered" ? order.votes : [];
  const title = `${host} took ${pool} over in ${spanText(phases.totalMs)}`;
  return html`<!doctype html>
    <html lang="en">
      <head>
        <meta charset="utf-8" />
        <meta name="viewport" content="width=device-width" />
        <title>${title}</title>
        <link rel="stylesheet" href="/style.css" />
        <script src="/page.js" defer></script>
      </head>
      <body>
        ${shapes()}
        <main>
          <header class="say ok">
            ${markOf("well")}
            <div>
              <h1>${title}.</h1>
              <p>
                ${localTime(found.atMs, `${timeText(found.atMs)} UTC`)}, epoch ${epoch}. Why it left the host before:
                ${causeText(phases.cause)}.
              </p>
            </div>
          </header>
          <section aria-labelledby="h-phases">
            <h2 id="h-phases">What took how long</h2>
            ${timeline(phases)}
          </section>
          <section aria-labelledby="h-votes">
            <h2 id="h-votes">Votes</h2>
            ${
              votes.length === 0
                ? html`<p>Another proxy gave the order, or the host took over by itself.</p>`
                : html`<ul class="log">
                    ${votes.map(({ by, verdict }) => html`<li><b>${by}</b> <span>${causeText(verdict)}</span></li>`)}
                  </ul>`
            }
          </section>
          <section>
            <p class="soft">The vault keeps the receipt of each takeover:</p>
            <div class="cmd"><code>hotspare history --pool ${pool} --epoch ${epoch}</code></div>
            <p><a class="btn" href="/">Back to the overview</a></p>
          </section>
        </main>
      </body>
    </html> `.source;
}

function timeline({ detectedMs, agreedMs, orderedMs, servingMs, totalMs }: LossPhases): Html {
  const steps = [
    ["The proxies notice it", detectedMs],
    ["They agree", agreedMs],
    ["One orders a host", orderedMs],
    ["That host reads the journal's end, fences the old primary, and serves", servingMs],
  ] as const;
  const scale = WIDTH / Math.max(1, totalMs);
  let beganMs = 0;
  return html`<table class="timeline">
    <tbody>
      ${steps.map(([text, ms]) => {
        const x = beganMs * scale;
        beganMs += ms;
        return html`<tr>
          <th scope="row">${text}</th>
          <td class="num">${spanText(ms)}</td>
          <td>
            <svg viewBox="0 0 ${WIDTH} ${BAR}" preserveAspectRatio="none" aria-hidden="true">
              <rect x="${x.toFixed(1)}" width="${Math.max(2, ms * scale).toFixed(1)}" height="${BAR}" />
            </svg>
          </td>
        </tr>`;
      })}
    </tbody>
  </table>`;
}
