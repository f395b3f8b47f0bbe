/** What needs attention about certificates. All nodes of a machine have the same ones, so each is named once. Pure. */
import { certificateCure } from "../issued-certificates.ts";
import type { ProxyStatus } from "../proxy-status.ts";
import { sentence, step, type Finding } from "./finding.ts";

const REPLACE = step(
  "Replace the certificate and its key.",
  "Nodes apply them within seconds, without a restart. docs/tls.md says how to make them.",
  "hotspare doctor",
);

/** Returns the reasons why nodes or clients do not reach others now, apart from what will be one. */
export function certificateFindings({ hosts, proxies, pools }: ProxyStatus): {
  readonly causes: readonly Finding[];
  readonly others: readonly Finding[];
} {
  const found = [...hosts, ...proxies].flatMap(({ id, certificates: own }) => own.map((one) => ({ id, ...one })));
  const all = found.filter(({ reason }) => certificateCure(reason) === null);
  const issued = found.filter(({ reason }) => certificateCure(reason) !== null);
  const [rejected, expiring] = [all.filter((one) => one.isRejected), all.filter((one) => !one.isRejected)];
  const isCause = rejected.length > 0 && pools.some(({ state }) => state === "waiting");
  const now = finding(rejected, isCause ? "bad" : "warn", "Nodes reject a certificate.");
  const soon = finding(expiring, "warn", "A certificate needs attention.");
  const orders = ordersOf(issued);
  const ended = orders.filter(({ tone }) => tone === "bad");
  const others = [...soon, ...orders.filter(({ tone }) => tone !== "bad")];
  return isCause ? { causes: [...now, ...ended], others } : { causes: ended, others: [...now, ...others] };
}

/** Each certificate from an authority has its own problem. All proxies know of it. */
const ordersOf = (concerns: readonly Concern[]): readonly Finding[] =>
  [...Map.groupBy(concerns, ({ reason }) => reason)].map(([reason, [first]]) => {
    const cure = certificateCure(reason) ?? "";
    const [, name = "this site"] = /certificate (?:for|of) ([\w.-]+)/.exec(reason) ?? [];
    const headline = first?.isRejected
      ? `Clients reject the certificate of ${name}.`
      : `The proxies get no new certificate for ${name}.`;
    const order = step(sentence(cure), "", "hotspare status");
    return { tone: first?.isRejected ? "bad" : "warn", headline, detail: `${reason}.`, steps: [order] };
  });

interface Concern {
  readonly id: string;
  readonly reason: string;
  readonly isRejected: boolean;
}

function finding(concerns: readonly Concern[], tone: Finding["tone"], headline: string): readonly Finding[] {
  if (concerns.length === 0) return [];
  const texts = [...Map.groupBy(concerns, ({ reason }) => reason)].map(
    ([reason, same]) => `${reason} (${same.map(({ id }) => id).join(", ")})`,
  );
  return [{ tone, headline, detail: `${texts.join("; ")}.`, steps: [REPLACE] }];
}
