/** Whether other nodes believe this machine. If not, what they refuse is no fault of theirs. Pure. */
import { exclusionReason } from "../../../../../shared/formats/revisions/decisions.ts";
import { respondingHosts, type DoctorFacts, type Refusal, type TlsFacts } from "./facts.ts";
import type { RefusalCause } from "./refusal-cause.ts";

export interface RefusingNode extends Refusal {
  readonly id: string;
}

/** Returns the nodes that take no message from here for this reason, without those that operators took out. */
export const refusingBy = ({ hosts, proxies, decisions }: DoctorFacts, cause: RefusalCause): readonly RefusingNode[] =>
  [
    ...hosts.map(({ host: { id }, refusal }) => ({ id, refusal })),
    ...proxies.map(({ proxy: { id }, refusal }) => ({ id, refusal })),
  ].flatMap(({ id, refusal }) =>
    refusal?.cause === cause && exclusionReason(decisions, id) === null ? [{ id, ...refusal }] : [],
  );

/** What OpenSSL and Hotspare say if one side of a connection has no `tls.control`. */
export const ONLY_ONE_HAS_TLS = /requires TLS|wrong version number|packet length/;

/** Whether others cannot accept the certificates that this machine shows them. */
export const hasBrokenCertificate = ({ tls }: DoctorFacts): boolean =>
  tls.some((one) => one.section === "control" && isBroken(one));

const isBroken = ({ trouble, concerns }: TlsFacts): boolean =>
  trouble !== null || concerns.some(({ isRejected }) => isRejected);

/** Says where the right secret is if nodes differ: on this machine, on that of the node with this id, or nobody can know. */
export type SecretHolder = "here" | "unknown" | { readonly id: string };

/**
 * Most nodes are right, because the doctor must say the same on each machine. Each side may have a primary: one that
 * began to serve before its secret was changed. Between as many nodes the primary decides if only one side has one.
 */
export function secretHolder(facts: DoctorFacts): SecretHolder {
  const others = refusingBy(facts, "secret").map(({ id }) => id);
  const [first] = others;
  if (first === undefined) return "here";
  const answering = respondingHosts(facts);
  const like = answering.length + facts.proxies.filter(({ refusal }) => refusal === null).length;
  if (like > others.length) return "here";
  const primaries = facts.status.pools.flatMap(({ primary }) => primary ?? []);
  const primary = others.find((id) => primaries.includes(id));
  if (like < others.length) return { id: primary ?? first };
  const serves = answering.some(({ report }) => report.pools.some(({ serving }) => serving));
  if (serves === (primary !== undefined)) return "unknown";
  return primary === undefined ? "here" : { id: primary };
}

/** Whether nothing that needs an answer to a signed message can be checked from here. */
export const isUnheard = (facts: DoctorFacts): boolean =>
  facts.secret.trouble !== null || hasBrokenCertificate(facts) || typeof secretHolder(facts) === "object";
