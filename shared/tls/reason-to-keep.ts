/**
 * Decides whether a running node keeps its certificate although its files have another one. Pure.
 *
 * A node keeps a certificate that others accept if they would reject the new one: it has expired, another CA has signed
 * it, or it lacks a purpose or an address of this node. The clock may be wrong. If neither certificate is valid by it, the node uses
 * the one that expires last, so a wrong clock never replaces a certificate that works by one that has expired.
 */
import type { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { certificatesIn, type TlsMaterial } from "./tls-material.ts";
import { isBetweenNodes, lacksUsage, timeConcerns, tlsConcerns } from "./tls-concerns.ts";

/**
 * Returns why others would reject the certificate in `found`, if that of `used` serves better; otherwise `null`.
 *
 * @param nowMs wall time.
 * @param addresses names and IP addresses at which others connect to this node.
 */
export function reasonToKeep(
  used: TlsMaterial,
  found: TlsMaterial,
  nowMs: number,
  addresses: readonly string[] = [],
): string | null {
  const [current] = certificatesIn(used.cert);
  const [next] = certificatesIn(found.cert);
  if (current === undefined || next === undefined) return null;
  // What the present certificate does not name either is no reason to keep it.
  const lost = addresses.filter((name) => isNamed(current, name) && !isNamed(next, name));
  const unnamed = lost.map(
    (name) => `tls.${found.section}.cert: the certificate does not name ${name}, at which others connect to this node`,
  );
  const [rejection] = [...rejections(found, nowMs), ...unnamed, ...lostUsages(found, current, next)];
  if (rejection === undefined) return null;
  if (rejections(used, nowMs).length === 0) return rejection;
  const isOutOfTime = timeConcerns("", next, nowMs).some(({ isRejected }) => isRejected);
  return isOutOfTime && current.validToDate > next.validToDate ? rejection : null;
}

/** Returns the names that the certificate in `used` has, and that in `found` lacks. */
export function droppedNames(used: TlsMaterial, found: TlsMaterial): readonly string[] {
  const [[current], [next]] = [certificatesIn(used.cert), certificatesIn(found.cert)];
  if (current === undefined || next === undefined) return [];
  const names = [...(current.subjectAltName ?? "").matchAll(/(?:^|, )(?:DNS|IP Address):([\w*.:-]+)/g)];
  return names.flatMap(([, name = ""]) => (isNamed(next, name.replace("*", "any-name")) ? [] : [name]));
}

const isNamed = (certificate: X509Certificate, name: string): boolean =>
  (isIP(name) === 0 ? certificate.checkHost(name) : certificate.checkIP(name)) !== undefined;

/** The role of the node decides which usage it needs for requests, so each one that it has counts. */
function lostUsages({ section, ca }: TlsMaterial, current: X509Certificate, next: X509Certificate): readonly string[] {
  if (!isBetweenNodes(section)) return [];
  const usages = ca === null ? (["serverAuth"] as const) : (["serverAuth", "clientAuth"] as const);
  return usages
    .filter((usage) => lacksUsage(next, usage) && !lacksUsage(current, usage))
    .map(
      (usage) =>
        `tls.${section}.cert: the certificate lacks the extended key usage ${usage}, which the one before it has`,
    );
}

function rejections(material: TlsMaterial, nowMs: number): readonly string[] {
  return tlsConcerns(material, nowMs)
    .filter(({ reason, isRejected }) => isRejected && reason.startsWith(`tls.${material.section}.cert`))
    .map(({ reason }) => reason);
}
