/** What needs attention about certificates. All nodes of a machine have the same ones, so each is named once. Pure. */
import { NO_NEW_CONNECTIONS } from "../../../shared/tls/reported-concerns.ts";
import { authorityCure, FEWER_NAMES } from "../../../shared/tls/tls-concerns.ts";
import { certificateCure } from "../issued-certificates.ts";
import { sentence, step, warn, type Finding } from "./finding.ts";
import { lastingError, passingError, setClockOf, trouble, warning, type FindingLine } from "./finding-line.ts";
import type { Around, JudgedView } from "./judged-view.ts";

const APPLIED = "Nodes apply them within seconds, without a restart. docs/tls.md says how to make them.";
const OR_CLOCK = " If the certificate is good by today's date, set the clock of that machine instead.";

const ADD_CA = "add the new CA to the ca files of all other machines, unless they have it. This warning ends by itself";

const ADD_NAMES =
  "issue the certificate with these names again, unless no client uses them. This warning ends by itself";

const shareCas = (key: string): string =>
  `put the CAs of the certificates of all machines into ${key} on each machine, and check that each certificate names the address of its machine: nodes apply the files within seconds`;

const NAME =
  "issue a certificate for that host that names this address, as docs/tls.md says: nodes apply the files within seconds";

const USAGES =
  "issue the certificates of these machines with the extended key usages serverAuth and clientAuth: nodes apply the files within seconds";

const RENEW =
  "renew the certificate that has expired, on one of these two machines. If you just have, wait: proxies try again within 15 s";

const isOfTrial = ({ reason }: Concern): boolean => reason.includes(NO_NEW_CONNECTIONS);

const isByWrongClock = ({ reason, hasOddClock }: Concern): boolean => hasOddClock && reason.includes("expired on");

const shutsClientsOut = ({ reason, hasOddClock }: Concern): boolean =>
  !hasOddClock && keysIn(reason).includes("tls.public.cert");

/** A clock that is less ahead ends no certificate much before its time. */
const FAR_AHEAD_MS = 60_000;

/** Returns what to do if the certificate itself may be good; `null`: it has to be replaced. */
function caCure(concern: Concern): string | null {
  const { id, reason } = concern;
  if (reason.includes("is not valid before") || isByWrongClock(concern))
    return `${setClockOf(`the machine of ${id}`)}. If it is right, replace the certificate`;
  if (reason.includes(FEWER_NAMES)) return ADD_NAMES;
  if (isOfTrial(concern) && reason.includes("altnames")) return NAME;
  if (isOfTrial(concern) && /purpose/i.test(reason)) return USAGES;
  if (isOfTrial(concern)) return /has.expired/i.test(reason) ? RENEW : shareCas(keysIn(reason));
  return concern.reason.includes("another CA has signed the new certificate") ? ADD_CA : authorityCure(concern.reason);
}

/** Returns the reasons why nodes or clients do not reach others now, apart from what will be one. */
export function certificateFindings(
  { hosts, proxies, pools }: JudgedView,
  around: Around,
): {
  readonly causes: readonly Finding[];
  /** All pools are served, but a node with such a certificate may seem silent. */
  readonly rejections: readonly Finding[];
  readonly others: readonly Finding[];
} {
  const found = [...hosts, ...proxies].flatMap(({ id, certificates: own = [], quarantined = null, clockOffsetMs }) => {
    const hasOddClock = quarantined !== null || (clockOffsetMs ?? 0) > FAR_AHEAD_MS;
    return own.map((one) => ({ id, hasOddClock, ...one }));
  });
  const all = found.filter(({ reason }) => certificateCure(reason) === null);
  const issued = found.filter(({ reason }) => certificateCure(reason) !== null);
  const expiring = all.filter((one) => !one.isRejected);
  // A node that knows what is wrong with its certificate says more than a trial, and so does the finding on a host that is gone.
  const isHidden = ({ reason }: Concern): boolean =>
    hosts.some(({ id, health }) => health === "up" && reason.includes(`${NO_NEW_CONNECTIONS} ${id},`));
  const isKnown = all.some((one) => one.isRejected && !isOfTrial(one));
  // OpenSSL says of a good certificate that it has expired, if its CA has.
  const hasOldCa = all.some(({ isRejected, reason }) => isRejected && authorityCure(reason) !== null);
  const isByCa = ({ reason }: Concern): boolean => hasOldCa && /rejects the certificate of .*has.expired/i.test(reason);
  const rejected = all.filter(
    (one) => one.isRejected && !isByCa(one) && (!isOfTrial(one) || (!isKnown && isHidden(one))),
  );
  // Pools count as served then, but no client gets through.
  const up = proxies.filter(({ health }) => health === "up");
  const isShut = up.length > 0 && up.every(({ id }) => rejected.some((one) => one.id === id && shutsClientsOut(one)));
  const isCause = isShut || (rejected.length > 0 && pools.some(({ state }) => state === "waiting"));
  const who = rejected.every(({ reason }) => reason.startsWith("tls.public.cert:")) ? "Clients" : "Nodes";
  const now = finding(rejected, `${who} reject a certificate.`, around);
  const soon = finding(expiring, "A certificate needs attention.", around);
  const orders = ordersOf(issued, around);
  const ended = orders.filter(({ tone }) => tone === "bad");
  const others = [...soon, ...orders.filter(({ tone }) => tone !== "bad")];
  if (!isCause) return { causes: ended, rejections: now, others };
  return { causes: [...now.map((one): Finding => ({ ...one, tone: "bad" })), ...ended], rejections: [], others };
}

