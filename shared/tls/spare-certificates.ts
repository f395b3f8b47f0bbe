/**
 * Finds certificates that have expired and do no harm, such as a former CA in a bundle. OpenSSL passes over them, so a
 * node must not count as rejected for them. Pure.
 */
import type { X509Certificate } from "node:crypto";

export const hasSigned = (issuer: X509Certificate, certificate: X509Certificate): boolean =>
  certificate.checkIssued(issuer) && certificate.verify(issuer.publicKey);

/** @param chain begins with the node's own certificate, which is never spare. @param nowMs wall time. */
export function spareCertificates(
  [own, ...between]: readonly X509Certificate[],
  authorities: readonly X509Certificate[],
  nowMs: number,
): ReadonlySet<X509Certificate> {
  const isOver = ({ validToDate }: X509Certificate): boolean => nowMs > validToDate.getTime();
  const isValid = (one: X509Certificate): boolean => !isOver(one) && nowMs >= one.validFromDate.getTime();
  const others = [...between, ...authorities];
  if (own === undefined || !others.some(isOver)) return new Set();
  const hasValidPath = [...signersOf(own, others.filter(isValid))].some(
    (one) => authorities.includes(one) && hasSigned(one, one),
  );
  const signers = signersOf(own, others);
  // Without a valid CA the node accepts nobody.
  const candidates = authorities.some(isValid) ? others : between;
  return new Set(candidates.filter((one) => isOver(one) && (hasValidPath || !signers.has(one))));
}

/** Returns the certificate with its issuers, their issuers, and so on. */
function signersOf(certificate: X509Certificate, among: readonly X509Certificate[]): ReadonlySet<X509Certificate> {
  const found = new Set([certificate]);
  for (const signed of found) for (const one of among) if (hasSigned(one, signed)) found.add(one);
  return found;
}
