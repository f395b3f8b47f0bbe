/**
 * Finds problems with certificates that do not stop a node: expired, not valid yet, about to expire, or not signed by
 * the CA that other nodes require. Pure.
 */
import type { X509Certificate } from "node:crypto";
import { renewalTimeMs } from "./renewal-time.ts";
import { hasSigned, spareCertificates } from "./spare-certificates.ts";
import { certificatesIn, type TlsMaterial } from "./tls-material.ts";

export interface TlsConcern {
  /** A sentence that stays the same until something changes. */
  readonly reason: string;
  /** Whether others reject the certificate now. */
  readonly isRejected: boolean;
}

/** @param nowMs wall time. */
export function tlsConcerns({ section, cert, ca }: TlsMaterial, nowMs: number): readonly TlsConcern[] {
  const chain = certificatesIn(cert);
  const authorities = ca === null ? [] : certificatesIn(ca);
  const spare = spareCertificates(chain, authorities, nowMs);
  const judge = (key: string, one: X509Certificate): readonly TlsConcern[] =>
    spare.has(one) ? [{ reason: `${nameOf(key, one)} ${SPARE}`, isRejected: false }] : timeConcerns(key, one, nowMs);
  return [
    ...chain.flatMap((one) => judge(`tls.${section}.cert`, one)),
    ...authorities.flatMap((one) => judge(`tls.${section}.ca`, one)),
    ...signerConcerns({ section, cert, ca }),
    ...purposeConcerns({ section, cert, ca }),
  ];
}

/** Words by which findings know the concern about a renewal. */
export const FEWER_NAMES = "the new certificate no longer names";

const SPARE = "is out of date, and this machine's own certificate does not need it";

const nameOf = (key: string, { subject }: X509Certificate): string =>
  `${key}: the certificate of ${subject.replaceAll("\n", ", ")}`;

type Lifetime = Pick<X509Certificate, "validFromDate" | "validToDate">;

/** @param key of the configuration, for the sentence. */
export const timeConcerns = (key: string, certificate: X509Certificate, nowMs: number): readonly TlsConcern[] =>
  lifetimeConcerns(nameOf(key, certificate), certificate, nowMs);

/** @param name of the certificate, with which the sentences begin. */
export function lifetimeConcerns(name: string, certificate: Lifetime, nowMs: number): readonly TlsConcern[] {
  const { validFromDate, validToDate } = certificate;
  if (nowMs > validToDate.getTime()) return [rejected(`${name} expired on ${validToDate.toISOString()}`)];
  if (nowMs < validFromDate.getTime()) return [rejected(`${name} is not valid before ${validFromDate.toISOString()}`)];
  if (nowMs <= renewalTimeMs(certificate)) return [];
  return [{ reason: `${name} expires on ${validToDate.toISOString()}`, isRejected: false }];
}

const rejected = (reason: string): TlsConcern => ({ reason, isRejected: true });

/** In these sections the other side is a node with the same CA. */
export const isBetweenNodes = (section: TlsMaterial["section"]): boolean => section === "control" || section === "data";

export function signerConcerns({
  section,
  cert,
  ca,
}: Pick<TlsMaterial, "section" | "cert" | "ca">): readonly TlsConcern[] {
  const [own, ...between] = certificatesIn(cert);
  if (own === undefined || ca === null || !isBetweenNodes(section)) return [];
  const authorities = certificatesIn(ca);
  const signed = [...between, ...authorities].some((one) => hasSigned(one, own));
  return signed ? [] : [rejected(`tls.${section}.cert is not signed by tls.${section}.ca: other nodes will reject it`)];
}

const USAGES = { serverAuth: "1.3.6.1.5.5.7.3.1", clientAuth: "1.3.6.1.5.5.7.3.2" } as const;

export function lacksUsage(certificate: X509Certificate, usage: keyof typeof USAGES): boolean {
  // Without the extension a certificate serves every purpose.
  const usages = certificate.keyUsage as readonly string[] | undefined;
  return usages !== undefined && !usages.includes(USAGES[usage]);
}

/** Every node also connects to others. The usual profile of a web server does not allow that. */
function purposeConcerns({ section, cert, ca }: Pick<TlsMaterial, "section" | "cert" | "ca">): readonly TlsConcern[] {
  const [own] = certificatesIn(cert);
  if (section !== "control" || ca === null || own === undefined || !lacksUsage(own, "clientAuth")) return [];
  return [
    rejected(
      "tls.control.cert: the certificate lacks the extended key usage clientAuth, which a node needs beside serverAuth",
    ),
  ];
}

/** Returns what to do if the concern is about the time of a CA; `null`: it is about another certificate. */
export function authorityCure(reason: string): string | null {
  if (reason.endsWith(SPARE)) return "remove that certificate from the file: nodes apply the files within seconds";
  return /^tls\.\w+\.ca(?:, tls\.\w+\.ca)*: the certificate of .* expire/s.test(reason)
    ? "renew the CA, and put it in the place of the old one into the ca file of every machine. If it has a new key, see docs/tls.md, To change the CA"
    : null;
}
