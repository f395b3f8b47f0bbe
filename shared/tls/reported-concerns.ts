/** What a node tells others about its own certificates, so that people learn of it before connections fail. */
import type { TlsSection } from "../config/settings/tls-settings.ts";
import type { CertificateConcern } from "../wire/message-fields.ts";
import type { TlsIdentity } from "./tls-identity.ts";

const MAX_CONCERNS = 16;
const MAX_LETTERS = 900;
/** A concern begins with the key of the configuration. */
const KEYED = /^(tls\.\w+\.\w+): (.*)$/s;

/** Names a problem once if several sections use the same certificate. */
export function reportedConcerns(
  identities: ReadonlyMap<TlsSection, Pick<TlsIdentity, "concerns">>,
): CertificateConcern[] {
  const all = [...identities.values()].flatMap(({ concerns }) => concerns);
  const grouped = Map.groupBy(all, ({ reason }) => KEYED.exec(reason)?.[2] ?? reason);
  return [...grouped].slice(0, MAX_CONCERNS).map(([text, same]) => {
    const keys = same.flatMap(({ reason }) => KEYED.exec(reason)?.[1] ?? []);
    const reason = keys.length === 0 ? text : `${keys.join(", ")}: ${text}`;
    return { reason: reason.slice(0, MAX_LETTERS), isRejected: same.some(({ isRejected }) => isRejected) };
  });
}

/** Returns why a new process, which always uses the files, would lose a working certificate; `null`: it would not. */
export function lossAtStart(identities: ReadonlyMap<TlsSection, Pick<TlsIdentity, "refusal">>): string | null {
  const [refusal] = [...identities.values()].flatMap((identity) => identity.refusal ?? []);
  return refusal === undefined ? null : `a new process would use files that this one has refused: ${refusal}`;
}

/** Words by which findings know the concern of `rejectedHandshake`. */
export const NO_NEW_CONNECTIONS = "get no new connection to";

/** The sections by which a proxy connects to a host. */
export type HostSection = "control" | "data";

const beginningOf = (section: HostSection, host: string): string =>
  `tls.${section}.ca: ${section === "data" ? "requests" : "orders"} ${NO_NEW_CONNECTIONS} ${host},`;

/** For a host that a proxy may still reach by connections that are open. */
export const rejectedHandshake = (section: HostSection, host: string, reason: string): CertificateConcern => ({
  reason: `${beginningOf(section, host)} because a certificate is rejected: ${reason}`.slice(0, MAX_LETTERS),
  isRejected: true,
});

/** Returns whether the proxy with these concerns gets no new connection for requests to the host. */
export const isDataRejected = (concerns: readonly CertificateConcern[], host: string): boolean =>
  concerns.some(({ reason }) => reason.startsWith(beginningOf("data", host)));