/** Each certificate from an authority has its own problem. All proxies know of it. */
const ordersOf = (concerns: readonly Concern[], around: Around): readonly Finding[] =>
  [...Map.groupBy(concerns, ({ reason }) => reason)].map(([reason, same]) => {
    const [first] = same;
    const [, name = "this site"] = /certificate (?:for|of) ([\w.-]+)/.exec(reason) ?? [];
    // A message has room for few findings, so the one on an expired certificate says why there is no new one.
    const cause = reason.includes(`the certificate of ${name}`) ? (obstacleTo(name, concerns) ?? reason) : reason;
    const cure = certificateCure(cause) ?? "";
    const headline = first?.isRejected
      ? `Clients reject the certificate of ${name}.`
      : `The proxies get no new certificate for ${name}.`;
    const order = step(sentence(cure), "", "hotspare status");
    return {
      tone: first?.isRejected ? "bad" : "warn",
      headline,
      detail: cause === reason ? `${reason}.` : `${reason}. ${cause}.`,
      steps: [order],
      lines: linesOf(same, around).map((line) => ({ ...line, mend: cure })),
    };
  });

/** An authority refuses one name, but a proxy that cannot reach it names no certificate. */
function obstacleTo(name: string, concerns: readonly Concern[]): string | undefined {
  const saying = (words: string): string | undefined => concerns.find(({ reason }) => reason.includes(words))?.reason;
  return saying(`no new certificate for ${name}:`) ?? saying(" cannot be reached: ");
}

interface Concern {
  readonly id: string;
  readonly reason: string;
  readonly isRejected: boolean;
  /** The node distrusts its clock, by which it has judged the certificate, or that clock is far ahead. */
  readonly hasOddClock: boolean;
}

function finding(concerns: readonly Concern[], headline: string, around: Around): readonly Finding[] {
  if (concerns.length === 0) return [];
  const texts = [...Map.groupBy(concerns, ({ reason }) => reason)].map(
    ([reason, same]) => `${reason} (${same.map(({ id }) => id).join(", ")})`,
  );
  const how = `${APPLIED}${concerns.some(({ reason }) => /expire/i.test(reason)) ? OR_CLOCK : ""}`;
  const usual = concerns.every(isUnreadable)
    ? step("Give these files to the user of the nodes.", "They go on by themselves then.", "hotspare doctor")
    : step("Replace the certificate and its key.", how, "hotspare doctor");
  const cures = [...new Set(concerns.map(caCure))].map((cure) =>
    cure === null ? usual : step(sentence(cure), "", "hotspare doctor"),
  );
  return [{ ...warn(headline, `${texts.join("; ")}.`, ...cures), lines: linesOf(concerns, around) }];
}

/** A renewal as root leaves such files, and so would the next one. */
const isUnreadable = ({ reason }: Concern): boolean => reason.includes("EACCES");

function linesOf(concerns: readonly Concern[], { machineOf = (id) => id }: Around): readonly FindingLine[] {
  // One certificate often serves several sections.
  const causeOf = ({ reason }: Concern): string => certificateIn(reason).replaceAll(/tls\.\w+/g, "tls");
  return [...Map.groupBy(concerns, causeOf).values()].flatMap((same) => {
    const [first] = same;
    if (first === undefined) return [];
    const names = [...new Set(same.map(({ id }) => id))].join(", ");
    const keys = [...new Set(same.flatMap(({ reason }) => keysIn(reason).split(", ")))].join(", ");
    const replace = `replace the files of ${keys} on the machine of ${names}: nodes apply them within seconds`;
    const allow = `on the machine of ${names}, give that file and its folder to the user of the nodes with chown: they go on by themselves`;
    const mend = certificateCure(first.reason) ?? caCure(first) ?? (isUnreadable(first) ? allow : replace);
    const text = `${names}: ${first.reason}`;
    const links = { states: same.map(({ id }) => trouble.certificate(machineOf(id))) };
    if (first.isRejected && same.every(isByWrongClock))
      return [
        passingError("certificates", text, mend, { ...links, follows: [same.map(({ id }) => trouble.clock(id))] }),
      ];
    return [first.isRejected ? lastingError("certificates", text, mend, links) : warning("certificates", text, mend)];
  });
}

/** A concern begins with the keys of the configuration. */
const KEYED = /^(tls\.\w+\.\w+(?:, tls\.\w+\.\w+)*): (.*)$/s;

export const certificateIn = (reason: string): string => KEYED.exec(reason)?.[2] ?? reason;

const keysIn = (reason: string): string => KEYED.exec(reason)?.[1] ?? /^tls\.\w+\.cert/.exec(reason)?.[0] ?? "tls";
