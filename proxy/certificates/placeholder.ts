/**
 * Makes the certificate that clients see while the authority has issued none: nobody vouches for it, and it says so. So
 * a client that connects anyway can be told what is missing.
 *
 * It writes the few fields of RFC 5280 itself. `acme-client` brings its own copy of `@peculiar/x509`, and two copies of that
 * library break each other in one process.
 */
import { generateKeyPair, sign, X509Certificate } from "node:crypto";
import { promisify } from "node:util";
import type { ShownCertificates } from "../../shared/tls/issued-identity.ts";

const TAG = { integer: 0x02, bits: 0x03, oid: 0x06, text: 0x0c, time: 0x17, sequence: 0x30, set: 0x31, version: 0xa0 };
const OID = { commonName: "550403", organization: "55040a", ecdsaWithSha256: "2a8648ce3d040302" };
const VERSION_3 = 2;
/** Clocks differ, and nobody trusts it at any time. */
const VALIDITY = ["200101000000Z", "491231000000Z"];

export async function makePlaceholder(): Promise<NonNullable<ShownCertificates["placeholder"]>> {
  const { publicKey, privateKey } = await promisify(generateKeyPair)("ec", { namedCurve: "P-256" });
  const algorithm = der("sequence", oid("ecdsaWithSha256"));
  const name = der(
    "sequence",
    namePart("commonName", "This site has no certificate yet"),
    namePart("organization", "Hotspare"),
  );
  const [version, serial] = [der("version", der("integer", Buffer.of(VERSION_3))), der("integer", Buffer.of(1))];
  const validity = der("sequence", ...VALIDITY.map((time) => der("time", Buffer.from(time))));
  const key = publicKey.export({ type: "spki", format: "der" });
  const signed = der("sequence", version, serial, algorithm, name, validity, name, key);
  // The first byte counts the unused bits.
  const signature = der("bits", Buffer.of(0), sign("sha256", signed, privateKey));
  const certificate = new X509Certificate(der("sequence", signed, algorithm, signature));
  return { cert: certificate.toString(), key: privateKey.export({ type: "pkcs8", format: "pem" }) };
}

const oid = (name: keyof typeof OID): Buffer => der("oid", Buffer.from(OID[name], "hex"));

const namePart = (name: keyof typeof OID, text: string): Buffer =>
  der("set", der("sequence", oid(name), der("text", Buffer.from(text))));

/** Encodes a value of less than 64 KiB. DER demands the shortest form of its length. */
function der(tag: keyof typeof TAG, ...parts: readonly Buffer[]): Buffer {
  const content = Buffer.concat(parts);
  const bytes = content.length;
  const length = bytes < 0x80 ? [bytes] : bytes < 0x100 ? [0x81, bytes] : [0x82, bytes >> 8, bytes & 0xff];
  return Buffer.concat([Buffer.of(TAG[tag], ...length), content]);
}
