/** Times in UTC, which the script of the page replaces with those of the viewer. */
import { timeText } from "../../../shared/runtime/output/time-text.ts";
import { html, type Html } from "./html.ts";

/** @param text for a browser without the script. */
export const localTime = (atMs: number, text = timeText(atMs)): Html =>
  html`<time datetime="${new Date(atMs).toISOString()}">${text}</time>`;

export const ZONE: Html = html`<span class="zone">Times are UTC.</span>`;
