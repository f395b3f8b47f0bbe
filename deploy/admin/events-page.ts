/** The page with everything that has happened, from all sources, also before the last start of a proxy. Pure. */
import { html, type Html } from "../../proxy/admin/page/html.ts";
import { localTime, ZONE } from "../../proxy/admin/page/local-time.ts";
import { markOf } from "../../proxy/admin/page/marks.ts";
import {
  EventDedup,
  ToldOutages,
  unavailableLine,
  type ClusterEvent,
  type ReadEvents,
} from "../cli/events/cluster-event.ts";
import { frame } from "./action-page.ts";

export interface EventsPageParts {
  readonly found: ReadEvents;
  /** Only events that contain this text. */
  readonly find: string;
  /** Only events of this source; any other text: of all. */
  readonly source: string;
  /** Only what needed a look. */
  readonly troubles: boolean;
  /** Where the form goes. */
  readonly path: string;
}

const SHOWN = 500;
const SOURCES: Readonly<Record<ClusterEvent["source"], string>> = {
  operators: "what people decided",
  vault: "takeovers and large commits",
  proxies: "what proxies saw",
};

export function eventsPage({ found, find, source, troubles, path }: EventsPageParts): string {
  const once = new EventDedup();
  const outages = new ToldOutages();
  const wanted = find.trim().toLowerCase();
  const matching = found.events
    .map((event) => outages.withEnd(event))
    .filter((event) => event.source === source || !Object.hasOwn(SOURCES, source))
    .filter((event) => event.text !== null && once.isNew(event) && (event.trouble || !troubles))
    .filter(({ text, by }) => `${text} ${by}`.toLowerCase().includes(wanted))
    .toReversed();
  return frame({
    title: "What has happened",
    content: html`<form method="get" action="${path}">
        <label><span>Only with this text</span><input name="find" type="search" value="${find}" autofocus /></label>
        <label
          ><span>Kind</span
          ><select name="source">
            <option value="">everything</option>
            ${Object.entries(SOURCES).map(
              ([value, text]) =>
                html`<option value="${value}" ${value === source ? html`selected` : null}>${text}</option>`,
            )}
          </select></label
        >
        <label
          ><input name="troubles" type="checkbox" value="1" ${troubles ? html`checked` : null} /> Only troubles</label
        >
        <footer><a class="btn" href="/">Back</a> <button class="main">Search</button></footer>
      </form>
      ${found.silent.map((one) => html`<p class="soft">${unavailableLine(one)}</p>`)}
      <p class="soft">${countText(matching.length)} ${ZONE}</p>
      <ol class="log">
        ${matching.slice(0, SHOWN).map(lineOf)}
      </ol>`,
  });
}

const countText = (count: number): string =>
  count > SHOWN ? `The newest ${SHOWN} of ${count}.` : count === 1 ? "1 event." : `${count} events.`;

const lineOf = ({ atMs, by, text, trouble }: ClusterEvent): Html =>
  html`<li>
    ${localTime(atMs)} ${markOf(trouble ? "warn" : "ok")}
    <span>${text} <span class="soft">${by}</span></span>
  </li>`;
