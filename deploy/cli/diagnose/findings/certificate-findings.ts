/** Checks the certificates of this machine, and whether the nodes and this machine accept those of each other. Pure. */
import { isLoopback, isWildcard } from "../../../../shared/net/address.ts";
import { certificateCure } from "../../../../proxy/status/issued-certificates.ts";
import { respondingHosts, type DoctorFacts, type TlsFacts } from "./facts.ts";
import { orOk, trouble, warning, lastingError, type Finding } from "./finding.ts";
import { hasBrokenCertificate, refusingBy, type RefusingNode } from "./trust.ts";
import { setClockOf } from "../../../../proxy/status/findings/common-findings.ts";

const SUBJECT = "certificates";

export function certificateFindings(facts: DoctorFacts): readonly Finding[] {
  const own = facts.tls.flatMap((one) => orOk(ownFindings(one), SUBJECT, `tls.${one.section} is valid`));
  // With a broken certificate here, each node refuses this machine, and none of them is to blame.
  if (hasBrokenCertificate(facts)) return own;
  const refusing = refusingBy(facts, "certificate");
  const accepting = respondingHosts(facts).length + facts.proxies.filter(({ refusal }) => refusal === null).length;
  const isOurs = refusing.filter(({ reason }) => byWhoseClock(reason) !== null).length > accepting;
  return [
    ...own,
    ...elsewhere(facts),
    ...refusing.map((node) => ({
      ...(refusedByClock(node, isOurs) ?? refused(node, machineOf(facts, node.id))),
      states: [trouble.node(node.id)],
    })),
  ];
}

function ownFindings({ section, files, trouble: reason, concerns, openKey }: TlsFacts): readonly Finding[] {
  const links = section === "control" ? { states: [trouble.stranger] } : {};
  if (reason !== null)
    return [lastingError(SUBJECT, reason, `check the files of tls.${section}; see docs/tls.md`, links)];
  const renew = `replace ${files.cert} and ${files.key} by a new certificate and its key: nodes apply them within seconds`;
  const mendOf = (concern: string): string =>
    NOT_YET.test(concern) ? `${setClockOf("this machine")}. If it is right, ${renew}` : renew;
  return [
    ...concerns.map(({ reason: concern, isRejected }) =>
      isRejected ? lastingError(SUBJECT, concern, mendOf(concern), links) : warning(SUBJECT, concern, renew),
    ),
    ...(openKey === null ? [] : [warning(SUBJECT, `other users can read ${openKey}`, `chmod 600 ${openKey}`)]),
  ];
}

/** A concern begins with the keys of the configuration. */
const KEYED = /^(tls\.\w+\.\w+(?:, tls\.\w+\.\w+)*): (.*)$/s;
const certificateIn = (reason: string): string => KEYED.exec(reason)?.[2] ?? reason;

const keysIn = (reason: string): string => KEYED.exec(reason)?.[1] ?? /^tls\.\w+\.cert/.exec(reason)?.[0] ?? "tls";

/** Nodes of one machine use the same files. A loopback address says nothing about the machine. */
function machineOf({ config }: DoctorFacts, id: string): string {
  const host = config.hosts.find((one) => one.id === id)?.control;
  const address = host ?? config.proxies.find((one) => one.id === id)?.gossip;
  return address === undefined || isLoopback(address.host) || isWildcard(address) ? id : address.host;
}

/** What nodes on other machines report of their certificates. This machine's certificates have findings of their own. */
function elsewhere(facts: DoctorFacts): readonly Finding[] {
  const known = new Set(facts.tls.flatMap(({ concerns }) => concerns.map(({ reason }) => certificateIn(reason))));
  const hosts = respondingHosts(facts).map(({ host, report }) => ({ id: host.id as string, ...report }));
  const reported = [...hosts, ...facts.status.proxies].flatMap(({ id, certificates = [] }) =>
    certificates.map((one) => ({ id, ...one })),
  );
  const others = reported.filter(({ reason }) => !known.has(certificateIn(reason)));
  // One certificate often serves several sections.
  const causeOf = (reason: string): string => certificateIn(reason).replaceAll(/tls\.\w+/g, "tls");
  return [...Map.groupBy(others, ({ reason }) => causeOf(reason)).values()].flatMap((same) => {
    const [first] = same;
    if (first === undefined) return [];
    const names = [...new Set(same.map(({ id }) => id))].join(", ");
    const keys = [...new Set(same.map(({ reason }) => keysIn(reason)))].join(", ");
    const replace = `replace the files of ${keys} on the machine of ${names}: nodes apply them within seconds`;
    const mend = certificateCure(first.reason) ?? replace;
    const text = `${names}: ${first.reason}`;
    const links = { states: same.map(({ id }) => trouble.certificate(machineOf(facts, id))) };
    return [first.isRejected ? lastingError(SUBJECT, text, mend, links) : warning(SUBJECT, text, mend)];
  });
}

/** From OpenSSL, Node.js and `tlsConcerns`. */
const NOT_YET = /not.yet.valid|not valid before/i;

/** Returns by whose clock a certificate is outside its time, although this machine finds nothing wrong with its own. */
function byWhoseClock(reason: string): "theirs" | "ours" | null {
  if (/the client's certificate/.test(reason)) return NOT_YET.test(reason) || /expired/i.test(reason) ? "theirs" : null;
  return NOT_YET.test(reason) ? "ours" : null;
}

/** `isOurs`: most nodes disagree with the clock of this machine. */
function refusedByClock({ id, reason }: RefusingNode, isOurs: boolean): Finding | null {
  const clock = byWhoseClock(reason);
  if (clock === null) return null;
  const [owner, judge] = clock === "theirs" ? ["this machine", id] : [id, "this machine"];
  const state = NOT_YET.test(reason) ? "is not valid yet" : "has expired";
  const text = `the certificate of ${owner} ${state} by the clock of ${judge}: ${reason}`;
  return lastingError(SUBJECT, text, setClockOf(isOurs ? "this machine" : `the machine of ${id}`));
}

/** What helps, by what OpenSSL and Node.js say. */
const CURES: readonly { readonly reason: RegExp; readonly mend: (id: string) => string }[] = [
  {
    reason: /expired/i,
    mend: (id) =>
      `replace the certificate and key of tls.control on the machine of ${id}: nodes apply them within seconds`,
  },
  {
    reason: /altnames/,
    mend: (id) => `issue a certificate for the machine of ${id} that names this address; see docs/tls.md`,
  },
  {
    reason: /requires TLS|wrong version number|packet length/,
    mend: (id) =>
      `see the log of ${id}: with HS_PORT_TAKEN, end the other program on its port. Otherwise one of the two has no tls.control: copy the right configuration to both machines, and restart ${id}`,
  },
];

function refused({ id, reason }: RefusingNode, machine: string): Finding {
  const cure = CURES.find((one) => one.reason.test(reason));
  const look = `run hotspare doctor on the machine of ${id}: it names the file if that certificate is wrong. Otherwise compare tls.control.ca on both machines: each needs the CA of the other's certificate`;
  const text = `${id} and this machine reject one another: ${reason}`;
  return lastingError(SUBJECT, text, cure?.mend(id) ?? look, { follows: [[trouble.certificate(machine)]] });
}
