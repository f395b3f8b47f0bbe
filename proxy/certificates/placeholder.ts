/**
 * Makes the certificate that clients see while the authority has issued none: nobody vouches for it, and it says so. So
 * a client that connects anyway can be told what is missing.
 */
import { KeyObject, webcrypto } from "node:crypto";
import type { ShownCertificates } from "../../shared/tls/issued-identity.ts";

const NAME = "CN=This site has no certificate yet, O=Hotspare";
const ALGORITHM = { name: "ECDSA", namedCurve: "P-256", hash: "SHA-256" };
/** Clocks differ, and nobody trusts it at any time. */
const [BEGIN, END] = [new Date("2020-01-01"), new Date("2049-12-31")];

export async function makePlaceholder(): Promise<NonNullable<ShownCertificates["placeholder"]>> {
  // Only a proxy without a certificate needs these modules.
  await import("reflect-metadata"); // The next one does not load without it.
  const { X509CertificateGenerator } = await import("@peculiar/x509");
  const keys = await webcrypto.subtle.generateKey(ALGORITHM, true, ["sign", "verify"]);
  const certificate = await X509CertificateGenerator.createSelfSigned(
    { serialNumber: "01", name: NAME, notBefore: BEGIN, notAfter: END, signingAlgorithm: ALGORITHM, keys },
    webcrypto,
  );
  const key = KeyObject.from(keys.privateKey).export({ type: "pkcs8", format: "pem" });
  return { cert: certificate.toString("pem"), key };
}
