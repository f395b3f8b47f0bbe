/** The floating addresses and who has them, on the page. Pure. */
import { troubleOf, type AddressStatus } from "../../status/address-status.ts";
import { isHolderUnknown } from "../../status/findings/address-findings.ts";
import type { ProxyStatus } from "../../status/proxy-status.ts";
import { html, type Html } from "./html.ts";
import { markOf } from "./marks.ts";
import { table } from "./table.ts";

function remark(status: AddressStatus, self: string): string {
  const trouble = troubleOf(status);
  return trouble === null || status.holder === self ? (trouble ?? "") : `not possible on this machine: ${trouble}`;
}

/** Returns nothing for a cluster without any. */
export function addressTable({ addresses, self, proxies }: ProxyStatus): Html | null {
  if (addresses.length === 0) return null;
  const unheld = isHolderUnknown(
    addresses.map(({ problem }) => problem),
    proxies,
  )
    ? "not known"
    : "nobody";
  const rows = addresses.map(
    (status) =>
      html`<tr>
        <th scope="row">${status.ip}</th>
        <td>${markOf(status.holder === null ? "bad" : "well")} <b>${status.holder ?? unheld}</b></td>
        <td>${status.pool ?? "all pools"}</td>
        <td class="few">${status.on ?? "by a command"}</td>
        <td>${remark(status, self)}</td>
      </tr>`,
  );
  return html`<section aria-labelledby="h-addresses">
    <h2 id="h-addresses">Floating addresses</h2>
    ${table({ address: "", "is at": "", "leads to": "", interface: "few", remarks: "" }, rows)}
  </section>`;
}
