/** Checks the certificates of this machine, and whether the nodes and this machine accept those of each other. Pure. */
import { hasExpired } from "../../../../shared/wire/eligibility.ts";
import { authorityCure } from "../../../../shared/tls/tls-concerns.ts";
import { respondingHosts, type DoctorFacts, type TlsFacts } from "./evidence/facts.ts";
import {
  orOk,
  trouble,
  warning,
  lastingError,
  setClockOf,
  type FindingLine,
} from "../../../../proxy/status/findings/finding-line.ts";
import { hasBrokenCertificate, ONLY_ONE_HAS_TLS, refusingBy, type RefusingNode } from "./evidence/trust.ts";
import { viewLines } from "./view-lines.ts";
import { machineOf } from "../../cluster/machine/nodes-on-this-machine.ts";
import { commandLine } from "../../terminal/command-line.ts";

const SUBJECT = "certificates";

export function certificateFindings(facts: DoctorFacts): readonly FindingLine[] {
  const own = facts.tls.flatMap((one) => orOk(ownFindings(one, facts), SUBJECT, `tls.${one.section} is valid`));
  // With a broken certificate here, each node refuses this machine, and none of them is to blame.
  if (hasBrokenCertificate(facts)) return own;
  const refusing = refusingBy(facts, "certificate");
  const accepting = respondingHosts(facts).length + facts.proxies.filter(({ refusal }) => refusal === null).length;
  const isOurs = refusing.filter(({ reason }) => byWhoseClock(reason) !== null).length > accepting;
  return [
    ...own,
    ...viewLines(facts, SUBJECT),
    ...refusing.map((node) => ({
      ...(refusedByClock(node, isOurs) ?? refused(node, machineOf(facts.config, node.id))),
      states: [trouble.node(node.id)],
    })),
  ];
}

const ALL_AT_ONCE =
  ". If the certificates of other machines have expired, too, renew all at once: requests may fail from the first renewal to the last";

function ownFindings(
  { section, files, trouble: reason, concerns, openKey, denied }: TlsFacts,
  { wallMs, status, own, config }: DoctorFacts,
): readonly FindingLine[] {
  const links = section === "control" ? { states: [trouble.stranger] } : {};
  if (reason !== null) return [lastingError(SUBJECT, reason, unusableCure(reason, { section, files }), links)];
  const renew = `replace ${files.cert} and ${files.key} by a new certificate and its key: nodes apply them within seconds`;
  const hasJumped = [...status.hosts, ...status.proxies].some(({ id, quarantined }) => own.has(id) && quarantined);
  const today = new Date(wallMs).toISOString().slice(0, "yyyy-mm-dd".length);
  const mendOf = (concern: string): string => {
    const [cure, isOver] = [authorityCure(concern) ?? renew, concern.includes("expired on")];
    if (NOT_YET.test(concern) || (isOver && hasJumped)) return `${setClockOf("this machine")}. If it is right, ${cure}`;
    if (!isOver) return cure;
    const order = section === "data" ? orderOfRenewal(status) : "";
    // With an expired certificate this machine may learn nothing about the others.
    const isUnsure =
      order === "" && (section === "control" || section === "data") && config.hosts.some(({ id }) => !own.has(id));
    return `${cure}${order}. If today is not ${today}, set the clock of this machine instead${isUnsure ? ALL_AT_ONCE : ""}`;
  };
  return [
    ...concerns.map(({ reason: concern, isRejected }) =>
      isRejected ? lastingError(SUBJECT, concern, mendOf(concern), links) : warning(SUBJECT, concern, mendOf(concern)),
    ),
    ...(openKey === null ? [] : [warning(SUBJECT, `other users can read ${openKey}`, `chmod 600 ${openKey}`)]),
    ...(denied === undefined ? [] : [unreadable(section, denied)]),
  ];
}

function unusableCure(reason: string, { section, files }: Pick<TlsFacts, "section" | "files">): string {
  const check = `check the files of tls.${section}; see docs/tls.md`;
  if (reason.includes("EACCES"))
    return `if the nodes run as this user, give that file and its folder to it with chown: they go on by themselves. Otherwise ${check}`;
  return reason.includes("does not belong to")
    ? `finish the renewal: copy the certificate and the key that belong together to ${files.cert} and ${files.key}. Otherwise ${check}`
    : check;
}

/** Only a warning, because the nodes may run as root. */
const unreadable = (section: string, { user, files }: NonNullable<TlsFacts["denied"]>): FindingLine =>
  warning(
    SUBJECT,
    `tls.${section}: user ${user} owns the folder of the configuration, and cannot read ${files.join(" and ")}. Nodes of that user keep an older certificate, and wait when they start`,
    `run ${commandLine("chown", String(user), ...files)}`,
  );

/** Pools move to the first machine with a valid certificate, and addresses follow only seconds later. */
function orderOfRenewal({ addresses, proxies }: DoctorFacts["status"]): string {
  const holders = proxies.filter((proxy) => hasExpired(proxy) && addresses.some(({ holder }) => holder === proxy.id));
  return holders.length === 0
    ? ""
    : `. Do that on all machines at once, or first on that of ${holders.map(({ id }) => id).join(" and ")}: otherwise requests to floating addresses fail for some seconds`;
}

/** From OpenSSL, Node.js and `tlsConcerns`. */
const NOT_YET = /not.yet.valid|not valid before/i;

/** Returns by whose clock a certificate is outside its time, although this machine finds nothing wrong with its own. */
function byWhoseClock(reason: string): "theirs" | "ours" | null {
  if (/the client's certificate/.test(reason)) return NOT_YET.test(reason) || /expired/i.test(reason) ? "theirs" : null;
  return NOT_YET.test(reason) ? "ours" : null;
}

/** `isOurs`: most nodes disagree with the clock of this machine. */
function refusedByClock({ id, reason }: RefusingNode, isOurs: boolean): FindingLine | null {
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
    reason: /purpose/i,
    mend: (id) =>
      `issue the certificates of this machine and of ${id} with the extended key usages serverAuth and clientAuth`,
  },
  {
    reason: /altnames/,
    mend: (id) => `issue a certificate for the machine of ${id} that names this address; see docs/tls.md`,
  },
  {
    reason: ONLY_ONE_HAS_TLS,
    mend: (id) =>
      `see the log of ${id}: with HS_PORT_TAKEN, end the other program on its port. Otherwise one of the two has no tls.control: copy the right configuration to both machines, and restart ${id}`,
  },
];

function refused({ id, reason }: RefusingNode, machine: string): FindingLine {
  const cure = CURES.find((one) => one.reason.test(reason));
  const look = `run hotspare doctor on the machine of ${id}: it names the file if that certificate is wrong. Otherwise compare tls.control.ca on both machines: each needs the CA of the other's certificate`;
  const text = `${id} and this machine reject one another: ${reason}`;
  return lastingError(SUBJECT, text, cure?.mend(id) ?? look, {
    follows: [[trouble.tlsSwitch, trouble.certificate(machine)]],
  });
}
