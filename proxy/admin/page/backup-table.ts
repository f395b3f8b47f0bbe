/** How old each backup is: so much would be lost with the vault. */
import type { ProxyStatus } from "../../status/proxy-status.ts";
import { spanText } from "../../../shared/runtime/output/time-text.ts";
import { html, type Html } from "./html.ts";
import { markOf } from "./marks.ts";
import { table } from "./table.ts";

type Backup = ProxyStatus["backups"][number];

/** Returns `null` for a cluster without backups. */
export function backupTable({ backups }: ProxyStatus): Html | null {
  if (backups.length === 0) return null;
  const rows = backups.map((backup) => {
    const { pool, to, ageMs, isLate, problem } = backup;
    const mark = isLate ? "warn" : ageMs === null ? "unknown" : "well";
    return html`<tr>
      <th scope="row"><bdi>${pool}</bdi></th>
      <td><bdi>${to}</bdi></td>
      <td>${markOf(mark)} ${ageMs === null ? "not yet" : html`until ${spanText(ageMs)} ago`}</td>
      <td class="few">${proofText(backup)}</td>
      <td>${problem ?? ""}</td>
    </tr>`;
  });
  return html`<section aria-labelledby="h-backups">
    <div class="head">
      <h2 id="h-backups">Backups</h2>
      <span class="soft">What is newer would be lost with the vault.</span>
    </div>
    ${table({ pool: "", in: "", complete: "", "restored on trial": "few", remarks: "" }, rows)}
  </section>`;
}

function proofText({ proof }: Backup): string {
  if (proof === undefined) return "not yet";
  return proof.problem ?? `${spanText(proof.ageMs)} ago, in ${spanText(proof.tookMs)}`;
}
