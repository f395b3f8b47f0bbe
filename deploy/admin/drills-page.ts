/** The last twelve drills on one page, to print as proof that failover is tested. Pure. */
import { html, type Html } from "../../proxy/admin/page/html.ts";
import { markOf, type Mark } from "../../proxy/admin/page/marks.ts";
import { table } from "../../proxy/admin/page/table.ts";
import { DRILL_COLUMNS, drillCells } from "../../proxy/status/drill-text.ts";
import type { Drill } from "../../shared/formats/drills/drill.ts";
import { nextDrillText, type KnownDrills } from "../cli/drill/drills.ts";
import { frame } from "./action-page.ts";

export interface DrillsPageParts {
  readonly cluster: string;
  readonly known: KnownDrills;
  readonly nowMs: number;
  /** The path of the form for a drill; `null`: this person may only look. */
  readonly form: string | null;
}

const MARKS = { passed: "well", failed: "bad", "left-out": "warn" } as const satisfies Record<string, Mark>;
const COLUMNS = Object.fromEntries(["when (UTC)", ...DRILL_COLUMNS].map((name) => [name, ""]));

export function drillsPage({ cluster, known, nowMs, form }: DrillsPageParts): string {
  const { drills } = known;
  return frame({
    title: `Drills of ${cluster}`,
    content: html`${drills.length === 0 ? html`<p>There was no drill yet.</p>` : table(COLUMNS, drills.map(rowOf), "drills")}
      <p>${nextDrillText(known)}</p>
      <p class="soft">
        As of ${minuteText(nowMs)} UTC. In a planned drill a host hands its pools over. In an unplanned one it stands
        still, and the proxies must replace it. The pause is the longest time for which a pool did not answer.
      </p>
      <footer>
        <a class="btn" href="/">Back</a>
        ${form === null ? null : html`<a class="btn main" href="${form}">Make a drill…</a>`}
      </footer>`,
  });
}

function rowOf(drill: Drill): Html {
  const [kind = "", result = "", ...others] = drillCells(drill);
  return html`<tr>
    <td>${minuteText(drill.due?.atMs ?? drill.atMs)}</td>
    <td>${kind}</td>
    <td>${markOf(drill.end === null ? "unknown" : MARKS[drill.end.outcome])} ${result}</td>
    ${others.map((cell) => html`<td>${cell}</td>`)}
  </tr>`;
}

/** Paper keeps no time zone of a viewer, and outlives the year. */
const minuteText = (atMs: number): string => new Date(atMs).toISOString().slice(0, 16).replace("T", " ");
