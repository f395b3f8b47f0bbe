/** What needs attention about certificates. All nodes of a machine have the same ones, so each is named once. Pure. */
import { certificateCure } from "../issued-certificates.ts";
import { sentence, step, warn, type Finding } from "./finding.ts";
import { lastingError, trouble, warning, type FindingLine } from "./finding-line.ts";
import type { Around, JudgedView } from "./judged-view.ts";

const REPLACE = step(
  "Replace the certificate and its key.",
  "Nodes apply them within seconds, without a restart. docs/tls.md says how to make them.",
  "hotspare doctor",
);

const ADD_CA = "add the new CA to the ca files of all other machines, unless they have it. This warning ends by itself";

/** The certificate itself is good. */
const isOfOtherCa = ({ reason }: Concern): boolean => reason.includes("another CA has signed the new certificate");

/** Returns the reasons why nodes or clients do not reach others now, apart from what will be one. */
export function certificateFindings(
  { hosts, proxies, pools }: JudgedView,
  around: Around,
): {
  readonly causes: readonly Finding[];
  readonly others: readonly Finding[];
} {
  const found = [...hosts, ...proxies].flatMap(({ id, certificates: own = [] }) => own.map((one) => ({ id, ...one })));
  const all = found.filter(({ reason }) => certificateCure(reason) === null);
  const issued = found.filter(({ reason }) => certificateCure(reason) !== null);
  const [rejected, expiring] = [all.filter((one) => one.isRejected), all.filter((one) => !one.isRejected)];
  const isCause = rejected.length > 0 && pools.some(({ state }) => state === "waiting");
  const now = finding(rejected, "Nodes reject a certificate.", around);
  const soon = finding(expiring, "A certificate needs attention.", around);
  const orders = ordersOf(issued, around);
  const ended = orders.filter(({ tone }) => tone === "bad");
  const others = [...soon, ...orders.filter(({ tone }) => tone !== "bad")];
  if (!isCause) return { causes: ended, others: [...now, ...others] };
  return { causes: [...now.map((one): Finding => ({ ...one, tone: "bad" })), ...ended], others };
}

/** Each certificate from an authority has its own problem. All proxies know of it. */
const ordersOf = (concerns: readonly Concern[], around: Around): readonly Finding[] =>
  [...Map.groupBy(concerns, ({ reason }) => reason)].map(([reason, same]) => {
    const [first] = same;
    const cure = certificateCure(reason) ?? "";
    const [, name = "this site"] = /certificate (?:for|of) ([\w.-]+)/.exec(reason) ?? [];
    const headline = first?.isRejected
      ? `Clients reject the certificate of ${name}.`
      : `The proxies get no new certificate for ${name}.`;
    const order = step(sentence(cure), "", "hotspare status");
    return {
      tone: first?.isRejected ? "bad" : "warn",
      headline,
      detail: `${reason}.`,
      steps: [order],
      lines: linesOf(same, around),
    };
  });

interface Concern {
  readonly id: string;
  readonly reason: string;
  readonly isRejected: boolean;
}

function finding(concerns: readonly Concern[], headline: string, around: Around): readonly Finding[] {
  if (concerns.length === 0) return [];
  const texts = [...Map.groupBy(concerns, ({ reason }) => reason)].map(
    ([reason, same]) => `${reason} (${same.map(({ id }) => id).join(", ")})`,
  );
  const cure = concerns.every(isOfOtherCa) ? step(sentence(ADD_CA), "", "hotspare doctor") : REPLACE;
  return [{ ...warn(headline, `${texts.join("; ")}.`, cure), lines: linesOf(concerns, around) }];
}

function linesOf(concerns: readonly Concern[], { machineOf = (id) => id }: Around): readonly FindingLine[] {
  // One certificate often serves several sections.
  const causeOf = ({ reason }: Concern): string => certificateIn(reason).replaceAll(/tls\.\w+/g, "tls");
  return [...Map.groupBy(concerns, causeOf).values()].flatMap((same) => {
    const [first] = same;
    if (first === undefined) return [];
    const names = [...new Set(same.map(({ id }) => id))].join(", ");
    const keys = [...new Set(same.map(({ reason }) => keysIn(reason)))].join(", ");
    const replace = `replace the files of ${keys} on the machine of ${names}: nodes apply them within seconds`;
    const mend = certificateCure(first.reason) ?? (isOfOtherCa(first) ? ADD_CA : replace);
    const text = `${names}: ${first.reason}`;
    const links = { states: same.map(({ id }) => trouble.certificate(machineOf(id))) };
    return [first.isRejected ? lastingError("certificates", text, mend, links) : warning("certificates", text, mend)];
  });
}

/** A concern begins with the keys of the configuration. */
const KEYED = /^(tls\.\w+\.\w+(?:, tls\.\w+\.\w+)*): (.*)$/s;

export const certificateIn = (reason: string): string => KEYED.exec(reason)?.[2] ?? reason;

const keysIn = (reason: string): string => KEYED.exec(reason)?.[1] ?? /^tls\.\w+\.cert/.exec(reason)?.[0] ?? "tls";
