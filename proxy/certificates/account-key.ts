/**
 * The key of the cluster's account at an authority. It follows from the cluster's secret, so all proxies have the same
 * account without telling one another, and one that starts anew registers no further one.
 */
import { createECDH, createHash, createPrivateKey, hkdfSync, type KeyObject } from "node:crypto";

export interface AccountKey {
  /** PEM. */
  readonly key: string;
  /** Its hash as in RFC 7638, which answers the authority's challenges. */
  readonly thumbprint: string;
}

const CURVE = "prime256v1";
const BYTES = 32;

export function accountKey(secret: KeyObject): AccountKey {
  const pair = createECDH(CURVE);
  pair.setPrivateKey(scalarOf(secret));
  const point = pair.getPublicKey();
  const part = (bytes: Buffer): string => bytes.toString("base64url");
  const [x, y] = [part(point.subarray(1, 1 + BYTES)), part(point.subarray(1 + BYTES))];
  // `getPrivateKey` leaves out leading zeros.
  const d = part(Buffer.concat([Buffer.alloc(BYTES), pair.getPrivateKey()]).subarray(-BYTES));
  const jwk = { crv: "P-256", kty: "EC", x, y };
  const key = createPrivateKey({ key: { ...jwk, d }, format: "jwk" });
  return {
    key: key.export({ type: "pkcs8", format: "pem" }),
    thumbprint: createHash("sha256").update(JSON.stringify(jwk)).digest("base64url"),
  };
}

/** One number in 2^32 is none of the curve. */
function scalarOf(secret: KeyObject): Buffer {
  for (let attempt = 0; ; attempt += 1) {
    const scalar = Buffer.from(hkdfSync("sha256", secret, "", `hotspare:acme-account ${attempt}`, BYTES));
    if (!scalar.subarray(0, 4).equals(TOO_LARGE) && scalar.some((byte) => byte !== 0)) return scalar;
  }
}

/** The order of the curve begins with these bytes. */
const TOO_LARGE = Buffer.from("ffffffff", "hex");
